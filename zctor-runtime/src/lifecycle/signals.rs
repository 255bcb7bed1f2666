//! The signals of an actor, which bypass its mailbox, and their queue.

use std::any::Any;
use std::sync::Mutex;

use zctor_executor::timer_queue::TimerId;

use crate::exit::Exit;
use crate::util::lock::lock;
use crate::util::ordered_map::{Key, pair};

/// Identifies a pipe, a stream or a monitor of an actor. No actor uses a tag twice, so a signal of
/// one that was cancelled, or set by an earlier incarnation, finds nothing.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Tag {
    pub(crate) incarnation: u64,
    pub(crate) number: u64,
}

impl Key for Tag {
    type Rank = u128;

    #[inline]
    fn rank(self) -> u128 {
        pair(self.incarnation, self.number)
    }
}

/// A notification of an actor. It takes no slot in the mailbox, and no overflow policy drops it.
///
/// Signals of timers and pipes carry no message: the actor keeps it, so that it can be cancelled.
#[derive(Debug)]
pub enum Signal {
    /// A timer has fired.
    TimerFired(TimerId),
    /// The future of a pipe is ready.
    PipeDone(Tag),
    /// A stream has an item, with this number.
    StreamItem(Tag, u64),
    /// A stream has ended.
    StreamEnded(Tag),
    /// A future or a stream has panicked, with this payload.
    Panicked(Tag, Box<dyn Any + Send>),
    /// A monitored actor has ended.
    ActorEnded(Tag, Exit),
    /// A linked actor has ended, and this one traps exits.
    LinkEnded(Exit),
}

impl Signal {
    pub(crate) fn is_item(&self) -> bool {
        matches!(self, Signal::StreamItem(..))
    }
}

/// The queue of signals that the actor has not taken yet.
///
/// It is open while an incarnation runs that uses signals. A closed queue refuses them, so no
/// signal in it can keep its own actor alive.
#[derive(Default)]
pub(crate) struct Arrivals(Mutex<Inner>);

#[derive(Default)]
struct Inner {
    open: bool,
    queue: Vec<Signal>,
}

impl Arrivals {
    pub(crate) fn open(&self) {
        lock(&self.0).open = true;
    }

    /// Adds a signal, or returns it if the queue is closed.
    pub(crate) fn push(&self, signal: Signal) -> Result<(), Signal> {
        let mut inner = lock(&self.0);
        if !inner.open {
            return Err(signal);
        }
        inner.queue.push(signal);
        Ok(())
    }

    /// Takes the signals, and keeps the memory of the `empty` list for the next ones.
    pub(crate) fn take(&self, empty: Vec<Signal>) -> Vec<Signal> {
        std::mem::replace(&mut lock(&self.0).queue, empty)
    }

    /// Takes all signals, and refuses later ones.
    pub(crate) fn close(&self) -> Vec<Signal> {
        let mut inner = lock(&self.0);
        inner.open = false;
        std::mem::take(&mut inner.queue)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn closed_queue_returns_signals() {
        let tag = Tag {
            incarnation: 1,
            number: 1,
        };
        let arrivals = Arrivals::default();
        assert!(arrivals.push(Signal::StreamItem(tag, 1)).is_err());
        arrivals.open();
        assert!(arrivals.push(Signal::StreamItem(tag, 2)).is_ok());
        assert!(matches!(
            arrivals.take(Vec::new())[..],
            [Signal::StreamItem(_, 2)]
        ));
        assert!(arrivals.push(Signal::StreamEnded(tag)).is_ok());
        assert_eq!(arrivals.close().len(), 1);
        assert!(arrivals.push(Signal::StreamItem(tag, 3)).is_err());
    }
}
