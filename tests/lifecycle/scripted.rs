//! Actors that do what a test gives them, for the tests of stops and shutdowns. A shutdown stops actors by enum, so
//! there are three enums.

use std::collections::VecDeque;
use std::error::Error;
use std::future::pending;
use std::io;
use std::pin::Pin;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use futures_util::{Stream, stream};
use tokio::sync::mpsc::UnboundedReceiver;
use zctor::prelude::*;
use zctor::sim::Sim;
use zctor::supervising::Task;
use zctor::{Result, ShutdownError};

use crate::support::{rounds, within};

pub(crate) const NOW: Duration = Duration::ZERO;
pub(crate) const MS: Duration = Duration::from_millis(1);
pub(crate) const SECOND: Duration = Duration::from_secs(1);
pub(crate) const HOUR: Duration = Duration::from_secs(3600);
/// The end of the waits for quiet, with the default timeout.
pub(crate) const QUIET: Duration = Duration::from_millis(2500);
/// The default timeout of a shutdown.
pub(crate) const LIMIT: Duration = Duration::from_secs(10);

/// The body of an async handler or hook.
pub(crate) type Step = Pin<Box<dyn Future<Output = Result<()>> + Send>>;
/// The body of a handler that uses its context.
pub(crate) type Act = Box<dyn FnOnce(&mut Context<Stage>) + Send>;
type Hook = Arc<dyn Fn() -> Step + Send + Sync>;
type ContextHook = Arc<dyn Fn(&mut Context<Stage>) + Send + Sync>;

#[actor]
pub(crate) enum Stage {
    Act(Act),
    Run(Step),
    #[reply(())]
    Ask(Step),
    Note(String),
    /// `ready` holds it until it has a permit, which it uses up.
    Held(Act),
    Permit(usize),
    #[batch(max = 100, within = "1h")]
    Row(u32),
    #[latest]
    Newest(Step),
    /// Runs the act, and waits for an `Answer`.
    #[reply((), deferred)]
    Call(Act),
    Answer,
}

#[actor]
pub(crate) enum Store {
    Run(Step),
    Note(String),
}

#[actor]
pub(crate) enum Cache {
    Run(Step),
    Note(String),
}

#[supervisor(max_restarts = 10_000)]
pub(crate) enum Tree {
    #[child]
    Base(Store),
    #[child]
    Top(Stage),
    #[child]
    Server(Task),
}

/// The state of a tree, which leaves out the children that are `None`.
#[derive(Default)]
pub(crate) struct Plan {
    pub(crate) base: Option<Script>,
    pub(crate) top: Option<Script>,
    pub(crate) server: Option<Child<Task>>,
}

impl TreeChildren for Plan {
    fn base(&mut self, _: &TreeHandle) -> Child<Store> {
        self.base.clone().map_or_else(Child::ignore, Store::child)
    }
    fn top(&mut self, _: &TreeHandle) -> Child<Stage> {
        self.top.clone().map_or_else(Child::ignore, Stage::child)
    }
    fn server(&mut self, _: &TreeHandle) -> Child<Task> {
        self.server.take().unwrap_or_else(Child::ignore)
    }
}

/// A system, and the log of its actors.
#[derive(Clone)]
pub(crate) struct Scene {
    pub(crate) system: System,
    start: Instant,
    log: Arc<Mutex<Vec<(String, Duration)>>>,
}

/// Runs a test in simulations with several schedules.
pub(crate) fn simulate(test: impl AsyncFn(Scene) + Send + 'static) {
    simulate_seeds(rounds(100), test);
}

pub(crate) fn simulate_seeds(seeds: u64, test: impl AsyncFn(Scene) + Send + 'static) {
    within(20, move || {
        for seed in 0..seeds {
            println!("seed {seed}");
            let sim = Sim::builder(seed).quiet().time_limit(100 * HOUR).build();
            let test: Pin<Box<dyn Future<Output = ()>>> = Box::pin(test(Scene::new(sim.system())));
            sim.block_on(test).unwrap();
        }
    });
}

impl Scene {
    pub(crate) fn new(system: &System) -> Scene {
        Scene {
            system: system.clone(),
            start: system.now(),
            log: Arc::default(),
        }
    }

    pub(crate) fn elapsed(&self) -> Duration {
        self.system.now() - self.start
    }

    pub(crate) fn say(&self, line: impl Into<String>) {
        let entry = (line.into(), self.elapsed());
        self.log.lock().unwrap().push(entry);
    }

