//! The nodes that a node knows by name and dials: former peers, and the peers of its peers.
//!
//! A dead node looks like one that is cut off, so both are dialed for an hour. Where pods come and
//! go, most are dead. So only the latest losses are dialed at the full rate, and the others share a
//! few slots, which no other dial waits for.

use std::collections::BTreeMap;
use std::time::Duration;

use super::departures::{Departures, MISSED_FOR};
use super::end::End;
use super::frame::{Contact, Hello};
use super::limits::{MAX_DIALS, MAX_PEERS, Timing};
use super::problems::{self, Problem, Source};
use super::retry::Retry;
use super::seeds::IsLinked;

const MAX_TARGETS: usize = 4 * MAX_PEERS;
/// The number of lost nodes that are dialed at the full rate.
const LATEST: usize = 8;
const MAX_SLOW_DIALS: usize = 16;
const LONGEST_SLOW_BACKOFF: Duration = Duration::from_secs(300);

#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Queue {
    /// A node that was just lost, or is one of the latest that were. It never waits for a slot.
    Latest,
    /// A node that a peer is connected to.
    #[default]
    Listed,
    Slow,
}

/// The mention of a node in the list of a peer.
struct Listing {
    /// None if the program has named the node.
    instance: Option<u64>,
    expires: Duration,
}

/// The end of a session with a node.
struct Loss {
    instance: u64,
    time: Duration,
    /// True for each kind of failure that was reported: a passing one, and a lasting one.
    is_reported: [bool; 2],
}

#[derive(Default)]
pub(super) struct Target {
    pub(super) name: String,
    pub(super) retry: Retry,
    queue: Queue,
    listing: Option<Listing>,
    /// A peer is connected to the node, as far as this node knows, until then.
    seen_until: Duration,
    loss: Option<Loss>,
    next_report: Duration,
}

impl Target {
    fn is_listed(&self, now: Duration) -> bool {
        self.listing.as_ref().is_some_and(|it| now < it.expires)
    }

    /// Returns the time after which a failure removes the target.
    fn expires(&self) -> Duration {
        let listed = self.listing.as_ref().map(|it| it.expires);
        let lost = self.loss.as_ref().map(|it| it.time + MISSED_FOR);
        listed.max(lost).unwrap_or_default()
    }

    /// Returns the source of a report that is due, and plans the next one.
    fn report(&mut self, now: Duration, is_lasting: bool) -> Option<Source> {
        let is_first = (self.loss.as_mut()).is_some_and(|it| {
            !std::mem::replace(&mut it.is_reported[usize::from(is_lasting)], true)
        });
        if !is_first && now < self.next_report {
            return None;
        }
        // Reminders of a node that no peer sees come ever more rarely.
        let unseen = self.loss.as_ref().filter(|_| !self.is_listed(now));
        let gone_for = unseen.map(|it| now.saturating_sub(it.time));
        self.next_report = now + problems::WINDOW.max(gone_for.unwrap_or_default());
        Some(match gone_for {
            _ if is_first => Source::Loss,
            Some(_) => Source::Reminder,
            None => Source::Node,
        })
    }
}

pub(super) struct Targets {
    by_address: BTreeMap<String, Target>,
    /// True if the name of a node serves as its address. Several nodes may then advertise the same.
    pub(super) dials_by_name: bool,
    cluster: Option<String>,
    timing: Timing,
    random: fastrand::Rng,
}

