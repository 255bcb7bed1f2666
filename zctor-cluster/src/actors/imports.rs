//! Handles that arrive, and their proxies.
//!
//! A node that passes a remote handle on lends its own proxy, and names the origin. The receiver
//! claims the actor there, and gives the proxy back when that is confirmed, so the actor is held
//! all the time. A receiver without a session with the origin keeps the proxy, and its messages
//! take the way through the middle node. While it has such a handle, all further ones of that actor
//! are clones of it, unless that node is leaving: messages on a second way could overtake.

use std::any::TypeId;
use std::collections::BTreeSet;
use std::fmt;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, Mutex};

use zctor::Handle;
use zctor::extend::guard::{lock, plain};
use zctor::extend::remote::{Actor, waiting_proxy};
use zctor_codec::{Remote, Schema, tags};

use crate::actors::record::{Exited, Key, MAX_ENTRIES, Order, Origin, Record};
use crate::actors::route::RemoteActor;
use crate::actors::tables::{Answer, Import, Loan, Offer, Peer, Tables, TheirSchema};

/// The fewest new imports between two sweeps.
const MIN_SWEEP: usize = 256;

/// Reason why an offer gives no handle of a type.
pub(crate) enum Unfit {
    /// The actor has this other protocol.
    Protocol(String),
    /// The two nodes differ in this way about the protocol.
    Mismatch(String),
    TooMany,
}

impl fmt::Display for Unfit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Unfit::Protocol(found) => write!(f, "its actor is a `{found}`"),
            Unfit::Mismatch(difference) => f.write_str(difference),
            Unfit::TooMany => write!(f, "{MAX_ENTRIES} actors of its node are known already"),
        }
    }
}

impl TheirSchema {
    pub(super) fn new(schema: Schema) -> Arc<TheirSchema> {
        let fitting = Mutex::default();
        Arc::new(TheirSchema { schema, fitting })
    }

    fn check<P: Remote>(&self) -> Result<(), Unfit> {
        if lock(&self.fitting).contains(&TypeId::of::<P>()) {
            return Ok(());
        }
        let ours = P::schema();
        if ours.name() != self.schema.name() {
            return Err(Unfit::Protocol(plain(self.schema.name())));
        }
        let checked = ours.check(&self.schema);
        checked.map_err(|mismatch| Unfit::Mismatch(mismatch.to_string()))?;
        lock(&self.fitting).push(TypeId::of::<P>());
        Ok(())
    }
}

impl Offer {
    /// Returns the handle. It must be called before the next record is read, which may be the end
    /// of the actor.
    pub(crate) fn accept<P: Remote>(&mut self) -> Result<Handle<P>, Unfit> {
        let loan = match self {
            Offer::Here(actor) => return typed(actor),
            Offer::There(loan) => loan,
        };
        loan.schema.check::<P>()?;
        let known = loan.at_home().or_else(|| loan.held_indirectly());
        let handle = match known.or_else(|| loan.claim()) {
            Some(handle) => handle,
            None => loan.keep().ok_or(Unfit::TooMany)?,
        };
        *self = Offer::Here(Actor::of(&handle).hold());
        Ok(handle)
    }
}

pub(crate) fn typed<P: Remote>(actor: &Actor) -> Result<Handle<P>, Unfit> {
    let other = || Unfit::Protocol(actor.label().protocol().to_owned());
    actor.handle().ok_or_else(other)
}

impl Loan {
    /// Returns the real handle of an actor of this node.
    fn at_home<P: Remote>(&self) -> Option<Handle<P>> {
        let host = &self.peer.host;
        let origin = self.origin.as_ref().filter(|it| it.node == host.name)?;
        host.exports.redeem(origin.key).ok()?.export.actor.handle()
    }

    /// Returns a handle of the same actor that leads through a middle node, and is in use.
    fn held_indirectly<P: Remote>(&self) -> Option<Handle<P>> {
        let host = &self.peer.host;
        if !host.has_indirect.load(Relaxed) {
            return None;
        }
        let key = self.origin.as_ref().map_or(self.key, |origin| origin.key);
        host.peers().iter().find_map(|middle| {
            middle.with(|tables| {
                if tables.is_closing {
                    return None;
                }
                let imports = tables.imports.get(tables.indirect.get(&key)?)?;
                let mut held = imports.iter().filter(|import| import.count > 0);
                held.find_map(|import| import.actor.handle())
            })?
        })
    }

