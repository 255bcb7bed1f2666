//! The tasks of an incarnation's futures and streams, and the wait until they are dropped.
//!
//! To abort a task only schedules its drop, and another thread may be polling it. Its future may own a socket or a
//! lock that the next state needs. So the actor neither exits nor is restarted before the last one is dropped.

use std::pin::Pin;
use std::sync::{Arc, OnceLock};
use std::task::{Context, Poll, ready};

use zctor_executor::background::BackgroundTask;
use zctor_executor::deadline::Deadline;
use zctor_executor::in_real_time;
use zctor_executor::task::TaskTag;

use crate::cell::Core;
use crate::cell::ending::Ended;
use crate::deadlock::tracker;
use crate::exit::{Cause, Crash, Place};
use crate::id::ActorId;
use crate::lifecycle::signals::Signal;
use crate::messaging::reply_channel::ended_with;
use crate::request::Request;
use crate::tasks::background::spawn_background;

pub(super) type BoxedWork = Pin<Box<dyn Future<Output = ()> + Send>>;

/// The tasks of one incarnation. Empty until it has started one.
#[derive(Default)]
pub(super) struct Tasks(Option<(Arc<Owner>, oneshot::AsyncReceiver<()>)>);

/// The incarnation, as its tasks share it.
struct Owner {
    actor: ActorId,
    /// The address of its system.
    system: usize,
    ended: OnceLock<Ended>,
    /// Its drop tells the actor that no task is left.
    _is_shared: oneshot::Sender<()>,
}

impl Tasks {
    /// Runs `future` for the request of the current handler, until the result is dropped.
    pub(super) fn spawn(
        &mut self,
        actor: &Core,
        task: TaskTag,
        future: BoxedWork,
    ) -> BackgroundTask {
        let (owner, _) = self.0.get_or_insert_with(|| {
            let (sender, receiver) = oneshot::async_channel();
            let owner = Owner {
                actor: actor.id,
                system: actor.system_address(),
                ended: OnceLock::new(),
                _is_shared: sender,
            };
            (Arc::new(owner), receiver)
        });
        let work = Work {
            future: Some(future),
            request: tracker::request(),
            owner: Arc::clone(owner),
        };
        spawn_background(Arc::clone(actor.executor()), task, work)
    }

    /// Called when the incarnation ends, before its tasks are aborted. Leaves the wait for them with the actor.
    pub(super) fn end(&mut self, actor: &Core) {
        let Some((owner, all_dropped)) = self.0.take() else {
            return;
        };
        owner.ended.get_or_init(|| actor.ended());
        if Arc::into_inner(owner).is_none() {
            actor.set_aborted_work(all_dropped);
        }
    }
}

/// Gives the actor the signal of a task that ends. After a panic, the callers of the replies that the future had get
/// the cause from here, because the actor may be in a long handler.
pub(super) fn finish(actor: &Core, signal: Signal) {
    let crash = match &signal {
        Signal::Panicked(_, panic) if tracker::has_callers() => Some(Crash::new(
            actor.label(),
            Place::Pipe,
            Cause::of_resumed_panic(&**panic),
        )),
        _ => None,
    };
    actor.arrive(signal);
    if let Some(crash) = crash {
        tracker::take_errors().report(&crash);
    }
}

struct Work {
    /// None only in the drop. It is the first field, so it is dropped before `owner`.
    future: Option<BoxedWork>,
    request: Option<Request>,
    owner: Arc<Owner>,
}

impl Future for Work {
    type Output = ();

    fn poll(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<()> {
        let Work {
            future,
            request,
            owner,
        } = self.get_mut();
        let poll = || {
            future
                .as_mut()
                .map_or(Poll::Ready(()), |it| it.as_mut().poll(cx))
        };
        tracker::set_other_poll(owner.system);
        tracker::poll_work(owner.actor, request.as_ref(), poll)
    }
}

impl Drop for Work {
    fn drop(&mut self) {
        if let Some(ended) = self.owner.ended.get() {
            // The callers of the replies in it get the same error as for a reply in the state.
            ended_with(ended.clone(), || self.future = None);
        }
    }
}

/// The wait of an actor for the tasks of its last incarnation.
pub(crate) struct AbortedWork {
    all_dropped: oneshot::AsyncReceiver<()>,
    grace: Deadline,
}

impl AbortedWork {
    pub(crate) fn of(actor: &Core) -> Option<AbortedWork> {
        Some(AbortedWork {
            all_dropped: actor.take_aborted_work()?,
            // A blocked thread does not become free by the clock of a test.
            grace: Deadline::after(&in_real_time(actor.executor()), actor.system.grace),
        })
    }

    /// Ready when all tasks are dropped, or the grace period has expired.
    pub(crate) fn poll(&mut self, actor: &Core, cx: &mut Context<'_>) -> Poll<()> {
        if Pin::new(&mut self.all_dropped).poll(cx).is_pending() {
            ready!(self.grace.poll_passed(cx));
            actor.system.report_blocked_work(&actor.label());
        }
        Poll::Ready(())
    }
}
