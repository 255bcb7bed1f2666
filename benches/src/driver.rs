//! Runs each measurement in a process of its own, with the libraries in turn.

use std::io::{self, Write};
use std::path::PathBuf;
use std::process::{Command, ExitCode, Stdio};

use crate::arguments::{Measure, Plan};
use crate::rows::{Figures, Row};
use crate::work::{Trial, Unit};
use crate::{machine, table, valgrind};

/// The column of the first library in another build of this program, which `OTHER_BUILD` names.
const OTHER_BUILD: &str = "other build";

pub fn run(plan: &Plan) -> ExitCode {
    match print_tables(plan) {
        Ok(()) => ExitCode::SUCCESS,
        Err(text) => {
            eprintln!("\n{text}");
            ExitCode::FAILURE
        }
    }
}

fn print_tables(plan: &Plan) -> Result<(), String> {
    if plan.rows.iter().any(|row| row.unit.is_memory()) {
        build_heap()
            .map_err(|text| format!("the program that counts memory was not built: {text}"))?;
    }
    println!("{}", machine::describe());
    for &workers in &plan.workers {
        let all = plan.rows.iter().map(|row| measure(plan, row, workers));
        let all = all.collect::<Result<Vec<_>, _>>()?;
        eprintln!();
        table::print(&all, plan, workers);
    }
    Ok(())
}

/// Builds the program that measures memory, since `cargo run` builds only this one.
fn build_heap() -> Result<(), String> {
    let cargo = std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into());
    let manifest = concat!(env!("CARGO_MANIFEST_DIR"), "/Cargo.toml");
    let mut command = Command::new(cargo);
    let program = std::env::current_exe().map_err(|error| error.to_string())?;
    let folder = program
        .parent()
        .and_then(|folder| folder.parent().zip(folder.file_name()));
    let (target, profile) = folder.ok_or("this program is not in a target folder")?;
    command.args(["build", "--bin", "heap", "--manifest-path", manifest]);
    command.arg("--target-dir").arg(target);
    if profile != "debug" {
        command.arg("--profile").arg(profile);
    }
    if !cfg!(feature = "rivals") {
        command.arg("--no-default-features");
    }
    match command.status() {
        Ok(status) if status.success() => Ok(()),
        Ok(status) => Err(format!("cargo ended with {status}")),
        Err(error) => Err(error.to_string()),
    }
}

fn measure(plan: &Plan, row: &'static Row, workers: usize) -> Result<Figures, String> {
    let trial = plan.trial(row, workers);
    let this_build = std::env::current_exe().map_err(|error| error.to_string())?;
    let other_build = std::env::var_os("OTHER_BUILD").map(PathBuf::from);
    let names = plan.libraries.iter().map(|library| library.name);
    let names = names.chain(other_build.as_ref().map(|_| OTHER_BUILD));
    let mut of: Vec<_> = names.map(|name| (name, Vec::new())).collect();
    for round in 1..=plan.rounds {
        for (name, figures) in &mut of {
            let (program, library) = match &other_build {
                Some(program) if *name == OTHER_BUILD => (program, plan.libraries[0].name),
                _ => (&this_build, *name),
            };
            eprint!(
                "\r{:<14} round {round} of {}, {name:<11}",
                row.name, plan.rounds
            );
            let _ = io::stderr().flush();
            let command = |times| command(program.clone(), library, row, &Trial { times, ..trial });
            let once = || alone(command(trial.times));
            let figure = match (plan.measure, &plan.cache_line) {
                (Measure::Count(event), _) => valgrind::per_repetition(event, trial.times, command),
                (_, Some(wanted)) if !row.unit.is_memory() => {
                    machine::while_cache_line(wanted, once)
                }
                _ => once(),
            };
            figures.extend(figure.map_err(|text| format!("{} of {name}: {text}", row.name))?);
        }
    }
    Ok(Figures { row, of })
}

/// Returns the command for one measurement.
fn command(mut program: PathBuf, library: &str, row: &Row, trial: &Trial) -> Command {
    if row.unit.is_memory() {
        program.set_file_name(format!("heap{}", std::env::consts::EXE_SUFFIX));
    }
    let mut command = Command::new(program);
    command.args(["--one", library, row.name]);
    command.args(["--times", &trial.times.to_string()]);
    command.args(["--workers", &trial.workers.to_string()]);
    if trial.unit == Unit::Wakes {
        command.arg("--wakes");
    }
    command
}

/// Runs one measurement in a process of its own. Returns `None` if the library does not support it.
fn alone(mut command: Command) -> Result<Option<f64>, String> {
    let output = command
        .stdin(Stdio::null())
        .stderr(Stdio::inherit())
        .output();
    let output = output.map_err(|error| error.to_string())?;
    if !output.status.success() {
        return Err(format!("the process ended with {}", output.status));
    }
    let text = String::from_utf8_lossy(&output.stdout);
    let text = text.trim();
    if text.is_empty() {
        return Ok(None);
    }
    text.parse()
        .map(Some)
        .map_err(|_| format!("no figure: {text}"))
}
