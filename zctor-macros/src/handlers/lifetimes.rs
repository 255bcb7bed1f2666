//! Reports lifetimes in the trait and in the state. An actor's trait has none, as messages own
//! their data, and so does the state.

use proc_macro2::{Ident, Span, TokenStream, TokenTree};
use quote::{ToTokens, quote};
use syn::visit_mut::{self, VisitMut};
use syn::{
    Expr, GenericArgument, GenericParam, ItemImpl, Lifetime, ParenthesizedGenericArguments,
    PathArguments, TraitBound, TypeFnPtr, TypeReference,
};

use crate::diag::Report;
use crate::syntax::{Impl, Member, retain};
use crate::tokens::{compact, contain_any, is_mark, with_contents};
use crate::wording::checks::lifetime as say;
use crate::wording::handlers::{state_by_reference, state_that_borrows};

/// Reports the lifetimes, and replaces them by `'static`, as the enum and its trait do.
pub(super) fn remove(Impl { head, members }: &mut Impl, report: &mut Report) {
    let mut taken: Vec<Lifetime> = Vec::new();
    of_the_trait(head, &mut taken, report);
    of_the_state(head, &mut taken, report);
    if taken.is_empty() {
        return;
    }
    retain(&mut head.generics.params, |parameter| match parameter {
        GenericParam::Lifetime(parameter) => !taken.contains(&parameter.lifetime),
        _ => true,
    });
    if let Ok(read) = syn::parse2(as_static(head.to_token_stream(), &taken)) {
        *head = read;
    }
    for member in members {
        if let Member::Function(function) = member
            && let Ok(read) = syn::parse2(as_static(function.sig.to_token_stream(), &taken))
        {
            function.sig = read;
        }
    }
}

fn of_the_trait(head: &mut ItemImpl, taken: &mut Vec<Lifetime>, report: &mut Report) {
    let last = head
        .trait_
        .as_mut()
        .and_then(|(path, _)| path.segments.last_mut());
    let Some(last) = last else {
        return;
    };
    let PathArguments::AngleBracketed(arguments) = &mut last.arguments else {
        return;
    };
    let all = std::mem::take(&mut arguments.args);
    for argument in all {
        match argument {
            GenericArgument::Lifetime(lifetime) => {
                report.at(lifetime.span(), say(&lifetime.to_string()));
                // Each `'_` is another lifetime, so there is no use elsewhere to replace.
                if lifetime.ident != "_" {
                    taken.push(lifetime);
                }
            }
            other => arguments.args.push(other),
        }
    }
    if arguments.args.is_empty() {
        last.arguments = PathArguments::None;
    }
}

/// Reports the lifetimes for which the state borrows.
fn of_the_state(head: &mut ItemImpl, taken: &mut Vec<Lifetime>, report: &mut Report) {
    let generics = &head.generics;
    let clause = &generics.where_clause;
    // With a bound `'static`, the state is valid.
    if contain_any(
        quote!(#generics #clause),
        &[Ident::new("static", Span::call_site())],
    ) {
        return;
    }
    Borrows { taken, report }.visit_type_mut(&mut head.self_ty);
}

struct Borrows<'a> {
    taken: &'a mut Vec<Lifetime>,
    report: &'a mut Report,
}

impl VisitMut for Borrows<'_> {
    fn visit_lifetime_mut(&mut self, lifetime: &mut Lifetime) {
        if lifetime.ident == "static" || self.taken.contains(lifetime) {
            return;
        }
        let message = state_that_borrows(&lifetime.to_string());
        self.report.at(lifetime.span(), message);
        if lifetime.ident == "_" {
            *lifetime = Lifetime::new("'static", lifetime.span());
        } else {
            self.taken.push(lifetime.clone());
        }
    }

    fn visit_type_reference_mut(&mut self, reference: &mut TypeReference) {
        if reference.lifetime.is_none() {
            let written = compact(&reference);
            let owned = compact(&reference.elem);
            self.report
                .on(&*reference, state_by_reference(&written, &owned));
            let forever = Lifetime::new("'static", reference.and_token.span);
            reference.lifetime = Some(forever);
        }
        visit_mut::visit_type_reference_mut(self, reference);
    }

    // These have lifetimes of their own.
    fn visit_expr_mut(&mut self, _: &mut Expr) {}
    fn visit_type_fn_ptr_mut(&mut self, _: &mut TypeFnPtr) {}
    fn visit_parenthesized_generic_arguments_mut(&mut self, _: &mut ParenthesizedGenericArguments) {
    }
    fn visit_trait_bound_mut(&mut self, bound: &mut TraitBound) {
        if bound.lifetimes.is_none() {
            visit_mut::visit_trait_bound_mut(self, bound);
        }
    }
}

fn as_static(tokens: TokenStream, taken: &[Lifetime]) -> TokenStream {
    let mut all = TokenStream::new();
    let mut behind_apostrophe = false;
    for tree in tokens {
        let apostrophe = is_mark(&tree, '\'');
        let tree = match tree {
            TokenTree::Group(group) => {
                with_contents(&group, as_static(group.stream(), taken)).into()
            }
            TokenTree::Ident(name)
                if behind_apostrophe && taken.iter().any(|lifetime| lifetime.ident == name) =>
            {
                TokenTree::Ident(Ident::new("static", name.span()))
            }
            other => other,
        };
        behind_apostrophe = apostrophe;
        all.extend([tree]);
    }
    all
}
