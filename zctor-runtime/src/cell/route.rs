//! [`Route`]: the way from a stand-in to its actor, and the functions by which senders take it.

use std::any::Any;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::{Acquire, Release};
use std::sync::{Arc, Mutex, OnceLock, Weak};
use std::task::{Poll, Waker};
use std::time::{Duration, Instant};

use crate::cell::Core;
use crate::cell::role::Role;
use crate::exit::Exit;
use crate::id::{ActorId, ActorLabel};
use crate::lifecycle::event::{DropReason, EventKind};
use crate::lifecycle::event_kinds::EventKinds;
use crate::mailbox::refused::{Problem, Refused};
use crate::metrics::failures::FailureKind;
use crate::protocol::Overflow;
use crate::system::registry::AnyActor;
use crate::util::lock::lock;

/// The way to an actor on another node. No method waits.
pub trait Route: Any + Send + Sync {
    /// Returns false if the queue to the node is full; `waker` is then woken when it has room.
    ///
    /// # Errors
    /// If the node has left.
    fn has_room(&self, waker: Option<&Waker>) -> Result<bool, Problem>;

    /// Takes the message out of `slot`, an `Option` of the envelope, and sends it. Returns the
    /// number of an ask.
    ///
    /// # Errors
    /// If the message cannot be encoded. It stays in `slot`.
    fn send(&self, slot: &mut dyn Any, caller: Caller) -> Result<Option<u64>, Problem>;

    fn command(&self, command: Command<'_>);
}

/// The sender of a message.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Caller {
    /// A tell, which learns of earlier tells that were lost.
    Tells,
    /// An ask with its deadline, which reports its own cancellation.
    Asks(Option<Instant>),
    /// Code that passes the messages of others on, with the deadline of an ask if that is known.
    /// Only the reply port shows a cancellation.
    Relays(Option<Instant>),
}

