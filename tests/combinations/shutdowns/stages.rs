//! The enums, states and supervisors that carry a program out.

use std::collections::BTreeMap;
use std::pin::pin;
use std::sync::Arc;

use futures_util::future::{BoxFuture, FusedFuture, FutureExt};
use futures_util::stream::{self, StreamExt};
use zctor::pools_and_topics::{Subscription, Topic};
use zctor::prelude::*;
use zctor::supervising::Task;
use zctor::{ActorPool, Batch, PoolOf, Protocol};
use zctor_keyed::prelude::*;

use super::layout::Kind;
use super::ledger::{Feature, Piece, What};
use super::program::{Route, Trouble, Way, Work};
use super::world::{Job, Peer, World};

/// The number of jobs of a stream or a task. It is more than a stream reads ahead.
const JOBS: u32 = 20;

#[derive(Clone)]
pub struct State {
    world: Arc<World>,
    /// None for an actor that a handler has started for one job.
    node: Option<usize>,
    /// Its `on_stop`, from the end of `on_start` on.
    hook: Option<Piece>,
}

/// The messages that a state sends to itself.
trait Stage: Protocol {
    fn item(job: Job) -> Self;
    fn worked(job: Job) -> Self;
}

impl State {
    pub fn new(world: &Arc<World>, node: Option<usize>) -> State {
        State {
            world: Arc::clone(world),
            node,
            hook: None,
        }
    }

    async fn begin<P: Stage>(&mut self, ctx: &mut Context<P>) -> zctor::Result<()> {
        let layout = &self.world.program.layout;
        for node in Vec::from_iter(self.node.into_iter().flat_map(|it| layout.below(it))) {
            let state = State::new(&self.world, Some(node));
            let started = match (layout.0[node].kind, layout.0[node].of_enum) {
                (Kind::Child, 0) => ctx
                    .spawn_child(First::child(state))?
                    .started()
                    .map(drop)
                    .boxed(),
                (Kind::Child, 1) => ctx
                    .spawn_child(Second::child(state))?
                    .started()
                    .map(drop)
                    .boxed(),
                (Kind::Child, _) => ctx
                    .spawn_child(Third::child(state))?
                    .started()
                    .map(drop)
                    .boxed(),
                _ => state.spawn(),
            };
            started.await;
        }
        self.hook = Some(self.world.ledger().open(What::Hook(self.node)));
        Ok(())
    }

    /// Starts a plain actor, a pool or keys. The future waits for the start, so that the ages follow the layout.
    pub fn spawn(self) -> BoxFuture<'static, ()> {
        let node = self.node.unwrap();
        match self.world.program.layout.0[node].of_enum {
            0 => First::start_node(self, node),
            1 => Second::start_node(self, node),
            _ => Third::start_node(self, node),
        }
    }

    async fn handle<P: Stage>(&mut self, job: Job, ctx: &mut Context<P>) -> zctor::Result<()> {
        let world = Arc::clone(&self.world);
        let hop = job.hop();
        if hop.trouble == Some(Trouble::Crash) && world.system.is_shutting_down() {
            world.reach(Feature::Trouble(Trouble::Crash));
            for piece in [job.piece, self.hook.unwrap()] {
                world.ledger().excuse(piece, "it has crashed");
            }
            return Err("a crash".into());
        }
        if let Some(node) = self.node {
            world.reach_node(node);
        }
        match hop.work {
            _ if self.node.is_none() || hop.work == Work::Handler => {
                world.work(hop).await;
                world.pass_on(&job).await?;
            }
            Work::NewChild => {
                let helper = ctx.spawn_child(Helper::child(State::new(&world, None)))?;
                helper.told(job)?;
            }
            Work::NewActor => Helper::spawn(&world.system, State::new(&world, None)).told(job)?,
            Work::Blocking => _ = ctx.spawn_blocking(|| (), |_| P::worked(job)),
            Work::Pipe => _ = ctx.pipe(async move { world.work(hop).await }, |()| P::worked(job)),
            _ => {
                ctx.spawn(async move {
                    world.work(hop).await;
                    if let Err(refusal) = world.pass_on(&job).await {
                        // A spawned future cannot return an error.
                        world.ledger().excuse(job.piece, refusal);
                    }
                });
            }
        }
        Ok(())
    }

    async fn handle_all<P: Stage>(
        &mut self,
        jobs: Vec<Job>,
        ctx: &mut Context<P>,
    ) -> zctor::Result<()> {
        let mut result = Ok(());
        for job in jobs {
            match &result {
                Ok(()) => result = self.handle(job, ctx).await,
                Err(_) => self
                    .world
                    .ledger()
                    .excuse(job.piece, "its batch has failed"),
            }
        }
        result
    }

    fn read<P: Stage>(&self, route: Route, ctx: &mut Context<P>) {
        let world = Arc::clone(&self.world);
        let jobs = stream::iter(0..JOBS).then(move |index| {
            let world = Arc::clone(&world);
            let route = Arc::clone(&route);
            async move {
                // Streams have bursts of 1, 10 or 19 items, and some pauses are long enough for a turn.
                if index % (u32::from(route[0].key) * 9 + 1) == 0 {
                    world.wait(index).await;
                }
                world.reach(Feature::Stream);
                world.open(&route, 0)
            }
        });
        ctx.attach(jobs, P::item);
    }

    async fn flush<P: Stage>(&mut self, ctx: &mut Context<P>) -> zctor::Result<()> {
        let world = Arc::clone(&self.world);
        if let Some(node) = self.node {
            let route = &world.program.flushes[node];
            world.wait(node as u32 % 3).await;
            world.send(route, 0).await?;
            if let Some(hop) = route.first() {
                world.reach(Feature::Flush);
                if !world.program.order.stops_before(node, hop.to) {
                    world.reach(Feature::Trouble(Trouble::FlushToAnybody));
                }
                if hop.trouble == Some(Trouble::FutureInHook) {
                    world.reach(Feature::Trouble(Trouble::FutureInHook));
                    let piece = world.ledger().open(What::FutureOfHook(node));
                    let world = Arc::clone(&world);
                    ctx.spawn(async move {
                        world.wait(1).await;
                        world.ledger().finish(piece);
                    });
                }
            }
        }
        world.ledger().finish(self.hook.unwrap());
        Ok(())
    }
}

