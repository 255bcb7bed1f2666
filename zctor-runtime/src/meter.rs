//! [`SystemObserver`] and [`Meter`]: the seam by which metrics watch a system and each of its actors.
//!
//! Without an observer a message pays one check on each side. With one it pays three dynamic calls: `queued`, `begin`
//! and `end`. A variant is named by its position in the enum on that path, and by its name off it.
//!
//! A message passes `queued`, `begin`, perhaps `cancel` or `mark_failed`, and `end`. The exit of an incarnation calls
//! `end` too, even if no handler has begun.
//!
//! | to count | implement |
//! |---|---|
//! | messages that were accepted | `queued` |
//! | handlers that have run | `begin`, less `cancel`; and `begin_batch` |
//! | handlers that have failed | `message_ended`, with [`MessageEnd::Failed`] |
//! | errors that callers got, such as timeouts | `failed` |

use std::any::{Any, TypeId};
use std::fmt::Debug;
use std::panic::RefUnwindSafe;
use std::sync::Arc;
use std::task::Waker;

use zctor_executor::Executor;
use zctor_executor::load::Measuring;

use crate::id::{ActorId, ActorLabel};
use crate::util::platform::Instant;

/// The argument of [`SystemBuilder::metrics`](crate::SystemBuilder::metrics).
#[diagnostic::on_unimplemented(
    message = "`{Self}` is no `zctor::Metrics`",
    label = "pass `Metrics::Sampled`, for example"
)]
pub trait MakeObserver: Debug + RefUnwindSafe + Send + Sync + 'static {
    /// Returns what the executor has to measure.
    fn measuring(&self) -> Measuring {
        Measuring::default()
    }

    /// Returns the observer of a system, if it is to have one. `began` is the start of that system.
    fn observer(
        &self,
        executor: &Arc<dyn Executor>,
        began: Instant,
    ) -> Option<Box<dyn SystemObserver>>;
}

/// Watches a system.
pub trait SystemObserver: Any + Send + Sync {
    /// Returns the meter of a new actor, whose enum has the ID and the name in `protocol`. If `evicts` is true, its
    /// senders may drop queued messages.
    fn meter(
        &self,
        actor: ActorId,
        protocol: (TypeId, &'static str),
        variants: &mut dyn Iterator<Item = &'static str>,
        evicts: bool,
    ) -> Arc<dyn Meter>;

    /// A message was sent by its protocol, which has no live actor.
    fn refused(&self, _protocol: TypeId, _message: &str) {}
}

/// Watches one actor. Each method does nothing by default.
pub trait Meter: Any + Send + Sync {
    /// A sender is about to push a message that it has counted in.
    fn queued(&self, _variant: usize) {}

    /// The oldest message of this variant leaves the mailbox unhandled.
    fn evicted(&self, _variant: usize) {}

    /// A message leaves the mailbox for a batch or a relay.
    fn collected(&self, _variant: usize) {}

    /// A message has its turn. Its handler runs unless `cancel` follows.
    fn begin(&self, _variant: usize, _leaves_mailbox: bool) {}

    /// The handler of a batch begins, unless `skipped` counts all its messages.
    fn begin_batch(&self, _variant: usize, _messages: u64, _skipped: u64) {}

    /// The message whose turn has begun is skipped, so no handler runs.
    fn cancel(&self) {}

    /// The handler that runs, or else the last one, has failed.
    fn mark_failed(&self) {}

    /// The turn that has begun, if any, has ended.
    fn end(&self) {}

    /// A message has not ended well. Without a name it is a value that was to become a message.
    fn message_ended(&self, _message: Option<&str>, _end: MessageEnd) {}

    /// Requests have failed for their callers, or with the declared error if there is no `kind`.
    fn failed(
        &self,
        _message: Option<&str>,
        _kind: Option<FailureKind>,
        _count: u64,
        _details: Details<'_>,
    ) {
    }

    /// A proxy has passed a message to its route.
    fn forwarded(&self, _message: &str) {}

    /// The actor's task is ready to run.
    fn scheduled(&self) {}

    /// Returns a waker that calls `scheduled`, for a task of another runtime.
    fn waker(self: Arc<Self>) -> Waker {
        Waker::noop().clone()
    }

    /// A poll of that task begins.
    fn polled(&self) {}

    /// A poll of a task of another runtime has ended.
    fn after_poll(&self) {}

    fn spawned(&self) {}

    fn restarted(&self) {}

    fn ended(&self) {}
}

/// The circumstances of a [failure](Meter::failed).
#[derive(Default)]
#[allow(missing_debug_implementations)]
pub struct Details<'a> {
    /// The actor has exited, or is exiting.
    pub has_exited: bool,
    /// Formats the error, which is too slow to do for each failure.
    pub describe: Option<&'a dyn Fn() -> Option<(ActorLabel, String)>>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MessageEnd {
    /// The handler has crashed, or the reply is the declared error.
    Failed,
    /// The ask was withdrawn when its turn came.
    Skipped,
    /// The sender has got an error in place of a handler's work.
    Returned,
    /// The mailbox was full, and its policy drops messages.
    Overflowed,
    /// The actor has exited.
    Outlived,
    /// Like `Outlived`, for a message that the actor has sent to itself.
    Abandoned,
    /// A newer message with `#[latest]` has taken its place.
    Replaced,
    /// Like `Replaced`, for a message of `ctx.send` or of a stream, which was never in the mailbox.
    ReplacedOwn,
    /// It comes from a stream or a pipe that the actor has ended, which is no loss for the metrics.
    Unwanted,
    /// It has not reached the mailbox, and its sender does not learn that.
    Lost,
    /// It goes back to the relay that has sent it, which counts its real end.
    HandedBack,
}

/// The way in which a request failed for its caller, as `zctor::observe::Failures` counts it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[non_exhaustive]
pub enum FailureKind {
    /// The timeout of an ask expired, while the ask waited for its reply or for a slot in the
    /// mailbox.
    TimedOut,
    /// The caller dropped an ask that was waiting, as `tokio::time::timeout` does, or a web server
    /// whose client has disconnected.
    Cancelled,
    /// An ask failed, or a tell was returned or lost, for a reason that no other kind covers. For
    /// example, the mailbox was full, a circuit breaker was open, the actor had stopped, or a handler
    /// with `on_error = resume` failed.
    Refused,
    /// The handler of the request crashed.
    Crashed,
    /// The actor's node had left the cluster, or its replica group was unavailable.
    Unreachable,
}

impl FailureKind {
    /// All kinds, in ascending order.
    pub const ALL: [FailureKind; 5] = [
        FailureKind::TimedOut,
        FailureKind::Cancelled,
        FailureKind::Refused,
        FailureKind::Crashed,
        FailureKind::Unreachable,
    ];

    /// Returns the name in snake case, such as `timed_out`.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            FailureKind::TimedOut => "timed_out",
            FailureKind::Cancelled => "cancelled",
            FailureKind::Refused => "refused",
            FailureKind::Crashed => "crashed",
            FailureKind::Unreachable => "unreachable",
        }
    }
}
