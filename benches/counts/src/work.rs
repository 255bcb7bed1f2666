//! The work that is counted. All messages stay on one worker, so no count depends on a race.

use std::sync::mpsc::{Sender, channel};

use stats_alloc::{INSTRUMENTED_SYSTEM, Region, StatsAlloc};
use tokio::runtime::Runtime;
use zctor::prelude::*;

#[global_allocator]
static HEAP: &StatsAlloc<std::alloc::System> = &INSTRUMENTED_SYSTEM;

#[derive(Clone, Copy)]
pub enum Executor {
    Own,
    Tokio,
}

#[derive(Clone, Copy)]
pub enum Work {
    Burst,
    PingPong,
    ActorAsks,
    TaskAsks,
    Timeout,
    Breaker,
    Limit,
    /// All three, with a capacity. Sampled metrics are left out, because their work depends on the time.
    AllOptions,
}

#[actor]
enum Counter {
    Add(u64),
    #[reply(u64)]
    Total,
}

struct CounterState(u64);

#[handlers]
impl CounterActor for CounterState {
    fn add(&mut self, value: u64) {
        self.0 += value;
    }
    fn total(&self) -> u64 {
        self.0
    }
}

#[actor]
enum Player {
    Meet(PlayerHandle),
    Ball(u64),
}

struct PlayerState {
    peer: Option<PlayerHandle>,
    done: Sender<()>,
}

#[handlers]
impl PlayerActor for PlayerState {
    fn meet(&mut self, peer: PlayerHandle) {
        self.peer = Some(peer);
    }
    fn ball(&mut self, left: u64) -> zctor::Result<()> {
        match &self.peer {
            Some(peer) if left > 0 => peer.ball(left - 1)?,
            _ => self.done.send(())?,
        }
        Ok(())
    }
}

#[actor]
enum Driver {
    #[reply(u64)]
    Burst(CounterHandle, u64),
    #[reply(())]
    Repeat(CounterHandle, u64),
}

struct DriverState;

#[handlers]
impl DriverActor for DriverState {
    async fn burst(&mut self, counter: CounterHandle, times: u64) -> zctor::Result<u64> {
        for _ in 0..times {
            counter.add(1)?;
        }
        Ok(counter.total().await?)
    }
    async fn repeat(&mut self, counter: CounterHandle, times: u64) -> zctor::Result<()> {
        ask(counter, times).await
    }
}

async fn ask(counter: CounterHandle, times: u64) -> zctor::Result<()> {
    for _ in 0..times {
        assert_eq!(counter.total().await?, 0);
    }
    Ok(())
}

// From a second on, a timeout saves readings of the clock while the driver thread ticks. Under valgrind that is a matter
// of chance, so these timeouts are shorter.
#[actor]
enum Single {
    #[reply(())]
    #[timeout("900ms")]
    Timed,
    #[reply(())]
    #[breaker]
    Guarded,
    #[reply(())]
    #[limit(10_000_000, per = "1s")]
    Limited,
}

#[actor(mailbox = 1024, timeout = "900ms")]
enum Combined {
    #[reply(())]
    #[breaker]
    #[limit(10_000_000, per = "1s")]
    Call,
}

#[handlers]
impl SingleActor for DriverState {
    fn timed(&self) {}
    fn guarded(&self) {}
    fn limited(&self) {}
}

#[handlers]
impl CombinedActor for DriverState {
    fn call(&self) {}
}

async fn ask_with_options(system: System, work: Work, times: u64) -> zctor::Result<()> {
    let single = Single::spawn(&system, DriverState);
    let combined = Combined::spawn(&system, DriverState);
    for _ in 0..times {
        let asked = match work {
            Work::Timeout => single.timed().await,
            Work::Breaker => single.guarded().await,
            Work::Limit => single.limited().await,
            _ => combined.call().await,
        };
        // A stalled machine may cause a timeout, which hardly changes the count.
        if !matches!(asked, Err(AskError::Timeout { .. })) {
            asked?;
        }
    }
    Ok(())
}

/// Returns a runtime with one worker, and a system that uses that worker or has its own.
fn start(executor: Executor) -> zctor::Result<(Runtime, System)> {
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .worker_threads(1)
        .enable_time()
        .build()?;
    // Under valgrind a burst may take so long that a second worker would replace the first.
    let builder = System::builder().blocked_after(std::time::Duration::from_secs(3600));
    let system = match executor {
        Executor::Own => builder.workers(1).build()?,
        Executor::Tokio => runtime.block_on(async { builder.on_tokio().build() })?,
    };
    Ok((runtime, system))
}

pub fn run(work: Work, executor: Executor, messages: u64) -> zctor::Result<()> {
    let (runtime, system) = start(executor)?;
    let counter = Counter::spawn(&system, CounterState(0));
    let driver = Driver::spawn(&system, DriverState);
    match work {
        Work::Burst => assert_eq!(driver.burst(counter, messages).wait()?, messages),
        Work::ActorAsks => driver.repeat(counter, messages).wait()?,
        Work::TaskAsks => runtime.block_on(runtime.spawn(ask(counter, messages)))??,
        Work::Timeout | Work::Breaker | Work::Limit | Work::AllOptions => {
            runtime.block_on(runtime.spawn(ask_with_options(system.clone(), work, messages)))??;
        }
        Work::PingPong => {
            let (done, finished) = channel();
            let spawn = |done| Player::spawn(&system, PlayerState { peer: None, done });
            let [first, second] = [done.clone(), done].map(spawn);
            second.meet(first.clone())?;
            first.meet(second)?;
            first.ball(messages)?;
            finished.recv()?;
        }
    }
    system.shutdown().wait()
}

/// Returns the bytes of an actor that has answered one ask, with its share of the registry.
pub fn idle_bytes(executor: Executor) -> zctor::Result<u64> {
    const ACTORS: usize = 10_000;
    let (_runtime, system) = start(executor)?;
    let driver = Driver::spawn(&system, DriverState);
    let mut counters = Vec::with_capacity(ACTORS);
    let region = Region::new(HEAP);
    for _ in 0..ACTORS {
        let counter = Counter::spawn(&system, CounterState(0));
        driver.repeat(counter.clone(), 1).wait()?;
        counters.push(counter);
    }
    let change = region.change();
    Ok(((change.bytes_allocated - change.bytes_deallocated) / ACTORS) as u64)
}
