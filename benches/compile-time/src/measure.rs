//! Builds the programs, and measures the time.

use std::fmt;
use std::fs;
use std::path::Path;
use std::process::Command;

use crate::package;
use crate::programs::Program;

#[derive(Clone, Copy)]
pub struct Cost {
    /// The processor time of all processes, in seconds.
    pub processor: f64,
    /// The elapsed time, in seconds.
    clock: f64,
}

impl Cost {
    pub const MOST: Cost = Cost {
        processor: f64::INFINITY,
        clock: f64::INFINITY,
    };

    pub fn least(self, other: Cost) -> Cost {
        Cost {
            processor: self.processor.min(other.processor),
            clock: self.clock.min(other.clock),
        }
    }
}

impl fmt::Display for Cost {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:.2} ({:.2})", self.processor, self.clock)
    }
}

#[derive(Clone, Copy)]
pub enum Work {
    Check,
    Debug,
    Release,
}

impl Work {
    fn arguments(self) -> &'static str {
        match self {
            Work::Check => "check",
            Work::Debug => "build",
            Work::Release => "build --release",
        }
    }
}

/// Writes a package that contains the program.
pub fn write(
    program: &Program,
    folder: &Path,
    actors: usize,
    messages: usize,
) -> Result<(), String> {
    package::write_manifest(program, folder, &package::this_checkout()?)?;
    // The library is built first, with an empty program.
    package::write(&folder.join("src/lib.rs"), "")?;
    package::write(
        &folder.join("kept/program.rs"),
        &(program.source)(actors, messages),
    )
}

/// Measures a clean build of the library, with the profile `dev`.
pub fn library(folder: &Path) -> Result<Cost, String> {
    // Download the dependencies before the measurement.
    cargo(folder, "fetch -q")?;
    fs::write(folder.join("src/lib.rs"), "").map_err(|error| error.to_string())?;
    cargo(folder, "clean -q")?;
    cargo(folder, "build -q")
}

/// Builds the library for `work`, while the program is still empty.
pub fn prepare(folder: &Path, work: Work) -> Result<(), String> {
    cargo(folder, &format!("{} -q", work.arguments())).map(drop)
}

/// Measures a build of the program. The library is already built.
pub fn program(folder: &Path, work: Work) -> Result<Cost, String> {
    let source = folder.join("src/lib.rs");
    // Writes the file each time, so that cargo rebuilds it.
    let text = fs::read(folder.join("kept/program.rs")).and_then(|text| fs::write(&source, text));
    text.map_err(|error| format!("{}: {error}", source.display()))?;
    cargo(folder, &format!("{} -q", work.arguments()))
}

fn cargo(folder: &Path, arguments: &str) -> Result<Cost, String> {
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
            clock,
        }),
        _ => Err(format!("`time` says `{last}`")),
    }
}
