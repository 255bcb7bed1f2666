//! The actors of the ports. They have the names that the page uses.

use std::time::Duration;

use zctor::prelude::*;
use zctor::supervising::Patience;

use crate::scenario::{HostNotFound, Log, ORDER, Step, slow_result_of_order};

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
    #[reply((), deferred)]
    GetIfAwaited,
    #[reply((), error = HostNotFound, deferred)]
    Order(u32),
    /// Replaces a child, with one whose start succeeds or fails.
    #[priority(high)]
    Respawn(Result<(), HostNotFound>),
}

pub fn job(job: impl FnOnce(&mut CounterState, &mut Context<Counter>) + Send + 'static) -> Counter {
    Counter::Run(Box::new(job))
}

/// Sends the actor `message` when `child` has exited.
pub fn watch(ctx: &mut Context<Counter>, child: &CounterHandle, message: Counter) {
    let (parent, stopped) = (ctx.handle(), child.stopped());
    tokio::spawn(async move {
        stopped.await;
        parent.tell(message).or_drop();
    });
}

pub struct CounterState {
    pub log: Log,
    pub total: u32,
    pub is_aborted: bool,
    /// False if the cleanup has moved out of `on_stop`.
    pub has_on_stop: bool,
    pub cleanup: Option<Cleanup>,
}

impl CounterState {
    pub fn new(log: Log) -> Self {
        CounterState {
            log,
            total: 0,
            is_aborted: false,
            has_on_stop: true,
            cleanup: None,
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

    fn on_stop(&mut self) {
        if self.has_on_stop {
            self.log.note("stopped");
        }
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

    fn fetch_concurrently(&mut self, time: Duration, reply: Reply<()>) {
        let log = self.log.clone();
        tokio::spawn(async move {
            log.work(time).await;
            reply.send(());
        });
    }

    fn get_if_awaited(&mut self, reply: Reply<()>) {
        if reply.is_awaited() {
            self.log.note("asked");
            reply.send(());
        }
    }

    async fn order(&mut self, caller: u32, reply: Reply<(), HostNotFound>) {
        if reply.is_awaited() {
            tokio::spawn(async move { reply.send_result(slow_result_of_order(caller).await) });
            self.log.clone().work(ORDER).await;
        }
    }

    async fn respawn(&mut self, start: Result<(), HostNotFound>, ctx: &mut Context<Counter>) {
        let state = CounterState::new(self.log.of_child());
        let child = Counter::child_with_context(async move |_| {
            start?;
            Ok(state)
        });
        let child = ctx.spawn_child(child.shutdown(Patience::Brutal)).unwrap();
        if child.started().await.is_ok() {
            watch(ctx, &child, Counter::Respawn(Ok(())));
            child.note("new").unwrap();
        } else {
            self.log.note("no start");
        }
    }
}

#[actor(mailbox = 64)]
pub enum Waiting {
    Add,
}

pub struct BoundedState;

#[handlers]
impl WaitingActor for BoundedState {
    fn add(&mut self) {}
}

#[supervisor]
pub enum App {
    #[child]
    Counter(Counter),
}

#[supervisor(max_restarts = 5, within = "5s")]
pub enum Tolerant {
    #[child(shutdown = infinity)]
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
