//! Bodies of handlers without `async` that need no closure around them. A closure doubles the time
//! to check a short body.

use proc_macro2::{Delimiter, Group, Ident, Span, TokenStream, TokenTree};
use quote::quote_spanned;
use syn::spanned::Spanned;
use syn::{ReturnType, Type};

use crate::editor::rust_analyzer;
use crate::model::names::call_site_at;
use crate::model::plain_types::is_plain;
use crate::syntax::ImplItemFn;

/// Returns a block that runs `before` and the body, and returns the body's value as a ready future.
pub(super) fn without_closure(
    function: &ImplItemFn,
    zp: &TokenStream,
    before: &TokenStream,
    at: Span,
) -> Option<TokenStream> {
    let body = &function.body;
    let mut dropped = function.sig.typed();
    dropped.retain(|it| !matches!(it.ty, Type::Reference(_)) && !is_plain(&it.ty));
    // A closure drops parameters in another order than a function, and that order must not depend
    // on the body.
    if dropped.len() > 1 || may_return(body.stream()) {
        return None;
    }
    let ReturnType::Type(_, output) = &function.sig.output else {
        // The condition keeps the call of `ready` reachable after a body that diverges.
        return Some(quote_spanned!(at=> { #before if true #body #zp::ready(()) }));
    };
    // An editor completes code best in a body that stays whole. An invalid type would be reported
    // in other words for the `let` than for the signature, and so twice.
    if rust_analyzer::is_expanding() || !is_plain(output) {
        return None;
    }
    let (statements, value) = split_value(body)?;
    let at = call_site_at(value.span());
    let reply = Ident::new("__zctor_reply", Span::mixed_site());
    // The compiler explains a value of a wrong type by the type of its `let`, but not if the value
    // is the end of a block.
    Some(
        quote_spanned!(at=> { #before #statements let #reply: #output = #value; #zp::ready(#reply) }),
    )
}

/// Splits a body that ends in a name, a field or a literal. Such a value neither diverges nor has
/// temporaries, so it means the same in a `let`.
fn split_value(body: &Group) -> Option<(TokenStream, TokenStream)> {
    let mut statements = Vec::new();
    let mut value = Vec::new();
    for tree in body.stream() {
        // The compiler respects only invisible groups that are unchanged.
        if matches!(&tree, TokenTree::Group(group) if group.delimiter() == Delimiter::None) {
            return None;
        }
        let ends_statement = matches!(&tree, TokenTree::Punct(mark) if mark.as_char() == ';');
        value.push(tree);
        if ends_statement {
            statements.append(&mut value);
        }
    }
    let is_simple = value.iter().all(|tree| match tree {
        TokenTree::Ident(_) | TokenTree::Literal(_) => true,
        TokenTree::Punct(mark) => mark.as_char() == '.',
        TokenTree::Group(_) => false,
    });
    (is_simple && !value.is_empty()).then(|| {
        (
            TokenStream::from_iter(statements),
            TokenStream::from_iter(value),
        )
    })
}

/// Returns true if a body may be left before its end, also by a macro or an attribute.
fn may_return(body: TokenStream) -> bool {
    let mut after_bang = false;
    for tree in body {
        let returns = match &tree {
            TokenTree::Group(group) => after_bang || may_return(group.stream()),
            TokenTree::Punct(mark) => matches!(mark.as_char(), '?' | '#'),
            TokenTree::Ident(word) => word == "return" || word == "await",
            TokenTree::Literal(_) => false,
        };
        if returns {
            return true;
        }
        after_bang = matches!(&tree, TokenTree::Punct(mark) if mark.as_char() == '!');
    }
    false
}

#[cfg(test)]
mod tests {
    use quote::quote;

    use super::*;

    fn value_of(body: TokenStream) -> Option<String> {
        let (_, value) = split_value(&Group::new(Delimiter::Brace, body))?;
        Some(value.to_string())
    }

    #[test]
    fn only_a_value_without_calls_or_blocks_is_split_off() {
        assert_eq!(
            value_of(quote!(self.0 += 1; self.0)).as_deref(),
            Some("self . 0")
        );
        assert_eq!(value_of(quote!(7)).as_deref(), Some("7"));
        assert_eq!(value_of(quote!(self.0;)), None);
        assert_eq!(value_of(quote!(exit(1))), None);
        assert_eq!(value_of(quote!(self.lock().sum)), None);
        assert_eq!(value_of(quote!(if a { b() } sum)), None);
    }
}
