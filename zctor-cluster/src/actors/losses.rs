//! Reports of lost tells: the count, the event, and the error for the next sender.
//!
//! A middle node remembers the session that a tell came from, and reports its loss there.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, Weak};

use zctor::Handle;
use zctor::extend::guard::plain;
use zctor::extend::remote::Actor;
use zctor::observe::FailureKind;
use zctor::protocols::Protocol;

use crate::actors::record::Record;
use crate::actors::route::RemoteActor;
use crate::actors::tables::{Address, Peer};
use crate::events::ClusterEvent;

/// The words in the reason of a tell that its receiver cannot decode. Other nodes look for them, so they must not
/// change.
pub(super) const UNREADABLE: &str = "cannot decode the message";

thread_local! {
    /// The session of the message that this thread passes on. The reader sets it for the route of
    /// a proxy, since the runtime between them knows no sessions.
    static SOURCE: Cell<Option<Weak<Peer>>> = const { Cell::new(None) };
}

/// Marks the message that this thread passes on next as one of `peer`, until the result is dropped.
pub(super) fn set_source(peer: &Arc<Peer>) -> impl Sized + use<> {
    SOURCE.set(Some(Arc::downgrade(peer)));
    scopeguard::guard((), |()| SOURCE.set(None))
}

pub(super) fn take_source() -> Option<Weak<Peer>> {
    SOURCE.take()
}

/// Stops counting and reporting the lost tells of a proxy, for a sender that makes up for them by itself.
/// This is not a public API.
pub fn ignore_lost_tells<P: Protocol>(proxy: &Handle<P>) {
    if let Some(route) = RemoteActor::of(&Actor::of(proxy)) {
        route.is_best_effort.store(true, Relaxed);
    }
}

impl Peer {
    /// Counts tells as lost, with one event for each actor.
    pub(crate) fn report_lost(&self, runs: Vec<(Address, u64)>, kind: FailureKind, reason: &str) {
        let mut actors = BTreeMap::new();
        for (address, count) in runs {
            let Some(actor) = address.to else { continue };
            if RemoteActor::of(&actor).is_some_and(|route| route.is_best_effort.load(Relaxed)) {
                continue;
            }
            let error = address.source.is_none().then_some(reason);
            if address.is_relayed {
                // The relay counts its tells itself, from the marks and at the exit of its target.
                if kind == FailureKind::Refused {
                    actor.report_refusal(address.message, reason);
                }
            } else if reason.contains(UNREADABLE) {
                // One unreadable tell says nothing about the next tell. So this avoids `record_lost`, which would
                // return the next tell to its sender with an error.
                actor.record_unreadable(address.message, count, error);
            } else {
                actor.record_lost(address.message, count, kind, error);
            }
            if let Some((source, tag)) = address.source.as_deref()
                && let Some(source) = source.upgrade()
            {
                source.push(&Record::LostBeyond {
                    actor: actor.id().get(),
                    label: &plain(&actor.label().to_string()),
                    tag,
                    count,
                    reason: &plain(reason),
                });
            }
            actors.entry(actor.id()).or_insert((actor, 0)).1 += count;
        }
        for (actor, count) in actors.into_values() {
            self.publish_lost(actor.label().to_string(), count, reason);
        }
    }

    /// Counts tells that were lost behind the other node.
    pub(super) fn lost_beyond(&self, actor: u64, label: &str, tag: &str, count: u64, reason: &str) {
        let found = self.with(|tables| {
            let mut imports = tables.imports.get(&actor).into_iter().flatten();
            let address = imports.find_map(|import| {
                let (message, _) = import.tags.iter().find(|(_, it)| *it == tag)?;
                Some(Address {
                    to: Some(import.actor.clone()),
                    message,
                    source: None,
                    is_relayed: false,
                })
            });
            (address, tables.tells.revoke(count))
        });
        match found {
            None | Some((_, 0)) => {}
            Some((Some(address), count)) => {
                // The record does not say whether the actor refused the tells or its node has left.
                let kind = FailureKind::Unreachable;
                self.report_lost(vec![(address, count)], kind, &plain(reason));
            }
            // The actor's exit has arrived before this report, so there is no proxy to count the loss.
            Some((None, count)) => self.publish_lost(plain(label), count, &plain(reason)),
        }
    }

    fn publish_lost(&self, actor: String, count: u64, reason: &str) {
        self.host.events.publish(ClusterEvent::Lost {
            node: self.node.clone(),
            actor,
            count,
            reason: reason.to_owned(),
        });
    }
}
