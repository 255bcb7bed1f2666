//! [`Trust`]: decides from the store's rows which nodes may connect, and where they are dialed.
//!
//! The keys are read only when the roster has a new process, or an unknown caller waits. A read that
//! fails changes nothing, so links can be made again during an outage of the database.

use std::collections::BTreeMap;
use std::pin::pin;
use std::sync::Mutex;
use std::time::{Duration, Instant};

use futures_util::future::select;
use tokio::sync::Notify;
use zctor::System;
use zctor::extend::guard::lock;
use zctor_cluster::link::pinned::{Dial, Failure, Keyring, Peer};

use super::liveness::TICK;
use super::loopback::is_on_loopback;
use crate::backend::node_keys::{KeyTable, KeyedContact, NodeKey};
use crate::backend::roster::{Contact, MAX_NODES, Member};
use crate::base::error::StoreError;
use crate::base::ids::ProcessId;

/// The time for which a key outlasts its fence. Its node may be about to join again, may have to pass its
/// calls on, or may have to learn that it uses a former primary.
const KEY_GRACE: Duration = Duration::from_secs(300);

/// The time for the last replies of a process that has no key, is replaced, or is one of many that have left.
const BRIEF_GRACE: Duration = Duration::from_secs(5);

/// The link on which a member is reached.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Way {
    /// Its key has not been read yet.
    Unknown,
    /// The cluster that the store has made.
    Own,
    /// The program's cluster, if this node has one.
    Program,
    /// The member is on another machine, and one of the two keeps to loopback.
    OutOfReach,
}

struct Known {
    peer: KeyedContact,
    /// The time of the first roster without it.
    left_at: Option<Instant>,
}

type KnownPeers = BTreeMap<ProcessId, Known>;

pub(super) struct Trust {
    pub(super) own: NodeKey,
    /// False if this node keeps to loopback.
    pub(super) is_on_network: bool,
    host: String,
    keyring: Keyring,
    known: Mutex<KnownPeers>,
    /// The error of the last read.
    pub(super) failure: Mutex<Option<StoreError>>,
    has_new_member: Notify,
    pub(super) was_read: Notify,
}

impl Trust {
    pub(super) fn new(own: NodeKey, is_on_network: bool, host: String, keyring: Keyring) -> Trust {
        Trust {
            own,
            is_on_network,
            host,
            keyring,
            known: Mutex::default(),
            failure: Mutex::default(),
            has_new_member: Notify::new(),
            was_read: Notify::new(),
        }
    }

    /// Reads the keys whenever they are needed.
    pub(super) async fn run(&self, system: &System, table: &dyn KeyTable, own: &Contact) {
        let mut was_useful = true;
        loop {
            let caller = async {
                // After a read without news, unknown callers wait for a tick. Otherwise each of their attempts to
                // connect would cost a read of the database.
                if !was_useful {
                    system.sleep(TICK).await;
                }
                self.keyring.wanted().await;
            };
            select(pin!(self.has_new_member.notified()), pin!(caller)).await;
            let reading = self.keyring.begin_read();
            let read = table.peers(own.clone()).await.map(|peers| {
                let known = &mut *lock(&self.known);
                let has_news = learn(known, peers);
                self.keyring.finish_read(reading, self.admitted(known));
                has_news
            });
            was_useful = matches!(read, Ok(true));
            *lock(&self.failure) = read.err();
            self.was_read.notify_waiters();
        }
    }

    /// Asks for the keys of new members, and forgets the processes that have left long enough ago.
    pub(super) fn follow(&self, members: &[Member], own: ProcessId, now: Instant) {
        let known = &mut *lock(&self.known);
        let mut processes = members.iter().map(|it| it.contact.process);
        if processes.any(|it| it != own && !known.contains_key(&it)) {
            self.has_new_member.notify_one();
        }
        if forget(known, members, now) {
            self.keyring.set(self.admitted(known));
        }
    }

    pub(super) fn way(&self, contact: &Contact) -> Way {
        match lock(&self.known).get(&contact.process) {
            Some(known) => self.way_to(&known.peer),
            // The row of a node that has called `open` has a loopback address.
            None if self.own.is_bridge && !is_on_loopback(contact) => Way::Program,
            None => Way::Unknown,
        }
    }

    fn way_to(&self, KeyedContact { contact, key }: &KeyedContact) -> Way {
        let is_here = contact.host == self.host;
        match key {
            Some(key) if key.is_bridge && self.own.is_bridge => Way::Program,
            Some(_) if is_here || self.is_on_network => Way::Own,
            None if is_here || self.own.is_bridge || !is_on_loopback(contact) => Way::Program,
            _ => Way::OutOfReach,
        }
    }

    fn admitted(&self, known: &KnownPeers) -> Vec<Peer> {
        let peers = known.values().map(|it| &it.peer);
        let peers = peers.filter(|it| self.way_to(it) == Way::Own);
        Vec::from_iter(peers.filter_map(|KeyedContact { contact, key }| {
            let key = key.as_ref()?;
            Some(Peer {
                name: contact.name.clone(),
                key: key.public_key.clone(),
                addresses: self.to_dial(contact, key),
            })
        }))
    }

