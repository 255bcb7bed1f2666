//! Costs that differ between machines, and counters of the operating system.

use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::{Acquire, Release};
use std::thread::{self, Thread};
use std::time::{Duration, Instant};

use crate::figures::median;

/// Returns the number of voluntary context switches of this process, ended threads included.
#[cfg(unix)]
pub fn wakes() -> Option<u64> {
    use nix::sys::resource::{UsageWho, getrusage};
    let usage = getrusage(UsageWho::RUSAGE_SELF).ok()?;
    usage.voluntary_context_switches().try_into().ok()
}

#[cfg(not(unix))]
pub fn wakes() -> Option<u64> {
    None
}

/// Measures this machine, and returns a line for the head of the tables.
pub fn describe() -> String {
    let cores = thread::available_parallelism().map_or(1, usize::from);
    let wake = round_trip(thread::park, Thread::unpark);
    let mut line = format!("cores: {cores}; round trip of a wake-up: {wake:.0} ns");
    if cores > 1 {
        let cache = round_trip(std::hint::spin_loop, |_| {});
        // Threads that spin on one core need a time slice for each pass.
        if cache > 100_000.0 {
            line += "; both threads shared a core: the machine may be busy";
        } else {
            line += &format!(", of a cache line: {cache:.0} ns");
        }
    }
    line
}

/// Returns the median time in which two threads pass a flag there and back, in nanoseconds.
fn round_trip(wait: impl Fn() + Sync, wake: impl Fn(&Thread) + Sync) -> f64 {
    const HERE: u64 = 0;
    const THERE: u64 = 1;
    const END: u64 = 2;
    const BATCH: u32 = 50;
    #[repr(align(128))]
    struct Line(AtomicU64);

    let (Line(flag), this) = (&Line(AtomicU64::new(HERE)), thread::current());
    let pass = |value, to: &Thread| {
        flag.store(value, Release);
        wake(to);
    };
    let mut times = Vec::new();
    thread::scope(|scope| {
        let other = scope.spawn(|| {
            loop {
                match flag.load(Acquire) {
                    HERE => wait(),
                    THERE => pass(HERE, &this),
                    _ => break,
                }
            }
        });
        let end = Instant::now() + Duration::from_millis(200);
        while Instant::now() < end {
            let begun = Instant::now();
            for _ in 0..BATCH {
                pass(THERE, other.thread());
                while flag.load(Acquire) == THERE {
                    wait();
                }
            }
            times.push((begun.elapsed() / BATCH).as_nanos() as f64);
        }
        pass(END, other.thread());
    });
    median(&times).unwrap_or(f64::NAN)
}
