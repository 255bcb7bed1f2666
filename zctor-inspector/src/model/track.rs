//! The memory of an actor's earlier frames, which rates and checks need.

use std::collections::VecDeque;

/// The number of frames over which rates and times are taken.
pub(crate) const WINDOW: usize = 5;
/// The seconds for which a fault counts as recent.
pub(crate) const RECENT: f64 = 60.0;
/// The seconds that share one entry of [`RecentFaults`].
const BUCKET: f64 = 5.0;

#[derive(Debug, Default)]
pub(crate) struct Track {
    /// The counts of the last frames, by frame number modulo [`WINDOW`].
    pub(crate) past: [Counts; WINDOW],
    /// The last frame whose snapshot had the actor.
    pub(crate) seen_in: u64,
    /// The change of its mail within the window.
    pub(crate) growth: i64,
    /// The messages that it has handled or skipped.
    pub(crate) taken: u64,
    /// The last time that it had taken a message, or had no work.
    pub(crate) progress_at: f64,
    /// The last time that it waited for another actor.
    pub(crate) waited_at: f64,
    /// The last time that it was in a declared long poll, within the poll's limit.
    pub(crate) polled_at: Option<f64>,
    /// A bit for each of the last frames in which it waited. The lowest is the newest frame.
    pub(crate) waited_in: u8,
    /// The key of its oldest message, and the time since which that is the oldest.
    pub(crate) oldest: Option<(u64, f64)>,
    pub(crate) mail_since: Option<f64>,
    pub(crate) full_since: Option<f64>,
    /// The times since which asks have been queued, and senders have waited for a slot, in each frame.
    pub(crate) asks_since: Option<f64>,
    pub(crate) senders_since: Option<f64>,
    /// The senders that wait for a slot, and the seconds that the
    /// last of them will have waited at least.
    pub(crate) senders: u64,
    pub(crate) slot_wait: f64,
    /// The numbers of messages that it handled and that it refused within the window.
    pub(crate) handled: u64,
    pub(crate) refused: u64,
    /// The first and the last time that a breaker was open, until all are closed.
    pub(crate) open: Option<(f64, f64)>,
    /// The hook that it is in, and the time since which it is.
    pub(crate) hook: Option<(&'static str, f64)>,
    /// The last time that it ended for a reason of its own, not by its supervisor.
    pub(crate) exited_at: Option<f64>,
    /// The number of the event of its last crash, or of the same panic with a backtrace.
    pub(crate) crash: Option<u64>,
    pub(crate) faults: RecentFaults,
}

#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Counts {
    pub(crate) handled: u64,
    pub(crate) returned: u64,
    pub(crate) mail: u64,
    /// The slots of its mailbox that messages have freed. The number wraps.
    pub(crate) freed_slots: u32,
    /// The handling time of `timed` messages.
    pub(crate) nanos: u64,
    pub(crate) timed: u64,
}

#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(crate) struct Faults {
    pub(crate) failed: u64,
    pub(crate) restarts: u64,
    pub(crate) lost: u64,
}

impl Faults {
    pub(crate) fn add(&mut self, other: Faults) {
        self.failed += other.failed;
        self.restarts += other.restarts;
        self.lost += other.lost;
    }

    pub(crate) fn since(self, earlier: Faults) -> Faults {
        Faults {
            failed: self.failed.saturating_sub(earlier.failed),
            restarts: self.restarts.saturating_sub(earlier.restarts),
            lost: self.lost.saturating_sub(earlier.lost),
        }
    }
}

/// The faults of the last minute. It allocates nothing for an actor without any.
#[derive(Debug, Default)]
pub(crate) struct RecentFaults(VecDeque<(f64, Faults)>);

impl RecentFaults {
    /// Adds the faults of a frame, and forgets the old ones.
    pub(crate) fn note(&mut self, now: f64, faults: Faults) {
        while self.0.front().is_some_and(|(at, _)| now - *at > RECENT) {
            self.0.pop_front();
        }
        match self.0.back_mut() {
            _ if faults == Faults::default() => {}
            Some((at, last)) if now - *at < BUCKET => last.add(faults),
            _ => self.0.push_back((now, faults)),
        }
    }

    pub(crate) fn sum(&self) -> Faults {
        let mut sum = Faults::default();
        self.0.iter().for_each(|(_, faults)| sum.add(*faults));
        sum
    }

    /// Returns the time of the first fault of a kind.
    pub(crate) fn first(&self, kind: fn(&Faults) -> u64) -> Option<f64> {
        self.0
            .iter()
            .find(|(_, faults)| kind(faults) > 0)
            .map(|(at, _)| *at)
    }
}
