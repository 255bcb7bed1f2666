//! The options of `#[row(…)]`.

use proc_macro2::{Delimiter, Ident, TokenStream, TokenTree};
use syn::ext::IdentExt;
use syn::parse::Parser;
use syn::{Attribute, LitStr, Meta, Path};

use crate::diag::Report;
use crate::model::declared::Given;
use crate::parse::list::{Entry, Form, entries, single};
use crate::parse::value;
use crate::tokens::compact;
use crate::wording::row as say;

#[derive(Default)]
pub(super) struct Options {
    pub(super) table: Option<Given<LitStr>>,
    pub(super) root: Option<Given<Path>>,
    /// The tokens of each index, and its fields.
    pub(super) indexes: Vec<(TokenStream, Vec<Ident>)>,
    /// The text of each reported option, which may have been meant as an index.
    pub(super) reported: Vec<String>,
    /// True if an option could not be parsed. It may have been meant as `table`.
    pub(super) uncertain: bool,
}

pub(super) fn options(attrs: &[Attribute], report: &mut Report) -> Options {
    let mut options = Options::default();
    for attr in attrs.iter().filter(|attr| attr.path().is_ident("row")) {
        if let Meta::List(list) = &attr.meta {
            for entry in entries(list.tokens.clone(), report) {
                option(&entry, &mut options, report);
            }
        } else {
            options.uncertain = true;
            report.on(&attr.meta, say::not_an_option(""));
        }
    }
    options
}

fn option(entry: &Entry, options: &mut Options, report: &mut Report) {
    let Entry { tokens, key, form } = entry;
    let is_value = matches!(form, Form::Value(_));
    match entry.named() {
        Some(it) if it.key == "table" && is_value => it.assign(&mut options.table, report, table),
        Some(it) if it.key == "crate" && is_value => {
            it.assign(&mut options.root, report, value::path)
        }
        Some(it) if it.key == "index" => match index(form, report) {
            Some(fields) => options.indexes.push((tokens.clone(), fields)),
            None => {
                options.reported.push(tokens.to_string());
                report.on(tokens, say::malformed_index());
            }
        },
        _ => {
            options.uncertain = true;
            options.reported.push(tokens.to_string());
            let name = key.as_ref().map(ToString::to_string).unwrap_or_default();
            report.on(tokens, say::not_an_option(&name));
        }
    }
}

fn table(name: &TokenStream, report: &mut Report) -> Option<LitStr> {
    let table = syn::parse2(name.clone()).ok();
    if table.is_none() {
        report.on(name, say::unquoted_table(&compact(name)));
    }
    table
}

/// Reads `index = [a, b]` or `index(a, b)`. In the second form, Clippy takes a field in two indexes for a
/// duplicated attribute, and a derive cannot allow a lint on its input.
fn index(form: &Form, report: &mut Report) -> Option<Vec<Ident>> {
    let list = match form {
        Form::List(list) => list.clone(),
        Form::Value(value) => match single(value)? {
            TokenTree::Group(list) if list.delimiter() == Delimiter::Bracket => list.stream(),
            _ => return None,
        },
        _ => return None,
    };
    let mut fields = Vec::new();
    for entry in entries(list, report) {
        fields.push(Ident::parse_any.parse2(entry.tokens).ok()?);
    }
    (!fields.is_empty()).then_some(fields)
}
