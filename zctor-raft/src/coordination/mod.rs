//! Leases, singletons and unique names, on a replicated actor. Begin with [`Coordinator`].
//!
//! The guarantees and a whole program are in [the manual](crate::guide::coordination).

// `table.rs` is the replicated actor, in which nothing expires by itself. A holder counts its time
// in `lease.rs`, and the leader a longer one in `expiry.rs`. `names.rs` and `singleton.rs` tie an
// actor to a lease. Of this crate, the folder uses only the public API and `Pending::new`.

mod coordinator;
mod error;
mod expiry;
mod lease;
mod names;
mod pending;
mod singleton;
mod table;
#[cfg(test)]
mod tests;

pub use coordinator::{Coordinator, Holder};
pub use error::LeaseError;
pub use lease::Lease;
pub use pending::Pending;
pub use singleton::Singleton;
pub use table::Leases;
