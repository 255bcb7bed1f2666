//! The cause of a message: the span of its sender, and its steps in the logs of followed messages.

use std::fmt;
use std::panic::{RefUnwindSafe, UnwindSafe};
use std::sync::Arc;

use crate::trace::follow_logs::Ticket;
use crate::trace::spans::OwnedSpan;

/// The field of an envelope that holds its cause: one pointer, which is null for most messages.
#[derive(Clone, Default)]
pub struct Trace(pub(crate) Option<Box<Cause>>);

// The feature must not take these traits from types that contain envelopes.
impl UnwindSafe for Trace {}
impl RefUnwindSafe for Trace {}

#[derive(Clone, Default)]
pub(crate) struct Cause {
    pub(crate) span: Option<OwnedSpan>,
    /// The number of nested spans of handlers, from the root of the trace down to `span`.
    pub(crate) depth: u8,
    /// The message begins a trace, with a link to `span`.
    pub(crate) linked: bool,
    pub(crate) steps: Vec<Arc<Ticket>>,
    /// In the scope of a handler: the handler has reported an error, other than by its result.
    pub(crate) failed: bool,
}

impl Trace {
    /// The trace of a new envelope.
    pub const NONE: Trace = Trace(None);

    /// Allocates only if the cause has any content.
    pub(crate) fn new(cause: Cause) -> Trace {
        let is_empty = cause.span.is_none() && cause.steps.is_empty() && cause.depth == 0;
        Trace((!is_empty).then(|| Box::new(cause)))
    }

    pub(crate) fn into_cause(self) -> Cause {
        self.0.map(|cause| *cause).unwrap_or_default()
    }

    /// Makes the message begin a trace of its own.
    #[inline]
    pub(crate) fn linked(mut self) -> Trace {
        if let Some(cause) = &mut self.0 {
            cause.linked = true;
        }
        self
    }

    /// Leaves out the span, which work without an end would keep open.
    pub(crate) fn without_span(mut self) -> Trace {
        if let Some(cause) = &mut self.0 {
            cause.span = None;
        }
        self
    }

    /// Leaves out the steps, so that a followed message is done without this work.
    pub(crate) fn unfollowed(mut self) -> Trace {
        if let Some(cause) = &mut self.0 {
            cause.steps.clear();
        }
        self
    }

    /// Removes the steps of a message that was given back to its sender.
    #[cold]
    pub(crate) fn withdraw(self) {
        for step in self.into_cause().steps {
            step.withdraw();
        }
    }
}

impl fmt::Debug for Trace {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Trace")
    }
}
