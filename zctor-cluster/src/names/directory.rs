//! [`Directory`]: the names, groups and kinds of this node, and the names of the others.
//!
//! Its lock is taken before that of a session, so each node gets the changes in their order.

use std::collections::{BTreeMap, BTreeSet};
use std::pin::Pin;
use std::sync::{Arc, Mutex, Weak};
use std::task::Waker;

use zctor::System;
use zctor::extend::guard::{dispose, lock, plain};

use crate::actors::peer::wake_all;
use crate::actors::record::{MAX_ENTRIES, MAX_HANDLES, MAX_NAME, Record};
use crate::actors::tables::{Host, Lent, Limits, Offer, Peer};
use crate::error::ClusterError;

/// The future that calls the user's function, and waits for the start of the actor.
pub(super) type Start = Pin<Box<dyn Future<Output = Result<Lent, String>> + Send>>;

/// Decodes an argument.
pub(crate) type Factory = Arc<dyn Fn(Arc<Host>, &[u8], Vec<Offer>) -> Start + Send + Sync>;

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Title {
    pub(crate) is_group: bool,
    pub(crate) name: String,
}

impl Title {
    pub(crate) fn name(name: &str) -> Title {
        Title {
            is_group: false,
            name: name.to_owned(),
        }
    }

    pub(crate) fn group(name: &str) -> Title {
        Title {
            is_group: true,
            name: name.to_owned(),
        }
    }
}

pub(crate) struct Directory {
    pub(crate) host: Arc<Host>,
    pub(super) lists: Mutex<Lists>,
}

#[derive(Default)]
pub(crate) struct Lists {
    pub(super) own: BTreeMap<Title, BTreeMap<u64, Lent>>,
    titles: BTreeMap<u64, BTreeSet<Title>>,
    /// The names of each other node.
    pub(super) theirs: BTreeMap<String, BTreeSet<String>>,
    pub(super) kinds: BTreeMap<String, Factory>,
    /// Futures that wait for an actor or a node of a name. The drop of a sender wakes its future.
    waiters: BTreeMap<(String, u64), oneshot::Sender<()>>,
    next_waiter: u64,
    is_closed: bool,
}

/// The work that a change leaves for after the lock.
#[derive(Default)]
pub(super) struct Later {
    pub(super) drivers: Vec<Waker>,
    waiters: Vec<oneshot::Sender<()>>,
    handles: Vec<Lent>,
}

pub(crate) fn check_name(name: &str) -> Result<(), ClusterError> {
    match (1..=MAX_NAME).contains(&name.len()) {
        true => Ok(()),
        false => Err(ClusterError::InvalidName { name: plain(name) }),
    }
}

impl Lists {
    /// Returns the nodes that have `name`, the lowest first.
    pub(super) fn owners(&self, here: &str, name: &str) -> Vec<String> {
        let theirs = self.theirs.iter().filter(|(_, names)| names.contains(name));
        let mut nodes: Vec<_> = theirs.map(|(node, _)| node.clone()).collect();
        nodes.extend(
            self.alive(&Title::name(name))
                .next()
                .map(|_| here.to_owned()),
        );
        nodes.sort();
        nodes
    }

    /// Skips actors whose end others can see, and the directory is about to learn.
    pub(super) fn alive(&self, title: &Title) -> impl Iterator<Item = &Lent> + use<'_> {
        let all = self.own.get(title).into_iter().flat_map(BTreeMap::values);
        all.filter(|lent| !lent.export.actor.has_ended())
    }

    pub(super) fn wake(&mut self, name: &str, later: &mut Later) {
        let range = (name.to_owned(), 0)..=(name.to_owned(), u64::MAX);
        let waiters = self.waiters.extract_if(range, |_, _| true);
        later.waiters.extend(waiters.map(|(_, waiter)| waiter));
    }
}

impl Directory {
    pub(crate) fn new(system: &System, node: &str, limits: Limits) -> Arc<Directory> {
        Arc::new_cyclic(|directory: &Weak<Directory>| {
            let directory = directory.clone();
            let at_end = move |actor| {
                if let Some(directory) = directory.upgrade() {
                    directory.remove_actor(actor);
                }
            };
            Directory {
                host: Host::new(system, node, limits, at_end),
                lists: Mutex::default(),
            }
        })
    }

    pub(super) fn change<R>(&self, change: impl FnOnce(&mut Lists, &mut Later) -> R) -> R {
        let mut later = Later::default();
        let result = change(&mut lock(&self.lists), &mut later);
        wake_all(later.drivers);
        later.waiters.into_iter().for_each(dispose);
        drop(later.handles);
        result
    }

