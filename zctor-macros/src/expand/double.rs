//! `struct CounterDouble`: a test double with scripted answers.

use proc_macro2::{Ident, Span, TokenStream};
use quote::{ToTokens, format_ident, quote};

use super::interface::output;
use super::locals::{docs, holds, local};
use super::seal::combinations;
use crate::model::actor::{Actor, Field, Variant};
use crate::model::names::{fixed_name, unraw};
use crate::tokens;

pub(super) fn structure(actor: &Actor) -> Option<TokenStream> {
    let name = actor.names.double.as_ref()?;
    let (vis, cfg, names) = (&actor.vis, &actor.cfg, &actor.names);
    let (zp, protocol) = (&names.private, &actor.generics.actor);
    let (declaration, clause) = (actor.generics.declaration(), actor.generics.clause());
    let doc = format!(
        "A test double for an actor [`{}`], with scripted answers. Each message has a method `on_…`, and a method `expect_…` for messages that must come. When the double is dropped, it fails the test if a message had no script, or if an expected one has not come.",
        names.actor
    );
    let allow = &actor.allows;
    Some(quote! {
        #[doc = #doc]
        #cfg
        #allow
        #vis struct #name #declaration #clause {
            double: #zp::Double<#protocol>,
        }
    })
}

pub(super) fn implementation(actor: &Actor) -> Option<TokenStream> {
    let name = actor.names.double.as_ref()?;
    let (vis, names) = (&actor.vis, &actor.names);
    let (zp, handle, protocol) = (&names.private, &names.handle, &actor.generics.actor);
    let (parameters, arguments, clause) = actor.generics.split();
    let closure = script_parameter(actor);
    let scripting = each(actor, &actor.variants, &closure, scripting);
    let (interface, holds) = (&names.interface, holds());
    let parts = tokens::each(&actor.parts, |part| {
        let handlers = each(actor, actor.variants_of(Some(part)), &closure, handler);
        quote!(impl #parameters #part #arguments for #zp::Script<#protocol> #clause {
            #handlers
            const #holds: #zp::Holds<Self> = #zp::Holds::NEVER;
        })
    });
    let handlers = each(actor, actor.variants_of(None), &closure, handler);
    let f = local("f");
    let named = |name: &str| fixed_name(name, names.actor.span());
    let (new, own) = (named("new"), named("handle"));
    let (child, verify) = (named("child"), named("verify"));
    Some(quote! {
        impl #parameters #name #arguments #clause {
            /// Spawns a double without a script.
            #[must_use]
            #vis fn #new(system: &#zp::System) -> Self {
                Self { double: #zp::Double::new(system) }
            }
            /// Returns a handle to its actor.
            #[must_use]
            #vis fn #own(&self) -> #handle #arguments {
                #zp::Double::handle(&self.double)
            }
            /// Returns a child that answers in the same way, for the factories of supervisors.
            #vis fn #child(&self) -> #zp::Child<#protocol> {
                #zp::Double::child(&self.double)
            }
            /// Waits until each expected message has come, or one without a script.
            ///
            /// # Panics
            ///
            /// If a message came that has no script, or after 3 seconds.
            #vis fn #verify(&self) -> #zp::Verify {
                #zp::Double::verify(&self.double)
            }
            #scripting
        }
        impl #parameters #zp::Debug for #name #arguments #clause {
            fn fmt(&self, #f: &mut #zp::Formatter<'_>) -> #zp::fmt::Result {
                #zp::Debug::fmt(&self.double, #f)
            }
        }
        impl #parameters #interface #arguments for #zp::Script<#protocol> #clause {
            #handlers
            const #holds: #zp::Holds<Self> = #zp::Holds::NEVER;
        }
        #parts
    })
}

/// Returns the names of parameters that the macro chooses.
pub(super) fn parameters(actor: &Actor) -> Vec<Ident> {
    let named = |name: &str| Ident::new(name, Span::call_site());
    let mut all = vec![named("script"), named("system")];
    for variant in &actor.variants {
        if let Some(ask) = &variant.ask {
            all.extend(ask.deferred.clone());
        }
        if let Some(batch) = &variant.batch {
            all.push(batch.parameter.clone());
        }
    }
    all
}

/// A message of the double: the parameters and the result of its handler.
struct ScriptedMessage<'a> {
    actor: &'a Actor,
    variant: &'a Variant,
    /// The name of the type parameter for its script.
    closure: &'a Ident,
    condition: TokenStream,
    names: Vec<Ident>,
    types: Vec<TokenStream>,
    output: TokenStream,
}

/// Calls `make` for each variant, and for each combination of its conditional fields.
fn each<'a>(
    actor: &Actor,
    variants: impl IntoIterator<Item = &'a Variant>,
    closure: &Ident,
    make: fn(&ScriptedMessage<'_>) -> TokenStream,
) -> TokenStream {
    let mut all = TokenStream::new();
    for variant in variants {
        for (condition, fields) in combinations(&variant.fields) {
            all.extend(make(&message(actor, variant, closure, condition, &fields)));
        }
    }
    all
}

