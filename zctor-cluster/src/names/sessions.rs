//! The upper side of the driver: the beginning, the records and the end of each session.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::task::{Context, Poll};

use zctor::extend::guard::lock;

use crate::Node;
use crate::actors::reader::{Names, Reader, SpawnRequest};
use crate::actors::record::{MAX_ENTRIES, MAX_NAME, Record};
use crate::actors::tables::Peer;
use crate::driver::{Conversation, Upper};
use crate::events::ClusterEvent;
use crate::names::directory::{Directory, Title};

pub(crate) struct Sessions(pub(crate) Arc<Directory>);

impl Upper for Sessions {
    fn joined(&self, node: Node, message_limit: usize) -> Box<dyn Conversation> {
        let host = &self.0.host;
        let peer = Peer::new(host, node.clone(), message_limit);
        self.0.change(|lists, later| {
            for Title { name, .. } in lists.own.keys().filter(|title| !title.is_group) {
                later.drivers.extend(peer.push_locked(&Record::Named {
                    name,
                    present: true,
                }));
            }
            lock(&host.peers).insert(node.name().to_owned(), Arc::clone(&peer));
            lists.theirs.insert(node.name().to_owned(), BTreeSet::new());
            lists.wake(node.name(), later);
        });
        host.events.publish(ClusterEvent::Joined { node });
        Box::new(Session {
            directory: Arc::clone(&self.0),
            reader: Reader::new(peer),
            reason: "this system has ended".to_owned(),
            shuts_down: false,
        })
    }

    fn problem(&self, text: String) {
        self.0.host.events.publish(ClusterEvent::Problem { text });
    }
}

struct Session {
    directory: Arc<Directory>,
    reader: Reader,
    /// The reason of the end.
    reason: String,
    /// True if the peer has announced its shutdown.
    shuts_down: bool,
}

impl Conversation for Session {
    fn received(&mut self, payload: &[u8]) -> Result<(), String> {
        self.reader.read(payload, &*self.directory)
    }

    fn poll_payload(&mut self, cx: &mut Context<'_>) -> Poll<Vec<u8>> {
        self.reader.poll_payload(cx)
    }

    fn closing(&mut self) {
        self.reader.is_closing = true;
        self.reader.peer.refuse_senders();
        self.reader.peer.report_last_progress();
    }

    fn shuts_down(&mut self) {
        self.shuts_down = true;
    }

    fn left(mut self: Box<Self>, why: String) {
        self.reason = why;
    }
}

impl Drop for Session {
    /// Removes the node and its names, then ends the handles to its actors, and then publishes the event. In this
    /// order, an actor that reacts to an exit or to the event finds the names free, and can take one over.
    fn drop(&mut self) {
        let peer = &self.reader.peer;
        self.directory.change(|lists, _| {
            lock(&peer.host.peers).remove(peer.name());
            lists.theirs.remove(peer.name())
        });
        peer.close(&self.reason);
        let is_orderly =
            self.reader.is_closing || self.shuts_down || peer.host.services.is_shutting_down();
        let reason = std::mem::take(&mut self.reason);
        peer.host
            .events
            .publish_left(&peer.node, reason, is_orderly);
    }
}

impl Names for Directory {
    fn named(&self, peer: &Peer, name: &str, present: bool) -> Result<(), String> {
        let is_conflict = self.change(|lists, later| {
            let Some(names) = lists.theirs.get_mut(peer.name()) else {
                return Ok(false);
            };
            if !present {
                names.remove(name);
                return Ok(false);
            }
            if name.len() > MAX_NAME || names.len() > MAX_ENTRIES {
                return Err("its names are too long or too many");
            }
            let is_new = names.insert(name.to_owned());
            lists.wake(name, later);
            Ok(is_new && lists.alive(&Title::name(name)).next().is_some())
        })?;
        if is_conflict {
            self.host.events.publish(ClusterEvent::NameConflict {
                name: name.to_owned(),
                node: peer.node.clone(),
            });
        }
        Ok(())
    }

    fn find(&self, peer: &Peer, request: u64, is_group: bool, name: &str) {
        let name = name.to_owned();
        peer.reply(request, &[], &self.listed(&Title { is_group, name }));
    }

    fn has_kind(&self, kind: &str) -> bool {
        lock(&self.lists).kinds.contains_key(kind)
    }

    fn spawn(&self, peer: &Arc<Peer>, spawn: SpawnRequest<'_>) {
        self.serve_spawn(peer, spawn);
    }
}
