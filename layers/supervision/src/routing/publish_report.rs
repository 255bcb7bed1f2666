//! The report of a published value.

use std::fmt;

/// The counts of subscribers that did and did not receive a published value: see
/// [`Topic::publish`](crate::Topic::publish).
///
/// `subscribers = delivered + dropped + gone`.
///
/// ```
/// use zctor::Topic;
///
/// let nobody = Topic::new().publish("rain");
/// assert_eq!(nobody.subscribers(), 0);
/// assert_eq!(nobody.to_string(), "0 delivered");
/// ```
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Published {
    delivered: usize,
    dropped: usize,
    gone: usize,
    unsubscribed: usize,
}

/// The result of the delivery to one subscriber.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Outcome {
    Delivered,
    Dropped,
    /// Dropped, and the subscription has ended for it.
    Unsubscribed,
    Gone,
}

impl Published {
    pub(crate) fn count(&mut self, outcome: Outcome) {
        match outcome {
            Outcome::Delivered => self.delivered += 1,
            Outcome::Dropped => self.dropped += 1,
            Outcome::Unsubscribed => {
                self.dropped += 1;
                self.unsubscribed += 1;
            }
            Outcome::Gone => self.gone += 1,
        }
    }

    /// Returns the number of all subscribers.
    #[must_use]
    pub fn subscribers(&self) -> usize {
        self.delivered + self.dropped + self.gone
    }

    /// Returns the number of mailboxes in which the value was queued. A mailbox whose own policy is
    /// to drop messages accepts every value, and its actor counts the drops.
    #[must_use]
    pub fn delivered(&self) -> usize {
        self.delivered
    }

    /// Returns the number of subscribers for which the value was dropped, because their mailboxes
    /// were full (or the functions that make their messages panicked). Each of these actors counts
    /// the value as [dropped](zctor_runtime::Handle::dropped).
    #[must_use]
    pub fn dropped(&self) -> usize {
        self.dropped
    }

    /// Returns the number of subscribers that were gone: they had stopped or exited, no handle kept
    /// them alive, or they were unsubscribed at that moment.
    #[must_use]
    pub fn gone(&self) -> usize {
        self.gone
    }

    /// Returns the number of subscriptions that were cancelled because the value was dropped: see
    /// [`Slow::Unsubscribe`](crate::Slow::Unsubscribe).
    #[must_use]
    pub fn unsubscribed(&self) -> usize {
        self.unsubscribed
    }
}

/// Writes `3 delivered`, and the other numbers that are not zero.
impl fmt::Display for Published {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} delivered", self.delivered)?;
        for (count, what) in [
            (self.dropped, "dropped"),
            (self.gone, "gone"),
            (self.unsubscribed, "unsubscribed"),
        ] {
            if count > 0 {
                write!(f, ", {count} {what}")?;
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_subscriber_is_counted_once() {
        let mut published = Published::default();
        for outcome in [
            Outcome::Delivered,
            Outcome::Delivered,
            Outcome::Dropped,
            Outcome::Unsubscribed,
            Outcome::Gone,
        ] {
            published.count(outcome);
        }
        assert_eq!(published.subscribers(), 5);
        assert_eq!(
            published.to_string(),
            "2 delivered, 2 dropped, 1 gone, 1 unsubscribed"
        );
    }
}
