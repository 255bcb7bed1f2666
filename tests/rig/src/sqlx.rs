//! Builds the programs that use sqlx. They are outside of the workspace, whose SQLite they would hold back.

use std::path::{Path, PathBuf};
use std::process::Command;

use crate::process::run;

/// Returns the path of such a program. `scratch` is the test's `CARGO_TARGET_TMPDIR`.
pub fn sqlx_program(scratch: &str, name: &str) -> PathBuf {
    let target = Path::new(scratch).join("sqlx-report");
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    // The tests beside this one get the processor first.
    run(Command::new("nice")
        .args([env!("CARGO"), "build", "--locked", "--target-dir"])
        .arg(&target)
        .current_dir(root.join("zctor-durable/tests/bank/sqlx-report")));
    target.join("debug").join(name)
}
