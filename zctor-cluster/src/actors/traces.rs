//! [`Traces`]: carries the context of a span beside a message. `traces_off.rs` replaces this file without the
//! feature `tracing`.

use std::borrow::Cow;
use std::sync::OnceLock;

use tracing::{Span, info_span};
use zctor::extend::guard::catch;
use zctor::extend::remote::{Actor, at_trace_depth, trace_depth};
use zctor_codec::{TracePropagator, shorten_tracestate, tag_of};

/// The most bytes of each line of a context.
const MAX_LINE: usize = 1024;

#[derive(Default)]
pub(crate) struct Traces(pub(crate) OnceLock<Box<dyn TracePropagator>>);

impl Traces {
    /// Returns the context of the current span, and the number of handlers above it.
    pub(super) fn current(&self) -> Option<(String, u8)> {
        let propagator = self.0.get()?;
        let context =
            || fit(&propagator.context(&Span::current())?, &**propagator).map(String::from);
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
            propagator.set_parent(&span, &context);
            Some(span)
        });
        match span {
            Ok(Some(span)) => span.in_scope(|| at_trace_depth(depth, deliver)),
            _ => deliver(),
        }
    }
}

/// Returns the lines of a context that `propagator` knows, or None if the first is too long. The second loses entries
/// until it fits.
fn fit<'a>(context: &'a str, propagator: &dyn TracePropagator) -> Option<Cow<'a, str>> {
    let (parent, state) = context.split_once('\n').unwrap_or((context, ""));
    (parent.len() <= MAX_LINE).then(|| match state.len() {
        _ if state.is_empty() || !propagator.has_tracestate() => parent.into(),
        ..=MAX_LINE => context.into(),
        _ => match shorten_tracestate(state, MAX_LINE) {
            state if state.is_empty() => parent.into(),
            state => format!("{parent}\n{state}").into(),
        },
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    struct WithState(bool);

    impl TracePropagator for WithState {
        fn context(&self, _: &Span) -> Option<String> {
            None
        }
        fn set_parent(&self, _: &Span, _: &str) {}
        fn add_link(&self, _: &Span, _: &str) {}
        fn has_tracestate(&self) -> bool {
            self.0
        }
    }

    #[test]
    fn long_tracestate_loses_only_its_last_entries() {
        let state = |entries| vec![format!("k={}", "v".repeat(97)); entries].join(",");
        let context = format!("parent\n{}", state(12));
        assert_eq!(
            fit(&context, &WithState(true)),
            Some(format!("parent\n{}", state(10)).into())
        );
        assert_eq!(fit(&context, &WithState(false)).as_deref(), Some("parent"));
    }
}
