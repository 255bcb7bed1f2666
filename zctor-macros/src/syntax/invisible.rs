//! Invisible groups, which contain the fragment that a metavariable such as `$n:expr` stands for.
//!
//! The compiler respects the precedence of such a group only if a macro passes it on unchanged. In
//! tokens that were parsed and printed it is ignored: with `1 + 2` for `$n`, `2 * $n` would be
//! `2 * 1 + 2`. The body of a function is passed on as a whole, which keeps its invisible groups.

use proc_macro2::{Delimiter, Group, Span, TokenStream, TokenTree};
use syn::visit_mut::{self, VisitMut};
use syn::{
    Block, Expr, Lit, ParenthesizedGenericArguments, ReturnType, Stmt, Type, parse_quote, token,
};

use crate::tokens;

/// Removes the invisible groups. `syn` then prints the parentheses that an expression needs.
pub(crate) struct Ungroup;

impl VisitMut for Ungroup {
    fn visit_expr_mut(&mut self, expr: &mut Expr) {
        visit_mut::visit_expr_mut(self, expr);
        if let Expr::Group(group) = expr {
            *expr = std::mem::replace(&mut group.expr, Expr::PLACEHOLDER);
        }
    }

    // Lints skip the braces of a `$length:block` only inside of its group, or with the macro's span. That span has the
    // macro's edition, which means nothing to a block without statements.
    fn visit_block_mut(&mut self, block: &mut Block) {
        if let [Stmt::Expr(_, None)] = block.stmts.as_slice() {
            let at = Span::call_site().located_at(block.brace_token.span.join());
            block.brace_token = token::Brace(at);
        }
        visit_mut::visit_block_mut(self, block);
    }

    fn visit_type_mut(&mut self, ty: &mut Type) {
        // `syn` prints no parentheses in types, and `&dyn A + B` is ambiguous.
        if let Some(inner) = referent(ty)
            && has_several_bounds(inner)
        {
            *inner = parse_quote!((#inner));
        }
        visit_mut::visit_type_mut(self, ty);
        if let Type::Group(group) = ty {
            *ty = std::mem::replace(&mut group.elem, Type::Verbatim(TokenStream::new()));
        }
    }

    // In `dyn Fn() -> &dyn A + Send`, the bound would join the result.
    fn visit_parenthesized_generic_arguments_mut(
        &mut self,
        it: &mut ParenthesizedGenericArguments,
    ) {
        if let ReturnType::Type(_, result) = &mut it.output
            && matches!(&**result, Type::Group(group) if !matches!(*group.elem, Type::Path(_)))
        {
            **result = parse_quote!((#result));
        }
        visit_mut::visit_parenthesized_generic_arguments_mut(self, it);
    }
}

/// Puts parentheses around the invisible groups that hold an operator, for a body whose first tokens were removed.
/// The groups inside of other groups are unchanged, and need none.
pub(super) fn with_visible_operands(statements: TokenStream) -> TokenStream {
    tokens::map_trees(statements, &mut |tree| match tree {
        TokenTree::Group(group)
            if group.delimiter() == Delimiter::None && has_operator(group.stream()) =>
        {
            Group::new(Delimiter::Parenthesis, group.stream()).into()
        }
        other => other,
    })
}

fn has_operator(fragment: TokenStream) -> bool {
    // A negative number may be a const argument, which cannot have parentheses.
    syn::parse2::<Lit>(fragment.clone()).is_err()
        && matches!(
            syn::parse2(fragment),
            Ok(Expr::Binary(_)
                | Expr::Cast(_)
                | Expr::Closure(_)
                | Expr::Range(_)
                | Expr::Reference(_)
                | Expr::Unary(_))
        )
}

fn referent(ty: &mut Type) -> Option<&mut Type> {
    match ty {
        Type::Reference(reference) => Some(&mut reference.elem),
        Type::Ptr(pointer) => Some(&mut pointer.elem),
        _ => None,
    }
}

fn has_several_bounds(ty: &Type) -> bool {
    match ty {
        Type::Group(group) => has_several_bounds(&group.elem),
        Type::TraitObject(object) => object.bounds.len() > 1,
        Type::ImplTrait(opaque) => opaque.bounds.len() > 1,
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use quote::{ToTokens, quote};

    use super::*;

    fn group(inside: TokenStream) -> Group {
        Group::new(Delimiter::None, inside)
    }

    fn check(tokens: TokenStream, expected: TokenStream) {
        let mut ty: Type = parse_quote!(#tokens);
        Ungroup.visit_type_mut(&mut ty);
        // `<-` is printed as one token, if it is written as one.
        let text = |tokens: TokenStream| tokens.to_string().replace(' ', "");
        assert_eq!(text(ty.to_token_stream()), text(expected));
    }

    #[test]
    fn expression_gets_parentheses_between_operators() {
        let check = |length, expected| check(quote!([u8; #length]), quote!([u8; #expected]));
        let sum = &group(quote!(1 + 2));
        check(quote!(2 * #sum), quote!(2 * (1 + 2)));
        check(quote!(#sum * 2), quote!((1 + 2) * 2));
        check(quote!(#sum as u8), quote!((1 + 2) as u8));
        check(quote!(#sum), quote!(1 + 2));
        let borrowed = &group(quote!(&A));
        check(quote!(#borrowed.len()), quote!((&A).len()));
        let negative = &group(quote!(-1));
        check(quote!(2 - #negative), quote!(2 - -1));
        check(quote!(#negative.abs()), quote!((-1).abs()));
        let nested = &group(quote!(2 * #sum));
        check(quote!(4 / #nested), quote!(4 / (2 * (1 + 2))));
    }

    #[test]
    fn type_gets_parentheses_only_where_ambiguous() {
        let negative = &group(quote!(-1));
        check(quote!(Held<#negative>), quote!(Held<-1>));
        let path = &group(quote!(std::vec::Vec<u8>));
        check(quote!(&'a #path), quote!(&'a std::vec::Vec<u8>));
        let text = &group(quote!(&'static str));
        check(quote!(fn(u8) -> #text), quote!(fn(u8) -> &'static str));
        let object = &group(quote!(dyn Debug + Send));
        check(quote!(Box<#object>), quote!(Box<dyn Debug + Send>));
        check(quote!(&'a #object), quote!(&'a (dyn Debug + Send)));
        let result = &group(quote!(&'static dyn Debug));
        check(
            quote!(dyn Fn() -> #result + Send),
            quote!(dyn Fn() -> (&'static dyn Debug) + Send),
        );
        check(quote!(*const #object), quote!(*const (dyn Debug + Send)));
    }
}
