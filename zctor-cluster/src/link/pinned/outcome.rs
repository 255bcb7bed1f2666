//! The result of a dial.

use std::{fmt, io};

use zctor::extend::guard::plain;

use super::verifier::OTHER_KEY;

/// The result of dialing all addresses of a peer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Dial {
    /// The peer has accepted the connection.
    Accepted {
        /// The address at which the peer has answered.
        address: String,
    },
    /// The peer has proven its key, has read the keys again, and has refused this node's key.
    Refused {
        /// The address at which the peer has answered.
        address: String,
    },
    /// The peer has proven its key, but has not finished reading the keys.
    Undecided {
        /// The address at which the peer has answered.
        address: String,
    },
    /// The peer has answered at none of these addresses.
    Failed(Vec<(String, Failure)>),
}

/// The reason why a peer was not reached at one address.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Failure {
    /// The connection or its handshake got no answer.
    Silent,
    /// A node with another key has answered.
    OtherKey,
    /// The lookup, the connection or the handshake has failed.
    Error(String),
}

impl Failure {
    pub(super) fn of(error: &io::Error) -> Self {
        match error.get_ref().and_then(|it| it.downcast_ref()) == Some(&OTHER_KEY) {
            true => Self::OtherKey,
            false => Self::Error(plain(error)),
        }
    }
}

impl fmt::Display for Dial {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (address, verdict) = match self {
            Self::Accepted { address } => (address, "accepted the connection"),
            Self::Refused { address } => (address, "proved its key, but refused this node's key"),
            Self::Undecided { address } => (address, "has not yet looked up this node's key"),
            Self::Failed(all) if all.is_empty() => return f.write_str("it has no known address"),
            Self::Failed(all) => {
                let each = all.iter().map(|(at, why)| format!("{}: {why}", plain(at)));
                return f.write_str(&each.collect::<Vec<_>>().join("; "));
            }
        };
        write!(f, "{} {verdict}", plain(address))
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Silent => "no answer",
            Self::OtherKey => "another node answers there",
            Self::Error(error) => error,
        })
    }
}
