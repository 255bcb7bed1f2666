//! The work of the calling node, the same for all libraries. `libraries/bench.erl` repeats it.
//!
//! It runs as one task on the library's own threads, as a handler would. Each answer is compared,
//! and one-way messages count only when the actor has handled them.

use std::time::{Duration, Instant};

use futures_util::{StreamExt, stream::FuturesUnordered};
use tokio::sync::mpsc::unbounded_channel;

use crate::Result;

/// The content of each message and each answer: 64 bytes.
pub const TEXT: &str = "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef";

pub const IN_FLIGHT: u64 = 64;

/// The number of messages between two looks at the clock.
const BURST: u64 = 10_000;

/// A handle to the server's actor.
pub trait Target: Send + Sync {
    fn echo(&self, text: String) -> impl Future<Output = Result<String>> + Send;

    /// Sends this many one-way messages.
    fn tell(&self, count: u64) -> impl Future<Output = Result<()>> + Send;

    /// Returns the number of one-way messages that were handled since the last call.
    fn take_count(&self) -> impl Future<Output = Result<u64>> + Send;

    /// Calls `watching` when it monitors the actor, and returns when the actor is gone.
    fn watch(&self, watching: fn()) -> impl Future<Output = Result<()>> + Send;

    /// Sends this many asks, [`IN_FLIGHT`] at a time.
    fn echo_many(&self, count: u64) -> impl Future<Output = Result<()>> + Send {
        in_flight(count, || async { check(self.echo(TEXT.into()).await?) })
    }
}

pub async fn in_flight<F: Future<Output = Result<()>>>(
    count: u64,
    send: impl Fn() -> F,
) -> Result<()> {
    let mut running = FuturesUnordered::new();
    for number in 0..count + IN_FLIGHT {
        if number >= IN_FLIGHT {
            running.next().await.transpose()?;
        }
        if number < count {
            running.push(send());
        }
    }
    Ok(())
}

pub fn check(answer: String) -> Result<()> {
    (answer == TEXT)
        .then_some(())
        .ok_or_else(|| "wrong answer".into())
}

pub fn median(samples: &mut [f64]) -> f64 {
    samples.sort_by(f64::total_cmp);
    samples.get(samples.len() / 2).copied().unwrap_or(f64::NAN)
}

/// Carries out the commands on stdin. `connect` waits for the actor of the next server.
pub async fn run<T: Target, F: Future<Output = Result<T>>>(connect: impl Fn() -> F) -> Result<()> {
    let (sender, mut commands) = unbounded_channel();
    std::thread::spawn(move || {
        let _ = std::io::stdin()
            .lines()
            .try_for_each(|line| sender.send(line));
        std::process::exit(0)
    });
    println!("listening");
    let mut target = None;
    while let Some(line) = commands.recv().await.transpose()? {
        let (work, millis) = line.split_once(' ').ok_or("no time")?;
        let time = Duration::from_millis(millis.parse()?);
        match (work, &target) {
            ("connect", _) => {
                let found = connect().await?;
                check(found.echo(TEXT.into()).await?)?;
                println!("connected");
                target = Some(found);
            }
            ("watch", Some(target)) => {
                target.watch(|| println!("watching")).await?;
                println!("down");
            }
            ("ask", Some(target)) => report(work, latency(target, time).await?),
            ("flight", Some(target)) => report(work, rate(time, || target.echo_many(BURST)).await?),
            ("tell", Some(target)) => report(work, rate(time, || tell_burst(target)).await?),
            _ => return Err(format!("unexpected command {line:?}").into()),
        }
    }
    Ok(())
}

fn report(work: &str, figure: f64) {
    println!("{work} {figure}");
}

/// Returns the median time of an ask, in microseconds.
async fn latency(target: &impl Target, time: Duration) -> Result<f64> {
    let (end, mut samples) = (Instant::now() + time, Vec::new());
    while Instant::now() < end {
        let start = Instant::now();
        check(target.echo(TEXT.into()).await?)?;
        samples.push(start.elapsed().as_secs_f64() * 1e6);
    }
    Ok(median(&mut samples))
}

/// Returns thousands of messages a second.
async fn rate<F: Future<Output = Result<()>>>(
    time: Duration,
    burst: impl Fn() -> F,
) -> Result<f64> {
    let (start, mut count) = (Instant::now(), 0);
    while start.elapsed() < time {
        burst().await?;
        count += BURST;
    }
    Ok(count as f64 / start.elapsed().as_secs_f64() / 1e3)
}

async fn tell_burst(target: &impl Target) -> Result<()> {
    target.tell(BURST).await?;
    match target.take_count().await? {
        BURST => Ok(()),
        count => Err(format!("{count} of {BURST} messages have arrived").into()),
    }
}
