//! An operation of actors waits for about as many polls of other tasks as its twin.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::{Duration, Instant};

use futures_util::future::join_all;
use futures_util::{StreamExt, stream};
use tokio::sync::{mpsc, oneshot};
use tokio::task::JoinSet;
use zctor::Batch;
use zctor::prelude::*;

use super::{on_one_worker, queue_again};

/// The tasks that are always ready, and so the polls in one round of the worker's queue.
const ROUND: u64 = 8;

#[actor]
enum Worker {
    Add,
    #[reply(())]
    Get,
    /// Asks the last of the others, which asks the next.
    #[reply(())]
    Chain(Vec<WorkerHandle>),
    #[reply(())]
    Gather(Vec<WorkerHandle>),
    #[reply(())]
    Jobs,
    /// Lets the other tasks run once.
    #[reply(())]
    Pause,
    #[reply((), deferred)]
    Pipe,
    Answer(Reply<()>),
    Attach(mpsc::Receiver<()>, oneshot::Sender<()>),
    Done(oneshot::Sender<()>),
    Remind(Instant, Neighbours, mpsc::UnboundedSender<u64>),
    /// Sends the polls of the neighbours.
    Due(Neighbours, mpsc::UnboundedSender<u64>),
}

#[actor(mailbox = 16, timeout = "1h")]
enum Guarded {
    #[reply(())]
    #[breaker(failures = 5)]
    #[limit(10_000_000, per = "1s")]
    Get,
}

#[actor]
enum Writer {
    #[batch(max = 100, within = "1h")]
    Line(u8),
    #[reply(())]
    Get,
}

struct State;

#[handlers]
impl WorkerActor for State {
    fn add(&mut self) {}
    fn get(&self) {}
    async fn chain(&mut self, mut others: Vec<WorkerHandle>) {
        if let Some(next) = others.pop() {
            next.chain(others).await.unwrap();
        }
    }
    async fn gather(&mut self, others: Vec<WorkerHandle>) {
        unordered(others.iter().map(|it| it.get().into_future()).collect()).await;
    }
    async fn jobs(&mut self) {
        jobs().await;
    }
    async fn pause(&mut self) {
        queue_again().await;
    }
    fn pipe(&mut self, reply: Reply<()>, ctx: &mut Context<Worker>) {
        ctx.pipe(async {}, move |()| Worker::Answer(reply));
    }
    fn answer(&mut self, reply: Reply<()>) {
        reply.send(());
    }
    fn attach(
        &mut self,
        mut items: mpsc::Receiver<()>,
        done: oneshot::Sender<()>,
        ctx: &mut Context<Worker>,
    ) {
        let items = stream::poll_fn(move |cx| items.poll_recv(cx));
        ctx.attach_then(items, |()| Worker::Add, Worker::Done(done));
    }
    fn done(&mut self, done: oneshot::Sender<()>) {
        done.send(()).unwrap();
    }
    fn remind(
        &mut self,
        at: Instant,
        neighbours: Neighbours,
        polls: mpsc::UnboundedSender<u64>,
        ctx: &mut Context<Worker>,
    ) {
        ctx.send_after(
            at.saturating_duration_since(ctx.now()),
            Worker::Due(neighbours, polls),
        );
    }
    fn due(&mut self, neighbours: Neighbours, polls: mpsc::UnboundedSender<u64>) {
        polls.send(neighbours.polls()).unwrap();
    }
}

#[handlers]
impl GuardedActor for State {
    fn get(&self) {}
}

#[handlers]
impl WriterActor for State {
    fn line(&mut self, _: Batch<u8>) {}
    fn get(&self) {}
}

async fn unordered(futures: stream::FuturesUnordered<impl Future>) {
    futures.count().await;
}

async fn jobs() {
    let jobs = stream::iter(0..20).map(|_| tokio::spawn(async {}));
    jobs.buffer_unordered(4).count().await;
}

