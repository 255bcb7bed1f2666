//! The settings by which a program tells the checks what is ordinary for it.

use std::time::Duration;

use zctor::{Kind, Protocol};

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
    pub fn expect_failures<P: Protocol>(mut self, message: P::Kind) -> Self {
        let expected = &mut self.0.declared.expected_failures;
        expected.insert((P::NAME, message.name()));
        self
    }
}