/// A call on a stand-in that means its actor.
#[derive(Debug)]
pub enum Command<'a> {
    Stop,
    Kill,
    /// The caller of this ask waits no more.
    Cancel(u64),
    /// The last handle may be gone.
    Release,
    Link(&'a ActorLabel),
    Unlink(ActorId),
    LinkEnded(&'a Exit),
    /// A tell was neither sent nor given back, for this reason.
    Lost(&'static str, FailureKind, &'a str),
    Flush(&'static str),
    Configure(&'static str, usize, Duration),
    /// A relay asks for [`Inlet::credit`](crate::remote::Inlet::credit). No answer means no limit.
    Credit(oneshot::Sender<usize>),
    /// A relay asks for [`Inlet::status`](crate::remote::Inlet::status).
    Status(oneshot::Sender<usize>),
}

/// The state that makes a cell a stand-in.
pub(crate) struct StandIn {
    pub(crate) route: Arc<dyn Route>,
    /// The number of lost tells that no sender was told of, and the last reason.
    lost: Mutex<(u64, String)>,
    has_lost: AtomicBool,
    /// The supervised child that passes its mail to this stand-in, and counts its losses.
    pub(crate) relay: OnceLock<Weak<dyn AnyActor>>,
}

/// An ask that was sent to another node. Its drop cancels the ask, unless that is answered.
pub(crate) struct Outstanding(Arc<dyn Route>, u64);

impl Drop for Outstanding {
    fn drop(&mut self) {
        self.0.command(Command::Cancel(self.1));
    }
}

impl StandIn {
    pub(crate) fn new(route: Arc<dyn Route>) -> StandIn {
        StandIn {
            route,
            lost: Mutex::default(),
            has_lost: AtomicBool::new(false),
            relay: OnceLock::new(),
        }
    }

    /// Checks that a message can be sent now.
    fn admit(&self, core: &Core, caller: Caller, waker: Option<&Waker>) -> Result<(), Refused> {
        let room = self.route.has_room(waker)?;
        if core.is_ending() {
            return Err(Refused::Closed);
        }
        if caller == Caller::Tells && self.has_lost.load(Acquire) {
            let mut lost = lock(&self.lost);
            self.has_lost.store(false, Release);
            if let (count @ 1.., reason) = std::mem::take(&mut *lost) {
                return Err(Problem::Lost { count, reason }.into());
            }
        }
        room.then_some(()).ok_or(Refused::Full)
    }
}

impl Core {
    pub(crate) fn stand_in(&self) -> Option<&StandIn> {
        match self.role()? {
            Role::Proxy(proxy) => Some(proxy),
            _ => None,
        }
    }

    /// Sends `command` if this is a stand-in. Returns false for a local actor.
    pub(crate) fn command_remote(&self, command: Command<'_>) -> bool {
        let stand_in = self.stand_in();
        stand_in.map(|it| it.route.command(command)).is_some()
    }

    /// Sends a message that the mailbox has `refused` if this is a stand-in, and else returns the
    /// refusal. Pending only with a `waker`, for a sender that may wait for room.
    pub(crate) fn send_remote(
        &self,
        refused: Refused,
        slot: &mut dyn Any,
        caller: Caller,
        waker: Option<&Waker>,
    ) -> Poll<Result<Option<Outstanding>, Refused>> {
        let (Refused::Closed, Some(stand_in)) = (&refused, self.stand_in()) else {
            return Poll::Ready(Err(refused));
        };
        let may_wait = self.overflow == Overflow::Wait || matches!(caller, Caller::Relays(_));
        let waker = waker.filter(|_| may_wait);
        match stand_in.admit(self, caller, waker) {
            Err(Refused::Full) if waker.is_some() => return Poll::Pending,
            admitted => admitted?,
        }
        let ask = stand_in.route.send(slot, caller)?;
        let ask = ask.filter(|_| matches!(caller, Caller::Asks(_)));
        let outstanding = |ask| Outstanding(Arc::clone(&stand_in.route), ask);
        Poll::Ready(Ok(ask.map(outstanding)))
    }

    /// Like [`send_remote`](Core::send_remote), but never waits.
    pub(crate) fn send_remote_now(
        &self,
        refused: Refused,
        slot: &mut dyn Any,
        caller: Caller,
    ) -> Result<Option<Outstanding>, Refused> {
        match self.send_remote(refused, slot, caller, None) {
            Poll::Ready(sent) => sent,
            Poll::Pending => Err(Refused::Full),
        }
    }

    /// Checks that a tell that is not made yet can be sent, although the mailbox has `refused` it.
    pub(crate) fn admit_remote(&self, refused: Refused) -> Result<&StandIn, Refused> {
        let stand_in = self.stand_in().ok_or(refused)?;
        stand_in.admit(self, Caller::Tells, None)?;
        Ok(stand_in)
    }

    /// Sends an admitted tell. It cannot be given back, so it is lost if it cannot be encoded.
    pub(crate) fn send_admitted(&self, to: &StandIn, message: &'static str, slot: &mut dyn Any) {
        self.count_forwarded(message);
        if let Err(problem) = to.route.send(slot, Caller::Tells) {
            let kind = problem.failure_kind();
            self.command_remote(Command::Lost(message, kind, &problem.to_string()));
        }
    }

    /// Counts and records tells that did not reach the mailbox on the other node. With a `reason`,
    /// the next sender gets an error. Without one the tells came from a third node, which counts them
    /// as failed requests.
    pub(crate) fn record_lost(
        &self,
        message: &'static str,
        count: u64,
        kind: FailureKind,
        reason: Option<&str>,
    ) {
        if let Some(stand_in) = self.stand_in() {
            if let Some(relay) = stand_in.relay.get().and_then(Weak::upgrade) {
                return relay.record_lost(message, count, kind, reason);
            }
            if let Some(reason) = reason {
                let mut lost = lock(&stand_in.lost);
                *lost = (lost.0 + count, reason.to_owned());
                stand_in.has_lost.store(true, Release);
            }
        }
        if let Some(reason) = reason {
            let error = format_args!("`{message}` to {} was lost: {reason}", self.label());
            self.count_failures(Some(message), kind, count, &error);
        }
        for _ in 0..count {
            self.count_dropped(Some(message));
        }
        self.record(EventKinds::DROPS, || EventKind::Dropped {
            message,
            reason: DropReason::Lost,
            count,
        });
    }
}
