//! The numbers and the window of one lane, without I/O.
//!
//! A message is its [`Kind`], its number, the total cost of the data that its sender has consumed
//! (both big-endian `u64`), and any data. A sender stops a window ahead of that total, so a lane
//! that is not read fills no buffer of the server or of the client.

use std::time::Duration;

use super::budget::{Budget, STEP};

pub(super) const HEADER: usize = 17;
const WINDOW: u64 = 1 << 20;
/// The least cost of a message with data: the client counts the messages of a subscription.
const MIN_COST: u64 = 512;
/// Room for a window of the smallest messages, and as many without data.
pub(super) const SUBSCRIPTION_CAPACITY: usize = 2 * (WINDOW / MIN_COST) as usize;
/// The whole payload of a request for a lane, and of its acceptance.
pub(super) const OPEN: &[u8] = b"zctor lane 1?";
pub(super) const ACCEPT: &[u8] = b"zctor lane 1!";

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Kind {
    /// Bytes of the stream. Without any, it reports progress, or shows a gap before it.
    Data = 0,
    /// The end of this direction.
    Finish = 1,
    /// The end of both directions.
    Reset = 2,
}

#[derive(Debug, PartialEq)]
pub(super) enum Fault {
    Gap { expected: u64, found: u64 },
    Malformed,
}

#[derive(Default)]
pub(super) struct Flow {
    budget: Budget,
    is_budget_lifted: bool,
    sent: Count,
    received: Count,
    consumed_by_peer: u64,
    consumed: u64,
    reported: u64,
}

#[derive(Default)]
struct Count {
    messages: u64,
    cost: u64,
    finished: bool,
}

impl Count {
    fn add(&mut self, kind: Kind, length: usize) {
        self.messages += 1;
        self.cost += cost(length);
        self.finished |= kind == Kind::Finish;
    }
}

fn cost(length: usize) -> u64 {
    if length == 0 {
        0
    } else {
        MIN_COST.max(length as u64)
    }
}

impl Flow {
    /// Leaves only the window as a limit. Returns false if that was done before.
    pub(super) fn lift_budget(&mut self) -> bool {
        !std::mem::replace(&mut self.is_budget_lifted, true)
    }

    /// Returns the number of bytes that the next message may carry.
    pub(super) fn room(&self, now: Duration) -> usize {
        let in_flight = self.sent.cost - self.consumed_by_peer;
        let mut room = WINDOW - in_flight;
        if !self.is_budget_lifted {
            room = room.min(self.budget.room(now, in_flight));
        }
        if room < MIN_COST || self.sent.finished {
            0
        } else {
            room as usize
        }
    }

    pub(super) fn send(&mut self, now: Duration, kind: Kind, data: &[u8]) -> Vec<u8> {
        let number = self.sent.messages.to_be_bytes();
        self.sent.add(kind, data.len());
        self.reported = self.consumed;
        if !data.is_empty() {
            self.budget.send(
                now,
                cost(data.len()),
                self.sent.cost - self.consumed_by_peer,
            );
        }
        [
            &[kind as u8][..],
            &number,
            &self.consumed.to_be_bytes(),
            data,
        ]
        .concat()
    }

    /// Checks and counts a message. Its data begins at [`HEADER`].
    pub(super) fn receive(&mut self, now: Duration, message: &[u8]) -> Result<Kind, Fault> {
        let (kind, found, consumed, length) = parse(message).ok_or(Fault::Malformed)?;
        let expected = self.received.messages;
        if found != expected {
            return Err(Fault::Gap { expected, found });
        }
        let takes_data = kind == Kind::Data && !self.received.finished;
        if !(self.consumed_by_peer..=self.sent.cost).contains(&consumed)
            || self.received.cost + cost(length) > self.reported + WINDOW
            || (length > 0 && !takes_data)
        {
            return Err(Fault::Malformed);
        }
        self.budget
            .acknowledge(now, consumed - self.consumed_by_peer);
        self.consumed_by_peer = consumed;
        self.received.add(kind, length);
        Ok(kind)
    }

    /// Frees the room of a message with `length` bytes of data. Returns true if a report is due.
    pub(super) fn consume(&mut self, length: usize) -> bool {
        self.consumed += cost(length);
        self.consumed - self.reported >= STEP
    }

    pub(super) fn peer_has_finished(&self) -> bool {
        self.received.finished
    }
}

fn parse(message: &[u8]) -> Option<(Kind, u64, u64, usize)> {
    let (&kind, rest) = message.split_first()?;
    let (&number, rest) = rest.split_first_chunk()?;
    let (&consumed, data) = rest.split_first_chunk()?;
    let kind = *[Kind::Data, Kind::Finish, Kind::Reset].get(usize::from(kind))?;
    Some((
        kind,
        u64::from_be_bytes(number),
        u64::from_be_bytes(consumed),
        data.len(),
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: Duration = Duration::ZERO;

    #[test]
    fn missing_or_repeated_message_is_a_gap() {
        let (mut a, mut b) = (Flow::default(), Flow::default());
        let [first, _, third] = [b"1", b"2", b"3"].map(|data| a.send(NOW, Kind::Data, data));
        assert_eq!(b.receive(NOW, &first), Ok(Kind::Data));
        assert_eq!(
            b.receive(NOW, &first),
            Err(Fault::Gap {
                expected: 1,
                found: 0
            })
        );
        assert_eq!(
            b.receive(NOW, &third),
            Err(Fault::Gap {
                expected: 1,
                found: 2
            })
        );
    }

    #[test]
    fn window_of_tiny_messages_fits_the_subscription_and_more_is_refused() {
        let (mut a, mut b) = (Flow::default(), Flow::default());
        a.lift_budget();
        while a.room(NOW) > 0 {
            b.receive(NOW, &a.send(NOW, Kind::Data, b"x")).unwrap();
        }
        assert!(a.sent.messages < SUBSCRIPTION_CAPACITY as u64);
        assert_eq!(
            b.receive(NOW, &a.send(NOW, Kind::Data, b"x")),
            Err(Fault::Malformed)
        );
    }

    #[test]
    fn short_or_changed_header_is_refused() {
        let message = Flow::default().send(NOW, Kind::Data, b"x");
        for at in 0..HEADER {
            assert_eq!(
                Flow::default().receive(NOW, &message[..at]),
                Err(Fault::Malformed)
            );
            for byte in 1..=u8::MAX {
                let mut changed = message.clone();
                changed[at] = byte;
                assert!(
                    Flow::default().receive(NOW, &changed).is_err(),
                    "{changed:?}"
                );
            }
        }
    }
}
