//! [`Input`]: what a message carries through the mailbox to tell its entity how to handle it.

use std::sync::Arc;

use zctor::extend::{self, Envelope};
use zctor::protocols::Protocol;
use zctor_codec::HeldReply;

use super::queued::Queued;
use crate::backend::records::Message;
use crate::engine::call::route::Attempt;
use crate::format::messages::TakeReply;
use crate::watch::owner::run::Run;
use crate::work::delivery::turn::Ticket;
use crate::work::jobs::handoff::Handoff;

pub(crate) enum Input {
    /// A call as a handle has sent it, with the caller's port and the value of `.id(…)`.
    Direct(Option<Arc<str>>),
    /// One attempt of a call through the router. The message's port holds the reply back.
    Routed(Attempt, Option<HeldReply>, Option<Queued>),
    /// The port of a stored message holds its reply back too, even if only a refusal will be kept.
    Stored(Ticket, Option<HeldReply>),
    /// The outcome of a job that is not stored.
    Step(Message, Handoff, Option<HeldReply>),
    Watched(Run, TakeReply),
}

impl Input {
    pub(super) fn attach<P: Protocol>(self, envelope: &mut Envelope<P>) {
        if let Some(attachment) = extend::attachment::<P>(envelope) {
            *attachment = Some(Box::new(self));
        }
    }

    pub(super) fn take<P: Protocol>(envelope: &mut Envelope<P>) -> Input {
        let attached = extend::attachment::<P>(envelope).and_then(Option::take);
        let input = attached.and_then(|attached| attached.downcast().ok());
        input.map_or(Input::Direct(None), |input| *input)
    }
}

/// A message that may never reach its handler. A panic in the drop of one of its fields is ignored.
pub(crate) struct Unhandled<T>(pub(crate) Option<T>);

impl<T> Unhandled<T> {
    pub(crate) fn take(&mut self) -> T {
        self.0.take().expect("a message is handled once")
    }
}

impl<T> Drop for Unhandled<T> {
    fn drop(&mut self) {
        extend::guard::dispose(self.0.take());
    }
}
