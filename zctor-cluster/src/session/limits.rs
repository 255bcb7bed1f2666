//! The limits of the protocol, and the times that follow from the failure timeout.

use std::ops::RangeInclusive;
use std::time::Duration;

/// The version of the protocol, including the contents of payloads.
pub(crate) const VERSION: u16 = 1;
/// The length of the longest name or address, in bytes.
pub(crate) const MAX_TEXT: usize = u8::MAX as usize;
/// The most nodes with which one node has sessions.
pub(crate) const MAX_PEERS: usize = 256;
/// The most lanes that wait for the end of an incoming handshake, or for their own close.
pub(crate) const MAX_UNFINISHED: usize = 128;
/// The most dials at a time of seeds, and again of nodes that peers have listed.
pub(super) const MAX_DIALS: usize = 64;
/// The highest message limit.
pub(crate) const MAX_MESSAGE: usize = 1 << 30;
/// The room that a payload has beyond the message limit, for headers and the rest of a batch.
pub(crate) const PAYLOAD_ROOM: usize = 128 << 10;
/// The most bytes of a payload in one frame. Each part is a sign of life on a slow network.
pub(crate) const PART: usize = 64 << 10;
/// The number of the ping by which a node announces its shutdown. Other pings count from 1.
pub(super) const SHUTDOWN_PING: u64 = 0;
pub(crate) const FAILURE_TIMEOUTS: RangeInclusive<Duration> =
    Duration::from_millis(10)..=Duration::from_secs(3600);

pub(crate) fn is_name(text: &str) -> bool {
    let allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte);
    (1..=MAX_TEXT).contains(&text.len()) && text.bytes().all(allowed)
}

pub(crate) fn is_address(text: &str) -> bool {
    (1..=MAX_TEXT).contains(&text.len()) && !text.chars().any(char::is_control)
}

/// A failure timeout.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Timing(pub(crate) Duration);

impl Timing {
    pub(crate) fn heartbeat(self) -> Duration {
        self.0 / 8
    }

    /// Returns the silence after which a session handles no more frames.
    ///
    /// The peer's silence may have begun one heartbeat earlier. A second heartbeat is the margin
    /// by which this side stops before the peer declares it dead.
    pub(crate) fn fence(self) -> Duration {
        self.0 - 2 * self.heartbeat()
    }

    /// Like [`fence`](Self::fence), but after a frame whose sender reports `silence`: a peer that
    /// does not hear this node declares it dead so much earlier.
    pub(crate) fn fence_after(self, silence: u8) -> Duration {
        let until_dead = self.0 - self.0 * silence.into() / 256;
        self.fence()
            .min(until_dead.saturating_sub(self.heartbeat()))
    }

    /// Returns `time` in 256ths of the failure timeout.
    pub(crate) fn fraction(self, time: Duration) -> u8 {
        u8::try_from(time.as_nanos() * 256 / self.0.as_nanos()).unwrap_or(u8::MAX)
    }

    /// Returns the time limit for opening a lane, for its hello, and for its close.
    pub(crate) fn handshake(self) -> Duration {
        self.0.max(Duration::from_secs(1))
    }

    pub(crate) fn longest_backoff(self) -> Duration {
        (self.0 / 4).min(Duration::from_secs(2))
    }

    /// Returns the time for which dials fail before that is reported.
    pub(crate) fn patience(self) -> Duration {
        2 * self.longest_backoff()
    }

    /// Returns the longest time between two looks for other nodes behind a seed.
    pub(crate) fn sample(self) -> Duration {
        4 * self.longest_backoff()
    }

    pub(crate) fn leave(self) -> Duration {
        self.0 * 4
    }
}
