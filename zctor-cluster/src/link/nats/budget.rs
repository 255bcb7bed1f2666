//! A lane's share of the connection to the server, without I/O.
//!
//! All lanes of a node share one connection, so a heartbeat waits behind the data of all other
//! lanes. That queue is mostly in the kernel, the network and the server, where no message can
//! overtake another. The only remedy is to keep the queue short.
//!
//! A lane may therefore have only as much data in flight as it delivers in [`HORIZON`], at the rate
//! of its last round trip. The rates of all lanes add up to the rate of the connection, so the queue
//! is about that long at any speed. The acknowledgements come from the peer, so this protects the
//! peer's connection too.
//!
//! One fast round trip proves little, because a traffic shaper lets a short burst pass. So the
//! budget is also limited to the bytes that were acknowledged lately: it at most doubles with each
//! round trip, and fades while the lane is idle.

use std::collections::VecDeque;
use std::time::Duration;

const HORIZON: Duration = Duration::from_millis(500);
/// The budget of a lane that is new or was idle. It also evens out the shares of busy lanes.
const LEAST: u64 = 16 << 10;
/// A receiver acknowledges after this many bytes, so that the least budget never stalls a lane.
pub(super) const STEP: u64 = LEAST / 2;

#[derive(Default)]
pub(super) struct Budget {
    /// The messages with data that are not acknowledged. The window limits their number.
    in_flight: VecDeque<Sent>,
    /// The bytes that the lane delivers in [`HORIZON`].
    by_rate: f64,
    /// The acknowledged bytes at the time `at`. The weight of a byte falls with its age.
    recent: f64,
    at: Duration,
}

struct Sent {
    at: Duration,
    cost: u64,
    /// The bytes in flight with this message, which are all delivered when it is acknowledged.
    ahead: u64,
}

impl Budget {
    /// Records a message of `cost` bytes, with which `in_flight` bytes are not acknowledged.
    pub(super) fn send(&mut self, now: Duration, cost: u64, in_flight: u64) {
        self.in_flight.push_back(Sent {
            at: now,
            cost,
            ahead: in_flight,
        });
    }

    pub(super) fn acknowledge(&mut self, now: Duration, mut bytes: u64) {
        self.recent = self.recent(now) + bytes as f64;
        self.at = now;
        while bytes > 0
            && let Some(sent) = self.in_flight.pop_front()
        {
            bytes = bytes.saturating_sub(sent.cost);
            self.by_rate =
                sent.ahead as f64 * HORIZON.div_duration_f64(now.saturating_sub(sent.at));
        }
    }

    /// Returns the number of bytes that the next message may carry.
    pub(super) fn room(&self, now: Duration, in_flight: u64) -> u64 {
        let budget = LEAST + self.by_rate.min(self.recent(now)) as u64;
        // With several messages in flight, the connection is busy while one is acknowledged.
        budget.saturating_sub(in_flight).min(STEP.max(budget / 4))
    }

    fn recent(&self, now: Duration) -> f64 {
        let age = now.saturating_sub(self.at);
        self.recent * (-age.div_duration_f64(HORIZON)).exp()
    }
}

#[cfg(test)]
mod tests {
    use std::collections::VecDeque;
    use std::time::Duration;

    use super::super::flow::{Flow, HEADER, Kind};

    const SECONDS: u64 = 20;

    /// Sends without a pause through one queue of `rate` bytes a second. Lane `n` begins in second
    /// `n`. Returns the longest wait in the queue, and each lane's rate in the second half.
    fn saturate(lanes: usize, rate: f64, round_trip: Duration) -> (Duration, Vec<f64>) {
        let mut ends: Vec<_> = (0..lanes)
            .map(|_| (Flow::default(), Flow::default()))
            .collect();
        let (mut free_at, mut longest) = (Duration::ZERO, Duration::ZERO);
        let mut in_flight = VecDeque::<(Duration, usize, Vec<u8>)>::new();
        let mut rates = vec![0.0; lanes];
        for now in (0..SECONDS * 1000).map(Duration::from_millis) {
            while in_flight.front().is_some_and(|it| it.0 <= now)
                && let Some((_, lane, message)) = in_flight.pop_front()
            {
                let ((sender, receiver), length) = (&mut ends[lane], message.len() - HEADER);
                receiver.receive(now, &message).unwrap();
                if receiver.consume(length) {
                    let report = receiver.send(now, Kind::Data, &[]);
                    sender.receive(now, &report).unwrap();
                }
                if now.as_secs() >= SECONDS / 2 {
                    rates[lane] += length as f64 / (SECONDS / 2) as f64;
                }
            }
            let begun = ends.iter_mut().take(1 + now.as_secs() as usize);
            for (lane, (sender, _)) in begun.enumerate() {
                while let room @ 1.. = sender.room(now) {
                    free_at = free_at.max(now) + Duration::from_secs_f64(room as f64 / rate);
                    longest = longest.max(free_at - now);
                    let message = sender.send(now, Kind::Data, &vec![0; room]);
                    in_flight.push_back((free_at + round_trip, lane, message));
                }
            }
        }
        (longest, rates)
    }

    #[test]
    fn saturated_connection_has_a_short_queue_and_fair_shares() {
        for (lanes, rate) in [(1, 125e3), (5, 125e3), (1, 1.25e6), (8, 1.25e6)] {
            let (longest, rates) = saturate(lanes, rate, Duration::from_millis(20));
            assert!(longest < Duration::from_millis(1500), "{longest:?}");
            assert!(rates.iter().sum::<f64>() > 0.9 * rate, "{rates:?}");
            let fair = rate / lanes as f64;
            assert!(rates.iter().all(|&it| it > fair / 2.0), "{rates:?}");
        }
    }

    #[test]
    fn fast_connection_with_a_long_round_trip_uses_the_whole_window() {
        for round_trip in [20, 100, 400].map(Duration::from_millis) {
            let (_, rates) = saturate(1, 125e6, round_trip);
            let in_flight = rates[0] * round_trip.as_secs_f64();
            assert!(in_flight > 700e3, "{round_trip:?}: {in_flight}");
        }
    }
}
