//! Builds a later release of `tickets`, whose states and messages have new fields. Each order sets one of
//! them, and the others keep their defaults.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs};

use serde_json::Value;
use zctor_rig::{Folder, run};

use super::TICKETS;

/// A file, a text in it, and what the release inserts after that text.
const INSERTIONS: [(&str, &str, &str); 10] = [
    // Nested in a state, and in the command that has the idempotency key.
    (
        "order.rs",
        "pub struct Cart {",
        "#[serde(default)] pub is_gift: bool,",
    ),
    ("order.rs", "  Cart {", "is_gift: _,"),
    (
        "order.rs",
        "pub struct OrderState {",
        "#[serde(default)] reference: u64,",
    ),
    (
        "order.rs",
        "= (cart, now(ctx));",
        "self.reference = 1000 + *ctx.key();",
    ),
    // A stored ask.
    (
        "event.rs",
        "Hold { seats: u32",
        ", #[default] block: String",
    ),
    (
        "event.rs",
        "fn hold(&mut self, seats: u32",
        ", _block: String",
    ),
    ("order.rs", ".hold(cart.seats", ", String::new()"),
    // A job.
    ("workers.rs", "Charge {", "#[default] tip_cents: u64,"),
    (
        "workers.rs",
        "fn charge(\n        &self,",
        "_tip_cents: u64,",
    ),
    ("order.rs", ".charge(", "0, "),
];

/// The crates that the example imports.
const LIBRARIES: [&str; 10] = [
    "axum",
    "clap",
    "futures_util",
    "jiff",
    "serde",
    "serde_json",
    "tokio",
    "zctor",
    "zctor_durable",
    "zctor_inspector",
];

/// Returns the program, which is in `folder`. It runs rustc itself, because a separate package would
/// compile zctor again.
pub fn build(folder: &Folder) -> PathBuf {
    let example = Path::new(env!("CARGO_MANIFEST_DIR")).join("examples/tickets");
    for file in fs::read_dir(example).unwrap().map(Result::unwrap) {
        fs::copy(file.path(), folder.path().join(file.file_name())).unwrap();
    }
    for (file, anchor, insertion) in INSERTIONS {
        let source = folder.read(file);
        assert_eq!(source.matches(anchor).count(), 1, "{anchor:?} in {file}");
        folder.write(
            file,
            &source.replace(anchor, &format!("{anchor}{insertion}")),
        );
    }
    let program = folder.path().join("tickets");
    let mut rustc = Command::new(env::var_os("RUSTC").unwrap_or("rustc".into()));
    rustc.args([
        "--edition=2024",
        "--crate-name=tickets",
        "-Cstrip=debuginfo",
        "-Cembed-bitcode=no",
    ]);
    rustc.args((!cfg!(debug_assertions)).then_some("-O"));
    rustc.arg(folder.path().join("main.rs"));
    add_libraries(&mut rustc);
    run(rustc.arg("-o").arg(&program));
    program
}

fn add_libraries(rustc: &mut Command) {
    for line in TICKETS.artifacts().lines() {
        let artifact: Value = serde_json::from_str(line).unwrap();
        let name = artifact["target"]["name"].as_str().unwrap_or_default();
        let file = artifact["filenames"][0].as_str().unwrap_or_default();
        if LIBRARIES.contains(&name) && file.ends_with(".rlib") {
            rustc.arg(format!("--extern={name}={file}"));
        }
        // Each library has its own folder.
        for file in artifact["filenames"].as_array().into_iter().flatten() {
            let folder = Path::new(file.as_str().unwrap()).parent().unwrap();
            rustc.arg(format!("-Ldependency={}", folder.display()));
        }
    }
}
