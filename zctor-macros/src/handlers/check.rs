//! Validation of the impl under `#[handlers]`: which of its members are handlers.

use proc_macro2::{Ident, TokenStream};
use quote::quote;
use syn::spanned::Spanned;
use syn::{ItemImpl, ReturnType, Type};

use super::hooks::is_hook;
use super::model::{Arguments, Handlers, Item, conditions};
use super::{bounds, lifetimes, protocol, signature, unread};
use crate::diag::{Message, Report};
use crate::model::names::unraw;
use crate::syntax::{Function, Impl, Member, is_same};
use crate::tokens::{self, compact};
use crate::wording::handlers as say;

/// Validates the impl, member by member.
pub(crate) fn check(mut item: Impl, arguments: Arguments, report: &mut Report) -> Handlers {
    refuse_second_attribute(&mut item.head, report);
    lifetimes::remove(&mut item, report);
    let Impl { mut head, members } = item;
    let protocol = protocol::protocol(&mut head, &arguments, report);
    let private = private(&arguments);
    bounds::add(&mut head, &private);
    let mut handlers = Handlers {
        private,
        head,
        protocol,
        inspect: arguments.inspect.and_then(|given| given.value),
        items: Vec::new(),
        inherent: Vec::new(),
    };
    let mut seen = Vec::new();
    for member in members {
        match member {
            Member::Function(function) if is_repeated(&function, &mut seen, report) => {}
            Member::Function(function) => add(&mut handlers, *function, report),
            Member::Other(item) => handlers.items.push(Item::Other(item)),
            Member::Unread(tokens, _) => {
                let stub = unread::item(tokens, &handlers.protocol, report);
                handlers.items.extend(stub);
            }
        }
    }
    number(&mut handlers.items);
    if arguments.protocol.is_some() {
        protocol::refuse_own_trait(&handlers.head, &mut handlers.protocol, report);
    }
    handlers
}

fn refuse_second_attribute(head: &mut ItemImpl, report: &mut Report) {
    head.attrs.retain(|attr| {
        let last = attr.path().segments.last();
        let again = last.is_some_and(|last| last.ident == "handlers");
        if again {
            report.at(attr.path().span(), say::handlers_twice());
        }
        !again
    });
}

fn private(arguments: &Arguments) -> TokenStream {
    let root = crate::validate::root(arguments.root.as_ref());
    tokens::shared(quote!(#root::__private))
}

/// Reports a function whose name is `seen` already. Only the compiler can compare functions with a `#[cfg]`.
fn is_repeated(function: &Function, seen: &mut Vec<Ident>, report: &mut Report) -> bool {
    let name = &function.sig.ident;
    if !conditions(&function.attrs).is_empty() {
        return false;
    }
    if seen.contains(name) {
        report.at(name.span(), say::duplicate(&unraw(name)));
        return true;
    }
    seen.push(name.clone());
    false
}

fn add(handlers: &mut Handlers, function: Function, report: &mut Report) {
    if let Some(message) = why_no_handler(handlers, &function) {
        report.at(function.sig.ident.span(), message);
        handlers.inherent.push(function);
    } else {
        let item = signature::item(handlers, function, report);
        handlers.items.push(item);
    }
}

fn why_no_handler(handlers: &Handlers, function: &Function) -> Option<Message> {
    let name = unraw(&function.sig.ident);
    if is_constructor(function, &handlers.head.self_ty) {
        return Some(say::constructor(&name));
    }
    handles_all(function, &handlers.protocol)
        .then(|| say::one_for_all(&name, &compact(&handlers.protocol)))
}

/// Gives each handler of a message its index.
fn number(items: &mut [Item]) {
    let mut place = 0;
    for item in items {
        if let Item::Handler(handler) = item
            && !is_hook(&handler.function.sig.ident)
        {
            handler.place = place;
            place += 1;
        }
    }
}

/// Returns true for a constructor: a function without `self` that returns the state. It belongs in
/// another impl.
fn is_constructor(Function { sig, .. }: &Function, state: &Type) -> bool {
    let ReturnType::Type(_, ty) = &sig.output else {
        return false;
    };
    if sig.receiver().is_some() || is_hook(&sig.ident) {
        return false;
    }
    // A handler may return the state as its answer, with a forgotten `&self`. So a constructor must
    // return `Self`, or have one of the usual names.
    let name = unraw(&sig.ident);
    let named = MAKERS.contains(&name.split('_').next().unwrap_or_default());
    matches!(&**ty, Type::Path(path) if path.path.is_ident("Self")) || named && is_same(ty, state)
}

/// The first words of constructors.
const MAKERS: &[&str] = &[
    "new", "default", "from", "with", "empty", "zero", "create", "make", "build", "open", "load",
];

/// Returns true if the function is meant to handle all messages, as in other libraries. Here, each
/// message has its own handler.
fn handles_all(function: &Function, protocol: &Type) -> bool {
    let name = unraw(&function.sig.ident);
    let named = ["handle", "receive", "process", "dispatch", "on_message"];
    named.iter().any(|start| name.starts_with(start))
        && function.typed().iter().any(|it| is_same(&it.ty, protocol))
}
