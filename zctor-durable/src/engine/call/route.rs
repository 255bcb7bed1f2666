//! A call from outside of the store, on its way between a handle and the actor of its key.
//!
//! If the store has one process, a handle is that of the actor itself. Otherwise the handle gives
//! each [`Call`] to a [`CallRouter`], which finds the owner of the key, and makes one [`Attempt`] after
//! the other until the call has an outcome.

use std::pin::Pin;
use std::sync::Arc;
use std::time::{Duration, Instant};

use zctor::Variant;
use zctor::extend::guard::catch;
use zctor::extend::remote::Actor;
use zctor::extend::{RouteError, Unanswered};
use zctor_codec::WaitingCaller;

use super::traffic::Metered;
use crate::backend::records::Address;
use crate::base::error::{ErrorKind, StoreError};
use crate::engine::tenure::{Tenure, Term};

/// The actors of one kind, as the router sees them.
pub(crate) trait Inbox: Send + Sync {
    /// Queues a call, or refuses it if its key or message cannot be read. `receiver` is the name of
    /// this node if the call comes from another one.
    fn attempt(&self, key: &str, attempt: Attempt, receiver: Option<&str>);
}

/// The nodes of a shared store, as the actors of one process see them.
pub(crate) trait CallRouter: Send + Sync {
    /// Lets this node take shards of a kind, whose state has this version here.
    fn host(&self, kind: Arc<str>, version: u32, inbox: Arc<dyn Inbox>);

    /// Notes that this node calls a kind, and waits a moment for a way to each of its shards. A node
    /// that shuts down takes no shards, so a message that is sent right before would otherwise be lost.
    fn prepare(&self, kind: Arc<str>) -> Pin<Box<dyn Future<Output = ()> + Send + '_>>;

    /// # Errors
    /// The reason why a call of this size is refused now.
    fn admit(&self, bytes: usize) -> Result<(), RouteError>;

    fn send(self: Arc<Self>, call: Call);

    /// Returns the term for a write that belongs to no shard.
    ///
    /// # Errors
    /// The reason why this node's database may be another copy of the store, where the write would be lost.
    fn serving_term(&self) -> Result<Arc<Term>, String>;
}

/// The way from the handles of a process to the actors.
#[derive(Clone)]
pub(crate) enum Access {
    /// The store has one process, so each call is handled here.
    Sole(Arc<Tenure>),
    Shared(Arc<dyn CallRouter>),
}

pub(crate) struct Call {
    pub(crate) to: Address,
    pub(crate) variant: &'static Variant,
    pub(crate) id: Option<Arc<str>>,
    pub(crate) body: Arc<[u8]>,
    /// None for an untyped tell.
    pub(crate) caller: Option<WaitingCaller>,
    /// The time for which the caller still waits.
    pub(crate) timeout: Option<Duration>,
    pub(crate) metered: Metered,
}

#[derive(Clone)]
pub(crate) enum CallId {
    /// From `.id(…)`.
    Given(Arc<str>),
    /// Made up so that the router can repeat the call.
    Automatic(Arc<str>),
    /// An automatic ID that needs no receipt, and only identifies the call to its handler.
    Unrecorded(Arc<str>),
}

impl CallId {
    pub(crate) fn text(&self) -> &Arc<str> {
        let (CallId::Given(text) | CallId::Automatic(text) | CallId::Unrecorded(text)) = self;
        text
    }
}

/// An earlier attempt, which may have been applied, was sent `age` before the time `at`.
#[derive(Clone, Copy)]
pub(crate) struct Doubt {
    pub(crate) age: Duration,
    pub(crate) at: Instant,
}

/// One try of a call, which travels with its message through the mailbox.
pub(crate) struct Attempt {
    pub(crate) tenure: Arc<Tenure>,
    pub(crate) id: Option<CallId>,
    pub(crate) doubt: Option<Doubt>,
    pub(crate) body: Arc<[u8]>,
    /// None for an untyped tell in a store with one process.
    pub(crate) caller: Option<Box<dyn Replier>>,
}