macro_rules! stage {
    ($name:ident, $actor:ident, $handle:ident, { $($hooks:tt)* }) => {
        #[actor(key = u8)]
        enum $name {
            Told(Job),
            #[reply(())]
            Asked(Job),
            #[batch(max = 4, within = "3ms")]
            Batched(Job),
            Held(Job),
            Listen(Route),
            #[internal]
            Worked(Job),
        }

        impl Stage for $name {
            fn item(job: Job) -> $name {
                match job.hop().way {
                    Way::Batch => $name::Batched(job),
                    _ => $name::Told(job),
                }
            }
            fn worked(job: Job) -> $name {
                $name::Worked(job)
            }
        }

        #[handlers]
        impl $actor for State {
            $($hooks)*
            async fn on_start(&mut self, ctx: &mut Context<$name>) -> zctor::Result<()> {
                let layout = &self.world.program.layout;
                if let Some(node) = self.node.filter(|it| layout.is_single(*it)) {
                    let handle = ctx.handle();
                    if self.world.add(node, move |_| handle.clone()) {
                        self.world.reach(Feature::Restart);
                    }
                }
                self.begin(ctx).await
            }
            async fn told(&mut self, job: Job, ctx: &mut Context<$name>) -> zctor::Result<()> {
                self.handle(job, ctx).await
            }
            async fn asked(&mut self, job: Job, ctx: &mut Context<$name>) -> zctor::Result<()> {
                self.handle(job, ctx).await
            }
            async fn batched(
                &mut self,
                jobs: Batch<Job>,
                ctx: &mut Context<$name>,
            ) -> zctor::Result<()> {
                self.handle_all(jobs.collect(), ctx).await
            }
            async fn held(&mut self, job: Job, ctx: &mut Context<$name>) -> zctor::Result<()> {
                self.handle(job, ctx).await
            }
            fn listen(&mut self, route: Route, ctx: &mut Context<$name>) {
                self.read(route, ctx);
            }
            async fn worked(&mut self, job: Job) -> zctor::Result<()> {
                self.world.pass_on(&job).await
            }
            async fn on_stop(&mut self, ctx: &mut Context<$name>) -> zctor::Result<()> {
                self.flush(ctx).await
            }
        }

        impl Peer for $handle {
            fn tell(&self, job: Job) -> zctor::Result<()> {
                match job.hop().way {
                    Way::Batch => Ok(self.batched(job)?),
                    _ if job.hop().trouble == Some(Trouble::Held) => Ok(self.held(job)?),
                    _ => Ok(self.told(job)?),
                }
            }
            fn ask(&self, job: Job) -> BoxFuture<'static, Result<(), AskError>> {
                self.asked(job).into_future().boxed()
            }
            fn attach(&self, route: Route) {
                self.listen(route).or_drop();
            }
            fn subscribe(&self, topic: &Topic<Job>) -> Subscription {
                topic.subscribe(self.recipient($name::Told))
            }
            fn kill(&self) {
                self.actor().kill();
            }
        }
    };
    ($name:ident, $actor:ident, $handle:ident, of nodes, $hooks:tt) => {
        stage!($name, $actor, $handle, $hooks);

        impl $name {
            fn start_node(state: State, node: usize) -> BoxFuture<'static, ()> {
                let world = Arc::clone(&state.world);
                match world.program.layout.0[node].kind {
                    Kind::Pool => {
                        let pool = $name::pool(&world.system, 2, move |_| state.clone());
                        let started = pool.started().map(drop).boxed();
                        world.add(node, move |_| pool.next());
                        started
                    }
                    Kind::Keys => {
                        let keys = $name::keyed(&world.system, move |_: u8| state.clone());
                        world.add(node, move |key| keys.get(key));
                        async {}.boxed()
                    }
                    _ => {
                        let handle = $name::spawn(&world.system, state);
                        async move { _ = handle.started().await }.boxed()
                    }
                }
            }
        }
    };
}

