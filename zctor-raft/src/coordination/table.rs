//! The replicated table of leases.
//!
//! Logs and snapshots hold these commands and this state, so their names and effects must never
//! change. `tests.rs` pins both. A new effect needs a new variant.

use std::collections::BTreeMap;
use std::ops::Bound;
use std::time::UNIX_EPOCH;

use serde::{Deserialize, Serialize};
use zctor::prelude::*;

pub(super) const MAX_LEASES: usize = 10_000;
/// The number of leases in a reply to `List`. With the longest names they have under 24 KiB.
pub(super) const PAGE: usize = 32;
/// The most that the time of day raises a token to, which leaves room to count on in an `i64`.
const MAX_TIME: u128 = 1 << 62;

/// The protocol of a [`Coordinator`](super::Coordinator)'s group, as in `Replica<Leases>`.
///
/// Its messages are private to zctor: sending them voids the guarantees of leases.
#[actor(replicated)]
pub enum Leases {
    /// Takes a free name.
    #[reply(Grant)]
    Acquire {
        /// The name of the lease.
        name: String,
        /// The node of the holder.
        node: String,
        /// A random id, by which a caller that has missed the reply can release the lease.
        claim: u64,
        /// The duration in milliseconds.
        millis: u64,
    },
    /// Counts a renewal. Returns false if the lease has ended.
    #[reply(bool)]
    Renew {
        /// The name of the lease.
        name: String,
        /// Its token.
        token: u64,
    },
    /// Ends a lease for its holder.
    #[reply(bool)]
    Release {
        /// The name of the lease.
        name: String,
        /// The id from `Acquire`.
        claim: u64,
    },
    /// Ends a lease, unless it was renewed since the sender has seen it.
    #[reply(bool)]
    Expire {
        /// The name of the lease.
        name: String,
        /// Its token.
        token: u64,
        /// The count that the sender has seen.
        renewals: u64,
    },
    /// Returns a lease.
    #[query]
    #[reply(Option<Record>)]
    Find {
        /// The name of the lease.
        name: String,
    },
    /// Returns a page of leases, ordered by name.
    #[query(stale)]
    #[reply(Vec<(String, Record)>)]
    List {
        /// The last name of the previous page.
        after: String,
    },
}

#[derive(Debug, PartialEq, Serialize, Deserialize)]
pub enum Grant {
    Token(u64),
    Held(Record),
    Full,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Record {
    pub(super) node: String,
    pub(super) claim: u64,
    pub(super) millis: u64,
    pub(super) token: u64,
    pub(super) renewals: u64,
}

#[derive(Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Table {
    pub(super) last_token: u64,
    pub(super) leases: BTreeMap<String, Record>,
}

impl Table {
    fn remove_if(&mut self, name: &str, matches: impl FnOnce(&Record) -> bool) -> bool {
        self.leases.get(name).is_some_and(matches) && self.leases.remove(name).is_some()
    }
}

#[handlers]
impl LeasesActor for Table {
    fn acquire(
        &mut self,
        name: String,
        node: String,
        claim: u64,
        millis: u64,
        ctx: &mut Context<Leases>,
    ) -> Grant {
        if let Some(record) = self.leases.get(&name) {
            return Grant::Held(record.clone());
        }
        if self.leases.len() >= MAX_LEASES {
            return Grant::Full;
        }
        // The count alone would go back when a backup is restored.
        let time = ctx.time().duration_since(UNIX_EPOCH).unwrap_or_default();
        let token = (self.last_token + 1).max(time.as_micros().min(MAX_TIME) as u64);
        self.last_token = token;
        let record = Record {
            node,
            claim,
            millis,
            token,
            renewals: 0,
        };
        self.leases.insert(name, record);
        Grant::Token(token)
    }

    fn renew(&mut self, name: String, token: u64) -> bool {
        let record = self.leases.get_mut(&name).filter(|it| it.token == token);
        record.map(|it| it.renewals += 1).is_some()
    }

    fn release(&mut self, name: String, claim: u64) -> bool {
        self.remove_if(&name, |it| it.claim == claim)
    }

    fn expire(&mut self, name: String, token: u64, renewals: u64) -> bool {
        self.remove_if(&name, |it| (it.token, it.renewals) == (token, renewals))
    }

    fn find(&self, name: String) -> Option<Record> {
        self.leases.get(&name).cloned()
    }

    fn list(&self, after: String) -> Vec<(String, Record)> {
        let rest = self
            .leases
            .range((Bound::Excluded(after), Bound::Unbounded));
        rest.take(PAGE)
            .map(|(name, it)| (name.clone(), it.clone()))
            .collect()
    }
}
