//! [`TracePropagator`]: the context of a trace as a string.

use tracing::Span;

/// Converts between a span and a string, so that its trace can continue in another process. It needs the feature
/// `tracing`. Give it to `propagate_traces` of a `Cluster` or a `Store`.
///
/// You implement it, because it must use your version of OpenTelemetry. The manual's page on tracing has the
/// lines to copy.
pub trait TracePropagator: Send + Sync + 'static {
    /// Returns the context of a span, such as its W3C `traceparent`. One of more than 1,024 bytes is ignored.
    fn context(&self, span: &Span) -> Option<String>;

    /// Makes a new span a child of the span with this context.
    fn set_parent(&self, span: &Span, context: &str);

    /// Links a new span to the span with this context.
    fn add_link(&self, span: &Span, context: &str);

    /// Returns true if each context may have a second line, with the W3C `tracestate`. The default is false.
    ///
    /// That line has a separate limit of 1,024 bytes between nodes and 512 in a store, beyond which it loses whole entries. A node whose
    /// propagator returns false gets only the first line, so traces continue during a rolling update.
    fn has_tracestate(&self) -> bool {
        false
    }
}
