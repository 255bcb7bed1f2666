//! Validation of one handler. Each mistake in its signature is reported and corrected.

use proc_macro2::TokenStream;
use quote::ToTokens;
use syn::spanned::Spanned;
use syn::{
    FnArg, GenericArgument, GenericParam, Pat, PatType, PathArguments, Receiver, ReceiverKind,
    ReturnType, Safety, Token, Type, TypeParamBound, parse_quote,
};

use super::context::{context, is_context, qualify};
use super::hooks::{self, is_hook};
use super::model::{Broken, Handler, Handlers, Item, Parameters, Replying, conditions};
use super::ready::ready;
use crate::diag::Report;
use crate::model::names::unraw;
use crate::syntax::{Function, bound_name, is_same};
use crate::tokens::compact;
use crate::wording::handlers as say;

pub(super) fn item(handlers: &Handlers, mut function: Function, report: &mut Report) -> Item {
    let Handlers {
        private, protocol, ..
    } = handlers;
    let state = &handlers.head.self_ty;
    let name = unraw(&function.sig.ident);
    qualifiers(&mut function, report);
    let generic = generic(&function);
    if function.sig.ident == "ready" {
        return Item::Ready(Box::new(ready(
            function, generic, private, protocol, report,
        )));
    }
    if is_hook(&function.sig.ident) && hooks::is_broken(&function, protocol, state, report) {
        function.sig.inputs = parse_quote!(&mut self);
        return Broken::item(function, hooks::parameters(&name), report);
    }
    let reads = receiver(&mut function, report);
    if let Some(at) = generic {
        report.on(at, say::generic(&name));
        let context = function.sig.inputs.last().is_some_and(is_context);
        let fields = function.typed().len() - usize::from(context);
        return Broken::item(function, fields, report);
    }
    output(&mut function, report);
    whole_message(&mut function, protocol, report);
    let takes_context = context(&mut function, protocol, state, report);
    super::escaping_self::check(&mut function, takes_context, report);
    let mut fields = function.typed();
    fields.truncate(fields.len() - usize::from(takes_context));
    let reply = reply(&fields);
    let parameters = parameters(&fields);
    let import = takes_context.then(|| qualify(&mut function, private, protocol));
    Item::Handler(Box::new(Handler {
        place: 0,
        function,
        reads,
        takes_context,
        import: import.flatten(),
        reply,
        parameters,
    }))
}

/// Reports a return type that is opaque, or that borrows.
fn output(Function { sig, .. }: &mut Function, report: &mut Report) {
    let ReturnType::Type(_, ty) = &mut sig.output else {
        return;
    };
    if let Type::ImplTrait(opaque) = &**ty {
        let future = opaque.bounds.iter().any(is_future);
        report.on(opaque, say::opaque_return(&unraw(&sig.ident), future));
        **ty = report.latest_error_type();
    }
    // The result of a hook is not sent anywhere.
    if !is_hook(&sig.ident) {
        crate::validate::borrows_answer(ty, report);
    }
}

fn is_future(bound: &TypeParamBound) -> bool {
    let TypeParamBound::Trait(bound) = bound else {
        return false;
    };
    let last = bound.path.segments.last();
    last.is_some_and(|last| last.ident == "Future" || last.ident == "IntoFuture")
}

/// Reports a parameter with the type of the whole enum. No message can contain its own enum by
/// value, so it is no field.
fn whole_message(Function { sig, .. }: &mut Function, protocol: &Type, report: &mut Report) {
    for input in &mut sig.inputs {
        if let FnArg::Typed(typed) = input
            && is_same(&typed.ty, protocol)
        {
            let message = say::whole_message(&unraw(&sig.ident), &compact(protocol));
            report.on(&typed.ty, message);
            *typed.ty = report.latest_error_type();
        }
    }
}

/// Reports `const`, `unsafe` and `extern`, and removes them.
fn qualifiers(Function { sig, .. }: &mut Function, report: &mut Report) {
    let name = unraw(&sig.ident);
    if let Some(token) = sig.constness.take() {
        report.at(token.span, say::qualified("const", &name));
    }
    if let Safety::Unsafe(token) = std::mem::take(&mut sig.safety) {
        report.at(token.span, say::qualified("unsafe", &name));
    }
    if let Some(abi) = sig.abi.take() {
        report.on(&abi, say::qualified("extern", &name));
    }
}

/// Changes the receiver to `&mut self`, as the trait declares it. Returns the original one if it is
/// `&self`.
fn receiver(Function { sig, .. }: &mut Function, report: &mut Report) -> Option<Receiver> {
    let Some(FnArg::Receiver(receiver)) = sig.inputs.first_mut() else {
        report.at(sig.ident.span(), say::no_receiver(&unraw(&sig.ident)));
        sig.inputs.insert(0, parse_quote!(&mut self));
        return None;
    };
    let written = receiver.clone();
    let at = written.self_token.span;
    receiver.mutability = None;
    if let ReceiverKind::Reference(_, _, mutable) = &mut receiver.kind {
        let reads = mutable.is_none().then_some(written);
        mutable.get_or_insert(Token![mut](at));
        return reads;
    }
    match written.kind {
        ReceiverKind::Value => report.on(&written, say::self_by_value()),
        _ => report.on(&written, say::self_with_type()),
    }
    receiver.kind = ReceiverKind::Reference(Token![&](at), None, Some(Token![mut](at)));
    None
}

/// Returns the tokens that make a handler generic. Lifetimes do not.
fn generic(function: &Function) -> Option<TokenStream> {
    let parameters = &function.sig.generics.params;
    if !parameters
        .iter()
        .all(|it| matches!(it, GenericParam::Lifetime(_)))
    {
        return Some(parameters.to_token_stream());
    }
    let mut typed = function.typed().into_iter();
    let opaque = typed.find(|it| matches!(*it.ty, Type::ImplTrait(_)))?;
    Some(opaque.ty.to_token_stream())
}

/// Returns the last of the parameters before the context, if it is a `Reply`.
fn reply(fields: &[&PatType]) -> Option<Replying> {
    let at = &*fields.last()?.ty;
    let Type::Path(path) = at else {
        return None;
    };
    let last = path.path.segments.last().filter(|it| it.ident == "Reply")?;
    let PathArguments::AngleBracketed(arguments) = &last.arguments else {
        return None;
    };
    let mut types = Vec::new();
    for argument in &arguments.args {
        if let GenericArgument::Type(ty) = argument {
            types.push(compact(ty));
        }
    }
    Some(Replying {
        at: at.span(),
        types,
        parameters: fields.iter().map(|it| conditions(&it.attrs)).collect(),
    })
}

/// Returns the names of the parameters for fields, or `None` if there are none, or if one is a
/// destructuring pattern.
fn parameters(fields: &[&PatType]) -> Option<Parameters> {
    let mut names = Vec::new();
    for field in fields {
        // A reported type belongs to no field, so the names cannot be compared.
        if let Type::Verbatim(_) = *field.ty {
            return None;
        }
        let name = match *field.pat {
            Pat::Wild(_) => "_".to_owned(),
            _ => unraw(bound_name(field)?),
        };
        names.push((conditions(&field.attrs), name));
    }
    Some(Parameters {
        names,
        first: fields.first()?.pat.span(),
        last: fields.last()?.pat.span(),
    })
}
