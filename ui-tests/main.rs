//! Messages of the compiler: correct programs compile and run, and each mistake gives the text of the
//! `.stderr` file beside it.
//!
//! `cargo test` checks the macros' messages for a sample of `fail/`, with any compiler. With `-- --ignored`
//! it compares the whole output for all programs, which needs the Rust of CI, on Linux.
//! `TRYBUILD=overwrite cargo test -p ui-tests -- --ignored` writes the `.stderr` files again.
//! Read each change as a user would.

mod any_compiler;
mod correct;

use std::fs;
use std::path::PathBuf;

use trybuild::TestCases;

/// Each case costs a run of the compiler, so the sample has one in this many, from each folder.
const SAMPLE_STEP: usize = 8;
const IN_README: &str = "fail/types/handler_with_another_return_type.rs";

/// Returns the names of the folders in `fail/`.
fn folders() -> impl Iterator<Item = String> {
    fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/fail"))
        .unwrap()
        .map(|entry| entry.unwrap())
        .filter(|entry| entry.path().is_dir())
        .map(|entry| entry.file_name().into_string().unwrap())
}

/// Returns the programs of a folder in `fail/`, in the order of their names.
fn cases_in(folder: &str) -> Vec<PathBuf> {
    let entries = fs::read_dir(format!("fail/{folder}")).unwrap();
    let mut files = Vec::from_iter(entries.map(|entry| entry.unwrap().path()));
    files.retain(|file| file.extension().is_some_and(|it| it == "rs"));
    files.sort();
    files
}

#[test]
fn sample_of_mistakes_gets_the_messages_of_the_macros() {
    let sample = folders().flat_map(|folder| cases_in(&folder).into_iter().step_by(SAMPLE_STEP));
    any_compiler::compile_fail(&sample.chain([IN_README.into()]).collect());
}

#[test]
#[ignore = "needs the Rust of CI, and compiles some 600 programs"]
fn all_mistakes_get_the_expected_messages() {
    let cases = TestCases::new();
    for folder in folders() {
        cases.compile_fail(format!("fail/{folder}/*.rs"));
    }
}

#[test]
#[ignore = "slow: builds some 130 programs"]
fn correct_programs_compile_and_run() {
    correct::build_and_run();
}
