//! Messages of the compiler: correct programs compile and run, and each mistake gives the text of the
//! `.stderr` file beside it.
//!
//! `cargo test` checks some common mistakes. `ZCTOR_LONG_TESTS=1 cargo test -p ui-tests` checks all
//! programs, and `TRYBUILD=overwrite cargo test -p ui-tests` writes the `.stderr` files again. Read each
//! change as a user would.

mod correct;

use trybuild::TestCases;

/// Mistakes that most users make once. Their messages do not depend on the version of the compiler.
const COMMON: [&str; 6] = [
    "misplaced/actor_on_struct",
    "missing/type_of_reply",
    "signature/no_self",
    "supervisor/on_a_struct",
    "unknown/option",
    "useless/latest_of_a_tick",
];

/// Returns true if all programs are to be compiled.
fn is_long() -> bool {
    ["ZCTOR_LONG_TESTS", "TRYBUILD"]
        .iter()
        .any(|name| std::env::var_os(name).is_some())
}

fn expect_errors(kinds: &[&str]) {
    let cases = TestCases::new();
    for kind in kinds {
        cases.compile_fail(format!("fail/{kind}/*.rs"));
    }
}

#[test]
fn common_mistakes_get_the_expected_messages() {
    if !is_long() {
        let cases = TestCases::new();
        for case in COMMON {
            cases.compile_fail(format!("fail/{case}.rs"));
        }
    }
}

#[test]
fn correct_programs_compile_and_run() {
    if is_long() {
        correct::build_and_run();
    }
}

/// Messages of the macros, which are the same with each version of the compiler.
#[test]
fn mistakes_in_macros_get_the_expected_messages() {
    if is_long() {
        expect_errors(&[
            "conflict",
            "duplicate",
            "lifetimes",
            "malformed",
            "misplaced",
            "missing",
            "name-collision",
            "recovery",
            "signature",
            "supervisor",
            "unknown",
            "useless",
        ]);
    }
}

/// Messages that the compiler generates from our types. The `.stderr` files are those of Rust 1.95, the
/// toolchain of this project. Other versions may have another text.
#[test]
fn mistakes_in_types_get_the_expected_messages() {
    if is_long() {
        expect_errors(&["generics", "types"]);
    }
}

/// Messages about values in an arena, generated from our types.
#[cfg(feature = "arena")]
#[test]
fn mistakes_with_arenas_get_the_expected_messages() {
    expect_errors(&["arena"]);
}
