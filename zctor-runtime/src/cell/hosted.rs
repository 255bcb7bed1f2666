//! [`Hosted`]: an actor that runs as the child of a relay, which is usually on another node.
//!
//! The relay keeps the queue, and needs to know how far the actor has come. So the task signals news at the end of
//! each poll, and the reader then takes a [`Progress`]. Many polls thus make one report, and a message costs nothing.

use std::sync::atomic::Ordering::{AcqRel, Acquire, Relaxed, Release};
use std::sync::atomic::{AtomicBool, AtomicU64};
use std::sync::{Arc, Weak};
use std::task::Waker;

use crate::cell::demand::AWAKE;
use crate::cell::ends::End;
use crate::cell::flags::{HOSTED, SHUTDOWN};
use crate::cell::role::Role;
use crate::cell::route_calls::{Intake, Progress};
use crate::cell::{Cell, Core};
use crate::executor::deadline::Deadline;
use crate::lifecycle::stats::Stats;
use crate::protocol::Protocol;
use crate::system::registry::AnyActor;
use crate::util::catch_panic;

pub(crate) struct Hosted {
    actor: Weak<dyn AnyActor>,
    /// Wakes the relay, or the task that sends it the progress.
    reader: Waker,
    has_news: AtomicBool,
    /// The relay is in the same system, whose shutdown stops it in its turn.
    is_local: bool,
    is_leaving: AtomicBool,
    arrived: AtomicU64,
    refused_asks: AtomicU64,
    /// The dropped messages that were sent through a handle. The relay assumes that it forwarded each message
    /// counted here, so the count excludes messages from `ctx.send`, timers, pipes and streams.
    dropped: AtomicU64,
    dropped_at_last_arrival: AtomicU64,
    /// The messages that the exit has dropped. They stay unfinished, so that the relay counts them.
    outlived: AtomicU64,
    /// The counts from the time before the relay.
    before: Stats,
}

impl Hosted {
    pub(crate) fn signal_news(&self) {
        if !self.has_news.swap(true, AcqRel) {
            catch_panic::catch(|| self.reader.wake_by_ref());
        }
    }

    /// Notes the end of a message, which is counted already.
    pub(super) fn note_end(&self, end: End) {
        match end {
            End::Outlived => _ = self.outlived.fetch_add(1, Relaxed),
            End::Overflowed | End::Replaced | End::Lost => _ = self.dropped.fetch_add(1, Relaxed),
            // A deferred reply can fail in another task.
            End::Failed => self.signal_news(),
            End::Skipped | End::Returned | End::Abandoned | End::ReplacedOwn | End::Unwanted => {}
        }
    }

    pub(crate) fn has_news(&self) -> bool {
        self.has_news.load(Acquire)
    }

    /// Begins the shutdown of the actor. Its mailbox stays open until the relay stops it, because the relay's last
    /// messages may be on their way. A relay that does not answer gets a quarter of the shutdown's timeout.
    pub(crate) fn shut_down(&self, core: &Core) {
        core.signal(SHUTDOWN);
        if self.is_local || self.is_leaving.swap(true, AcqRel) {
            return;
        }
        self.signal_news();
        let (executor, actor) = (core.executor(), Weak::clone(&self.actor));
        let late = Deadline::after(executor, core.system.shutdown_limit / 4);
        let stop = async move {
            late.await;
            actor.upgrade().iter().for_each(|actor| actor.stop());
        };
        core.system
            .tasks
            .spawn(Arc::clone(executor), Box::pin(stop));
    }
}

impl Core {
    /// Counts a message of the relay. The task that reads the progress calls this, so it sees both together.
    pub(crate) fn count_arrival(&self, is_accepted: bool, is_ask: bool) {
        let Some(hosted) = self.hosted() else {
            return;
        };
        if is_ask && !is_accepted {
            hosted.refused_asks.fetch_add(1, Relaxed);
        }
        // A message that replaces another, or is dropped, may not wake the actor.
        let dropped = hosted.dropped.load(Relaxed);
        let arrived = hosted.arrived.load(Relaxed);
        // Only this task writes the counts.
        hosted
            .arrived
            .store(arrived + u64::from(is_accepted), Relaxed);
        // The first report lets the relay measure the round trip.
        if !is_accepted || arrived == 0 || hosted.dropped_at_last_arrival.load(Relaxed) != dropped {
            hosted.dropped_at_last_arrival.store(dropped, Relaxed);
            hosted.signal_news();
        }
    }