fn message<'a>(
    actor: &'a Actor,
    variant: &'a Variant,
    closure: &'a Ident,
    condition: TokenStream,
    fields: &[&Field],
) -> ScriptedMessage<'a> {
    let zp = &actor.names.private;
    let (mut names, mut types) = (Vec::new(), Vec::new());
    if let Some(batch) = &variant.batch {
        names.push(batch.parameter.clone());
        types.push(super::batches::ty(actor, variant));
    } else {
        for field in fields {
            let ty = &field.ty;
            names.push(field.parameter.clone());
            types.push(quote!(#ty));
        }
        if let Some(ask) = &variant.ask
            && let Some(reply) = &ask.deferred
        {
            let (answer, error) = (&ask.answer, ask.error.iter());
            names.push(reply.clone());
            types.push(quote!(#zp::Reply<#answer #(, #error)*>));
        }
    }
    ScriptedMessage {
        actor,
        variant,
        closure,
        condition,
        names,
        types,
        output: output(actor, variant),
    }
}

/// Returns the type in which the script of a message is stored.
fn script_type(message: &ScriptedMessage<'_>) -> TokenStream {
    let (zp, types, output) = (
        &message.actor.names.private,
        &message.types,
        &message.output,
    );
    quote!(#zp::Box<dyn #zp::FnMut(#(#types),*) -> #output + #zp::Send>)
}

/// Returns the methods `on_…` and `expect_…`, which script a message.
fn scripting(message: &ScriptedMessage<'_>) -> TokenStream {
    let ScriptedMessage {
        actor,
        variant,
        closure,
        condition,
        names,
        types,
        output,
    } = message;
    let (vis, zp, kind) = (&actor.vis, &actor.names.private, &actor.names.kind);
    let (cfg, deprecated, ident) = (&variant.cfg, &variant.deprecated, &variant.ident);
    let method = unraw(&variant.method);
    let of = super::locals::link(actor, variant);
    let on = format_ident!("on_{}", method, span = variant.method.span());
    let expect = format_ident!("expect_{}", method, span = variant.method.span());
    let answers = format!("Answers each message {of} with `script`. Replaces the previous script.");
    let expects = format!(
        "Expects one more message {of}, and answers it with `script`. Expected messages are answered in order, and before `{on}` is used."
    );
    let (script_type, script, once) = (script_type(message), local("script"), local("once"));
    let (made, docs) = (local("page"), docs(variant));
    quote! {
        #cfg #condition
        #[doc = #answers]
        #docs
        #deprecated
        #vis fn #on<#closure>(&self, script: #closure) -> &Self
        where
            #closure: #zp::FnMut(#(#types),*) -> #output + #zp::Send + 'static,
        {
            let #made: #script_type = #zp::Box::new(script);
            #zp::Double::on(&self.double, #kind::#ident, #made);
            self
        }
        #cfg #condition
        #[doc = #expects]
        #docs
        #deprecated
        #vis fn #expect<#closure>(&self, script: #closure) -> &Self
        where
            #closure: #zp::FnOnce(#(#types),*) -> #output + #zp::Send + 'static,
        {
            let mut #once = #zp::Some(script);
            let #made: #script_type = #zp::Box::new(move |#(#names: #types),*| match #zp::Option::take(&mut #once) {
                #zp::Some(#script) => #script(#(#names),*),
                #zp::None => #zp::panic!("it is called once"),
            });
            #zp::Double::expect(&self.double, #kind::#ident, #made);
            self
        }
    }
}

/// Returns a name for the type parameter of a script that occurs in no type of a message.
fn script_parameter(actor: &Actor) -> Ident {
    let mut types = TokenStream::new();
    for variant in &actor.variants {
        for field in &variant.fields {
            field.ty.to_tokens(&mut types);
        }
        if let Some(ask) = &variant.ask {
            ask.answer.to_tokens(&mut types);
            ask.error.to_tokens(&mut types);
        }
    }
    let named = |name: &Ident| tokens::contain_any(types.clone(), std::slice::from_ref(name));
    actor
        .generics
        .unused_name(&["F", "Script", "__ZctorScript"], &named)
}

/// Returns the handler that runs the script.
fn handler(message: &ScriptedMessage<'_>) -> TokenStream {
    let ScriptedMessage {
        actor,
        variant,
        condition,
        names,
        types,
        output,
        ..
    } = message;
    let (zp, kind, protocol) = (
        &actor.names.private,
        &actor.names.kind,
        &actor.generics.actor,
    );
    let (cfg, ident, method) = (&variant.cfg, &variant.ident, &variant.method);
    let (context, script, script_type) = (local("ctx"), local("script"), script_type(message));
    quote! {
        #cfg #condition
        fn #method(
            &mut self,
            #(#names: #types,)*
            #context: &mut #zp::Context<#protocol>,
        ) -> impl #zp::Future<Output: #zp::Output<#output>> + #zp::Send {
            let _ = #context;
            #zp::ready(#zp::Script::play(self, #kind::#ident, |#script: &mut #script_type| #script(#(#names),*)))
        }
    }
}
