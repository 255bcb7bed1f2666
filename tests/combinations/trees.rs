//! Programs whose actors call one another: a tree of two levels with a pool, and a key, a spawned child and a lone actor.
//!
//! A job follows a route through some of them. Each state owns something exclusive in its background work. Beside
//! them the tree has a task, a child that is left out, and one that starts late. The rules are in `tree_rules.rs`.

use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::SeqCst};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use crate::support::with_causes;
use futures_util::future::{self, BoxFuture, FutureExt};
use futures_util::stream::{self, StreamExt};
use zctor::prelude::*;
use zctor::{ActorId, ActorPool, Batch, ExitReason, PoolOf, Retry, supervising};
use zctor_keyed::prelude::*;

use crate::programs::MS;

/// The error of a job that fails. It has the words of a refusal, and is none.
pub const BAD_JOB: &str = "the actor of the play has stopped, and was killed";

/// The places of the actors. A route leads only to earlier ones, so it has no cycle.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum At {
    Key,
    Alone,
    /// A child of `spawn_child`, below `Inner`.
    Spawned,
    /// A child of the supervisor in the middle.
    Inner,
    Pool,
    /// A child of the root, which stops first.
    Outer,
}

impl At {
    pub const ALL: [At; 6] = [
        At::Key,
        At::Alone,
        At::Spawned,
        At::Inner,
        At::Pool,
        At::Outer,
    ];
}

/// The way in which an actor gets a job, and passes it on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Way {
    Await,
    /// Like `Await`, and an error becomes a string.
    Stringify,
    Batch,
    Defer,
    Forward,
    Pipe,
    /// Like `Pipe`, and the future turns an error into a string.
    PipeString,
    Timer,
    Send,
    /// In a spawned future, which panics with an error.
    Spawn,
}

impl Way {
    pub const ALL: [Way; 10] = {
        use Way::*;
        [
            Await, Stringify, Batch, Defer, Forward, Pipe, PipeString, Timer, Send, Spawn,
        ]
    };
}

/// The behaviour of the last actor of a route.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Task {
    Succeed,
    Fail,
    Panic,
    SpawnChild,
    StartDynamic,
    SendByProtocol,
    TellOuter,
}

#[derive(Clone, Debug)]
pub struct Job {
    /// The next step is the last element.
    pub route: Vec<(At, Way)>,
    pub takes: Duration,
    pub task: Task,
}

#[derive(Clone, Debug, Default)]
pub struct Seen {
    pub starts: usize,
    pub stops: usize,
    pub counted: usize,
    /// The times at which a job that succeeds has ended here.
    pub successes: Vec<Duration>,
    /// A state has started while the work of the one before still had its lease.
    pub has_met_old_work: bool,
    /// The items that have left the source of a stream, and the futures that were marked.
    pub fed: usize,
    /// The items and futures that were handled, or replaced by an item that was.
    pub eaten: usize,
}

/// The messages that an actor makes of its background work.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Source {
    Stream,
    BatchedStream,
    LatestStream,
    PipedFuture,
}

#[derive(Clone, Copy, Debug)]
pub struct Feed {
    pub source: Source,
    /// The time of a future, or between the bursts of a stream.
    pub pause: Duration,
    /// The time of each handler, which then tells an actor, and returns its refusal.
    pub takes: Duration,
    pub tells: At,
}

type Answer = BoxFuture<'static, Result<(), AskError>>;

/// The handle of an actor of either enum.
pub trait Peer: Send + Sync {
    /// Sends the ask now.
    fn ask(&self, way: Way, job: Job, timeout: Option<Duration>) -> Answer;
    fn retry(&self, way: Way, job: Job, retries: u32) -> Answer;
    fn forward(&self, way: Way, job: Job, reply: Reply<()>);
    /// Makes a long poll with retries, which is never answered.
    fn watch(&self) -> Answer;
    fn count(&self) -> zctor::Result<()>;
    fn feed(&self, feed: Feed);
    fn crash(&self);
    fn kill(&self);
    fn id(&self) -> ActorId;
    fn stopped(&self) -> BoxFuture<'static, ExitReason>;
}

