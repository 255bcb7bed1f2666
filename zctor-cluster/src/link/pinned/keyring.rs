//! The peers that a node trusts, as its owner has last read them.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use tokio::sync::{Notify, oneshot};
use zctor::extend::guard::lock;

use super::Dial;

/// A node that may connect, and may be dialed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Peer {
    /// The name of the node. After a restart, it can be listed with several keys.
    pub name: String,
    /// Its public key.
    pub key: Vec<u8>,
    /// Each is a `host:port`. The most promising comes first.
    pub addresses: Vec<String>,
}

/// The list of peers. The owner fills it, and the link consults it. Clones share one list.
#[derive(Clone, Debug, Default)]
pub struct Keyring {
    state: Arc<Mutex<State>>,
    changed: Arc<Notify>,
    asked: Arc<Notify>,
}

/// A read of the peers that has begun.
#[derive(Clone, Copy, Debug)]
pub struct Reading(u64);

/// Resolves when the peer of a lane is no longer listed.
pub(super) type Revocation = oneshot::Receiver<()>;

#[derive(Debug, Default)]
struct State {
    peers: Vec<Peer>,
    begun: u64,
    finished: u64,
    is_wanted: bool,
    /// Dropping a sender ends the lane.
    lanes: Vec<(Peer, oneshot::Sender<()>)>,
    dials: BTreeMap<String, LastDial>,
}

#[derive(Debug)]
struct LastDial {
    /// The result is void when the name has other keys or addresses than these.
    peers: Vec<Peer>,
    dial: Dial,
    has_ended: bool,
}

impl Keyring {
    /// Marks the start of a read. Call it before the query, because only a read that began after a
    /// caller came can show that the caller is a stranger.
    #[must_use]
    pub fn begin_read(&self) -> Reading {
        let mut state = lock(&self.state);
        state.begun += 1;
        state.is_wanted = false;
        Reading(state.begun)
    }

    /// Like [`set`](Self::set), and refuses the unknown callers that came before `reading` began.
    /// Does nothing if a later read has finished.
    pub fn finish_read(&self, reading: Reading, peers: Vec<Peer>) {
        self.replace(Some(reading), peers);
    }

    /// Replaces all peers. A peer that is no longer listed loses its lanes immediately.
    pub fn set(&self, peers: Vec<Peer>) {
        self.replace(None, peers);
    }

    /// Returns true if an unknown caller has come since the last read began. Any stranger can cause
    /// this, so the owner must limit the rate of its reads.
    #[must_use]
    pub fn is_wanted(&self) -> bool {
        lock(&self.state).is_wanted
    }

    /// Waits until [`is_wanted`](Self::is_wanted) returns true.
    pub async fn wanted(&self) {
        loop {
            let asked = self.asked.notified();
            if self.is_wanted() {
                return;
            }
            asked.await;
        }
    }

    /// Returns the last dial of a peer that has ended, or else the progress of the first.
    #[must_use]
    pub fn last_dial(&self, name: &str) -> Option<Dial> {
        lock(&self.state).dials.get(name).map(|it| it.dial.clone())
    }

    fn replace(&self, reading: Option<Reading>, peers: Vec<Peer>) {
        let mut state = lock(&self.state);
        match reading {
            Some(Reading(number)) if number < state.finished => return,
            Some(Reading(number)) => state.finished = number,
            None => {}
        }
        state
            .dials
            .retain(|name, it| named(&peers, name).eq(&it.peers));
        let lanes = std::mem::take(&mut state.lanes).into_iter();
        let (kept, revoked) = lanes.partition(|(peer, _)| is_among(&peers, peer));
        (state.lanes, state.peers) = (kept, peers);
        // Tasks are woken outside the lock.
        drop(state);
        drop(revoked);
        self.changed.notify_waiters();
    }

    pub(super) fn named(&self, name: &str) -> Vec<Peer> {
        named(&lock(&self.state).peers, name).cloned().collect()
    }

    /// Returns the entry of a caller's key. If there is none, asks for a read and waits for it.
    pub(super) async fn identify(&self, key: &[u8]) -> Option<Peer> {
        let begun = lock(&self.state).begun;
        loop {
            let changed = self.changed.notified();
            {
                let mut state = lock(&self.state);
                let found = state.peers.iter().find(|it| it.key == key);
                if found.is_some() || state.finished > begun {
                    return found.cloned();
                }
                state.is_wanted |= state.begun == begun;
            }
            self.asked.notify_waiters();
            changed.await;
        }
    }

    /// Registers a lane. If the peer was removed during the handshake, the lane is already revoked.
    pub(super) fn revocation(&self, peer: &Peer) -> Revocation {
        let (sender, revocation) = oneshot::channel();
        let mut state = lock(&self.state);
        state.lanes.retain(|(_, lane)| !lane.is_closed());
        if is_among(&state.peers, peer) {
            state.lanes.push((peer.clone(), sender));
        }
        revocation
    }

    /// Records a dial of `peers`, which are the entries of one name.
    pub(super) fn record(&self, peers: &[Peer], dial: Dial, has_ended: bool) {
        let mut state = lock(&self.state);
        if let [Peer { name, .. }, ..] = peers
            && named(&state.peers, name).eq(peers)
            && (has_ended || state.dials.get(name).is_none_or(|it| !it.has_ended))
        {
            let peers = peers.to_vec();
            state.dials.insert(
                name.clone(),
                LastDial {
                    peers,
                    dial,
                    has_ended,
                },
            );
        }
    }
}

fn named<'a>(peers: &'a [Peer], name: &str) -> impl Iterator<Item = &'a Peer> {
    peers.iter().filter(move |it| it.name == name)
}

fn is_among(peers: &[Peer], peer: &Peer) -> bool {
    named(peers, &peer.name).any(|it| it.key == peer.key)
}
