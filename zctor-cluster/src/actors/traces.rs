//! [`Traces`]: carries the context of a span beside a message. `traces_off.rs` replaces this file without the
//! feature `tracing`.

use std::sync::OnceLock;

use tracing::{Span, info_span};
use zctor::extend::guard::catch;
use zctor::extend::remote::{Actor, at_trace_depth, trace_depth};
use zctor_codec::{TracePropagator, tag_of};

/// The most bytes of each line of a context.
const MAX_LINE: usize = 1024;

#[derive(Default)]
pub(crate) struct Traces(pub(crate) OnceLock<Box<dyn TracePropagator>>);

impl Traces {
    /// Returns the context of the current span, and the number of handlers above it.
    pub(super) fn current(&self) -> Option<(String, u8)> {
        let propagator = self.0.get()?;
        let context =
            || Some(fit(&propagator.context(&Span::current())?, &**propagator)?.to_owned());
        Some((catch(context).ok()??, trace_depth()))
    }

    /// Calls `deliver` in a span that continues the sender's trace, and becomes the parent of the handler's span.
    pub(super) fn receive<T>(
        &self,
        trace: Option<(&str, u8)>,
        to: &Actor,
        message: &[u8],
        deliver: impl FnOnce() -> T,
    ) -> T {
        let Some((propagator, (context, depth))) = self.0.get().zip(trace) else {
            return deliver();
        };
        let (protocol, variant) = (to.label().protocol(), tag_of(message).unwrap_or_default());
        let span = catch(|| {
            let context = fit(context, &**propagator)?;
            let span = info_span!(target: "zctor", parent: None, "receive", protocol, variant, otel.name = %format_args!("receive {protocol}.{variant}"));
            propagator.set_parent(&span, context);
            Some(span)
        });
        match span {
            Ok(Some(span)) => span.in_scope(|| at_trace_depth(depth, deliver)),
            _ => deliver(),
        }
    }
}

/// Returns the lines of a context that are short enough, and that `propagator` knows.
fn fit<'a>(context: &'a str, propagator: &dyn TracePropagator) -> Option<&'a str> {
    let (parent, state) = context.split_once('\n').unwrap_or((context, ""));
    let keeps_state = propagator.has_tracestate() && state.len() <= MAX_LINE;
    (parent.len() <= MAX_LINE).then_some(if keeps_state { context } else { parent })
}
