//! The context parameter of a handler.

use proc_macro2::{Ident, TokenStream};
use quote::quote;
use syn::{FnArg, PatType, PathArguments, Type, parse_quote};

use crate::diag::Report;
use crate::editor::rust_analyzer;
use crate::model::names::{call_site_at, unraw};
use crate::syntax::{Function, bound_name, is_same};
use crate::tokens::{self, compact};
use crate::wording::handlers as say;

/// Returns true if the last parameter is the context. Reports and corrects a context in another
/// position or with another type.
pub(super) fn context(
    function: &mut Function,
    protocol: &Type,
    state: &Type,
    report: &mut Report,
) -> bool {
    let expected = compact(&protocol);
    let inputs = &mut function.sig.inputs;
    let last = inputs.len().saturating_sub(1);
    let mut moved: Option<FnArg> = None;
    for (at, mut input) in std::mem::take(inputs).into_iter().enumerate() {
        if let FnArg::Typed(typed) = &mut input
            && let Some(form) = context_form(&typed.ty, protocol, state)
                .or_else(|| (at == last && looks_like_context(typed)).then_some(Form::Mutable))
        {
            if at != last {
                report.on(&*typed, say::context_not_last());
            } else {
                let written = compact(&typed.ty);
                match form {
                    Form::Mutable => {}
                    Form::Mistaken => {
                        report.on(&typed.ty, say::context_type(&expected, &written));
                    }
                    Form::OfTheState => {
                        report.on(&typed.ty, say::context_of_the_state(&expected, &written));
                    }
                }
            }
            match form {
                Form::Mutable => {}
                Form::Mistaken => {
                    let inner = bare(&typed.ty).clone();
                    *typed.ty = parse_quote!(&mut #inner);
                }
                Form::OfTheState => set_actor(&mut typed.ty, protocol),
            }
            moved = Some(input);
        } else {
            inputs.push(input);
        }
    }
    let takes = moved.is_some();
    inputs.extend(moved);
    takes
}

/// Replaces the name in `ctx: &mut Context<Counter>` by zctor's path, because an import such as
/// `anyhow::Context` hides the prelude's type. Returns an item that uses the name instead, so that the compiler
/// does not report the user's import as unused.
pub(super) fn qualify(
    function: &mut Function,
    zp: &TokenStream,
    protocol: &Type,
) -> Option<TokenStream> {
    let FnArg::Typed(typed) = function.sig.inputs.last_mut()? else {
        return None;
    };
    // With another argument, `Context` may be an alias.
    let is_ours = names_context(bare(&typed.ty))? == last_name(protocol);
    let Type::Path(ty) = bare_mut(&mut typed.ty) else {
        return None;
    };
    let is_bare = ty.path.segments.len() == 1 && ty.path.leading_colon.is_none();
    if !is_ours || !is_bare || !typed.attrs.is_empty() || rust_analyzer::is_expanding() {
        return None;
    }
    let written = ty.path.segments.first()?;
    let at = written.ident.span();
    let zp = tokens::located_at(zp.clone(), at);
    ty.path = syn::parse2(quote!(#zp::#written)).ok()?;
    let name = Ident::new("Context", call_site_at(at));
    Some(quote!(use #name as _;))
}

#[derive(Clone, Copy)]
enum Form {
    Mutable,
    Mistaken,
    /// `&mut Context<Tally>` for a state `Tally` of the actor `Counter`.
    OfTheState,
}

/// Returns true if the parameter is a context under an alias or an unknown name: a `&mut` reference
/// with a usual name or type. No field of a message is a `&mut` reference.
pub(super) fn looks_like_context(typed: &PatType) -> bool {
    let Type::Reference(reference) = without_parentheses(&typed.ty) else {
        return false;
    };
    let borrowed = match &reference.lifetime {
        Some(lifetime) => lifetime.ident != "static",
        None => true,
    };
    let named = bound_name(typed).is_some_and(|name| {
        matches!(
            unraw(name).trim_start_matches('_'),
            "ctx" | "cx" | "context"
        )
    });
    let ty = last_name(&reference.elem);
    let called = ["Context", "Ctx", "Cx"].iter().any(|end| ty.ends_with(end));
    reference.mutability.is_some() && borrowed && (named || called)
}

/// Replaces the argument of `Context<…>` by the actor.
fn set_actor(ty: &mut Type, protocol: &Type) {
    let Type::Path(path) = bare_mut(ty) else {
        return;
    };
    let last = path.path.segments.last_mut();
    let Some(PathArguments::AngleBracketed(arguments)) = last.map(|last| &mut last.arguments)
    else {
        return;
    };
    for argument in &mut arguments.args {
        if let syn::GenericArgument::Type(ty) = argument {
            *ty = protocol.clone();
        }
    }
}

/// Returns true for a context in any form.
pub(super) fn is_context(input: &FnArg) -> bool {
    matches!(input, FnArg::Typed(typed) if names_context(bare(&typed.ty)).is_some())
}

/// Returns the form of a context, or `None` for another type.
fn context_form(ty: &Type, protocol: &Type, state: &Type) -> Option<Form> {
    match without_parentheses(ty) {
        Type::Reference(reference) => {
            let of = names_context(&reference.elem)?;
            // Compares whole paths, as another type may have the same last name.
            let of_the_state = argument(&reference.elem).is_some_and(|of| is_same(of, state))
                && of != last_name(protocol);
            match (&reference.mutability, &reference.lifetime) {
                (Some(_), _) if of_the_state => Some(Form::OfTheState),
                (Some(_), _) => Some(Form::Mutable),
                (None, Some(lifetime)) if lifetime.ident == "static" => None,
                (None, _) => Some(Form::Mistaken),
            }
        }
        // A field may have a type called `Context`, too. Only that of this actor is the context.
        other => (names_context(other)? == last_name(protocol)).then_some(Form::Mistaken),
    }
}

/// Returns the name of `P` in `Context<P>`, and an empty one for `Context` alone.
fn names_context(ty: &Type) -> Option<String> {
    let Type::Path(path) = without_parentheses(ty) else {
        return None;
    };
    let is_context = path.path.segments.last()?.ident == "Context";
    is_context.then(|| argument(ty).map(last_name).unwrap_or_default())
}

/// Returns `P` in `Context<P>`.
fn argument(ty: &Type) -> Option<&Type> {
    let Type::Path(path) = without_parentheses(ty) else {
        return None;
    };
    let PathArguments::AngleBracketed(arguments) = &path.path.segments.last()?.arguments else {
        return None;
    };
    arguments.args.iter().find_map(|argument| match argument {
        syn::GenericArgument::Type(ty) => Some(ty),
        _ => None,
    })
}

pub(super) fn last_name(ty: &Type) -> String {
    match without_parentheses(ty) {
        Type::Path(path) => path
            .path
            .segments
            .last()
            .map(|last| unraw(&last.ident))
            .unwrap_or_default(),
        _ => "?".to_owned(),
    }
}

fn bare(ty: &Type) -> &Type {
    match without_parentheses(ty) {
        Type::Reference(reference) => &reference.elem,
        other => other,
    }
}

fn bare_mut(ty: &mut Type) -> &mut Type {
    match ty {
        Type::Paren(paren) => bare_mut(&mut paren.elem),
        Type::Reference(reference) => bare_mut(&mut reference.elem),
        other => other,
    }
}

fn without_parentheses(ty: &Type) -> &Type {
    match ty {
        Type::Paren(paren) => without_parentheses(&paren.elem),
        other => other,
    }
}
