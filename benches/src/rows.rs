//! The rows of the table, in groups.

use crate::work::Unit::{self, Allocations, Bytes, Nanoseconds, Quantile, WakesPerSecond};
use crate::work::Work::{
    self, AllToAll, Ask, Bounded, FromTokio, Idle, LoadedAsk, Neighbour, Panic, Ring, Spawn, Tell,
};
use crate::work::{Call, Caller, Options, Phase, Program};

/// A row of the table.
pub struct Row {
    pub name: &'static str,
    pub what: &'static str,
    pub work: Work,
    pub unit: Unit,
    pub times: u64,
    /// Other tasks are always ready on tokio's workers.
    pub is_busy: bool,
}

const fn row(name: &'static str, what: &'static str, work: Work, unit: Unit, times: u64) -> Row {
    Row {
        name,
        what,
        work,
        unit,
        times,
        is_busy: false,
    }
}

/// Returns the row with busy workers, and this many repetitions.
const fn busy(times: u64, row: Row) -> Row {
    Row {
        times,
        is_busy: true,
        ..row
    }
}

const fn shared(name: &'static str, what: &'static str, options: Options, tasks: u64) -> Row {
    row(
        name,
        what,
        Work::Shared(options, tasks),
        Nanoseconds,
        1_600_000,
    )
}

const fn busy_64(name: &'static str, what: &'static str, options: Options) -> Row {
    busy(1_600_000, shared(name, what, options, 64))
}

const fn tokens(active: usize, alive: usize) -> Work {
    Work::Program(Program::Tokens { active, alive })
}

pub const GROUPS: &[(&str, &[Row])] = &[
    ("tokio", TOKIO),
    ("options", OPTIONS),
    ("busy", BUSY),
    ("basic", BASIC),
    ("programs", PROGRAMS),
    ("curve", CURVE),
    ("latency", LATENCY),
    ("supervisor", SUPERVISOR),
];

pub fn all() -> impl Iterator<Item = &'static Row> {
    GROUPS.iter().flat_map(|(_, rows)| *rows)
}

const TOKIO: &[Row] = &[
    row(
        "task-ask",
        "a task asks, ns",
        FromTokio(Call::Ask, 1),
        Nanoseconds,
        1_000_000,
    ),
    row(
        "task-ask-64",
        "64 tasks ask 64 actors, ns",
        FromTokio(Call::Ask, 64),
        Nanoseconds,
        4_000_000,
    ),
    row(
        "task-io",
        "a task asks, socket I/O, ns",
        FromTokio(Call::Socket, 1),
        Nanoseconds,
        200_000,
    ),
    row(
        "task-io-64",
        "64 tasks ask, socket I/O, ns",
        FromTokio(Call::Socket, 64),
        Nanoseconds,
        320_000,
    ),
    row(
        "task-http",
        "axum asks, 1 client, ns",
        FromTokio(Call::Http, 1),
        Nanoseconds,
        200_000,
    ),
    row(
        "task-http-64",
        "axum asks, 64 clients, ns",
        FromTokio(Call::Http, 64),
        Nanoseconds,
        320_000,
    ),
    row(
        "trickle",
        "wakes a second at 10 messages",
        Work::Trickle,
        WakesPerSecond,
        200,
    ),
];

const OPTIONS: &[Row] = &[
    shared("plain-1", "1 to 1, no option, ns", Options::Plain, 1),
    shared("timeout-1", "1 to 1, timeout, ns", Options::Timeout, 1),
    shared("breaker-1", "1 to 1, breaker, ns", Options::Breaker, 1),
    shared("limit-1", "1 to 1, limit, ns", Options::Limit, 1),
    shared("all-1", "1 to 1, all options, ns", Options::All, 1),
    shared("plain-64", "64 to 1, no option, ns", Options::Plain, 64),
    shared("timeout-64", "64 to 1, timeout, ns", Options::Timeout, 64),
    shared("breaker-64", "64 to 1, breaker, ns", Options::Breaker, 64),
    shared("limit-64", "64 to 1, limit, ns", Options::Limit, 64),
    shared("all-64", "64 to 1, all options, ns", Options::All, 64),
    shared(
        "metrics-64",
        "64 to 1, all and metrics, ns",
        Options::Measured,
        64,
    ),
    row(
        "actors-64",
        "64 actors to 1, ns",
        Work::FromActors(64),
        Nanoseconds,
        1_600_000,
    ),
];

