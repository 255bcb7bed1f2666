//! Checks of the handlers of replicated and durable actors, and of parts.
//!
//! The macro does not see the enum, so the compiler evaluates them. All are in one constant and
//! behind one condition for each kind, so that other actors compile fast. It reports the first
//! mistake. Programs without `zctor-raft` and `zctor-durable` have it only for `inspect`.

use proc_macro2::{Ident, Span, TokenStream};
use quote::quote;
use syn::Type;
use syn::spanned::Spanned;

use super::calls::{Call, calls};
use super::check::conditions;
use super::hooks::HOOKS;
use super::model::{Handler, Handlers, Item};
use super::panics::call;
use crate::diag::Message;
use crate::editor::rust_analyzer;
use crate::expand::HAS_WORKERS;
use crate::model::names::{call_site_at, unraw};
use crate::syntax::ImplItem;
use crate::tokens;
use crate::wording::calls::{self as say, Group};
use crate::wording::{durable, handling, replicated, tables, worker};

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
        needed: cfg!(any(test, feature = "replicated")),
        constant: "REPLICATED",
        hook: replicated::hook,
        async_handler: Some(replicated::async_handler),
        mutable_query: replicated::mutable_query,
        has_views: false,
        call: say::replicated,
    },
    Rules {
        needed: cfg!(any(test, feature = "durable")),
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
    let (zp, protocol) = (&handlers.private, &handlers.protocol);
    if matches!(protocol, Type::Verbatim(_)) || rust_analyzer::is_expanding() {
        return None;
    }
    let mut all = Vec::from_iter(check_inspect(handlers));
    // The constant of a generic impl is evaluated as late as the runtime's own refusal, which would
    // give two errors.
    let calls = match handlers.concrete && RULES.iter().any(|rules| rules.needed) {
        true => calls(handlers),
        false => Vec::new(),
    };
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
    let (zp, protocol, part) = (&handlers.private, &handlers.protocol, unraw(name));
    let (message, at) = (
        handling::inspect_in_part(&part).to_string(),
        call_site_at(name.span()),
    );
    let call = call(handlers, at, &quote!(refuse), quote!(#message), at);
    Some(quote!(if #zp::is_part::<#protocol>(#part) { #call; }))
}

/// Returns the panics for hooks and for handlers with `&mut self`, up to the first without a `#[cfg]`.
fn check_worker(handlers: &Handlers) -> TokenStream {
    let mut checks = TokenStream::new();
    for item in &handlers.items {
        let (function, reads) = match item {
            Item::Handler(handler) => (&handler.function, handler.reads.is_some()),
            Item::Ready(function) => (&**function, true),
            Item::Other(ImplItem::Verbatim(tokens)) => {
                let (message, at) = (
                    worker::macro_call().to_string(),
                    call_site_at(tokens.span()),
                );
                let call = call(handlers, at, &quote!(refuse), quote!(#message), at);
                checks.extend(quote!(#call;));
                break;
            }
            Item::Broken(_) | Item::Other(_) => continue,
        };
        let (name, at) = (unraw(&function.sig.ident), function.sig.ident.span());
        let message = if name == "ready" || HOOKS.contains(&name.as_str()) {
            worker::hook(&name).to_string()
        } else if reads {
            continue;
        } else {
            worker::mutable(&name).to_string()
        };
        let (cfg, at) = (conditions(&function.attrs), call_site_at(at));
        let call = call(handlers, at, &quote!(refuse), quote!(#message), at);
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
        let (message, at) = (message.to_string(), call_site_at(method.span()));
        let call = call(handlers, at, &quote!(refuse), quote!(#message), at);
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
    let (name, at) = (unraw(&function.sig.ident), function.sig.ident.span());
    let handler = handler.filter(|_| !HOOKS.contains(&name.as_str()));
    let (check, arguments, message, at) = match (
        handler,
        function.sig.asyncness.as_ref().zip(rules.async_handler),
    ) {
        (None, _) => (quote!(refuse), None, (rules.hook)(&name), at),
        (Some(_), Some((word, say))) => (quote!(refuse), None, say(), word.span),
        (Some(handler), None) if rules.has_views && !can_be_view(handler) => {
            let (zp, place, protocol) = (&handlers.private, handler.place, &handlers.protocol);
            let mutable = (rules.mutable_query)(&name).to_string();
            let arguments = match handler.reads {
                Some(_) => quote!(#place, #name, #zp::None,),
                None => quote!(#place, #name, #zp::Some(#mutable),),
            };
            let check = quote!(refuse_view::<#protocol>);
            (check, Some(arguments), tables::view_handler(&name), at)
        }
        (Some(handler), None) if handler.reads.is_none() => {
            let (place, protocol) = (handler.place, &handlers.protocol);
            let (check, arguments) = (quote!(refuse_query::<#protocol>), quote!(#place, #name,));
            (check, Some(arguments), (rules.mutable_query)(&name), at)
        }
        (Some(_), None) => return None,
    };
    let (message, at) = (message.to_string(), call_site_at(at));
    let call = call(handlers, at, &check, quote!(#arguments #message), at);
    let cfg = conditions(&function.attrs);
    Some(quote!(#cfg #call;))
}

fn can_be_view(handler: &Handler) -> bool {
    handler.reads.is_some() && !handler.takes_context && handler.function.sig.asyncness.is_none()
}
