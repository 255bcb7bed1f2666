//! Commits a page of `zctor_intake`. If the database refuses the page, it commits the parts that are not the cause.

use std::collections::HashMap;
use std::sync::Arc;

use zctor::extend::guard::plain;

use super::rows::{TABLE, admitted, letter};
use crate::backend::intake::{Admission, IntakePage};
use crate::backend::records::Write;
use crate::base::error::StoreError;
use crate::engine::shared::Engine;
use crate::engine::tenure::Term;
use crate::engine::transaction::{Chain, Lost};
use crate::format::entry::Entry;

/// The most commits that may fail for one page. It takes ten to single out one row of a full page.
const MAX_FAILURES: usize = 16;

struct Row {
    id: Vec<u8>,
    /// The error has the row's bytes, and the reason why they are no entry.
    entry: Result<Entry, (Vec<u8>, String)>,
    /// The index of the first row that must share a commit with this one.
    group: usize,
}

/// Returns the error of a row that has become a dead letter, if there is one.
///
/// # Errors
/// Some rows are left, for example because one needs a receipt that another session has locked.
pub(super) async fn commit(
    engine: &Engine,
    term: &Arc<Term>,
    page: IntakePage,
) -> Result<Option<String>, StoreError> {
    engine.ids.pass(page.clock);
    let rows = decode(page);
    let groups = Vec::from_iter((0..rows.len()).filter(|index| rows[*index].group == *index));
    let (mut parts, mut errors, mut bad_row) = (vec![&groups[..]], Vec::new(), None);
    // The later half goes first, because the rows that keep failing gather at the start of the table.
    while let Some(part) = parts.pop().filter(|_| errors.len() < MAX_FAILURES) {
        let chosen = rows
            .iter()
            .filter(|row| part.binary_search(&row.group).is_ok());
        let admission = admission(engine, chosen);
        bad_row = bad_row.or_else(|| Some(admission.dead.first()?.error.clone()));
        let writes = vec![Write::Admit(Arc::new(admission))];
        match engine.commit(Some(&Chain::of(term)), writes).await {
            Ok(()) => {}
            Err(Lost::Unknown(error)) => return Err(error),
            Err(Lost::Aborted(error) | Lost::Refused(error)) => {
                errors.push(error);
                if part.len() > 1 {
                    parts.extend(part.chunks(part.len().div_ceil(2)));
                }
            }
        }
    }
    errors.pop().map_or(Ok(bad_row), Err)
}

/// The tells to one key form a group, so that they keep their order. So do the jobs with one ID, of which the first
/// must win.
fn decode(page: IntakePage) -> Vec<Row> {
    let mut groups = HashMap::new();
    let rows = page
        .rows
        .into_iter()
        .enumerate()
        .map(|(index, (id, bytes))| {
            let entry = Entry::decode(&bytes).map_err(|error| plain(&error));
            let name = entry.as_ref().ok().and_then(|it| {
                Some((
                    it.kind.clone(),
                    it.key.as_deref().or(it.id.as_deref())?.to_owned(),
                ))
            });
            let group = name.map_or(index, |name| *groups.entry(name).or_insert(index));
            Row {
                id,
                entry: entry.map_err(|error| (bytes, error)),
                group,
            }
        });
    rows.collect()
}

fn admission<'a>(engine: &Engine, rows: impl Iterator<Item = &'a Row>) -> Admission {
    let (mut admission, now) = (Admission::default(), engine.now());
    for row in rows {
        let id = engine.tell_id();
        admission.rows.push(row.id.clone());
        match &row.entry {
            Ok(entry) => admission.messages.push(admitted(entry, TABLE, id, now)),
            Err((bytes, error)) => admission.dead.push(letter(bytes.clone(), error, id, now)),
        }
    }
    admission
}
