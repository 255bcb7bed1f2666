//! Messages of the compiler: correct programs compile and run, and each mistake gives the text of the
//! `.stderr` file beside it.
//!
//! `cargo test -p ui-tests` checks a case from each folder of `fail/`, and with `-- --ignored` all
//! programs. `TRYBUILD=overwrite cargo test -p ui-tests -- --ignored` writes the `.stderr` files again.
//! Read each change as a user would.

mod correct;

use std::fs;
use trybuild::TestCases;

/// A case from each folder. The messages are short, so that they seldom change with the compiler.
const SAMPLE: [&str; 14] = [
    "conflict/batch_with_every",
    "duplicate/actor",
    "generics/capacity_of_another_type",
    "lifetimes/anonymous",
    "malformed/batch_number",
    "misplaced/actor_on_struct",
    "missing/type_of_reply",
    "name-collision/double_of_another_name",
    "recovery/argument_of_handlers",
    "signature/no_self",
    "supervisor/on_a_struct",
    "types/type_of_a_field_unknown",
    "unknown/option",
    "useless/latest_of_a_tick",
];

/// Returns the names of the folders in `fail/`.
fn folders() -> impl Iterator<Item = String> {
    fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/fail"))
        .unwrap()
        .map(|entry| entry.unwrap())
        .filter(|entry| entry.path().is_dir())
        .map(|entry| entry.file_name().into_string().unwrap())
}

#[test]
fn one_mistake_of_each_folder_gets_the_expected_message() {
    let cases = TestCases::new();
    for folder in folders() {
        let prefix = format!("{folder}/");
        let Some(case) = SAMPLE.iter().find(|case| case.starts_with(&prefix)) else {
            panic!("add a case of fail/{folder} to SAMPLE");
        };
        cases.compile_fail(format!("fail/{case}.rs"));
    }
}

/// The compiler generates the messages in `generics` and `types` from our types. Their
/// `.stderr` files have the output of Rust 1.95, and other versions may word it differently.
#[test]
#[ignore = "slow: compiles some 600 programs"]
fn all_mistakes_get_the_expected_messages() {
    let cases = TestCases::new();
    for folder in folders() {
        cases.compile_fail(format!("fail/{folder}/*.rs"));
    }
}

#[test]
#[ignore = "slow: builds some 60 programs"]
fn correct_programs_compile_and_run() {
    correct::build_and_run();
}