pub struct World {
    pub system: System,
    began: std::time::Instant,
    /// The time of each hook.
    pub hooks_take: Duration,
    peers: Mutex<[Option<Arc<dyn Peer>>; 6]>,
    guests: Mutex<Option<GuestsHandle>>,
    seen: Mutex<[Seen; 6]>,
    leases: [AtomicBool; 6],
    /// The task has finished after its signal, and before any other child of the tree has stopped.
    pub has_drained_first: AtomicBool,
    /// The attempts to start the child with `retry_start`.
    late_starts: AtomicUsize,
}

impl World {
    pub fn new(system: &System, hooks_take: Duration) -> Arc<World> {
        Arc::new(World {
            system: system.clone(),
            began: system.now(),
            hooks_take,
            peers: Mutex::default(),
            guests: Mutex::default(),
            seen: Mutex::default(),
            leases: Default::default(),
            has_drained_first: AtomicBool::new(false),
            late_starts: AtomicUsize::new(0),
        })
    }

    pub fn now(&self) -> Duration {
        self.system.now() - self.began
    }

    pub fn peer(&self, at: At) -> Arc<dyn Peer> {
        self.peers.lock().unwrap()[at as usize].clone().unwrap()
    }

    fn set_peer(&self, at: At, peer: impl Peer + 'static) {
        self.peers.lock().unwrap()[at as usize] = Some(Arc::new(peer));
    }

    pub fn seen(&self) -> MutexGuard<'_, [Seen; 6]> {
        self.seen.lock().unwrap()
    }

    pub fn is_leased(&self, at: At) -> bool {
        self.leases[at as usize].load(SeqCst)
    }

    /// Drops the handles, which would keep the world alive through the states.
    pub fn end(&self) {
        let handles = (
            std::mem::take(&mut *self.peers.lock().unwrap()),
            self.guests.lock().unwrap().take(),
        );
        drop(handles);
    }

    /// Returns the next actor of a job, and removes it from the route.
    pub fn next(&self, job: &mut Job) -> Option<(Arc<dyn Peer>, Way)> {
        job.route.pop().map(|(at, way)| (self.peer(at), way))
    }
}

/// Stands for a socket, which only one state of an actor can have.
struct Lease(Arc<World>, At);

impl Drop for Lease {
    fn drop(&mut self) {
        self.0.leases[self.1 as usize].store(false, SeqCst);
    }
}

#[actor]
enum Guest {
    Greet,
}

struct GuestState;

#[handlers]
impl GuestActor for GuestState {
    fn greet(&self) {}
}

#[supervisor]
enum Guests {
    #[child]
    Host(Guest),
    #[child(dynamic)]
    Guest(Guest),
}

impl GuestsChildren for GuestState {
    fn host(&mut self, _: &GuestsHandle) -> Child<Guest> {
        Guest::child(GuestState)
    }
    fn guest(&mut self, _: &GuestsHandle) -> Child<Guest> {
        Guest::child(GuestState)
    }
}

#[supervisor(max_restarts = unlimited, backoff)]
enum Feeds {
    #[child]
    Absent(Guest),
    #[child(retry_start)]
    Late(Guest),
}

impl FeedsChildren for Arc<World> {
    fn absent(&mut self, _: &FeedsHandle) -> Child<Guest> {
        Child::ignore()
    }
    fn late(&mut self, _: &FeedsHandle) -> Child<Guest> {
        let is_up = self.late_starts.fetch_add(1, SeqCst) >= 4;
        let state = is_up.then_some(GuestState).ok_or("the server is down");
        Guest::child_from(future::ready(state)).backoff(MS, 8 * MS)
    }
}

fn server(world: Arc<World>) -> Child<supervising::Task> {
    supervising::Task::child(|stop| async move {
        stop.await;
        world.system.sleep(world.hooks_take).await;
        let stops = [At::Inner, At::Pool, At::Outer].map(|at| world.seen()[at as usize].stops);
        world.has_drained_first.store(stops == [0; 3], SeqCst);
        Ok(())
    })
}

/// The root of a tree that has started.
pub struct Root {
    pub stop: Box<dyn Fn() + Send>,
    pub stopped: BoxFuture<'static, ExitReason>,
    pub _keeps_alive: Box<dyn Send>,
}

