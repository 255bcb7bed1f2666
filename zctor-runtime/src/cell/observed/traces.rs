//! `Cell` methods of the feature `tracing`: from the scope of a sender to the trace of an envelope,
//! and from that trace to the scope of its handler.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use crate::cell::{Cell, Core};
use crate::protocol::{Kind, Protocol, Variant};
use crate::trace::cause::{Cause, Trace};
use crate::trace::records::Flow;
use crate::trace::sampler::{self, Sample};
use crate::trace::scope::{self, HandlerScope, Scope, Sender};
use crate::trace::spans::{self, Fields, MAX_DEPTH, MAX_LINKS, OwnedSpan, Source};

/// The longest delay of a timer that a followed message waits for.
const FOLLOWED_DELAY: Duration = Duration::from_secs(10);

#[inline]
pub fn take_trace<P: Protocol>(envelope: &mut P::Envelope) -> Trace {
    P::trace(envelope).map(std::mem::take).unwrap_or_default()
}

#[inline]
pub fn put_trace<P: Protocol>(envelope: &mut P::Envelope, trace: Trace) {
    if let Some(slot) = P::trace(envelope) {
        *slot = trace;
    }
}

impl<P: Protocol> Cell<P> {
    /// Gives a message to this actor the trace of the running code.
    #[inline]
    pub(crate) fn stamp(&self, envelope: &mut P::Envelope) {
        if scope::may_have_cause() || self.system.follows.any_waits() {
            let trace = self.trace_of_mail(P::kind(envelope).index());
            put_trace::<P>(envelope, trace);
        }
    }

    /// Gives a trace to a message that does not come through the mailbox, and counts the message.
    pub(crate) fn stamp_own(&self, envelope: &mut P::Envelope, cause: Trace) {
        let kind = P::kind(envelope).index();
        if cause.0.is_some() || self.system.follows.any_waits() {
            put_trace::<P>(envelope, self.with_own_steps(cause, kind));
        }
        self.count_flow(|| self.as_sender(), kind);
    }

    /// Begins the span and the steps of a message.
    #[inline]
    pub fn message_scope(&self, envelope: &mut P::Envelope) -> HandlerScope {
        let mut trace = take_trace::<P>(envelope);
        if trace.0.is_some() || spans::are_enabled() {
            trace = self.begin_message(trace, P::kind(envelope).index());
        }
        HandlerScope(self.scope_with(trace))
    }
}

/// The causes of the messages of a batch.
pub(crate) struct BatchCauses {
    kind: usize,
    len: usize,
    traces: Vec<Trace>,
}

impl BatchCauses {
    pub(crate) fn take<P: Protocol>(kind: P::Kind, items: &mut VecDeque<P::Envelope>) -> Self {
        let len = items.len();
        let traces = items.iter_mut().map(take_trace::<P>);
        BatchCauses {
            kind: kind.index(),
            len,
            traces: traces.filter(|trace| trace.0.is_some()).collect(),
        }
    }
}

impl Core {
    #[inline]
    fn as_sender(&self) -> Sender {
        Sender {
            system: Arc::as_ptr(&self.system).addr(),
            protocol: std::ptr::from_ref(self.profile).addr(),
            id: self.id,
        }
    }

