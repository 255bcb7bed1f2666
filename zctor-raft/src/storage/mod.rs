//! The durable data of a replica: its identity, vote, log and snapshot.
//!
//! `internals/replicas.md` describes the files. From the lowest layer: `volume/` has
//! files in a directory, in memory or on a simulated disk. `records` has the stored types.
//! `backlog`, `mark`, `identity`, `journal`, `database`, `snapshot` and `backup` each handle one
//! file, and block. `log` is the view in memory, `writer` commits its changes in groups and frees
//! space by the rules of `reclaim`, and `store` is the interface for the replica. `renewal`
//! precedes a restart after a failure.

mod announcements;
mod backlog;
mod backup;
mod blocking;
mod damage;
mod database;
mod error;
mod identity;
#[cfg(feature = "test")]
mod inspect;
mod journal;
mod location;
mod log;
mod mark;
mod raft_log;
mod reclaim;
pub(crate) mod records;
mod renewal;
mod snapshot;
mod store;
#[cfg(test)]
pub(crate) mod tests;
mod volume;
mod writer;

pub(crate) use announcements::Announcements;
pub use error::StorageError;
pub use location::Storage;
pub(crate) use renewal::renew;
pub(crate) use snapshot::{SnapshotWriter, StoredSnapshot};
pub(crate) use store::Store;
