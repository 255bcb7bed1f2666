//! The cause of a message: the span of its sender, and its steps in the logs of followed messages.

use std::fmt;
use std::panic::{RefUnwindSafe, UnwindSafe};
use std::sync::Arc;
use std::time::Duration;

use crate::on::scope::{may_have_cause, with_cause};
use crate::on::spans::{OwnedSpan, Source};
use crate::{Actor, Sender, Step, Steps};

/// The longest delay of a timer that a followed message waits for.
const FOLLOWED_DELAY: Duration = Duration::from_secs(10);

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
    pub(crate) steps: Steps,
    /// In the scope of a handler: the handler has reported an error, other than by its result.
    pub(crate) failed: bool,
}

impl Trace {
    /// The trace of a new envelope.
    pub const NONE: Trace = Trace(None);

    /// Returns the current span, and the steps that the running code belongs to.
    pub fn current() -> Trace {
        if !may_have_cause() {
            return Trace::NONE;
        }
        let (depth, steps) =
            with_cause(|cause| (cause.depth, cause.steps.clone())).unwrap_or_default();
        Trace::new(Cause {
            span: OwnedSpan::current(),
            depth,
            steps,
            ..Cause::default()
        })
    }

    /// Returns the cause of a message that the running code sends to `actor`.
    pub fn of_mail(actor: &impl Actor) -> Trace {
        match Sender::current() == actor.as_sender() {
            true => Trace::current().linked(),
            false => Trace::current(),
        }
    }

    /// Returns the cause of the messages of a timer that the running code starts. `once` is the delay of a timer that
    /// does not repeat.
    pub fn of_timer(actor: &impl Actor, once: Option<Duration>) -> Trace {
        let trace = Trace::of_source(actor, Source::Timer);
        match once {
            Some(delay) if delay <= FOLLOWED_DELAY => trace,
            _ => trace.unfollowed(),
        }
    }

    /// Like [`of_timer`](Trace::of_timer), for the items of a stream.
    pub fn of_stream(actor: &impl Actor) -> Trace {
        Trace::of_source(actor, Source::Stream).unfollowed()
    }

    fn of_source(actor: &impl Actor, source: Source) -> Trace {
        let mut trace = Trace::current().linked();
        if let Some(cause) = &mut trace.0
            && let Some(span) = cause.span.take()
        {
            cause.span = span.of_source(source, &actor.label());
        }
        trace
    }

    #[inline]
    pub fn is_empty(&self) -> bool {
        self.0.is_none()
    }

    /// Replaces the steps of the sender by those of its message.
    pub fn map_steps(mut self, next: impl FnOnce(&[Arc<dyn Step>]) -> Steps) -> Trace {
        let steps = next(self.0.as_ref().map_or(&[], |it| &it.steps));
        if self.0.is_some() || !steps.is_empty() {
            self.0.get_or_insert_default().steps = steps;
        }
        self
    }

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
    pub fn linked(mut self) -> Trace {
        if let Some(cause) = &mut self.0 {
            cause.linked = true;
        }
        self
    }

    /// Leaves out the span, which work without an end would keep open.
    pub fn without_span(mut self) -> Trace {
        if let Some(cause) = &mut self.0 {
            cause.span = None;
        }
        self
    }

    /// Leaves out the steps, so that a followed message is done without this work.
    pub fn unfollowed(mut self) -> Trace {
        if let Some(cause) = &mut self.0 {
            cause.steps.clear();
        }
        self
    }

    /// Removes the steps of a message that was given back to its sender.
    #[cold]
    pub fn withdraw(self) {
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
