//! Builds and runs the programs in `pass/`, each as a crate of its own.
//!
//! One call of cargo builds them in parallel. trybuild would build each twice, one after the other.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

const HERE: &str = env!("CARGO_MANIFEST_DIR");

pub(crate) fn build_and_run() {
    let programs: Vec<PathBuf> = fs::read_dir(Path::new(HERE).join("pass"))
        .unwrap()
        .map(|entry| entry.unwrap().path())
        .filter(|path| path.extension().is_some_and(|it| it == "rs"))
        .collect();
    assert!(!programs.is_empty());

    let package = Path::new(env!("CARGO_TARGET_TMPDIR")).join("pass");
    write_package(&package, &programs);
    let build = ["build", "--offline", "--keep-going", "--target-dir=target"];
    run(Command::new(env!("CARGO"))
        .args(build)
        // `.ci/run` sets the flags of trybuild, which allow dead code.
        .env_remove("CARGO_ENCODED_RUSTFLAGS")
        .current_dir(&package));
    let built = package.join("target/debug");
    for program in &programs {
        run(&mut Command::new(built.join(program.file_stem().unwrap())));
    }
}

fn write_package(package: &Path, programs: &[PathBuf]) {
    let root = Path::new(HERE).parent().unwrap();
    let mut manifest = format!(
        r#"
package = {{ name = "pass", edition = "2024" }}
workspace = {{}}
dependencies.zctor = {{ path = {root:?}, features = ["test"] }}
lints.rust.dead_code = "allow"
profile.dev = {{ debug = false, incremental = false }}
"#
    );
    for path in programs {
        let name = path.file_stem().unwrap();
        manifest += &format!("[[bin]]\nname = {name:?}\npath = {path:?}\n");
    }
    fs::create_dir_all(package).unwrap();
    fs::write(package.join("Cargo.toml"), manifest).unwrap();
    fs::copy(root.join("Cargo.lock"), package.join("Cargo.lock")).unwrap();
}

fn run(command: &mut Command) {
    let output = command.output().unwrap();
    let stderr = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{command:?} failed:\n{stderr}");
}
