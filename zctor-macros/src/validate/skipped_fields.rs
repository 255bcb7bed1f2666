//! Refuses `#[serde(skip)]` on a field that zctor encodes anyway, because that field may be a secret.

use proc_macro2::{Ident, TokenStream};
use quote::{ToTokens, quote};
use syn::Variant;

use super::attributes;
use crate::diag::Report;
use crate::model::declared::Options;
use crate::parse::list::{Entry, Form, entries};
use crate::wording::remote as say;

/// Checks the fields of a variant that is sent or stored.
pub(super) fn check(variant: &Variant, options: &Options, report: &mut Report) {
    let is_stored = options.durable.is_some() || options.replicated.is_some();
    let variant_cfg = attributes::cfg(&variant.attrs);
    for field in &variant.fields {
        let field_cfg = attributes::cfg(&field.attrs);
        let metas = field.attrs.iter().map(|attr| attr.meta.to_token_stream());
        for (skip, skip_cfg) in metas.flat_map(entries).filter_map(skip_in) {
            let conditions = quote!(#variant_cfg #field_cfg #skip_cfg);
            let message = say::skipped_field(&skip.to_string(), is_stored);
            report.at_if(conditions, skip.span(), message);
        }
    }
}

/// Returns the word by which an attribute skips its field, and the conditions of the `cfg_attr`s around it.
fn skip_in(attribute: Entry) -> Option<(Ident, TokenStream)> {
    let Form::List(arguments) = attribute.form else {
        return None;
    };
    let mut arguments = entries(arguments).into_iter();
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
