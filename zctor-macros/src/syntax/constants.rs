//! Constants in types: lengths of arrays, const arguments and their defaults.
//!
//! Without its feature `full`, `syn` cannot parse an `if`, a `match` or a block as a constant, but
//! it parses a macro call. So each constant is wrapped in a macro call before parsing, and
//! unwrapped in the output and wherever it is printed.

use proc_macro2::{Delimiter, Group, Ident, Span, TokenStream, TokenTree};
use quote::quote;

use super::invisible::without_invisible_groups;
use crate::tokens::{concat, replace_contents};

/// Wraps and unwraps the constants of one item.
#[derive(Default)]
pub(crate) struct Constants {
    found: bool,
}

impl Constants {
    /// Wraps the constants in `tokens`: `[u8; __zctor_constant! { 2 * N }]`. Searches at most
    /// `braces` levels of braces deep.
    pub(crate) fn mark(&mut self, tokens: TokenStream, braces: usize) -> TokenStream {
        match marked(tokens.clone(), braces) {
            Some(marked) => {
                self.found = true;
                marked
            }
            None => tokens,
        }
    }

    /// Unwraps the constants again.
    pub(crate) fn unmark(&self, tokens: TokenStream) -> TokenStream {
        match self.found {
            true => unmarked(&tokens).unwrap_or(tokens),
            false => tokens,
        }
    }
}

const MARK: &str = "__zctor_constant";

/// Returns the tokens with their constants wrapped, or `None` if there are none.
fn marked(tokens: TokenStream, braces: usize) -> Option<TokenStream> {
    let mut trees: Vec<TokenTree> = tokens.clone().into_iter().collect();
    let mut found = trees.iter().any(
        |tree| matches!(tree, TokenTree::Group(group) if group.delimiter() == Delimiter::None),
    );
    if found {
        trees = without_invisible_groups(&tokens)?.into_iter().collect();
    }
    for at in 0..trees.len() {
        let Some(TokenTree::Group(group)) = trees.get(at) else {
            continue;
        };
        let before = at.checked_sub(1).and_then(|before| trees.get(before));
        let is_argument = is_argument(before, trees.get(at + 1));
        let changed =
            marked_in(group, is_argument, braces).map(|inside| replace_contents(group, inside));
        if let (Some(changed), Some(tree)) = (changed, trees.get_mut(at)) {
            *tree = changed;
            found = true;
        }
    }
    found.then(|| concat(trees))
}

fn marked_in(group: &Group, is_argument: bool, braces: usize) -> Option<TokenStream> {
    let inside = group.stream();
    match group.delimiter() {
        Delimiter::Brace if is_argument => macro_call(inside),
        Delimiter::Brace => marked(inside, braces.checked_sub(1)?),
        Delimiter::Parenthesis | Delimiter::None => marked(inside, braces),
        Delimiter::Bracket => {
            let opened = without_invisible_groups(&inside);
            let was_open = opened.is_none();
            let mut trees = opened.unwrap_or(inside).into_iter();
            let (mut item, mut length) = (TokenStream::new(), None);
            while let Some(tree) = trees.next() {
                let ends = matches!(&tree, TokenTree::Punct(mark) if mark.as_char() == ';');
                item.extend([tree]);
                if ends {
                    length = Some(trees.collect());
                    break;
                }
            }
            let marked = (
                marked(item.clone(), braces),
                length.clone().and_then(macro_call),
            );
            match marked {
                (None, None) if was_open => None,
                (first, second) => {
                    let mut array = first.unwrap_or(item);
                    array.extend(second.or(length));
                    Some(array)
                }
            }
        }
    }
}

/// Returns whether a group between these two tokens is a const argument or its default. A comma
/// alone is no proof: the body of a function may follow one too.
fn is_argument(before: Option<&TokenTree>, behind: Option<&TokenTree>) -> bool {
    let is = |tree: Option<&TokenTree>, marks: &[char]| match tree {
        Some(TokenTree::Punct(mark)) => marks.contains(&mark.as_char()),
        _ => false,
    };
    is(before, &['<', ',', '=']) && is(behind, &[',', '>'])
}

