//! The seeds of a node: the addresses that each stands for, and the time to dial each address.
//!
//! A seed that is a name is looked up again and again, and all its addresses are dialed. An address
//! may belong to a load balancer, so one answer does not show all the nodes behind it. Unless the
//! node that answers advertises that very address, it is *sampled*: dialed again now and then, in
//! case that another node answers. That is how islands find one another.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use super::end::{End, Violation};
use super::frame::{Contact, Hello};
use super::limits::{MAX_DIALS, MAX_PEERS, Timing, is_address};
use super::problems::{self, Problem, Source};
use super::retry::Retry;

/// The times that an address must lead back to this node, or refuse it, before a join stops waiting
/// for it. A load balancer may have other backends.
const RETURNS: u32 = 4;
/// The most samples in one interval, of addresses at which the same node always answers.
const SAMPLES: usize = 4;

/// Tells if this node has a session with the node of a name.
pub(super) type IsLinked<'a> = &'a dyn Fn(&str) -> bool;

#[derive(Default)]
struct Seed {
    addresses: BTreeMap<String, Address>,
    /// The lookups, if the seed is a name.
    lookup: Option<Retry>,
    /// The node that advertises the seed as its address. No other node is behind such a seed.
    owner: Option<String>,
}

#[derive(Default)]
struct Address {
    retry: Retry,
    sample: Retry,
    /// The node that has answered last.
    name: Option<String>,
    /// True if that node advertises this address.
    is_exact: bool,
    /// True once two nodes have answered here.
    is_balanced: bool,
    /// True if this node has answered here, or listens here.
    is_own: bool,
    returns: u32,
    /// The dials in a row that have failed for a lasting reason.
    refusals: u32,
    was_connected: bool,
    /// True if the last lookup has not returned the address. It stays for the result of the join.
    is_withdrawn: bool,
}

/// A dial, or without an address a lookup.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Step<'a> {
    pub(super) due: Duration,
    pub(super) seed: &'a str,
    pub(super) address: Option<&'a str>,
}

/// The state of one address, or of a name that has none, as the join sees it.
pub(super) struct Outcome<'a> {
    pub(super) seed: &'a str,
    pub(super) address: &'a str,
    pub(super) name: Option<&'a str>,
    pub(super) is_own: bool,
    pub(super) is_dialing: bool,
    pub(super) failure: Option<&'a End>,
    pub(super) has_failed: bool,
    /// True if further dials cannot help.
    pub(super) refuses: bool,
}

impl Address {
    fn new(is_local: bool) -> Self {
        let mut address = Self {
            is_exact: is_local,
            is_own: is_local,
            ..Self::default()
        };
        address.retry.failure = is_local.then_some(End::Itself);
        address
    }

    /// Returns true if further dials cannot help. Another version is not worth a second one.
    fn refuses(&self) -> bool {
        let has_other_version = matches!(
            self.retry.failure,
            Some(End::Violation(Violation::Version(_)))
        );
        self.refusals >= RETURNS || self.refusals > 0 && (self.is_exact || has_other_version)
    }

    fn leads_here(&self) -> bool {
        self.retry.failure == Some(End::Itself)
    }

    /// Returns true if the address has led to this node, or to one of its peers.
    fn is_found(&self, is_linked: IsLinked<'_>) -> bool {
        self.leads_here() || self.name.as_deref().is_some_and(is_linked)
    }

    fn due(&self, is_linked: IsLinked<'_>) -> Option<Duration> {
        if self.retry.is_running || self.is_withdrawn {
            None
        } else if self.is_found(is_linked) {
            (!self.is_exact).then_some(self.sample.due)
        } else {
            Some(self.retry.due)
        }
    }
}

impl Seed {
    fn is_idle(&self, is_linked: IsLinked<'_>) -> bool {
        self.owner.as_deref().is_some_and(is_linked)
    }

    /// Plans an early lookup, because an address that fails may have been replaced.
    fn doubt(&mut self, now: Duration, timing: Timing) {
        if let Some(lookup) = &mut self.lookup {
            lookup.due = lookup.due.min(now + timing.longest_backoff());
        }
    }

    /// Returns true if the seed works, but only by the IP version that `address` does not have.
    /// Many names have addresses of both versions, while the nodes listen at one.
    fn uses_other_version(&self, address: &str, is_linked: IsLinked<'_>) -> bool {
        let found = || (self.addresses.iter()).filter(|(_, it)| it.is_found(is_linked));
        let is_v6 = |address: &str| address.starts_with('[');
        found().next().is_some() && found().all(|(other, _)| is_v6(other) != is_v6(address))
    }
}

pub(super) struct Seeds {
    by_text: BTreeMap<String, Seed>,
    own_address: String,
    timing: Timing,
    random: fastrand::Rng,
}

impl Seeds {
    pub(super) fn new(local: &Hello, seeds: &[String]) -> Self {
        let seed = |text: &String| Seed {
            addresses: [(text.clone(), Address::new(*text == local.address))].into(),
            ..Seed::default()
        };
        Self {
            by_text: seeds.iter().map(|it| (it.clone(), seed(it))).collect(),
            own_address: local.address.clone(),
            timing: local.timing,
            random: fastrand::Rng::with_seed(!local.node.instance()),
        }
    }