fn full_channel(items: usize) -> mpsc::Receiver<()> {
    let (sender, receiver) = mpsc::channel(items);
    (0..items).for_each(|_| sender.try_send(()).unwrap());
    receiver
}

enum Request {
    Add,
    Get,
    Chain(Vec<Twin>),
    Gather(Vec<Twin>),
    Jobs,
    Pause,
    Pipe(Twin),
}

/// `Worker`, by hand.
#[derive(Clone)]
struct Twin(mpsc::UnboundedSender<(Request, Option<oneshot::Sender<()>>)>);

impl Twin {
    fn spawn() -> Twin {
        let (sender, mut requests) = mpsc::unbounded_channel::<(_, Option<oneshot::Sender<()>>)>();
        tokio::spawn(async move {
            while let Some((request, reply)) = requests.recv().await {
                match request {
                    Request::Add | Request::Get => {}
                    Request::Chain(mut others) => {
                        if let Some(next) = others.pop() {
                            next.ask(Request::Chain(others)).await;
                        }
                    }
                    Request::Gather(others) => {
                        unordered(others.iter().map(|it| it.ask(Request::Get)).collect()).await;
                    }
                    Request::Jobs => jobs().await,
                    Request::Pause => queue_again().await,
                    Request::Pipe(me) => {
                        tokio::spawn(async move { me.0.send((Request::Get, reply)).is_ok() });
                        continue;
                    }
                }
                let _ = reply.map(|reply| reply.send(()));
            }
        });
        Twin(sender)
    }

    fn add(&self) {
        assert!(self.0.send((Request::Add, None)).is_ok());
    }

    async fn ask(&self, request: Request) {
        let (reply, answer) = oneshot::channel();
        assert!(self.0.send((request, Some(reply))).is_ok());
        answer.await.unwrap();
    }
}

/// Counts the polls of the tasks that are always ready.
#[derive(Clone, Default)]
struct Neighbours(Arc<AtomicU64>);

impl Neighbours {
    /// Starts them. They run until the set is dropped.
    fn start() -> (Neighbours, JoinSet<()>) {
        let (neighbours, mut tasks) = (Neighbours::default(), JoinSet::new());
        for polls in vec![Arc::clone(&neighbours.0); ROUND as usize] {
            tasks.spawn(async move {
                loop {
                    polls.fetch_add(1, Relaxed);
                    queue_again().await;
                }
            });
        }
        (neighbours, tasks)
    }

    fn polls(&self) -> u64 {
        self.0.load(Relaxed)
    }
}

/// Returns the median of the neighbours' polls during an operation.
///
/// An actor also ends its turn every 2 ms, and then waits for up to 61 polls. With `excuses_time` those
/// are subtracted, so that a slow machine cannot fail a test.
async fn polls_during<F: Future>(excuses_time: bool, operation: impl Fn() -> F) -> u64 {
    let (neighbours, _tasks) = Neighbours::start();
    let mut seen = Vec::new();
    for _ in 0..41 {
        let (before, began) = (neighbours.polls(), Instant::now());
        operation().await;
        let ticks = (began.elapsed().as_micros() as u64 + 1_500) / 2_000;
        let excused = if excuses_time { 61 * ticks } else { 0 };
        seen.push((neighbours.polls() - before).saturating_sub(excused));
    }
    seen.sort();
    seen[seen.len() / 2]
}

/// Asserts that the actors wait for at most a quarter more polls than their twin, and one round.
async fn assert_level<A: Future, T: Future>(actors: impl Fn() -> A, twin: impl Fn() -> T) {
    assert_level_within(0, actors, twin).await;
}

async fn assert_level_within<A: Future, T: Future>(
    extra: u64,
    actors: impl Fn() -> A,
    twin: impl Fn() -> T,
) {
    let actors = polls_during(true, actors).await;
    let twin = polls_during(false, twin).await;
    assert!(
        actors <= twin + twin / 4 + ROUND + extra,
        "actors wait for {actors} polls, and tasks for {twin}"
    );
}

