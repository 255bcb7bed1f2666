//! The seam for other kinds of actors, which `layers/extend/` implements.
//!
//! A message to an open mailbox never comes here. One that a closed mailbox has refused starts its actor if that is
//! [`OnDemand`](on_demand::OnDemand), and goes elsewhere if the cell is a [`Remote`]. An actor that is [`Relayed`] gets
//! its messages from elsewhere, and reports the result of each.

pub(crate) mod calls;
mod exit_report;
pub(crate) mod on_demand;
pub(crate) mod relayed;
pub(crate) mod remote;

use std::any::Any;
use std::sync::{Arc, Mutex};
use std::time::SystemTime;

use crate::cell::Core;
use crate::cell::route::relayed::Relayed;
use crate::cell::route::remote::Remote;
use crate::util::lock::lock;

/// The use of a cell that is neither a plain actor nor one that starts on demand.
pub enum Role {
    /// The cell has no task, and passes its messages to a route.
    Proxy(Box<dyn Remote>),
    /// The cell has no task, and is the context of handlers that a replica calls.
    Applied(EntryValues),
    /// The actor gets its messages from a relay.
    Hosted(Box<dyn Relayed>),
    /// The cell has no task, and is the context of a handler that a test calls.
    Called(Arc<DirectCall>),
}

/// The values that a test gives to a handler that it calls directly, and the effects which a kind of
/// actor has recorded in that handler.
#[derive(Debug, Default)]
pub struct DirectCall {
    /// The values of `Direct::handle_with`.
    pub given: Vec<Arc<dyn Any + Send + Sync>>,
    /// The effects, in order.
    pub records: Mutex<Vec<Box<dyn Any + Send>>>,
}

impl Core {
    #[inline]
    pub fn role(&self) -> Option<&Role> {
        Some(self.rare.get()?.role.get()?)
    }

    /// Returns false if the cell has a role already.
    pub fn set_role(&self, role: Role) -> bool {
        self.rare().role.set(Box::new(role)).is_ok()
    }
}

/// The time and the state of the random numbers for the message that a replica applies.
pub struct EntryValues(pub Mutex<(SystemTime, u64)>);

impl EntryValues {
    /// Returns None for an actor that was spawned locally.
    pub fn of(core: &Core) -> Option<&EntryValues> {
        match core.role()? {
            Role::Applied(values) => Some(values),
            _ => None,
        }
    }

    pub(crate) fn time(&self) -> SystemTime {
        lock(&self.0).0
    }

    /// Returns the next number of SplitMix64. Stored logs depend on it, so it must never change.
    pub(crate) fn random(&self) -> u64 {
        let (_, state) = &mut *lock(&self.0);
        *state = state.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (*state ^ (*state >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        mixed ^ (mixed >> 31)
    }
}
