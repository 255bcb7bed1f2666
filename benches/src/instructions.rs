//! Counts instructions with valgrind.

use std::process::Command;

use crate::work::warm_up;

/// Runs `command` with two sizes, so that the set-up cancels in their difference. Returns `None` if
/// the library does not support the row.
pub fn per_repetition(
    times: u64,
    command: impl Fn(u64) -> Result<Command, String>,
) -> Result<Option<f64>, String> {
    let (few, many) = ((times / 2).max(1), times.max(2));
    let Some(small) = count(&command(few)?)? else {
        return Ok(None);
    };
    let repetitions = many + warm_up(many) - few - warm_up(few);
    Ok(count(&command(many)?)?.map(|large| (large - small) / repetitions as f64))
}

fn count(command: &Command) -> Result<Option<f64>, String> {
    let output = Command::new("valgrind")
        .args(["--tool=cachegrind", "--cache-sim=no", "--fair-sched=try"])
        .arg("--cachegrind-out-file=/dev/null")
        .arg(command.get_program())
        .args(command.get_args())
        .output()
        .map_err(|error| format!("`--instructions` needs valgrind; install it ({error})"))?;
    let report = String::from_utf8_lossy(&output.stderr);
    if !output.status.success() {
        return Err(format!("valgrind ended with {}:\n{report}", output.status));
    }
    if output.stdout.is_empty() {
        return Ok(None);
    }
    let line = report.lines().find_map(|line| line.split_once("refs:"));
    let count = line.and_then(|(_, count)| count.trim().replace(',', "").parse().ok());
    count
        .map(Some)
        .ok_or(format!("valgrind printed no count:\n{report}"))
}