const BUSY: &[Row] = &[
    busy(
        100_000,
        shared("busy-1", "busy, 1 to 1, ns", Options::Plain, 1),
    ),
    busy(
        400_000,
        shared("busy-8", "busy, 8 to 1, ns", Options::Plain, 8),
    ),
    busy_64("busy-64", "busy, 64 to 1, ns", Options::Plain),
    busy_64(
        "busy-timeout-64",
        "busy, 64 to 1, timeout, ns",
        Options::Timeout,
    ),
    busy_64(
        "busy-breaker-64",
        "busy, 64 to 1, breaker, ns",
        Options::Breaker,
    ),
    busy_64("busy-limit-64", "busy, 64 to 1, limit, ns", Options::Limit),
    busy_64(
        "busy-all-64",
        "busy, 64 to 1, all options, ns",
        Options::All,
    ),
    busy_64(
        "busy-metrics-64",
        "busy, 64 to 1, all and metrics, ns",
        Options::Measured,
    ),
    busy(
        160_000,
        row(
            "busy-http-64",
            "busy, axum asks, 64 clients, ns",
            FromTokio(Call::Http, 64),
            Nanoseconds,
            0,
        ),
    ),
];

const BASIC: &[Row] = &[
    row(
        "tell-1",
        "tell, 1 thread to 1, ns",
        Tell { senders: 1 },
        Nanoseconds,
        2_000_000,
    ),
    row(
        "tell-4",
        "tell, 4 threads to 1, ns",
        Tell { senders: 4 },
        Nanoseconds,
        2_000_000,
    ),
    row(
        "tell-16",
        "tell, 16 threads to 1, ns",
        Tell { senders: 16 },
        Nanoseconds,
        2_000_000,
    ),
    row("ask", "ask between actors, ns", Ask, Nanoseconds, 500_000),
    row(
        "ping-pong",
        "ping-pong, ns a hop",
        Ring { actors: 2 },
        Nanoseconds,
        1_000_000,
    ),
    row(
        "ring",
        "ring of 100, ns a hop",
        Ring { actors: 100 },
        Nanoseconds,
        1_000_000,
    ),
    row(
        "all-to-all",
        "100 to 100, ns a message",
        AllToAll,
        Nanoseconds,
        2_000_000,
    ),
    row(
        "spawn",
        "spawn, one message, stop, ns",
        Spawn,
        Nanoseconds,
        100_000,
    ),
    row(
        "bounded",
        "room for 64, sender waits, ns",
        Bounded,
        Nanoseconds,
        1_000_000,
    ),
    row(
        "idle",
        "idle actor, bytes",
        Idle { queued: false },
        Bytes,
        100_000,
    ),
    row(
        "idle-queued",
        "idle after a queue, bytes",
        Idle { queued: true },
        Bytes,
        100_000,
    ),
    row(
        "panic",
        "panic to serving again, ns",
        Panic,
        Nanoseconds,
        10_000,
    ),
    row(
        "tell-heap",
        "allocations, a tell",
        Tell { senders: 1 },
        Allocations,
        1_000_000,
    ),
    row("ask-heap", "allocations, an ask", Ask, Allocations, 200_000),
    row(
        "spawn-heap",
        "allocations, spawn to stop",
        Spawn,
        Allocations,
        20_000,
    ),
];

const PROGRAMS: &[Row] = &[
    // The number of actors of fib(25).
    row(
        "fib",
        "fib, ns an actor",
        Work::Program(Program::Fib),
        Nanoseconds,
        150_049,
    ),
    row(
        "chameneos",
        "chameneos, ns a meeting",
        Work::Program(Program::Chameneos),
        Nanoseconds,
        500_000,
    ),
    row(
        "bank",
        "bank, ns a transaction",
        Work::Program(Program::Bank),
        Nanoseconds,
        500_000,
    ),
    row(
        "trapezoid",
        "trapezoid, ns a piece",
        Work::Program(Program::Trapezoid),
        Nanoseconds,
        10_000_000,
    ),
    row(
        "chain",
        "request through 5 actors, ns",
        Work::Program(Program::Chain),
        Nanoseconds,
        200_000,
    ),
];

