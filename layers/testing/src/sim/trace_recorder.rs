//! The recorder of a trace.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use zctor_executor::util::ordered_map::OrderedMap;
use zctor_runtime::ActorId;
use zctor_runtime::internals::{Parcel, ReaderId};

use crate::sim::message::{Addressed, HandlerStart, SignalSource};
use crate::sim::trace::{Sender, Trace};

/// Records a trace. It remembers the sender of each queued message until an actor handles it.
#[derive(Default)]
pub(crate) struct TraceRecorder {
    pub(crate) trace: Trace,
    /// Reads the events of the system.
    pub(crate) reader: Option<ReaderId>,
    /// The source of the next message, if that does not come from the mailbox.
    pub(crate) origin: Option<SignalSource>,
    /// The fields of the messages in the next batch.
    pub(crate) items: Vec<String>,
    /// The actors of the library's services.
    pub(crate) services: BTreeSet<ActorId>,
    /// The senders of the messages between nodes. A lost message stays until its number is reused.
    pub(crate) under_way: BTreeMap<Parcel, Sender>,
    /// The sender of the message that arrives from another node now.
    pub(crate) arriving: Option<Sender>,
    /// The queued messages of each actor.
    queued: OrderedMap<u64, VecDeque<Queued>>,
}

struct Queued {
    variant: usize,
    key: u64,
    sender: Sender,
}

impl TraceRecorder {
    pub(crate) fn on_queued(&mut self, message: &Addressed, sender: Sender) {
        let queue = self
            .queued
            .get_or_insert_with(message.to.get(), VecDeque::new);
        queue.push_back(Queued {
            variant: message.index,
            key: message.key,
            sender,
        });
    }

    /// Removes the newest or the oldest message of this kind from the queue. Returns its sender.
    pub(crate) fn on_removed(&mut self, message: &Addressed, newest: bool) -> Option<Sender> {
        let queue = self.queued.get_mut(&message.to.get())?;
        let is_it = |one: &Queued| one.variant == message.index && one.key == message.key;
        let position = match newest {
            true => queue.iter().rposition(is_it),
            false => queue.iter().position(is_it),
        };
        Some(queue.remove(position?)?.sender)
    }

    pub(crate) fn remove_actor(&mut self, actor: ActorId) {
        self.queued.remove(&actor.get());
    }

    /// Returns the senders of the messages that an actor begins to handle, each with the fields of
    /// its messages.
    pub(crate) fn on_handle(
        &mut self,
        message: &Addressed,
        handling: HandlerStart,
    ) -> Vec<(Sender, Vec<String>)> {
        let origin = self.origin.take();
        if handling.own {
            let from = origin.map_or(Sender::Itself, Sender::Local);
            return vec![(from, vec![handling.content])];
        }
        let mut contents = std::mem::take(&mut self.items);
        if handling.batch == 1 && contents.is_empty() {
            contents.push(handling.content);
        }
        let mut contents = contents.into_iter();
        let mut senders: Vec<(Sender, Vec<String>)> = Vec::new();
        for _ in 0..handling.batch {
            // A message that was never queued came by a timer or a pipe.
            let from = self.on_removed(message, false).unwrap_or(Sender::Itself);
            let content = contents.next().unwrap_or_default();
            match senders.iter_mut().find(|(sender, _)| *sender == from) {
                Some((_, contents)) => contents.push(content),
                None => senders.push((from, vec![content])),
            }
        }
        senders
    }
}
