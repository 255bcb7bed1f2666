//! Lets traces pass through a durable store. Copy this file into your service.

use std::collections::HashMap;

use opentelemetry::propagation::TextMapPropagator;
use opentelemetry::trace::TraceContextExt;
use opentelemetry_sdk::propagation::TraceContextPropagator;
use tracing::Span;
use tracing_opentelemetry::OpenTelemetrySpanExt;

pub struct TraceParent;

impl zctor_durable::TracePropagator for TraceParent {
    fn context(&self, span: &Span) -> Option<String> {
        let mut headers = HashMap::new();
        TraceContextPropagator::new().inject_context(&span.context(), &mut headers);
        let parent = headers.remove("traceparent")?;
        let state = headers.remove("tracestate").unwrap_or_default();
        Some(format!("{parent}\n{state}"))
    }

    fn has_tracestate(&self) -> bool {
        true
    }

    fn set_parent(&self, span: &Span, context: &str) {
        // This fails if the filter has turned the span off.
        let _ = span.set_parent(parse(context));
    }

    fn add_link(&self, span: &Span, context: &str) {
        span.add_link(parse(context).span().span_context().clone());
    }
}

fn parse(context: &str) -> opentelemetry::Context {
    let (parent, state) = context.split_once('\n').unwrap_or((context, ""));
    let headers = HashMap::from([
        ("traceparent".to_owned(), parent.to_owned()),
        ("tracestate".to_owned(), state.to_owned()),
    ]);
    TraceContextPropagator::new().extract(&headers)
}
