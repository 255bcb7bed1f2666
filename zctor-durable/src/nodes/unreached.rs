//! Explains a missing link: where the other node was dialed, what happened, and the remedy.

use zctor::extend::guard::{lock, plain};
use zctor_cluster::link::pinned::Dial;

use super::loopback::{is_on_loopback, is_out_of_reach};
use super::node::Node;
use super::trust::Way;
use crate::backend::roster::Member;

const CHECK_CLUSTER: &str = "check its certificate and its cluster name, that its own name is unique, and \
    that the network lets nodes connect";

const OPEN_PORT: &str = "let the nodes connect to one another over TCP; if a firewall or a network policy \
    needs a fixed port, set `node_port` on the store's builder, and if these addresses are wrong, set `node_host`; \
    on a platform that forbids such connections, use `Store::join` with the NATS link";

const LEAVE_LOOPBACK: &str = "this node keeps to loopback; to run on several machines or pods, open the \
    store with `Store::builder(url).on_private_network()`";

const STOP_FIRST: &str = "that node listens only on the loopback of its machine, so a rolling update cannot \
    replace it; stop it before you start the first node with `on_private_network` (on Kubernetes, deploy \
    once with the strategy `Recreate`)";

const NAME_HOST: &str = "this node has found no private address of its machine, so it listens only on loopback; \
    set `node_host` on the store's builder of each node, to the address at which the others reach it";

pub(super) const BRIDGE_THERE: &str = "that node uses `Store::join`; deploy \
    `Store::builder(url).on_private_network().join(&cluster)` to all nodes before you replace `join` by `open`";

const BRIDGE_HERE: &str = "if that node uses `open` with `on_private_network`, this one needs \
    `Store::builder(url).on_private_network()` too, even with `join`; otherwise stop that node first, \
    because it listens only on loopback";

const BRIDGE_BESIDE: &str = "if that node uses `open`, it accepts only nodes with a key, so use `open` \
    here too, or `Store::builder(url).on_private_network().join(&cluster)`";

const CHECK_DATABASE: &str =
    "check that both nodes use the same database, and can read `zctor_node_keys`";

impl Node {
    /// Returns the addresses of a member, for people.
    pub(super) fn addresses(&self, member: &Member) -> String {
        let key = self.trust.as_ref().and_then(|trust| {
            let key = if self.is(member) {
                trust.own.clone()
            } else {
                trust.key_of(&member.contact)?
            };
            (!(key.is_bridge && trust.own.is_bridge)).then_some(key)
        });
        match key.filter(|it| !it.addresses.is_empty()) {
            Some(key) => Vec::from_iter(key.addresses.iter().map(plain)).join(", "),
            None => plain(&member.contact.address),
        }
    }

    /// Returns the reason with the remedy, if this node refuses a member for its release.
    pub(super) fn refusal_of(&self, member: &Member) -> Option<String> {
        lock(&self.refusals).get(&member.contact.process).cloned()
    }

    /// Returns an example with its remedy, if there are `owners` and this node reaches none of them.
    pub(super) fn reaches_none_of<'a>(
        &self,
        owners: impl IntoIterator<Item = &'a Member>,
    ) -> Option<String> {
        let owners = Vec::from_iter(owners);
        let first = owners
            .first()
            .filter(|_| !owners.iter().any(|it| self.reaches(it)))?;
        if let Some(refused) = owners.iter().find(|it| self.refusal_of(it).is_some()) {
            return Some(format!("such as {}", self.unreached(refused)));
        }
        Some(format!(
            "such as {}; {}",
            self.unreached(first),
            self.remedy(first)
        ))
    }

    /// Says that a member cannot be reached, with the cause if one is known. A refusal includes its remedy.
    pub(super) fn unreached(&self, member: &Member) -> String {
        let (name, addresses) = (plain(&member.contact.name), self.addresses(member));
        if let Some(reason) = self.refusal_of(member) {
            return format!("the node `{name}` at {addresses}: {reason}");
        }
        let cause = self.failed_dial(member).or_else(|| {
            let (problems, mark) = (lock(&self.problems), format!("`{name}`"));
            problems.iter().rfind(|text| text.contains(&mark)).cloned()
        });
        let cause = cause.map_or_else(String::new, |text| format!(" ({text})"));
        format!("the node `{name}`, which cannot be reached at {addresses}{cause}")
    }

    fn failed_dial(&self, member: &Member) -> Option<String> {
        let trust = self.trust.as_ref()?;
        if trust.way(&member.contact) == Way::Unknown {
            return lock(&trust.failure)
                .as_ref()
                .map(|error| format!("its key is unknown: {error}"));
        }
        match trust.last_dial(&member.contact)? {
            Dial::Accepted { .. } => None,
            dial => Some(dial.to_string()),
        }
    }

    /// Says how this node can reach a member, provided that the member is running.
    pub(super) fn remedy(&self, Member { contact, .. }: &Member) -> String {
        let Some(trust) = &self.trust else {
            return if is_out_of_reach(contact, &self.contact) {
                format!("{CHECK_CLUSTER}; {BRIDGE_HERE}")
            } else if is_on_loopback(contact) {
                format!("{CHECK_CLUSTER}; {BRIDGE_BESIDE}")
            } else {
                CHECK_CLUSTER.to_owned()
            };
        };
        let key = trust.key_of(contact);
        let keeps_to_loopback = key.map_or(is_on_loopback(contact), |it| it.addresses.is_empty());
        let remedy = match trust.way(contact) {
            Way::Program if !trust.own.is_bridge => BRIDGE_THERE,
            Way::Program if is_out_of_reach(contact, &self.contact) => STOP_FIRST,
            Way::Program => CHECK_CLUSTER,
            _ if trust.awaits_keys(contact) || trust.is_refused_by(contact) => CHECK_DATABASE,
            _ if !trust.is_on_network => LEAVE_LOOPBACK,
            _ if trust.own.addresses.is_empty() => NAME_HOST,
            _ if keeps_to_loopback => STOP_FIRST,
            _ => OPEN_PORT,
        };
        remedy.to_owned()
    }
}
