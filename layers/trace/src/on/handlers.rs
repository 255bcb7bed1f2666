//! From the trace of a message to the scope of its handler.

use std::pin::Pin;
use std::task::{Context, Poll, ready};

use pin_project_lite::pin_project;

use crate::Actor;
use crate::on::cause::{Cause, Trace};
use crate::on::scope::Scope;
use crate::on::spans::{self, Fields, MAX_DEPTH, MAX_LINKS, OwnedSpan};

/// The causes of the messages of a batch.
pub struct BatchCauses {
    variant: usize,
    len: usize,
    traces: Vec<Trace>,
}

impl BatchCauses {
    pub fn new(variant: usize, traces: impl ExactSizeIterator<Item = Trace>) -> BatchCauses {
        BatchCauses {
            variant,
            len: traces.len(),
            traces: traces.filter(|trace| !trace.is_empty()).collect(),
        }
    }
}

/// The scope of a handler, which records the handler's end in its span and its steps.
pub struct HandlerScope(Scope);

impl HandlerScope {
    /// Begins the span and the steps of a message.
    #[inline]
    pub fn of_message(actor: &impl Actor, variant: usize, mut trace: Trace) -> HandlerScope {
        if trace.0.is_some() || spans::are_enabled() {
            trace = begin_message(actor, variant, trace);
        }
        HandlerScope(Scope::new(actor, trace))
    }

    /// Begins the span of a batch, and the steps of its messages.
    pub fn of_batch(actor: &impl Actor, causes: BatchCauses) -> HandlerScope {
        let (mut links, mut steps) = (Vec::new(), Vec::new());
        for sent in causes.traces.into_iter().map(Trace::into_cause) {
            let is_new = |span: &_| links.len() < MAX_LINKS && !links.contains(span);
            links.extend(sent.span.filter(is_new));
            steps.extend(sent.steps);
        }
        steps.iter().for_each(|step| step.begin());
        let span = span(actor, causes.variant, Some(causes.len), None, &links);
        let trace = Trace::new(Cause {
            depth: u8::from(span.is_some()),
            span,
            steps,
            ..Cause::default()
        });
        HandlerScope(Scope::new(actor, trace))
    }

    #[inline]
    pub fn around<F>(self, future: F) -> ScopedHandler<F> {
        ScopedHandler {
            future,
            scope: self,
        }
    }

    #[inline]
    fn end(&mut self, failed: bool) {
        if self.0.trace.0.is_some() {
            self.record_end(failed);
        }
    }

    fn record_end(&mut self, failed: bool) {
        let cause = std::mem::take(&mut self.0.trace).into_cause();
        let failed = failed || cause.failed;
        for step in &cause.steps {
            step.end(failed);
        }
        if failed && let Some(span) = &cause.span {
            span.record_failure();
        }
    }
}

impl Drop for HandlerScope {
    /// Records a failure if the handler has not returned: it panicked, or the actor was killed.
    #[inline]
    fn drop(&mut self) {
        self.end(true);
    }
}

pin_project! {
    /// The future of a handler in its scope.
    pub struct ScopedHandler<F> {
        #[pin]
        future: F,
        scope: HandlerScope,
    }
}

impl<F: Future<Output = Result<(), E>>, E> Future for ScopedHandler<F> {
    type Output = F::Output;

    #[inline]
    fn poll(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<F::Output> {
        let this = self.project();
        let result = {
            let _entered = this.scope.0.enter();
            ready!(this.future.poll(cx))
        };
        this.scope.end(result.is_err());
        Poll::Ready(result)
    }
}

fn begin_message(actor: &impl Actor, variant: usize, trace: Trace) -> Trace {
    let sent = trace.into_cause();
    let is_child = sent.span.is_some() && !sent.linked && sent.depth < MAX_DEPTH;
    let (span, above) = match is_child {
        true => (
            span(actor, variant, None, sent.span.as_ref(), &[]),
            sent.depth,
        ),
        false => (span(actor, variant, None, None, sent.span.as_slice()), 0),
    };
    sent.steps.iter().for_each(|step| step.begin());
    Trace::new(Cause {
        depth: span.as_ref().map_or(0, |_| above + 1),
        span,
        steps: sent.steps,
        ..Cause::default()
    })
}

fn span(
    actor: &impl Actor,
    variant: usize,
    batch: Option<usize>,
    parent: Option<&OwnedSpan>,
    links: &[OwnedSpan],
) -> Option<OwnedSpan> {
    let is_wanted = spans::are_enabled() && (parent.is_some() || !actor.is_service());
    let label = is_wanted.then(|| actor.label())?;
    let (protocol, variant) = actor.names(variant);
    let fields = Fields {
        actor: &label,
        protocol,
        variant,
        batch,
    };
    OwnedSpan::of_handler(&fields, parent, links)
}
