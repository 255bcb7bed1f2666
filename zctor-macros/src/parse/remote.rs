//! The attributes `#[tag]` and `#[default]`.
//!
//! The attributes are ours only in a remote or durable enum. In any other they may belong to a
//! derive macro.

use proc_macro2::{Ident, TokenStream};
use quote::ToTokens;
use syn::spanned::Spanned;
use syn::{Attribute, ItemEnum, LitStr, Meta};

use super::argument::argument;
use super::marks;
use crate::diag::Report;
use crate::model::declared::{FieldMarks, Given, Marks, Options};
use crate::tokens;
use crate::wording::remote as say;

/// Reads the attributes of the enum, its variants and their fields, and removes them.
pub(super) fn attributes(
    item: &mut ItemEnum,
    options: &mut Options,
    marks: &mut [Marks],
    report: &mut Report,
) {
    // An unknown option may be a misspelled `remote`.
    let is_remote = options.remote.is_some()
        || options.evolvable.is_some()
        || options.replicated.is_some()
        || options.durable.is_some();
    if !is_remote && !options.uncertain {
        return;
    }
    let mut discarded = Report::discarded();
    let report = if is_remote { report } else { &mut discarded };
    let keeps_serde = !is_remote || item.attrs.iter().any(derives_serde);
    options.tag = take(&mut item.attrs, "tag", tag, report);
    for (variant, marks) in item.variants.iter_mut().zip(marks) {
        marks.tag = take(&mut variant.attrs, "tag", tag, report);
        if !keeps_serde {
            refuse_serde(&mut variant.attrs, report);
        }
        for field in &mut variant.fields {
            marks.fields.push(FieldMarks {
                tag: take(&mut field.attrs, "tag", tag, report),
                default: take(&mut field.attrs, "default", default, report),
            });
            if !keeps_serde {
                refuse_serde(&mut field.attrs, report);
            }
        }
    }
}

fn derives_serde(attr: &Attribute) -> bool {
    let names = ["Serialize", "Deserialize"].map(|name| Ident::new(name, attr.span()));
    tokens::contain_any(attr.meta.to_token_stream(), &names)
}

fn refuse_serde(attrs: &mut Vec<Attribute>, report: &mut Report) {
    for attr in attrs.extract_if(.., |attr| attr.path().is_ident("serde")) {
        report.at(attr.path().span(), say::serde_attribute());
    }
}

pub(super) fn take<T>(
    attrs: &mut Vec<Attribute>,
    name: &str,
    read: fn(&Attribute, &mut Report) -> Option<T>,
    report: &mut Report,
) -> Option<Given<T>> {
    let mut given = None;
    for attr in attrs.extract_if(.., |attr| attr.path().is_ident(name)) {
        marks::set(&mut given, &attr, report, read);
    }
    given
}

fn tag(attr: &Attribute, report: &mut Report) -> Option<LitStr> {
    let tokens = argument(attr, "#[tag(\"name\")]", report)?;
    let tag = syn::parse2(tokens.clone()).ok();
    if tag.is_none() {
        let word = syn::parse2::<Ident>(tokens.clone());
        let paste = word.map_or_else(|_| "name".to_owned(), |word| word.to_string());
        report.on(tokens, say::tag_is_no_string(&paste));
    }
    tag
}

/// Returns the expression of `#[default(…)]`, and no tokens for `#[default]`.
fn default(attr: &Attribute, report: &mut Report) -> Option<TokenStream> {
    match attr.meta {
        Meta::Path(_) => Some(TokenStream::new()),
        _ => argument(attr, "#[default(value)]", report),
    }
}