    /// Returns a handle that leads straight to the actor of a third node.
    fn claim<P: Remote>(&mut self) -> Option<Handle<P>> {
        let origin = self.origin.as_ref()?;
        let (owner, key) = (self.peer.host.peer(&origin.node)?, origin.key);
        if owner.node.instance() != origin.instance {
            return None;
        }
        let (lender, actor) = (Arc::clone(&self.peer), self.key.actor);
        let give_back = move |_: Answer<'_>| lender.push(&Record::Release { actor, count: 1 });
        let handle = owner.with(|tables| {
            let handle = tables.import(&owner, key, self, None)?;
            let request = tables
                .outbox
                .request(|request| Record::Claim { request, key }, &[]);
            tables.requests.insert(request, Box::new(give_back));
            Some(handle)
        })??;
        self.is_counted = true;
        Some(handle)
    }

    /// Returns a handle that leads to the node that has sent it.
    fn keep<P: Remote>(&mut self) -> Option<Handle<P>> {
        let (peer, origin) = (&self.peer, self.origin.as_ref());
        if origin.is_some() {
            peer.host.has_indirect.store(true, Relaxed);
        }
        let handle = peer.with(|tables| tables.import(peer, self.key, self, origin))??;
        self.is_counted = true;
        Some(handle)
    }
}

impl Drop for Loan {
    fn drop(&mut self) {
        if !self.is_counted {
            let actor = self.key.actor;
            self.peer.push(&Record::Release { actor, count: 1 });
        }
    }
}

impl Tables {
    /// Counts the arrival of a handle. None for a false key, and if the table is full.
    fn import<P: Remote>(
        &mut self,
        peer: &Arc<Peer>,
        key: Key,
        loan: &Loan,
        origin: Option<&Origin>,
    ) -> Option<Handle<P>> {
        if !self.imports.contains_key(&key.actor) {
            match self.until_sweep {
                0 => self.sweep(),
                _ => self.until_sweep -= 1,
            }
            if self.imports.len() >= MAX_ENTRIES {
                return None;
            }
        }
        let (imports, protocol) = (
            self.imports.entry(key.actor).or_default(),
            TypeId::of::<P>(),
        );
        if imports.iter().any(|import| import.key != key) {
            return None;
        }
        if let Some(origin) = origin.filter(|_| imports.is_empty()) {
            self.indirect.insert(origin.key, key.actor);
        }
        if let Some(import) = imports.iter_mut().find(|it| it.protocol == protocol) {
            import.count += 1;
            return import.actor.handle();
        }
        let route = |proxy| RemoteActor::route::<P>(peer, key, origin, proxy);
        let handle = waiting_proxy(&peer.host.system, &loan.name, loan.capacity, route);
        imports.reserve_exact(1);
        imports.push(Import {
            actor: Actor::of(&handle),
            incarnation: 1,
            protocol,
            tags: tags::<P>(),
            key,
            count: 1,
        });
        Some(handle)
    }

    /// Removes the proxies that nothing refers to. They have no value of users.
    fn sweep(&mut self) {
        let linked: BTreeSet<u64> = self.links.keys().map(|(_, theirs)| *theirs).collect();
        let is_unused = |import: &Import| import.count == 0 && import.actor.is_unused();
        self.imports.retain(|&actor, imports| {
            let is_used = linked.contains(&actor) || !imports.iter().all(is_unused);
            if !is_used {
                self.outbox.push(&Record::Forget { actor }, &[]);
            }
            is_used
        });
        self.indirect
            .retain(|_, actor| self.imports.contains_key(actor));
        let (cost, room) = (
            self.imports.len() + self.links.len(),
            MAX_ENTRIES - self.imports.len(),
        );
        self.until_sweep = cost.min(room).max(MIN_SWEEP);
    }

    /// Gives the handles of an actor back, unless one has arrived since the last was dropped.
    pub(super) fn release(&mut self, actor: u64) {
        for import in self.imports.get_mut(&actor).into_iter().flatten() {
            if import.count > 0 && !import.actor.is_held() {
                let count = std::mem::take(&mut import.count);
                self.outbox.push(&Record::Release { actor, count }, &[]);
            }
        }
    }

    pub(super) fn proxy(&self, actor: u64) -> Option<Actor> {
        Some(self.imports.get(&actor)?.first()?.actor.clone())
    }
}

impl Peer {
    /// Passes the end of an incarnation on to the proxies of the actor.
    pub(super) fn exited(&self, actor: u64, exit: &Exited, for_good: bool) {
        let mut proxys = Vec::new();
        self.with(|tables| {
            for import in tables.imports.get_mut(&actor).into_iter().flatten() {
                import.incarnation = exit.incarnation.saturating_add(1);
                proxys.push(import.actor.clone());
            }
            if for_good {
                tables.imports.remove(&actor);
            } else {
                // A link that has crossed this report ends here, and must not stay there.
                let order = Order::Unlink { with: None };
                tables.outbox.push(&Record::Order { actor, order }, &[]);
            }
        });
        for proxy in proxys {
            proxy.exited(exit.incarnation, exit.report.clone(), for_good);
        }
    }
}
