//! `struct CounterHandle`, with a method for each message.

use proc_macro2::{Ident, TokenStream};
use quote::quote;

use super::durations::optional;
use super::envelope::answer;
use super::locals::{
    allow_many, library, link, list, local, parameters, section, shadowable, slots,
};
use super::vouch::{Bound, Vouching};
use crate::model::actor::{Actor, Ask, Field, Variant};
use crate::model::names::fixed_name;
use crate::tokens;

pub(super) fn structure(actor: &Actor) -> TokenStream {
    let vis = &actor.vis;
    let cfg = &actor.cfg;
    let names = &actor.names;
    let zp = &names.private;
    let name = &names.handle;
    let protocol = &actor.generics.actor;
    let declaration = actor.generics.declaration();
    let clause = actor.generics.clause();
    let (what, methods) = match (&actor.supervisor, actor.variants.is_empty()) {
        (None, _) => ("an actor", "message"),
        (Some(_), true) => ("the supervisor", "child"),
        (Some(_), false) => ("the supervisor", "message and each child"),
    };
    let doc = format!(
        "A handle to {what} [`{}`]: cheap to clone, with a method for each {methods}.",
        names.actor
    );
    let allow = &actor.allows;
    quote! {
        #[doc = #doc]
        #cfg
        #allow
        #vis struct #name #declaration #clause {
            actor: #zp::Handle<#protocol>,
        }
    }
}

pub(super) fn methods(actor: &Actor, vouching: &Vouching<'_>) -> TokenStream {
    let zp = library();
    let vis = &actor.vis;
    let name = &actor.names.handle;
    let protocol = &actor.generics.actor;
    let (parameters, arguments, clause) = actor.generics.split();
    let methods = tokens::each(&actor.variants, |variant| {
        variant.on_handle.then(|| method(actor, variant, vouching))
    });
    let shadowable = shadowable(&chosen_parameters(actor));
    let general = fixed_name("actor", actor.names.actor.span());
    let traits = standard_traits(actor);
    quote! {
        #shadowable
        impl #parameters #name #arguments #clause {
            /// Returns the general handle of the actor, which this one dereferences to.
            #[must_use]
            #vis fn #general(&self) -> &#zp::Handle<#protocol> {
                &self.actor
            }
            #methods
        }
        #traits
    }
}

/// Returns the names of parameters that the macro has chosen, and not the user.
fn chosen_parameters(actor: &Actor) -> Vec<Ident> {
    let mut names = Vec::new();
    for field in actor.variants.iter().flat_map(|variant| &variant.fields) {
        if field.ident.is_none() {
            names.push(field.parameter.clone());
        }
    }
    if actor.names.double.is_some() {
        names.extend(super::double::parameters(actor));
    }
    if let Some(supervisor) = &actor.supervisor {
        names.extend(super::supervisor::parameter_names(supervisor));
    }
    names
}

/// Returns impls that forward to the general handle. Derived ones would put bounds on type parameters.
fn standard_traits(actor: &Actor) -> TokenStream {
    let zp = library();
    let name = &actor.names.handle;
    let protocol = &actor.generics.actor;
    let (parameters, arguments, clause) = actor.generics.split();
    let [other, f, state, handle] = ["other", "f", "state", "handle"].map(local);
    let hasher = actor
        .generics
        .unused_name(&["H", "Hasher", "__ZctorHasher"], &|_| false);
    quote! {
        impl #parameters #zp::Clone for #name #arguments #clause {
            fn clone(&self) -> Self {
                Self { actor: #zp::Clone::clone(&self.actor) }
            }
        }
        impl #parameters #zp::PartialEq for #name #arguments #clause {
            fn eq(&self, #other: &Self) -> #zp::bool {
                #zp::PartialEq::eq(&self.actor, #other.actor())
            }
        }
        impl #parameters #zp::Eq for #name #arguments #clause {}
        impl #parameters #zp::Hash for #name #arguments #clause {
            fn hash<#hasher: #zp::Hasher>(&self, #state: &mut #hasher) {
                #zp::Hash::hash(&self.actor, #state);
            }
        }
        impl #parameters #zp::Debug for #name #arguments #clause {
            fn fmt(&self, #f: &mut #zp::Formatter<'_>) -> #zp::fmt::Result {
                #zp::Debug::fmt(&self.actor, #f)
            }
        }
        impl #parameters #zp::Deref for #name #arguments #clause {
            type Target = #zp::Handle<#protocol>;
            fn deref(&self) -> &Self::Target {
                &self.actor
            }
        }
        impl #parameters #zp::From<#zp::Handle<#protocol>> for #name #arguments #clause {
            fn from(#handle: #zp::Handle<#protocol>) -> Self {
                Self { actor: #handle }
            }
        }
    }
}

