//! The times at which an expiry is warned of. All times are seconds since 1970.

const DAY: u64 = 86_400;

/// The first and the last second in which a certificate or a JWT is accepted.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(in crate::link) struct Validity {
    pub(in crate::link) from: u64,
    pub(in crate::link) until: u64,
}

impl Validity {
    /// Returns the time of the first warning. cert-manager renews when a third of the lifetime is
    /// left, so a renewal that works causes no warning.
    pub(super) fn first_warning(self) -> u64 {
        self.until - (self.until.saturating_sub(self.from) / 6).min(14 * DAY)
    }

    /// Returns the time of the warning after one at `now`. They come more often towards the end.
    pub(super) fn next_warning(self, now: u64) -> u64 {
        match self.until.checked_sub(now) {
            Some(left) => (now + (left / 2).clamp(60, DAY)).min(self.until.saturating_add(1)),
            None => now + 3600,
        }
    }
}

/// Returns a number of seconds in a unit that people read.
pub(in crate::link) fn span(seconds: u64) -> String {
    match seconds {
        ..120 => format!("{seconds} s"),
        120..7200 => format!("{} minutes", seconds / 60),
        7200..172_800 => format!("{} hours", seconds / 3600),
        _ => format!("{} days", seconds / DAY),
    }
}
