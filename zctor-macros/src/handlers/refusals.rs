//! Checks of the handlers of replicated and durable actors, and of parts.
//!
//! The macro does not see the enum, so the compiler evaluates them. All are in one constant and
//! behind one condition for each kind, so that other actors compile fast. It reports the first
//! mistake. Programs without `zctor-raft` and `zctor-durable` have it only for `inspect`.

use proc_macro2::{Ident, Span, TokenStream};
use quote::quote;
use syn::spanned::Spanned;

use super::calls::Call;
use super::hooks::is_hook;
use super::model::{Handler, Handlers, Item, conditions};
use super::panics::call;
use crate::diag::Message;
use crate::editor::rust_analyzer;
use crate::expand::HAS_WORKERS;
use crate::model::names::{call_site_at, unraw};
use crate::wording::calls::{self as say, Group};
use crate::wording::{durable, handling, replicated, tables, worker};
use crate::{features, tokens};

/// The handlers that one kind of actor refuses, with their messages.
struct Rules {
    /// True if the program may have such actors.
    needed: bool,
    /// The constant of `Table` that is true for them.
    constant: &'static str,
    hook: fn(&str) -> Message,
    async_handler: Option<fn() -> Message>,
    mutable_query: fn(&str) -> Message,
    has_views: bool,
    call: Refusal,
}

/// Returns the message for a method of the context, if the method is refused.
type Refusal = fn(&str, Group) -> Option<Message>;

const RULES: [Rules; 2] = [
    Rules {
        needed: features::RAFT.is_built,
        constant: "REPLICATED",
        hook: replicated::hook,
        async_handler: Some(replicated::async_handler),
        mutable_query: replicated::mutable_query,
        has_views: false,
        call: say::replicated,
    },
    Rules {
        needed: features::DURABLE.is_built,
        constant: "DURABLE",
        hook: durable::hook,
        async_handler: None,
        mutable_query: durable::mutable_query,
        has_views: true,
        call: say::durable,
    },
];

