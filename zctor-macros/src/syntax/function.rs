//! A function whose signature is parsed, and whose body stays tokens.

use proc_macro2::{Delimiter, Group, Ident, TokenStream, TokenTree};
use quote::{ToTokens, TokenStreamExt, quote};
use syn::parse::{Parse, ParseStream, Parser};
use syn::visit_mut::VisitMut;
use syn::{AttrStyle, Attribute, FnArg, Pat, PatType, Signature, Token, Type, Visibility};

use super::invisible::{Ungroup, with_visible_operands};
use super::reading::attempt;
use crate::tokens;

pub(crate) struct Function {
    /// The attributes of the function, and the inner ones of its body.
    pub(crate) attrs: Vec<Attribute>,
    pub(crate) vis: Visibility,
    pub(crate) sig: Signature,
    /// The user's own braces. With them the body keeps its edition and its invisible groups, and the
    /// compiler recognizes the syntax errors that it has reported already.
    pub(crate) body: Group,
}

impl Function {
    /// Returns the parameters without the receiver.
    pub(crate) fn typed(&self) -> Vec<&PatType> {
        let mut all = Vec::new();
        for input in &self.sig.inputs {
            if let FnArg::Typed(typed) = input {
                all.push(typed);
            }
        }
        all
    }

    /// Makes the inner attributes of the body outer ones, because statements may be put before them.
    fn lift_attributes(&mut self) {
        let read =
            |input: ParseStream<'_>| Ok((input.call(Attribute::parse_inner)?, input.parse()?));
        let first = self.body.stream().into_iter().next();
        if first.is_some_and(|first| tokens::is_mark(&first, '#'))
            && let Ok((attrs, rest)) = read.parse2(self.body.stream())
            && !attrs.is_empty()
        {
            self.attrs.extend(attrs.into_iter().map(as_outer));
            self.body = tokens::with_contents(&self.body, with_visible_operands(rest));
        }
    }
}

/// Returns the name of a parameter, unless it is `_` or a pattern that destructures its value.
pub(crate) fn bound_name(parameter: &PatType) -> Option<&Ident> {
    match &*parameter.pat {
        Pat::Ident(name) if name.subpat.is_none() => Some(&name.ident),
        _ => None,
    }
}

pub(super) fn as_outer(mut attr: Attribute) -> Attribute {
    attr.style = AttrStyle::Outer;
    attr
}

impl Parse for Function {
    fn parse(input: ParseStream<'_>) -> syn::Result<Self> {
        let mut function = Function {
            attrs: input.call(Attribute::parse_outer)?,
            vis: input.parse()?,
            sig: attempt(input, Signature::parse).or_else(|_| mended_signature(input))?,
            body: in_braces(input.parse()?).ok_or_else(|| input.error("expected a body"))?,
        };
        Ungroup.visit_signature_mut(&mut function.sig);
        function.lift_attributes();
        Ok(function)
    }
}

/// Returns the group in braces, even if it is inside of an invisible group (`$body:block`).
fn in_braces(tree: TokenTree) -> Option<Group> {
    let TokenTree::Group(group) = tree else {
        return None;
    };
    match group.delimiter() {
        Delimiter::Brace => Some(group),
        Delimiter::None => in_braces(group.stream().into_iter().next()?),
        Delimiter::Parenthesis | Delimiter::Bracket => None,
    }
}

/// Parses a signature whose parameters lack commas or colons. The compiler has reported them, and
/// recovers in the same way.
fn mended_signature(input: ParseStream<'_>) -> syn::Result<Signature> {
    let mut signature = TokenStream::new();
    while !input.peek(syn::token::Brace) && !input.peek(Token![;]) {
        let mut tree = input.parse()?;
        if let TokenTree::Group(group) = &mut tree
            && group.delimiter() == Delimiter::Parenthesis
            && let Ok(parameters) = mended_parameters.parse2(group.stream())
        {
            *group = tokens::with_contents(group, parameters);
        }
        signature.append(tree);
    }
    syn::parse2(signature)
}

fn mended_parameters(input: ParseStream<'_>) -> syn::Result<TokenStream> {
    let mut all = TokenStream::new();
    while !input.is_empty() {
        if let Ok(parameter) = attempt(input, FnArg::parse) {
            all.extend(quote!(#parameter,));
        } else {
            let name: Ident = input.parse()?;
            let ty: Type = input.parse()?;
            let colon = Token![:](name.span());
            all.extend(quote!(#name #colon #ty,));
        }
        input.parse::<Option<Token![,]>>()?;
    }
    Ok(all)
}

impl ToTokens for Function {
    fn to_tokens(&self, tokens: &mut TokenStream) {
        tokens.append_all(&self.attrs);
        self.vis.to_tokens(tokens);
        self.sig.to_tokens(tokens);
        self.body.to_tokens(tokens);
    }
}

#[cfg(test)]
mod tests {
    use syn::parse_quote;

    use super::*;

    #[test]
    fn body_is_not_parsed() {
        let function: Function = parse_quote!(fn f(&self) { what is = this ; [ ] });
        assert_eq!(function.body.stream().to_string(), "what is = this ; []");
    }

    #[test]
    fn inner_attributes_become_outer_ones() {
        let function: Function = parse_quote! {
            fn f(&self) {
                #![allow(a)]
                #[allow(b)]
                c
            }
        };
        let printed = function.to_token_stream().to_string().replace(' ', "");
        assert_eq!(printed, "#[allow(a)]fnf(&self){#[allow(b)]c}");
    }

    #[test]
    fn missing_marks_between_parameters_are_inserted() {
        for (written, mended) in [
            (quote!(&self a: u8), quote!(&self, a: u8,)),
            (quote!(&self, a: u8 b: u8), quote!(&self, a: u8, b: u8,)),
            (quote!(a Vec<u8>, b: u8), quote!(a: Vec<u8>, b: u8,)),
        ] {
            let function: Function = parse_quote!(fn f(#written) -> (A, B) {});
            let expected = quote!(fn f(#mended) -> (A, B) {});
            assert_eq!(function.to_token_stream().to_string(), expected.to_string());
        }
    }

    #[test]
    fn invalid_signatures_are_rejected() {
        for tokens in [
            quote!(fn f(&mut self, by) {}),
            quote!(fn f(a: u8, &self) {}),
            quote!(fn f(&self: u8) {}),
            quote!(fn f(&self)),
            quote!(fn (&self) {}),
        ] {
            assert!(syn::parse2::<Function>(tokens.clone()).is_err(), "{tokens}");
        }
    }
}
