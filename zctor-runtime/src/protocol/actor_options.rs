//! The options of `#[actor(…)]` for the mailbox and the threads of an actor.

/// The settings of a mailbox: its capacity, its overflow policy, and the kind of its queue. This
/// type holds no messages.
///
/// ```
/// use zctor::prelude::*;
///
/// #[actor(mailbox = 64, overflow = reject)]
/// enum Lamp { On }
///
/// assert_eq!(Lamp::MAILBOX.capacity(), Some(64));
/// assert_eq!(Lamp::MAILBOX.overflow(), zctor::Overflow::Reject);
/// ```
#[doc(alias = "MailboxConfig")]
#[doc(alias = "backpressure")]
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Mailbox {
    capacity: Option<usize>,
    overflow: Overflow,
    lock_free: bool,
}

/// The overflow policy: what happens to a message that finds the mailbox full.
///
/// An ask is never dropped silently: under every policy but `Wait` its caller gets
/// [`AskError::Full`](crate::AskError::Full). Messages with `#[priority(high)]` are subject to
/// neither capacity nor policy, and a message that the hook `ready` postpones keeps its slot.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Overflow {
    /// The sender waits for a free slot (backpressure).
    Wait,
    /// The sender gets the message back.
    Reject,
    /// The new message is dropped, and counted.
    DropNewest,
    /// The message that has waited longest is dropped, and counted.
    DropOldest,
}

impl Overflow {
    /// Returns true if a full mailbox drops a message, so that its sender neither waits nor gets an error.
    #[inline]
    #[doc(hidden)]
    pub const fn drops(self) -> bool {
        match self {
            Overflow::Wait | Overflow::Reject => false,
            Overflow::DropNewest | Overflow::DropOldest => true,
        }
    }

    /// Returns true if senders take queued messages out of a full mailbox.
    #[inline]
    #[doc(hidden)]
    pub const fn evicts(self) -> bool {
        match self {
            Overflow::Wait | Overflow::Reject | Overflow::DropNewest => false,
            Overflow::DropOldest => true,
        }
    }
}

impl Mailbox {
    #[doc(hidden)]
    pub const fn unbounded() -> Mailbox {
        Mailbox {
            capacity: None,
            overflow: Overflow::Reject,
            lock_free: false,
        }
    }

    #[doc(hidden)]
    pub const fn bounded(capacity: usize, overflow: Overflow) -> Mailbox {
        let mailbox = Mailbox {
            overflow,
            ..Mailbox::unbounded()
        };
        mailbox.resized(capacity)
    }

    /// Returns the same options with a queue that has no lock.
    #[doc(hidden)]
    pub const fn lock_free(mut self) -> Mailbox {
        self.lock_free = true;
        self
    }

    /// Returns the same policy with another capacity.
    #[doc(hidden)]
    pub const fn resized(mut self, capacity: usize) -> Mailbox {
        assert!(
            capacity > 0,
            "a mailbox with a capacity of zero can take no message"
        );
        self.capacity = Some(capacity);
        self
    }

    /// Returns the capacity, or `None` if the mailbox is unbounded.
    #[must_use]
    pub const fn capacity(&self) -> Option<usize> {
        self.capacity
    }

    /// Returns true for `mailbox = lock_free`. A message with `#[priority(high)]`, `#[latest]` or `#[limit]` takes a
    /// lock even then.
    ///
    /// ```
    /// use zctor::prelude::*;
    ///
    /// #[actor(mailbox = lock_free)]
    /// enum Lamp { On }
    ///
    /// assert!(Lamp::MAILBOX.is_lock_free());
    /// assert_eq!(Lamp::MAILBOX.capacity(), None);
    /// ```
    #[must_use]
    pub const fn is_lock_free(&self) -> bool {
        self.lock_free
    }

    /// Returns the policy for a message that finds the mailbox full.
    #[must_use]
    pub const fn overflow(&self) -> Overflow {
        self.overflow
    }
}

/// The setting that selects where an actor runs: on the shared worker threads, or on a dedicated
/// thread.
///
/// ```
/// use zctor::prelude::*;
///
/// #[actor(thread = dedicated)]
/// enum Disk { Write(Vec<u8>) }
///
/// assert_eq!(Disk::THREAD, zctor::Thread::Dedicated);
/// ```
#[doc(alias = "ThreadMode")]
#[doc(alias = "dispatcher")]
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Thread {
    /// The worker threads of its system, which all such actors share.
    Shared,
    /// A dedicated thread, which the actor's handlers may block, for example on a file, on a lock,
    /// or with `.wait()`. An actor with `thread = local` has one too.
    Dedicated,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn resized_mailbox_keeps_its_policy() {
        let bounded = Mailbox::bounded(4, Overflow::DropOldest).resized(9);
        assert_eq!(bounded, Mailbox::bounded(9, Overflow::DropOldest));
        assert_eq!(Mailbox::unbounded().resized(9).overflow(), Overflow::Reject);
    }
}
