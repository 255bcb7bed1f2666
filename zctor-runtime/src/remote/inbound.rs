//! Messages and replies that come from another node.

use std::future::{Future, poll_fn};
use std::pin::Pin;
use std::sync::{Arc, PoisonError};
use std::task::{Context, Poll, Waker, ready};
use std::time::{Duration, Instant};

use crate::cell::Cell;
use crate::cell::route::{Caller, Command};
use crate::executor::deadline::Deadline;
use crate::exit::crash::truncate;
use crate::exit::{Crash, ExitReason};
use crate::mailbox::batch_settings::BatchPlan;
use crate::mailbox::refused::Refused;
use crate::messaging::handle::Handle;
use crate::messaging::reply_channel::{AwaitedReply, NoReply, Port, TypedPort, open};
use crate::messaging::reply_future::CRASH_REASON_LIMIT;
use crate::protocol::any_reply::{AnyPort, PortTaker, WithoutCaller};
use crate::protocol::remote_report::{Report, Unanswered};
use crate::protocol::{Fault, Overflow, Protocol};
use crate::remote::actor::Actor;
use crate::util::catch_panic;

/// The result of an ask: the reply or the declared error, or the reason why there is neither.
pub type Outcome<T, E> = Result<Result<T, E>, Unanswered>;

// The results of `Inlet::status`, as they are sent to other nodes.
pub(super) const CLOSED: usize = 0;
const OPEN: usize = 1;
pub(super) const STALLED: usize = 2;

/// The mailbox of an actor, for messages of other nodes. It does not keep the actor alive.
pub struct Inlet<P: Protocol>(Arc<Cell<P>>);

impl<P: Protocol> Inlet<P> {
    pub fn of(handle: &Handle<P>) -> Inlet<P> {
        Inlet(Arc::clone(handle.cell()))
    }

    /// Queues a message without waiting. A stand-in or a relay passes the `deadline` of an ask on.
    ///
    /// # Errors
    /// If it is refused. An ask is answered with the same error.
    pub fn deliver(
        &self,
        mut envelope: P::Envelope,
        deadline: Option<Instant>,
    ) -> Result<(), Unanswered> {
        if let Some(field) = P::deadline(&mut envelope) {
            *field = deadline;
        }
        let Err((refused, envelope)) = self.0.deliver(envelope) else {
            return Ok(());
        };
        let (mut slot, caller) = (Some(envelope), Caller::Relays(deadline));
        let Err(refused) = self.0.send_remote_now(refused, &mut slot, caller) else {
            return Ok(());
        };
        self.0.count_returned();
        let why = Unanswered::refused(refused, &self.0);
        refuse::<P>(slot, &why);
        Err(why)
    }

    /// Waits until the mailbox has room, and returns the number of messages that it takes then:
    /// `usize::MAX` if it refuses none, and 0 if it is closed.
    pub fn credit(&self) -> impl Future<Output = usize> + Send + use<P> {
        let cell = Arc::clone(&self.0);
        async move {
            if cell.stand_in().is_none() && cell.mailbox.is_closed() {
                return 0;
            }
            let drops = matches!(cell.overflow, Overflow::DropNewest | Overflow::DropOldest);
            let (Some(room), None, false) = (&cell.mailbox.room, cell.stand_in(), drops) else {
                return usize::MAX;
            };
            let mut ticket = scopeguard::guard(None, |ticket| {
                if let Some(ticket) = ticket {
                    room.leave(ticket, false);
                }
            });
            let mut free = 0;
            let mut look = || {
                free = room.capacity.saturating_sub(cell.mailbox.state.ordinary());
                match free {
                    _ if cell.mailbox.is_closed() => Err(Refused::Closed),
                    0 => Err(Refused::Full),
                    _ => Ok(()),
                }
            };
            let found = poll_fn(|cx| room.poll(&mut ticket, cx.waker(), &mut look)).await;
            found.map_or(0, |()| free)
        }
    }

    /// Returns 0 if the mailbox is closed, 2 if it is full of held messages, and otherwise 1.
    pub fn status(&self) -> usize {
        let mailbox = &self.0.mailbox;
        match &mailbox.room {
            _ if self.0.stand_in().is_some() => OPEN,
            _ if mailbox.is_closed() => CLOSED,
            Some(room) if mailbox.state.is_stalled(room.capacity) => STALLED,
            _ => OPEN,
        }
    }

    pub fn stop(&self) {
        Handle::new(&self.0).stop();
    }

    pub fn kill(&self) {
        Handle::new(&self.0).kill();
    }

    /// Changes the size and age of the batches of `message`, or without a `plan` flushes one.
    pub fn batch(&self, message: &str, plan: Option<(usize, Duration)>) {
        let mut variants = P::VARIANTS.iter();
        let Some(index) = variants.position(|it| it.name() == message && it.batch().is_some())
        else {
            return;
        };
        let message = P::VARIANTS[index].name();
        if self.0.command_remote(match plan {
            None => Command::Flush(message),
            Some((max, within)) => Command::Configure(message, max, within),
        }) {
            return;
        }
        match plan.map(|(max, within)| BatchPlan::new(max, within)) {
            None => self.0.batches().ask_flush(index),
            Some(plan) if plan.check().is_ok() => self.0.batches().set_plan(index, plan),
            Some(_) => {}
        }
        self.0.wake();
    }
}

