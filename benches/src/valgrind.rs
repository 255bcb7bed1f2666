//! Counts instructions and cache misses with valgrind.

use std::process::Command;

use crate::work::warm_up;

/// An event of the simulated processor.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Event {
    Instruction,
    /// An atomic read-modify-write, such as that which takes a lock.
    Atomic,
    /// A miss of a first-level data cache of 32 KiB.
    CacheMiss,
}

impl Event {
    /// Returns the options of callgrind that count the event, and the names of its counters.
    fn counters(self) -> (&'static [&'static str], &'static [&'static str]) {
        match self {
            Event::Instruction => (&[], &["Ir"]),
            Event::Atomic => (&["--collect-bus=yes"], &["Ge"]),
            Event::CacheMiss => (&["--cache-sim=yes", "--D1=32768,8,64"], &["D1mr", "D1mw"]),
        }
    }
}

/// Runs `command` with two sizes, so that the set-up cancels in their difference. Returns `None` if
/// the library does not support the row.
pub fn per_repetition(
    event: Event,
    times: u64,
    command: impl Fn(u64) -> Command,
) -> Result<Option<f64>, String> {
    let (few, many) = ((times / 2).max(1), times.max(2));
    let Some(small) = count(event, &command(few))? else {
        return Ok(None);
    };
    let repetitions = many + warm_up(many) - few - warm_up(few);
    Ok(count(event, &command(many))?.map(|large| (large - small) / repetitions as f64))
}

fn count(event: Event, command: &Command) -> Result<Option<f64>, String> {
    let (options, counters) = event.counters();
    let output = Command::new("valgrind")
        .args(["--tool=callgrind", "--fair-sched=try"])
        .arg("--callgrind-out-file=/dev/null")
        .args(options)
        .arg(command.get_program())
        .args(command.get_args())
        .output()
        .map_err(|error| format!("this count needs valgrind; install it ({error})"))?;
    let report = String::from_utf8_lossy(&output.stderr);
    if !output.status.success() {
        return Err(format!("valgrind ended with {}:\n{report}", output.status));
    }
    if output.stdout.is_empty() {
        return Ok(None);
    }
    let sum = counters.iter().map(|name| counter(&report, name)).sum();
    match sum {
        Some(sum) => Ok(Some(sum)),
        None => Err(format!("valgrind printed no count:\n{report}")),
    }
}

/// Reads a counter from callgrind's report, which has a line of names and a line of numbers.
fn counter(report: &str, name: &str) -> Option<f64> {
    let words = |title: &str| {
        let line = report.lines().find(|line| line.contains(title))?;
        Some(line.split_once(':')?.1.split_whitespace())
    };
    let place = words("== Events")?.position(|word| word == name)?;
    // Zeros at the end of the line are left out.
    words("== Collected")?
        .nth(place)
        .unwrap_or("0")
        .parse()
        .ok()
}