    pub(crate) fn lines(&self) -> Vec<String> {
        let log = self.log.lock().unwrap();
        log.iter().map(|(line, _)| line.clone()).collect()
    }

    /// Returns the times at which a line was logged.
    pub(crate) fn times(&self, line: &str) -> Vec<Duration> {
        let log = self.log.lock().unwrap();
        let same = log.iter().filter(|(it, _)| it == line);
        same.map(|(_, time)| *time).collect()
    }

    pub(crate) fn count(&self, line: &str) -> usize {
        self.times(line).len()
    }

    /// Returns a step that takes `time` from its first poll, and then logs `line`.
    pub(crate) fn work(&self, time: Duration, line: &'static str) -> Step {
        let scene = self.clone();
        Box::pin(async move {
            scene.system.sleep(time).await;
            scene.say(line);
            Ok(())
        })
    }

    /// Returns the state of an actor that logs `stop NAME` at the start of its `on_stop`.
    pub(crate) fn script(&self, name: &'static str) -> Script {
        Script {
            scene: self.clone(),
            name,
            on_start: None,
            on_stop: None,
            first: None,
            last: None,
            permits: 0,
            calls_of_ready: Arc::default(),
            callers: Arc::default(),
        }
    }

    pub(crate) fn stage(&self, script: Script) -> StageHandle {
        let stage = Stage::spawn(&self.system, script);
        stage.detach();
        stage
    }

    pub(crate) fn store(&self, script: Script) -> StoreHandle {
        let store = Store::spawn(&self.system, script);
        store.detach();
        store
    }

    pub(crate) fn cache(&self, script: Script) -> CacheHandle {
        let cache = Cache::spawn(&self.system, script);
        cache.detach();
        cache
    }

    /// Starts a tree with these children.
    pub(crate) async fn tree(&self, base: Option<Script>, top: Option<Script>) -> TreeHandle {
        let server = None;
        let tree = Tree::start(&self.system, Plan { base, top, server });
        tree.await.unwrap()
    }

    /// Returns a server that logs `stop server` when it is told to stop.
    pub(crate) fn server(&self) -> Child<Task> {
        let scene = self.clone();
        Task::child(|stop| async move {
            stop.await;
            scene.say("stop server");
            Ok(())
        })
    }

    /// Spawns a `Stage` named `busy`, which always has work, because its timer is faster than its handler.
    pub(crate) fn never_quiet(&self) -> StageHandle {
        let system = self.system.clone();
        self.stage(self.script("busy").first(move |ctx| {
            let system = system.clone();
            let nap = move || {
                let system = system.clone();
                Stage::Run(step(async move {
                    system.sleep(100 * MS).await;
                    Ok(())
                }))
            };
            ctx.send(nap()).unwrap();
            ctx.send_every(30 * MS, nap);
        }))
    }

    pub(crate) async fn shut_down(&self) {
        self.system.shutdown().await.unwrap();
    }

    pub(crate) async fn failed_shutdown(&self) -> ShutdownError {
        let failure = self.system.shutdown().await.unwrap_err();
        failure.downcast_ref::<ShutdownError>().unwrap().clone()
    }
}

pub(crate) fn step(future: impl Future<Output = Result<()>> + Send + 'static) -> Step {
    Box::pin(future)
}

pub(crate) fn hang() -> Step {
    Box::pin(pending())
}

pub(crate) fn disk_is_full() -> Step {
    step(async { Err(io::Error::from(io::ErrorKind::StorageFull).into()) })
}

#[track_caller]
pub(crate) fn assert_says(error: &ShutdownError, part: &str) {
    assert!(error.to_string().contains(part), "no {part:?} in: {error}");
}

pub(crate) fn is_caused_by_the_disk(error: &ShutdownError) -> bool {
    let mut causes = std::iter::successors(error.source(), |&it| it.source());
    let kind = causes.find_map(|it| Some(it.downcast_ref::<io::Error>()?.kind()));
    kind == Some(io::ErrorKind::StorageFull)
}

pub(crate) fn act(body: impl FnOnce(&mut Context<Stage>) + Send + 'static) -> Act {
    Box::new(body)
}

pub(crate) fn note(line: &str) -> Stage {
    Stage::Note(line.to_owned())
}

/// Returns a step that sends `line` to an actor, and returns a refusal.
pub(crate) fn pass(to: &Recipient<String>, line: &'static str) -> Step {
    let to = to.clone();
    step(async move { Ok(to.tell(line.to_owned())?) })
}

