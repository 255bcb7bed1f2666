//! The options of `#[row(…)]`.

use proc_macro2::{Delimiter, Ident, TokenStream, TokenTree};
use syn::ext::IdentExt;
use syn::parse::Parser;
use syn::{Attribute, LitStr, Meta, Path};

use crate::diag::Report;
use crate::model::declared::Given;
use crate::parse::assignment::set;
use crate::parse::list::{Entry, Form, entries, single};
use crate::parse::options::each_option;
use crate::parse::value;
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
            each_option(list.tokens.clone(), report, |entry, report| {
                option(entry, &mut options, report)
            });
        } else {
            options.uncertain = true;
            report.on(&attr.meta, say::not_an_option(""));
        }
    }
    options
}

fn option(entry: Entry, options: &mut Options, report: &mut Report) {
    match (entry.key, entry.form) {
        (Some(key), Form::Value(name)) if key == "table" => {
            set(&mut options.table, &key, Some(name), report, table)
        }
        (Some(key), Form::Value(path)) if key == "crate" => {
            set(&mut options.root, &key, Some(path), report, value::path)
        }
        (Some(key), form) if key == "index" => match index(form) {
            Some(fields) => options.indexes.push((entry.tokens, fields)),
            None => {
                options.reported.push(entry.tokens.to_string());
                report.on(entry.tokens, say::malformed_index());
            }
        },
        (key, _) => {
            options.uncertain = true;
            options.reported.push(entry.tokens.to_string());
            let name = key.map(|key| key.to_string()).unwrap_or_default();
            report.on(entry.tokens, say::not_an_option(&name));
        }
    }
}

fn table(name: &TokenStream, report: &mut Report) -> Option<LitStr> {
    let table = syn::parse2(name.clone()).ok();
    if table.is_none() {
        report.on(name, say::unquoted_table(&value::compact(name)));
    }
    table
}

/// Reads `index = [a, b]` or `index(a, b)`. In the second form, Clippy takes a field in two indexes for a
/// duplicated attribute, and a derive cannot allow a lint on its input.
fn index(form: Form) -> Option<Vec<Ident>> {
    let list = match form {
        Form::List(list) => list,
        Form::Value(value) => match single(&value)? {
            TokenTree::Group(list) if list.delimiter() == Delimiter::Bracket => list.stream(),
            _ => return None,
        },
        _ => return None,
    };
    let mut fields = Vec::new();
    for entry in entries(list) {
        fields.push(Ident::parse_any.parse2(entry.tokens).ok()?);
    }
    (!fields.is_empty()).then_some(fields)
}