fn workers(system: &System, count: usize) -> (Vec<WorkerHandle>, Vec<Twin>) {
    let pair = |_| (Worker::spawn(system, State), Twin::spawn());
    (0..count).map(pair).unzip()
}

/// Runs a loop of three calls in each of 16 tasks.
async fn callers<F: Future + Send>(call: impl Fn() -> F + Clone + Send + 'static) {
    let mut tasks = JoinSet::new();
    for _ in 0..16 {
        let call = call.clone();
        tasks.spawn(async move {
            for _ in 0..3 {
                call().await;
            }
        });
    }
    tasks.join_all().await;
}

#[test]
fn ask_behind_tells_is_level() {
    on_one_worker(|system| async move {
        let (actor, twin) = (Worker::spawn(&system, State), Twin::spawn());
        for tells in [0, 3, 15, 100, 1_000] {
            let actors = || async {
                (0..tells).for_each(|_| actor.add().unwrap());
                actor.get().await.unwrap();
            };
            let tasks = || async {
                (0..tells).for_each(|_| twin.add());
                twin.ask(Request::Get).await;
            };
            assert_level(actors, tasks).await;
        }
    });
}

#[test]
fn ask_beside_steady_senders_is_level() {
    on_one_worker(|system| async move {
        for (senders, tells) in [(1, 5), (8, 1), (8, 3)] {
            let (actor, twin) = (Worker::spawn(&system, State), Twin::spawn());
            let mut tasks = JoinSet::new();
            for (told, told_twin) in vec![(actor.clone(), twin.clone()); senders] {
                tasks.spawn(async move {
                    while (0..tells).all(|_| told.add().is_ok()) {
                        (0..tells).for_each(|_| told_twin.add());
                        queue_again().await;
                    }
                });
            }
            let actors = || async { actor.get().await.unwrap() };
            assert_level(actors, || twin.ask(Request::Get)).await;
            // The tells that come while a handler waits look like a queue that grows.
            let actors = || async {
                let _waits = actor.jobs().send();
                queue_again().await;
                actor.get().await.unwrap();
            };
            let tasks = || async {
                assert!(twin.0.send((Request::Jobs, None)).is_ok());
                queue_again().await;
                twin.ask(Request::Get).await;
            };
            // An await renews the budget of a task, but not the turn of an actor, which so may end once more.
            assert_level_within(61, actors, tasks).await;
            let actors = || async { actor.pause().await.unwrap() };
            assert_level(actors, || twin.ask(Request::Pause)).await;
        }
    });
}

#[test]
fn many_callers_are_level() {
    on_one_worker(|system| async move {
        let (plain, guarded) = (
            Worker::spawn(&system, State),
            Guarded::spawn(&system, State),
        );
        let twin = Twin::spawn();
        let tasks = || {
            let twin = twin.clone();
            callers(move || {
                let twin = twin.clone();
                async move { twin.ask(Request::Get).await }
            })
        };
        let plain = || {
            let actor = plain.clone();
            callers(move || {
                let ask = actor.get();
                async { ask.await.unwrap() }
            })
        };
        let guarded = || {
            let actor = guarded.clone();
            callers(move || {
                let ask = actor.get();
                async { ask.await.unwrap() }
            })
        };
        assert_level(plain, tasks).await;
        assert_level(guarded, tasks).await;
    });
}

#[test]
fn asks_in_handlers_are_level() {
    on_one_worker(|system| async move {
        let (actors, twins) = workers(&system, 5);
        let chain = || async { actors[0].chain(actors[1..].to_vec()).await.unwrap() };
        assert_level(chain, || twins[0].ask(Request::Chain(twins[1..].to_vec()))).await;
        let gather = || async { actors[0].gather(actors[1..].to_vec()).await.unwrap() };
        assert_level(gather, || {
            twins[0].ask(Request::Gather(twins[1..].to_vec()))
        })
        .await;
    });
}

