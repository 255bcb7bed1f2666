//! Refuses `#[serde(skip)]` on a field that zctor encodes anyway, because that field may be a secret.

use proc_macro2::{Ident, TokenStream};
use quote::{ToTokens, quote};
use syn::{Attribute, Variant};

use super::attributes;
use crate::diag::Report;
use crate::model::declared::Options;
use crate::parse::list::{Entry, Form, pieces};
use crate::wording::remote as say;

/// Checks the fields of a variant that is sent or stored. An attribute of the variant would skip them all.
pub(super) fn check(variant: &Variant, options: &Options, report: &mut Report) {
    let is_stored = options.durable.is_some() || options.replicated.is_some();
    let variant_cfg = attributes::cfg(&variant.attrs);
    if !variant.fields.is_empty() {
        for (skip, conditions) in skips(&variant.attrs) {
            let message = say::skipped("the fields of this variant", &skip, is_stored);
            report.at_if(conditions, skip.span(), message);
        }
    }
    for (skip, conditions) in variant.fields.iter().flat_map(|field| skips(&field.attrs)) {
        let message = say::skipped("this field", &skip, is_stored);
        report.at_if(quote!(#variant_cfg #conditions), skip.span(), message);
    }
}

/// Returns each word by which these attributes skip their item, with the `#[cfg]`s under which it does.
pub(crate) fn skips(attrs: &[Attribute]) -> impl Iterator<Item = (Ident, TokenStream)> {
    let item_cfg = attributes::cfg(attrs);
    let metas = attrs.iter().map(|attr| attr.meta.to_token_stream());
    let found = metas.flat_map(pieces).filter_map(skip_in);
    found.map(move |(skip, conditions)| (skip, quote!(#item_cfg #conditions)))
}

/// Returns the word by which an attribute skips its field, and the conditions of the `cfg_attr`s around it.
fn skip_in(attribute: Entry) -> Option<(Ident, TokenStream)> {
    let Form::List(arguments) = attribute.form else {
        return None;
    };
    let mut arguments = pieces(arguments).into_iter();
    match attribute.key?.to_string().as_str() {
        "serde" => {
            let mut words = arguments.filter_map(|option| option.key);
            let skip = words.find(|word| word == "skip" || word == "skip_serializing")?;
            Some((skip, TokenStream::new()))
        }
        "cfg_attr" => {
            let condition = arguments.next()?.tokens;
            let (skip, inner) = arguments.find_map(skip_in)?;
            Some((skip, quote!(#[cfg(#condition)] #inner)))
        }
        _ => None,
    }
}
