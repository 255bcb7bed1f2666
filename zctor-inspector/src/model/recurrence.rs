//! Turns events, such as crashes, into conditions with a beginning and an end.

use std::collections::VecDeque;
use std::rc::Rc;

/// The time of a frame, and the time scales of the checks. All are seconds.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Clock {
    pub(crate) now: f64,
    /// The time over which shares are taken: 10 s, unless frames are rare.
    pub(crate) window: f64,
    /// The time after which a handler, a message or a mailbox is considered stuck.
    pub(crate) stuck_after: f64,
}

impl Clock {
    /// Returns the time for which events are remembered.
    fn memory(self) -> f64 {
        self.window * 6.0
    }

    /// Returns true if `count` events between `first` and `last` are likely to continue. Rare events
    /// get more time than frequent ones, so that a problem does not vanish between two of them.
    pub(crate) fn expects_more(self, first: f64, last: f64, count: usize) -> bool {
        let gap = (last - first) / count.saturating_sub(1).max(1) as f64;
        self.now - last <= (gap * 4.0).min(self.memory()).max(self.stuck_after)
    }
}

/// The frames of the last minute in which something happened, each with a count.
#[derive(Debug, Default)]
pub(crate) struct Recurrence(VecDeque<(f64, u64)>);

impl Recurrence {
    /// Adds the count of a frame, and forgets old frames.
    pub(crate) fn note(&mut self, clock: Clock, count: u64) {
        let is_old = |(at, _): &(f64, u64)| clock.now - *at > clock.memory();
        while self.0.front().is_some_and(is_old) {
            self.0.pop_front();
        }
        match self.0.back_mut() {
            _ if count == 0 => {}
            Some((at, sum)) if *at == clock.now => *sum += count,
            _ => self.0.push_back((clock.now, count)),
        }
    }

    pub(crate) fn first(&self) -> Option<f64> {
        self.0.front().map(|(at, _)| *at)
    }

    pub(crate) fn last(&self) -> Option<f64> {
        self.0.back().map(|(at, _)| *at)
    }

    pub(crate) fn total(&self) -> u64 {
        self.0.iter().map(|(_, count)| count).sum()
    }

    pub(crate) fn in_this_frame(&self, clock: Clock) -> u64 {
        let newest = self.0.back().filter(|(at, _)| *at == clock.now);
        newest.map_or(0, |(_, count)| *count)
    }

    /// Returns the sum within the window.
    pub(crate) fn lately(&self, clock: Clock) -> u64 {
        let recent = self.0.iter().rev();
        recent
            .take_while(|(at, _)| clock.now - at < clock.window)
            .map(|(_, count)| count)
            .sum()
    }

    pub(crate) fn is_ongoing(&self, clock: Clock) -> bool {
        match (self.first(), self.last()) {
            (Some(first), Some(last)) => clock.expects_more(first, last, self.0.len()),
            _ => false,
        }
    }
}

/// The text of an error that is quoted in a headline. Errors often differ only in an id or a
/// duration, so the first text stays while similar ones keep coming.
#[derive(Debug, Default)]
pub(crate) struct Quote(Option<(Rc<str>, f64)>);

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Offered {
    /// The text is the new quote.
    Quoted,
    /// The old quote stays, and the text is like it or not.
    Similar,
    Different,
}

impl Quote {
    /// Notes an occurrence of an error.
    pub(crate) fn offer(&mut self, clock: Clock, text: &str) -> Offered {
        fn letters(text: &str) -> impl Iterator<Item = char> {
            text.chars().filter(|letter| !letter.is_ascii_digit())
        }
        match &mut self.0 {
            Some((kept, seen_at))
                if letters(kept).eq(letters(text)) && clock.now - *seen_at <= clock.memory() =>
            {
                *seen_at = clock.now;
                Offered::Similar
            }
            Some((_, seen_at)) if clock.now - *seen_at <= clock.window => Offered::Different,
            _ => {
                self.0 = Some((text.into(), clock.now));
                Offered::Quoted
            }
        }
    }

    pub(crate) fn text(&self) -> Option<&str> {
        self.0.as_ref().map(|(text, _)| &**text)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn clock(second: usize) -> Clock {
        Clock {
            now: second as f64,
            window: 10.0,
            stuck_after: 5.0,
        }
    }

    #[test]
    fn quote_stays_while_similar_errors_come() {
        let mut quote = Quote::default();
        for second in 0..100 {
            quote.offer(clock(second), &format!("order {second} is unknown"));
            quote.offer(clock(second), "the disk is full");
        }
        assert_eq!(quote.text(), Some("order 0 is unknown"));
        quote.offer(clock(110), "the disk is full");
        assert_eq!(quote.text(), Some("the disk is full"));
    }
}