    pub(crate) fn hosted(&self) -> Option<&Hosted> {
        match self.role()? {
            Role::Hosted(hosted) => Some(hosted),
            _ => None,
        }
    }
}

impl<P: Protocol> Cell<P> {
    /// Makes the actor the child of a relay. Returns false if it has a relay already, or can outlive its state.
    pub(crate) fn host(self: &Arc<Self>, reader: Waker, is_local: bool) -> bool {
        if self.parent_link().is_some() || self.is_on_demand() {
            return false;
        }
        let hosted = Hosted {
            actor: Arc::<Self>::downgrade(self),
            reader,
            has_news: AtomicBool::new(true),
            is_local,
            is_leaving: AtomicBool::new(false),
            arrived: AtomicU64::new(0),
            refused_asks: AtomicU64::new(0),
            dropped: AtomicU64::new(0),
            dropped_at_last_arrival: AtomicU64::new(0),
            outlived: AtomicU64::new(0),
            before: self.stats(0),
        };
        let is_first = self.rare().role.set(Box::new(Role::Hosted(hosted))).is_ok();
        if is_first {
            self.signal(HOSTED);
        }
        is_first
    }

    /// Returns the progress of a hosted actor.
    pub(crate) fn take_progress(&self) -> Option<Progress> {
        let hosted = self.hosted()?;
        // Unlike a store, the swap also acquires, so the counts below include all that preceded the last signal of
        // news.
        hosted.has_news.swap(false, AcqRel);
        let has_ended = self.has_ended();
        // The counts are read in the order in which a message passes them: mailbox, batch, handler, finished. In
        // another order, a message that moves on meanwhile could be missed.
        let (queued, held) = (self.queued(), self.mailbox.held());
        let mail = queued.saturating_sub(self.collected());
        let in_hand = match self.mailbox.load() > mail || self.works_off_mailbox() {
            true => self.batch_in_hand().unwrap_or(1),
            false => 0,
        };
        let (stats, before) = (self.stats(0), &hosted.before);
        let outlived = hosted.outlived.load(Relaxed);
        let capacity = self.mailbox.capacity().filter(|_| !self.drops());
        let room = capacity.map(|capacity| capacity.saturating_sub(self.mailbox.state.ordinary()));
        let intake = match capacity {
            _ if has_ended => Intake::Ended,
            _ if self.is_ending() => Intake::Ending,
            _ if self.mailbox.is_closed() => Intake::Closed,
            Some(capacity) if self.mailbox.state.is_stalled(capacity) => Intake::Stalled,
            _ => Intake::Open,
        };
        Some(Progress {
            intake,
            is_leaving: hosted.is_leaving.load(Acquire),
            arrived: hosted.arrived.load(Relaxed),
            refused_asks: hosted.refused_asks.load(Relaxed),
            unseen: mail.saturating_sub(held) as u64,
            unfinished: outlived
                + if has_ended {
                    0
                } else {
                    (queued + in_hand) as u64
                },
            room: room.map_or(u64::MAX, |room| room as u64),
            handled: stats.handled - before.handled,
            failed: stats.failed - before.failed,
            skipped: stats.skipped - before.skipped,
            dropped: hosted.dropped.load(Relaxed),
        })
    }

    /// Returns true if the actor may be handling a held message or a batch, which its mailbox no longer counts.
    fn works_off_mailbox(&self) -> bool {
        self.rest.load(Acquire) == AT_WORK
    }
}

/// The value of `Core::rest` while such an actor is not waiting for messages. On-demand actors have other values.
const AT_WORK: u8 = 3;

impl Core {
    /// Notes whether an actor with `ready` or batches waits for messages.
    pub(crate) fn set_waiting(&self, is_waiting: bool) {
        self.rest
            .store(if is_waiting { AWAKE } else { AT_WORK }, Release);
    }
}
