//! The hooks `on_start`, `on_restart` and `on_stop`. They are called like handlers, and have the
//! same parameters in every actor.

use proc_macro2::Ident;
use syn::{FnArg, GenericArgument, PathArguments, ReturnType, Type};

use super::context::{is_context, looks_like_context};
use crate::diag::Report;
use crate::model::names::unraw;
use crate::syntax::{Function, is_same};
use crate::tokens::compact;
use crate::wording::handlers as say;

/// Returns true for the hooks that are called like handlers, and may be async in every actor.
pub(super) fn is_hook(name: &Ident) -> bool {
    matches!(&*unraw(name), "on_start" | "on_restart" | "on_stop")
}

/// Returns the number of parameters besides the state and the context.
pub(super) fn parameters(name: &str) -> usize {
    usize::from(name == "on_restart")
}

/// Returns true if the signature does not fit the hook, and reports it.
pub(super) fn is_broken(
    function: &Function,
    protocol: &Type,
    state: &Type,
    report: &mut Report,
) -> bool {
    let name = unraw(&function.sig.ident);
    let actor = compact(&protocol);
    let sig = &function.sig;
    let output = match &sig.output {
        ReturnType::Type(_, ty) => Some(&**ty),
        ReturnType::Default => None,
    };
    if let Some(ty) = output.filter(|ty| is_state(ty, state)) {
        report.on(ty, say::hook_with_a_state(&name, &actor));
    } else if let Some(ty) = output.filter(|ty| is_a_value(ty)) {
        let written = compact(&ty);
        report.on(ty, say::hook_with_an_answer(&name, &written));
    } else if sig.receiver().is_none() {
        report.at(sig.ident.span(), say::hook_without_the_state(&name, &actor));
    } else {
        let mut others = Vec::new();
        for (place, input) in sig.inputs.iter().enumerate() {
            if let FnArg::Typed(typed) = input {
                // A parameter with an attribute may not exist, so the signature is left to the
                // compiler.
                if !typed.attrs.is_empty() {
                    return false;
                }
                let last = place + 1 == sig.inputs.len();
                let context = is_context(input) || last && looks_like_context(typed);
                if !context {
                    others.push(typed);
                }
            }
        }
        match others.get(parameters(&name)) {
            Some(more) => report.on(more, say::hook_with_more(&name, &actor)),
            None if others.len() == parameters(&name) => return false,
            None => report.at(sig.ident.span(), say::hook_with_less(&name, &actor)),
        }
    }
    true
}

/// Returns true if the type is the state, or a `Result` of it.
fn is_state(ty: &Type, state: &Type) -> bool {
    if matches!(state, Type::Tuple(_)) {
        return false;
    }
    let Type::Path(path) = ty else {
        return false;
    };
    let last = path.path.segments.last();
    let of = match last.map(|last| (&last.ident, &last.arguments)) {
        Some((name, PathArguments::AngleBracketed(all))) if name == "Result" => all.args.first(),
        _ => None,
    };
    path.path.is_ident("Self")
        || is_same(ty, state)
        || matches!(of, Some(GenericArgument::Type(inner)) if is_state(inner, state))
}

/// Returns true for common types that a hook cannot return.
fn is_a_value(ty: &Type) -> bool {
    match ty {
        Type::Tuple(tuple) => !tuple.elems.is_empty(),
        Type::Path(path) => VALUES.iter().any(|name| path.path.is_ident(name)),
        _ => false,
    }
}

const VALUES: &[&str] = &[
    "bool", "char", "String", "i32", "i64", "u32", "u64", "usize",
];
