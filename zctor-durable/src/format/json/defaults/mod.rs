//! Encodes states, and marks the fields that have their defaults.
//!
//! The real decoder shows each default once (`learn.rs`), and a table remembers it (`table.rs`). The table
//! is only a guess, because with `#[serde(from)]` a default can depend on other fields. So each commit
//! proves its marks: the text that it decodes as a check lacks the droppable fields, and must still give
//! the same state. A field that fails this proof is not marked again.

mod learn;
mod table;

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::{Arc, Mutex};

use zctor::extend::guard::lock;

use self::table::{Plan, Rule, Table};
use super::decode::{Decoder, Failure};
use super::entries::without;
use super::kept::{Kept, carry};
use super::marks;
use super::shape::{self, FieldId, Focus};
use super::written::{AnyState, Fingerprint, Written};

/// The reason why a state has no text.
#[derive(Debug, PartialEq)]
pub(crate) struct Unstorable {
    pub(crate) reason: String,
    /// True if only its kept fields are in the way, so that the release which knows them can store it.
    pub(crate) needs_newer: bool,
}

impl From<String> for Unstorable {
    fn from(reason: String) -> Unstorable {
        Unstorable {
            reason,
            needs_newer: false,
        }
    }
}

impl From<Unstorable> for String {
    fn from(error: Unstorable) -> String {
        error.reason
    }
}

/// The defaults of one type of state. No lock is held while users' code runs, so a thread can overwrite
/// what another has learned, which is then learned again.
#[derive(Default)]
pub(crate) struct Defaults(Mutex<Arc<Table>>);

impl Defaults {
    pub(super) fn encode(
        &self,
        state: &dyn AnyState,
        decoder: Decoder,
        kept: Option<&Kept>,
    ) -> Result<(String, Option<Kept>), Unstorable> {
        let write = |table: &Table| Written::of(state, table.focus.with_owners(kept.is_some()));
        let mut table = Arc::clone(&lock(&self.0));
        let mut written = write(&table)?;
        let mut plan = table.plan(&written);
        if !plan.unknown.is_empty() {
            check(state, &written, table.focus, decoder)?;
            if let Some(fresh) = table.without_tags(&plan) {
                table = Arc::new(fresh);
                written = write(&table)?;
            }
            learn::learn(Arc::make_mut(&mut table), &written, decoder);
            *lock(&self.0) = Arc::clone(&table);
            // Learning may have changed `table.focus`, the settings for digests. Digests are comparable only under
            // equal settings, so the state is written again.
            written = write(&table)?;
            plan = table.plan(&written);
        }
        let proof = Proof {
            written: &written,
            focus: table.focus,
            decoder,
        };
        if plan.droppable.is_empty() {
            check(state, &written, table.focus, decoder)?;
        } else {
            let reduced = proof.load_without(std::mem::take(&mut plan.droppable));
            if reduced != Some(written.fingerprint) {
                // A `Deserialize` that normalizes values changes the whole text in the same way.
                let whole = check(state, &written, table.focus, decoder)?;
                if reduced != whole {
                    plan = proof.retract(Arc::make_mut(&mut table), whole);
                    *lock(&self.0) = table;
                }
            }
        }
        let mut is_sealed = written.has_names;
        let (mut json, kept) = match kept {
            Some(kept) => {
                with_kept_fields(written, plan, kept, decoder).map_err(|reason| Unstorable {
                    reason,
                    needs_newer: true,
                })?
            }
            None => (marks::insert(written.json, &plan.marks), None),
        };
        is_sealed |= kept.as_ref().is_some_and(|kept| kept.is_sealed);
        if is_sealed {
            marks::seal(&mut json);
        }
        Ok((json, kept))
    }
}

#[cold]
fn with_kept_fields(
    written: Written,
    plan: Plan,
    kept: &Kept,
    decoder: Decoder,
) -> Result<(String, Option<Kept>), String> {
    let (fields, kept) = carry(kept, &written)?;
    let mut insertions: Vec<(usize, &str)> = plan.marks;
    insertions.extend(fields.iter().map(|(offset, text)| (*offset, &**text)));
    // The sort is stable, so the mark of an object's last member stays before the fields behind it.
    insertions.sort_by_key(|(offset, _)| *offset);
    let json = marks::insert(written.json, &insertions);
    decoder
        .lenient()
        .read(&json, &mut |_| {})
        .map_err(Failure::of_new_state)?;
    Ok((json, kept))
}

/// Fails if a state would visibly not come back from its text. Returns what does come back.
fn check(
    state: &dyn AnyState,
    written: &Written,
    focus: Focus,
    decoder: Decoder,
) -> Result<Option<Fingerprint>, String> {
    let mut result = Ok(None);
    let mut compare = |decoded: &dyn AnyState| {
        let found = Fingerprint::of(decoded, focus);
        let is_same = found.is_some_and(|it| it.shape == written.fingerprint.shape);
        result = if is_same || shape::is_converted(state, decoded) {
            Ok(found)
        } else {
            Err(shape::difference(state, decoded))
        };
    };
    decoder
        .read(&written.json, &mut compare)
        .map_err(Failure::of_new_state)?;
    result
}

struct Proof<'a> {
    written: &'a Written,
    focus: Focus,
    decoder: Decoder,
}

impl Proof<'_> {
    fn load_without(&self, spans: Vec<Range<usize>>) -> Option<Fingerprint> {
        let reduced = without(&self.written.json, spans);
        self.decoder
            .probe(&reduced, |state| Fingerprint::of(state, self.focus))
    }

    /// Withdraws the defaults without which the state is not `expected`, and plans again.
    #[cold]
    fn retract(&self, table: &mut Table, expected: Option<Fingerprint>) -> Plan {
        let mut fields = BTreeMap::<FieldId, Vec<Range<usize>>>::new();
        for span in table.plan(self.written).droppable {
            if let Some(field) = self.written.field_ending_at(span.end) {
                fields.entry(field).or_default().push(span);
            }
        }
        let mut proven = Vec::new();
        for (field, spans) in fields {
            let together = [proven.as_slice(), &spans].concat();
            if self.load_without(together) == expected {
                proven.extend(spans);
            } else {
                table.set(field, Rule::Never);
            }
        }
        table.plan(self.written)
    }
}
