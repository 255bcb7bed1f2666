//! Measures the time to compile a program with many actors, for zctor, kameo and ractor. Generates
//! the programs, and builds them with `cargo`.
//!
//! ```sh
//! cargo run --release --manifest-path benches/compile-time/Cargo.toml
//! ```
//!
//! Measures the compiler's processor time, which does not depend on the number of cores, and the
//! elapsed time:
//!
//! - *library*: a clean build of the library with its dependencies;
//! - *program*: a build of the program alone, with `check`, the profile `dev` and the profile
//!   `release`. The fastest of several rounds counts;
//! - *save*: an incremental `check` of the program, after an edit in the body of one handler.
//!
//! With `--unit instructions` it counts the instructions of `rustc` for the program instead.
//!
//! The mode [`small`] measures the release build and the size of a counter.
//!
//! Two modes build no rivals: [`counts`] checks the lines of LLVM IR for each further actor, and
//! [`crates`] compares the time to build zctor's own crates with another checkout.

#![forbid(unsafe_code)]

mod counts;
mod crates;
mod measure;
mod package;
mod programs;
mod small;

use std::path::PathBuf;
use std::process::ExitCode;

use measure::{Cost, Unit, Work};
use programs::{Handlers, PROGRAMS, Shape, Types};

const USAGE: &str = "\
usage: compile-time [--actors n] [--messages n] [--types kind] [--handlers kind]
                    [--unit unit] [--rounds n] [--only rows] [--folder path]
       compile-time small [--folder path]
       compile-time counts [--folder path]
       compile-time crates checkout [--rounds n] [--folder path]

  small            measures the release build and the size of a counter, and each further actor
  counts           checks the lines of LLVM IR for each further actor; uses CARGO_TARGET_DIR
  crates           times zctor's crates in a release build, here and in another checkout
  --actors n       actors of a program (50)
  --messages n     messages of an actor, half of them asks (10)
  --types kind     the fields of messages: own for structs, or standard for u64 and String (own)
  --handlers kind  plain for fn(&mut self), or async for async fn(&self) (plain)
  --unit unit      seconds, or instructions, which needs valgrind and has no row library (seconds)
  --rounds n       rounds of builds, of which the least counts (3)
  --only rows      some of library, check, save, dev and release, with commas (all)
  --folder path    where the programs are made and built (in the folder for temporary files)";

/// A row of the table: its word for `--only`, its title, and the build of the program, if any.
type Row = (&'static str, &'static str, Option<Work>);

const ROWS: [Row; 5] = [
    ("library", "library, clean", None),
    ("check", "program, check", Some(Work::Check)),
    ("save", "program, save", Some(Work::Save)),
    ("dev", "program, dev", Some(Work::Debug)),
    ("release", "program, release", Some(Work::Release)),
];

enum Mode {
    Rivals,
    Small,
    Counts,
    Crates(PathBuf),
}

struct Options {
    mode: Mode,
    rows: Vec<Row>,
    shape: Shape,
    unit: Unit,
    rounds: usize,
    folder: PathBuf,
}

