//! The messages, counts and timing that all features and libraries share.

use std::hint::black_box;
use std::time::{Duration, Instant};

use tokio::sync::mpsc;
use tokio::task::JoinSet;
use zctor::System;

pub const ON_PURPOSE: &str = "on purpose";

/// The tasks that ask at the same time.
const CALLERS: usize = 16;

#[derive(Clone, Copy)]
pub struct Case {
    pub size: usize,
    /// The number of repetitions that are timed together.
    pub times: usize,
}

/// A message of `N` words.
#[derive(Clone)]
pub struct Load<const N: usize>([u64; N]);

impl<const N: usize> Load<N> {
    pub fn new() -> Self {
        Load(black_box([1; N]))
    }

    /// Returns 1.
    pub fn read(&self) -> usize {
        black_box(&self.0)[N - 1] as usize
    }
}

/// Counts messages, and reports each time that it has had `period` more.
#[derive(Clone)]
pub struct Tally {
    pub count: usize,
    period: usize,
    reports: mpsc::UnboundedSender<()>,
}

pub struct Reports(mpsc::UnboundedReceiver<()>);

impl Tally {
    pub fn new(period: usize) -> (Tally, Reports) {
        let (reports, receiver) = mpsc::unbounded_channel();
        (
            Tally {
                count: 0,
                period,
                reports,
            },
            Reports(receiver),
        )
    }

    /// Returns a tally that never reports.
    pub fn silent() -> Tally {
        Tally::new(usize::MAX).0
    }

    pub fn add<const N: usize>(&mut self, load: &Load<N>) -> usize {
        self.count += load.read();
        if self.count.is_multiple_of(self.period) {
            self.reports.send(()).expect("the measurement waits");
        }
        self.count
    }
}

impl Reports {
    pub async fn wait_for(&mut self, count: usize) {
        for _ in 0..count {
            self.0.recv().await.expect("the actor lives");
        }
    }
}

pub async fn timed(work: impl Future<Output = ()>) -> Duration {
    let began = Instant::now();
    work.await;
    began.elapsed()
}

/// Times `times` calls by [`CALLERS`] tasks. Each call gets a random number.
pub async fn from_tasks<F: Future<Output = usize> + Send>(
    times: usize,
    call: impl Fn(usize) -> F + Clone + Send + 'static,
) -> Duration {
    let began = Instant::now();
    let mut callers = JoinSet::new();
    for seed in 0..CALLERS {
        let (call, mut random) = (call.clone(), fastrand::Rng::with_seed(seed as u64));
        callers.spawn(async move {
            for _ in 0..times / CALLERS {
                assert!(call(random.usize(..)).await > 0);
            }
        });
    }
    callers.join_all().await;
    began.elapsed()
}

/// Runs `work` in a new system. The other libraries print no line for a crash either.
pub async fn in_system(work: impl AsyncFnOnce(&System) -> Duration) -> Duration {
    let system = System::builder()
        .on_tokio()
        .quiet()
        .build()
        .expect("it starts");
    let time = work(&system).await;
    system.shutdown().await.expect("it loses nothing");
    time
}
