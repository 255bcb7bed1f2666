//! The command line.

use std::ops::RangeInclusive;

use crate::libraries::{LIBRARIES, Library};
use crate::machine;
use crate::rows::{self, GROUPS, Row};
use crate::valgrind::Event;
use crate::work::{Trial, Unit};

const USAGE: &str = "\
usage: zctor-benches [options]

  --rounds n            rounds of all libraries in turn (5)
  --quick               a tenth of the work
  --times n             repetitions, in place of each row's own number
  --workers n,...       worker threads, with a table for each number (2)
  --only name,...       rows, or groups: tokio, basic, programs (the default is these
                        three), options, busy, curve, latency, supervisor (for one worker), all
  --libraries name,...  some libraries; ratios compare the first with the others
  --instructions        instructions in place of time; needs valgrind. They include
                        the spinning of idle workers, so one worker is the most exact
  --atomics             like --instructions, but only atomic read-modify-writes
  --cache-misses        like --instructions, but misses of a data cache of 32 KiB
  --wakes               voluntary context switches for each 1000 repetitions
  --cache-line min,max  measures only while the round trip of a cache line takes so many ns;
                        for a virtual machine with two cores
  --one library row     one measurement in this process, for a profiler";

pub enum Command {
    /// A single measurement, in this process.
    One {
        library: &'static Library,
        trial: Trial,
    },
    All(Plan),
}

/// The quantity that is measured in the rows of mean times.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Measure {
    Time,
    Count(Event),
    Wakes,
}

pub struct Plan {
    pub rounds: usize,
    quick: bool,
    times: Option<u64>,
    pub workers: Vec<usize>,
    pub measure: Measure,
    pub cache_line: Option<RangeInclusive<f64>>,
    pub rows: Vec<&'static Row>,
    pub libraries: Vec<&'static Library>,
}

impl Plan {
    pub fn trial(&self, row: &Row, workers: usize) -> Trial {
        let times = if self.quick {
            row.times / 10
        } else {
            row.times
        };
        Trial {
            work: row.work,
            unit: match self.measure {
                Measure::Wakes => Unit::Wakes,
                _ => row.unit,
            },
            times: self.times.unwrap_or(times.max(1)),
            workers,
            is_busy: row.is_busy,
        }
    }
}

pub fn parse(mut arguments: impl Iterator<Item = String>) -> Result<Command, String> {
    let mut plan = Plan {
        rounds: 5,
        quick: false,
        times: None,
        workers: vec![2],
        measure: Measure::Time,
        cache_line: None,
        rows: each("tokio,basic,programs", group)?.concat(),
        libraries: LIBRARIES.iter().collect(),
    };
    let mut one = None;
    while let Some(argument) = arguments.next() {
        let mut value = || {
            arguments
                .next()
                .ok_or(format!("`{argument}` wants a value\n\n{USAGE}"))
        };
        match &*argument {
            "--rounds" => plan.rounds = positive(&value()?)?,
            "--quick" => plan.quick = true,
            "--times" => plan.times = Some(positive(&value()?)? as u64),
            "--workers" => plan.workers = each(&value()?, positive)?,
            "--cache-line" => match each(&value()?, positive)?[..] {
                [min, max] if min < max => plan.cache_line = Some(min as f64..=max as f64),
                _ => {
                    return Err(
                        "`--cache-line` wants a least and a greatest time, as in 1,200".into(),
                    );
                }
            },
            "--only" => plan.rows = each(&value()?, group)?.concat(),
            "--libraries" => plan.libraries = each(&value()?, library)?,
            "--instructions" | "--atomics" | "--cache-misses" | "--wakes"
                if plan.measure != Measure::Time =>
            {
                return Err(format!("`{argument}` is a second thing to count; give one"));
            }
            "--instructions" => plan.measure = Measure::Count(Event::Instruction),
            "--atomics" => plan.measure = Measure::Count(Event::Atomic),
            "--cache-misses" => plan.measure = Measure::Count(Event::CacheMiss),
            "--wakes" if machine::wakes().is_none() => return Err("`--wakes` needs Unix".into()),
            "--wakes" => plan.measure = Measure::Wakes,
            "--one" => {
                one = Some(library(&value()?)?);
                plan.rows = vec![row(&value()?)?];
            }
            _ => return Err(format!("unknown argument `{argument}`\n\n{USAGE}")),
        }
    }
    if plan.measure != Measure::Time {
        plan.rows.retain(|row| row.unit == Unit::Nanoseconds);
        // Erlang runs in another process, which is not counted.
        plan.libraries.retain(|library| library.name != "erlang");
        if plan.rows.is_empty() || one.is_some_and(|library| library.name == "erlang") {
            return Err("counts and wakes are only for mean times of Rust libraries".into());
        }
    }
    let in_valgrind = matches!(plan.measure, Measure::Count(_));
    if plan.cache_line.is_some() && (one.is_some() || in_valgrind) {
        return Err("`--cache-line` goes with neither `--one` nor a count by valgrind".into());
    }
    let Some(library) = one else {
        return Ok(Command::All(plan));
    };
    if in_valgrind {
        return Err("for a count by valgrind, select by `--only` and `--libraries`".into());
    }
    let (&[row], &[workers]) = (&*plan.rows, &*plan.workers) else {
        return Err("`--one` takes one row and one number of workers".into());
    };
    let trial = plan.trial(row, workers);
    Ok(Command::One { library, trial })
}

fn positive(text: &str) -> Result<usize, String> {
    let number = text.parse().ok().filter(|number| *number > 0);
    number.ok_or(format!("`{text}` is not a positive number"))
}

/// Returns the rows of a group, or the single row of this name.
fn group(name: &str) -> Result<Vec<&'static Row>, String> {
    Ok(match GROUPS.iter().find(|(group, _)| *group == name) {
        Some((_, rows)) => rows.iter().collect(),
        None if name == "all" => rows::all().collect(),
        None => vec![row(name)?],
    })
}

fn each<T>(list: &str, find: impl Fn(&str) -> Result<T, String>) -> Result<Vec<T>, String> {
    list.split(',').map(find).collect()
}

fn row(name: &str) -> Result<&'static Row, String> {
    let names: Vec<_> = rows::all().map(|row| row.name).collect();
    let found = rows::all().find(|row| row.name == name);
    found.ok_or(format!("no row `{name}`; there are {}", names.join(", ")))
}

fn library(name: &str) -> Result<&'static Library, String> {
    let names: Vec<_> = LIBRARIES.iter().map(|library| library.name).collect();
    let found = LIBRARIES.iter().find(|library| library.name == name);
    found.ok_or(format!(
        "no library `{name}`; there are {}",
        names.join(", ")
    ))
}
