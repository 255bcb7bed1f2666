//! The state that all actors and handles of a system share.

use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize};
use std::sync::{Arc, Mutex, OnceLock};
use std::time::Duration;

use crossbeam_utils::CachePadded;
use zctor_executor::Executor;
use zctor_executor::ticker::Ticker;

use crate::id::ActorId;
use crate::lifecycle::event_log::EventLog;
use crate::lifecycle::state::Stage;
use crate::meter::{MakeObserver, SystemObserver};
use crate::system::callers::Callers;
use crate::system::extensions::Extensions;
use crate::system::follower::Follower;
use crate::system::forward_order::ForwardQueues;
use crate::system::key_set::KeySets;
use crate::system::log::Log;
use crate::system::phases::Phases;
use crate::system::registry::Registry;
use crate::system::shutdown::state::{ShutdownState, Step};
use crate::system::simulator::Simulator;
use crate::system::stacks::Stacks;
use crate::system::tasks::Tasks;
use crate::system::watchers::Watchers;

pub(crate) const DEFAULT_GRACE: Duration = Duration::from_millis(500);

#[allow(missing_debug_implementations)]
pub struct SystemInner {
    pub name: Box<str>,
    pub executor: Arc<dyn Executor>,
    /// The executor [for services](Executor::for_services).
    pub(crate) services: Arc<dyn Executor>,
    pub(crate) ticker: Arc<Ticker>,
    /// The living actors. Padded, since each spawn writes here and each wake reads `executor`.
    pub registry: CachePadded<Registry>,
    /// The number of actors that are leaving the registry, and are not marked as ended yet.
    pub(crate) ending: CachePadded<AtomicUsize>,
    pub shutdown_limit: Duration,
    /// The time after which a killed actor that blocks its thread counts as ended.
    pub(crate) grace: Duration,
    pub(crate) shutdown: ShutdownState,
    pub extensions: Extensions,
    /// A handler has got a `Reply`.
    pub(crate) has_deferred: AtomicBool,
    pub(crate) watchers: Arc<Watchers>,
    /// Ends when the shutdown has told all actors to stop.
    pub lifetime: Stage,
    pub phases: Arc<Phases>,
    pub events: Arc<EventLog>,
    pub observer: Option<Box<dyn SystemObserver>>,
    /// The simulation that runs this system, if one does.
    pub simulator: Option<Arc<dyn Simulator>>,
    pub tasks: Arc<Tasks>,
    pub(crate) callers: Arc<Callers>,
    /// Forwarded asks that wait.
    pub(crate) forwarded: Arc<ForwardQueues>,
    /// Set once flows are counted, or a message is followed. A system has only one.
    pub follower: OnceLock<Arc<dyn Follower>>,
    pub log: Arc<Log>,
    pub(crate) stacks: Stacks,
    /// The enums, each with a variant or a type, that have had a report which is made only once.
    pub(super) reported_once: Mutex<Vec<(&'static str, &'static str)>>,
    /// The number of the latest actor. The nodes of a simulation share it.
    pub spawned: Arc<AtomicU64>,
    pub(super) key_sets: KeySets,
}

impl SystemInner {
    pub fn new(
        name: &str,
        executor: Arc<dyn Executor>,
        shutdown_limit: Duration,
        quiet: bool,
    ) -> SystemInner {
        SystemInner {
            name: name.into(),
            reported_once: Mutex::default(),
            events: Arc::new(EventLog::new(Arc::clone(&executor))),
            log: Log::new(name, &executor, quiet),
            services: executor
                .for_services()
                .unwrap_or_else(|| Arc::clone(&executor)),
            ticker: executor.ticker(),
            executor,
            shutdown: ShutdownState::default(),
            extensions: Extensions::default(),
            has_deferred: AtomicBool::new(false),
            watchers: Arc::default(),
            lifetime: Stage::default(),
            phases: Arc::default(),
            registry: CachePadded::default(),
            ending: CachePadded::default(),
            observer: None,
            simulator: None,
            tasks: Arc::default(),
            callers: Arc::default(),
            forwarded: Arc::default(),
            follower: OnceLock::new(),
            shutdown_limit,
            grace: DEFAULT_GRACE,
            stacks: Stacks::default(),
            spawned: Arc::default(),
            key_sets: KeySets::default(),
        }
    }

    pub fn observed_by(mut self, maker: Option<&dyn MakeObserver>) -> SystemInner {
        self.observer = maker.and_then(|it| it.observer(&self.executor, self.events.began()));
        self
    }

    pub fn is_shutting_down(&self) -> bool {
        self.has_reached(Step::InOrder)
    }

    /// Returns true once all actors are told to stop.
    pub fn is_closed(&self) -> bool {
        self.has_reached(Step::Closed)
    }

    fn has_reached(&self, step: Step) -> bool {
        // A node of a simulation can end without a shutdown.
        self.shutdown.has_reached(step) || self.events.is_closed()
    }

    /// Returns true once the trees have stopped, so that stores, singletons and nodes begin to leave.
    pub(crate) fn services_are_leaving(&self) -> bool {
        self.shutdown.time_of_services().is_some() || self.events.is_closed()
    }

    /// Returns the time that the shutdown has, from the moment when the services learn of it, or else from now.
    pub fn time_to_shut_down(&self) -> Duration {
        let from_now =
            || Some((self.shutdown.deadline()?).saturating_sub(self.events.since_start()));
        let left = self.shutdown.time_of_services().or_else(from_now);
        left.unwrap_or(self.shutdown_limit)
    }

    /// Returns a number that no other system has while this one lives.
    #[inline]
    pub(crate) fn address(&self) -> usize {
        std::ptr::from_ref(self).addr()
    }

    pub(crate) fn next_id(&self) -> ActorId {
        ActorId::new(self.spawned.fetch_add(1, Relaxed) + 1)
    }
}