macro_rules! program {
    ($module:ident, [$($options:tt)*]) => { pub mod $module {
        use super::*;

        #[actor(key = u8, $($options)*)]
        enum Node {
            #[reply(())] #[idempotent]
            Plain(Way, Job),
            #[reply(())] #[idempotent] #[batch(max = 4, within = "1ms")]
            Batched(Job),
            #[reply((), deferred)] #[idempotent]
            Deferred(Way, Job),
            #[reply((), deferred)] #[idempotent]
            Watch,
            Count,
            Crash,
            Feed(Feed),
            #[internal]
            Item(Feed),
            #[internal] #[batch(max = 4, within = "1ms")]
            Row(Feed),
            /// With the number of items so far.
            #[latest]
            Newest(Feed, usize),
            #[internal]
            Resume(Job, Reply<()>),
            #[internal]
            Done(zctor::Result<()>, Reply<()>),
        }

        struct NodeState {
            world: Arc<World>,
            at: At,
            watchers: Vec<Reply<()>>,
        }

        async fn state(world: Arc<World>, at: At) -> zctor::Result<NodeState> {
            Ok(NodeState { world, at, watchers: Vec::new() })
        }

        impl NodeState {
            fn note(&self, note: impl FnOnce(&mut Seen)) {
                note(&mut self.world.seen()[self.at as usize]);
            }

            async fn work(&mut self, mut job: Job, ctx: &mut Context<Node>) -> zctor::Result<()> {
                let world = Arc::clone(&self.world);
                world.system.sleep(job.takes).await;
                if let Some((next, way)) = world.next(&mut job) {
                    return Ok(next.ask(way, job, None).await?);
                }
                match job.task {
                    Task::Succeed => self.note(|seen| seen.successes.push(world.now())),
                    Task::Fail | Task::Panic => {
                        if job.task == Task::Panic {
                            std::panic::resume_unwind(Box::new(BAD_JOB));
                        }
                        return Err(BAD_JOB.into());
                    }
                    Task::SpawnChild => _ = ctx.spawn_child(Guest::child(GuestState))?,
                    Task::StartDynamic => {
                        let guests = world.guests.lock().unwrap().clone();
                        guests.unwrap().start_guest().await?;
                    }
                    Task::SendByProtocol => _ = world.system.send(Guest::Greet)?,
                    Task::TellOuter => world.peer(At::Outer).count().and_then(|()| Ok(self.uncount(At::Outer)))?,
                }
                Ok(())
            }

            async fn eat(&mut self, feed: Feed, eaten: impl FnOnce(usize) -> usize) -> zctor::Result<()> {
                self.note(|seen| seen.eaten = eaten(seen.eaten));
                self.world.system.sleep(feed.takes).await;
                self.world.peer(feed.tells).count()
            }

            /// Keeps a `Count` of an actor out of the counts of the test's own.
            fn uncount(&self, at: At) {
                let counted = &mut self.world.seen()[at as usize].counted;
                *counted = counted.wrapping_sub(1);
            }
        }

        #[handlers]
        impl NodeActor for NodeState {
            async fn on_start(&mut self, ctx: &mut Context<Node>) -> zctor::Result<()> {
                let (world, at) = (Arc::clone(&self.world), self.at);
                let was_leased = world.leases[at as usize].swap(true, SeqCst);
                let mut starts = 0;
                self.note(|seen| {
                    seen.has_met_old_work |= was_leased;
                    seen.starts += 1;
                    starts = seen.starts;
                });
                let lease = Lease(Arc::clone(&world), at);
                let holds = async move {
                    let _lease = lease;
                    future::pending::<()>().await;
                };
                match (starts + at as usize) % 3 {
                    0 => ctx.spawn(holds),
                    1 => ctx.pipe(holds, |()| Node::Crash),
                    _ => ctx.attach(stream::once(holds), |()| Node::Crash),
                };
                if at == At::Inner && !world.system.is_shutting_down() {
                    let child = ctx.spawn_child(Node::child_from(state(Arc::clone(&world), At::Spawned)));
                    child.into_iter().for_each(|child| world.set_peer(At::Spawned, child));
                }
                world.system.sleep(world.hooks_take).await;
                Ok(())
            }
            async fn on_stop(&mut self) -> zctor::Result<()> {
                self.world.system.sleep(self.world.hooks_take).await;
                self.note(|seen| seen.stops += 1);
                let job = Job { route: Vec::new(), takes: Duration::ZERO, task: Task::SendByProtocol };
                let farewell = self.world.peers.lock().unwrap()[At::Outer as usize].clone();
                match farewell.filter(|outer| self.at == At::Pool && outer.stopped().now_or_never().is_some()) {
                    Some(outer) => Ok(outer.ask(Way::Await, job, None).await?),
                    None => Ok(()),
                }
            }

            async fn plain(&mut self, way: Way, job: Job, ctx: &mut Context<Node>) -> zctor::Result<()> {
                match self.work(job, ctx).await {
                    Err(error) if way == Way::Stringify => Err(format!("no luck: {:?}", with_causes(error)).into()),
                    result => result,
                }
            }
            async fn batched(&mut self, batch: Batch<(Job, Reply<()>)>, ctx: &mut Context<Node>) -> zctor::Result<()> {
                for (job, reply) in batch {
                    reply.send(self.work(job, ctx).await?);
                }
                Ok(())
            }
            async fn deferred(&mut self, way: Way, mut job: Job, reply: Reply<()>, ctx: &mut Context<Node>) -> zctor::Result<()> {
                let passes_on = matches!(way, Way::Forward | Way::Pipe | Way::PipeString | Way::Spawn);
                match (way, passes_on.then(|| self.world.next(&mut job)).flatten()) {
                    (Way::Forward, Some((next, way))) => next.forward(way, job, reply),
                    (Way::Spawn, Some((next, way))) => {
                        ctx.spawn(async move {
                            match next.ask(way, job, None).await {
                                Ok(()) => reply.send(()),
                                Err(error) => std::panic::resume_unwind(Box::new(with_causes(error))),
                            }
                        });
                    }
                    (_, Some((next, next_way))) => {
                        let answer = next.ask(next_way, job, None);
                        let failure = move |error: AskError| match way {
                            Way::PipeString => Failure::msg(with_causes(error)),
                            _ => error.into(),
                        };
                        ctx.pipe(async move { answer.await.map_err(failure) }, |result| Node::Done(result, reply));
                    }
                    (Way::Timer, _) => _ = ctx.send_after(MS, Node::Resume(job, reply)),
                    (Way::Send, _) => ctx.send(Node::Resume(job, reply))?,
                    _ => reply.send(self.work(job, ctx).await?),
                }
                Ok(())
            }
            async fn resume(&mut self, job: Job, reply: Reply<()>, ctx: &mut Context<Node>) -> zctor::Result<()> {
                reply.send(self.work(job, ctx).await?);
                Ok(())
            }
            fn done(&mut self, result: zctor::Result<()>, reply: Reply<()>) -> zctor::Result<()> {
                reply.send(result?);
                Ok(())
            }
            fn feed(&mut self, feed: Feed, ctx: &mut Context<Node>) {
                let (world, at, system) = (Arc::clone(&self.world), self.at, ctx.system().clone());
                if feed.source == Source::PipedFuture {
                    self.note(|seen| seen.fed += 1);
                    ctx.pipe(system.sleep(feed.pause), move |()| Node::Item(feed));
                    return;
                }
                let bursts = stream::repeat(()).then(move |()| system.sleep(feed.pause));
                ctx.attach(bursts.flat_map(|()| stream::iter(0..7)), move |_| {
                    let fed = &mut world.seen()[at as usize].fed;
                    *fed += 1;
                    match feed.source {
                        Source::BatchedStream => Node::Row(feed),
                        Source::LatestStream => Node::Newest(feed, *fed),
                        _ => Node::Item(feed),
                    }
                });
            }
            async fn item(&mut self, feed: Feed) -> zctor::Result<()> {
                self.eat(feed, |eaten| eaten + 1).await
            }
            async fn row(&mut self, rows: Batch<Feed>) -> zctor::Result<()> {
                self.eat(*rows.iter().next().unwrap(), |eaten| eaten + rows.len()).await
            }
            async fn newest(&mut self, feed: Feed, fed: usize) -> zctor::Result<()> {
                self.eat(feed, |_| fed).await
            }
            fn watch(&mut self, reply: Reply<()>) {
                self.watchers.push(reply);
            }
            fn count(&mut self) {
                self.note(|seen| seen.counted = seen.counted.wrapping_add(1));
            }
            fn crash(&mut self) -> zctor::Result<()> {
                Err("a crash behind a tell".into())
            }
        }

        impl NodeHandle {
            fn ask_for(&self, way: Way, job: Job) -> zctor::sending::IdempotentAsk<Node, ()> {
                match way {
                    Way::Await | Way::Stringify => self.plain(way, job),
                    Way::Batch => self.batched(job),
                    _ => self.deferred(way, job),
                }
            }
        }

        impl Peer for NodeHandle {
            fn ask(&self, way: Way, job: Job, timeout: Option<Duration>) -> Answer {
                self.ask_for(way, job).timeout(timeout.unwrap_or(Duration::MAX)).send().boxed()
            }
            fn retry(&self, way: Way, job: Job, retries: u32) -> Answer {
                self.ask_for(way, job).retry(Retry::times(retries).backoff(MS, 4 * MS)).boxed()
            }
            fn forward(&self, way: Way, job: Job, reply: Reply<()>) {
                self.ask_for(way, job).forward(reply);
            }
            fn watch(&self) -> Answer {
                NodeHandle::watch(self).retry(Retry::times(1_000).backoff(MS, MS)).boxed()
            }
            fn count(&self) -> zctor::Result<()> {
                Ok(NodeHandle::count(self)?)
            }
            fn feed(&self, feed: Feed) {
                NodeHandle::feed(self, feed).unwrap();
            }
            fn crash(&self) {
                NodeHandle::crash(self).or_drop();
            }
            fn kill(&self) {
                self.actor().kill();
            }
            fn id(&self) -> ActorId {
                self.actor().id()
            }
            fn stopped(&self) -> BoxFuture<'static, ExitReason> {
                self.actor().stopped().boxed()
            }
        }

        #[supervisor(max_restarts = 1000, within = "3600s")]
        enum Middle {
            #[child]
            Inner(Node),
        }

        #[supervisor(max_restarts = 1000, within = "3600s")]
        enum Top {
            #[child]
            Middle(Middle),
            #[child]
            Pool(PoolOf<Node>),
            #[child]
            Outer(Node),
            #[child]
            Guests(Guests),
            #[child]
            Feeds(Feeds),
            #[child]
            Server(supervising::Task),
        }

        struct Parts(Arc<World>);

        impl MiddleChildren for Parts {
            fn inner(&mut self, _: &MiddleHandle) -> Child<Node> {
                Node::child_from(state(Arc::clone(&self.0), At::Inner))
            }
        }

        impl TopChildren for Parts {
            fn middle(&mut self, _: &TopHandle) -> Child<Middle> {
                Middle::child(Parts(Arc::clone(&self.0)))
            }
            fn pool(&mut self, _: &TopHandle) -> Child<PoolOf<Node>> {
                let world = Arc::clone(&self.0);
                let builder = Node::pool_builder_from(move |_| state(Arc::clone(&world), At::Pool));
                builder.size(1).max_restarts(1000).within(Duration::from_secs(3600)).child()
            }
            fn outer(&mut self, _: &TopHandle) -> Child<Node> {
                Node::child_from(state(Arc::clone(&self.0), At::Outer))
            }
            fn guests(&mut self, _: &TopHandle) -> Child<Guests> {
                Guests::child(GuestState)
            }
            fn feeds(&mut self, _: &TopHandle) -> Child<Feeds> {
                Feeds::child(Arc::clone(&self.0))
            }
            fn server(&mut self, _: &TopHandle) -> Child<supervising::Task> {
                server(Arc::clone(&self.0))
            }
        }

        pub async fn start(world: Arc<World>) -> Root {
            let (system, for_keys) = (world.system.clone(), Arc::clone(&world));
            let keys = Node::keyed_from(&system, move |_: u8| state(Arc::clone(&for_keys), At::Key));
            let top = Top::start(&system, Parts(Arc::clone(&world))).await.unwrap();
            let pool: ActorPool<Node> = top.pool();
            world.set_peer(At::Key, keys.get(0));
            world.set_peer(At::Alone, Node::spawn_from(&system, state(Arc::clone(&world), At::Alone)));
            world.set_peer(At::Inner, top.middle().inner());
            world.set_peer(At::Pool, pool.next());
            world.set_peer(At::Outer, top.outer());
            *world.guests.lock().unwrap() = Some(top.guests());
            Root {
                stopped: top.stopped().boxed(),
                stop: Box::new(move || top.stop()),
                _keeps_alive: Box::new(keys),
            }
        }
    } };
}

program!(shared, [thread = shared]);
program!(local, [thread = local]);