#[test]
fn handler_that_wakes_itself_is_level() {
    on_one_worker(|system| async move {
        let (actor, twin) = (Worker::spawn(&system, State), Twin::spawn());
        let actors = || async { actor.jobs().await.unwrap() };
        assert_level(actors, || twin.ask(Request::Jobs)).await;
    });
}

#[test]
fn pipes_and_streams_are_level() {
    on_one_worker(|system| async move {
        let (actor, twin) = (Worker::spawn(&system, State), Twin::spawn());
        let pipe = || async { actor.pipe().await.unwrap() };
        assert_level(pipe, || twin.ask(Request::Pipe(twin.clone()))).await;
        let attach = || async {
            let (done, is_done) = oneshot::channel();
            actor.attach(full_channel(500), done).unwrap();
            is_done.await.unwrap();
        };
        // A stream has a dedicated task, which reads 16 items ahead.
        let drain = || {
            let (mut items, (sender, mut read)) = (full_channel(500), mpsc::channel(16));
            tokio::spawn(async move {
                while let Some(item) = items.recv().await {
                    sender.send(item).await.unwrap();
                }
            });
            tokio::spawn(async move { while read.recv().await.is_some() {} })
        };
        assert_level(attach, drain).await;
    });
}

#[test]
fn batches_are_level_with_recv_many() {
    on_one_worker(|system| async move {
        let writer = Writer::spawn(&system, State);
        let actors = || async {
            (0..2_000).for_each(|_| writer.line(0).unwrap());
            writer.get().await.unwrap();
        };
        let tasks = || {
            let (mut lines, mut batch) = (full_channel(2_000), Vec::new());
            tokio::spawn(async move {
                while lines.recv_many(&mut batch, 100).await > 0 {
                    batch.clear();
                }
            })
        };
        assert_level(actors, tasks).await;
    });
}

#[test]
fn fan_out_is_level() {
    on_one_worker(|system| async move {
        let (actors, twins) = workers(&system, 20);
        let actors = || {
            join_all(actors.iter().map(|actor| {
                (0..10).for_each(|_| actor.add().unwrap());
                actor.get().send()
            }))
        };
        let tasks = || {
            join_all(twins.iter().map(|twin| {
                (0..10).for_each(|_| twin.add());
                twin.ask(Request::Get)
            }))
        };
        assert_level(actors, tasks).await;
    });
}

#[test]
fn spawn_ask_and_stop_are_level() {
    on_one_worker(|system| async move {
        let actors = || async {
            let actor = Worker::spawn(&system, State);
            actor.get().await.unwrap();
            actor.stop();
            actor.stopped().await;
        };
        let tasks = || async {
            Twin::spawn().ask(Request::Get).await;
            tokio::spawn(async {}).await.unwrap();
        };
        assert_level(actors, tasks).await;
    });
}

/// A busy worker takes one task from tokio's global queue in up to 127 polls, so a timer must not wake from outside.
#[test]
fn timers_that_are_due_together_fire_within_a_few_rounds() {
    on_one_worker(|system| async move {
        let actors = Vec::from_iter((0..100).map(|_| Worker::spawn(&system, State)));
        let (neighbours, _tasks) = Neighbours::start();
        let mut spreads = Vec::new();
        for _ in 0..9 {
            let (due, (sender, mut fired)) = (
                system.now() + Duration::from_millis(20),
                mpsc::unbounded_channel(),
            );
            for actor in &actors {
                let polls = neighbours.clone();
                actor.remind(due, polls, sender.clone()).unwrap();
            }
            let (first, mut last) = (fired.recv().await.unwrap(), 0);
            for _ in 1..actors.len() {
                last = fired.recv().await.unwrap();
            }
            spreads.push(last - first);
        }
        // A round in which the machine has kept the worker waiting says nothing: its timers were overdue.
        let least = spreads.iter().min().unwrap();
        assert!(
            *least <= 2 * 61,
            "polls from the first to the last: {spreads:?}"
        );
    });
}
