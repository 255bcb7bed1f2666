//! Sets of kinds of events, by which a reader selects its events.

use std::fmt;
use std::ops::{BitOr, BitOrAssign};

use crate::exit::{ExitReason, ShutdownReason};

/// A set of kinds of events, for [`System::events_of`](crate::System::events_of). Combine sets with
/// `|`. Some events are in two sets; a reader still gets each event only once.
///
/// ```
/// use zctor::EventKinds;
///
/// let trouble = EventKinds::CRASHES | EventKinds::BLOCKED;
/// assert!(trouble.contains(EventKinds::CRASHES));
/// assert!(EventKinds::ALL.without(EventKinds::STARTS).contains(trouble));
/// ```
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub struct EventKinds(pub(crate) u16);

/// The names of the sets, in the order of their bits.
const NAMES: [&str; 9] = [
    "STARTS",
    "STOPS",
    "CRASHES",
    "RESTARTS",
    "KILLS",
    "DROPS",
    "CIRCUITS",
    "BLOCKED",
    "DEADLOCKS",
];

impl EventKinds {
    /// No events. A reader learns only that the system has shut down.
    pub const NONE: EventKinds = EventKinds(0);
    /// `Started` and `ChildStarted`.
    pub const STARTS: EventKinds = EventKinds(1);
    /// `Stopped` and `ChildExited`, for any reason.
    pub const STOPS: EventKinds = EventKinds(1 << 1);
    /// `Crashed` and `ChildNotStarted`.
    pub const CRASHES: EventKinds = EventKinds(1 << 2);
    /// `Exited` and `ChildNotStarted`; `ChildStarted` of a child that has run before;
    /// `ChildExited` of a child that crashed, was killed or gave up; and `Stopped` of a supervisor
    /// that gave up.
    pub const RESTARTS: EventKinds = EventKinds(1 << 3);
    /// `Stopped` and `Exited` by a kill or by a link.
    pub const KILLS: EventKinds = EventKinds(1 << 4);
    /// `Dropped`, `Skipped` and `Unsubscribed`.
    pub const DROPS: EventKinds = EventKinds(1 << 5);
    /// `Circuit`.
    pub const CIRCUITS: EventKinds = EventKinds(1 << 6);
    /// `Blocked`, `GivenUp` and `ShutdownFailed`.
    pub const BLOCKED: EventKinds = EventKinds(1 << 7);
    /// `Deadlock`.
    pub const DEADLOCKS: EventKinds = EventKinds(1 << 8);
    /// All events.
    pub const ALL: EventKinds = EventKinds((1 << NAMES.len()) - 1);

    /// Returns true if all kinds of `other` are in this set.
    #[must_use]
    pub const fn contains(self, other: EventKinds) -> bool {
        self.0 & other.0 == other.0
    }

    /// Returns this set without the kinds of `other`.
    #[must_use]
    pub const fn without(self, other: EventKinds) -> EventKinds {
        EventKinds(self.0 & !other.0)
    }

    #[inline]
    pub(crate) fn intersects(self, other: EventKinds) -> bool {
        self.0 & other.0 != 0
    }

    /// Returns the sets that the end of an actor or of an incarnation is in by its reason.
    #[inline]
    #[doc(hidden)]
    pub fn of_reason(reason: &ExitReason) -> EventKinds {
        match reason {
            ExitReason::Killed | ExitReason::Linked(_) | ExitReason::NodeLeft(_) => {
                EventKinds::KILLS
            }
            _ if gave_up(reason) => EventKinds::RESTARTS,
            _ => EventKinds::NONE,
        }
    }

    /// Returns the sets of a `ChildExited`.
    #[doc(hidden)]
    pub fn of_child_exit(reason: &ExitReason) -> EventKinds {
        match reason.is_orderly() && !gave_up(reason) {
            true => EventKinds::STOPS,
            false => EventKinds::STOPS | EventKinds::RESTARTS,
        }
    }

    /// Returns the sets of a `ChildStarted`.
    #[doc(hidden)]
    pub fn of_child_start(restarts: u64) -> EventKinds {
        match restarts {
            0 => EventKinds::STARTS,
            _ => EventKinds::STARTS | EventKinds::RESTARTS,
        }
    }
}

fn gave_up(reason: &ExitReason) -> bool {
    matches!(reason, ExitReason::ShutdownFor(why) if matches!(**why, ShutdownReason::GaveUp { .. }))
}

impl BitOr for EventKinds {
    type Output = EventKinds;

    #[inline]
    fn bitor(self, other: EventKinds) -> EventKinds {
        EventKinds(self.0 | other.0)
    }
}

impl BitOrAssign for EventKinds {
    fn bitor_assign(&mut self, other: EventKinds) {
        self.0 |= other.0;
    }
}

impl fmt::Debug for EventKinds {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if *self == EventKinds::NONE {
            return f.write_str("NONE");
        }
        let mut separator = "";
        for (bit, name) in NAMES.iter().enumerate() {
            if self.contains(EventKinds(1 << bit)) {
                write!(f, "{separator}{name}")?;
                separator = " | ";
            }
        }
        Ok(())
    }
}
