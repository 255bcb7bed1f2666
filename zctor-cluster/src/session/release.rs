//! The releases of zctor with which this one has sessions, and the nodes that were refused for theirs.
//!
//! A hello ends with the release of its sender. The hello of [`OLDEST`] has none, and looks like the hello of any release
//! before it. Only the *level* in its first payload tells them apart, so such a session waits for that payload.

use std::collections::BTreeMap;
use std::time::Duration;

use super::limits::MAX_PEERS;

pub(crate) const RELEASE: &str = env!("CARGO_PKG_VERSION");
/// The oldest release that is admitted.
pub(super) const OLDEST: &str = "0.1.7";
/// The level of [`OLDEST`]. That release sends a peer of a lower level only some of its records.
pub(crate) const LEVEL: u8 = 3;

/// The time after its last handshake for which a refused node is considered running.
const RUNNING_FOR: Duration = Duration::from_secs(60);

/// Returns true if the first payload of a session shows at least [`LEVEL`].
pub(super) fn has_level(payload: &[u8]) -> bool {
    // After the sender's clock comes the record `Taken` with no tells, and the level as its body of one byte.
    matches!(
        payload.get(size_of::<u64>()..),
        Some([5, 0, 1, LEVEL..=u8::MAX, ..])
    )
}

/// The nodes that were refused because they are older than [`OLDEST`], by name.
#[derive(Default)]
pub(super) struct Outdated(BTreeMap<String, Refused>);

struct Refused {
    /// None if the refusal came before the end of its hello.
    instance: Option<u64>,
    time: Duration,
}

impl Outdated {
    pub(super) fn add(&mut self, now: Duration, name: &str, instance: Option<u64>) {
        self.0.retain(|_, it| now < it.time + RUNNING_FOR);
        if self.0.len() < MAX_PEERS || self.0.contains_key(name) {
            let refused = Refused {
                instance,
                time: now,
            };
            self.0.insert(name.to_owned(), refused);
        }
    }

    /// Takes a hello, and returns true if that process was refused before. Another process of its name may have been
    /// upgraded, so the refusal is then forgotten.
    pub(super) fn greeted(&mut self, name: &str, instance: u64) -> bool {
        let is_known = (self.0.get(name)).is_some_and(|it| it.instance == Some(instance));
        if !is_known {
            self.0.remove(name);
        }
        is_known
    }

    /// Returns the time of the last refusal of this node.
    pub(super) fn refused_at(&self, name: &str) -> Option<Duration> {
        Some(self.0.get(name)?.time)
    }

    /// Returns the names of the refused nodes that seem to be running.
    pub(super) fn names(&self, now: Duration) -> impl Iterator<Item = &str> {
        let running = self
            .0
            .iter()
            .filter(move |(_, it)| now < it.time + RUNNING_FOR);
        running.map(|(name, _)| name.as_str())
    }
}
