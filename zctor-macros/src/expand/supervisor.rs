//! Items that only a supervisor has.

use proc_macro2::{Delimiter, Group, Ident, Span, TokenStream};
use quote::{quote, quote_spanned};
use syn::spanned::Spanned;

use super::durations::{duration, optional};
use super::locals::{local, panic_at, section};
use crate::editor::rust_analyzer;
use crate::model::actor::Actor;
use crate::model::attributes::Attributes;
use crate::model::declared::{AutoShutdown, MaxRestarts, Patience, Restart, Strategy};
use crate::model::names::{call_site_at, diagnostic_span, with_span};
use crate::model::supervisor::{Child, Supervisor};
use crate::tokens;
use crate::wording::supervisor as say;
use crate::wording::traits::Unimplemented;

/// Returns the public items: the trait of the factories, the enum of the children, and the trait by
/// which handlers start dynamic children.
pub(super) fn public_items(actor: &Actor, supervisor: &Supervisor) -> TokenStream {
    let factories = factories(actor, supervisor);
    let child = child_enum(actor, supervisor);
    let context = context(actor, supervisor);
    quote!(#factories #child #context)
}

/// Returns the impls, and the checks of the options.
pub(super) fn private_items(actor: &Actor, supervisor: &Supervisor) -> TokenStream {
    let accessors = accessors(actor, supervisor);
    let supervision = supervision(actor, supervisor);
    let names = names_of_children(actor, supervisor);
    let starts = starts_in_handlers(actor, supervisor);
    let variants = removed_variants(actor, supervisor);
    quote!(#supervision #accessors #names #starts #variants)
}

/// Returns hidden functions with the names of the child variants, which are removed from the enum.
/// A derive above the attribute refers to them: thanks to the functions, the compiler reports the
/// trait bound that explains this. rust-analyzer would offer them in completions.
fn removed_variants(actor: &Actor, supervisor: &Supervisor) -> Option<TokenStream> {
    if rust_analyzer::is_expanding() || supervisor.children.is_empty() {
        return None;
    }
    let (zp, protocol) = (&actor.names.private, &actor.generics.actor);
    let (parameters, clause) = (actor.generics.parameters(), actor.generics.clause());
    let clause = match clause.is_empty() {
        true => quote!(where),
        false => clause,
    };
    let items = tokens::each(&supervisor.children, |child| {
        let (cfg, name) = (&child.cfg, with_span(&child.ident, call_site_at(child.at)));
        quote!(#cfg #[doc(hidden)] fn #name() {})
    });
    Some(quote! {
        #[doc(hidden)]
        impl #parameters #protocol #clause for<'__zctor> #protocol: #zp::HasVariantsForChildren {
            #items
        }
    })
}

fn documentation(child: &Child, docs: &Attributes, text: String) -> TokenStream {
    let doc = (!child.documented).then(|| quote!(#[doc = #text]));
    quote!(#docs #doc)
}

/// Returns an associated item of the child's protocol, with the span of the child's type. If that
/// type is no actor, the errors at all uses are equal, and the compiler shows only one.
/// For this to work, `Child<P>` and `StartChild<P>` accept any `P`.
fn associated_item(item: &str, zp: &TokenStream, child: &Child) -> TokenStream {
    let (ty, at) = (&child.ty, diagnostic_span(child.ty.span()));
    let protocol = tokens::with_span(quote!(#zp::Protocol), call_site_at(at));
    let item = Ident::new(item, at);
    quote_spanned!(at=> <#ty as #protocol>::#item)
}

/// Returns the type of the child's handle, with the same span.
fn handle(zp: &TokenStream, child: &Child) -> TokenStream {
    let (ty, at) = (&child.ty, diagnostic_span(child.ty.span()));
    let of = tokens::with_span(quote!(#zp::HandleOf), at);
    quote_spanned!(at=> #of<#ty>)
}

/// Returns a call of a library function for the child, with the same span.
fn call_for(
    function: &str,
    zp: &TokenStream,
    child: &Child,
    arguments: TokenStream,
) -> TokenStream {
    let (ty, at) = (&child.ty, diagnostic_span(child.ty.span()));
    let function = Ident::new(function, at);
    let function = tokens::with_span(quote!(#zp::#function), at);
    let mut given = Group::new(Delimiter::Parenthesis, arguments);
    given.set_span(at);
    quote_spanned!(at=> #function::<_, #ty> #given)
}

fn parameters(child: &Child) -> TokenStream {
    tokens::each(&child.arguments, |(name, ty)| quote!(#name: #ty,))
}

/// Returns the names of the start arguments, each followed by a comma.
fn values(child: &Child) -> TokenStream {
    tokens::each(&child.arguments, |(name, _)| quote!(#name,))
}

fn factories(actor: &Actor, supervisor: &Supervisor) -> TokenStream {
    let (vis, cfg, names) = (&actor.vis, &actor.cfg, &actor.names);
    let (zp, name, text) = (&names.private, &supervisor.factories, &names.text);
    let (declaration, clause) = (actor.generics.declaration(), actor.generics.clause());
    let (handle, arguments) = (&names.handle, actor.generics.arguments());
    let doc = format!(
        "The factories of the supervisor [`{text}`], which its state implements: one for each child, called at each start of the child."
    );
    let Unimplemented {
        message,
        label,
        note,
    } = crate::wording::traits::factories(&name.to_string(), text);
    let methods = tokens::each(&supervisor.children, |child| {
        let (cfg, deprecated, method, ty) =
            (&child.cfg, &child.deprecated, &child.method, &child.ty);
        let docs = documentation(
            child,
            &child.docs,
            format!("Makes the child `{}`.", child.text),
        );
        // The compiler shows the source from the span of the first type to that of the last one.
        // This makes it show the variant.
        let (first, last) = (call_site_at(child.at), call_site_at(ty.span()));
        let this = quote_spanned!(first=> &mut self);
        let supervisor = tokens::with_span(quote!(&#handle #arguments), last);
        let index = child
            .count
            .as_ref()
            .map(|_| quote_spanned!(last=> index: #zp::usize,));
        let parameters = parameters(child);
        quote! {
            #cfg #docs #deprecated
            fn #method(#this, supervisor: #supervisor, #index #parameters) -> #zp::Child<#ty>;
        }
    });
    let allow = &actor.allows;
    quote! {
        #[doc = #doc]
        #cfg
        #allow
        #[diagnostic::on_unimplemented(message = #message, label = #label, note = #note)]
        #vis trait #name #declaration: #zp::Sized + #zp::Send + 'static #clause {
            #methods
        }
    }
}

fn child_enum(actor: &Actor, supervisor: &Supervisor) -> TokenStream {
    let (vis, cfg, zp, name) = (
        &actor.vis,
        &actor.cfg,
        &actor.names.private,
        &supervisor.child,
    );
    let doc = format!(
        "The names of the children of [`{}`], for `restart_child` and similar methods.",
        actor.names.text
    );
    let variants = tokens::each(&supervisor.children, |child| {
        let (cfg, deprecated, ident) = (&child.cfg, &child.deprecated, &child.ident);
        let docs = documentation(
            child,
            &child.original_docs,
            format!("The child `{}`.", child.text),
        );
        let fields = match (&child.count, child.dynamic) {
            (Some(_), _) => quote!((#[doc = "Its index, from 0."] #zp::usize)),
            (None, true) => quote!((#[doc = "The id of its actor."] #zp::ActorId)),
            (None, false) => quote!(),
        };
        quote!(#cfg #docs #deprecated #ident #fields,)
    });
    let (non_exhaustive, allow) = (&actor.non_exhaustive, &actor.allows);
    quote! {
        #[doc = #doc]
        #cfg
        #non_exhaustive
        #allow
        #[derive(#zp::Clone, #zp::Copy, #zp::Debug, #zp::PartialEq, #zp::Eq, #zp::Hash)]
        #vis enum #name {
            #variants
        }
    }
}

fn names_of_children(actor: &Actor, supervisor: &Supervisor) -> TokenStream {
    let (zp, name) = (&actor.names.private, &supervisor.child);
    let (f, value) = (local("f"), local("value"));
    let arms = tokens::each(&supervisor.children, |child| {
        let (cfg, ident, text) = (&child.cfg, &child.ident, &child.text);
        let text = match (&child.count, child.dynamic) {
            (Some(_), _) => format!("{text}[{{}}]"),
            (None, true) => format!("{text}{{}}"),
            (None, false) => return quote!(#cfg #name::#ident => #f.write_str(#text),),
        };
        quote!(#cfg #name::#ident(#value) => #zp::write!(#f, #text, #value),)
    });
    let empty = supervisor.children.is_empty();
    let on = if empty { quote!(*self) } else { quote!(self) };
    quote! {
        impl #zp::Display for #name {
            fn fmt(&self, #f: &mut #zp::Formatter<'_>) -> #zp::fmt::Result {
                match #on { #arms }
            }
        }
        impl #zp::From<#name> for #zp::ChildName {
            fn from(#value: #name) -> Self {
                #zp::ChildName::from(#zp::ToString::to_string(&#value))
            }
        }
    }
}

fn given(zp: &TokenStream, child: &Child) -> TokenStream {
    let values = values(child);
    let how = match child.restart {
        Restart::Temporary => quote!(once),
        Restart::Permanent | Restart::Transient => quote!(cloned),
    };
    quote!(#zp::Arguments::#how((#values)))
}

fn accessors(actor: &Actor, supervisor: &Supervisor) -> TokenStream {
    let (vis, names) = (&actor.vis, &actor.names);
    let (zp, name) = (&names.private, &names.handle);
    let (declared, arguments, clause) = (
        actor.generics.parameters(),
        actor.generics.arguments(),
        actor.generics.clause(),
    );
    let methods = tokens::each(&supervisor.children, |child| {
        let (cfg, deprecated, ty, text) = (&child.cfg, &child.deprecated, &child.ty, &child.text);
        let handle = handle(zp, child);
        let (method, start) = (&child.method, &child.start);
        let all = child.plural.as_ref().map(|plural| {
            let children = call_for("children", zp, child, quote!(&self.actor, #text));
            let doc = match child.dynamic {
                true => format!("Returns the current children `{text}`."),
                false => format!("Returns all children `{text}`."),
            };
            let docs = &child.docs;
            quote! {
                #cfg #docs
                #[doc = ""]
                #[doc = #doc]
                #deprecated
                #[must_use]
                #vis fn #plural(&self) -> #zp::Vec<#handle> {
                    #children
                }
            }
        });
        let docs = &child.docs;
        let one = if child.dynamic {
            let doc =
                format!("Starts a child `{text}`, and returns its handle when it has started.");
            let (parameters, given) = (parameters(child), given(zp, child));
            let begin = call_for("start_child", zp, child, quote!(&self.actor, #text, #given));
            quote! {
                #cfg #docs
                #[doc = ""]
                #[doc = #doc]
                #deprecated
                #vis fn #start(&self, #parameters) -> #zp::StartChild<#ty> {
                    #begin
                }
            }
        } else {
            let doc = format!(
                "Returns the handle of the child `{text}`. It stays valid across restarts. If the actor has ended without a restart, the accessor returns the handle of its successor. The handle does not keep the supervisor alive: that stops with its children when its own last handle is dropped."
            );
            let (index, parameter, panics) = match &child.count {
                Some(_) => (
                    quote!(index),
                    quote!(index: #zp::usize),
                    section("# Panics", "If there is no child of that index."),
                ),
                None => (quote!(0), quote!(), quote!()),
            };
            let one = call_for("child", zp, child, quote!(&self.actor, #text, #index));
            quote! {
                #cfg #docs
                #[doc = ""]
                #[doc = #doc]
                #panics
                #deprecated
                #[must_use]
                #vis fn #method(&self, #parameter) -> #handle {
                    #one
                }
            }
        };
        quote!(#one #all)
    });
    quote! {
        impl #declared #name #arguments #clause {
            #methods
        }
    }
}

/// Returns the names of parameters that the macro chooses.
pub(super) fn parameter_names(supervisor: &Supervisor) -> Vec<Ident> {
    let mut all = Vec::new();
    for child in &supervisor.children {
        if child.dynamic {
            for (name, _) in &child.arguments {
                all.push(name.clone());
            }
        }
        if child.count.is_some() {
            all.push(Ident::new("index", Span::call_site()));
        }
    }
    all
}

fn context(actor: &Actor, supervisor: &Supervisor) -> TokenStream {
    let dynamic = dynamic(supervisor);
    if dynamic.is_empty() || actor.variants.is_empty() {
        return TokenStream::new();
    }
    let (vis, cfg, zp, name) = (
        &actor.vis,
        &actor.cfg,
        &actor.names.private,
        &supervisor.context,
    );
    let (declaration, clause) = (actor.generics.declaration(), actor.generics.clause());
    let doc = format!(
        "Methods of the context by which handlers of [`{}`] start dynamic children.",
        actor.names.text
    );
    let methods = tokens::each(&dynamic, |child| {
        let (cfg, start, parameters) = (&child.cfg, &child.start, parameters(child));
        let (handle, deprecated) = (handle(zp, child), &child.deprecated);
        let doc = format!(
            "Starts a child `{}` when the handler has returned. Returns its handle at once.",
            child.text
        );
        quote! {
            #cfg #[doc = #doc] #deprecated
            fn #start(&mut self, #parameters) -> #handle;
        }
    });
    let allow = &actor.allows;
    quote! {
        #[doc = #doc]
        #cfg
        #allow
        #vis trait #name #declaration #clause {
            #methods
        }
    }
}

fn starts_in_handlers(actor: &Actor, supervisor: &Supervisor) -> TokenStream {
    let dynamic = dynamic(supervisor);
    if dynamic.is_empty() || actor.variants.is_empty() {
        return TokenStream::new();
    }
    let (zp, name, protocol) = (
        &actor.names.private,
        &supervisor.context,
        &actor.generics.actor,
    );
    let (declared, arguments, clause) = (
        actor.generics.parameters(),
        actor.generics.arguments(),
        actor.generics.clause(),
    );
    let methods = tokens::each(&dynamic, |child| {
        let (cfg, start, text) = (&child.cfg, &child.start, &child.text);
        let (parameters, given) = (parameters(child), given(zp, child));
        let begin = call_for("start_child_here", zp, child, quote!(self, #text, #given));
        let handle = handle(zp, child);
        quote! {
            #cfg
            fn #start(&mut self, #parameters) -> #handle {
                #begin
            }
        }
    });
    quote! {
        impl #declared #name #arguments for #zp::Context<#protocol> #clause {
            #methods
        }
    }
}

fn dynamic(supervisor: &Supervisor) -> Vec<&Child> {
    let mut all = Vec::new();
    for child in &supervisor.children {
        if child.dynamic {
            all.push(child);
        }
    }
    all
}

fn patience(zp: &TokenStream, patience: &Patience) -> TokenStream {
    match patience {
        Patience::Brutal => quote!(#zp::Patience::Brutal),
        Patience::Infinity => quote!(#zp::Patience::Infinity),
        Patience::Within(limit) => {
            let limit = duration(zp, limit);
            quote!(#zp::Patience::Within(#limit))
        }
    }
}

/// Returns `impl Supervisor` with the tables that the runtime reads, and the checks of time limits
/// and capacities.
fn supervision(actor: &Actor, supervisor: &Supervisor) -> TokenStream {
    let (zp, protocol) = (&actor.names.private, &actor.generics.actor);
    let (declared, clause) = (actor.generics.parameters(), actor.generics.clause());
    let strategy = match supervisor.strategy {
        Strategy::OneForOne => quote!(OneForOne),
        Strategy::OneForAll => quote!(OneForAll),
        Strategy::RestForOne => quote!(RestForOne),
    };
    let auto_shutdown = match supervisor.auto_shutdown {
        AutoShutdown::Never => quote!(Never),
        AutoShutdown::AnySignificant => quote!(AnySignificant),
        AutoShutdown::AllSignificant => quote!(AllSignificant),
    };
    let most = match &supervisor.max_restarts {
        MaxRestarts::Number(most) => most.clone(),
        MaxRestarts::Unlimited => quote!(#zp::Supervision::UNLIMITED),
    };
    let within = duration(zp, &supervisor.within);
    let backoff = supervisor.backoff.as_ref().map(|backoff| {
        let (min, max) = (
            optional(zp, backoff.min.as_ref()),
            optional(zp, backoff.max.as_ref()),
        );
        quote!(.declared_backoff(#min, #max))
    });
    let specs = tokens::with_commas(&supervisor.children, |child| spec(zp, child));
    let limits = tokens::each(&supervisor.children, |child| stop_time_check(actor, child));
    let mailboxes = tokens::each(&supervisor.children, |child| mailbox_check(actor, child));
    quote! {
        impl #declared #zp::Supervisor for #protocol #clause {
            const CHILDREN: &'static [#zp::ChildSpec] = &[#specs];
            const SUPERVISION: #zp::Supervision = #zp::Supervision::new(
                #zp::Strategy::#strategy,
                #most,
                #within,
                #zp::AutoShutdown::#auto_shutdown,
                Self::CHILDREN,
            )#backoff;
        }
        #limits
        #mailboxes
    }
}

fn spec(zp: &TokenStream, child: &Child) -> TokenStream {
    let (cfg, ty, text) = (&child.cfg, &child.ty, &child.text);
    let restart = match child.restart {
        Restart::Permanent => quote!(),
        Restart::Transient => quote!(.restart(#zp::Restart::Transient)),
        Restart::Temporary => quote!(.restart(#zp::Restart::Temporary)),
    };
    let shutdown = child.shutdown.as_ref().map(|(_, limit)| {
        let limit = patience(zp, limit);
        quote!(.shutdown(#limit))
    });
    let significant = child.significant.then(|| quote!(.significant()));
    let dynamic = child.dynamic.then(|| quote!(.dynamic()));
    let retry = child.retries_start.then(|| quote!(.retry_start()));
    let count = child.count.as_ref().map(|count| quote!(.count(#count)));
    let at = call_site_at(ty.span());
    let (protocol, path) = (
        associated_item("NAME", zp, child),
        tokens::with_span(zp.clone(), at),
    );
    let name = local("name");
    let of =
        quote_spanned!(at=> { let #name = #protocol; #path::ChildSpec::of::<#ty>(#name, #text) });
    let mailbox = child
        .mailbox
        .as_ref()
        .map(|capacity| quote!(.mailbox(#capacity)));
    quote!(#cfg #of #restart #shutdown #significant #dynamic #retry #count #mailbox)
}

/// Returns the time that all children together may take to stop.
pub(super) fn stop_time(actor: &Actor, supervisor: &Supervisor) -> TokenStream {
    let zp = &actor.names.private;
    let times = tokens::with_commas(&supervisor.children, |child| {
        let cfg = &child.cfg;
        let given = match &child.shutdown {
            Some((_, limit)) => {
                let limit = patience(zp, limit);
                quote!(#zp::Some(#limit))
            }
            None => quote!(#zp::None),
        };
        let count = child.count.clone().unwrap_or_else(|| quote!(1));
        match child.dynamic {
            true => quote!(#cfg #zp::dynamic_stop_time(#given)),
            false => {
                let (supervises, needs) = (
                    associated_item("SUPERVISES", zp, child),
                    associated_item("STOP_TIME", zp, child),
                );
                quote!(#cfg #zp::stop_time(#supervises, #needs, #given, #count))
            }
        }
    });
    quote!(#zp::StopTime::all(&[#times]))
}

/// Returns a check that a supervisor with a time limit can stop its own children within it.
fn stop_time_check(actor: &Actor, child: &Child) -> Option<TokenStream> {
    let (at, Patience::Within(limit)) = child.shutdown.clone()? else {
        return None;
    };
    if child.dynamic || !actor.generics.names.is_empty() {
        return None;
    }
    let (zp, at, cfg) = (&actor.names.private, call_site_at(at), &child.cfg);
    let written = limit
        .known()
        .map_or("time".to_owned(), |it| format!("{it:?}"));
    let message = say::slower_than_allowed(&child.variant, &written);
    let panic = panic_at(zp, &message, at);
    let limit = duration(zp, &limit);
    let needs = associated_item("STOP_TIME", zp, child);
    Some(quote! {
        #cfg
        const _: () = if !#needs.is_within(#limit) { #panic };
    })
}

/// Returns a check that a child with a capacity receives messages, and that the capacity is not
/// zero.
fn mailbox_check(actor: &Actor, child: &Child) -> Option<TokenStream> {
    let capacity = child.mailbox.as_ref()?;
    if !actor.generics.names.is_empty() {
        return None;
    }
    let at = capacity.clone().into_iter().next()?.span();
    let (zp, at, cfg) = (&actor.names.private, call_site_at(at), &child.cfg);
    let useless = panic_at(zp, &say::mailbox_without_messages(&child.variant), at);
    let zero = panic_at(zp, &say::zero_mailbox().to_string(), at);
    let (variants, is_pool) = (
        associated_item("VARIANTS", zp, child),
        associated_item("IS_POOL", zp, child),
    );
    Some(quote! {
        #cfg
        const _: () = if !#zp::gets_messages(#variants, #is_pool) {
            #useless
        } else if #capacity == 0 {
            #zero
        };
    })
}

/// Returns probes for the start arguments, which must be `Send`.
pub(super) fn probes(actor: &Actor, supervisor: &Supervisor) -> TokenStream {
    let generic = !actor.generics.names.is_empty();
    tokens::each(&supervisor.children, |child| {
        let cfg = &child.cfg;
        let what = match child.restart {
            Restart::Temporary => "Payload",
            Restart::Permanent | Restart::Transient => "Repeatable",
        };
        let arguments = tokens::each(&child.arguments, |(_, ty)| {
            let probe = super::probes::probe(&actor.names.private, ty, what, generic);
            quote!({ #probe })
        });
        quote!(#cfg { #arguments })
    })
}

/// Returns the function by which the runtime calls the factories.
pub(super) fn child_function(actor: &Actor, supervisor: &Supervisor) -> TokenStream {
    let zp = &actor.names.private;
    let (handle, arguments) = (&actor.names.handle, actor.generics.arguments());
    let factories = &supervisor.factories;
    let (state, boss, name, index, given) = (
        local("state"),
        local("supervisor"),
        local("name"),
        local("index"),
        local("arguments"),
    );
    let arms = tokens::each(&supervisor.children, |child| {
        let (cfg, text, method) = (&child.cfg, &child.text, &child.method);
        let values = values(child);
        let types = tokens::each(&child.arguments, |(_, ty)| quote!(#ty,));
        let at = child.count.as_ref().map(|_| quote!(#index,));
        let call = quote! {
            #zp::AnyChild::of(<__ZctorState as #factories #arguments>::#method(#state, #boss, #at #values))
        };
        if child.dynamic {
            quote! {
                #cfg #text => match #zp::Arguments::take::<(#types)>(#given) {
                    #zp::Some((#values)) => #call,
                    #zp::None => #zp::AnyChild::none(),
                },
            }
        } else {
            quote!(#cfg #text => #call,)
        }
    });
    quote! {
        fn child(
            #state: &mut __ZctorState,
            #boss: &#zp::Handle<Self>,
            #name: &'static #zp::str,
            #index: #zp::usize,
            #given: #zp::Option<#zp::Arguments>,
        ) -> #zp::AnyChild {
            let #boss = &<#handle #arguments as #zp::From<#zp::Handle<Self>>>::from(#zp::Clone::clone(#boss));
            match #name {
                #arms
                _ => #zp::AnyChild::none(),
            }
        }
    }
}
