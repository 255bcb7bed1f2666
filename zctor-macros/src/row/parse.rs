//! Reads a row type, and checks its names and sizes against the limits of all stores.

use proc_macro2::{Ident, Span};
use quote::{ToTokens, quote};
use syn::{Data, DataStruct, DeriveInput, Fields, LitStr, Type};

use super::model::{Field, Index, Row};
use super::options::options;
use crate::diag::Report;
use crate::model::names::{snake_case, unraw};
use crate::parse::list::report_duplicate;
use crate::validate::references;
use crate::validate::skipped_fields::skips;
use crate::wording::near::nearest;
use crate::wording::{durable, row as say};

/// PostgreSQL cuts a longer name.
const MAX_NAME_BYTES: usize = 63;
/// Each column is an argument of a function in PostgreSQL, which takes at most 100.
const MAX_FIELDS: usize = 90;
/// `MAX_INDEXED_BYTES` of zctor-durable relies on it.
const MAX_INDEX_FIELDS: usize = 8;
const SYSTEM_COLUMNS: &[&str] = &["tableoid", "xmin", "cmin", "xmax", "cmax", "ctid"];

pub(super) fn row(item: &DeriveInput, report: &mut Report) -> Row {
    let options = options(&item.attrs, report);
    if options.table.is_none() && !options.uncertain {
        let name = unraw(&item.ident);
        report.at(
            item.ident.span(),
            say::without_table(&name, &snake_case(&name)),
        );
    }
    let root = options
        .root
        .and_then(|given| given.value)
        .map(ToTokens::into_token_stream);
    let name = options.table.and_then(|given| given.value);
    let mut row = Row {
        root: root.unwrap_or_else(|| quote!(::zctor_durable)),
        table: name.map(|name| table(&name, report)).unwrap_or_default(),
        fields: Vec::new(),
        indexes: Vec::new(),
        is_sound: false,
    };
    let Data::Struct(DataStruct {
        fields: Fields::Named(fields),
        ..
    }) = &item.data
    else {
        report.at(item.ident.span(), say::not_a_struct());
        return row;
    };
    row.is_sound = item.generics.params.is_empty();
    if !row.is_sound {
        report.on(&item.generics.params, say::generic());
    }
    let mut reported = options.reported;
    for field in &fields.named {
        if field.attrs.iter().any(|attr| attr.path().is_ident("row")) {
            reported.extend(field.ident.iter().map(|name| format!("index({name})")));
        }
        add_field(&mut row, field, report);
    }
    for (tokens, names) in options.indexes {
        let index = index(&names, &row.fields, report);
        if index
            .fields
            .iter()
            .any(|it| matches!(it.ty, Type::Verbatim(_)))
        {
            reported.push(tokens.to_string());
        }
        match row
            .indexes
            .iter()
            .any(|other| other.constant == index.constant)
        {
            true => report.on(tokens, say::index_twice(&index.constant)),
            false => row.indexes.push(index),
        }
    }
    for option in reported {
        guess_index(&mut row, &option);
    }
    row
}

/// Adds the index that a reported option may mean, so that uses of its constant cause no further errors.
fn guess_index(row: &mut Row, option: &str) {
    let columns = Vec::from_iter(row.fields.iter().map(|field| &*field.column));
    let words = option.split(|letter: char| !letter.is_alphanumeric() && letter != '_');
    let names = Vec::from_iter(words.skip(1).filter_map(|word| {
        let column = nearest(word, &columns)?;
        let field = row.fields.iter().find(|field| field.column == column)?;
        Some(field.ident.clone())
    }));
    let index = index(&names, &row.fields, &mut Report::discarded());
    if !names.is_empty() && row.indexes.iter().all(|it| it.constant != index.constant) {
        row.indexes.push(index);
    }
}

fn table(literal: &LitStr, report: &mut Report) -> String {
    let (name, at) = (literal.value(), literal.span());
    match ["zctor_", "sqlite_", "pg_"]
        .into_iter()
        .find(|prefix| name.starts_with(prefix))
    {
        Some(prefix) => report.at(at, say::reserved_prefix(prefix)),
        None => check_name("table", &name, at, report),
    }
    name
}

fn check_name(of: &str, name: &str, at: Span, report: &mut Report) {
    if name.is_empty()
        || !name
            .bytes()
            .all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'_'))
    {
        report.at(at, say::invalid_name(of, name));
    } else if name.len() > MAX_NAME_BYTES {
        report.at(at, say::long_name(of, MAX_NAME_BYTES));
    }
}

fn add_field(row: &mut Row, field: &syn::Field, report: &mut Report) {
    let Some(ident) = field.ident.clone() else {
        return;
    };
    let (column, at, ty) = (unraw(&ident), ident.span(), field.ty.clone());
    match column.as_str() {
        "key" | "seq" => report.at(at, say::own_column(&column)),
        name if SYSTEM_COLUMNS.contains(&name) => report.at(at, say::system_column(name)),
        name => check_name("column", name, at, report),
    }
    if row.fields.len() == MAX_FIELDS {
        report.at(at, say::too_many_fields("a row", MAX_FIELDS));
    }
    for attr in field
        .attrs
        .iter()
        .filter(|attr| attr.path().is_ident("row"))
    {
        report.on(attr, say::on_field(&column));
    }
    for (skip, conditions) in skips(&field.attrs) {
        report.at_if(conditions, skip.span(), say::skipped(&column, &skip));
    }
    if row.is_sound
        && let Some(reference) = references(&ty).first()
    {
        row.is_sound = false;
        report.on(reference, durable::reference());
    }
    row.fields.push(Field { ident, column, ty });
}

fn index(names: &[Ident], all: &[Field], report: &mut Report) -> Index {
    let (mut constant, mut fields) = ("BY".to_owned(), Vec::<Field>::new());
    for ident in names.iter().cloned() {
        let (column, at) = (unraw(&ident), ident.span());
        if fields.iter().any(|field| field.column == column) {
            report_duplicate(at, &column, report);
        } else if fields.len() == MAX_INDEX_FIELDS {
            report.at(at, say::too_many_fields("an index", MAX_INDEX_FIELDS));
        }
        // An invalid index keeps its constant, so that its uses cause no further errors.
        let ty = match all.iter().find(|field| field.column == column) {
            Some(field) => field.ty.clone(),
            None => {
                let known = Vec::from_iter(all.iter().map(|field| &*field.column));
                report.at(at, say::missing_field(&column, &known));
                report.latest_error_type()
            }
        };
        constant = format!("{constant}_{}", column.to_ascii_uppercase());
        fields.push(Field { ident, column, ty });
    }
    Index { constant, fields }
}
