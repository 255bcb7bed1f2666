//! The troubles, and the switch that turns one on.

use std::sync::{Arc, Mutex};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Trouble {
    Slow,
    Impatient,
    Hang,
    Errors,
    Breaker,
    Deadlock,
    Refusals,
    Panics,
    Restarts,
    DeadTree,
    LongPolls,
    MailLeak,
    ActorLeak,
    MemoryLeak,
    Licence,
}

/// Each trouble with its command and its description.
pub(crate) const TROUBLES: [(Trouble, &str, &str); 15] = [
    (
        Trouble::Slow,
        "slow",
        "the database is too slow for the timeout of its callers",
    ),
    (
        Trouble::Impatient,
        "impatient",
        "the database is slow, and clients give up first",
    ),
    (
        Trouble::Hang,
        "hang",
        "a query of the database never returns",
    ),
    (
        Trouble::Errors,
        "errors",
        "the database answers each query with an error",
    ),
    (
        Trouble::Breaker,
        "breaker",
        "payments fail, and their circuit breaker opens",
    ),
    (
        Trouble::Deadlock,
        "deadlock",
        "the cache and the database ask each other",
    ),
    (
        Trouble::Refusals,
        "refusals",
        "the cache has been stopped, and is not restarted",
    ),
    (Trouble::Panics, "panics", "each connection panics"),
    (
        Trouble::Restarts,
        "restarts",
        "the cache panics every two seconds",
    ),
    (
        Trouble::DeadTree,
        "dead-tree",
        "the cache panics until its supervisor gives up",
    ),
    (
        Trouble::LongPolls,
        "long-polls",
        "connections wait in a poll that is not declared",
    ),
    (
        Trouble::MailLeak,
        "mail-leak",
        "the journal gets a little more mail than it handles",
    ),
    (
        Trouble::ActorLeak,
        "actor-leak",
        "connections are not closed",
    ),
    (
        Trouble::MemoryLeak,
        "memory-leak",
        "uploads begin, and are never freed",
    ),
    (
        Trouble::Licence,
        "licence",
        "a check of the program's own warns",
    ),
];

/// The trouble that is on. Clones share it.
#[derive(Clone, Debug, Default)]
pub(crate) struct Switch(Arc<Mutex<Option<Trouble>>>);

impl Switch {
    pub(crate) fn set(&self, trouble: Option<Trouble>) {
        *self.0.lock().expect("no holder panics") = trouble;
    }

    pub(crate) fn get(&self) -> Option<Trouble> {
        *self.0.lock().expect("no holder panics")
    }

    pub(crate) fn is(&self, trouble: Trouble) -> bool {
        self.get() == Some(trouble)
    }
}
