//! The actors of the ports. They have the names that the page uses.

use std::time::Duration;

use zctor::prelude::*;

use crate::scenario::{HostNotFound, Log, Step};

type Job = Box<dyn FnOnce(&mut CounterState, &mut Context<Counter>) + Send>;

#[actor]
pub enum Counter {
    Note(&'static str),
    Work(Duration),
    Panic,
    /// Runs a closure as a handler, so that a scenario needs no dedicated enum.
    Run(Job),
    #[reply(())]
    Get,
    #[reply(String)]
    ThreadName,
    /// Keeps its actor alive until it is handled.
    Holding(&'static str, CounterHandle),
    #[priority(high)]
    Abort,
    #[reply(())]
    Undeclared,
    #[reply((), error = HostNotFound)]
    Declared,
    Fail,
    #[on_error(resume)]
    FailAndResume,
    #[reply(())]
    Fetch(Duration),
    #[reply((), deferred)]
    FetchConcurrently(Duration),
}

pub fn job(job: impl FnOnce(&mut CounterState, &mut Context<Counter>) + Send + 'static) -> Counter {
    Counter::Run(Box::new(job))
}

pub struct CounterState {
    pub log: Log,
    pub total: u32,
    pub is_aborted: bool,
    pub cleanup: Option<Cleanup>,
    pub awaited_child: Option<CounterHandle>,
}

impl CounterState {
    pub fn new(log: Log) -> Self {
        CounterState {
            log,
            total: 0,
            is_aborted: false,
            cleanup: None,
            awaited_child: None,
        }
    }

    pub fn child(&self) -> Child<Counter> {
        Counter::child(CounterState::new(self.log.of_child()))
    }
}

/// A field that does the work of `on_stop` when the state is dropped.
pub struct Cleanup(pub Log);

impl Drop for Cleanup {
    fn drop(&mut self) {
        self.0.note("stopped");
    }
}

#[handlers]
impl CounterActor for CounterState {
    fn ready(&self, _: CounterKind) -> bool {
        !self.is_aborted
    }

    async fn on_stop(&mut self, _: &mut Context<Counter>) {
        if let Some(child) = &self.awaited_child {
            child.stop();
            child.stopped().await;
        }
        self.log.note("stopped");
    }

    fn note(&mut self, note: &'static str) {
        self.log.note(note);
    }

    async fn work(&mut self, time: Duration) {
        Step::Work(time).run(&self.log).await;
    }

    async fn panic(&mut self) {
        Step::Panic.run(&self.log).await;
    }

    fn run(&mut self, job: Job, ctx: &mut Context<Counter>) {
        job(self, ctx);
    }

    fn get(&self) {
        self.log.note("asked");
    }

    fn thread_name(&self) -> String {
        std::thread::current().name().unwrap_or_default().to_owned()
    }

    fn holding(&mut self, note: &'static str, _handle: CounterHandle) {
        self.log.note(note);
    }

    fn abort(&mut self, ctx: &mut Context<Counter>) {
        self.is_aborted = true;
        ctx.stop();
    }

    fn undeclared(&mut self) -> Result<(), HostNotFound> {
        Err(HostNotFound)
    }

    fn declared(&mut self) -> Result<(), HostNotFound> {
        Err(HostNotFound)
    }

    fn fail(&mut self) -> Result<(), HostNotFound> {
        Err(HostNotFound)
    }

    fn fail_and_resume(&mut self) -> Result<(), HostNotFound> {
        Err(HostNotFound)
    }

    async fn fetch(&mut self, time: Duration) {
        self.log.clone().work(time).await;
    }

    fn fetch_concurrently(&mut self, time: Duration, reply: Reply<()>, ctx: &mut Context<Counter>) {
        let log = self.log.clone();
        ctx.spawn(async move {
            log.work(time).await;
            reply.send(());
        });
    }
}

#[actor(mailbox = 64)]
pub enum Waiting {
    Add,
}

#[actor(mailbox = 16, overflow = reject)]
pub enum Rejecting {
    Add,
}

pub struct BoundedState;

#[handlers]
impl WaitingActor for BoundedState {
    fn add(&mut self) {}
}

#[handlers]
impl RejectingActor for BoundedState {
    fn add(&mut self) {}
}

#[supervisor]
pub enum App {
    #[child]
    Counter(Counter),
}

#[supervisor(max_restarts = 5, within = "5s")]
pub enum Tolerant {
    #[child]
    Counter(Counter),
}

pub struct AppState(pub Log);

impl AppChildren for AppState {
    fn counter(&mut self, _: &AppHandle) -> Child<Counter> {
        Counter::child(CounterState::new(self.0.clone()))
    }
}

impl TolerantChildren for AppState {
    fn counter(&mut self, _: &TolerantHandle) -> Child<Counter> {
        Counter::child(CounterState::new(self.0.clone()))
    }
}
