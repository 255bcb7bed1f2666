//! Groups dead letters or failing jobs by their causes.

use std::cmp::Reverse;
use std::collections::BTreeMap;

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
    Ok(tally.finish(letters.next.is_some()))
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

    pub(super) fn finish(self, has_more: bool) -> DeadLetterCauses {
        let mut causes = Vec::from_iter(self.0.into_values());
        causes.sort_by_key(|cause| Reverse(cause.count));
        let is_truncated = has_more || causes.len() > LISTED;
        causes.truncate(LISTED);
        DeadLetterCauses {
            causes,
            is_truncated,
        }
    }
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

/// Returns the words of an error that are the same for each message. A status stays, because 503 is worth a
/// retry, and 402 is not.
fn pattern(error: &str, keys: [&str; 2]) -> String {
    // In JSON or in the text of `Debug`, the cause itself is quoted, so only single words in quotes are values.
    let is_structured = error.contains(['{', '(']);
    let parts = error.split('"').enumerate();
    let parts = parts.filter(|(at, part)| at % 2 == 0 || is_structured || part.contains(' '));
    let is_separator = |letter: char| !letter.is_alphanumeric() && !"@._-+".contains(letter);
    let words = parts
        .flat_map(|(_, part)| part.split(is_separator))
        .map(|word| word.trim_matches('.'));
    let (mut kept, mut before) = (Vec::new(), String::new());
    for word in words.filter(|word| !word.is_empty()) {
        let is_status = word.len() <= 3
            && ["status", "code", "http", "error", "answered", "returned"].contains(&&*before);
        if is_status
            || !keys.contains(&word)
                && !word.contains(|letter: char| letter.is_ascii_digit() || letter == '@')
        {
            kept.push(word);
        }
        before = word.to_lowercase();
    }
    kept.join(" ")
}

#[cfg(test)]
mod tests {
    use super::pattern;

    #[test]
    fn errors_that_differ_only_in_values_have_one_pattern() {
        for (one, other, is_same) in [
            (
                "order 7 of ann: timeout after 30.1 s",
                "order 812 of bob: timeout after 29 s",
                true,
            ),
            (
                "no mailbox a.b@example.org.",
                "no mailbox c@example.com.",
                true,
            ),
            (
                "no item \"tea\" in req_8f-aa",
                "no item \"jam\" in req_77-b1",
                true,
            ),
            ("HTTP 503", "HTTP 402", false),
            (r#"{"error":"declined"}"#, r#"{"error":"busy"}"#, false),
            ("it is down", "it is full", false),
        ] {
            assert_eq!(
                pattern(one, ["7", "ann"]) == pattern(other, ["812", "bob"]),
                is_same,
                "{one}"
            );
        }
    }
}
