//! The rate limit of reported problems.

use std::collections::BTreeSet;
use std::time::Duration;

const WINDOW: Duration = Duration::from_secs(60);
const MOST: usize = 32;

/// Lets each text pass once in a window of time, and only so many texts.
#[derive(Default)]
pub(super) struct Problems {
    window_ends: Duration,
    reported: BTreeSet<String>,
}

impl Problems {
    pub(super) fn admit(&mut self, now: Duration, text: &str) -> bool {
        if now >= self.window_ends {
            self.window_ends = now + WINDOW;
            self.reported.clear();
        }
        self.reported.len() < MOST && self.reported.insert(text.to_owned())
    }
}
