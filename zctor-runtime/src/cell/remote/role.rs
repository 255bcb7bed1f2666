//! [`Role`]: what a cell is used for, if it is no plain actor. Only `extend` makes such cells.

use std::any::Any;
use std::sync::{Arc, Mutex};
use std::time::SystemTime;

use crate::cell::Core;
use crate::cell::remote::hosted::Hosted;
use crate::cell::remote::route::Proxy;
use crate::util::lock::lock;

pub enum Role {
    /// The cell has no task, and passes its messages to a route.
    Proxy(Proxy),
    /// The cell has no task, and is the context of handlers that a replica calls.
    Applied(EntryValues),
    /// The actor gets its messages from a relay.
    Hosted(Hosted),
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

    /// Sets the role of a new cell, before any other thread has the cell.
    pub fn set_role(&self, role: Role) {
        let _ = self.rare().role.set(Box::new(role));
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