    fn to_dial(&self, contact: &Contact, key: &NodeKey) -> Vec<String> {
        let local = (contact.host == self.host).then(|| format!("127.0.0.1:{}", key.port));
        let is_further = |it: &&String| self.is_on_network && Some(*it) != local.as_ref();
        let further = key.addresses.iter().filter(is_further);
        local.iter().chain(further).cloned().collect()
    }

    pub(super) fn key_of(&self, contact: &Contact) -> Option<NodeKey> {
        lock(&self.known).get(&contact.process)?.peer.key.clone()
    }

    pub(super) fn last_dial(&self, contact: &Contact) -> Option<Dial> {
        let is_dialed = self.way(contact) == Way::Own;
        self.keyring.last_dial(&contact.name).filter(|_| is_dialed)
    }

    /// Returns true if the process has proved its key, and has not found this node's key in its database.
    pub(super) fn is_refused_by(&self, contact: &Contact) -> bool {
        matches!(self.last_dial(contact), Some(Dial::Refused { .. }))
    }

    /// Returns true if the link waits for a read of the keys, here or there.
    pub(super) fn awaits_keys(&self, contact: &Contact) -> bool {
        self.way(contact) == Way::Unknown
            || matches!(self.last_dial(contact), Some(Dial::Undecided { .. }))
    }

    /// Returns true if the process has not answered yet. It may be busy on another copy of the store.
    pub(super) fn may_yet_refuse(&self, contact: &Contact) -> bool {
        let is_pinned = self.way(contact) == Way::Own;
        self.awaits_keys(contact) || is_pinned && is_unanswered(self.last_dial(contact))
    }
}

fn is_unanswered(dial: Option<Dial>) -> bool {
    match dial {
        Some(Dial::Failed(all)) => all.iter().any(|(_, why)| *why == Failure::Silent),
        dial => dial.is_none(),
    }
}

/// Returns true if a process or a key is new.
fn learn(known: &mut KnownPeers, peers: Vec<KeyedContact>) -> bool {
    let mut has_news = false;
    for mut peer in peers {
        let before = known.remove(&peer.contact.process).map(|it| it.peer);
        // A lost row must not end the links of its process.
        peer.key = peer.key.or_else(|| before.as_ref()?.key.clone());
        has_news |= before.as_ref() != Some(&peer);
        known.insert(
            peer.contact.process,
            Known {
                peer,
                left_at: None,
            },
        );
    }
    has_news
}

/// Returns true if a process was removed.
fn forget(known: &mut KnownPeers, members: &[Member], now: Instant) -> bool {
    let before = known.len();
    // Clients that live for a moment each must not pile up.
    let is_crowded = before > 4 * MAX_NODES;
    known.retain(|process, Known { peer, left_at }| {
        if members.iter().any(|it| it.contact.process == *process) {
            *left_at = None;
            return true;
        }
        let is_replaced = members
            .iter()
            .any(|it| it.contact.name == peer.contact.name);
        let is_brief = peer.key.is_none() || is_replaced || is_crowded;
        let grace = if is_brief { BRIEF_GRACE } else { KEY_GRACE };
        now.saturating_duration_since(*left_at.get_or_insert(now)) < grace
    });
    known.len() < before
}

#[cfg(test)]
mod tests {
    use zctor::sim::Sim;

    use super::*;

    fn peer(process: i64, key: Option<NodeKey>) -> KeyedContact {
        let contact = Contact {
            process: ProcessId(process),
            ..Contact::default()
        };
        KeyedContact { contact, key }
    }

    #[test]
    fn node_without_key_is_never_reached_on_the_own_cluster() {
        let trust = Trust::new(NodeKey::default(), true, "here".into(), Keyring::default());
        for (host, address, way) in [
            ("here", "127.0.0.1:7400", Way::Program),
            ("here", "192.0.2.1:7400", Way::Program),
            ("there", "127.0.0.1:7400", Way::OutOfReach),
            ("there", "192.0.2.1:7400", Way::Program),
        ] {
            let mut other = peer(1, None);
            other.contact.host = host.into();
            other.contact.address = address.into();
            assert_eq!(trust.way_to(&other), way, "{host} {address}");
        }
    }

    #[test]
    fn dial_is_unanswered_while_any_address_is_silent() {
        let failed =
            |all: [Failure; 2]| Some(Dial::Failed(all.map(|why| (String::new(), why)).into()));
        assert!(is_unanswered(None));
        assert!(is_unanswered(failed([Failure::OtherKey, Failure::Silent])));
        assert!(!is_unanswered(failed([
            Failure::OtherKey,
            Failure::Error("refused".into())
        ])));
    }

    #[test]
    fn key_outlasts_its_row_and_expires_after_its_fence() {
        let (mut known, start) = (KnownPeers::new(), Sim::new(0).system().now());
        assert!(learn(
            &mut known,
            vec![peer(1, Some(NodeKey::default())), peer(2, None)]
        ));
        assert!(!learn(&mut known, vec![peer(1, None)]));
        for (elapsed, left) in [(Duration::ZERO, 2), (BRIEF_GRACE, 1), (KEY_GRACE, 0)] {
            forget(&mut known, &[], start + elapsed);
            assert_eq!(known.len(), left);
        }
    }
}
