//! The settings by which a program tells the checks what is ordinary for it.

use std::time::Duration;

use zctor::protocols::{Kind, Protocol};

use crate::builder::Builder;

impl Builder {
    /// Declares a message whose handler or reply ordinarily takes as long as `limit`, such as a long
    /// poll.
    ///
    /// Until the limit has passed, the checks report neither the handler, nor the messages that wait
    /// behind it, nor an actor that waits for its reply. Callers that time out or cancel the message
    /// are not a problem either, but are still counted.
    ///
    /// ```
    /// use std::time::Duration;
    /// use zctor::prelude::*;
    /// use zctor_inspector::Inspector;
    ///
    /// #[actor]
    /// enum Connection {
    ///     #[reply(Option<String>)]
    ///     Poll,
    /// }
    ///
    /// let settings = Inspector::builder()
    ///     .long_poll::<Connection>(ConnectionKind::Poll, Duration::from_secs(30));
    /// # let _ = settings;
    /// ```
    pub fn long_poll<P: Protocol>(mut self, message: P::Kind, limit: Duration) -> Self {
        let long_polls = &mut self.0.declared.long_polls;
        long_polls.insert((P::NAME, message.name()), limit);
        self
    }

    /// Declares a message that is ordinarily refused, cancelled or answered with its declared error.
    /// Examples are a rate-limited request, a hedged request, and a cache lookup that answers "not
    /// found".
    ///
    /// These failures are still counted, but are not a problem. Timeouts, crashes and unreachable
    /// actors remain problems. The message is named as for [`long_poll`](Builder::long_poll).
    ///
    /// For a keyed actor, this includes the errors that its factory returns for unknown keys. A
    /// factory is still reported if it panics, times out, or fails for keys that it has started
    /// before. If no key at all is served for 10 s, errors that do not name their keys are a warning.
    pub fn expect_failures<P: Protocol>(mut self, message: P::Kind) -> Self {
        let expected = &mut self.0.declared.expected_failures;
        expected.insert((P::NAME, message.name()));
        self
    }

    /// Declares a message whose declared error is never an ordinary answer, such as a database query.
    ///
    /// By default errors are a problem only if they are 80 % of the answers. With this, they are
    /// judged like timeouts: 5 % are a warning, and 25 % are critical. The message is named as for
    /// [`long_poll`](Builder::long_poll).
    pub fn strict_errors<P: Protocol>(mut self, message: P::Kind) -> Self {
        let strict = &mut self.0.declared.strict_errors;
        strict.insert((P::NAME, message.name()));
        self
    }

    /// Declares that the number of actors of a protocol ordinarily grows up to `count`, for example
    /// because there is one for each active customer. Only growth beyond `count` is reported.
    pub fn expect_actors<P: Protocol>(mut self, count: u64) -> Self {
        self.0.declared.expected_actors.insert(P::NAME, count);
        self
    }

    /// Declares a supervisor without a parent that the service can work without, such as one for each
    /// tenant or job. If it gives up, that is reported, but does not fail `/healthz` and `/readyz`.
    pub fn optional_root<P: Protocol>(mut self) -> Self {
        self.0.declared.optional_roots.insert(P::NAME);
        self.0.declared.has_plain_root |= P::SUPERVISES.is_none();
        self
    }
}
