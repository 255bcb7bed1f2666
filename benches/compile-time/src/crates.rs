//! Times zctor's own crates in a clean release build of a small durable service, for this checkout
//! and another one. Both use one target directory, so third-party crates are built once.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::process::Command;

use crate::package;
use crate::programs::{DURABLE, Shape, Types};

const ACTORS: usize = 2;
const MESSAGES: usize = 10;

/// Runs the compiler, and appends its package and user time to a file. Cargo's jobserver has the
/// low file descriptors.
const WRAPPER: &str = r#"#!/usr/bin/env bash
LC_ALL=C TIMEFORMAT="$CARGO_PKG_NAME %U"
{ time "$@" 2>&99; } 99>&2 2>>"$0.times"
"#;

/// Seconds of user time by package.
type Times = BTreeMap<String, f64>;

/// Prints the least time of each crate in all rounds.
pub fn run(other: &Path, folder: &Path, rounds: usize) -> Result<(), String> {
    let checkouts = [package::this_checkout()?, package::checkout(other)?];
    let mut least = [Times::new(), Times::new()];
    for round in 1..=rounds {
        for (checkout, least) in checkouts.iter().zip(&mut least) {
            eprintln!("{}: round {round} of {rounds}", checkout.display());
            for (name, seconds) in build(checkout, folder)? {
                let least = least.entry(name).or_insert(seconds);
                *least = least.min(seconds);
            }
        }
    }
    print(&least);
    Ok(())
}

fn is_library(package: &str) -> bool {
    package.starts_with("zctor")
}

/// Builds the service and zctor's crates anew.
fn build(checkout: &Path, folder: &Path) -> Result<Times, String> {
    let wrapper = folder.join("timed");
    let log = folder.join("timed.times");
    package::write_manifest(DURABLE.dependencies, folder, checkout)?;
    package::lock_versions(folder)?;
    package::write(
        &folder.join("src/main.rs"),
        &(DURABLE.source)(Shape::plain(ACTORS, MESSAGES, Types::Standard)),
    )?;
    package::write(&wrapper, WRAPPER)?;
    package::write(&log, "")?;
    let run = |command: &mut Command| package::run(command, folder, &folder.join("target"));
    run(Command::new("chmod").arg("+x").arg(&wrapper))?;
    // Leaves only the service's packages in the lock file.
    run(Command::new("cargo").args(["update", "-q", "--workspace"]))?;
    let lock = package::read(&folder.join("Cargo.lock"))?;
    let names = lock
        .lines()
        .filter_map(|line| line.strip_prefix("name = \"")?.strip_suffix('"'));
    let ours: Vec<&str> = names
        .filter(|name| is_library(name))
        .chain(["program"])
        .collect();
    let packages = ours.iter().flat_map(|name| ["-p", name]);
    run(Command::new("cargo")
        .args(["clean", "-q", "--release"])
        .args(packages))?;
    run(Command::new("cargo")
        .args(["build", "-q", "--release"])
        .env("RUSTC_WRAPPER", &wrapper))?;
    let mut times = Times::new();
    for line in package::read(&log)?.lines() {
        if let Some((name, seconds)) = line.split_once(' ')
            && ours.contains(&name)
        {
            let seconds: f64 = seconds
                .parse()
                .map_err(|_| format!("`time` says `{line}`"))?;
            *times.entry(name.to_owned()).or_default() += seconds;
        }
    }
    Ok(times)
}

fn print(times: &[Times; 2]) {
    let row = |title: &str, includes: &dyn Fn(&str) -> bool| {
        let [this, other] = times.each_ref().map(|times| {
            let included = times.iter().filter(|(name, _)| includes(name));
            included.fold(0.0, |sum, (_, seconds)| sum + seconds)
        });
        println!(
            "| {title:20} | {this:7.2} | {other:7.2} | {:5.2} |",
            this / other
        );
    };
    println!("{ACTORS} durable actors of {MESSAGES} messages; seconds of user time\n");
    println!("| crate                |    this |   other | ratio |");
    println!("|----------------------|--------:|--------:|------:|");
    for name in BTreeSet::from_iter(times.iter().flat_map(Times::keys)) {
        row(name, &|it| it == name);
    }
    row("all of zctor", &is_library);
    row("with the program", &|_| true);
}