    fn name_of_kind(&self, kind: usize) -> &'static str {
        self.profile.variants.get(kind).map_or("", Variant::name)
    }

    #[inline]
    pub fn scope_with(&self, trace: Trace) -> Scope {
        let sender = self.as_sender();
        Scope { sender, trace }
    }

    /// Returns the cause of the messages of a timer or a stream that the running code starts.
    /// `once` is the delay of a timer that does not repeat.
    pub(crate) fn source_trace(&self, source: Source, once: Option<Duration>) -> Trace {
        let mut trace = scope::current_trace().linked();
        if let Some(cause) = &mut trace.0
            && let Some(span) = cause.span.take()
        {
            cause.span = span.of_source(source, &self.label());
        }
        match once {
            Some(delay) if delay <= FOLLOWED_DELAY => trace,
            _ => trace.unfollowed(),
        }
    }

    fn trace_of_mail(&self, kind: usize) -> Trace {
        let trace = self.with_own_steps(scope::current_trace(), kind);
        match Sender::current() == self.as_sender() {
            true => trace.linked(),
            false => trace,
        }
    }

    /// Replaces the steps of the sender by those of its message to this actor.
    fn with_own_steps(&self, mut trace: Trace, kind: usize) -> Trace {
        let (follows, message) = (&self.system.follows, self.name_of_kind(kind));
        let is_followed = trace.0.as_ref().is_some_and(|it| !it.steps.is_empty());
        if is_followed || follows.may_want(self.profile.name, message) {
            let steps = &mut trace.0.get_or_insert_default().steps;
            *steps = follows.add_steps(steps, &self.label(), message, &self.system.events);
        }
        trace
    }

    fn begin_message(&self, trace: Trace, kind: usize) -> Trace {
        let sent = trace.into_cause();
        let is_child = sent.span.is_some() && !sent.linked && sent.depth < MAX_DEPTH;
        let (span, above) = match is_child {
            true => (self.span(kind, None, sent.span.as_ref(), &[]), sent.depth),
            false => (self.span(kind, None, None, sent.span.as_slice()), 0),
        };
        sent.steps.iter().for_each(|step| step.begin());
        Trace::new(Cause {
            depth: span.as_ref().map_or(0, |_| above + 1),
            span,
            steps: sent.steps,
            ..Cause::default()
        })
    }

    /// Begins the span of a batch, and the steps of its messages.
    pub(crate) fn batch_scope(&self, causes: BatchCauses) -> HandlerScope {
        let (mut links, mut steps) = (Vec::new(), Vec::new());
        for sent in causes.traces.into_iter().map(Trace::into_cause) {
            let is_new = |span: &_| links.len() < MAX_LINKS && !links.contains(span);
            links.extend(sent.span.filter(is_new));
            steps.extend(sent.steps);
        }
        steps.iter().for_each(|step| step.begin());
        let span = self.span(causes.kind, Some(causes.len), None, &links);
        HandlerScope(self.scope_with(Trace::new(Cause {
            depth: u8::from(span.is_some()),
            span,
            steps,
            ..Cause::default()
        })))
    }

    fn span(
        &self,
        kind: usize,
        batch: Option<usize>,
        parent: Option<&OwnedSpan>,
        links: &[OwnedSpan],
    ) -> Option<OwnedSpan> {
        // Each heartbeat of a service would begin a trace.
        let is_wanted = spans::are_enabled() && (parent.is_some() || !self.is_service());
        let actor = &is_wanted.then(|| self.label())?;
        let variant = self.name_of_kind(kind);
        let fields = Fields {
            actor,
            variant,
            batch,
        };
        OwnedSpan::of_handler(&fields, parent, links)
    }

    /// Counts a message to this actor, if flows are read.
    #[inline]
    pub(crate) fn count_flow(&self, from: impl FnOnce() -> Sender, kind: usize) {
        if let Some(period) = self.system.flows.period() {
            self.sample_flow(period, from(), kind);
        }
    }

    fn sample_flow(&self, period: u64, from: Sender, kind: usize) {
        let to = self.as_sender().protocol;
        if let Some(sample) = sampler::sample(period, from.protocol, to, kind) {
            self.add_flow(from, kind, &sample);
        }
    }

    #[cold]
    fn add_flow(&self, from: Sender, kind: usize, sample: &Sample) {
        let from = (from.system == self.as_sender().system).then_some(from.id);
        self.system.flows.add((from, self.id, kind), sample, || {
            Some(Flow {
                from: match from {
                    Some(id) => Some(self.system.registry.find(id)?.label()),
                    None => None,
                },
                to: self.label(),
                message: self.name_of_kind(kind),
                count: 0,
            })
        });
    }
}