/// Returns an expression that panics for a hook, an async handler, a query with `&mut self`, a view that
/// is no plain `fn(&self)`, or a refused method of the context.
pub(super) fn check(handlers: &Handlers) -> Option<TokenStream> {
    let zp = &handlers.private;
    let protocol = &handlers.protocol;
    if !handlers.has_protocol() || rust_analyzer::is_expanding() {
        return None;
    }
    let mut all = Vec::from_iter(check_inspect(handlers));
    // The constant of a generic impl is evaluated as late as the runtime's own refusal, which would
    // give two errors.
    let mut calls = Vec::new();
    if handlers.is_concrete() && RULES.iter().any(|rules| rules.needed) {
        calls = super::calls::calls(handlers);
    }
    if HAS_WORKERS {
        let mut checks = check_worker(handlers);
        checks.extend(check_calls(handlers, &calls, say::worker));
        if !checks.is_empty() {
            all.push(quote!(if <#protocol as #zp::Table>::WORKER { #checks }));
        }
    }
    for rules in RULES.iter().filter(|rules| rules.needed) {
        let mut checks = tokens::each(&handlers.items, |item| check_item(handlers, item, rules));
        checks.extend(check_calls(handlers, &calls, rules.call));
        let constant = Ident::new(rules.constant, Span::call_site());
        if !checks.is_empty() {
            all.push(quote!(if <#protocol as #zp::Table>::#constant { #checks }));
        }
    }
    (!all.is_empty()).then(|| quote!(#(#all)else*))
}

/// Returns a panic for `inspect` on a part, where the runtime would not find it.
fn check_inspect(handlers: &Handlers) -> Option<TokenStream> {
    handlers.inspect.as_ref()?;
    let name = &handlers.head.trait_.as_ref()?.0.segments.last()?.ident;
    let part = unraw(name);
    let call = refuse(handlers, &handling::inspect_in_part(&part), name.span());
    let Handlers {
        private, protocol, ..
    } = handlers;
    Some(quote!(if #private::is_part::<#protocol>(#part) { #call; }))
}

/// Returns a call that the compiler reports as `message`.
fn refuse(handlers: &Handlers, message: &Message, at: Span) -> TokenStream {
    refuse_by(handlers, &quote!(refuse), &TokenStream::new(), message, at)
}

/// Like [`refuse`], by a `function` of the library that decides by its `arguments`.
fn refuse_by(
    handlers: &Handlers,
    function: &TokenStream,
    arguments: &TokenStream,
    message: &Message,
    at: Span,
) -> TokenStream {
    let message = message.to_string();
    let at = call_site_at(at);
    call(handlers, at, function, quote!(#arguments #message), at)
}

/// Returns the panics for hooks and for handlers with `&mut self`, up to the first without a `#[cfg]`.
fn check_worker(handlers: &Handlers) -> TokenStream {
    let mut checks = TokenStream::new();
    for item in &handlers.items {
        if let Some(opaque) = item.opaque() {
            let call = refuse(handlers, &worker::macro_call(), opaque.span());
            checks.extend(quote!(#call;));
            break;
        }
        let (function, reads) = match item {
            Item::Handler(handler) => (&handler.function, handler.reads.is_some()),
            Item::Ready(function) => (&**function, true),
            Item::Broken(_) | Item::Other(_) => continue,
        };
        let name = unraw(&function.sig.ident);
        let message = if name == "ready" || is_hook(&function.sig.ident) {
            worker::hook(&name)
        } else if reads {
            continue;
        } else {
            worker::mutable(&name)
        };
        let cfg = conditions(&function.attrs);
        let call = refuse(handlers, &message, function.sig.ident.span());
        checks.extend(quote!(#cfg #call;));
        if cfg.is_empty() {
            break;
        }
    }
    checks
}

/// Returns the panics for refused calls, up to the first without a `#[cfg]`.
fn check_calls(handlers: &Handlers, calls: &[Call], refusal: Refusal) -> TokenStream {
    let mut checks = TokenStream::new();
    for Call { method, group, cfg } in calls {
        let Some(message) = refusal(&unraw(method), *group) else {
            continue;
        };
        let call = refuse(handlers, &message, method.span());
        checks.extend(quote!(#cfg #call;));
        if cfg.is_empty() {
            break;
        }
    }
    checks
}

fn check_item(handlers: &Handlers, item: &Item, rules: &Rules) -> Option<TokenStream> {
    let (function, handler) = match item {
        Item::Handler(handler) => (&handler.function, Some(handler)),
        Item::Ready(function) => (&**function, None),
        Item::Broken(_) | Item::Other(_) => return None,
    };
    let name = unraw(&function.sig.ident);
    let call = match handler.filter(|_| !is_hook(&function.sig.ident)) {
        Some(handler) => check_handler(handlers, handler, rules)?,
        None => refuse(handlers, &(rules.hook)(&name), function.sig.ident.span()),
    };
    let cfg = conditions(&function.attrs);
    Some(quote!(#cfg #call;))
}

fn check_handler(handlers: &Handlers, handler: &Handler, rules: &Rules) -> Option<TokenStream> {
    let sig = &handler.function.sig;
    if let Some((word, say)) = sig.asyncness.zip(rules.async_handler) {
        return Some(refuse(handlers, &say(), word.span));
    }
    let zp = &handlers.private;
    let protocol = &handlers.protocol;
    let place = handler.place;
    let name = unraw(&sig.ident);
    let at = sig.ident.span();
    let as_query = handler
        .reads
        .is_none()
        .then(|| (rules.mutable_query)(&name));
    if rules.has_views && !can_be_view(handler) {
        let arguments = match as_query.map(|message| message.to_string()) {
            Some(message) => quote!(#place, #name, #zp::Some(#message),),
            None => quote!(#place, #name, #zp::None,),
        };
        let check = quote!(refuse_view::<#protocol>);
        let message = tables::view_handler(&name);
        return Some(refuse_by(handlers, &check, &arguments, &message, at));
    }
    let check = quote!(refuse_query::<#protocol>);
    let arguments = quote!(#place, #name,);
    Some(refuse_by(handlers, &check, &arguments, &as_query?, at))
}

fn can_be_view(handler: &Handler) -> bool {
    handler.reads.is_some() && !handler.takes_context && handler.function.sig.asyncness.is_none()
}
