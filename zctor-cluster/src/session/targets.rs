//! The addresses that a node dials: seeds, former peers, and the peers of its peers.

use std::collections::BTreeMap;
use std::time::Duration;

use super::end::{End, Refusal};
use super::frame::{Contact, Hello};
use super::limits::{MAX_PEERS, Timing};

const FIRST_BACKOFF: Duration = Duration::from_millis(10);
/// The time for which a node that vanished without a goodbye is dialed.
const REMEMBERED: Duration = Duration::from_secs(3600);
const MAX_TARGETS: usize = 4 * MAX_PEERS;
const MAX_DIALS: usize = 64;

#[derive(Default)]
pub(super) struct Target {
    pub(super) is_seed: bool,
    /// True for the address of this node, if another node may listen there too.
    pub(super) is_shared: bool,
    /// The node that is expected at the address. Of a seed, the node that answered last.
    pub(super) name: Option<String>,
    /// The reason for which the last attempt has failed.
    pub(super) failure: Option<End>,
    pub(super) was_connected: bool,
    dialing: bool,
    due: Duration,
    backoff: Duration,
    /// The time after which a failure removes the target, unless it is a seed.
    expires: Duration,
}

impl Target {
    pub(super) fn is_local(&self) -> bool {
        self.failure == Some(End::Itself)
    }

    fn is_wanted(&self, is_linked: &impl Fn(&str) -> bool) -> bool {
        !self.dialing && !self.is_local() && !self.name.as_deref().is_some_and(is_linked)
    }

    /// Doubles the backoff, and waits for 50 to 100 % of it, so that nodes do not dial in step.
    fn postpone(&mut self, now: Duration, timing: Timing, random: &mut fastrand::Rng) {
        self.backoff = FIRST_BACKOFF
            .max(self.backoff * 2)
            .min(timing.longest_backoff());
        self.due = now + self.backoff * random.u32(50..=100) / 100;
    }
}

pub(super) struct Targets {
    by_address: BTreeMap<String, Target>,
    timing: Timing,
    random: fastrand::Rng,
}

impl Targets {
    pub(super) fn new(local: &Hello, seeds: &[String]) -> Self {
        let target = |seed: &String| Target {
            is_seed: true,
            failure: (*seed == local.address).then_some(End::Itself),
            ..Target::default()
        };
        Self {
            by_address: seeds.iter().map(|it| (it.clone(), target(it))).collect(),
            timing: local.timing,
            random: fastrand::Rng::with_seed(local.node.instance()),
        }
    }

    /// Plans to dial the node's own address, unless a seed has to let the node in anyway.
    pub(super) fn dial_own(&mut self, address: &str) {
        if self.by_address.is_empty() || self.by_address.contains_key(address) {
            let own = Target {
                is_seed: true,
                is_shared: true,
                ..Target::default()
            };
            self.by_address.insert(address.to_owned(), own);
        }
    }

    pub(super) fn get(&self, address: &str) -> Option<&Target> {
        self.by_address.get(address)
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = (&String, &Target)> + Clone {
        self.by_address.iter()
    }

    /// Returns the address to dial next, and its time.
    pub(super) fn next(&self, is_linked: impl Fn(&str) -> bool) -> Option<(Duration, &String)> {
        if self.iter().filter(|(_, it)| it.dialing).count() >= MAX_DIALS {
            return None;
        }
        let wanted = self.iter().filter(|(_, it)| it.is_wanted(&is_linked));
        wanted.map(|(address, it)| (it.due, address)).min()
    }

    pub(super) fn set_dialing(&mut self, address: &str, dialing: bool) {
        if let Some(target) = self.by_address.get_mut(address) {
            target.dialing = dialing;
        }
    }

    /// Adds a node that a peer has named. A node that has left since is soon forgotten.
    pub(super) fn learn(&mut self, now: Duration, contact: &Contact) -> Option<&Target> {
        let expires = now + 2 * self.timing.handshake();
        let target = self.entry(contact)?;
        target.expires = target.expires.max(expires);
        Some(target)
    }

    /// Records the name that has answered at a dialed address.
    pub(super) fn answered(&mut self, address: &str, name: &str) {
        if let Some(seed) = self.by_address.get_mut(address).filter(|it| it.is_seed) {
            seed.name = Some(name.to_owned());
        }
    }

    pub(super) fn failed(&mut self, now: Duration, address: &str, end: &End) {
        let Some(target) = self.by_address.get_mut(address) else {
            return;
        };
        target.dialing = false;
        target.failure = Some(end.clone());
        target.postpone(now, self.timing, &mut self.random);
        let moved = matches!(
            end,
            End::Itself | End::SameName | End::RefusedHere(Refusal::WrongNode)
        );
        if !target.is_seed && (moved || now >= target.expires) {
            self.by_address.remove(address);
        }
    }

    /// Forgets the other addresses of a node that has joined.
    pub(super) fn connected(&mut self, peer: &Contact) {
        self.by_address.retain(|address, target| {
            let is_peer = target.name.as_ref() == Some(&peer.name);
            !is_peer || target.is_seed || *address == peer.address
        });
    }

    /// Plans to dial a node whose session has ended after `lasted`.
    pub(super) fn disconnected(
        &mut self,
        now: Duration,
        peer: &Contact,
        lasted: Duration,
        end: &End,
    ) {
        self.entry(peer);
        self.by_address.retain(|_, target| {
            if target.name.as_ref() != Some(&peer.name) || target.is_local() {
                return true;
            }
            // Sessions that end at once, again and again, are spaced like failed attempts.
            if lasted >= self.timing.longest_backoff() {
                target.backoff = Duration::ZERO;
            }
            target.postpone(now, self.timing, &mut self.random);
            target.failure = Some(end.clone());
            target.was_connected = true;
            target.expires = now + REMEMBERED;
            target.is_seed || *end != End::PeerLeft
        });
    }

    fn entry(&mut self, contact: &Contact) -> Option<&mut Target> {
        if self.by_address.len() >= MAX_TARGETS && self.get(&contact.address).is_none() {
            // Nodes that vanished long ago must not keep new ones out.
            let failed = self
                .iter()
                .filter(|(_, it)| !it.is_seed && !it.dialing && it.failure.is_some());
            let oldest = failed.min_by_key(|(_, it)| it.expires)?.0.clone();
            self.by_address.remove(&oldest);
        }
        let target = self.by_address.entry(contact.address.clone()).or_default();
        target.name = Some(contact.name.clone());
        Some(target)
    }
}