pub(crate) fn items<T: Send>(mut from: UnboundedReceiver<T>) -> impl Stream<Item = T> + Send {
    stream::poll_fn(move |cx| from.poll_recv(cx))
}

#[derive(Clone)]
pub(crate) struct Script {
    scene: Scene,
    name: &'static str,
    on_start: Option<Hook>,
    on_stop: Option<Hook>,
    first: Option<ContextHook>,
    last: Option<ContextHook>,
    permits: usize,
    pub(crate) calls_of_ready: Arc<AtomicUsize>,
    callers: Arc<Mutex<VecDeque<Reply<()>>>>,
}

impl Script {
    pub(crate) fn starting(mut self, hook: impl Fn() -> Step + Send + Sync + 'static) -> Script {
        self.on_start = Some(Arc::new(hook));
        self
    }

    pub(crate) fn stopping(mut self, hook: impl Fn() -> Step + Send + Sync + 'static) -> Script {
        self.on_stop = Some(Arc::new(hook));
        self
    }

    /// Makes `on_stop` send `line` to an actor.
    pub(crate) fn flushing(self, to: Recipient<String>, line: &'static str) -> Script {
        self.stopping(move || pass(&to, line))
    }

    /// Gives a `Stage` something to do with its context in `on_start`.
    pub(crate) fn first(
        mut self,
        hook: impl Fn(&mut Context<Stage>) + Send + Sync + 'static,
    ) -> Script {
        self.first = Some(Arc::new(hook));
        self
    }

    /// Gives a `Stage` something to do with its context in `on_stop`.
    pub(crate) fn last(
        mut self,
        hook: impl Fn(&mut Context<Stage>) + Send + Sync + 'static,
    ) -> Script {
        self.last = Some(Arc::new(hook));
        self
    }

    fn begin(&self) -> Step {
        call(self.on_start.as_ref())
    }

    fn end(&self) -> Step {
        self.scene.say(format!("stop {}", self.name));
        call(self.on_stop.as_ref())
    }
}

fn call(hook: Option<&Hook>) -> Step {
    hook.map_or_else(|| step(async { Ok(()) }), |hook| hook())
}

#[handlers]
impl StageActor for Script {
    async fn on_start(&mut self, ctx: &mut Context<Stage>) -> Result<()> {
        self.first.iter().for_each(|hook| hook(ctx));
        self.begin().await
    }
    async fn on_stop(&mut self, ctx: &mut Context<Stage>) -> Result<()> {
        self.last.iter().for_each(|hook| hook(ctx));
        self.end().await
    }
    fn ready(&self, next: StageKind) -> bool {
        self.calls_of_ready.fetch_add(1, SeqCst);
        next != StageKind::Held || self.permits > 0
    }
    fn act(&mut self, act: Act, ctx: &mut Context<Stage>) {
        act(ctx);
    }
    async fn run(&mut self, step: Step) -> Result<()> {
        step.await
    }
    async fn ask(&mut self, step: Step) {
        step.await.unwrap();
    }
    fn note(&mut self, line: String) {
        self.scene.say(line);
    }
    fn held(&mut self, act: Act, ctx: &mut Context<Stage>) {
        self.permits -= 1;
        act(ctx);
    }
    fn permit(&mut self, permits: usize) {
        self.permits += permits;
    }
    fn row(&mut self, rows: Batch<u32>) {
        self.scene.say(format!("{} rows", rows.len()));
    }
    async fn newest(&mut self, step: Step) -> Result<()> {
        step.await
    }
    fn call(&mut self, act: Act, reply: Reply<()>, ctx: &mut Context<Stage>) {
        self.callers.lock().unwrap().push_back(reply);
        act(ctx);
    }
    fn answer(&mut self) {
        self.callers.lock().unwrap().pop_front().unwrap().send(());
    }
}

#[handlers]
impl StoreActor for Script {
    async fn on_start(&mut self) -> Result<()> {
        self.begin().await
    }
    async fn on_stop(&mut self) -> Result<()> {
        self.end().await
    }
    async fn run(&mut self, step: Step) -> Result<()> {
        step.await
    }
    fn note(&mut self, line: String) {
        self.scene.say(line);
    }
}

#[handlers]
impl CacheActor for Script {
    async fn on_stop(&mut self) -> Result<()> {
        self.end().await
    }
    async fn run(&mut self, step: Step) -> Result<()> {
        step.await
    }
    fn note(&mut self, line: String) {
        self.scene.say(line);
    }
}
