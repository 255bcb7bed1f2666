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
//!   `release`. The fastest of several rounds counts.

#![forbid(unsafe_code)]

mod measure;
mod programs;

use std::path::PathBuf;
use std::process::ExitCode;

use measure::{Cost, Work};
use programs::PROGRAMS;

const USAGE: &str = "\
usage: compile-time [--actors n] [--messages n] [--rounds n] [--only row] [--folder path]

  --actors n     actors of a program (50)
  --messages n   messages of an actor, half of them asks (10)
  --rounds n     rounds of builds, of which the least counts (3)
  --only row     one row: library, check, dev or release (all)
  --folder path  where the programs are made and built (in the folder for temporary files)";

/// A row of the table: its word for `--only`, its title, and the build of the program, if any.
type Row = (&'static str, &'static str, Option<Work>);

const ROWS: [Row; 4] = [
    ("library", "library, clean", None),
    ("check", "program, check", Some(Work::Check)),
    ("dev", "program, dev", Some(Work::Debug)),
    ("release", "program, release", Some(Work::Release)),
];

struct Options {
    rows: Vec<Row>,
    actors: usize,
    messages: usize,
    rounds: usize,
    folder: PathBuf,
}

fn options() -> Result<Options, String> {
    let mut options = Options {
        rows: ROWS.to_vec(),
        actors: 50,
        messages: 10,
        rounds: 3,
        folder: std::env::temp_dir().join("zctor-compile-time"),
    };
    let mut arguments = std::env::args().skip(1);
    while let Some(argument) = arguments.next() {
        let value = arguments.next();
        let value = value.ok_or_else(|| format!("`{argument}` needs a value\n{USAGE}"))?;
        let number = || match value.parse() {
            Ok(0) | Err(_) => Err(format!("`{value}` is no number above 0\n{USAGE}")),
            Ok(number) => Ok(number),
        };
        match argument.as_str() {
            "--actors" => options.actors = number()?,
            "--messages" => options.messages = number()?,
            "--rounds" => options.rounds = number()?,
            "--only" => {
                let row = ROWS.into_iter().find(|(word, ..)| *word == value);
                options.rows = vec![row.ok_or_else(|| format!("`{value}` is no row\n{USAGE}"))?];
            }
            "--folder" => options.folder = PathBuf::from(value),
            _ => return Err(format!("`{argument}` is unknown\n{USAGE}")),
        }
    }
    Ok(options)
}

fn run() -> Result<bool, String> {
    let options = options()?;
    let mut costs: Vec<Vec<Cost>> = Vec::new();
    for program in PROGRAMS {
        let folder = options.folder.join(program.name);
        measure::write(program, &folder, options.actors, options.messages)?;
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
                    *cost = cost.least(measure::program(&folder, *work)?);
                }
            }
        }
    }
    println!(
        "{} actors of {} messages; seconds of the processor (on the clock)\n",
        options.actors, options.messages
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
    println!();
    let mut kept = true;
    for (row, (_, name, work)) in options.rows.iter().enumerate() {
        let most = if work.is_none() { 0.5 } else { 1.0 };
        for (program, rival) in PROGRAMS.iter().zip(&costs).skip(1) {
            let ratio = costs[0][row].processor / rival[row].processor;
            let word = if ratio < most { "ok    " } else { "MISSED" };
            kept &= ratio < most;
            println!(
                "{word} {name}: {ratio:.2} of {}, wanted: below {most}",
                program.name
            );
        }
    }
    Ok(kept)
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
