//! `trait CounterActor`, which the state implements: handlers and hooks. Each `#[part]` is a supertrait of it.

use proc_macro2::{Ident, TokenStream};
use quote::{quote, quote_spanned};

use super::as_written;
use super::locals::{allow_many, holds, link, list, parameters};
use crate::editor::rust_analyzer;
use crate::model::actor::{Actor, Ask, Variant};
use crate::model::names::{call_site_at, definition_span, fixed_name};
use crate::tokens;
use crate::wording::traits::{self as say, Unimplemented};

pub(super) fn interface(actor: &Actor) -> TokenStream {
    let (vis, cfg, names) = (&actor.vis, &actor.cfg, &actor.names);
    let (zp, name, text) = (&names.private, &names.interface, &names.text);
    let (declaration, clause) = (actor.generics.declaration(), actor.generics.clause());
    let doc = format!(
        "The handlers and hooks of the actor [`{}`], which its state implements.",
        names.actor
    );
    let Unimplemented {
        message,
        label,
        note,
    } = say::handlers(&name.to_string(), text);
    let notes = match &actor.keyed {
        _ if actor.is_worker() => say::of_worker(&name.to_string(), text).to_vec(),
        Some(_) => say::of_factory(&name.to_string(), text, actor.is_durable()).to_vec(),
        None => vec![note],
    };
    let methods = methods(actor, None);
    let hooks = match rust_analyzer::is_expanding() {
        true => as_written::hooks(actor),
        false => hooks(actor),
    };
    let (send, arguments) = (send(actor), actor.generics.arguments());
    let supertraits = tokens::each(&actor.parts, |part| quote!(+ #part #arguments));
    let parts = tokens::each(&actor.parts, |name| part(actor, name));
    let shared = super::worker::declaration(actor);
    let allow = &actor.allows;
    // `on_unimplemented` has to be on the generated trait: a bound `S: CounterActor` shows only the
    // message of this trait. The compiler does not resolve the attribute under
    // `no_implicit_prelude`, or if another module, crate or macro `diagnostic` is in scope. There
    // the user imports a replacement: `zctor::without_prelude`.
    quote! {
        #[doc = #doc]
        #cfg
        #allow
        #[diagnostic::on_unimplemented(message = #message, label = #label, #(note = #notes),*)]
        #vis trait #name #declaration: #zp::Sized #send + 'static #supertraits #clause {
            #methods
            #hooks
            #shared
        }
        #parts
    }
}

/// Returns the trait of a part. It has the hidden items of the main trait, because `#[handlers]` cannot tell the two
/// apart.
fn part(actor: &Actor, name: &Ident) -> TokenStream {
    let (vis, cfg, allow, names) = (&actor.vis, &actor.cfg, &actor.allows, &actor.names);
    let (declaration, clause) = (actor.generics.declaration(), actor.generics.clause());
    let doc = format!(
        "A part of the handlers of the actor [`{}`]. Its state implements this beside [`{}`].",
        names.actor, names.interface
    );
    let Unimplemented {
        message,
        label,
        note,
    } = say::part(&name.to_string(), &names.text);
    let (zp, send, holds) = (&names.private, send(actor), holds());
    let (methods, shared) = (
        methods(actor, Some(name)),
        super::worker::declaration(actor),
    );
    let items = quote! {
        #methods
        #[doc(hidden)]
        const #holds: #zp::Holds<Self> = #zp::Holds::MAYBE;
        #shared
    };
    // If the module has another item of this name, the compiler reports that before any error of a macro. It shows
    // the trait from its first token to its last, so those are located at the name in `#[part]`.
    let at = call_site_at(name.span());
    let vis = tokens::located_at(quote!(#vis), at);
    let name = tokens::name_with_span(name, definition_span(name.span()));
    let head = quote!(#name #declaration: #zp::Sized #send + 'static #clause);
    let item = quote_spanned!(at=> #vis trait #head { #items });
    quote! {
        #[doc = #doc]
        #cfg
        #allow
        #[diagnostic::on_unimplemented(message = #message, label = #label, note = #note)]
        #item
    }
}

fn methods(actor: &Actor, part: Option<&Ident>) -> TokenStream {
    // An editor completes handlers from these declarations.
    let written = rust_analyzer::is_expanding();
    let future = HandlerFuture::new(actor);
    tokens::each(&actor.variants_of(part), |variant| match written {
        true => as_written::method(actor, variant),
        false => method(actor, variant, &future),
    })
}

/// Returns the bound of the state and its futures, unless they stay on one thread.
fn send(actor: &Actor) -> Option<TokenStream> {
    let zp = &actor.names.private;
    (!actor.is_local()).then(|| quote!(+ #zp::Send))
}

/// The tokens around the `T` of `impl Future<Output: Output<T>> + Send`, made once for all handlers.
struct HandlerFuture {
    before: TokenStream,
    after: TokenStream,
}

impl HandlerFuture {
    fn new(actor: &Actor) -> Self {
        let (zp, send) = (&actor.names.private, send(actor));
        HandlerFuture {
            before: tokens::shared(quote!(impl #zp::Future<Output: #zp::Output<)),
            after: tokens::shared(quote!(>> #send)),
        }
    }
}

fn method(actor: &Actor, variant: &Variant, future: &HandlerFuture) -> TokenStream {
    let HandlerFuture { before, after } = future;
    let (cfg, docs, deprecated) = (&variant.cfg, &variant.docs, &variant.deprecated);
    let doc = (!variant.documented).then(|| {
        let text = format!("Handles {}.", link(actor, variant));
        quote!(#[doc = #text])
    });
    let zp = &actor.names.private;
    let (method, parameters, context) = (&variant.method, parameters(variant), &variant.context);
    let protocol = &actor.generics.actor;
    let deferred = variant.ask.as_ref().and_then(|ask| {
        let (name, answer, error) = (ask.deferred.as_ref()?, &ask.answer, ask.error.iter());
        Some(quote!(#name: #zp::Reply<#answer #(, #error)*>,))
    });
    let output = output(actor, variant);
    // The compiler shows the source from the span of the first type to that of the last one. This
    // makes it show the variant.
    let (first, last) = variant.extent;
    let this = quote_spanned!(first=> &mut self);
    let context = quote_spanned!(last=> #context: &mut #zp::Context<#protocol>);
    if let Some(batch) = &variant.batch {
        let (name, ty) = (&batch.parameter, super::batches::ty(actor, variant));
        return quote! {
            #cfg #docs #doc #deprecated
            fn #method(#this, #name: #ty, #context) -> #before #output #after;
        };
    }
    let list = list(variant);
    let allow = allow_many(variant.fields.len() + usize::from(deferred.is_some()) + 2);
    quote! {
        #cfg #docs #doc #list #deprecated #allow
        fn #method(#this, #parameters #deferred #context) -> #before #output #after;
    }
}

/// Returns the output type of a handler.
pub(super) fn output(actor: &Actor, variant: &Variant) -> TokenStream {
    let zp = &actor.names.private;
    // The handler of a batch replies through the `Reply` of each item.
    match &variant.ask {
        None
        | Some(Ask {
            deferred: Some(_), ..
        }) => quote!(()),
        Some(Ask {
            answer,
            error: None,
            ..
        }) => quote!(#answer),
        Some(Ask {
            answer,
            error: Some(error),
            ..
        }) => quote!(#zp::Result<#answer, #error>),
    }
}

/// Names of parameters begin with `_`, so that they cannot be those of constants in the user's
/// scope.
fn hooks(actor: &Actor) -> TokenStream {
    let zp = &actor.names.private;
    let protocol = &actor.generics.actor;
    let (at, send) = (actor.names.actor.span(), send(actor));
    let hook = |name: &str, doc: &str| {
        let name = fixed_name(name, at);
        quote! {
            #[doc = #doc]
            fn #name(
                &mut self,
                _ctx: &mut #zp::Context<#protocol>,
            ) -> impl #zp::Future<Output: #zp::Output<()>> #send {
                #zp::ready(())
            }
        }
    };
    let start = hook(
        "on_start",
        "Runs before the first message. An error ends the actor.",
    );
    let restart = fixed_name("on_restart", at);
    let restart = quote! {
        /// Runs in the new state after a restart, before `on_start`. The `Exit` tells how the old
        /// state ended. An error ends the actor.
        fn #restart(
            &mut self,
            _previous: #zp::Exit,
            _ctx: &mut #zp::Context<#protocol>,
        ) -> impl #zp::Future<Output: #zp::Output<()>> #send {
            #zp::ready(())
        }
    };
    let stop = hook(
        "on_stop",
        "Runs after the last message, unless the actor was killed or has crashed.",
    );
    let (kind, text) = (&actor.names.kind, &actor.names.text);
    let doc = format!(
        "Returns true if the state takes messages of this kind now. Others stay queued, and `{text}` offers them again in order after each handled message."
    );
    let holds = holds();
    let ready = fixed_name("ready", at);
    let ready = quote! {
        #[doc = #doc]
        fn #ready(&self, _next: #kind) -> #zp::bool {
            true
        }
        /// Tells if `ready` may differ from its default. Set by `#[handlers]`.
        #[doc(hidden)]
        const #holds: #zp::Holds<Self> = #zp::Holds::MAYBE;
    };
    quote!(#start #restart #stop #ready)
}
