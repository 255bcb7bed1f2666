//! [`Window`]: decides how many commits are in flight on one connection.
//!
//! The server runs them one after the other. So it pays to send only as many as it can finish during one
//! round trip. A further commit would wait there, while in the node it could still gather more calls.
//! A wrong estimate costs only speed.

use std::time::Duration;

use tokio::time::Instant;

const MAX_SIZE: usize = 16;

/// A ping delays a commit, so there are at least so many statements, and so much time, between two pings.
const PING_STATEMENTS: u32 = 32;
const PING_PAUSE: Duration = Duration::from_millis(200);
const PING_ROUND_TRIPS: u32 = 200;

#[derive(Default)]
pub(super) struct Window {
    /// The last two round trips without any work. A busy processor lengthens some, so the shorter one counts.
    pings: [Duration; 2],
    pinged_at: Option<Instant>,
    since_ping: u32,
    /// The moving average of the server's time for a statement, including its sync.
    service: Duration,
    answered_at: Option<Instant>,
}

impl Window {
    fn round_trip(&self) -> Duration {
        self.pings[0].min(self.pings[1])
    }

    pub(super) fn size(&self) -> usize {
        let on_the_way = self.round_trip().as_micros() / self.service.as_micros().max(1);
        MAX_SIZE.min(1 + on_the_way as usize)
    }

    pub(super) fn needs_ping(&self, now: Instant) -> bool {
        let pause = PING_PAUSE.max(self.round_trip() * PING_ROUND_TRIPS);
        self.since_ping >= PING_STATEMENTS && self.pinged_at.is_none_or(|at| now - at >= pause)
    }

    pub(super) fn pinged(&mut self, sent: Instant, now: Instant) {
        self.pings = [self.pings[1], now - sent];
        (self.pinged_at, self.since_ping) = (Some(now), 0);
    }

    pub(super) fn answered(&mut self, sent: Instant, now: Instant) {
        let earliest = sent + self.round_trip();
        let begun = self
            .answered_at
            .replace(now)
            .map_or(earliest, |before| before.max(earliest));
        self.service = (self.service * 15 + (now - begun)) / 16;
        self.since_ping = self.since_ping.saturating_add(1);
    }
}

#[cfg(test)]
mod tests {
    use std::collections::VecDeque;

    use super::*;

    /// Returns the size after a server with these microseconds has been kept as busy as the window allows.
    fn settled(window: &mut Window, now: &mut Instant, round_trip: u64, service: u64) -> usize {
        let [round_trip, service] = [round_trip, service].map(Duration::from_micros);
        window.pinged(*now, *now + round_trip);
        window.pinged(*now, *now + round_trip);
        let mut flights = VecDeque::new();
        for _ in 0..300 {
            flights.resize(window.size().max(flights.len()), *now);
            let sent = flights.pop_front().unwrap();
            *now = (sent + round_trip).max(*now) + service;
            window.answered(sent, *now);
        }
        window.size()
    }

    #[test]
    fn window_covers_the_network_but_not_a_slow_sync() {
        let (mut window, mut now) = (Window::default(), Instant::now());
        assert_eq!(window.size(), 1);
        for (round_trip, service, size) in [
            (50, 400, 1),
            (1_000, 400, 3),
            (9_000, 400, 16),
            (1_000, 3_000, 1),
        ] {
            assert_eq!(settled(&mut window, &mut now, round_trip, service), size);
        }
    }
}
