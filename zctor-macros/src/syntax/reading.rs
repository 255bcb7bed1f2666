//! Small steps that several parsers share.

use proc_macro2::{Delimiter, TokenStream, TokenTree};
use quote::ToTokens;
use syn::parse::discouraged::Speculative;
use syn::parse::{ParseStream, Parser};
use syn::punctuated::Punctuated;
use syn::visit_mut::VisitMut;
use syn::{Item, Token, Type};

use super::invisible::Ungroup;
use crate::tokens;

/// Parses an item with empty braces, and returns what was in them.
pub(crate) fn outline(item: TokenStream) -> syn::Result<(Item, TokenStream)> {
    let mut trees = Vec::from_iter(item);
    let mut body = TokenStream::new();
    while let Some(TokenTree::Group(last)) = trees.last().cloned() {
        match last.delimiter() {
            // An `$item:item` of `macro_rules!`.
            Delimiter::None => {
                trees.pop();
                trees.extend(last.stream());
            }
            Delimiter::Brace => {
                trees.pop();
                trees.push(tokens::with_contents(&last, TokenStream::new()).into());
                body = last.stream();
                break;
            }
            Delimiter::Parenthesis | Delimiter::Bracket => break,
        }
    }
    let mut item = syn::parse2(tokens::concat(trees))?;
    Ungroup.visit_item_mut(&mut item);
    Ok((item, body))
}

/// Parses with `read`. If that fails, no token is consumed.
pub(crate) fn attempt<T>(
    input: ParseStream<'_>,
    read: impl FnOnce(ParseStream<'_>) -> syn::Result<T>,
) -> syn::Result<T> {
    let ahead = input.fork();
    let parsed = read(&ahead)?;
    input.advance_to(&ahead);
    Ok(parsed)
}

/// Like [`attempt`], but also fails for tokens that are left over in a group, as in `[u8, 4]`. `syn` reports
/// those only at the end of the whole input, so this parses twice.
pub(crate) fn attempt_alone<T>(
    input: ParseStream<'_>,
    read: fn(ParseStream<'_>) -> syn::Result<T>,
) -> syn::Result<T> {
    attempt(input, |input| {
        let ahead = input.fork();
        read(&ahead)?;
        read.parse2(tokens::concat(take_up_to(input, &ahead)?))
    })
}

/// Takes the tokens that `ahead`, a fork of `input`, has passed.
pub(crate) fn take_up_to(
    input: ParseStream<'_>,
    ahead: ParseStream<'_>,
) -> syn::Result<Vec<TokenTree>> {
    let mut trees = Vec::new();
    while input.cursor() < ahead.cursor() {
        trees.push(input.parse()?);
    }
    Ok(trees)
}

/// Removes the elements that `keep` rejects, and puts new commas between the rest.
pub(crate) fn retain<T>(all: &mut Punctuated<T, Token![,]>, keep: impl Fn(&T) -> bool) {
    for one in std::mem::take(all) {
        if keep(&one) {
            all.push(one);
        }
    }
}

/// Returns true if both types are written alike.
pub(crate) fn is_same(one: &Type, other: &Type) -> bool {
    one.to_token_stream().to_string() == other.to_token_stream().to_string()
}
