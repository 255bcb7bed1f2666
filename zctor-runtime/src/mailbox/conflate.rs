//! Messages with `#[latest]`, which replace a queued message with the same key.
//!
//! Each such message in the mailbox has an entry here, by its key. A newer message with that key
//! does not go to the mailbox: the entry stores it, and the actor handles it in place of the queued
//! one. Each thread that takes a message with `#[latest]` out of the mailbox also removes the
//! entry.
//!
//! The entry is added, and its message queued, under one lock. So if there is an entry, there is a
//! queued message whose turn will come.

use std::collections::HashMap;
use std::collections::hash_map::Entry;
use std::convert::Infallible;
use std::hash::Hash;
use std::sync::Mutex;

use crate::util::catch_panic;
use crate::util::lock::lock;
use crate::util::shrink::is_large;

/// The key type of a protocol without such messages.
#[doc(hidden)]
pub type NoLatest = Infallible;

/// The entries of an actor: by key, the newer message, if there is one.
#[allow(missing_debug_implementations)]
pub struct Latest<K, M>(Mutex<HashMap<K, Option<M>>>);

/// The result of [`Latest::put`].
#[allow(missing_debug_implementations)]
pub enum Put<M, Q, E> {
    /// The message replaces the queued one. With the message that did so before, if any.
    Replaced(Option<M>),
    Queued(Q),
    Refused(E),
}

impl<K: Eq + Hash, M> Latest<K, M> {
    pub(crate) fn new() -> Latest<K, M> {
        Latest(Mutex::new(HashMap::new()))
    }

    /// Replaces the queued message with this key, or calls `queue` if there is none.
    pub fn put<Q, E>(
        &self,
        key: K,
        message: M,
        queue: impl FnOnce(M) -> Result<Q, E>,
    ) -> Put<M, Q, E> {
        self.put_with(key, message, |_| {}, queue)
    }

    /// Like [`put`](Latest::put), and calls `replaces` with a message that replaces another.
    pub(crate) fn put_with<Q, E>(
        &self,
        key: K,
        mut message: M,
        replaces: impl FnOnce(&mut M),
        queue: impl FnOnce(M) -> Result<Q, E>,
    ) -> Put<M, Q, E> {
        match lock(&self.0).entry(key) {
            Entry::Occupied(mut entry) => {
                replaces(&mut message);
                Put::Replaced(entry.get_mut().replace(message))
            }
            Entry::Vacant(entry) => match queue(message) {
                Ok(queued) => {
                    entry.insert(None);
                    Put::Queued(queued)
                }
                Err(refused) => Put::Refused(refused),
            },
        }
    }

    /// Adds the entry of a message that is queued again. Returns false if a newer one with its key is queued.
    pub fn put_back(&self, key: K) -> bool {
        match lock(&self.0).entry(key) {
            Entry::Occupied(_) => false,
            Entry::Vacant(entry) => entry.insert(None).is_none(),
        }
    }

    /// Returns the message that has replaced `queued`, which leaves its queue, or else `queued`.
    pub(crate) fn newest(&self, queued: M, key: impl FnOnce(&M) -> Option<K>) -> M {
        // The key is the user's code. If it panics, the queued message stays.
        match catch_panic::catch(|| self.take(&key(&queued)?)).flatten() {
            None => queued,
            Some(newer) => {
                // It was counted when it was replaced.
                catch_panic::dispose(queued);
                newer
            }
        }
    }

    /// Removes the entry of a message that leaves the mailbox, and returns the newer message.
    pub(crate) fn take(&self, key: &K) -> Option<M> {
        let mut entries = lock(&self.0);
        let newer = entries.remove(key).flatten();
        if entries.is_empty() && is_large::<(K, Option<M>)>(entries.capacity()) {
            // This frees the memory after a burst of many keys.
            entries.shrink_to(0);
        }
        newer
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn newer_message_replaces_the_queued_one() {
        let latest = Latest::<u8, &str>::new();
        let mut queue = Vec::new();
        let mut put = |key, message| {
            latest.put(key, message, |message| {
                queue.push(message);
                Ok::<(), ()>(())
            })
        };
        assert!(matches!(put(1, "a"), Put::Queued(())));
        assert!(matches!(put(2, "b"), Put::Queued(())));
        assert!(matches!(put(1, "c"), Put::Replaced(None)));
        assert!(matches!(put(1, "d"), Put::Replaced(Some("c"))));
        assert_eq!(queue, ["a", "b"]);
        assert_eq!(latest.take(&1), Some("d"));
        assert_eq!(latest.take(&2), None);
        assert_eq!(latest.take(&2), None, "there is no entry");
    }

    #[test]
    fn refused_message_leaves_no_entry() {
        let latest = Latest::<u8, &str>::new();
        let refused = latest.put(1, "a", Err::<(), _>);
        assert!(matches!(refused, Put::Refused("a")));
        let put = latest.put(1, "b", |_| Ok::<(), ()>(()));
        assert!(matches!(put, Put::Queued(())));
    }
}
