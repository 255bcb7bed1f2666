//! The program that opens a sample. Each module checks what the module of the same name in `write` has stored.
//!
//! Its types are another version of the writer's, with fields and variants added or removed.

mod actors;
mod marks;
mod outside;
mod workflows;

use std::fmt::Debug;
use std::thread;
use std::time::{Duration, Instant};

use zctor_durable::Store;

use crate::support::HANG;
use crate::write::run_node;

/// The last module of `write` that a sample has.
#[derive(Clone, Copy, PartialEq, PartialOrd)]
pub enum Format {
    Actors,
    Workflows,
    Marks,
    Outside,
}

/// Finds all contents of a sample. `column` returns the first column of a query on the store.
pub fn store(location: &str, format: Format, column: impl Fn(&str) -> Vec<String>) {
    let has_intake = format >= Format::Outside && location.starts_with("postgres");
    run_node(location, |store| {
        // These start first, so that they have the most time to break their limits.
        marks::start_limited_worker(store);
        outside::start_limited_worker(store);

        let done = workflows::Done::default();
        let mut jobs = Vec::new();
        let mut left = vec!["Wallet distant"];
        actors::check(store, format >= Format::Marks);
        if format >= Format::Workflows {
            workflows::check(store, &done);
            jobs.extend([1, 2, 4, 5]);
        }
        if format >= Format::Marks {
            marks::check(store);
            left.push("Sms Profile/plain");
        }
        if format >= Format::Outside {
            outside::check(store, has_intake);
            left.push("Fax store.job");
            jobs.extend([6, 7]);
            jobs.extend(has_intake.then_some(8));
        }

        left.sort();
        let waiting = "SELECT kind || ' ' || lane FROM zctor_messages
            WHERE lane <> '#ask-dead-ticks' ORDER BY kind";
        becomes(left, || column(waiting));
        becomes(jobs, || done.numbers());
        let letters = store.dead_letters(None, 9).wait().unwrap();
        assert!(letters.is_empty(), "{letters:?}");
    });
}

/// Waits until `read` returns `expected`.
#[track_caller]
fn becomes<T: PartialEq<U> + Debug, U: Debug>(expected: U, read: impl Fn() -> T) {
    let deadline = Instant::now() + HANG;
    while read() != expected && Instant::now() < deadline {
        thread::sleep(Duration::from_millis(20));
    }
    assert_eq!(read(), expected);
}

/// Retries the dead letters of an enum, and returns their variants and errors.
fn retry_dead_letters(store: &Store, kind: &str) -> Vec<String> {
    let mut letters = store.dead_letters(None, 9).wait().unwrap();
    letters.retain(|letter| letter.kind == kind);
    letters.sort_by(|a, b| a.error.cmp(&b.error));
    Vec::from_iter(letters.into_iter().map(|letter| {
        assert!(store.retry_dead_letter(letter.id).wait().unwrap());
        format!("{}: {}", letter.message, letter.error)
    }))
}

/// Returns the JSON of a stored state, without its marks.
fn state(store: &Store, kind: &str, key: &str) -> String {
    let report = store.inspect(kind, key).wait().unwrap();
    report.state.and_then(|it| it.json).unwrap_or_default()
}
