//! [`Hosted`]: an actor that runs as the child of a relay, which is usually on another node.
//!
//! The relay keeps the queue, and needs to know how far the actor has come. So the task signals news at the end of
//! each poll, and the reader then takes a [`Progress`] with its [`Marks`]. Many polls thus make one report.

use std::any::Any;
use std::collections::BTreeMap;
use std::sync::atomic::Ordering::{AcqRel, Acquire, Relaxed, Release};
use std::sync::atomic::{AtomicBool, AtomicU64};
use std::sync::{Arc, Mutex, MutexGuard, Weak};
use std::task::Waker;

use zctor_executor::deadline::Deadline;
use zctor_executor::util::catch_panic;
use zctor_executor::util::lock::lock;
use zctor_runtime::Protocol;
use zctor_runtime::internals::{
    AnyActor, Cell, Core, HOSTED, Mark, Recall, Relayed, Role, SHUTDOWN,
};

use crate::cells::journal::{Journal, number_in};
use crate::cells::progress::{Intake, Marks, Progress};

/// The location of a relay, as its target needs to know it.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Relay {
    /// In the same system, whose shutdown stops it in its turn.
    SameSystem,
    /// In another system of this process.
    SameProcess,
    Remote,
}

pub(crate) struct Hosted {
    actor: Weak<dyn AnyActor>,
    relay: Relay,
    /// Wakes the relay, or the task that sends it the progress.
    reader: Waker,
    has_news: AtomicBool,
    is_leaving: AtomicBool,
    /// The relay has asked for its messages in the case that this node leaves the cluster.
    seals_at_leave: AtomicBool,
    /// The relay has asked for the messages that would begin in the last third of the shutdown.
    seals_when_late: AtomicBool,
    /// The relay's messages: all, and those that the mailbox has accepted. Only the reader writes them.
    arrived: AtomicU64,
    accepted: AtomicU64,
    /// How many of them may be in the mailbox, whatever other senders have there. None if they get no such exception.
    allowance: Option<usize>,
    journal: Mutex<Journal>,
    /// The envelopes for a relay in this process, by their numbers. None if there is no such relay any more.
    handed_back: Mutex<Option<BTreeMap<u64, Box<dyn Any + Send>>>>,
}

impl Hosted {
    pub(crate) fn has_news(&self) -> bool {
        self.has_news.load(Acquire)
    }

    fn journal(&self) -> MutexGuard<'_, Journal> {
        lock(&self.journal)
    }

    /// Returns the number for the relay's next message.
    pub(crate) fn next_number(&self) -> u64 {
        self.arrived.load(Relaxed) + 1
    }

    /// Takes the envelope of a message that the actor has handed back.
    pub(crate) fn take_back<E: 'static>(&self, number: u64) -> Option<E> {
        let envelope = lock(&self.handed_back).as_mut()?.remove(&number)?;
        Some(*envelope.downcast().ok()?)
    }

    /// Notes that the relay takes no more envelopes, and drops those that it has left.
    pub(crate) fn end_hand_back(&self) {
        let rest = lock(&self.handed_back).take();
        rest.into_iter().flatten().for_each(catch_panic::dispose);
    }

    /// Notes that this node leaves the cluster, so that the next report is the last.
    pub(crate) fn leave(&self) {
        if self.seals_at_leave.load(Acquire) {
            self.journal().seal();
        }
    }
}

impl Relayed for Hosted {
    fn is_in_same_system(&self) -> bool {
        self.relay == Relay::SameSystem
    }

    fn allowance(&self) -> Option<usize> {
        self.allowance
    }

    fn held(&self) -> usize {
        self.journal().held() as usize
    }

    fn announce_news(&self) {
        if !self.has_news.swap(true, AcqRel) {
            catch_panic::catch(|| self.reader.wake_by_ref());
        }
    }

    fn mark(&self, field: &mut u64, mark: Mark) {
        self.journal().mark(field, mark);
    }

    fn begin(&self, core: &Core, field: &mut u64, variant: usize, has_caller_left: bool) -> bool {
        let is_too_late = self.seals_when_late.load(Acquire) && core.is_late_in_shutdown();
        let mut journal = self.journal();
        if is_too_late {
            // The timeout of the shutdown would kill the actor in its handler.
            journal.seal();
        }
        journal.begin(field, variant, has_caller_left)
    }

    fn skip(&self, field: &mut u64) {
        self.journal().skip(field);
    }

    fn finish(&self) {
        self.journal().finish();
    }

    fn fail_in_hand(&self, count: usize) {
        self.journal().fail_in_hand(count);
    }

    fn fail(&self) {
        self.journal().fail();
    }

    fn hand_back(&self, field: u64, envelope: &mut dyn FnMut() -> Box<dyn Any + Send>) {
        if let Some(all) = &mut *lock(&self.handed_back) {
            all.insert(number_in(field), envelope());
        }
    }

    /// Begins the shutdown of the actor. Its mailbox stays open until the relay stops it, because the relay's last
    /// messages may be on their way. A relay that does not answer gets a quarter of the shutdown's time.
    fn shut_down(&self, core: &Core) {
        core.set_flags(SHUTDOWN);
        if self.is_in_same_system() || self.is_leaving.swap(true, AcqRel) {
            return;
        }
        self.announce_news();
        let (executor, actor) = (core.executor(), Weak::clone(&self.actor));
        let late = Deadline::after(executor, core.system.time_to_shut_down() / 4);
        let stop = async move {
            late.await;
            actor.upgrade().iter().for_each(|actor| actor.stop());
        };
        core.system
            .tasks
            .spawn(Arc::clone(executor), Box::pin(stop));
    }
}