    /// Treats a seed as a name, whose addresses come from lookups.
    pub(super) fn look_up(&mut self, text: &str) {
        if let Some(seed) = self.by_text.get_mut(text)
            && text != self.own_address
        {
            seed.addresses.clear();
            seed.lookup = Some(Retry::default());
        }
    }

    /// Plans to dial the node's own address, unless a seed has to let the node in anyway.
    pub(super) fn dial_own(&mut self) {
        if self.by_text.is_empty() || self.by_text.contains_key(&self.own_address) {
            let own = Address {
                is_own: true,
                ..Address::default()
            };
            let seed = self.by_text.entry(self.own_address.clone()).or_default();
            seed.addresses.insert(self.own_address.clone(), own);
        }
    }

    pub(super) fn outcomes(&self) -> Vec<Outcome<'_>> {
        let mut outcomes = Vec::new();
        for (text, seed) in &self.by_text {
            let owner = seed.owner.as_deref();
            outcomes.extend(seed.addresses.iter().map(|(address, it)| Outcome {
                seed: text,
                address,
                name: it.name.as_deref().or(owner),
                is_own: it.is_own,
                is_dialing: it.retry.is_running,
                failure: it.retry.failure.as_ref(),
                has_failed: match it.leads_here() {
                    true => it.is_exact || it.returns >= RETURNS,
                    false => it.retry.has_failed(),
                },
                refuses: it.refuses(),
            }));
            if let Some(lookup) = seed.lookup.as_ref().filter(|_| seed.addresses.is_empty()) {
                outcomes.push(Outcome {
                    seed: text,
                    address: text,
                    name: owner,
                    is_own: false,
                    is_dialing: false,
                    failure: lookup.failure.as_ref(),
                    has_failed: lookup.has_failed(),
                    refuses: lookup.failure.as_ref().is_some_and(End::is_lasting),
                });
            }
        }
        outcomes
    }

    /// Returns the step that is due first.
    pub(super) fn next(&self, is_linked: IsLinked<'_>) -> Option<Step<'_>> {
        let may_dial = self.addresses().filter(|it| it.retry.is_running).count() < MAX_DIALS;
        let seeds = self.by_text.iter().filter(|(_, it)| !it.is_idle(is_linked));
        let steps = seeds.flat_map(|(seed, it)| {
            let step = move |due, address| Step { due, seed, address };
            let lookup = it.lookup.as_ref().filter(|it| !it.is_running);
            let addresses = it.addresses.iter().filter(move |_| may_dial);
            addresses
                .filter_map(move |(address, it)| Some(step(it.due(is_linked)?, Some(&**address))))
                .chain(lookup.map(|it| step(it.due, None)))
        });
        steps.min()
    }

    pub(super) fn begin(&mut self, now: Duration, seed: &str, address: Option<&str>) {
        let retry = match address {
            Some(address) => self.address(seed, address).map(|it| &mut it.retry),
            None => (self.by_text.get_mut(seed)).and_then(|it| it.lookup.as_mut()),
        };
        if let Some(retry) = retry {
            retry.begin(now);
        }
    }

    /// Takes the result of a lookup. After a failure the name has no addresses, because the
    /// addresses of a name that no longer exists may belong to others by now.
    pub(super) fn looked_up(
        &mut self,
        now: Duration,
        text: &str,
        result: Result<Vec<String>, End>,
        is_linked: IsLinked<'_>,
    ) -> Option<Problem> {
        let seed = self.by_text.get_mut(text)?;
        let valid = result.iter().flatten().filter(|it| is_address(it));
        let found: BTreeSet<_> = valid.take(MAX_PEERS).collect();
        seed.addresses.retain(|address, it| {
            it.is_withdrawn = !found.contains(address);
            !it.is_withdrawn || it.retry.is_running || it.name.as_deref().is_some_and(is_linked)
        });
        for address in &found {
            let new = || Address::new(**address == self.own_address);
            seed.addresses
                .entry(address.to_string())
                .or_insert_with(new);
        }
        let failure = (found.is_empty()).then(|| result.as_ref().err().unwrap_or(&End::NoAddress));
        let has_peer = |it: &Address| !it.leads_here() && it.is_found(is_linked);
        let longest = match failure.is_none() && seed.addresses.values().any(has_peer) {
            true => self.timing.sample(),
            false => self.timing.longest_backoff(),
        };
        let patience = patience(self.timing, seed.owner.is_some());
        let lookup = seed.lookup.as_mut()?;
        lookup.finish(failure);
        lookup.postpone(now, longest, &mut self.random);
        let end = failure.filter(|_| lookup.is_problem(now, patience))?;
        let sentence = format!("has no link with seed {text}: {end}");
        Some(Problem::new(Source::Seed, text.to_owned(), sentence))
    }

    /// Records the node that has answered at a dialed address.
    pub(super) fn answered(&mut self, seed: &str, address: &str, peer: &Contact) {
        if let Some(it) = self.address(seed, address) {
            let before = it.name.replace(peer.name.clone());
            it.is_balanced |= before.is_some_and(|name| name != peer.name);
            it.is_exact = peer.address == address;
        }
    }

    /// Takes the result of a dial: a session, or the reason why there is none.
    pub(super) fn dialed(
        &mut self,
        now: Duration,
        (text, address): (&str, &str),
        failure: Option<&End>,
        is_linked: IsLinked<'_>,
    ) -> Option<Problem> {
        let aliases = self.addresses().filter(|it| !it.is_exact).count();
        let seed = self.by_text.get_mut(text)?;
        // The DNS may have a pod before it listens, and after it has left.
        let has_peer =
            (seed.addresses.values()).any(|it| !it.leads_here() && it.is_found(is_linked));
        let it = seed.addresses.get_mut(address)?;
        it.retry.finish(failure);
        it.refusals = match failure.is_some_and(End::is_lasting) {
            true => it.refusals.saturating_add(1),
            false => 0,
        };
        if failure.is_some() {
            (it.retry).postpone(now, self.timing.longest_backoff(), &mut self.random);
        }
        let mut interval = self.timing.sample();
        if !it.is_balanced && !it.leads_here() {
            interval *= aliases.div_ceil(SAMPLES).max(1) as u32;
            it.sample.backoff = interval;
        } else if failure.is_none() {
            // Where a new node has answered, there may be more.
            it.sample.backoff = Duration::ZERO;
        }
        it.sample.postpone(now, interval, &mut self.random);
        if it.leads_here() {
            it.is_own = true;
            it.returns = it.returns.saturating_add(1);
            return None;
        }
        let Some(end) = failure.filter(|_| it.retry.has_failed()) else {
            it.was_connected = true;
            return None;
        };
        let name = match it.is_exact {
            true => it.name.clone(),
            false => it.name.take(),
        };
        let is_problem = !it.is_found(is_linked)
            && (it.retry).is_problem(now, patience(self.timing, it.was_connected || has_peer));
        seed.doubt(now, self.timing);
        if !is_problem || seed.is_idle(is_linked) || seed.uses_other_version(address, is_linked) {
            return None;
        }
        let place = match text == address {
            true => format!("seed {text}"),
            false => format!("seed {text} ({address})"),
        };
        let sentence = match name.as_ref().or(seed.owner.as_ref()) {
            Some(name) => format!("has no link with node `{name}` at {place}: {end}"),
            None => format!("has no link with {place}: {end}"),
        };
        let subject = format!("{place} {}", end.is_lasting());
        Some(Problem::new(Source::Seed, subject, sentence))
    }

    /// Notes the seeds at which a new peer listens, whichever node has dialed.
    pub(super) fn connected(&mut self, peer: &Contact) {
        for (text, seed) in &mut self.by_text {
            if *text == peer.address {
                seed.owner = Some(peer.name.clone());
            } else {
                seed.owner.take_if(|name| *name == peer.name);
            }
            // Another node may come to an address from which this one has moved.
            for it in seed.addresses.values_mut() {
                if it.is_exact && it.name.take_if(|name| *name == peer.name).is_some() {
                    it.is_exact = false;
                }
            }
            if let Some(it) = seed.addresses.get_mut(&peer.address) {
                it.name = Some(peer.name.clone());
                (it.is_exact, it.was_connected) = (true, true);
            }
        }
    }

    /// Plans to dial the addresses of a node whose session has ended.
    pub(super) fn disconnected(&mut self, now: Duration, name: &str, session: (Duration, &End)) {
        for seed in self.by_text.values_mut() {
            let mut is_affected = false;
            for it in seed.addresses.values_mut() {
                if it.name.as_deref() == Some(name) && !it.leads_here() {
                    it.retry.resume(now, session, self.timing, &mut self.random);
                    is_affected = true;
                }
            }
            if is_affected {
                seed.doubt(now, self.timing);
            }
            // The name of a connected node was not looked up, so its addresses may be old.
            if let Some(lookup) = &mut seed.lookup
                && seed.owner.as_deref() == Some(name)
            {
                lookup.due = now;
                for it in seed.addresses.values_mut() {
                    it.is_withdrawn = true;
                }
            }
        }
    }

    fn addresses(&self) -> impl Iterator<Item = &Address> {
        self.by_text.values().flat_map(|it| it.addresses.values())
    }

    fn address(&mut self, seed: &str, address: &str) -> Option<&mut Address> {
        self.by_text.get_mut(seed)?.addresses.get_mut(address)
    }
}

/// Returns the time for which a seed may fail before that is a problem. One that has worked gets
/// the time for a restart: if its node has died, that is reported as the loss of a peer.
fn patience(timing: Timing, has_worked: bool) -> Duration {
    match has_worked {
        true => problems::WINDOW,
        false => timing.patience(),
    }
}
