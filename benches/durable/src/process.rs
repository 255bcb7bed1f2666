//! The memory, the writes and the CPU time of processes. All are 0 on systems other than Linux.

use std::fs;
use std::time::Duration;

/// The unit of times in /proc.
const TICK: Duration = Duration::from_millis(10);

pub fn resident_mib(process: u32) -> u64 {
    resident_kib(process) >> 10
}

pub fn resident_kib(process: u32) -> u64 {
    let status = fs::read_to_string(format!("/proc/{process}/status")).unwrap_or_default();
    let line = status.lines().find_map(|line| line.strip_prefix("VmRSS:"));
    let kib = line.and_then(|line| line.split_whitespace().next()?.parse().ok());
    kib.unwrap_or(0)
}

/// Returns the bytes that this process has passed to `write` and similar calls.
pub fn written_bytes() -> u64 {
    let io = fs::read_to_string("/proc/self/io").unwrap_or_default();
    let bytes = io.lines().find_map(|line| line.strip_prefix("wchar: "));
    bytes.map_or(0, |bytes| bytes.parse().unwrap())
}

/// Returns the user and system time of a process, with its threads and its exited children.
pub fn cpu_time(process: u32) -> Duration {
    let stat = fs::read_to_string(format!("/proc/{process}/stat")).unwrap_or_default();
    // The name, in parentheses, may contain spaces.
    let fields = stat.rsplit(')').next().unwrap_or_default();
    let times = fields.split_whitespace().skip(11).take(4);
    TICK * times.map(|ticks| ticks.parse::<u32>().unwrap()).sum()
}

/// Returns the CPU time of a process and of all its children.
pub fn cpu_time_with_children(process: u32) -> Duration {
    let is_child = |other: &u32| {
        let stat = fs::read_to_string(format!("/proc/{other}/stat")).unwrap_or_default();
        let fields = stat.rsplit(')').next().unwrap_or_default();
        fields.split_whitespace().nth(1) == Some(&process.to_string())
    };
    let entries = fs::read_dir("/proc").into_iter().flatten().flatten();
    let all = entries.filter_map(|entry| entry.file_name().to_str()?.parse().ok());
    all.filter(is_child).chain([process]).map(cpu_time).sum()
}
