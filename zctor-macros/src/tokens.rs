//! Loops over tokens.
//!
//! `collect` and `extend` are compiled anew for each type of iterator. For a token stream, this is
//! more than a thousand lines of LLVM IR each time, which these functions avoid.

use proc_macro2::{Group, Ident, Punct, Spacing, Span, TokenStream, TokenTree};
use quote::ToTokens;

/// Concatenates all parts.
pub(crate) fn concat<T: ToTokens>(parts: impl IntoIterator<Item = T>) -> TokenStream {
    let mut all = TokenStream::new();
    for part in parts {
        part.to_tokens(&mut all);
    }
    all
}

/// Maps a slice, and concatenates the results.
pub(crate) fn each<'a, T, M: ToTokens>(
    of: &'a [T],
    mut make: impl FnMut(&'a T) -> M,
) -> TokenStream {
    separated(of, None, &mut make)
}

/// Like [`each`], with commas between the results.
pub(crate) fn with_commas<'a, T, M: ToTokens>(
    of: &'a [T],
    mut make: impl FnMut(&'a T) -> M,
) -> TokenStream {
    separated(of, Some(Punct::new(',', Spacing::Alone)), &mut make)
}

/// Maps a slice, with `by` between the results. Compiled once for all closures with the same types.
fn separated<'a, T, M: ToTokens>(
    of: &'a [T],
    by: Option<Punct>,
    make: &mut dyn FnMut(&'a T) -> M,
) -> TokenStream {
    let mut all = TokenStream::new();
    let mut before = &None;
    for one in of {
        before.to_tokens(&mut all);
        make(one).to_tokens(&mut all);
        before = &by;
    }
    all
}

/// Maps each token of a stream.
pub(crate) fn map_trees(
    tokens: TokenStream,
    change: &mut dyn FnMut(TokenTree) -> TokenTree,
) -> TokenStream {
    let mut all = TokenStream::new();
    for tree in tokens {
        all.extend([change(tree)]);
    }
    all
}

/// Returns the name with another span. A span has an edition, and only the macro's own knows the keyword `gen`.
pub(crate) fn name_with_span(name: &Ident, span: Span) -> Ident {
    if name == "gen" {
        return Ident::new_raw("gen", span);
    }
    let mut name = name.clone();
    name.set_span(span);
    name
}

/// Sets the span of all tokens, but not of those in groups.
pub(crate) fn with_span(tokens: TokenStream, span: Span) -> TokenStream {
    map_trees(tokens, &mut |mut tree| {
        if let TokenTree::Ident(name) = &tree {
            return name_with_span(name, span).into();
        }
        tree.set_span(span);
        tree
    })
}

/// Moves all tokens to the location of `span`, and keeps their name resolution.
pub(crate) fn located_at(tokens: TokenStream, span: Span) -> TokenStream {
    map_trees(tokens, &mut |mut tree| {
        tree.set_span(tree.span().located_at(span));
        tree
    })
}

/// Returns a group with the delimiter and the span of `group`.
pub(crate) fn with_contents(group: &Group, inside: TokenStream) -> Group {
    let mut changed = Group::new(group.delimiter(), inside);
    changed.set_span(group.span());
    changed
}

pub(crate) fn is_mark(tree: &TokenTree, mark: char) -> bool {
    matches!(tree, TokenTree::Punct(one) if one.as_char() == mark)
}

/// Returns true if one of the names is among the tokens, also in groups.
pub(crate) fn contain_any(tokens: TokenStream, names: &[Ident]) -> bool {
    for tree in tokens {
        let found = match tree {
            TokenTree::Ident(ident) => names.contains(&ident),
            TokenTree::Group(group) => contain_any(group.stream(), names),
            _ => false,
        };
        if found {
            return true;
        }
    }
    false
}

/// Prepares a stream that is interpolated many times. `proc_macro2` holds back the last tokens of a
/// stream, and would else pass them to the compiler again for each copy.
pub(crate) fn shared(tokens: TokenStream) -> TokenStream {
    let mut passed = TokenStream::new();
    passed.extend([tokens]);
    passed
}

/// Replaces `expect(…)` by `allow(…)`, because a copy may not meet the expectation.
pub(crate) fn as_allow(meta: TokenStream) -> TokenStream {
    map_trees(meta, &mut |tree| match tree {
        TokenTree::Ident(word) if word == "expect" || word == "allow" => {
            TokenTree::Ident(Ident::new("allow", Span::call_site()))
        }
        TokenTree::Group(group) => with_contents(&group, as_allow(group.stream())).into(),
        other => other,
    })
}

/// Formats tokens for a message, approximately as a user would write them.
pub(crate) fn compact(tokens: &dyn ToTokens) -> String {
    let mut text = tokens.to_token_stream().to_string();
    for (loose, tight) in [
        (" :: ", "::"),
        (" < ", "<"),
        (" >", ">"),
        (" ,", ","),
        ("& ", "&"),
        (" (", "("),
        ("- ", "-"),
    ] {
        text = text.replace(loose, tight);
    }
    text
}
