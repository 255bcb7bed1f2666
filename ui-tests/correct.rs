//! Builds and runs the programs in `pass/`, each as a crate of its own, in editions 2021 and 2024.
//!
//! One call of cargo builds them in parallel. trybuild would build each twice, one after the other.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

const HERE: &str = env!("CARGO_MANIFEST_DIR");

pub(crate) fn build_and_run() {
    let workspace = Path::new(env!("CARGO_TARGET_TMPDIR")).join("pass");
    let mut names = Vec::new();
    for edition in ["2021", "2024"] {
        let programs = [programs_in("pass"), programs_in(&format!("pass/{edition}"))].concat();
        names.extend(write_package(&workspace, edition, &programs));
    }

    let manifest = r#"
workspace = { members = ["2021", "2024"], resolver = "3" }
profile.dev = { debug = false, incremental = false }
"#;
    fs::write(workspace.join("Cargo.toml"), manifest).unwrap();
    let lock = Path::new(HERE).join("../Cargo.lock");
    fs::copy(lock, workspace.join("Cargo.lock")).unwrap();
    let build = ["build", "--offline", "--keep-going", "--target-dir=target"];
    run(Command::new(env!("CARGO"))
        .args(build)
        // `.ci/run` sets the flags of trybuild, which allow dead code.
        .env_remove("CARGO_ENCODED_RUSTFLAGS")
        .current_dir(&workspace));
    for name in names {
        run(&mut Command::new(workspace.join("target/debug").join(name)));
    }
}

fn programs_in(folder: &str) -> Vec<PathBuf> {
    let programs: Vec<PathBuf> = fs::read_dir(Path::new(HERE).join(folder))
        .unwrap()
        .map(|entry| entry.unwrap().path())
        .filter(|path| path.extension().is_some_and(|it| it == "rs"))
        .collect();
    assert!(!programs.is_empty());
    programs
}

/// Returns the names of the package's executables.
fn write_package(workspace: &Path, edition: &str, programs: &[PathBuf]) -> Vec<String> {
    let root = Path::new(HERE).parent().unwrap();
    let mut manifest = format!(
        r#"
package = {{ name = "pass-{edition}", edition = "{edition}" }}
dependencies.zctor = {{ path = {root:?}, features = ["test"] }}
lints.rust.dead_code = "allow"
"#
    );
    let mut names = Vec::new();
    for path in programs {
        let name = format!("{}_{edition}", path.file_stem().unwrap().display());
        manifest += &format!("[[bin]]\nname = {name:?}\npath = {path:?}\n");
        names.push(name);
    }
    let package = workspace.join(edition);
    fs::create_dir_all(&package).unwrap();
    fs::write(package.join("Cargo.toml"), manifest).unwrap();
    names
}

fn run(command: &mut Command) {
    let output = command.output().unwrap();
    let stderr = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{command:?} failed:\n{stderr}");
}