fn method(actor: &Actor, variant: &Variant, vouching: &Vouching<'_>) -> TokenStream {
    let Variant {
        cfg,
        docs,
        deprecated,
        method,
        ..
    } = variant;
    let vis = &actor.vis;
    let verb = if variant.ask.is_some() {
        "Asks"
    } else {
        "Tells"
    };
    let doc = (!variant.documented).then(|| {
        let text = format!("{verb} the actor {}.", link(actor, variant));
        quote!(#[doc = #text])
    });
    let list = list(variant);
    let errors = (variant.ask.is_none() && !waits(actor, variant)).then(|| errors(variant));
    let allow = allow_many(variant.fields.len() + 1);
    let parameters = parameters(variant);
    let (output, body) = match &variant.ask {
        Some(ask) => asking(actor, variant, ask, vouching),
        None => telling(actor, variant),
    };
    quote! {
        #cfg #docs #doc #list #errors #deprecated #allow
        #vis fn #method(&self, #parameters) -> #output {
            #body
        }
    }
}

/// Returns the envelope for the parameters of the method, with the `port` of an ask.
fn envelope(actor: &Actor, variant: &Variant, port: Option<TokenStream>) -> TokenStream {
    let envelope = &actor.names.envelope;
    let ident = &variant.ident;
    let fields = slots(&variant.fields, |field| &field.parameter);
    let hidden = super::hidden_fields::values(actor, variant);
    quote!(#envelope::#ident { #fields #hidden #port })
}

/// Returns the return type and the body of an ask's method.
fn asking(
    actor: &Actor,
    variant: &Variant,
    ask: &Ask,
    vouching: &Vouching<'_>,
) -> (TokenStream, TokenStream) {
    let zp = library();
    let protocol = &actor.generics.actor;
    let answer = answer(ask);
    let limit = optional(&actor.names.private, ask.limit.as_ref());
    // Both ends of the channel stay in one tuple. As two variables they would need drop flags, which would
    // double the code of the method.
    let [channel, port, handle] = ["channel", "port", "handle"].map(local);
    let open = match ask.deferred {
        Some(_) => quote!(open_deferred),
        None => quote!(open),
    };
    let envelope = envelope(actor, variant, Some(quote!(#port: #channel.0)));
    let body = |handle: TokenStream| {
        let parts = quote!(#handle, #limit, #envelope, #channel.1);
        let ask = super::flow::ask(actor, variant, parts);
        quote!({ let #channel = #zp::#open(); #ask })
    };
    if !variant.idempotent {
        return (
            quote!(#zp::Ask<#protocol, #answer>),
            body(quote!(&self.actor)),
        );
    }
    let body = body(quote!(#handle));
    let clones = tokens::each(&variant.fields, |field| {
        let Field { cfg, parameter, .. } = field;
        let clone = vouching.function(field, Bound::Again, "again");
        quote!(#cfg let #parameter = #clone(&#parameter);)
    });
    (
        quote!(#zp::IdempotentAsk<#protocol, #answer>),
        quote!(#zp::idempotent(&self.actor, move |#handle| { #clones #body })),
    )
}

/// Returns the return type and the body of a tell's method.
fn telling(actor: &Actor, variant: &Variant) -> (TokenStream, TokenStream) {
    let zp = library();
    let protocol = &actor.generics.actor;
    let envelope = envelope(actor, variant, None);
    let mut tell = quote!(#zp::tell_wait(&self.actor, #envelope));
    if variant.limit.is_some() {
        let kind = &actor.names.kind;
        let ident = &variant.ident;
        tell = quote!(#zp::limit(#tell, #kind::#ident));
    }
    if waits(actor, variant) {
        return (quote!(#zp::Tell<#protocol>), tell);
    }
    let body = match variant.limit {
        Some(_) => quote!(#zp::Tell::try_now(#tell)),
        None => quote!(#zp::tell(&self.actor, #envelope)),
    };
    (quote!(#zp::Result<(), #zp::TellError<#protocol>>), body)
}

/// Returns true if a tell may wait. A message of high priority never waits for a slot.
fn waits(actor: &Actor, variant: &Variant) -> bool {
    actor.tells_wait && !variant.high || variant.limit.as_ref().is_some_and(|limit| limit.waits)
}

/// Returns the documentation of the errors of a tell that does not wait.
fn errors(variant: &Variant) -> TokenStream {
    let when = match (&variant.limit, variant.high) {
        (Some(_), true) => "has ended, or the rate limit is reached",
        (Some(_), false) => {
            "has ended, its mailbox refuses the message, or the rate limit is reached"
        }
        (None, true) => "has ended",
        (None, false) => "has ended or its mailbox refuses the message",
    };
    let text = format!("If the actor {when}. The error returns the message.");
    section("# Errors", &text)
}