/// The reason why an attempt has no reply.
pub(crate) enum Miss {
    /// It was not applied, and a later attempt may be.
    Retryable(String),
    /// It may have been applied, so only an attempt with the same ID may follow.
    Unknown(String),
    /// Another attempt would not help.
    Final(RouteError, ErrorKind),
}

impl Miss {
    /// Returns the miss of an attempt that was dropped before its transaction was queued.
    pub(crate) fn dropped() -> Miss {
        Miss::Retryable("its actor has stopped, or its mailbox is full".to_owned())
    }

    /// Returns the miss of a call whose transaction was rolled back, or whose ID was refused.
    pub(crate) fn rejected(error: &StoreError) -> Miss {
        Miss::Final(RouteError::Rejected(error.to_string()), error.kind())
    }

    /// Returns the miss of a call that was not applied, and that this node should not repeat.
    pub(crate) fn unapplied(error: &StoreError) -> Miss {
        Miss::Final(RouteError::Unavailable(error.to_string()), error.kind())
    }

    /// Returns the miss of an error whose variant says all that is known of its cause.
    pub(crate) fn of(error: RouteError) -> Miss {
        let kind = match error {
            RouteError::MessageEncoding(_) => ErrorKind::InvalidInput,
            RouteError::Encoding(_) => ErrorKind::Unreadable,
            RouteError::Rejected(_) => ErrorKind::Other,
            _ => ErrorKind::Unavailable,
        };
        Miss::Final(error, kind)
    }
}

impl From<Miss> for RouteError {
    fn from(miss: Miss) -> RouteError {
        match miss {
            Miss::Retryable(reason) => RouteError::Unavailable(reason),
            Miss::Unknown(reason) => RouteError::OutcomeUnknown(reason),
            Miss::Final(error, _) => error,
        }
    }
}

/// Ends a call with the reply that its caller holds, or with an error and its kind.
pub(crate) fn answer(caller: WaitingCaller, result: Result<(), Miss>) {
    match result {
        Ok(()) => caller.settle(Ok(())),
        Err(Miss::Final(error, kind)) => caller.refuse(Unanswered::Route(error), kind.code()),
        Err(miss) => caller.settle(Err(Unanswered::Route(miss.into()))),
    }
}

/// The one who waits for the outcome of an attempt.
pub(crate) trait Replier: Send {
    fn is_withdrawn(&self) -> bool;

    /// Returns true if the call is an untyped tell, so that no caller gets its reply.
    fn is_tell(&self) -> bool {
        false
    }

    /// Shows the deadlock detector the actor to which the attempt goes. The default is for a caller
    /// on another node, or one that has asked the actor itself.
    fn waits_for(&self, _actor: &Actor) {}

    /// Keeps the encoded reply until [`settle`](Replier::settle).
    ///
    /// # Errors
    /// The reason why it cannot be decoded, which fails the transaction.
    fn hold(&mut self, reply: &[u8]) -> Result<(), String>;

    fn settle(self: Box<Self>, result: Result<(), Miss>);
}

impl Replier for WaitingCaller {
    fn is_withdrawn(&self) -> bool {
        WaitingCaller::is_withdrawn(self)
    }

    fn hold(&mut self, reply: &[u8]) -> Result<(), String> {
        let decode = || self.decode(reply).map_err(|error| error.to_string());
        catch(decode).flatten()
    }

    fn settle(self: Box<Self>, result: Result<(), Miss>) {
        answer(*self, result);
    }
}

/// A caller in a store with one process, whose call has only one attempt.
impl Replier for (WaitingCaller, Metered) {
    fn is_withdrawn(&self) -> bool {
        self.0.is_withdrawn()
    }

    fn hold(&mut self, reply: &[u8]) -> Result<(), String> {
        self.0.hold(reply)
    }

    fn settle(mut self: Box<Self>, result: Result<(), Miss>) {
        self.1.end(result.is_err());
        answer(self.0, result);
    }
}
