//! The ledger of what callers and handlers have seen. zctor's own counts never enter it.

use std::panic::AssertUnwindSafe;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::{Duration, Instant};

use futures_util::FutureExt;
use serde::{Deserialize, Serialize};
use zctor::{ActorId, AskError, Spawn, System};

use crate::programs::{Message, Provider, ProviderState, Providers};

/// The field of each message: its number in the ledger, and what its handler is to do.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Job {
    pub id: usize,
    pub takes: Duration,
    pub result: Verdict,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Verdict {
    Succeeds,
    /// The handler of an ask replies with its declared error.
    Fails,
    Panics,
}

/// The end of a call, as its caller has seen it.
#[derive(Debug)]
pub enum Seen {
    Queued,
    Refused,
    Answered(Result<usize, AskError<usize>>),
    /// The caller has dropped the future after it had polled it.
    Left,
    /// The caller has dropped a lazy tell that it had never polled.
    Ignored,
}

#[derive(Debug)]
pub struct Call {
    pub message: Message,
    pub job: Job,
    pub attempts: usize,
    pub sent: Duration,
    pub end: Option<(Duration, Seen)>,
    pub runs: Vec<Run>,
    /// The times at which the provider has begun the forwarded ask.
    pub forwarded: Vec<Duration>,
}

/// One start of a handler for a call.
#[derive(Clone, Copy, Debug)]
pub struct Run {
    pub actor: ActorId,
    /// The key of a keyed actor, whose ID changes when it is forgotten.
    pub key: Option<u8>,
    /// Counts the starts of handlers, so the calls of a batch share a number.
    pub number: usize,
    pub began: Duration,
    /// The handler's node was shutting down, so the provider on it had been told to stop.
    pub is_in_shutdown: bool,
}

#[derive(Debug, Default)]
pub struct Entries {
    pub calls: Vec<Call>,
    pub handlers: usize,
    /// The messages that actors have sent to themselves and handled.
    pub own_messages: usize,
    /// The replies with a declared error.
    pub errors: usize,
    pub panics: usize,
    /// The messages whose handlers have panicked.
    pub crashed: usize,
    pub starts: usize,
    pub stops: usize,
    /// The number of messages of a stream that were handled after a newer one had been waiting for long.
    pub stale_items: usize,
    /// The streams that have made their last items, by job and time. A stop polls no stream, so the others may never.
    pub whole_feeds: Vec<(usize, Duration)>,
    /// The shutdown of a node with remote children has returned an error.
    pub has_failed_shutdown: bool,
    /// The providers of each system that has run.
    pub providers: Vec<Providers>,
}

#[derive(Clone)]
pub struct Ledger {
    pub system: System,
    /// The key of the actor that writes to this clone.
    pub key: Option<u8>,
    /// The system of the callers, whose clock counts on all nodes.
    clock: System,
    start: Instant,
    entries: Arc<Mutex<Entries>>,
}

impl Ledger {
    pub fn new(system: &System) -> Ledger {
        Ledger {
            system: system.unowned(),
            key: None,
            clock: system.unowned(),
            start: system.now(),
            entries: Arc::default(),
        }
    }

    pub fn spawn_providers(&self) -> Providers {
        let spawn = || Provider::spawn(&self.system, ProviderState(self.clone()));
        let providers = Providers {
            reads: spawn(),
            transfers: spawn(),
        };
        self.entries().providers.push(providers.clone());
        providers
    }

    pub fn now(&self) -> Duration {
        self.clock.now() - self.start
    }

    pub fn entries(&self) -> MutexGuard<'_, Entries> {
        self.entries.lock().unwrap()
    }

    /// Records a call, and returns its job with the number of the call.
    pub fn send(&self, message: Message, mut job: Job, attempts: usize) -> Job {
        let (sent, mut entries) = (self.now(), self.entries());
        job.id = entries.calls.len();
        entries.calls.push(Call {
            message,
            job,
            attempts,
            sent,
            end: None,
            runs: Vec::new(),
            forwarded: Vec::new(),
        });
        job
    }

    pub fn end(&self, job: Job, seen: Seen) {
        let now = self.now();
        self.entries().calls[job.id].end = Some((now, seen));
    }

    /// Records that one handler begins with these jobs.
    pub fn begin(&self, actor: ActorId, jobs: &[Job]) {
        let (began, mut entries) = (self.now(), self.entries());
        entries.handlers += 1;
        let number = entries.handlers;
        for job in jobs {
            entries.calls[job.id].runs.push(Run {
                actor,
                key: self.key,
                number,
                began,
                is_in_shutdown: self.system.is_shutting_down(),
            });
        }
    }

    /// Does what a job says, and returns its reply.
    pub async fn work(&self, job: Job) -> Result<usize, usize> {
        if !job.takes.is_zero() {
            self.system.sleep(job.takes).await;
        }
        match job.result {
            Verdict::Succeeds => Ok(job.id),
            Verdict::Fails => Err(job.id),
            Verdict::Panics => {
                self.entries().panics += 1;
                // Unlike `panic!`, this prints nothing.
                std::panic::resume_unwind(Box::new("the job panics"))
            }
        }
    }

    /// Like `work`, in the handler of these jobs. The first job decides for all.
    pub async fn handle(&self, actor: ActorId, jobs: &[Job]) -> Result<usize, usize> {
        self.begin(actor, jobs);
        let worked = AssertUnwindSafe(self.work(jobs[0])).catch_unwind().await;
        worked.unwrap_or_else(|panic| {
            self.entries().crashed += jobs.len();
            std::panic::resume_unwind(panic)
        })
    }

    /// Counts a reply that is about to be sent.
    pub fn replying(&self, reply: Result<usize, usize>) -> Result<usize, usize> {
        self.entries().errors += usize::from(reply.is_err());
        reply
    }
}
