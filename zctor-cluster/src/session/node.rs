//! The identity of a node, and the numbering of its incarnations.

use std::collections::BTreeSet;
use std::fmt;
use std::sync::Arc;

/// A member of a cluster: one incarnation of a node, from its join until it leaves or is declared
/// dead. A `Node` is displayed as its name, and sorts by its name first.
///
/// [`Cluster::join`](crate::Cluster::join) has an example.
#[doc(alias = "Member")]
#[doc(alias = "Peer")]
#[doc(alias = "NodeId")]
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct Node {
    name: Arc<str>,
    instance: u64,
    incarnation: u64,
}

impl Node {
    pub(crate) fn new(name: impl Into<Arc<str>>, instance: u64) -> Self {
        Self {
            name: name.into(),
            instance,
            incarnation: instance,
        }
    }

    /// Returns the name that the node has in its [`Config`](crate::Config).
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Returns a number that differs each time a node of this name joins. A higher number does not
    /// mean a later incarnation.
    ///
    /// A node picks the number when it starts. If the node is declared dead and comes back without
    /// a restart, each node that saw it leave gives it a new number.
    pub fn incarnation(&self) -> u64 {
        self.incarnation
    }

    /// Returns the number that the node drew when it started, on which all nodes agree.
    pub(crate) fn instance(&self) -> u64 {
        self.instance
    }
}

impl fmt::Display for Node {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&self.name)
    }
}

/// Gives each session with an instance its own incarnation, in bounded memory.
#[derive(Default)]
pub(super) struct Incarnations {
    departed: BTreeSet<u64>,
    departures: u64,
}

impl Incarnations {
    /// Beyond so many instances, each one counts as one that comes back.
    const REMEMBERED: usize = 16 * 1024;

    pub(super) fn next(&self, node: &Node) -> Node {
        let mut node = node.clone();
        if self.departed.contains(&node.instance) || self.departed.len() == Self::REMEMBERED {
            node.incarnation = node.instance.wrapping_add(self.departures);
        }
        node
    }

    pub(super) fn record_departure(&mut self, node: &Node) {
        self.departures += 1;
        if self.departed.len() < Self::REMEMBERED {
            self.departed.insert(node.instance);
        }
    }
}