fn options() -> Result<Options, String> {
    let mut arguments = std::env::args().skip(1).peekable();
    let mode = match arguments.next_if(|word| !word.starts_with('-')).as_deref() {
        None => Mode::Rivals,
        Some("small") => Mode::Small,
        Some("counts") => Mode::Counts,
        Some("crates") => match arguments.next() {
            Some(other) => Mode::Crates(other.into()),
            None => return Err(format!("`crates` needs the path of a checkout\n{USAGE}")),
        },
        Some(word) => return Err(format!("`{word}` is unknown\n{USAGE}")),
    };
    let mut options = Options {
        mode,
        rows: ROWS.to_vec(),
        shape: Shape::plain(50, 10, Types::Own),
        unit: Unit::Seconds,
        rounds: 3,
        folder: std::env::temp_dir().join("zctor-compile-time"),
    };
    while let Some(argument) = arguments.next() {
        let value = arguments.next();
        let value = value.ok_or_else(|| format!("`{argument}` needs a value\n{USAGE}"))?;
        let number = || match value.parse() {
            Ok(0) | Err(_) => Err(format!("`{value}` is no number above 0\n{USAGE}")),
            Ok(number) => Ok(number),
        };
        match argument.as_str() {
            "--actors" | "--messages" | "--types" | "--handlers" | "--unit" | "--only"
                if !matches!(options.mode, Mode::Rivals) =>
            {
                return Err(format!("`{argument}` does not apply to this mode\n{USAGE}"));
            }
            "--actors" => options.shape.actors = number()?,
            "--messages" => options.shape.messages = number()?,
            "--rounds" => options.rounds = number()?,
            "--types" => {
                options.shape.types = match value.as_str() {
                    "own" => Types::Own,
                    "standard" => Types::Standard,
                    _ => return Err(format!("`{value}` is no kind of types\n{USAGE}")),
                }
            }
            "--handlers" => {
                options.shape.handlers = match value.as_str() {
                    "plain" => Handlers::Plain,
                    "async" => Handlers::Async,
                    _ => return Err(format!("`{value}` is no kind of handlers\n{USAGE}")),
                }
            }
            "--unit" => {
                options.unit = match value.as_str() {
                    "seconds" => Unit::Seconds,
                    "instructions" => Unit::Instructions,
                    _ => return Err(format!("`{value}` is no unit\n{USAGE}")),
                }
            }
            "--only" => {
                let rows = value.split(',').map(|name| {
                    let row = ROWS.into_iter().find(|(word, ..)| *word == name);
                    row.ok_or_else(|| format!("`{name}` is no row\n{USAGE}"))
                });
                options.rows = rows.collect::<Result<_, _>>()?;
                // The row of the library deletes the builds that the others have prepared.
                options.rows.sort_by_key(|(.., work)| work.is_some());
            }
            "--folder" => {
                options.folder =
                    std::path::absolute(value).map_err(|error| format!("--folder: {error}"))?
            }
            _ => return Err(format!("`{argument}` is unknown\n{USAGE}")),
        }
    }
    if options.unit == Unit::Instructions {
        options.rows.retain(|(.., work)| work.is_some());
        if options.rows.is_empty() {
            return Err(format!("the library is measured only in seconds\n{USAGE}"));
        }
    }
    Ok(options)
}

/// Returns false if a count exceeds its limit.
fn run() -> Result<bool, String> {
    let options = options()?;
    match &options.mode {
        Mode::Rivals => beside_rivals(&options).map(|()| true),
        Mode::Small => small::run(&options.folder.join("small")).map(|()| true),
        Mode::Counts => counts::run(&options.folder.join("counts")),
        Mode::Crates(other) => {
            crates::run(other, &options.folder.join("crates"), options.rounds).map(|()| true)
        }
    }
}

/// Prints the table.
fn beside_rivals(options: &Options) -> Result<(), String> {
    let mut costs: Vec<Vec<Cost>> = Vec::new();
    for program in PROGRAMS {
        let folder = options.folder.join(program.name);
        measure::write(program, &folder, options.shape)?;
        eprintln!("{}: the library and what it needs", program.name);
        let mut column = vec![Cost::MOST; options.rows.len()];
        for (cost, (.., work)) in column.iter_mut().zip(&options.rows) {
            match work {
                None => *cost = measure::library(&folder)?,
                Some(work) => measure::prepare(&folder, *work)?,
            }
        }
        costs.push(column);
    }
    for round in 1..=options.rounds {
        for (program, costs) in PROGRAMS.iter().zip(&mut costs) {
            eprintln!("{}: round {round} of {}", program.name, options.rounds);
            let folder = options.folder.join(program.name);
            for (cost, (.., work)) in costs.iter_mut().zip(&options.rows) {
                if let Some(work) = work {
                    *cost = cost.least(measure::program(&folder, *work, options.unit)?);
                }
            }
        }
    }
    let types = match options.shape.types {
        Types::Standard => "standard",
        Types::Own => "own",
    };
    let handlers = match options.shape.handlers {
        Handlers::Plain => "fn(&mut self)",
        Handlers::Async => "async fn(&self)",
    };
    let unit = match options.unit {
        Unit::Seconds => "seconds of the processor (on the clock)",
        Unit::Instructions => "billions of instructions of rustc",
    };
    println!(
        "{} actors of {} messages with {types} types and `{handlers}`; {unit}\n",
        options.shape.actors, options.shape.messages
    );
    let head: String = PROGRAMS
        .iter()
        .map(|program| format!(" {:>16} |", program.name))
        .collect();
    println!("| build                |{head}");
    println!(
        "|----------------------|{}",
        "-----------------:|".repeat(PROGRAMS.len())
    );
    for (row, (_, name, _)) in options.rows.iter().enumerate() {
        let cells: String = costs
            .iter()
            .map(|costs| format!(" {:>16} |", costs[row].to_string()))
            .collect();
        println!("| {name:20} |{cells}");
    }
    Ok(())
}

fn main() -> ExitCode {
    match run() {
        Ok(true) => ExitCode::SUCCESS,
        Ok(false) => ExitCode::FAILURE,
        Err(text) => {
            eprintln!("{text}");
            ExitCode::from(2)
        }
    }
}