stage!(First, FirstActor, FirstHandle, of nodes, {});
stage!(Second, SecondActor, SecondHandle, of nodes, {});
stage!(Third, ThirdActor, ThirdHandle, of nodes, {
    fn ready(&self, next: ThirdKind) -> bool {
        next != ThirdKind::Held
    }
});
// A separate enum, so that its actors change the age of no other.
stage!(Helper, HelperActor, HelperHandle, {});

#[supervisor]
enum Trunk {
    #[child]
    Store(First),
    #[child]
    Workers(PoolOf<Second>),
    #[child]
    Branch(Branch),
    #[child(dynamic, restart = transient)]
    Visit(Second, usize),
    #[child]
    Front(Third),
    #[child]
    Server(Task),
}

#[supervisor]
enum Branch {
    #[child]
    Store(Second),
    #[child(dynamic)]
    Visit(First, usize),
    #[child]
    Feed(Task),
    #[child]
    Front(First),
}

impl State {
    fn in_slot(&self, slot: usize) -> Option<State> {
        let layout = &self.world.program.layout;
        let mut children = layout.below(self.node?);
        let node = children.find(|it| layout.0[*it].slot == Some(slot))?;
        Some(State::new(&self.world, Some(node)))
    }

    /// A task that sends jobs until it is told to stop, and one more then.
    fn task(self) -> Child<Task> {
        let node = self.node.unwrap();
        let world = self.world;
        Task::child(move |stop| async move {
            let piece = world.ledger().open(What::Hook(Some(node)));
            let route = &world.program.flushes[node];
            let mut stop = pin!(stop.fuse());
            _ = world.gate.acquire().await;
            for index in 0..JOBS {
                world.wait(index).await;
                if (&mut stop).now_or_never().is_some() {
                    break;
                }
                _ = world.send(route, 0).await;
            }
            if !stop.is_terminated() {
                stop.await;
            }
            _ = world.send(route, 0).await;
            world.reach_node(node);
            world.ledger().finish(piece);
            Ok(())
        })
    }
}

impl TrunkChildren for State {
    fn store(&mut self, _: &TrunkHandle) -> Child<First> {
        self.in_slot(0).map_or_else(Child::ignore, First::child)
    }
    fn workers(&mut self, _: &TrunkHandle) -> Child<PoolOf<Second>> {
        self.in_slot(1).map_or_else(Child::ignore, |state| {
            Second::pool_builder(move |_| state.clone()).size(2).child()
        })
    }
    fn branch(&mut self, _: &TrunkHandle) -> Child<Branch> {
        self.in_slot(2).map_or_else(Child::ignore, Branch::child)
    }
    fn visit(&mut self, _: &TrunkHandle, node: usize) -> Child<Second> {
        Second::child(State::new(&self.world, Some(node)))
    }
    fn front(&mut self, _: &TrunkHandle) -> Child<Third> {
        self.in_slot(4).map_or_else(Child::ignore, Third::child)
    }
    fn server(&mut self, _: &TrunkHandle) -> Child<Task> {
        self.in_slot(5).map_or_else(Child::ignore, State::task)
    }
}

impl BranchChildren for State {
    fn store(&mut self, _: &BranchHandle) -> Child<Second> {
        self.in_slot(0).map_or_else(Child::ignore, Second::child)
    }
    fn visit(&mut self, _: &BranchHandle, node: usize) -> Child<First> {
        First::child(State::new(&self.world, Some(node)))
    }
    fn feed(&mut self, _: &BranchHandle) -> Child<Task> {
        self.in_slot(2).map_or_else(Child::ignore, State::task)
    }
    fn front(&mut self, _: &BranchHandle) -> Child<First> {
        self.in_slot(3).map_or_else(Child::ignore, First::child)
    }
}

/// Starts all nodes of the program, one after another. Returns what must be kept until the end.
pub async fn start(world: &Arc<World>) -> impl Sized {
    let layout = &world.program.layout;
    let mut roots = BTreeMap::<usize, TrunkHandle>::new();
    for (index, node) in layout.0.iter().enumerate() {
        let state = State::new(world, Some(index));
        match (node.kind, node.parent) {
            (Kind::Supervisor, None) => {
                roots.insert(index, Trunk::start(&world.system, state).await.unwrap());
            }
            (_, None) => state.spawn().await,
            (Kind::Pool, Some(root)) if node.slot.is_some() => {
                let pool: ActorPool<Second> = roots[&root].workers();
                world.add(index, move |_| pool.next());
            }
            (Kind::Dynamic, Some(parent)) => match layout.0[parent].parent {
                None => _ = roots[&parent].start_visit(index).await.unwrap(),
                Some(root) => _ = roots[&root].branch().start_visit(index).await.unwrap(),
            },
            // Its parent has started it.
            _ => {}
        }
    }
    let subscribers = world.program.subscribers.iter();
    let subscriptions = subscribers.map(|it| world.peer(*it, 0).subscribe(&world.topic));
    (roots, Vec::from_iter(subscriptions))
}