/// Wraps a constant in a macro call. Returns `None` for a single name or number, which `syn` can
/// parse.
fn macro_call(constant: TokenStream) -> Option<TokenStream> {
    let mut trees = constant.clone().into_iter();
    if !matches!(trees.next()?, TokenTree::Group(_)) {
        trees.next()?;
    }
    let mark = Ident::new(MARK, Span::call_site());
    Some(quote!(#mark! { #constant }))
}

/// Returns the tokens with their constants unwrapped, or `None` if there are none.
///
/// Groups without a wrapped constant are kept as they are: the compiler ignores the invisible
/// groups inside of a group that was built anew.
pub(crate) fn unmarked(tokens: &TokenStream) -> Option<TokenStream> {
    let mut trees = tokens.clone().into_iter();
    let (mut all, mut found) = (TokenStream::new(), false);
    while let Some(tree) = trees.next() {
        match tree {
            TokenTree::Ident(name) if name == MARK => {
                found = true;
                let (_, constant) = (trees.next(), trees.next());
                if let Some(TokenTree::Group(constant)) = constant {
                    all.extend([constant.stream()]);
                }
            }
            TokenTree::Group(group) => match unmarked(&group.stream()) {
                Some(inside) => {
                    found = true;
                    all.extend([replace_contents(&group, inside)]);
                }
                None => all.extend([TokenTree::Group(group)]),
            },
            other => all.extend([other]),
        }
    }
    found.then_some(all)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::syntax::{ItemEnum, ItemImpl};

    /// Counts the wrapped constants.
    fn count(tokens: TokenStream) -> usize {
        let within = |tree| match tree {
            TokenTree::Ident(name) => usize::from(name == MARK),
            TokenTree::Group(group) => count(group.stream()),
            _ => 0,
        };
        tokens.into_iter().map(within).sum()
    }

    #[test]
    fn marked_constants_are_restored() {
        let item = quote! {
            enum Sized<const N: usize = { if A { 1 } else { 2 } }>
            where
                Held<{ N + 1 }>: Clone,
            {
                Plain([u8; N], [u8; 4]),
                Sum([u8; 2 * N + 1]),
                If(Vec<[[u8; if A { 1 } else { 2 }]; { N }]>),
                #[reply([u8; [1, 2].len()])]
                Get { by: [u8; (|x| x)(1)] },
                Held(Held<{ const X: usize = 1; X }, u8>, Held<{ unsafe { N } }>),
                Range([u8; (0..4).end], [u8; f(..)]) = { 1 },
            }
        };
        let mut constants = Constants::default();
        let marked = constants.mark(item.clone(), 2);
        assert_eq!(count(marked.clone()), 11, "{marked}");
        assert!(syn::parse2::<ItemEnum>(marked.clone()).is_ok());
        assert_eq!(constants.unmark(marked).to_string(), item.to_string());
    }

    #[test]
    fn constants_in_bodies_are_not_marked() {
        let item = quote! {
            impl SizedActor for S<{ N + 1 }> {
                fn sum(&mut self, _: [u8; N + 1]) where Self: Sized, { [0; N + 1]; f::<{ N + 1 }>() }
                fn held(&mut self, _: Held<{ if A { 1 } else { 2 } }>) {}
            }
        };
        let mut constants = Constants::default();
        let marked = constants.mark(item.clone(), 1);
        assert_eq!(count(marked.clone()), 3, "{marked}");
        assert!(syn::parse2::<ItemImpl>(marked.clone()).is_ok());
        assert_eq!(constants.unmark(marked).to_string(), item.to_string());
    }

    #[test]
    fn literals_and_names_are_not_marked() {
        let mut constants = Constants::default();
        constants.mark(
            quote!(
                enum A {
                    B([u8; 4], Held<{ N }>),
                }
            ),
            2,
        );
        assert!(!constants.found);
    }
}
