//! Implied bounds: a type parameter of the actor is always `Send + 'static`.
//!
//! The compiler reports a missing bound of the enum four times: for the enum, for its trait, and at
//! the trait and each handler that names the parameter. It proposes to add the bound after the
//! parameter, but without a colon, since it takes the one before `Send + 'static` for the user's.
//! Without these bounds it would propose to add it at the attribute.

use proc_macro2::TokenStream;
use quote::quote_spanned;
use syn::{
    GenericArgument, GenericParam, Ident, ItemImpl, PathArguments, Type, TypeParamBound,
    WherePredicate, parse_quote,
};

use crate::model::names::call_site_at;

/// Adds `Send + 'static` to the parameters that are arguments of the actor's trait, as the enum
/// requires it. Bounds that the user wrote are kept.
pub(super) fn add(head: &mut ItemImpl, private: &TokenStream) {
    for name in arguments(head) {
        let mut clause = head.generics.where_clause.as_mut();
        let clause = clause.as_mut().and_then(|clause| {
            clause.predicates.iter_mut().find_map(|one| match one {
                WherePredicate::Type(one) if names(&one.bounded_ty, &name) => Some(&mut one.bounds),
                _ => None,
            })
        });
        let own = head.generics.params.iter_mut().find_map(|one| match one {
            GenericParam::Type(one) if one.ident == name => Some(one),
            _ => None,
        });
        let Some(own) = own else {
            continue;
        };
        let in_clause = clause.as_deref();
        let written = |is_so: fn(&TypeParamBound) -> bool| {
            own.bounds.iter().any(is_so) || in_clause.is_some_and(|all| all.iter().any(is_so))
        };
        let sends = written(is_send);
        let lives = written(is_static);
        let at = call_site_at(name.span());
        let mut more: Vec<TypeParamBound> = Vec::new();
        if !sends {
            let send = quote_spanned!(at=> #private::Send);
            more.push(parse_quote!(#send));
        }
        if !lives {
            let lives = quote_spanned!(at=> 'static);
            more.push(parse_quote!(#lives));
        }
        match clause {
            Some(bounds) => bounds.extend(more),
            None => {
                if !more.is_empty() {
                    // The compiler proposes further bounds at this span.
                    let behind = call_site_at(own.ident.span());
                    own.colon_token.get_or_insert(syn::Token![:](behind));
                }
                own.bounds.extend(more);
            }
        }
    }
}

/// Returns the parameters of the impl that are arguments of the trait.
fn arguments(head: &ItemImpl) -> Vec<Ident> {
    let last = head
        .trait_
        .as_ref()
        .and_then(|(path, _)| path.segments.last());
    let Some(PathArguments::AngleBracketed(all)) = last.map(|last| &last.arguments) else {
        return Vec::new();
    };
    let mut names = Vec::new();
    for argument in &all.args {
        if let GenericArgument::Type(Type::Path(path)) = argument {
            names.extend(path.path.get_ident().cloned());
        }
    }
    names
}

fn names(ty: &Type, name: &Ident) -> bool {
    matches!(ty, Type::Path(path) if path.path.get_ident() == Some(name))
}

fn is_static(bound: &TypeParamBound) -> bool {
    matches!(bound, TypeParamBound::Lifetime(lifetime) if lifetime.ident == "static")
}

fn is_send(bound: &TypeParamBound) -> bool {
    let TypeParamBound::Trait(bound) = bound else {
        return false;
    };
    let last = bound.path.segments.last();
    last.is_some_and(|last| last.ident == "Send")
}
