//! The memory and the processor time of this process, as Linux reports them.

use std::collections::VecDeque;
use std::fs::read_to_string;

use super::actors::Tick;
use crate::model::encode::rounded;
use crate::model::frame::Process;
use crate::model::track::WINDOW;
use crate::model::trend::Trend;

/// The unit of the times in `/proc`, which is the same on all architectures that Rust supports.
const TICKS_A_SECOND: f64 = 100.0;
/// Version 1 of cgroups writes a number near 2⁶³ if there is no limit.
const NO_LIMIT: u64 = 1 << 60;

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Usage {
    /// The resident set, in bytes.
    pub(crate) memory: u64,
    /// The memory limit of the container, in bytes.
    pub(crate) memory_limit: Option<u64>,
    pub(crate) cpu_seconds: f64,
}

/// The usage in earlier frames.
#[derive(Default)]
pub(super) struct UsageReader {
    pub(super) memory: Trend,
    /// The times and processor times of the window.
    cpu: VecDeque<(f64, f64)>,
}

impl UsageReader {
    pub(super) fn read(&mut self, usage: Usage, tick: Tick) -> Process {
        let now = tick.now;
        self.memory.note(now, usage.memory);
        let window = self.cpu.front().filter(|(at, _)| *at < now);
        let cpu = window.map_or(0.0, |(at, used)| (usage.cpu_seconds - used) / (now - at));
        if self.cpu.len() == WINDOW {
            self.cpu.pop_front();
        }
        self.cpu.push_back((now, usage.cpu_seconds));
        Process {
            memory: usage.memory,
            memory_limit: usage.memory_limit,
            memory_growth: self.memory.growth(tick.recorded),
            cpu: rounded(cpu),
        }
    }
}

/// Returns the present usage, or `None` on a system without Linux's `/proc`.
pub(crate) fn read() -> Option<Usage> {
    let limit = read_to_string("/sys/fs/cgroup/memory.max")
        .or_else(|_| read_to_string("/sys/fs/cgroup/memory/memory.limit_in_bytes"));
    parse(
        &read_to_string("/proc/self/status").ok()?,
        &read_to_string("/proc/self/stat").ok()?,
        &limit.unwrap_or_default(),
    )
}

fn parse(status: &str, stat: &str, limit: &str) -> Option<Usage> {
    let resident = status
        .lines()
        .find_map(|line| line.strip_prefix("VmRSS:"))?;
    let kibibytes: u64 = resident.trim().strip_suffix(" kB")?.parse().ok()?;
    // The program's name is in parentheses, and may itself contain spaces and parentheses.
    let mut times = stat.rsplit_once(") ")?.1.split(' ').skip(11);
    let (user, system): (u64, u64) = (times.next()?.parse().ok()?, times.next()?.parse().ok()?);
    Some(Usage {
        memory: kibibytes << 10,
        memory_limit: limit.trim().parse().ok().filter(|bytes| *bytes < NO_LIMIT),
        cpu_seconds: (user + system) as f64 / TICKS_A_SECOND,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn name_with_parentheses_does_not_shift_the_times() {
        let stat = "7 (a) b) S 1 7 7 0 -1 4194304 90 0 0 0 250 50 0 0 20 0 3 0";
        let usage = |limit| parse("Name:\ta\nVmRSS:\t    2048 kB\n", stat, limit).unwrap();
        let expected = Usage {
            memory: 2 << 20,
            memory_limit: Some(1 << 29),
            cpu_seconds: 3.0,
        };
        assert_eq!(usage("536870912\n"), expected);
        assert_eq!(usage("max\n").memory_limit, None);
        assert_eq!(usage("9223372036854771712\n").memory_limit, None);
    }
}
