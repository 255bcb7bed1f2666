//! The measured workloads, and the parts of them that all libraries share.

pub mod calls;
pub mod latency;
pub mod savina;
pub mod tokens;

use std::sync::{Arc, Barrier};
use std::thread;
use std::time::{Duration, Instant};

use crate::{heap, machine};

/// A workload, which each library implements.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Work {
    /// This many plain threads send messages to an actor that counts them.
    Tell { senders: u64 },
    /// One actor sends asks to another, one after the other.
    Ask,
    /// A token is passed around this many actors.
    Ring { actors: u64 },
    /// A hundred actors send pings to random others, which answer, one ping at a time for each
    /// actor (Savina's "big").
    AllToAll,
    /// An actor is spawned, receives one message, and is stopped and awaited.
    Spawn,
    /// One actor sends to another with a capacity of 64, and waits while its mailbox is full.
    Bounded,
    /// Idle actors that have handled a tell and an ask. With `queued`, zctor gets both at once; the
    /// other libraries queue each message in any case.
    Idle { queued: bool },
    /// An actor panics, is restarted, and answers.
    Panic,
    /// A program of many actors.
    Program(Program),
    /// An otherwise idle actor is asked while `AllToAll` and [`PAIRS`] keep all workers busy.
    LoadedAsk(Caller),
    /// A plain thread asks an actor while a supervisor works on 100,000 other actors.
    Neighbour(Phase),
    /// This many tokio tasks each call an actor of their own.
    FromTokio(Call, u64),
    /// This many tokio tasks ask the same actor.
    Shared(Options, u64),
    /// This many actors ask the same actor.
    FromActors(u64),
    /// A plain thread sends ten messages a second.
    Trickle,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Call {
    Ask,
    /// The handler exchanges a byte with an echo server.
    Socket,
    /// The task sends a request to an axum server, whose handler asks.
    Http,
}

/// The options of an ask, none of which ever refuses it.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Options {
    Plain,
    Timeout,
    Breaker,
    Limit,
    /// All three, and a capacity in each library that can have one.
    All,
    /// Like `All`, and zctor also has sampled metrics.
    Measured,
}

/// The first four are from the Savina suite: see [`savina`].
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Program {
    Fib,
    Chameneos,
    Bank,
    Trapezoid,
    /// A request passes [`STAGES`] actors, with one ask each.
    Chain,
    /// A hundred tokens go to random ones of `active` actors. The others of `alive` are idle.
    Tokens {
        active: usize,
        alive: usize,
    },
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Caller {
    Actor,
    Thread,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Phase {
    Start,
    Restart,
    Stop,
}

/// The number of asked actors in `Chain`.
pub const STAGES: u64 = 5;

/// The number of actors in `AllToAll`.
pub const CROWD: u64 = 100;

/// The number of ping-pong pairs for each worker in `LoadedAsk`. Without them all messages of
/// `AllToAll` gather on one worker, and the asker has another to itself.
pub const PAIRS: usize = 8;

/// One measurement.
#[derive(Clone, Copy)]
pub struct Trial {
    pub work: Work,
    pub unit: Unit,
    pub times: u64,
    pub workers: usize,
    /// Other tasks are always ready on tokio's workers.
    pub is_busy: bool,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Unit {
    Nanoseconds,
    Allocations,
    Bytes,
    /// Voluntary context switches of the process for each 1000 repetitions.
    Wakes,
    WakesPerSecond,
    /// A quantile of single times, in nanoseconds.
    Quantile {
        per_mille: usize,
    },
}

impl Unit {
    pub fn is_memory(self) -> bool {
        matches!(self, Unit::Allocations | Unit::Bytes)
    }
}

/// Returns the number of repetitions that run before `times` measured ones.
pub fn warm_up(times: u64) -> u64 {
    (times / 10).max(1)
}

/// Returns the size of part `index`, if `total` is divided into `parts` nearly equal ones.
fn share(total: u64, parts: u64, index: u64) -> u64 {
    total / parts + u64::from(index < total % parts)
}

/// Advances `seed`, and returns a random number below `limit`.
fn random(seed: &mut u64, limit: usize) -> usize {
    *seed = seed
        .wrapping_mul(6364136223846793005)
        .wrapping_add(1442695040888963407);
    (((*seed >> 32) * limit as u64) >> 32) as usize
}

/// Measures `round`, and returns the result per repetition. The value that `round` returns is
/// dropped after the measurement. A shorter round warms up before, except for `Bytes`: memory that
/// the first round leaves could be freed during the measurement.
pub fn figure<T>(trial: &Trial, mut round: impl FnMut(u64) -> T) -> f64 {
    let times = trial.times;
    if trial.unit != Unit::Bytes {
        drop(round(warm_up(times)));
    }
    let wakes = machine::wakes().unwrap_or(0);
    let (before, begun) = (heap::now(), Instant::now());
    let kept = round(times);
    let (taken, after) = (begun.elapsed(), heap::now());
    let figure = match trial.unit {
        Unit::Nanoseconds => taken.as_nanos() as f64,
        Unit::Allocations => (after.allocations - before.allocations) as f64,
        Unit::Bytes => (after.bytes - before.bytes) as f64,
        Unit::Wakes => (machine::wakes().unwrap_or(0) - wakes) as f64 * 1000.0,
        Unit::WakesPerSecond => {
            return (machine::wakes().unwrap_or(0) - wakes) as f64 / taken.as_secs_f64();
        }
        Unit::Quantile { .. } => unreachable!("a quantile needs single times"),
    };
    drop(kept);
    figure / times as f64
}

/// Measures [`Work::Trickle`].
pub fn trickle(trial: &Trial, mut send: impl FnMut()) -> f64 {
    figure(trial, |times| {
        for _ in 0..times {
            send();
            thread::sleep(Duration::from_millis(100));
        }
    })
}

/// Returns an empty list for this many handles, whose own memory is not counted for an idle actor.
pub fn uncounted<T>(times: u64) -> Vec<T> {
    heap::leave_out(|| Vec::with_capacity(times as usize))
}

/// Sends `times` messages from `senders` plain threads, each with a sender of its own, and returns
/// when all are sent.
pub fn from_threads<S: FnMut() + Send + 'static>(senders: u64, times: u64, make: impl Fn() -> S) {
    if senders == 1 {
        let mut send = make();
        return (0..times).for_each(|_| send());
    }
    let start = Arc::new(Barrier::new(senders as usize));
    let threads: Vec<_> = (0..senders)
        .map(|index| {
            let (mut send, start) = (make(), Arc::clone(&start));
            thread::spawn(move || {
                start.wait();
                (0..share(times, senders, index)).for_each(|_| send());
            })
        })
        .collect();
    for thread in threads {
        thread.join().expect("the messages are sent");
    }
}

/// The state of one actor in `AllToAll`: the number of pings left, and a random number generator.
#[derive(Clone)]
pub struct Pings {
    left: u64,
    seed: u64,
}

impl Pings {
    pub fn new(actor: u64, times: u64) -> Pings {
        // A ping and its answer count as two messages.
        Pings {
            left: share(times / 2, CROWD, actor),
            seed: actor * 2 + 1,
        }
    }

    /// Returns the next actor to ping.
    pub fn next(&mut self) -> Option<usize> {
        self.left = self.left.checked_sub(1)?;
        Some(random(&mut self.seed, CROWD as usize))
    }
}
