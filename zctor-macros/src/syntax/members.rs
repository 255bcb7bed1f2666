//! The members of an impl. One that cannot be parsed does not affect the others.

use proc_macro2::{Delimiter, TokenStream, TokenTree};
use syn::parse::{Parse, ParseStream, Parser};
use syn::visit_mut::VisitMut;
use syn::{Attribute, ImplItem, ItemImpl, Token, token};

use super::function::{Function, as_outer};
use super::invisible::Ungroup;
use super::reading::{attempt, attempt_alone};
use crate::tokens::is_mark;

pub(crate) struct Impl {
    /// The impl without items. The inner attributes of its body are outer ones here.
    pub(crate) head: ItemImpl,
    pub(crate) members: Vec<Member>,
}

pub(crate) enum Member {
    Function(Box<Function>),
    /// A constant, a type, a macro call, or a function without a body. The compiler checks it.
    Other(Box<ImplItem>),
    /// Tokens that cannot be parsed, up to the next possible item.
    Unread(TokenStream, syn::Error),
}

impl Impl {
    pub(crate) fn read(mut head: ItemImpl, body: TokenStream) -> syn::Result<Impl> {
        let read = |function: fn(ParseStream<'_>) -> syn::Result<Function>| {
            move |input: ParseStream<'_>| {
                let inner = input.call(Attribute::parse_inner)?;
                let mut members = Vec::new();
                while !input.is_empty() {
                    members.push(member(input, function)?);
                }
                Ok((inner, members))
            }
        };
        // Only an impl with a mistake is worth the slower parser.
        let (inner, members) = read(|input| attempt(input, Function::parse))
            .parse2(body.clone())
            .or_else(|_| read(|input| attempt_alone(input, Function::parse)).parse2(body))?;
        head.attrs.extend(inner.into_iter().map(as_outer));
        Ok(Impl { head, members })
    }
}

fn member(
    input: ParseStream<'_>,
    function: fn(ParseStream<'_>) -> syn::Result<Function>,
) -> syn::Result<Member> {
    if let Ok(function) = function(input) {
        return Ok(Member::Function(Box::new(function)));
    }
    match attempt_alone(input, ImplItem::parse) {
        Ok(mut item) => {
            Ungroup.visit_impl_item_mut(&mut item);
            Ok(Member::Other(Box::new(item)))
        }
        Err(why) => Ok(Member::Unread(skip_unread(input)?, why)),
    }
}

/// Takes the tokens that cannot be parsed, up to the next possible item.
fn skip_unread(input: ParseStream<'_>) -> syn::Result<TokenStream> {
    let mut unread = TokenStream::new();
    let mut in_the_middle = false;
    while !input.is_empty() {
        let begins = input.peek(Token![#])
            || input.peek(Token![pub])
            || input.peek(Token![async])
            || input.peek(Token![fn])
            || input.peek(Token![const])
            || input.peek(Token![type]);
        if begins && in_the_middle {
            break;
        }
        // An attribute or a qualifier belongs to the item that follows.
        in_the_middle |= input.peek(Token![fn]) || !begins && !input.peek(token::Bracket);
        let tree: TokenTree = input.parse()?;
        let ends = is_mark(&tree, ';')
            || matches!(&tree, TokenTree::Group(group) if group.delimiter() == Delimiter::Brace);
        unread.extend([tree]);
        if ends {
            break;
        }
    }
    Ok(unread)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use quote::quote;
    use syn::parse_quote;

    use super::*;

    /// Returns a letter for each member, and the tokens that were not read.
    fn kinds(body: TokenStream) -> String {
        let head = parse_quote!(impl B for C {});
        let kind = |member| match member {
            Member::Function(_) => "f".to_owned(),
            Member::Other(_) => "o".to_owned(),
            Member::Unread(tokens, _) => format!("<{tokens}>"),
        };
        let members = Impl::read(head, body).unwrap().members;
        members.into_iter().map(kind).collect()
    }

    #[test]
    fn members_get_their_kinds() {
        let body = quote! {
            #![allow(a)]
            const A: [u8; 2] = { [1, 2] };
            type T<'a> = fn(u8) -> u8 where Self: 'a;
            pub(crate) async fn f(&self) {}
            const fn g(&self) -> impl Sized + use<> {}
            fn without(&self) -> u8;
            default fn special(&self) {}
            call! { fn inside() {} }
            self::call!(fn inside() {});
        };
        assert_eq!(kinds(body), "ooffoooo");
    }

    #[test]
    fn unfinished_member_ends_before_the_next_one() {
        for unread in [
            quote!(fn f(&mut self, by) {}),
            quote!(fn f(&mut self, : i64) {}),
            quote!(fn f(&mut self, by: [u8, 4]) {}),
            quote!(call!()),
            quote!(const A: u8 = 1),
        ] {
            let body = quote!(#unread fn g(&self) {} fn h(&self) {} const Z: u8 = 1;);
            assert_eq!(kinds(body), format!("<{unread}>ffo"));
        }
    }
}
