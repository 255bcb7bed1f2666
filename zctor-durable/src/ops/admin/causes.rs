//! Groups dead letters or failing jobs by their causes.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use super::pattern::pattern;
use super::report::{DeadLetterCause, DeadLetterCauses, LISTED, StoredMessage};
use crate::backend::lookup::{LetterSearch, Listed, Lookup};
use crate::backend::records::Address;
use crate::base::error::StoreError;
use crate::base::ids::MessageId;
use crate::base::time::WallTime;
use crate::format::body::Body;
use crate::format::json::fnv;

/// Begins the ID of a cause of failing jobs, so that a retry of the jobs never revives letters with the same error.
pub(super) const OF_JOBS: &str = "jobs-";

pub(super) const COUNTED: usize = 10_000;
const EXAMPLES: usize = 5;

/// Enough for the variant of any dead letter.
const EXAMPLE_BODY: usize = 2 << 10;

pub(crate) async fn read(
    store: &dyn Lookup,
    with_data: bool,
) -> Result<DeadLetterCauses, StoreError> {
    let search = LetterSearch {
        of: None,
        from: MessageId::MIN,
        limit: COUNTED,
        max_body: EXAMPLE_BODY,
    };
    let letters = store.letters(search).await?;
    let mut tally = Tally::default();
    for letter in &letters.found {
        tally.add(letter, with_data);
    }
    let [causes, rare] = tally.ranked();
    Ok(DeadLetterCauses {
        causes,
        is_truncated: letters.next.is_some() || !rare.is_empty(),
    })
}

/// The causes by their IDs.
#[derive(Default)]
pub(super) struct Tally(BTreeMap<String, DeadLetterCause>);

impl Tally {
    pub(super) fn add(&mut self, row: &Listed, with_data: bool) {
        let (time, error) = failure_of(row);
        let cause = self
            .0
            .entry(cause_of(row))
            .or_insert_with_key(|id| DeadLetterCause {
                id: id.clone(),
                kind: row.message.lane.to.kind.to_string(),
                variant: Body::parse(&row.message.body).variant().to_owned(),
                error: error.to_owned(),
                count: 0,
                last_failed_at: time.0,
                examples: Vec::new(),
            });
        cause.count += 1;
        cause.last_failed_at = cause.last_failed_at.max(time.0);
        if cause.examples.len() < EXAMPLES {
            cause.examples.push(StoredMessage::new(row, with_data));
        }
    }

    /// Returns the most frequent causes, and all others.
    fn ranked(self) -> [Vec<DeadLetterCause>; 2] {
        let mut causes = Vec::from_iter(self.0.into_values());
        causes.sort_by_key(|cause| Reverse(cause.count));
        let rare = causes.split_off(causes.len().min(LISTED));
        [causes, rare]
    }

    /// Returns the causes of jobs. Those beyond the list become one cause for each variant, because unlike a dead
    /// letter a failing job is in no other list.
    pub(super) fn of_jobs(self) -> Vec<DeadLetterCause> {
        let [mut causes, rare] = self.ranked();
        let mut others = BTreeMap::<String, DeadLetterCause>::new();
        for mut cause in rare {
            cause.id = other_errors_of(&cause.kind, &cause.variant);
            if let Some(all) = others.get_mut(&cause.id) {
                all.count += cause.count;
                all.last_failed_at = all.last_failed_at.max(cause.last_failed_at);
                all.examples.append(&mut cause.examples);
                all.examples.truncate(EXAMPLES);
            } else {
                cause.error.insert_str(0, "other errors, such as: ");
                others.insert(cause.id.clone(), cause);
            }
        }
        causes.extend(others.into_values());
        causes
    }
}

/// Returns the ID of the cause that has the failing jobs of a variant whose own causes are not listed.
pub(super) fn other_errors_of(kind: &str, variant: &str) -> String {
    format!(
        "{OF_JOBS}{:016x}",
        fnv(format!("{kind}\0{variant}").bytes())
    )
}

/// Returns a time and the last error. The record of a job has only the time of its first attempt.
fn failure_of(row: &Listed) -> (WallTime, &str) {
    match (&row.death, &row.failure) {
        (Some((time, error)), _) => (*time, error),
        (None, Some(record)) => (record.first_attempt, &record.error),
        (None, None) => Default::default(),
    }
}

pub(super) fn is_hash(text: &str) -> bool {
    text.len() == 16 && text.bytes().all(|digit| digit.is_ascii_hexdigit())
}

/// Returns the ID of the cause of a letter or a failing job, which is the same on each node.
pub(super) fn cause_of(row @ Listed { message, death, .. }: &Listed) -> String {
    let (to, sender) = (&message.lane.to, Address::of_sender(&message.lane.name));
    let keys = [&*to.key, &sender.as_ref().unwrap_or(to).key];
    let error = pattern(failure_of(row).1, keys);
    let cause = format!(
        "{}\0{}\0{error}",
        to.kind,
        Body::parse(&message.body).variant()
    );
    let prefix = if death.is_some() { "" } else { OF_JOBS };
    format!("{prefix}{:016x}", fnv(cause.bytes()))
}
