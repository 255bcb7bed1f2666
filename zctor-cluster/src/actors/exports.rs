//! The actors of this node whose handles other nodes have.
//!
//! A node reaches an actor only through a [`Lease`] in its own session, so the number of an actor
//! opens nothing. A lease counts how often the handle was sent, and the other node gives back the
//! count that it has received: a handle that crosses the release keeps its actor alive. The lease
//! itself stays until the actor ends or the other node forgets it, since monitors and links need
//! no handle.

use std::any::TypeId;
use std::hash::BuildHasher;
use std::sync::{Arc, OnceLock, Weak};

use zctor::extend::guard::{lock, plain};
use zctor::extend::remote::{Actor, ExitOrigin, Inlet, Observer};
use zctor::{Exit, Handle};
use zctor_codec::Remote;

use crate::actors::outbox::Outbox;
use crate::actors::record::{Exited, Key, Record};
use crate::actors::route::RemoteActor;
use crate::actors::tables::{Export, Exports, Host, Lease, Lent, Peer, Tables};

/// The number of ends that are remembered, for claims that cross them.
const RECENT_ENDS: usize = 1024;

impl Lent {
    fn new(export: &Arc<Export>) -> Lent {
        Lent {
            export: Arc::clone(export),
            is_child: false,
            _hold: export.actor.hold(),
        }
    }

    pub(crate) fn give_back(self) {
        if self.is_child {
            self.export.target.stop();
        }
    }
}

impl Clone for Lent {
    fn clone(&self) -> Lent {
        Lent::new(&self.export)
    }
}

impl Lease {
    pub(super) fn is_held(&self) -> bool {
        self.lent.is_some()
    }

    /// Lowers the count. Returns the handle if that was all.
    pub(super) fn release(&mut self, count: u64) -> Option<Lent> {
        self.count = self.count.saturating_sub(count);
        self.lent.take_if(|_| self.count == 0)
    }
}

impl Exports {
    fn key(&self, actor: u64) -> Key {
        let proof = self.secret.hash_one(actor).to_le_bytes();
        Key { actor, proof }
    }

    /// Returns the actor of a key that comes back, or its end.
    pub(super) fn redeem(&self, key: Key) -> Result<Lent, Exited> {
        if key == self.key(key.actor) {
            let table = lock(&self.table);
            if let Some(export) = table.alive.get(&key.actor) {
                return Ok(Lent::new(export));
            }
            if let Some((_, end)) = table.ended.iter().find(|(actor, _)| *actor == key.actor) {
                return Err(end.clone());
            }
        }
        let report =
            ExitOrigin::ShutdownFor("it had ended when its handle arrived".to_owned()).into();
        Err(Exited {
            incarnation: 1,
            report,
        })
    }

    pub(crate) fn clear(&self) {
        let table = std::mem::take(&mut *lock(&self.table));
        drop(table);
    }
}

impl Host {
    /// Makes an actor ready to be lent. None if it belongs to another system.
    pub(crate) fn export<P: Remote>(
        self: &Arc<Host>,
        handle: &Handle<P>,
        name: Option<&str>,
    ) -> Option<Lent> {
        let actor = Some(Actor::of(handle)).filter(|actor| actor.is_of(&self.system))?;
        let (number, protocol) = (actor.id().get(), TypeId::of::<P>());
        let table = lock(&self.exports.table);
        if let Some(export) = table.alive.get(&number) {
            return Some(Lent::new(export));
        }
        let schema = table.schemas.get(&protocol).cloned();
        drop(table);
        let label = actor.label();
        let name = match name.or(label.name()) {
            Some(name) if actor.is_proxy() => plain(name),
            Some(name) => format!("{}@{}", plain(name), self.name),
            None => format!("{}@{}", label.id(), self.name),
        };
        Some(self.add_export(&Arc::new(Export {
            actor,
            key: self.exports.key(number),
            target: Box::new(Inlet::of(handle)),
            name,
            protocol,
            schema: schema.unwrap_or_else(|| P::schema().to_bytes().into()),
            end: OnceLock::new(),
        })))
    }

