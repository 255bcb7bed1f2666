//! The state that all actors and handles of a system share.

use std::collections::BTreeSet;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use crossbeam_utils::CachePadded;

use crate::executor::background::spawn_detached;
use crate::executor::task::TaskTag;
use crate::executor::{Executor, Replacement, StallHandler};
use crate::id::ActorId;
use crate::lifecycle::event_log::EventLog;
use crate::metrics::Metrics;
use crate::metrics::clock::MeterClock;
use crate::metrics::system::SystemMeter;
use crate::system::forward_order::ForwardQueues;
use crate::system::registry::{AnyActor, Registry};
use crate::system::shutdown_result::ShutdownState;
use crate::system::tasks::Tasks;
use crate::system::topic_names::Names;
use crate::util::line_limit::LineLimit;

pub(crate) const DEFAULT_GRACE: Duration = Duration::from_millis(500);

pub(crate) struct SystemInner {
    pub(crate) name: Box<str>,
    pub(crate) executor: Arc<dyn Executor>,
    /// The living actors. Padded, since each spawn writes here and each wake reads `executor`.
    pub(crate) registry: CachePadded<Registry>,
    pub(crate) shutdown_limit: Duration,
    /// The time after which a killed actor that blocks its thread counts as ended.
    pub(crate) grace: Duration,
    pub(crate) shutdown: ShutdownState,
    pub(crate) events: Arc<EventLog>,
    pub(crate) meter: Option<SystemMeter>,
    pub(crate) topics: Arc<Names>,
    pub(crate) tasks: Arc<Tasks>,
    /// The names under which this system is a node of a cluster.
    pub(crate) node_names: Mutex<BTreeSet<String>>,
    /// Forwarded asks that wait.
    pub(crate) forwarded: Arc<ForwardQueues>,
    #[cfg(feature = "tracing")]
    pub(crate) flows: crate::trace::flow_tables::FlowTables,
    #[cfg(feature = "tracing")]
    pub(crate) follows: Arc<crate::trace::follow_logs::FollowLogs>,
    /// Nothing is written to stderr.
    pub(crate) quiet: bool,
    pub(crate) stderr_limit: LineLimit,
    /// The number of the latest actor. The nodes of a simulation share it.
    pub(crate) spawned: Arc<AtomicU64>,
}

impl SystemInner {
    pub(crate) fn new(
        name: &str,
        executor: Arc<dyn Executor>,
        shutdown_limit: Duration,
    ) -> SystemInner {
        SystemInner {
            name: name.into(),
            events: Arc::new(EventLog::new(Arc::clone(&executor))),
            executor,
            shutdown: ShutdownState::default(),
            registry: CachePadded::default(),
            meter: None,
            topics: Arc::default(),
            tasks: Arc::default(),
            node_names: Mutex::default(),
            forwarded: Arc::default(),
            #[cfg(feature = "tracing")]
            flows: Default::default(),
            #[cfg(feature = "tracing")]
            follows: Arc::default(),
            shutdown_limit,
            grace: DEFAULT_GRACE,
            quiet: false,
            stderr_limit: LineLimit::default(),
            spawned: Arc::default(),
        }
    }

    pub(crate) fn with_metrics(mut self, mode: Metrics) -> SystemInner {
        if mode != Metrics::Off {
            let clock = MeterClock::new(&self.executor, self.events.began());
            self.meter = Some(SystemMeter::new(mode, clock, self.executor.workers().len()));
        }
        self
    }

    pub(crate) fn next_id(&self) -> ActorId {
        ActorId::new(self.spawned.fetch_add(1, Relaxed) + 1)
    }
}

impl StallHandler for SystemInner {
    fn is_killed(&self, actor: ActorId) -> bool {
        let actor = self.registry.find(actor);
        actor.is_some_and(|actor| actor.is_killed())
    }

    fn abandon(&self, actor: ActorId) {
        let Some(actor) = self.registry.find(actor) else {
            return;
        };
        if self.must_report() {
            self.report(format_args!(
                "actor {} was killed, but blocks its thread {}: it counts as dead",
                actor.label(),
                actor.place()
            ));
        }
        // That drops values of the user's, which may block as well.
        spawn_detached(Arc::clone(&self.executor), async move { actor.give_up() });
    }

    fn describe(&self, actor: ActorId) -> Option<String> {
        Some(describe(&*self.registry.find(actor)?))
    }

    fn thread_blocked(&self, task: TaskTag, so_long: Duration, relief: &Replacement) {
        let actor = task.actor().and_then(|actor| self.registry.find(actor));
        if let Some(actor) = &actor {
            actor.record_blocked(so_long);
        }
        if self.must_report() {
            let holder = match actor {
                Some(actor) => describe(&*actor),
                None => "an actor that has ended".to_owned(),
            };
            self.report_blocked(&holder, so_long, relief);
        }
    }
}

fn describe(actor: &dyn AnyActor) -> String {
    format!("actor {} {}", actor.label(), actor.place())
}
