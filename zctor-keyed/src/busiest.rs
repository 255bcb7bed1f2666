//! The keys with the most messages, found without a look at all keys.
//!
//! Time is divided into windows. An actor counts its own messages in the current window, and takes
//! the lock only while its count is above the lowest of the leaders. Until the first report there is
//! no window, and nothing is counted.

use std::sync::Mutex;
use std::sync::atomic::AtomicU32;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use zctor::extend::guard::lock;

const LEADERS: usize = 3;
const WINDOW: Duration = Duration::from_secs(5);

/// The messages of one key. Only the key's task uses it.
#[derive(Default)]
pub(crate) struct Tally {
    window: AtomicU32,
    messages: AtomicU32,
}

#[derive(Default)]
pub(crate) struct Busiest {
    window: AtomicU32,
    /// The lowest count of a leader, if there are enough leaders.
    threshold: AtomicU32,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    since: Duration,
    /// The hash, the text and the count of each leader, the busiest one first.
    leaders: Vec<(u64, String, u32)>,
    /// The leaders of the last window, with their messages per second.
    last: Vec<(String, f64)>,
}

impl Busiest {
    #[inline]
    pub(crate) fn count(&self, tally: &Tally, messages: u32, hash: u64, text: impl Fn() -> String) {
        let window = self.window.load(Relaxed);
        if window == 0 {
            return;
        }
        let mut before = tally.messages.load(Relaxed);
        if tally.window.load(Relaxed) != window {
            tally.window.store(window, Relaxed);
            before = 0;
        }
        let count = before.saturating_add(messages);
        tally.messages.store(count, Relaxed);
        // A leader reports only when one of the six highest bits of its count has changed.
        let shift = count.max(1).ilog2().saturating_sub(5);
        if count > self.threshold.load(Relaxed) && count >> shift != before >> shift {
            self.lead(hash, count, &text);
        }
    }

    #[cold]
    fn lead(&self, hash: u64, count: u32, text: &dyn Fn() -> String) {
        // The text is the user's code, so it is made without the lock.
        let text = text();
        let leaders = &mut lock(&self.state).leaders;
        leaders.retain(|(other, ..)| *other != hash);
        let place = leaders.partition_point(|(.., other)| *other >= count);
        leaders.insert(place, (hash, text, count));
        leaders.truncate(LEADERS);
        let lowest = leaders.get(LEADERS - 1).map_or(0, |(.., count)| *count);
        self.threshold.store(lowest, Relaxed);
    }

    /// Returns the busiest keys of the last window, with their messages per second. Begins the next
    /// window if that is due.
    pub(crate) fn read(&self, now: Duration) -> Vec<(String, f64)> {
        let state = &mut *lock(&self.state);
        let (window, took) = (self.window.load(Relaxed), now.saturating_sub(state.since));
        if window == 0 || took >= WINDOW {
            let rate = |(_, text, count)| (text, f64::from(count) / took.as_secs_f64());
            state.last = state.leaders.drain(..).map(rate).collect();
            state.since = now;
            self.threshold.store(0, Relaxed);
            self.window.store(window.wrapping_add(1).max(1), Relaxed);
        }
        state.last.clone()
    }
}
