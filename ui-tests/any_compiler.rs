//! Runs cases of trybuild so that the result does not depend on the compiler's wording.
//!
//! trybuild compares the whole output, which changes with the version of Rust, and even with the
//! component `rust-src`. Here it compiles copies of the cases, and writes their output. Each case must
//! still be refused, and the errors that our macros have worded must be the expected ones.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs, thread};

/// Set in the process that runs trybuild.
const IS_CHILD: &str = "ZCTOR_TEST_CHILD";

/// The flags of trybuild. It adds the last one only for the cases, and so would compile their dependencies twice.
/// `.ci/run` sets the same flags for the ignored tests, which thus share that build.
const RUSTFLAGS: [&str; 4] = [
    "--cfg=trybuild",
    "--verbose",
    "-Adead_code",
    "--diagnostic-width=140",
];

/// Checks cases such as `fail/unknown/option.rs`. A test program can call this only once.
pub(crate) fn compile_fail(cases: &BTreeSet<PathBuf>) {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join("any-compiler");
    if env::var_os(IS_CHILD).is_some() {
        let copies = trybuild::TestCases::new();
        for case in cases {
            copies.compile_fail(folder.join(case));
        }
        return;
    }

    assert!(!cases.is_empty());
    let _ = fs::remove_dir_all(&folder);
    for case in cases {
        let copy = folder.join(case);
        fs::create_dir_all(copy.parent().unwrap()).unwrap();
        fs::copy(case, copy).unwrap();
    }
    // trybuild reads its mode from the environment, which safe code can set only for a new process.
    let child = Command::new(env::current_exe().unwrap())
        .args([thread::current().name().unwrap(), "--exact"])
        .env(IS_CHILD, "yes")
        .env("TRYBUILD", "overwrite")
        .env("CARGO_ENCODED_RUSTFLAGS", RUSTFLAGS.join("\x1f"))
        .output()
        .unwrap();
    let log = String::from_utf8_lossy(&child.stderr);
    assert!(child.status.success(), "trybuild failed:\n{log}");

    for case in cases {
        let file = case.with_extension("stderr");
        let expected = fs::read_to_string(&file).unwrap();
        let actual = fs::read_to_string(folder.join(&file)).unwrap();
        assert!(
            errors_of_macros(&actual) == errors_of_macros(&expected),
            "{file:?} has other errors of the macros. Expected:\n{expected}\nActual:\n{actual}"
        );
    }
}

/// Returns the lines of each error that has its help or note above the excerpt of the source. Only the
/// macros' errors do, because the compiler prints its own notes below.
fn errors_of_macros(output: &str) -> Vec<Vec<&str>> {
    let lines = Vec::from_iter(output.lines().map(str::trim).filter(|it| !it.is_empty()));
    let starts = (0..lines.len()).filter(|at| lines[*at].starts_with("error: "));
    let errors = starts.map(|start| {
        let notes = lines[start + 1..].iter();
        let count = notes.take_while(|line| line.starts_with("= ")).count();
        lines[start..=start + count].to_vec()
    });
    let mut errors = Vec::from_iter(errors.filter(|error| error.len() > 1));
    // The headline of `#[diagnostic::on_unimplemented]` on the traits for handlers.
    let is_ours = |line: &&str| line.starts_with("error[E0277]: the handler ");
    errors.extend(lines.into_iter().filter(is_ours).map(|line| vec![line]));
    errors.sort();
    errors
}

#[test]
fn output_of_compiler_and_macro_yields_only_the_macros_words() {
    let output = "\
error: lifetime may not live long enough
 --> a.rs:1:1
  = help: consider adding a bound

error: unknown option `mailbx`

       = help: did you mean `mailbox`?
 --> a.rs:3:9
  = note: this error originates in a macro
";
    let expected = [
        "error: unknown option `mailbx`",
        "= help: did you mean `mailbox`?",
    ];
    assert_eq!(errors_of_macros(output), [expected]);
}
