//! The parts that the originals and the ports share.

use std::collections::{BTreeMap, HashSet};
use std::ffi::OsString;
use std::fmt;
use std::future::poll_fn;
use std::pin::pin;
use std::sync::{Arc, Mutex};
use std::task::Poll;
use std::time::Duration;

use tokio::runtime::{Builder, Runtime};
use tokio::time::{interval, sleep, timeout};
use tokio_stream::wrappers::IntervalStream;
use tokio_stream::{Stream, StreamExt};

pub const SECOND: Duration = Duration::from_secs(1);
pub const MINUTE: Duration = Duration::from_secs(60);
/// The period of all repeating timers.
pub const PERIOD: Duration = Duration::from_secs(10);
/// A handler that takes this long misses three ticks.
pub const THREE_TICKS: Duration = Duration::from_secs(35);
/// The time for each of the five messages of a backlog. Two of them fit into the default shutdown timeout.
pub const BACKLOG_STEP: Duration = Duration::from_secs(4);
/// The time for each ask of [`hundred_callers`].
pub const ORDER: Duration = Duration::from_millis(300);
/// A moment in the 24th ask of [`hundred_callers`], just after the second item of [`feed`] is due.
pub const MIDWAY: Duration = Duration::from_millis(7050);

/// A message that each rival's actor understands.
pub enum Step {
    Note(&'static str),
    /// Sleeps in the handler, and then notes "worked".
    Work(Duration),
    Panic,
}

impl Step {
    pub async fn run(self, log: &Log) {
        match self {
            Step::Note(note) => log.note(note),
            Step::Work(time) => log.clone().work(time).await,
            Step::Panic => panic!("a bug in a handler"),
        }
    }
}

pub type Counts = BTreeMap<String, usize>;

/// A record of what the actors of a scenario did.
#[derive(Clone, Default)]
pub struct Log {
    notes: Arc<Mutex<Vec<String>>>,
    prefix: &'static str,
}

impl Log {
    /// Returns a log that writes to the same record, and marks its notes as a child's.
    pub fn of_child(&self) -> Log {
        Log {
            prefix: "child ",
            ..self.clone()
        }
    }

    pub fn note(&self, note: impl fmt::Display) {
        self.notes
            .lock()
            .unwrap()
            .push(format!("{}{note}", self.prefix));
    }

    /// Returns how often `note` is in the record.
    pub fn count(&self, note: &str) -> usize {
        let notes = self.notes.lock().unwrap();
        notes.iter().filter(|noted| *noted == note).count()
    }

    /// Empties the record, and returns how often each note was in it.
    pub fn take_counts(&self) -> Counts {
        let mut counts = Counts::new();
        for note in self.notes.lock().unwrap().drain(..) {
            *counts.entry(note).or_default() += 1;
        }
        counts
    }

    pub async fn work(self, time: Duration) {
        sleep(time).await;
        self.note("worked");
    }

    pub async fn after(&self, time: Duration) -> String {
        sleep(time).await;
        self.notes.lock().unwrap().join(", ")
    }

    /// Returns the notes after a time that exceeds each delay and timeout of the scenarios.
    pub async fn settled(&self) -> String {
        self.after(10 * MINUTE).await
    }
}

#[derive(Debug)]
pub struct HostNotFound;

impl fmt::Display for HostNotFound {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("no such host")
    }
}

impl std::error::Error for HostNotFound {}

/// Returns a runtime with one thread and a paused clock, for a test that ends a whole program.
pub fn paused_runtime() -> Runtime {
    Builder::new_current_thread()
        .enable_all()
        .start_paused(true)
        .build()
        .unwrap()
}

/// Returns a stream that yields one item after a second, and then ends.
pub fn late_item() -> impl Stream<Item = &'static str> + Send + Unpin {
    Box::pin(tokio_stream::once("item").then(|item| async move {
        sleep(SECOND).await;
        item
    }))
}

/// Returns a stream of three items that notes "read" whenever it yields one.
pub fn noted_items(log: &Log) -> impl Stream<Item = ()> + Send + Unpin + use<> {
    let log = log.clone();
    tokio_stream::iter(0..3).map(move |_| log.note("read"))
}

/// Returns a stream of 20 items, one every 7 s, that notes "read" whenever it yields one.
pub fn feed(log: &Log) -> impl Stream<Item = &'static str> + Send + Unpin + use<> {
    let log = log.clone();
    IntervalStream::new(interval(7 * SECOND))
        .take(20)
        .map(move |_| {
            log.note("read");
            "item"
        })
}

/// Starts 100 callers, a millisecond apart, and notes their outcomes. Each third leaves during the first [`ORDER`].
pub fn hundred_callers<F>(log: &Log, ask: impl Fn(u32) -> F)
where
    F: Future<Output = bool> + Send + 'static,
{
    for caller in 0..100 {
        let (log, ask) = (log.clone(), ask(caller));
        let patience = if caller % 3 == 0 {
            ORDER / 2
        } else {
            60 * MINUTE
        };
        tokio::spawn(async move {
            sleep(SECOND / 1000 * (caller + 1)).await;
            log.note(match timeout(patience, ask).await {
                Ok(true) => "answered",
                Ok(false) => "failed",
                Err(_) => "left",
            });
        });
    }
}

/// Returns the result of a caller's order. Each tenth fails.
pub fn result_of_order(caller: u32) -> Result<(), HostNotFound> {
    if caller % 10 == 1 {
        Err(HostNotFound)
    } else {
        Ok(())
    }
}

/// Like [`result_of_order`], but takes two minutes, and panics for one caller.
pub async fn slow_result_of_order(caller: u32) -> Result<(), HostNotFound> {
    sleep(2 * MINUTE).await;
    assert_ne!(caller, 50, "a bug in a future");
    result_of_order(caller)
}

pub async fn buggy_future() {
    panic!("a bug in a future");
}

/// Offers 100 messages, and says how many `send` has accepted before it first refused one.
pub fn fill(mut send: impl FnMut() -> bool) -> String {
    format!("accepted {}", (0..100).take_while(|_| send()).count())
}

/// Polls a future once, without giving other tasks a turn.
pub async fn is_ready(future: impl IntoFuture) -> bool {
    let mut future = pin!(tokio::task::unconstrained(future.into_future()));
    poll_fn(|context| Poll::Ready(future.as_mut().poll(context).is_ready())).await
}

/// Returns the ids of this process's threads, on Linux.
pub fn threads() -> HashSet<OsString> {
    std::fs::read_dir("/proc/self/task")
        .unwrap()
        .map(|entry| entry.unwrap().file_name())
        .collect()
}
