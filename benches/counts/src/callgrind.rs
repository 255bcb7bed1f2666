//! Runs this program under valgrind.

use std::fs;
use std::process::Command;

/// Returns the instructions of the busiest thread, which is the only worker. The other threads are
/// left out, because the driver thread ticks by the clock, and so more often on a slow machine.
pub fn instructions(row: &str, messages: u64) -> zctor::Result<u64> {
    let program = std::env::current_exe()?;
    let folder = program.with_file_name(format!("callgrind-{}", std::process::id()));
    fs::create_dir_all(&folder)?;
    let status = Command::new("valgrind")
        .args(["--quiet", "--tool=callgrind", "--separate-threads=yes"])
        .arg(&program)
        .args([row, &messages.to_string()])
        .current_dir(&folder)
        .status();
    let mut most = None;
    for file in fs::read_dir(&folder)? {
        let profile = fs::read_to_string(file?.path())?;
        let total = profile
            .lines()
            .find_map(|line| line.strip_prefix("totals: "));
        most = most.max(total.map(str::parse::<u64>).transpose()?);
    }
    fs::remove_dir_all(&folder)?;
    let status = status.map_err(|error| format!("the counts need valgrind: {error}"))?;
    let most = most.filter(|_| status.success());
    Ok(most.ok_or(format!("valgrind did not count `{row}` ({status})"))?)
}
