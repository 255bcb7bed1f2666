//! [`ReadAhead`]: decides whether a stream may read another item.
//!
//! An item has left its source when it is read, so a stop has to handle it, and a crash loses it. A stream therefore
//! pauses while a *window* of its items waits, and the window shrinks to what a slow handler finishes in a second.

use std::time::Duration;

/// The number of items of a stream that may wait for a fast handler.
const WINDOW: usize = 16;
/// The time in which the handler should finish the waiting items.
const WINDOW_TIME: Duration = Duration::from_secs(1);
/// The number of items with `#[latest]` that may wait, which is larger because an item can only replace one
/// that waits. It also limits the items in a row.
const LATEST_WINDOW: usize = 1024;

#[derive(Default)]
pub(super) struct ReadAhead {
    pause: Option<Pause>,
    /// The recent time of a handler. It rises immediately, and falls slowly.
    pace: Duration,
    /// The handler that has attached the stream has returned or waits. Until then it may still call `one_at_a_time`.
    is_settled: bool,
    is_one_at_a_time: bool,
    /// An item was taken, and its handler has not returned. Kept only for `one_at_a_time`.
    is_handling: bool,
}

#[derive(Clone, Copy)]
enum Pause {
    /// Until half of the window is free.
    Window,
    /// Until at most so many items wait.
    Until(usize),
}

impl ReadAhead {
    /// Returns true if the stream may read while so many items wait.
    pub(super) fn may_read(&mut self, waiting: usize) -> bool {
        let most = match self.pause {
            _ if self.is_handling => return false,
            _ if self.is_one_at_a_time || !self.is_settled => 0,
            Some(Pause::Window) => self.window() / 2,
            Some(Pause::Until(most)) => most,
            None => return true,
        };
        if waiting <= most {
            self.pause = None;
        }
        waiting <= most
    }

    fn window(&self) -> usize {
        if self.pace <= WINDOW_TIME / WINDOW as u32 {
            return WINDOW;
        }
        (WINDOW_TIME.div_duration_f32(self.pace) as usize).max(1)
    }

    /// Called after an item was read, which is one of those `waiting`.
    pub(super) fn note_item(&mut self, waiting: usize) {
        self.pause = (waiting >= self.window()).then_some(Pause::Window);
    }

    /// Like [`note_item`](ReadAhead::note_item), for an item with `#[latest]`. Such an item replaces the waiting item
    /// with its key, and so may never fill the window. A stream that is always ready would then spin, so it is also
    /// paused after many items `in_a_row`, until the actor has handled one.
    pub(super) fn note_latest_item(&mut self, waiting: usize, in_a_row: &mut usize) {
        let is_spinning = *in_a_row >= LATEST_WINDOW;
        if is_spinning {
            *in_a_row = 0;
        }
        self.pause = match waiting {
            LATEST_WINDOW.. => Some(Pause::Until(LATEST_WINDOW / 2)),
            _ if is_spinning => waiting.checked_sub(1).map(Pause::Until),
            _ => None,
        };
    }

    /// Called when the actor takes an item. Returns true if the stream has to learn when its handler has returned.
    pub(super) fn note_taken(&mut self) -> bool {
        self.is_settled = true;
        self.is_handling = self.is_one_at_a_time;
        self.is_handling
    }

    /// Called when the handler of an item has returned, or the handler that has attached the stream.
    pub(super) fn note_returned(&mut self) {
        (self.is_handling, self.is_settled) = (false, true);
    }

    /// Notes the time that the handler of an item has taken.
    pub(super) fn note_time(&mut self, took: Duration) {
        self.pace = took.max(self.pace / 2);
    }

    pub(super) fn settle(&mut self) {
        self.is_settled = true;
    }

    pub(super) fn set_one_at_a_time(&mut self) {
        self.is_one_at_a_time = true;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the number of items that wait when the stream pauses.
    fn fill(stream: &mut ReadAhead, mut waiting: usize) -> usize {
        while stream.may_read(waiting) {
            waiting += 1;
            stream.note_item(waiting);
        }
        waiting
    }

    #[test]
    fn window_is_what_the_handler_finishes_in_a_second_and_at_least_one() {
        for (millis, window) in [
            (0, 16),
            (62, 16),
            (250, 4),
            (500, 2),
            (1_000, 1),
            (9_000, 1),
        ] {
            let mut stream = ReadAhead::default();
            stream.settle();
            stream.note_time(Duration::from_millis(millis));
            assert_eq!(fill(&mut stream, 0), window, "{millis} ms");
        }
    }

    #[test]
    fn paused_stream_waits_longer_once_its_handler_proves_slow() {
        let mut stream = ReadAhead::default();
        stream.settle();
        assert_eq!(fill(&mut stream, 0), 16);
        stream.note_time(Duration::from_millis(500));
        assert_eq!(
            [8, 2, 1].map(|it| stream.may_read(it)),
            [false, false, true]
        );
    }

    #[test]
    fn window_grows_again_after_fast_handlers() {
        let mut stream = ReadAhead::default();
        stream.settle();
        stream.note_time(Duration::from_secs(1));
        stream.note_time(Duration::ZERO);
        assert_eq!(fill(&mut stream, 0), 2);
        (0..4).for_each(|_| stream.note_time(Duration::ZERO));
        assert_eq!(fill(&mut stream, 0), 16);
    }

    #[test]
    fn one_at_a_time_holds_even_if_the_stream_is_faster_than_the_call() {
        let mut stream = ReadAhead::default();
        assert_eq!(fill(&mut stream, 0), 1);
        stream.set_one_at_a_time();
        stream.settle();
        assert!(!stream.may_read(1));
        assert!(stream.note_taken());
        assert!(!stream.may_read(0));
        stream.note_returned();
        assert_eq!(fill(&mut stream, 0), 1);
    }
}
