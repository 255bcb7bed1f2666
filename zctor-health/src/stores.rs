//! Connects the inspector's pages of keys and dead letters with `zctor-durable`, so that neither crate
//! depends on the other. This is not a public API. `internals/inspector-api.md` has the JSON of the answers.

use std::pin::Pin;
use std::sync::{Arc, Mutex, PoisonError, Weak};

use zctor::System;

/// A request of the inspector. States and messages are left out of an answer unless `with_data` is true.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Request {
    /// Reads what is stored for one key.
    Key {
        kind: String,
        key: String,
        with_data: bool,
    },
    /// Groups the dead letters by their causes.
    Causes { with_data: bool },
    /// Retries the message with this ID now.
    Retry(String),
    /// Discards the message with this ID.
    Discard(String),
    /// Retries all dead letters of the cause with this ID.
    RetryCause(String),
    /// Ends the report of lost commits on this node, because someone has seen it.
    AcknowledgeLoss,
}

/// The reason why a request has no answer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Refusal {
    /// The request is wrong, so a retry would not help.
    Invalid(String),
    /// The database or the key's node has failed.
    Unavailable(String),
}

/// The JSON of an answer. Any thread may poll it.
pub type Answer = Pin<Box<dyn Future<Output = Result<String, Refusal>> + Send>>;

/// A durable store.
pub trait Store: Send + Sync {
    /// Returns the names of the enums that are known to have keys, without a read of the database.
    fn kinds(&self) -> Vec<String>;

    /// Answers a request. The store logs each change.
    fn answer(&self, request: Request) -> Answer;

    /// Returns true if the store belongs to this system.
    fn belongs_to(&self, system: &System) -> bool;
}

static STORES: Mutex<Vec<Weak<dyn Store>>> = Mutex::new(Vec::new());

/// Lists a store until it is dropped.
pub fn register(store: &Arc<dyn Store>) {
    let mut stores = STORES.lock().unwrap_or_else(PoisonError::into_inner);
    stores.retain(|store| store.strong_count() > 0);
    stores.push(Arc::downgrade(store));
}

/// Returns the open stores of a system, in the order in which they were opened.
#[must_use]
pub fn of(system: &System) -> Vec<Arc<dyn Store>> {
    let stores = STORES
        .lock()
        .unwrap_or_else(PoisonError::into_inner)
        .clone();
    let open = stores.iter().filter_map(Weak::upgrade);
    open.filter(|store| store.belongs_to(system)).collect()
}