/// The methods of a cell that may be hosted.
pub(crate) trait MaybeHosted {
    /// Counts a message of the relay. The task that reads the progress calls this, so it sees both together.
    fn count_arrival(&self, is_accepted: bool);

    /// Carries out a recall of the relay, for the messages that have arrived so far.
    fn recall(&self, recall: Recall<'_>);

    fn hosted(&self) -> Option<&Hosted>;

    /// Makes the actor the child of a relay. Returns false if it has a relay already, can outlive its state, or has
    /// no field for the numbers.
    fn host(self: &Arc<Self>, reader: Waker, relay: Relay) -> bool;

    /// Returns the progress of a hosted actor, and its marks since the last call.
    fn take_progress(&self) -> Option<(Progress, Marks)>;
}

impl<P: Protocol> MaybeHosted for Cell<P> {
    fn count_arrival(&self, is_accepted: bool) {
        let Some(hosted) = self.hosted() else {
            return;
        };
        let number = hosted.next_number();
        hosted.arrived.store(number, Relaxed);
        if is_accepted {
            let accepted = hosted.accepted.load(Relaxed);
            hosted.accepted.store(accepted + 1, Relaxed);
        } else if !self.mailbox.is_closed() {
            // The relay takes back what a closed mailbox has refused.
            hosted.journal().refuse(number);
        }
        // The first report lets the relay measure the round trip.
        if !is_accepted || number == 1 {
            hosted.announce_news();
        }
    }

    fn recall(&self, recall: Recall<'_>) {
        let Some(hosted) = self.hosted() else {
            return;
        };
        match recall {
            Recall::AtLeave => return hosted.seals_at_leave.store(true, Release),
            Recall::WhenLate(seals) => return hosted.seals_when_late.store(seals, Release),
            Recall::All => hosted.journal().seal(),
            Recall::Variant(name) => {
                if let Some(variant) = self.variants().iter().position(|it| it.name() == name) {
                    let up_to = hosted.arrived.load(Relaxed);
                    hosted.journal().recall(variant, up_to);
                }
            }
        }
        hosted.announce_news();
    }

    fn hosted(&self) -> Option<&Hosted> {
        (self.relayed()? as &dyn Any).downcast_ref()
    }

    fn host(self: &Arc<Self>, reader: Waker, relay: Relay) -> bool {
        if !P::ZCTOR_NUMBERED || self.supervised_by().is_some() || self.is_on_demand() {
            return false;
        }
        // The relay's own mailbox applies the capacity to the senders. It may have accepted a window of messages
        // before it learns that `ready` holds a mailbox full of them, and one of those may release the others.
        let capacity = self.mailbox.capacity().filter(|_| !self.overflow.drops());
        let is_in_process = matches!(relay, Relay::SameSystem | Relay::SameProcess);
        let hosted = Hosted {
            actor: Arc::<Self>::downgrade(self),
            relay,
            reader,
            has_news: AtomicBool::new(true),
            is_leaving: AtomicBool::new(false),
            seals_at_leave: AtomicBool::new(false),
            seals_when_late: AtomicBool::new(false),
            arrived: AtomicU64::new(0),
            accepted: AtomicU64::new(0),
            allowance: capacity.map(|it| it.saturating_mul(2)),
            journal: Mutex::default(),
            handed_back: Mutex::new(is_in_process.then(BTreeMap::new)),
        };
        let is_first = self.set_role(Role::Hosted(Box::new(hosted)));
        if is_first {
            self.set_flags(HOSTED);
        }
        is_first
    }

    fn take_progress(&self) -> Option<(Progress, Marks)> {
        let hosted = self.hosted()?;
        // Unlike a store, the swap also acquires, so the counts below include all that preceded the last signal of
        // news.
        hosted.has_news.swap(false, AcqRel);
        let (has_ended, is_ending) = (self.has_ended(), self.is_ending());
        let mut journal = hosted.journal();
        if is_ending {
            journal.seal();
        }
        if has_ended {
            journal.finish();
        }
        let totals = journal.totals();
        let marks = journal.take_marks(hosted.arrived.load(Relaxed));
        let own = journal.waiting(hosted.accepted.load(Relaxed)) as usize;
        drop(journal);
        let capacity = self.mailbox.capacity().filter(|_| !self.overflow.drops());
        let taken = self.mailbox.state.ordinary();
        let room = match hosted.allowance {
            // Those with high priority take no slot.
            Some(allowance) => Some(allowance.saturating_sub(own.min(taken))),
            None => capacity.map(|it| it.saturating_sub(taken)),
        };
        let intake = match capacity {
            _ if has_ended => Intake::Ended,
            _ if is_ending => Intake::Ending,
            _ if self.mailbox.is_closed() => Intake::Closed,
            Some(it) if room == Some(0) && self.mailbox.state.is_stalled(it) => Intake::Stalled,
            _ => Intake::Open,
        };
        let progress = Progress {
            intake,
            is_leaving: hosted.is_leaving.load(Acquire),
            room: room.map_or(u64::MAX, |room| room as u64),
            ..totals
        };
        Some((progress, marks))
    }
}
