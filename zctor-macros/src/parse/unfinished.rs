//! Recovery from syntax errors in enums, such as those of an enum that is being typed.
//!
//! The compiler recovers from such errors and then runs the macros; an editor does so after each
//! key. The readable parts of the enum are kept, so that one error does not remove all generated
//! items.

use proc_macro2::{TokenStream, TokenTree};
use syn::parse::{Parse, ParseStream, Parser};
use syn::punctuated::Punctuated;
use syn::{
    Attribute, Field, Fields, FieldsNamed, FieldsUnnamed, Ident, ItemEnum, Token, Variant,
    Visibility, braced, parenthesized, token,
};

use crate::diag::{Report, error_type};
use crate::syntax::{attempt, attempt_alone};
use crate::wording::item as say;

/// Adds the readable variants of `body` to an enum for which `syn` has returned `error`.
pub(super) fn of_enum(
    mut item: ItemEnum,
    body: TokenStream,
    error: syn::Error,
    report: &mut Report,
) -> ItemEnum {
    let mut reading = Reading::default();
    let variants = |input: ParseStream<'_>| reading.variants(input);
    item.variants = variants.parse2(body).unwrap_or_default();
    // The compiler has reported missing commas. If nothing else is wrong, no error is needed here.
    if reading.has_skipped {
        report.syntax(error);
    }
    for mistake in reading.mistakes {
        report.syntax(mistake);
    }
    item
}

/// The state of the parser in the body of an enum.
#[derive(Default)]
struct Reading {
    /// The errors of fields whose types cannot be parsed. Their types report them, too.
    mistakes: Vec<syn::Error>,
    has_skipped: bool,
}

impl Reading {
    fn variants(&mut self, input: ParseStream<'_>) -> syn::Result<Punctuated<Variant, Token![,]>> {
        let mut variants = Punctuated::new();
        while !input.is_empty() {
            let variant = attempt_alone(input, Variant::parse)
                .or_else(|_| attempt(input, |input| self.variant(input)));
            // If a comma is missing, the next variant is recognized by its `#` or its capital
            // letter.
            let next = input.fork().parse::<Ident>();
            let begins = input.peek(Token![#])
                || next.is_ok_and(|name| name.to_string().starts_with(char::is_uppercase));
            if variant.is_err() || !begins {
                self.has_skipped |= skip_to_comma(input)?;
                input.parse::<Option<Token![,]>>()?;
            }
            variants.extend(variant);
        }
        Ok(variants)
    }

    /// Parses a variant that has a name. Its fields may have errors.
    fn variant(&mut self, input: ParseStream<'_>) -> syn::Result<Variant> {
        let attrs = input.call(Attribute::parse_outer)?;
        let ident = input.parse()?;
        let body;
        let fields = if input.peek(token::Brace) {
            Fields::Named(FieldsNamed {
                brace_token: braced!(body in input),
                named: self.fields(&body, true)?,
            })
        } else if input.peek(token::Paren) {
            Fields::Unnamed(FieldsUnnamed {
                paren_token: parenthesized!(body in input),
                unnamed: self.fields(&body, false)?,
            })
        } else {
            Fields::Unit
        };
        Ok(Variant {
            attrs,
            ident,
            fields,
            discriminant: None,
        })
    }

    fn fields(
        &mut self,
        input: ParseStream<'_>,
        named: bool,
    ) -> syn::Result<Punctuated<Field, Token![,]>> {
        let mut fields = Punctuated::new();
        while !input.is_empty() {
            let field = attempt(input, |input| whole_field(input, named))
                .or_else(|_| attempt(input, |input| self.field(input, named)));
            fields.extend(field);
            self.has_skipped |= skip_to_comma(input)?;
            input.parse::<Option<Token![,]>>()?;
        }
        Ok(fields)
    }

    /// Parses a field with an invalid type.
    fn field(&mut self, input: ParseStream<'_>, named: bool) -> syn::Result<Field> {
        let attrs = input.call(Attribute::parse_outer)?;
        let vis: Visibility = input.parse()?;
        let name: Option<Ident> = named.then(|| input.parse()).transpose()?;
        let mistake = match &name {
            Some(name) => syn::Error::new(name.span(), say::unread_field(&name.to_string())),
            None => syn::Error::new(input.span(), say::unread_type()),
        };
        // `syn` has no constructor for a field.
        let name = name.iter();
        let mut field: Field = syn::parse_quote!(#(#attrs)* #vis #(#name:)* ());
        field.ty = error_type(&mistake);
        self.mistakes.push(mistake);
        skip_to_comma(input)?;
        Ok(field)
    }
}

fn whole_field(input: ParseStream<'_>, named: bool) -> syn::Result<Field> {
    let read = if named {
        Field::parse_named
    } else {
        Field::parse_unnamed
    };
    let field = attempt_alone(input, read)?;
    if skip_to_comma(input)? {
        return Err(input.error("expected `,`"));
    }
    Ok(field)
}

/// Returns true if there was a token before the comma.
fn skip_to_comma(input: ParseStream<'_>) -> syn::Result<bool> {
    let mut has_skipped = false;
    while !input.is_empty() && !input.peek(Token![,]) {
        input.parse::<TokenTree>()?;
        has_skipped = true;
    }
    Ok(has_skipped)
}
