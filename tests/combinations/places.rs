//! The places in which an enum runs. All have the default options of their kind, but for a pool's backoff.

use std::time::Duration;

use futures_util::future::{BoxFuture, FutureExt};
use zctor::events::Stats;
use zctor::prelude::*;
use zctor::sim::SimSystem;
use zctor::stopping::ShutdownReason;
use zctor::{ActorPool, ExitReason, Spawn};
use zctor_keyed::{Keyed, KeyedActor};

use crate::nodes::Incident;
use crate::programs::{State, Target};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Where {
    Alone,
    Supervised,
    /// A dynamic child, beside a sibling whose start takes long.
    Dynamic,
    Pool,
    Keyed,
    RemoteChild,
    RemotePool,
}

impl Where {
    pub fn is_remote(self) -> bool {
        matches!(self, Where::RemoteChild | Where::RemotePool)
    }

    pub const LOCAL: [Where; 5] = [
        Where::Alone,
        Where::Supervised,
        Where::Dynamic,
        Where::Pool,
        Where::Keyed,
    ];
}

pub const SLOW_START: Duration = Duration::from_secs(2);
pub const KEYS: u8 = 2;

pub trait Place: Send + Sync {
    /// Returns the actor for a call. `way` selects the key, or the method of the pool.
    fn choose(&self, way: u8) -> Box<dyn Target>;
    /// Returns the workers of a pool.
    fn workers(&self) -> Vec<Box<dyn Target>> {
        Vec::new()
    }
    fn resize(&self, _size: usize) -> BoxFuture<'static, ()> {
        async {}.boxed()
    }
    /// Returns the counts of all actors of the enum, if the place keeps them.
    fn stats(&self) -> Option<Stats> {
        Some(self.choose(0).stats())
    }
    fn has_given_up(&self) -> bool {
        false
    }
    fn suffer(&self, _: Incident, _way: u8) -> BoxFuture<'static, ()> {
        async {}.boxed()
    }
    /// Waits until all incidents have ended.
    fn calm(&self) -> BoxFuture<'static, ()> {
        async {}.boxed()
    }
    /// Shuts the other nodes down, and returns the systems that they have had.
    fn shut_down_hosts(&self) -> BoxFuture<'static, Vec<System>> {
        async { Vec::new() }.boxed()
    }
}

/// The way to choose `least_loaded`.
pub const LEAST_LOADED: u8 = 1;
/// The way to choose `by_key`.
pub const BY_KEY: u8 = 3;

/// The ways to start an enum, which differ for one with `thread = local`.
pub trait Starts: Spawn + KeyedActor<Key = u8> {
    fn alone(system: &System, state: State) -> Self::Handle;
    fn supervised(state: State) -> Child<Self>;
    fn in_pool(system: &System, state: State) -> ActorPool<Self>;
    fn by_key(system: &System, state: State) -> Keyed<Self>;
}

#[supervisor]
enum Parent<P: Starts> {
    #[child]
    Declared(P),
    #[child(dynamic, restart = permanent)]
    Visit(P, Duration),
}

struct ParentState(State);

impl<P: Starts> ParentChildren<P> for ParentState {
    fn declared(&mut self, _: &ParentHandle<P>) -> Child<P> {
        P::supervised(self.0.clone())
    }

    fn visit(&mut self, _: &ParentHandle<P>, starts_after: Duration) -> Child<P> {
        P::supervised(State {
            starts_after,
            ..self.0.clone()
        })
    }
}

struct Single<P: Starts>(P::Handle, Option<ParentHandle<P>>);

impl<P: Starts<Handle: Target>> Place for Single<P> {
    fn choose(&self, _: u8) -> Box<dyn Target> {
        Box::new(self.0.clone())
    }

    fn has_given_up(&self) -> bool {
        let exit = self.1.as_ref().and_then(|it| it.stopped().now_or_never());
        is_given_up(exit)
    }
}

pub fn is_given_up(exit: Option<ExitReason>) -> bool {
    matches!(exit, Some(ExitReason::ShutdownFor(why)) if matches!(*why, ShutdownReason::GaveUp { .. }))
}

impl<P: Spawn<Handle: Target>> Place for ActorPool<P> {
    fn choose(&self, way: u8) -> Box<dyn Target> {
        Box::new(match way {
            LEAST_LOADED => self.least_loaded(),
            2 => self.random(),
            BY_KEY => self.by_key(&7),
            _ => self.next(),
        })
    }

    fn workers(&self) -> Vec<Box<dyn Target>> {
        ActorPool::workers(self)
            .map(|it| Box::new(it) as _)
            .collect()
    }

    fn resize(&self, size: usize) -> BoxFuture<'static, ()> {
        ActorPool::resize(self, size).map(drop).boxed()
    }

    fn stats(&self) -> Option<Stats> {
        None
    }

    fn has_given_up(&self) -> bool {
        is_given_up(self.stopped().now_or_never())
    }
}

impl<P: KeyedActor<Key = u8, Handle: Target>> Place for Keyed<P> {
    fn choose(&self, way: u8) -> Box<dyn Target> {
        Box::new(self.get(way % KEYS))
    }

    fn stats(&self) -> Option<Stats> {
        None
    }
}

pub async fn start<P>(place: Where, _: Option<SimSystem>, state: State) -> Box<dyn Place>
where
    P: Starts<Handle: Target>,
{
    let system = state.ledger.system.clone();
    match place {
        Where::Alone => Box::new(Single::<P>(P::alone(&system, state), None)),
        Where::Supervised => {
            let parent = Parent::<P>::start(&system, ParentState(state))
                .await
                .unwrap();
            Box::new(Single::<P>(parent.declared(), Some(parent)))
        }
        Where::Dynamic => {
            let parent = Parent::<P>::start(&system, ParentState(state))
                .await
                .unwrap();
            let child = parent.start_visit(Duration::ZERO).await.unwrap();
            // The first poll sends the command, which then needs no caller.
            parent.start_visit(SLOW_START).now_or_never();
            Box::new(Single::<P>(child, Some(parent)))
        }
        Where::Pool => {
            let pool = P::in_pool(&system, state);
            pool.started().await.unwrap();
            Box::new(pool)
        }
        Where::RemoteChild | Where::RemotePool => unreachable!("see `nodes.rs`"),
        Where::Keyed => Box::new(P::by_key(&system, state)),
    }
}
