//! The spans of `tracing`. A subscriber is the user's code, so its panics are caught.
//!
//! The id of a span has a meaning only for the subscriber that made it, and a sender may have
//! another subscriber than the worker thread (`with_default`). The registry of `tracing-subscriber`
//! closes parents through the default of the thread. So a span's subscriber is made the default
//! while the span is entered or dropped, and while its children are made.

use std::fmt::Display;

use tracing::dispatcher::{self, DefaultGuard};
use tracing::field::Empty;
use tracing::level_filters::{LevelFilter, STATIC_MAX_LEVEL};
use tracing::subscriber::NoSubscriber;
use tracing::{Dispatch, Id, Level, Span, span};
use zctor_executor::util::catch_panic::catch;

const TARGET: &str = "zctor";
const LEVEL: Level = Level::INFO;

/// The number of handlers whose spans nest before a new trace begins. A span keeps its ancestors
/// open, and they are closed by recursion.
pub(crate) const MAX_DEPTH: u8 = 32;

/// The number of senders that the span of a batch links to.
pub(crate) const MAX_LINKS: usize = 128;

/// Returns true if any subscriber wants spans of our level. It is one load.
#[inline]
pub(crate) fn are_enabled() -> bool {
    LEVEL <= STATIC_MAX_LEVEL && LEVEL <= LevelFilter::current()
}

/// A source of messages that may outlive the request that created it.
#[derive(Clone, Copy)]
pub(crate) enum Source {
    Timer,
    Stream,
}

/// The fields of a handler's span.
pub(crate) struct Fields<'a> {
    pub(crate) actor: &'a dyn Display,
    pub(crate) protocol: &'static str,
    pub(crate) variant: &'static str,
    pub(crate) batch: Option<usize>,
}

/// An enabled span that may be moved to threads with other subscribers.
#[derive(PartialEq)]
pub(crate) struct OwnedSpan(Span);

impl OwnedSpan {
    pub(crate) fn current() -> Option<OwnedSpan> {
        are_enabled().then(|| catch(Span::current))?.and_then(own)
    }

    /// Makes the span of a handler. Without a parent it begins a trace.
    pub(crate) fn of_handler(
        fields: &Fields<'_>,
        parent: Option<&OwnedSpan>,
        links: &[OwnedSpan],
    ) -> Option<OwnedSpan> {
        let (protocol, variant) = (fields.protocol, fields.variant);
        make(parent.or(links.first()), links, &|| {
            span!(
                target: TARGET,
                parent: parent.and_then(|parent| parent.0.id()),
                LEVEL,
                "handle",
                actor = %fields.actor,
                protocol,
                variant,
                batch = fields.batch,
                otel.name = %format_args!("{protocol}.{variant}"),
                otel.status_code = Empty,
            )
        })
    }

    /// Makes a root span with a link to this one, for the messages of `source` to link to. A direct
    /// link would keep this span and its ancestors open, and unexported, while the source lives.
    pub(crate) fn of_source(&self, source: Source, actor: &dyn Display) -> Option<OwnedSpan> {
        make(Some(self), std::slice::from_ref(self), &|| match source {
            Source::Timer => span!(target: TARGET, parent: None, LEVEL, "timer", %actor),
            Source::Stream => span!(target: TARGET, parent: None, LEVEL, "stream", %actor),
        })
    }

    pub(crate) fn enter(&self) -> Option<EnteredSpan> {
        let enter = |(id, subscriber): (&Id, &Dispatch)| {
            let entered = EnteredSpan {
                id: id.clone(),
                subscriber: subscriber.clone(),
                _default: dispatcher::set_default(subscriber),
            };
            subscriber.enter(id);
            entered
        };
        catch(|| self.0.with_subscriber(enter))?
    }

    pub(crate) fn record_failure(&self) {
        catch(|| {
            let _default = make_default(&self.0);
            self.0.record("otel.status_code", "error");
        });
    }
}

/// Makes a span with the subscriber of `relative`, or else with the subscriber of this thread.
fn make(
    relative: Option<&OwnedSpan>,
    links: &[OwnedSpan],
    new: &dyn Fn() -> Span,
) -> Option<OwnedSpan> {
    catch(|| {
        let _default = relative.and_then(|relative| make_default(&relative.0));
        // The first use of a callsite caches the interest of the thread's subscriber for all.
        if dispatcher::get_default(Dispatch::is::<NoSubscriber>) {
            return None;
        }
        let span = own(new())?;
        for link in links {
            span.0.follows_from(&link.0);
        }
        Some(span)
    })?
}

fn own(span: Span) -> Option<OwnedSpan> {
    (!span.is_disabled()).then(|| OwnedSpan(span))
}

fn make_default(span: &Span) -> Option<DefaultGuard> {
    span.with_subscriber(|(_, subscriber)| dispatcher::set_default(subscriber))
}

impl Clone for OwnedSpan {
    fn clone(&self) -> OwnedSpan {
        OwnedSpan(catch(|| self.0.clone()).unwrap_or_else(Span::none))
    }
}

impl Drop for OwnedSpan {
    fn drop(&mut self) {
        let span = std::mem::replace(&mut self.0, Span::none());
        catch(|| {
            let _default = make_default(&span);
            drop(span);
        });
    }
}

/// The guard that exits a span.
pub(crate) struct EnteredSpan {
    id: Id,
    subscriber: Dispatch,
    _default: DefaultGuard,
}

impl Drop for EnteredSpan {
    fn drop(&mut self) {
        catch(|| self.subscriber.exit(&self.id));
    }
}
