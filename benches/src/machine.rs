//! Costs that differ between machines, and counters of the operating system.

use std::ops::RangeInclusive;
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
    let wake = round_trip(200, thread::park, Thread::unpark);
    let mut line = format!("cores: {cores}; round trip of a wake-up: {wake:.0} ns");
    if cores > 1 {
        let cache = cache_line(200);
        // Threads that spin on one core need a time slice for each pass.
        if cache > 100_000.0 {
            line += "; both threads shared a core: the machine may be busy";
        } else {
            line += &format!(", of a cache line: {cache:.0} ns");
        }
    }
    line
}

/// Repeats `measure` until a cache line's round trip is within `wanted` before and after it. The host
/// of a virtual machine moves its cores, so they share a cache only at times.
pub fn while_cache_line<T>(
    wanted: &RangeInclusive<f64>,
    mut measure: impl FnMut() -> Result<T, String>,
) -> Result<T, String> {
    let end = Instant::now() + Duration::from_secs(300);
    while Instant::now() < end {
        if !wanted.contains(&cache_line(3)) {
            thread::sleep(Duration::from_millis(20));
        } else if let figure = measure()?
            && wanted.contains(&cache_line(3))
        {
            return Ok(figure);
        }
    }
    Err(format!(
        "for five minutes no cache line took {wanted:?} ns; now: {}",
        describe()
    ))
}

fn cache_line(millis: u64) -> f64 {
    round_trip(millis, std::hint::spin_loop, |_| {})
}

/// Returns the median time in which two threads pass a flag there and back, in nanoseconds.
fn round_trip(millis: u64, wait: impl Fn() + Sync, wake: impl Fn(&Thread) + Sync) -> f64 {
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
        let end = Instant::now() + Duration::from_millis(millis);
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
