//! Checks of the handlers of a replicated actor.
//!
//! The macro does not see the enum, so the compiler evaluates them. All are in one constant and
//! behind one condition, so that other actors compile fast. It reports the first mistake. Programs
//! without `zctor-raft` have no such constant.

use proc_macro2::TokenStream;
use quote::quote;
use syn::Type;

use super::check::conditions;
use super::hooks::HOOKS;
use super::model::{Handlers, Item};
use super::panics::call;
use crate::editor::rust_analyzer;
use crate::model::names::{call_site_at, unraw};
use crate::tokens;
use crate::wording::replicated as say;

/// Returns an expression that panics for a hook, an async handler, or a query with `&mut self`.
pub(super) fn check(handlers: &Handlers) -> Option<TokenStream> {
    let (zp, protocol) = (&handlers.private, &handlers.protocol);
    let needed = cfg!(any(test, feature = "replicated"));
    if !needed || matches!(protocol, Type::Verbatim(_)) || rust_analyzer::is_expanding() {
        return None;
    }
    let checks = tokens::each(&handlers.items, |item| check_item(handlers, item));
    (!checks.is_empty()).then(|| quote!(if <#protocol as #zp::Table>::REPLICATED { #checks }))
}

fn check_item(handlers: &Handlers, item: &Item) -> Option<TokenStream> {
    let (function, handler) = match item {
        Item::Handler(handler) => (&handler.function, Some(handler)),
        Item::Ready(function) => (&**function, None),
        Item::Broken(_) | Item::Other(_) => return None,
    };
    let (name, at) = (unraw(&function.sig.ident), function.sig.ident.span());
    let handler = handler.filter(|_| !HOOKS.contains(&name.as_str()));
    let (check, arguments, message, at) = match (handler, &function.sig.asyncness) {
        (None, _) => (quote!(refuse), None, say::hook(&name), at),
        (Some(_), Some(word)) => (quote!(refuse), None, say::async_handler(), word.span),
        (Some(handler), None) if handler.reads.is_none() => {
            let (place, protocol) = (handler.place, &handlers.protocol);
            let (check, arguments) = (quote!(refuse_query::<#protocol>), quote!(#place, #name,));
            (check, Some(arguments), say::mutable_query(&name), at)
        }
        (Some(_), None) => return None,
    };
    let (message, at) = (message.to_string(), call_site_at(at));
    let call = call(handlers, at, &check, quote!(#arguments #message), at);
    let cfg = conditions(&function.attrs);
    Some(quote!(#cfg #call;))
}
