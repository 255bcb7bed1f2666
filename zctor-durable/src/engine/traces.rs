//! [`Traces`]: carries the context of a trace beside a message, across nodes and restarts.
//!
//! The context is the *name* of a further field of the encoded message, whose value is `None`. Each release skips
//! such a field, and leaves it out of the digest of a receipt. The name is the byte 255, which no other name has,
//! the number of stored messages in the trace so far, and the propagator's string. This is a stored format.

use std::sync::OnceLock;

use tracing::field::Empty;
use tracing::{Instrument, Span, info_span};
use zctor::extend::guard::catch;

const MARK: u8 = 0xff;

/// The length and the value of a field that is `None`.
const NONE: [u8; 5] = [1, 0, 0, 0, 0xc0];

/// A longer chain of stored messages begins a new trace, because it may never end.
const MAX_HOPS: u8 = 32;

/// Converts between a span and a string, so that its trace can continue in another process. It needs the feature
/// `tracing`. Give it to [`Store::propagate_traces`](crate::Store::propagate_traces).
///
/// You implement it, because it must use your version of OpenTelemetry. The manual's page on tracing has the
/// lines to copy.
pub trait TracePropagator: Send + Sync + 'static {
    /// Returns the context of a span, such as its W3C `traceparent`. One of more than 253 bytes is ignored.
    fn context(&self, span: &Span) -> Option<String>;

    /// Makes a new span a child of the span with this context.
    fn set_parent(&self, span: &Span, context: &str);

    /// Links a new span to the span with this context.
    fn add_link(&self, span: &Span, context: &str);
}

#[derive(Default)]
pub(crate) struct Traces(pub(crate) OnceLock<Box<dyn TracePropagator>>);

impl Traces {
    /// Adds the context of the current span to an encoded message. `hops` is from the message being handled.
    pub(crate) fn stamp(&self, message: &mut Vec<u8>, hops: u8) {
        let context = self
            .0
            .get()
            .and_then(|it| catch(|| it.context(&Span::current())).ok()?);
        context.inspect(|context| write(message, hops, context));
    }

    /// Lets the answer that no handler has given continue the trace of its request.
    pub(crate) fn pass_on(&self, request: &[u8], answer: &mut Vec<u8>) {
        self.read(request)
            .inspect(|(_, hops, context)| write(answer, *hops, context));
    }

    fn read<'a>(&'a self, message: &'a [u8]) -> Option<(&'a dyn TracePropagator, u8, &'a str)> {
        let propagator = &**self.0.get()?;
        match zctor_codec::fields_of(message)?.pop()? {
            ([MARK, hops, context @ ..], _) => {
                Some((propagator, *hops, str::from_utf8(context).ok()?))
            }
            _ => None,
        }
    }

    /// Returns the `hops` for the messages that the handler of a stored message sends.
    pub(crate) fn hops(&self, message: &[u8]) -> u8 {
        self.read(message)
            .map_or(0, |(_, hops, _)| hops % MAX_HOPS + 1)
    }

    fn adopt(&self, span: &Span, message: &[u8], is_timer: bool) {
        if let Some((propagator, hops, context)) = self.read(message) {
            let _ = catch(|| match is_timer || hops >= MAX_HOPS {
                true => propagator.add_link(span, context),
                false => propagator.set_parent(span, context),
            });
        }
    }

    /// Calls `queue` in a span that continues the trace of a message, and becomes the parent of its handler's
    /// span.
    pub(crate) fn receive<T>(
        &self,
        protocol: &str,
        message: &[u8],
        is_timer: bool,
        queue: impl FnOnce() -> T,
    ) -> T {
        // The first attempt of a call on this node is made in the caller's own span.
        let is_current = |(propagator, _, context): (&dyn TracePropagator, _, &str)| {
            propagator
                .context(&Span::current())
                .is_some_and(|own| own == context)
        };
        if catch(|| self.read(message).is_none_or(is_current)) != Ok(false) {
            return queue();
        }
        let variant = zctor_codec::tag_of(message).unwrap_or_default();
        let span = info_span!(target: "zctor", parent: None, "receive", protocol, variant, otel.name = %format_args!("receive {protocol}.{variant}"));
        self.adopt(&span, message, is_timer);
        span.in_scope(queue)
    }

    /// Traces an attempt of a job with a span like that of an actor's handler.
    pub(crate) fn job<F: Future>(
        &self,
        protocol: &str,
        message: &[u8],
        attempt: F,
    ) -> impl Future<Output = F::Output> + use<F> {
        let variant = zctor_codec::tag_of(message).unwrap_or_default();
        let span = info_span!(target: "zctor", parent: None, "handle", protocol, variant, otel.name = %format_args!("{protocol}.{variant}"), otel.status_code = Empty);
        self.adopt(&span, message, false);
        attempt.instrument(span)
    }

    /// Marks the span of the running handler, whose failure the runtime does not see.
    pub(crate) fn failed(&self) {
        Span::current().record("otel.status_code", "error");
    }
}

fn write(message: &mut Vec<u8>, hops: u8, context: &str) {
    if let Ok(length) = u8::try_from(context.len() + 2) {
        message.extend(
            [length, MARK, hops]
                .into_iter()
                .chain(context.bytes())
                .chain(NONE),
        );
    }
}