    fn add_export(self: &Arc<Host>, new: &Arc<Export>) -> Lent {
        let mut table = lock(&self.exports.table);
        table.schemas.insert(new.protocol, Arc::clone(&new.schema));
        let lent = Lent::new(
            table
                .alive
                .entry(new.key.actor)
                .or_insert_with(|| Arc::clone(new)),
        );
        drop(table);
        // Another thread may have been faster.
        if Arc::ptr_eq(&lent.export, new) {
            new.actor.observe(Arc::new(Watch(Arc::downgrade(self))));
        }
        lent
    }
}

/// Reports the ends of an export to the nodes that have a lease.
struct Watch(Weak<Host>);

impl Observer for Watch {
    fn exited(&self, exit: &Exit, for_good: bool) {
        let Some(host) = self.0.upgrade() else { return };
        let (actor, exit) = (exit.id().get(), Exited::from(exit));
        let mut abandoned = None;
        if for_good {
            (host.at_end)(actor);
            let mut table = lock(&host.exports.table);
            if let Some(export) = table.alive.remove(&actor) {
                export.end.get_or_init(|| exit.clone());
                abandoned = export.actor.is_given_up().then(|| exit.report.clone());
            }
            table.ended.truncate(RECENT_ENDS - 1);
            table.ended.push_front((actor, exit.clone()));
        }
        let record = Record::Exited {
            actor,
            exit,
            for_good,
        };
        for peer in host.peers() {
            if let Some(report) = &abandoned {
                peer.fail_asks_of(actor, report);
            }
            peer.with(|tables| {
                tables.leases.get(&actor)?;
                tables.push_progress(actor, false);
                tables.outbox.push(&record, &[]);
                tables.unlink_all(actor);
                for_good.then(|| tables.leases.remove(&actor))
            });
        }
    }
}

impl Tables {
    /// Lends `handles` to the record that `push` writes.
    pub(super) fn lend<R>(&mut self, handles: &[Lent], push: impl FnOnce(&mut Outbox) -> R) -> R {
        for Lent { export, .. } in handles {
            let next = self.schemas.len();
            let schema = *self.schemas.entry(export.protocol).or_insert(next);
            if schema == next {
                self.outbox.push(&Record::Schema, &export.schema);
            }
            // A proxy is passed on with its origin, so that the receiver can reach the actor directly. A proxy that
            // is exiting gets no origin, because this node knows best why it has exited.
            let remote = RemoteActor::of(&export.actor).filter(|_| !export.actor.is_ending());
            let record = Record::Handle {
                key: export.key,
                schema,
                name: &export.name,
                origin: remote.map(|remote| remote.origin.clone()),
            };
            let capacity = export.target.waiting_capacity();
            let body = capacity
                .and_then(|it| u32::try_from(it).ok())
                .map(u32::to_le_bytes);
            self.outbox
                .push(&record, body.as_ref().map_or(&[], |it| it));
        }
        let pushed = push(&mut self.outbox);
        for lent in handles {
            self.lease(lent);
        }
        pushed
    }

    fn lease(&mut self, lent: &Lent) {
        let actor = lent.export.key.actor;
        if let Some(exit) = lent.export.end.get().cloned() {
            return self.outbox.push(
                &Record::Exited {
                    actor,
                    exit,
                    for_good: true,
                },
                &[],
            );
        }
        let lease = self.leases.entry(actor).or_insert_with(|| Lease {
            export: Arc::clone(&lent.export),
            count: 0,
            lent: None,
            is_hosted: false,
        });
        lease.count += 1;
        lease.lent.get_or_insert_with(|| lent.clone()).is_child |= lent.is_child;
    }

    pub(super) fn unlink_all(&mut self, actor: u64) {
        let links = (actor, 0)..=(actor, u64::MAX);
        self.links.extract_if(links, |_, _| true).for_each(drop);
    }
}

impl Peer {
    /// Ends a lease, unless a handle has crossed the record that asks for this.
    pub(super) fn forget(&self, actor: u64) {
        self.with(|tables| {
            let is_free = !tables.leases.get(&actor)?.is_held();
            is_free.then(|| tables.leases.remove(&actor))
        });
    }

    /// Lends the actor of `key`, which the other node has got from a third one.
    pub(super) fn grant(&self, request: u64, key: Key) {
        match self.host.exports.redeem(key) {
            Ok(lent) => self.with(|tables| tables.lease(&lent)).unwrap_or(()),
            Err(exit) => self.push(&Record::Exited {
                actor: key.actor,
                exit,
                for_good: true,
            }),
        }
        self.reply(request, &[], &[]);
    }
}