const CURVE: &[Row] = &[
    row(
        "among-100",
        "100 active of 100, ns",
        tokens(100, 100),
        Nanoseconds,
        2_000_000,
    ),
    row(
        "among-10k",
        "100 active of 10,000, ns",
        tokens(100, 10_000),
        Nanoseconds,
        2_000_000,
    ),
    row(
        "among-100k",
        "100 active of 100,000, ns",
        tokens(100, 100_000),
        Nanoseconds,
        2_000_000,
    ),
    row(
        "among-1m",
        "100 active of 1,000,000, ns",
        tokens(100, 1_000_000),
        Nanoseconds,
        2_000_000,
    ),
    row(
        "random-100",
        "to any of 100, ns",
        tokens(100, 100),
        Nanoseconds,
        2_000_000,
    ),
    row(
        "random-10k",
        "to any of 10,000, ns",
        tokens(10_000, 10_000),
        Nanoseconds,
        2_000_000,
    ),
    row(
        "random-100k",
        "to any of 100,000, ns",
        tokens(100_000, 100_000),
        Nanoseconds,
        2_000_000,
    ),
    row(
        "random-1m",
        "to any of 1,000,000, ns",
        tokens(1_000_000, 1_000_000),
        Nanoseconds,
        2_000_000,
    ),
];

const LATENCY: &[Row] = &[
    row(
        "p98-actor",
        "loaded ask by actor, p98, ns",
        LoadedAsk(Caller::Actor),
        Quantile { per_mille: 980 },
        100_000,
    ),
    row(
        "p99-actor",
        "loaded ask by actor, p99, ns",
        LoadedAsk(Caller::Actor),
        Quantile { per_mille: 990 },
        100_000,
    ),
    row(
        "p99.9-actor",
        "loaded ask by actor, p99.9, ns",
        LoadedAsk(Caller::Actor),
        Quantile { per_mille: 999 },
        100_000,
    ),
    row(
        "p99-thread",
        "loaded ask by thread, p99, ns",
        LoadedAsk(Caller::Thread),
        Quantile { per_mille: 990 },
        100_000,
    ),
    row(
        "p99.9-thread",
        "loaded ask by thread, p99.9, ns",
        LoadedAsk(Caller::Thread),
        Quantile { per_mille: 999 },
        100_000,
    ),
];

const SUPERVISOR: &[Row] = &[
    row(
        "beside-start",
        "longest ask, 100,000 start, ns",
        Neighbour(Phase::Start),
        Quantile { per_mille: 1000 },
        1,
    ),
    row(
        "beside-restart",
        "longest ask, 100,000 restart, ns",
        Neighbour(Phase::Restart),
        Quantile { per_mille: 1000 },
        1,
    ),
    row(
        "beside-stop",
        "longest ask, 100,000 stop, ns",
        Neighbour(Phase::Stop),
        Quantile { per_mille: 1000 },
        1,
    ),
];

/// The results of one row: for each library one value per round, or none.
pub struct Figures {
    pub row: &'static Row,
    pub of: Vec<(&'static str, Vec<f64>)>,
}

impl Figures {
    pub fn of(&self, library: &str) -> Option<&[f64]> {
        let found = self.of.iter().find(|(name, _)| *name == library);
        found.map(|(_, figures)| &**figures)
    }

    /// Returns for each round one library's value, relative to the other library's.
    pub fn ratios(&self, library: &str, rival: &str) -> Option<Vec<f64>> {
        let rounds = self.of(library)?.iter().zip(self.of(rival)?);
        let ratios = rounds.map(|(ours, theirs)| ours / theirs);
        Some(ratios.filter(|ratio| ratio.is_finite()).collect())
    }
}