/// Drops a message, and answers it if it is an ask. Returns true if it has or had a caller.
pub(super) fn refuse<P: Protocol>(envelope: Option<P::Envelope>, why: &Unanswered) -> bool {
    struct Refuse<'a>(&'a Unanswered, bool);

    impl PortTaker for Refuse<'_> {
        fn take<T: AnyPort>(&mut self, port: T) {
            self.1 = port.is_awaited() || port.is_withdrawn();
            port.refuse_remote(self.0.clone());
        }
    }

    let mut taker = Refuse(why, false);
    if let Some(envelope) = envelope {
        catch_panic::catch(|| drop(P::open_with(envelope, &mut taker)));
    }
    taker.1
}

/// Returns a port whose reply is discarded.
pub fn no_caller<T: TypedPort>() -> T {
    T::new(Port::without_caller())
}

/// Returns true if the caller waits, and false if it has stopped waiting. None without a caller.
pub fn is_awaited<T: TypedPort>(port: &T) -> Option<bool> {
    match AnyPort::is_awaited(port) {
        true => Some(true),
        false => AnyPort::is_withdrawn(port).then_some(false),
    }
}

/// Answers an ask with the result that its actor's node has sent.
pub fn settle<T: TypedPort>(port: T, outcome: Outcome<T::Reply, T::Error>) {
    match outcome {
        Ok(reply) => port.into_port().settle(reply.map_err(NoReply::Failed)),
        Err(why) => port.refuse_remote(why),
    }
}

/// The reply to an ask of another node. Its drop withdraws the ask.
///
/// The deadlock detector does not see it, so it can be polled inside the poll of any actor.
pub struct PendingReply<T, E> {
    actor: Actor,
    awaited: AwaitedReply<T, E>,
    /// Set when the handler has crashed, until the reason is known.
    crash: Option<oneshot::AsyncReceiver<Crash>>,
    timer: Option<Deadline>,
}

impl<T, E> PendingReply<T, E> {
    /// Opens the reply channel of an ask to `actor`.
    pub fn open(actor: Actor) -> (Port<T, E>, PendingReply<T, E>)
    where
        T: 'static,
        E: 'static,
    {
        let (port, awaited) = open();
        let pending = PendingReply {
            actor,
            awaited,
            crash: None,
            timer: None,
        };
        (port, pending)
    }

    /// Wakes `waker` at a time, unless this is dropped before. Returns false if the time is over.
    pub fn wake_at(&mut self, at: Instant, waker: &Waker) -> bool {
        let timer = Deadline::new(Arc::clone(self.actor.0.executor()), Some(at));
        let cx = &mut Context::from_waker(waker);
        self.timer.insert(timer).poll_passed(cx).is_pending()
    }

    /// Returns the time limit of the wait for the reason, if the handler has crashed.
    pub fn crash_limit(&self) -> Option<Duration> {
        self.crash.as_ref().map(|_| CRASH_REASON_LIMIT)
    }

    pub fn poll(&mut self, cx: &mut Context<'_>) -> Poll<Outcome<T, E>> {
        if let Some(crash) = &mut self.crash {
            let crash = ready!(Pin::new(crash).poll(cx)).ok();
            let report = crash.map(|crash| Report::of(&ExitReason::Crashed(crash)));
            return Poll::Ready(Err(Unanswered::Crashed(report)));
        }
        let actor = self.actor.0.core();
        let stopped = || Unanswered::refused(Refused::Closed, actor);
        Poll::Ready(match ready!(self.awaited.reply.poll(None, cx)) {
            Some(Ok(reply)) => Ok(Ok(reply)),
            Some(Err(NoReply::Failed(error))) => Ok(Err(error)),
            Some(Err(NoReply::Crashed(crash))) => {
                self.crash = Some(crash.into_inner().unwrap_or_else(PoisonError::into_inner));
                return self.poll(cx);
            }
            Some(Err(NoReply::Remote(why))) => Err(*why),
            Some(Err(NoReply::Fault(Fault::Full))) => Err(Unanswered::Full),
            Some(Err(NoReply::Fault(Fault::Crashed))) => Err(Unanswered::Crashed(None)),
            Some(Err(NoReply::Fault(Fault::Stopped))) => Err(stopped()),
            Some(Err(NoReply::Forwarded(failed))) => Err(match failed.fault {
                Some(Fault::Full) => Unanswered::Full,
                Some(Fault::Crashed) => Unanswered::Crashed(None),
                Some(Fault::Stopped) => stopped(),
                None if actor.is_ending() => stopped(),
                None => Unanswered::ForwardFailed(truncate(&failed.error)),
            }),
            #[cfg(feature = "extend")]
            Some(Err(NoReply::NotStarted(reason))) => {
                Err(Unanswered::Stopped(Some(Report::of(&reason))))
            }
            Some(Err(NoReply::EndedWith(id))) if id == actor.id => Err(stopped()),
            None if actor.is_ending() => Err(stopped()),
            Some(Err(NoReply::EndedWith(_))) | None => Err(Unanswered::NoReply),
        })
    }
}
