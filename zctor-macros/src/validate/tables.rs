//! Validation of the tables that an enum declares with `appends(…)` and `#[view]`.

use proc_macro2::Span;
use quote::ToTokens;
use syn::{GenericArgument, ItemEnum, PathArguments, Type, Variant};

use super::attributes;
use crate::diag::Report;
use crate::model::actor::{Table, View};
use crate::model::attributes::Attributes;
use crate::model::declared::{Given, Marks, Options, Query, Reply};
use crate::model::names::unraw;
use crate::tokens::compact;
use crate::wording::tables as say;

/// Returns the tables, and makes each view a query.
pub(super) fn prepare(
    item: &ItemEnum,
    options: &mut Options,
    marks: &mut [Marks],
    report: &mut Report,
) -> Vec<Table> {
    let mut tables = Vec::new();
    if let Some(given) = options.appends.take()
        && is_allowed("appends", given.at, options, report)
    {
        for row in given.value.unwrap_or_default() {
            let (cfg, view) = (Attributes::default(), None);
            add(&mut tables, Table { row, cfg, view }, report);
        }
    }
    for (variant, marks) in item.variants.iter().zip(marks) {
        if let Some(given) = &marks.view
            && is_allowed("#[view]", given.at, options, report)
            && let Some(table) = view(variant, marks, report)
        {
            add(&mut tables, table, report);
        }
    }
    tables
}

fn is_allowed(what: &str, at: Span, options: &Options, report: &mut Report) -> bool {
    if options.worker.is_some() {
        report.at(at, say::in_worker(what));
    } else if options.durable.is_none() && !options.uncertain {
        report.at(at, say::not_durable(what));
    }
    options.durable.is_some() && options.worker.is_none()
}

fn add(tables: &mut Vec<Table>, table: Table, report: &mut Report) {
    let text = |tokens: &dyn ToTokens| compact(&tokens);
    // Two different conditions may exclude each other.
    let coexists = |other: &Table| {
        other.cfg.is_empty() || table.cfg.is_empty() || text(&other.cfg) == text(&table.cfg)
    };
    let row = text(&table.row);
    match tables
        .iter()
        .any(|other| text(&other.row) == row && coexists(other))
    {
        // The view was reported, and its row is only a guess.
        true if table
            .view
            .as_ref()
            .is_some_and(|it| row_of(&it.reply).is_none()) => {}
        true => report.on(&table.row, say::declared_twice(&row)),
        false => tables.push(table),
    }
}

fn view(variant: &Variant, marks: &mut Marks, report: &mut Report) -> Option<Table> {
    let (&Given { at, value: version }, name) = (marks.view.as_ref()?, unraw(&variant.ident));
    marks.query.get_or_insert(Given {
        at,
        value: Some(Query::Linearizable),
    });
    if !variant.fields.is_empty() {
        report.on(&variant.fields, say::view_with_fields(&name));
    }
    let Some(reply) = &marks.reply else {
        if !marks.uncertain {
            report.at(at, say::view_without_rows(&name));
        }
        // With this type the handler may return anything.
        let answer = report.latest_error_type();
        let value = Some(Reply {
            answer,
            error: None,
            deferred: false,
        });
        marks.reply = Some(Given { at, value });
        return None;
    };
    let Reply { answer, error, .. } = reply.value.as_ref()?;
    if let Some(error) = error {
        report.on(error, say::view_with_error(&name));
    }
    let row = row_of(answer);
    if row.is_none() && !matches!(answer, Type::Verbatim(_)) {
        report.on(answer, say::view_without_rows(&name));
    }
    let is_valid = variant.fields.is_empty() && row.is_some();
    // A bare row still declares its table, so that reads cause no further errors.
    let row = row.or(matches!(answer, Type::Path(_)).then_some(answer));
    Some(Table {
        row: row?.clone(),
        cfg: attributes::cfg(&variant.attrs),
        view: Some(View {
            variant: is_valid.then(|| variant.ident.clone()),
            reply: answer.clone(),
            version: version.unwrap_or(1),
        }),
    })
}

/// Returns the `R` of `Option<R>` or `Vec<R>`.
fn row_of(reply: &Type) -> Option<&Type> {
    let last = match reply {
        Type::Paren(paren) => return row_of(&paren.elem),
        Type::Path(path) => path.path.segments.last()?,
        _ => return None,
    };
    let PathArguments::AngleBracketed(arguments) = &last.arguments else {
        return None;
    };
    match arguments.args.first()? {
        GenericArgument::Type(row) if last.ident == "Option" || last.ident == "Vec" => Some(row),
        _ => None,
    }
}
