//! The option `appends(…)`.

use syn::Type;

use super::list::{Form, Named, entries};
use super::value;
use crate::diag::Report;
use crate::wording::tables as say;

pub(super) fn appends(option: Named<'_>, report: &mut Report) -> Option<Vec<Type>> {
    let list = match option.form {
        Form::List(list) if !list.is_empty() => list.clone(),
        other => {
            report.on(option.tokens, say::malformed_appends());
            // `appends = Step` declares the table, so that its uses cause no further errors.
            let Form::Value(row) = other else { return None };
            return Some(vec![Type::Path(syn::parse2(row.clone()).ok()?)]);
        }
    };
    let paste = |row: &str| format!("appends({row})");
    let mut rows = Vec::new();
    for entry in entries(list, report) {
        rows.extend(value::ty(&entry.tokens, &paste, report));
    }
    Some(rows)
}
