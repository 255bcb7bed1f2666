//! Writes the package of a program, and runs commands in it.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

pub fn this_checkout() -> Result<PathBuf, String> {
    checkout(&Path::new(env!("CARGO_MANIFEST_DIR")).join("../.."))
}

/// Returns the absolute path of a checkout of zctor.
pub fn checkout(path: &Path) -> Result<PathBuf, String> {
    if !path.join("zctor-runtime").is_dir() {
        return Err(format!("{} is not a checkout of zctor", path.display()));
    }
    path.canonicalize()
        .map_err(|error| format!("{}: {error}", path.display()))
}

/// Writes the manifest of a program. `ZCTOR` in its dependencies stands for `checkout`.
pub fn write_manifest(dependencies: &str, folder: &Path, checkout: &Path) -> Result<(), String> {
    let dependencies = dependencies.replace("ZCTOR", &checkout.display().to_string());
    let manifest = format!(
        "[package]\nname = \"program\"\nversion = \"0.0.0\"\nedition = \"2024\"\n\n[workspace]\n\n\
         [dependencies]\n{dependencies}\n"
    );
    write(&folder.join("Cargo.toml"), &manifest)
}

/// Gives the package the workspace's versions of other crates, so that their releases change no figure.
pub fn lock_versions(folder: &Path) -> Result<(), String> {
    let lock = read(&this_checkout()?.join("Cargo.lock"))?;
    write(&folder.join("Cargo.lock"), &lock)
}

pub fn write(path: &Path, text: &str) -> Result<(), String> {
    let made = path.parent().map_or(Ok(()), fs::create_dir_all);
    let written = made.and_then(|()| fs::write(path, text));
    written.map_err(|error| format!("{}: {error}", path.display()))
}

pub fn read(path: &Path) -> Result<String, String> {
    fs::read_to_string(path).map_err(|error| format!("{}: {error}", path.display()))
}

/// Runs a command in the package, with `target` for cargo's output. Returns its standard error.
pub fn run(command: &mut Command, folder: &Path, target: &Path) -> Result<String, String> {
    command
        .current_dir(folder)
        .env("CARGO_INCREMENTAL", "0")
        .env("CARGO_TARGET_DIR", target);
    let output = command
        .output()
        .map_err(|error| format!("{command:?}: {error}"))?;
    let text = String::from_utf8_lossy(&output.stderr).into_owned();
    if output.status.success() {
        Ok(text)
    } else {
        Err(format!("{command:?}:\n{text}"))
    }
}
