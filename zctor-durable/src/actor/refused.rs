//! [`Refused`]: the stored messages that wait for a newer release, because of a kept field.
//!
//! Only the new state shows such a refusal, so the handler has run by then. It runs again only for another state or
//! in another process, because its side effects would otherwise be repeated until that release returns.

use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::Mutex;

use zctor::extend::guard::lock;

use crate::backend::records::StateRow;
use crate::base::ids::MessageId;

/// For each kind. A cancelled timer stays until newer messages replace it.
const MAX_MESSAGES: usize = 100_000;

/// Has the digest of the state for which each message was refused.
#[derive(Default)]
pub(super) struct Refused(Mutex<BTreeMap<MessageId, u64>>);

impl Refused {
    pub(super) fn insert(&self, message: MessageId, state: Option<&StateRow>) {
        let digest = digest(state);
        let mut all = lock(&self.0);
        all.insert(message, digest);
        if all.len() > MAX_MESSAGES {
            all.pop_first();
        }
    }

    /// Forgets the message, and returns true if it was refused for this very state.
    pub(super) fn remove(&self, message: MessageId, state: Option<&StateRow>) -> bool {
        let earlier = lock(&self.0).remove(&message);
        earlier.is_some_and(|it| it == digest(state))
    }
}

fn digest(state: Option<&StateRow>) -> u64 {
    let mut hasher = DefaultHasher::new();
    state.map(|row| &row.json).hash(&mut hasher);
    hasher.finish()
}
