//! The restarts of a child whose supervisor has stopped, and now stops its children.
//!
//! A server answers its open requests then, so one error of a handler would cost all accepted work. The supervisor has no
//! message loop any more, so its table keeps its state, and the child's own task calls the factory.

use std::future::poll_fn;
use std::sync::{Arc, Mutex};
use std::task::Poll;

use zctor_executor::util::catch_panic;
use zctor_executor::util::lock::lock;
use zctor_runtime::internals::{AnyActor, Core, Factories, LoopEnd, MessageLoop};
use zctor_runtime::{ExitReason, Failure, Place};

use crate::children::options::{Restart, Strategy};
use crate::children::record::{ChildRecord, Key};
use crate::children::table::ChildTable;

/// The most restarts of a child that do not shorten its queue, unless its supervisor's budget is lower.
const TRIES: u32 = 3;

pub(crate) struct LastState {
    /// It has its own lock, because a factory may block. The workers of a pool call theirs one after another.
    factories: Arc<Mutex<Box<dyn Factories + Send>>>,
    /// The children that may need it, in the order of their start.
    children: Vec<Arc<dyn AnyActor>>,
}

/// Limits these restarts for one child.
#[derive(Default)]
pub(super) struct Tries {
    /// The length of the queue at the previous restart.
    queued: usize,
    without_progress: u32,
    is_final: bool,
    /// The restart after the current exit was granted, but may still wait for its backoff.
    pub(super) is_granted: bool,
}

impl Tries {
    /// Counts a restart. Returns false if it is one too many.
    pub(super) fn charge(&mut self, queued: usize, is_final: bool, max_restarts: u32) -> bool {
        // The queue may have grown until the child was told to stop, and can only shrink from then on.
        if is_final && !std::mem::replace(&mut self.is_final, true) {
            self.without_progress = 0;
        }
        if !self.is_granted {
            let has_shrunk = queued < std::mem::replace(&mut self.queued, queued);
            self.without_progress += u32::from(!has_shrunk);
            self.is_granted = has_shrunk || self.without_progress <= max_restarts.min(TRIES);
        }
        self.is_granted
    }
}

/// No other crash is worth a restart during a stop, because a start that has failed would probably fail again, or hang.
pub(super) fn is_crash_of_handler(reason: &ExitReason) -> bool {
    matches!(reason, ExitReason::Crashed(crash) if matches!(crash.place(), Place::Message(_)))
}

impl ChildTable {
    /// Returns true if the child may be restarted while its siblings stop.
    pub(crate) fn has_last_restarts(&self, key: Key) -> bool {
        self.restarts_alone() && self.record(key, |child| child.has_last_restarts()) == Some(true)
    }

    fn restarts_alone(&self) -> bool {
        self.supervision().rules.strategy == Strategy::OneForOne
    }

    pub(crate) fn keep_state(&self, supervisor: &Core, factories: Box<dyn Factories + Send>) {
        // The factories of a dedicated supervisor may block, or need its thread.
        if self.restarts_alone() && !supervisor.is_dedicated() {
            let children = self.records(|records| {
                let children = records.all.iter().filter(|it| it.1.has_last_restarts());
                Vec::from_iter(children.map(|(_, child)| Arc::clone(&child.actor)))
            });
            *lock(&self.last_state) = Some(LastState {
                factories: Arc::new(Mutex::new(factories)),
                children,
            });
            self.drop_unneeded_state();
        }
    }

    pub(super) fn has_last_state(&self) -> bool {
        lock(&self.last_state).is_some()
    }

    /// Drops the state as early as possible, because an earlier `Task` may run until a sender in it is gone.
    pub(crate) fn drop_unneeded_state(&self) {
        let unneeded = lock(&self.last_state).take_if(|state| {
            while state.children.pop_if(|it| it.has_ended()).is_some() {}
            state.children.is_empty()
        });
        catch_panic::dispose(unneeded);
    }

    pub(crate) fn drop_last_state(&self) {
        let state = lock(&self.last_state).take();
        catch_panic::dispose(state);
    }

    /// Returns an incarnation that begins with the call of the factory, so that a panic in it is a crash like any other.
    pub(super) fn last_incarnation(
        self: Arc<Self>,
        key: Key,
        child: Arc<dyn AnyActor>,
    ) -> MessageLoop {
        child.at_opening();
        Box::pin(async move {
            // A queue in which each message crashes must not keep the thread.
            let mut has_yielded = false;
            poll_fn(|cx| match std::mem::replace(&mut has_yielded, true) {
                true => Poll::Ready(()),
                false => {
                    child.executor().end_turn(cx.waker());
                    Poll::Pending
                }
            })
            .await;
            match self.call_factory(key, &child) {
                Some(incarnation) => incarnation.await,
                None => {
                    LoopEnd::failed(Place::State, Failure::msg("its factory has made no state"))
                }
            }
        })
    }

    fn call_factory(&self, key: Key, child: &Arc<dyn AnyActor>) -> Option<MessageLoop> {
        let (origin, declaration) = self.record(key, |it| (it.origin.take(), it.spec.name))?;
        let mut origin = origin?;
        let factories = Arc::clone(&lock(&self.last_state).as_ref()?.factories);
        let made = origin.make_state(child, declaration, &mut **lock(&factories));
        let mut origin = Some(origin);
        let now = child.executor().now();
        self.record(key, |it| {
            (it.origin, it.last_restart) = (origin.take(), Some(now));
            it.restarts += 1;
        });
        child.at_start();
        made?.1?.into_inner()(child)
    }
}

impl ChildRecord {
    fn has_last_restarts(&self) -> bool {
        let has_handlers = !self.spec.is_supervisor() && !self.actor.profile.is_task;
        has_handlers && self.spec.rules.restart != Restart::Temporary
    }
}