    pub(super) fn check_open(&self, lists: &Lists) -> Result<(), ClusterError> {
        match lists.is_closed {
            true => Err(self.closed()),
            false => Ok(()),
        }
    }

    pub(crate) fn closed(&self) -> ClusterError {
        let node = self.host.name.clone();
        ClusterError::Closed { node }
    }

    pub(crate) fn add(&self, title: &Title, lent: &Lent) -> Result<(), ClusterError> {
        let (name, actor) = (title.name.clone(), lent.export.key.actor);
        self.change(|lists, later| {
            self.check_open(lists)?;
            let members = lists.own.get(title);
            // An actor that ends after this check is removed under the lock.
            if members.is_some_and(|it| it.contains_key(&actor)) || lent.export.actor.has_ended() {
                return Ok(());
            }
            if members.map_or(lists.own.len() >= MAX_ENTRIES, |it| it.len() >= MAX_HANDLES) {
                let node = self.host.name.clone();
                return Err(ClusterError::TooMany { name, node });
            }
            if !title.is_group {
                if let Some(node) = lists.owners(&self.host.name, &name).into_iter().next() {
                    return Err(ClusterError::NameTaken { name, node });
                }
                self.announce(&name, true, later);
                lists.wake(&name, later);
            }
            lists
                .own
                .entry(title.clone())
                .or_default()
                .insert(actor, lent.clone());
            lists.titles.entry(actor).or_default().insert(title.clone());
            Ok(())
        })
    }

    /// Removes one actor from a title, or all. Returns false if there was none.
    pub(crate) fn remove(&self, title: &Title, actor: Option<u64>) -> bool {
        self.change(|lists, later| {
            let Some(members) = lists.own.get_mut(title) else {
                return false;
            };
            let actors = actor.unwrap_or(0)..=actor.unwrap_or(u64::MAX);
            for (actor, lent) in members.extract_if(actors, |_, _| true) {
                later.handles.push(lent);
                if let Some(titles) = lists.titles.get_mut(&actor) {
                    titles.remove(title);
                }
            }
            if members.is_empty() {
                lists.own.remove(title);
                if !title.is_group {
                    self.announce(&title.name, false, later);
                }
            }
            !later.handles.is_empty()
        })
    }

    fn remove_actor(&self, actor: u64) {
        let titles = lock(&self.lists).titles.remove(&actor);
        for title in titles.unwrap_or_default() {
            self.remove(&title, Some(actor));
        }
    }

    fn announce(&self, name: &str, present: bool, later: &mut Later) {
        for peer in lock(&self.host.peers).values() {
            later
                .drivers
                .extend(peer.push_locked(&Record::Named { name, present }));
        }
    }

    /// Waits until `look` finds something. It is called when an actor or a node of `name` comes.
    pub(super) async fn until<T>(
        &self,
        name: &str,
        look: impl Fn(&Lists) -> Option<T>,
    ) -> Result<T, ClusterError> {
        loop {
            let (sender, changed) = oneshot::async_channel();
            let _waiter = {
                let mut lists = lock(&self.lists);
                self.check_open(&lists)?;
                if let Some(found) = look(&lists) {
                    return Ok(found);
                }
                lists.next_waiter += 1;
                let key = (name.to_owned(), lists.next_waiter);
                lists.waiters.insert(key.clone(), sender);
                Waiter(self, key)
            };
            let _ = changed.await;
        }
    }

    pub(crate) async fn wait_for_node(&self, name: &str) -> Result<Arc<Peer>, ClusterError> {
        self.until(name, |_| self.host.peer(name)).await
    }

    /// Releases all actors and factories, and fails all waits.
    pub(crate) fn close(&self) {
        let closed = Lists {
            is_closed: true,
            ..Lists::default()
        };
        let lists = std::mem::replace(&mut *lock(&self.lists), closed);
        lists.kinds.into_values().for_each(dispose);
        lists.waiters.into_values().for_each(dispose);
        drop(lists.own);
        self.host.exports.clear();
    }
}

/// Removes the entry of a future that is dropped while it waits.
struct Waiter<'a>(&'a Directory, (String, u64));

impl Drop for Waiter<'_> {
    fn drop(&mut self) {
        let sender = lock(&self.0.lists).waiters.remove(&self.1);
        dispose(sender);
    }
}