impl Targets {
    pub(super) fn new(local: &Hello) -> Self {
        Self {
            by_address: BTreeMap::new(),
            dials_by_name: false,
            cluster: local.cluster.clone(),
            timing: local.timing,
            random: fastrand::Rng::with_seed(local.node.instance()),
        }
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = &Target> {
        self.by_address.values()
    }

    /// Returns the nodes that peers keep listing and that this node cannot reach, each with the
    /// last error. The wait outlasts the listing of a node that has left meanwhile.
    pub(super) fn unreached(&self, now: Duration) -> impl Iterator<Item = (&str, &End)> {
        let patience = 2 * self.timing.handshake();
        let is_unreached = move |target: &&Target| {
            target.is_listed(now)
                && now < target.seen_until
                && target.retry.is_problem(now, patience)
        };
        let unreached = self.iter().filter(is_unreached);
        unreached.filter_map(|target| Some((&*target.name, target.retry.failure.as_ref()?)))
    }

    /// Returns the address to dial next, and its time.
    pub(super) fn next(&self, is_linked: IsLinked<'_>) -> Option<(Duration, &str)> {
        let mut slots = [usize::MAX, MAX_DIALS, MAX_SLOW_DIALS];
        for target in self.iter().filter(|it| it.retry.is_running) {
            let free = &mut slots[target.queue as usize];
            *free = free.saturating_sub(1);
        }
        let mut first = None;
        for (address, target) in &self.by_address {
            if !target.retry.is_running
                && slots[target.queue as usize] > 0
                && first.is_none_or(|(due, _)| target.retry.due < due)
                && !is_linked(&target.name)
            {
                first = Some((target.retry.due, address.as_str()));
            }
        }
        first
    }

    pub(super) fn begin(&mut self, now: Duration, address: &str) {
        if let Some(target) = self.by_address.get_mut(address) {
            target.retry.begin(now);
        }
    }

    pub(super) fn succeeded(&mut self, address: &str) {
        if let Some(target) = self.by_address.get_mut(address) {
            target.retry.finish(None);
        }
    }

    /// Adds a node that a peer has named. A node that has left since is soon forgotten.
    pub(super) fn learn(&mut self, now: Duration, contact: &Contact) {
        if let Some(target) =
            self.list(now, &contact.name, &contact.address, Some(contact.instance))
        {
            target.seen_until = target.listing.as_ref().map_or(now, |it| it.expires);
        }
    }

    /// Like [`learn`](Self::learn), but no peer need be connected to the node.
    pub(super) fn list(
        &mut self,
        now: Duration,
        name: &str,
        address: &str,
        instance: Option<u64>,
    ) -> Option<&mut Target> {
        let expires = now + 2 * self.timing.handshake();
        let target = self.entry(name, address)?;
        target.listing = Some(Listing { instance, expires });
        target.next_report = target.next_report.min(now + problems::WINDOW);
        if target.queue == Queue::Slow {
            (target.queue, target.retry.due) = (Queue::Listed, now);
        }
        Some(target)
    }

    /// Returns true if the node that answers at `address` is the one that was dialed.
    ///
    /// Its name does not prove that, since another cluster may have the same names and get the
    /// same addresses. A node that was restarted joins through its own seeds.
    pub(super) fn expects(&self, now: Duration, address: &str, peer: &Hello) -> bool {
        let target = self.by_address.get(address);
        let Some(target) = target.filter(|it| it.name == peer.node.name()) else {
            return false;
        };
        let instance = peer.node.instance();
        let is_listed = |it: &Listing| it.instance.map_or(now < it.expires, |it| it == instance);
        target
            .loss
            .as_ref()
            .is_some_and(|it| it.instance == instance)
            || target.listing.as_ref().is_some_and(is_listed)
            || (self.cluster.is_some() && self.cluster == peer.cluster)
    }

    /// Plans the next attempt. Returns a problem if the node has been unreachable for a while.
    pub(super) fn failed(
        &mut self,
        now: Duration,
        address: &str,
        end: &End,
        is_linked: IsLinked<'_>,
        departures: &Departures,
    ) -> Option<Problem> {
        let later = self.count_later_losses(address);
        let target = self.by_address.get_mut(address)?;
        // The store has dropped this node's key, so no dial can succeed. If the node returns, it is listed again.
        if matches!(end, End::Link(error) if error.is_peer_unknown) && !target.is_listed(now) {
            self.by_address.remove(address);
            return None;
        }
        let mut longest = self.timing.longest_backoff();
        target.queue = match later / LATEST {
            _ if target.is_listed(now) && target.loss.is_none() => Queue::Listed,
            0 => Queue::Latest,
            _ if target.is_listed(now) => Queue::Listed,
            rank => {
                // With squares, the rates of any number of nodes add up to a constant.
                let seconds = Duration::from_secs((rank as u64 + 1).pow(2));
                longest = (2 * seconds).min(LONGEST_SLOW_BACKOFF);
                Queue::Slow
            }
        };
        if end.is_wrong_node() {
            // If it is the node after a restart, its own dials must not collide with these.
            target.retry.backoff = longest;
        }
        target.retry.finish(Some(end));
        target.retry.postpone(now, longest, &mut self.random);
        // Two nodes that advertise one address never meet.
        let is_problem =
            target.retry.is_problem(now, self.timing.patience()) || *end == End::Itself;
        let is_expired = now >= target.expires();
        let is_over = is_expired || (is_problem && end.is_wrong_node()) || *end == End::Itself;
        // A node that was stopped on purpose need not answer, until it is listed again. A listing from just
        // after its stop may be out of date. Another node at its address is still news.
        let is_excused = !end.is_lasting()
            && !end.is_wrong_node()
            && departures.stopped_at(&target.name).is_some_and(|time| {
                let last_stale_expiry = time + 3 * self.timing.handshake();
                target
                    .listing
                    .as_ref()
                    .is_none_or(|it| it.expires <= last_stale_expiry)
            });
        let source = (is_problem && !is_excused && !is_linked(&target.name))
            .then(|| target.report(now, end.is_lasting()))
            .flatten();
        let problem = source.map(|source| {
            let name = &target.name;
            let others = match target.loss.is_none() && !target.seen_until.is_zero() {
                true => ", as others do",
                false => "",
            };
            let at = match self.dials_by_name {
                true => String::new(),
                false => format!(" at {address}"),
            };
            let text = format!("cannot reach node `{name}`{at}{others}: {end}");
            Problem::new(source, format!("{name} {}", end.is_lasting()), text)
        });
        if is_over {
            self.by_address.remove(address);
        }
        problem
    }

    /// Forgets the other addresses of a node that has joined, and its loss.
    pub(super) fn connected(&mut self, peer: &Contact) {
        let current = self.address_of(&peer.name, &peer.address);
        self.by_address.retain(|address, target| {
            if target.name == peer.name {
                target.loss = None;
            }
            target.name != peer.name || address == current
        });
    }

    /// Plans to dial a node whose session has ended, unless it has said goodbye.
    pub(super) fn disconnected(
        &mut self,
        now: Duration,
        peer: &Contact,
        session: (Duration, &End),
    ) {
        if *session.1 == End::PeerLeft {
            return self.by_address.retain(|_, it| it.name != peer.name);
        }
        self.entry(&peer.name, &peer.address);
        let address = self.address_of(&peer.name, &peer.address);
        let Some(target) = self.by_address.get_mut(address) else {
            return;
        };
        (target.retry).resume(now, session, self.timing, &mut self.random);
        target.queue = Queue::Latest;
        // Peers have listed the node all along, which says nothing about its address from now on.
        target
            .listing
            .take_if(|it| it.instance.is_none_or(|it| it == peer.instance));
        target.loss = Some(Loss {
            instance: peer.instance,
            time: now,
            is_reported: [false; 2],
        });
    }

    /// Returns the number of nodes that were lost after the one at `address`, and are still gone.
    fn count_later_losses(&self, address: &str) -> usize {
        fn order<'a>((address, it): (&'a String, &Target)) -> Option<(Duration, &'a String)> {
            Some((it.loss.as_ref()?.time, address))
        }
        let own = self.by_address.get_key_value(address).and_then(order);
        self.by_address.iter().filter(|it| order(*it) > own).count()
    }

    fn address_of<'a>(&self, name: &'a str, address: &'a str) -> &'a str {
        if self.dials_by_name { name } else { address }
    }

    fn entry(&mut self, name: &str, address: &str) -> Option<&mut Target> {
        let address = self.address_of(name, address);
        if self.by_address.len() >= MAX_TARGETS && !self.by_address.contains_key(address) {
            // Nodes that vanished long ago must not keep new ones out.
            let failed = (self.by_address.iter())
                .filter(|(_, it)| !it.retry.is_running && it.retry.failure.is_some());
            let key = |it: &Target| (it.queue != Queue::Slow, it.expires());
            let oldest = failed.min_by_key(|(_, it)| key(it))?.0.clone();
            self.by_address.remove(&oldest);
        }
        let target = self.by_address.entry(address.to_owned()).or_default();
        if target.name != name {
            let is_running = target.retry.is_running;
            *target = Target::default();
            name.clone_into(&mut target.name);
            target.retry.is_running = is_running;
        }
        Some(target)
    }
}
