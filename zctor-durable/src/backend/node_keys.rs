//! The public keys by which the nodes of a store recognize one another: see `nodes/trust.rs`.

use std::net::IpAddr;

use super::Answer;
use super::roster::Contact;
use crate::base::ids::NodeId;

pub(crate) trait KeyTable: Send + Sync + 'static {
    /// Fails with the remedy unless this process can store and read keys.
    fn check_rights(&self) -> Answer<()>;
    /// Returns this machine's address on the way to the database, unless that is on this machine.
    fn local_ip(&self) -> Answer<Option<IpAddr>>;
    /// Makes each later join store this key, in the same transaction as its fence row.
    fn join_with(&self, key: NodeKey);
    /// Reads one moment of the other live nodes. Stores the own key again if it is missing.
    fn peers(&self, own: Contact) -> Answer<Vec<KeyedContact>>;
    /// Returns the release of zctor with which a node has joined, if it has recorded that.
    fn release_of(&self, node: NodeId) -> Answer<Option<String>>;
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct NodeKey {
    pub(crate) public_key: Vec<u8>,
    /// For other machines, with ports. The best comes first.
    pub(crate) addresses: Vec<String>,
    /// The port on loopback.
    pub(crate) port: u16,
    /// True if the node is also in a cluster of the program, whose address its [`Contact`] has.
    pub(crate) is_bridge: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct KeyedContact {
    pub(crate) contact: Contact,
    /// None for a node that uses only a cluster of the program, or that has lost its row.
    pub(crate) key: Option<NodeKey>,
}
