//! [`Pages`]: commits the pages of `zctor_intake`, and sets aside the rows whose commits fail.
//!
//! One row can fail a commit, for example if another session has locked its receipt. The rows of a failed commit are
//! tried again in halves, until that row is alone. Later pages are committed without it.

use std::collections::{HashMap, HashSet, VecDeque};
use std::sync::Arc;

use zctor::extend::guard::plain;

use super::ids::{check_repetition, receipts};
use super::rows::{TABLE, admitted, letter, reused};
use crate::backend::intake::{Admission, IntakePage};
use crate::backend::records::Write;
use crate::base::error::StoreError;
use crate::base::time::{Millis, Uptime};
use crate::engine::shared::Engine;
use crate::engine::tenure::Term;
use crate::engine::transaction::Chain;
use crate::format::entry::Entry;

/// The pause after a group has failed alone. Each failure delays the commits of other keys.
const PAUSE: Millis = 1_000;

/// The ID of the first row of a *group*: the rows of a page that must share a commit.
type Group = Vec<u8>;

struct Row {
    id: Vec<u8>,
    /// The error has the row's bytes, and the reason why they are no entry.
    entry: Result<Entry, (Vec<u8>, String)>,
    group: Group,
}

/// Groups from a failed commit, which are tried again together.
struct Retry {
    groups: Vec<Group>,
    due: Uptime,
    error: StoreError,
}

/// A commit that has landed. The database has skipped its rows if one was gone or locked, or if an ID
/// was used meanwhile.
pub(super) struct Landed {
    pub(super) first_row: Vec<u8>,
    /// The error of a row that becomes a dead letter.
    pub(super) bad_row: Option<String>,
}

#[derive(Default)]
pub(super) struct Pages {
    retries: VecDeque<Retry>,
}

impl Pages {
    /// Returns the reason why rows are set aside, if any are.
    pub(super) fn error(&self) -> Option<&StoreError> {
        self.retries.back().map(|retry| &retry.error)
    }

    /// Commits the new rows, and then the due retries until one fails. So at most two commits of a call fail.
    pub(super) async fn commit(
        &mut self,
        engine: &Engine,
        term: &Arc<Term>,
        mut page: IntakePage,
    ) -> Vec<Landed> {
        page.rows.sort_unstable();
        engine.ids.pass(page.clock);
        let rows = decode(page);
        let mut new: HashSet<_> = rows.iter().map(|row| &row.group).collect();
        self.retries.retain_mut(|retry| {
            retry.groups.retain(|group| new.remove(group));
            !retry.groups.is_empty()
        });
        let new = rows.iter().map(|row| &row.id).filter(|id| new.contains(id));
        let new = Vec::from_iter(new.cloned());
        let mut all = Vec::from_iter(self.attempt(engine, term, &rows, new).await);
        while let Some(groups) = self.take_due(engine.uptime())
            && let Some(landed) = self.attempt(engine, term, &rows, groups).await
        {
            all.push(landed);
        }
        all
    }

    fn take_due(&mut self, now: Uptime) -> Option<Vec<Group>> {
        let index = self.retries.iter().position(|retry| retry.due <= now)?;
        Some(self.retries.remove(index)?.groups)
    }

    /// The `groups` are sorted, as the rows of a page are.
    async fn attempt(
        &mut self,
        engine: &Engine,
        term: &Arc<Term>,
        rows: &[Row],
        groups: Vec<Group>,
    ) -> Option<Landed> {
        let first_row = groups.first()?.clone();
        let chosen = rows
            .iter()
            .filter(|row| groups.binary_search(&row.group).is_ok());
        let error = match commit(engine, term, admission(engine, chosen)).await {
            Ok(bad_row) => return Some(Landed { first_row, bad_row }),
            Err(error) => error,
        };
        let due = engine.uptime() + if groups.len() == 1 { PAUSE } else { 0 };
        let halves = groups.chunks(groups.len().div_ceil(2));
        self.retries.extend(halves.map(|half| Retry {
            groups: half.to_vec(),
            due,
            error: error.clone(),
        }));
        None
    }
}

/// The tells to one key form a group, so that they keep their order. So do the jobs with one ID, which need the
/// same receipt.
fn decode(page: IntakePage) -> Vec<Row> {
    let mut groups = HashMap::new();
    let rows = page.rows.into_iter().map(|(id, bytes)| {
        let entry = Entry::decode(&bytes).map_err(|error| (bytes, plain(&error)));
        let name = |it: &Entry| Some((it.kind.clone(), it.key.clone().or_else(|| it.id.clone())?));
        let group = match entry.as_ref().ok().and_then(name) {
            Some(name) => groups.entry(name).or_insert_with(|| id.clone()).clone(),
            None => id.clone(),
        };
        Row { id, entry, group }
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

/// Returns the error of the first row that becomes a dead letter.
async fn commit(
    engine: &Engine,
    term: &Arc<Term>,
    mut admission: Admission,
) -> Result<Option<String>, StoreError> {
    remove_used_ids(engine, &mut admission).await?;
    let bad_row = admission.dead.first().map(|dead| dead.error.clone());
    let writes = vec![Write::Admit(Arc::new(admission))];
    engine.commit(Some(&Chain::of(term)), writes).await?;
    Ok(bad_row)
}

/// Drops the repetitions, and makes dead letters of the other messages whose IDs are used.
async fn remove_used_ids(engine: &Engine, admission: &mut Admission) -> Result<(), StoreError> {
    let ids = admission.messages.iter().filter_map(|it| it.once.as_ref());
    let mut stored = receipts(engine, Vec::from_iter(ids)).await?.into_iter();
    let (mut in_page, now) = (HashMap::new(), engine.now());
    for new in std::mem::take(&mut admission.messages) {
        if let Some(once) = &new.once {
            let id = (once.of.clone(), Arc::clone(&once.id));
            let stored = stored.next().flatten().filter(|it| it.expires > now);
            if let Some(first) = stored.as_ref().or(in_page.get(&id)) {
                if let Err(error) = check_repetition(first, once, &new.message.body) {
                    admission.dead.push(reused(new.message, &error, now));
                }
                continue;
            }
            in_page.insert(id, once.receipt(&new.message));
        }
        admission.messages.push(new);
    }
    Ok(())
}
