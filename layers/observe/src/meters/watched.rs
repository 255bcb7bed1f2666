//! The histograms and last messages that an actor has while it is watched.

use std::time::Duration;

use crate::meters::times::Times;

/// The number of last messages that are kept.
const RECENT: usize = 32;

/// The messages of one actor since the watch began: see `System::watch`.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Watched {
    /// The run times of the actor's handlers.
    pub handling: Times,
    /// The times that the actor's messages waited in the mailbox.
    pub waiting: Times,
    /// The actor's last 32 messages, the oldest first.
    pub recent: Vec<HandledMessage>,
}

/// A message that a watched actor has handled.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct HandledMessage {
    /// The name of the variant.
    pub message: &'static str,
    /// When the handler was called, as the time since the start of the system.
    pub began: Duration,
    /// How long the message waited in the mailbox. `None` for batches, for messages that the actor
    /// sent to itself, and for most messages that were sent before the watch began.
    pub waited: Option<Duration>,
    /// The run time of the handler.
    pub took: Duration,
    /// True if the handler crashed, or answered with its declared error.
    pub failed: bool,
}

/// The state behind [`Watched`].
#[derive(Default)]
pub(super) struct WatchLog {
    pub(super) watchers: usize,
    pub(super) watched: Watched,
    /// The wait of the message in hand.
    pub(super) waited: Option<u64>,
    /// The message in hand has failed.
    pub(super) failed: bool,
}

impl WatchLog {
    pub(super) fn add(&mut self, message: &'static str, began: u64, took: u64) {
        self.watched.handling.record(took, 1);
        if self.watched.recent.len() == RECENT {
            self.watched.recent.remove(0);
        }
        self.watched.recent.push(HandledMessage {
            message,
            began: Duration::from_nanos(began),
            waited: self.waited.take().map(Duration::from_nanos),
            took: Duration::from_nanos(took),
            failed: std::mem::take(&mut self.failed),
        });
    }
}
