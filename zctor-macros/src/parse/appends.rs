//! The option `appends(…)`.

use proc_macro2::TokenStream;
use syn::Type;

use super::list::{Form, entries, ungrouped};
use super::value;
use crate::diag::Report;
use crate::wording::tables as say;

pub(super) fn appends(form: Form, whole: &TokenStream, report: &mut Report) -> Option<Vec<Type>> {
    let list = match form {
        Form::List(list) if !list.is_empty() => list,
        other => {
            report.on(whole, say::malformed_appends());
            // `appends = Step` declares the table, so that its uses cause no further errors.
            let Form::Value(row) = other else { return None };
            return syn::parse2(row).ok().map(|row| vec![Type::Path(row)]);
        }
    };
    let mut rows = Vec::new();
    for entry in entries(list) {
        rows.extend(value::ty(
            &ungrouped(entry.tokens),
            &|row| format!("appends({row})"),
            report,
        ));
    }
    Some(rows)
}
