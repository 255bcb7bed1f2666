//! Builds the programs, and measures the time or the instructions of the compiler.

use std::fmt;
use std::fs;
use std::path::Path;
use std::process::Command;

use crate::package;
use crate::programs::{self, Program, Shape};

/// Runs the compiler of the program, under cachegrind if `COUNTS` names a folder for the results.
const WRAPPER: &str = r#"#!/usr/bin/env bash
[ -n "${COUNTS:-}" ] && [ "${CARGO_PKG_NAME:-}" = program ] || exec "$@"
exec valgrind -q --tool=cachegrind --cache-sim=no --trace-children=yes --cachegrind-out-file="$COUNTS/%p" "$@"
"#;

#[derive(Clone, Copy, PartialEq)]
pub enum Unit {
    Seconds,
    /// Billions of instructions of `rustc`, which do not depend on the machine's load.
    Instructions,
}

#[derive(Clone, Copy)]
pub struct Cost {
    /// The processor time of all processes in seconds, or the billions of instructions.
    pub processor: f64,
    /// The elapsed time, in seconds. A count of instructions has none.
    clock: Option<f64>,
}

impl Cost {
    pub const MOST: Cost = Cost {
        processor: f64::INFINITY,
        clock: None,
    };

    pub fn least(self, other: Cost) -> Cost {
        Cost {
            processor: self.processor.min(other.processor),
            clock: self.clock.into_iter().chain(other.clock).reduce(f64::min),
        }
    }
}

impl fmt::Display for Cost {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:.2}", self.processor)?;
        self.clock
            .map_or(Ok(()), |clock| write!(f, " ({clock:.2})"))
    }
}

#[derive(Clone, Copy)]
pub enum Work {
    Check,
    /// An incremental check after an edit of one handler, as an editor runs it on a save.
    Save,
    Debug,
    Release,
}

impl Work {
    fn arguments(self) -> &'static str {
        match self {
            Work::Check => "check -q",
            // `CARGO_INCREMENTAL=1` would also compile zctor again, because it is a path dependency.
            Work::Save => "rustc -q --profile check -- -Cincremental=target/saves",
            Work::Debug => "build -q",
            Work::Release => "build -q --release",
        }
    }
}

/// Writes a package that contains the program.
pub fn write(program: &Program, folder: &Path, shape: Shape) -> Result<(), String> {
    package::write_manifest(program.dependencies, folder, &package::this_checkout()?)?;
    // The library is built first, with an empty program.
    package::write(&folder.join("src/lib.rs"), "")?;
    package::write(&folder.join("kept/program.rs"), &(program.source)(shape))
}

/// Measures a clean build of the library, with the profile `dev`.
pub fn library(folder: &Path) -> Result<Cost, String> {
    // Download the dependencies before the measurement.
    cargo(folder, "fetch -q")?;
    fs::write(folder.join("src/lib.rs"), "").map_err(|error| error.to_string())?;
    cargo(folder, "clean -q")?;
    cargo(folder, "build -q")
}

/// Builds for `work` without a measurement. While the program is empty, that builds the library.
pub fn prepare(folder: &Path, work: Work) -> Result<(), String> {
    cargo(folder, work.arguments()).map(drop)
}

/// Measures a build of the program. The library is already built.
pub fn program(folder: &Path, work: Work, unit: Unit) -> Result<Cost, String> {
    let (source, text) = (
        folder.join("src/lib.rs"),
        package::read(&folder.join("kept/program.rs"))?,
    );
    // Writes the file each time, so that cargo rebuilds it.
    package::write(&source, &text)?;
    if let Work::Save = work {
        match unit {
            Unit::Seconds => prepare(folder, work)?,
            // The wrapper is a part of the crate's identity, so the cache is valid only with it.
            Unit::Instructions => wrapped(folder, work, Path::new(""))?,
        }
        package::write(&source, &programs::edited(&text))?;
    }
    match unit {
        Unit::Seconds => cargo(folder, work.arguments()),
        Unit::Instructions => instructions(folder, work),
    }
}

/// Builds the program with [`WRAPPER`], which counts unless `counts` is empty.
fn wrapped(folder: &Path, work: Work, counts: &Path) -> Result<(), String> {
    let wrapper = folder.join("counted");
    let run =
        |command: &mut Command| package::run(command, folder, &folder.join("target")).map(drop);
    package::write(&wrapper, WRAPPER)?;
    run(Command::new("chmod").arg("+x").arg(&wrapper))?;
    run(Command::new("cargo")
        .args(work.arguments().split(' '))
        .env("RUSTC_WORKSPACE_WRAPPER", &wrapper)
        .env("COUNTS", counts))
}

fn instructions(folder: &Path, work: Work) -> Result<Cost, String> {
    let counts = folder.join("instructions");
    let failed = |error| format!("{}: {error}", counts.display());
    if counts.exists() {
        fs::remove_dir_all(&counts).map_err(failed)?;
    }
    fs::create_dir(&counts).map_err(failed)?;
    wrapped(folder, work, &counts)?;
    let mut sum = 0;
    for file in fs::read_dir(&counts).map_err(failed)? {
        let path = file.map_err(failed)?.path();
        let text = package::read(&path)?;
        let summary = text
            .lines()
            .rev()
            .find_map(|line| line.strip_prefix("summary: "));
        let count: Option<u64> = summary.and_then(|count| count.trim().parse().ok());
        sum += count.ok_or_else(|| format!("{} has no summary", path.display()))?;
    }
    if sum == 0 {
        return Err(format!("cachegrind wrote nothing to {}", counts.display()));
    }
    Ok(Cost {
        processor: sum as f64 / 1e9,
        clock: None,
    })
}

/// Runs cargo in the package, and measures its time.
pub fn cargo(folder: &Path, arguments: &str) -> Result<Cost, String> {
    let script = format!("TIMEFORMAT='%R %U %S'; time cargo {arguments}");
    let text = package::run(
        Command::new("bash").args(["-c", &script]),
        folder,
        &folder.join("target"),
    )?;
    let last = text.lines().last().unwrap_or_default();
    let figures: Vec<f64> = last
        .split(' ')
        .filter_map(|figure| figure.parse().ok())
        .collect();
    match figures[..] {
        [clock, user, system] => Ok(Cost {
            processor: user + system,
            clock: Some(clock),
        }),
        _ => Err(format!("`time` says `{last}`")),
    }
}
