//! [`Journal`]: what a hosted actor has done with each message of its relay. It is pure.
//!
//! Both sides number the relay's messages from 1, in the order in which they are sent. So the number does not travel:
//! the target's node writes it into a hidden field of the envelope.

use zctor_runtime::internals::Mark;

use crate::cells::progress::{Marks, Progress, Run};

/// Flags in the hidden field: the actor has looked at the message, and `ready` holds it.
const SEEN: u64 = 1 << 63;
const HELD: u64 = 1 << 62;

/// Returns the number in the hidden field of an envelope. It is 0 for a message of another sender.
pub(crate) fn number_in(field: u64) -> u64 {
    field & !(SEEN | HELD)
}

#[derive(Default)]
pub(crate) struct Journal {
    /// The marks since the last report.
    runs: Vec<Run>,
    /// The position in `runs` of the last run of each mark.
    last_runs: [usize; Mark::ALL.len()],
    /// The messages of the current handler.
    in_hand: Vec<u64>,
    /// For each variant, the number up to which no message may begin.
    recalled: Vec<u64>,
    /// No message may begin.
    is_sealed: bool,
    seen: u64,
    held: u64,
    failed: u64,
    skipped: u64,
}

impl Journal {
    /// Returns the number of messages that `ready` holds.
    pub(crate) fn held(&self) -> u64 {
        self.held
    }

    /// Gives a mark to the message with this hidden `field`.
    pub(crate) fn mark(&mut self, field: &mut u64, mark: Mark) {
        self.seen += u64::from(*field & SEEN == 0);
        self.held = self.held + u64::from(mark == Mark::Held) - u64::from(*field & HELD != 0);
        let number = number_in(*field);
        *field = number | SEEN | if mark == Mark::Held { HELD } else { 0 };
        if mark == Mark::Begun {
            self.in_hand.push(number);
        }
        self.log(number, mark);
    }

    /// Like [`mark`](Journal::mark), for a message that has not got into the mailbox.
    pub(crate) fn refuse(&mut self, number: u64) {
        self.log(number, Mark::Refused);
    }

    fn log(&mut self, number: u64, mark: Mark) {
        let runs = &mut self.runs;
        let last = &mut self.last_runs[mark as usize];
        match runs.get_mut(*last) {
            Some(run) if run.mark == mark && run.first + run.count == number => run.count += 1,
            _ => {
                *last = runs.len();
                let (first, count) = (number, 1);
                runs.push(Run { mark, first, count });
            }
        }
    }

    /// Notes that a message has its turn. Returns false if it goes back to the relay instead.
    pub(crate) fn begin(&mut self, field: &mut u64, variant: usize, is_skipped: bool) -> bool {
        let is_recalled = |up_to: &u64| number_in(*field) <= *up_to;
        if self.is_sealed || self.recalled.get(variant).is_some_and(is_recalled) {
            // After a seal the relay takes all messages back together, so that they keep their order.
            if !self.is_sealed {
                self.mark(field, Mark::Recalled);
            }
            return false;
        }
        match is_skipped {
            true => self.skip(field),
            false => self.mark(field, Mark::Begun),
        }
        true
    }

    pub(crate) fn skip(&mut self, field: &mut u64) {
        self.skipped += 1;
        self.mark(field, Mark::Handled);
    }

    /// Notes that the current handler has ended.
    pub(crate) fn finish(&mut self) {
        for at in 0..self.in_hand.len() {
            self.log(self.in_hand[at], Mark::Handled);
        }
        self.in_hand.clear();
    }

    /// Counts a failed message.
    pub(crate) fn fail(&mut self) {
        self.failed += 1;
    }

    /// Counts up to `count` messages of the current handler as failed.
    pub(crate) fn fail_in_hand(&mut self, count: usize) {
        self.failed += count.min(self.in_hand.len()) as u64;
    }

    /// Lets no message of a variant begin, up to this number.
    pub(crate) fn recall(&mut self, variant: usize, up_to: u64) {
        self.recalled
            .resize(self.recalled.len().max(variant + 1), 0);
        self.recalled[variant] = up_to;
    }

    /// Lets no further message begin.
    pub(crate) fn seal(&mut self) {
        self.is_sealed = true;
    }

    /// Returns how many of the `accepted` messages are still in the mailbox.
    pub(crate) fn waiting(&self, accepted: u64) -> u64 {
        accepted.saturating_sub(self.seen) + self.held
    }

    /// Returns a progress that has only the totals.
    pub(crate) fn totals(&self) -> Progress {
        Progress {
            failed: self.failed,
            skipped: self.skipped,
            ..Progress::default()
        }
    }

    /// Takes the marks since the last call. `arrived` is the last number that was given to a message.
    pub(crate) fn take_marks(&mut self, arrived: u64) -> Marks {
        Marks {
            runs: std::mem::take(&mut self.runs),
            is_sealed: self.is_sealed,
            arrived,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn runs(journal: &mut Journal) -> Vec<(Mark, u64, u64)> {
        let runs = journal.take_marks(0).runs;
        Vec::from_iter(runs.iter().map(|it| (it.mark, it.first, it.count)))
    }

    #[test]
    fn row_of_messages_is_one_run_for_each_mark() {
        let mut journal = Journal::default();
        for mut field in 1..=1000 {
            journal.mark(&mut field, Mark::Held);
            assert!(journal.begin(&mut field, 0, false));
            journal.finish();
        }
        let expected = [Mark::Held, Mark::Begun, Mark::Handled].map(|it| (it, 1, 1000));
        assert_eq!(runs(&mut journal), expected);
        assert_eq!(journal.waiting(1002), 2);
        assert_eq!(journal.held(), 0);
    }

    #[test]
    fn recall_stops_only_earlier_messages_of_its_variant_and_a_seal_all() {
        let mut journal = Journal::default();
        journal.recall(1, 2);
        let begun =
            [(1, 0), (2, 1), (3, 1)].map(|(mut it, kind)| journal.begin(&mut it, kind, false));
        assert_eq!(begun, [true, false, true]);
        assert!(runs(&mut journal).contains(&(Mark::Recalled, 2, 1)));
        journal.seal();
        assert!(!journal.begin(&mut 4, 0, false));
        assert_eq!(runs(&mut journal), []);
    }
}
