//! [`Staged`]: the tells, requests and timers of the handler that is running, which its context collects.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use zctor::extend::{self, Effects, Timer};

use super::cancel::Cancellations;
use super::outgoing::{Encoded, Outgoing, Purpose};
use super::shared::KindState;
use super::traits::Stored;
use crate::backend::records::{Address, Lane, Message, Write};
use crate::base::error::StoreError;
use crate::base::ids::MessageId;
use crate::base::time::{WallTime, millis, millis_up};
use crate::format::body::{Asker, Body, Header, NEVER, job_key, marker};
use crate::format::limits::check_name;
use crate::format::messages;
use crate::ops::admin::letters::retried_timer;

/// The most timers and open asks of one key. Their names are in memory while the key is active.
const MAX_TIMERS: usize = 100_000;

pub(super) type Callback = Box<dyn FnOnce() + Send>;

/// The reason why a transaction is rolled back.
pub(crate) enum Refusal {
    Invalid(StoreError),
    /// The new state has no location for a kept field. The release that knows the field can handle the message.
    NeedsNewer(StoreError),
    /// A receiver has too many tells. The message may succeed later.
    Backlog(String),
    /// The store could not be read. The message may succeed later.
    Unavailable(String),
}

/// The effects of one handler.
#[derive(Default)]
pub(crate) struct Changes {
    pub(crate) writes: Vec<Write>,
    pub(super) callbacks: Vec<Callback>,
    pub(super) is_deleted: bool,
    /// The delay that the handler of a job has named.
    pub(crate) retry_after: Option<Duration>,
    pub(crate) refusal: Option<Refusal>,
    /// The receivers of its tells that had reached their `max_backlog` at the last count.
    pub(super) crowded: BTreeSet<Address>,
    pub(super) cancellations: Cancellations,
    /// The cancelled timers that may have dead letters: see `dead_ticks.rs`.
    pub(super) cancelled_timers: BTreeSet<String>,
    bytes: usize,
    /// Each timer that was changed as it was before, in the order of the changes.
    undo: Vec<(Arc<str>, Option<SetTimer>)>,
}

#[derive(Clone, Copy)]
struct SetTimer {
    id: MessageId,
    /// The timer's due time, if the timer is *fresh*: it was set since the key was loaded, and has had no attempt.
    fresh: Option<WallTime>,
}

/// The origin of the current message, if it stays the same when the message is tried again.
pub(crate) enum Origin {
    /// A stored message, with its time if it is a timer.
    Stored {
        id: MessageId,
        due: Option<WallTime>,
        /// The name of its timer, even if it is a dead tick that was retried.
        timer: Option<Arc<str>>,
        /// The length of the chain of stored messages in this trace. The handler's messages carry it on, so that an
        /// endless chain can be cut into several traces.
        hops: u8,
    },
    Request(Arc<str>),
}

impl Origin {
    pub(super) fn of(message: &Message, hops: u8) -> Origin {
        let (id, due) = (message.id, message.lane.is_timer.then_some(message.due));
        let lane = &message.lane;
        let timer = due
            .map(|_| Arc::clone(&lane.name))
            .or_else(|| retried_timer(lane).map(Arc::from));
        Origin::Stored {
            id,
            due,
            timer,
            hops,
        }
    }
}

pub(crate) struct Staged {
    pub(crate) kind: Arc<KindState>,
    pub(crate) address: Address,
    pub(crate) origin: Option<Origin>,
    pub(crate) changes: Changes,
    /// The timers and IDs of the dead ticks at the last search, unless a tick has died since.
    pub(super) dead_ticks: Option<BTreeSet<String>>,
    /// The timers of the key, as they will be when all its transactions are stored.
    timers: BTreeMap<Arc<str>, SetTimer>,
    names: BTreeMap<MessageId, Arc<str>>,
    /// The time and the ID of each fresh timer. The dispatcher may not know of it yet.
    fresh: BTreeSet<(WallTime, MessageId)>,
}

impl Staged {
    pub(crate) fn new(
        kind: Arc<KindState>,
        address: Address,
        timers: Vec<(Arc<str>, MessageId)>,
    ) -> Staged {
        Staged {
            kind,
            address,
            origin: None,
            changes: Changes::default(),
            dead_ticks: None,
            names: timers
                .iter()
                .map(|(name, id)| (*id, Arc::clone(name)))
                .collect(),
            timers: (timers.into_iter())
                .map(|(name, id)| (name, SetTimer { id, fresh: None }))
                .collect(),
            fresh: BTreeSet::new(),
        }
    }

    /// Returns false if a timer was replaced or cancelled since the dispatcher read it.
    pub(super) fn has_timer(&self, timer: &Message) -> bool {
        self.timers
            .get(&timer.lane.name)
            .is_some_and(|set| set.id == timer.id)
    }

    pub(super) fn is_set(&self, timer: &str) -> bool {
        self.timers.contains_key(timer)
    }

    /// Returns true if a timer with an earlier time still waits for its first attempt.
    pub(super) fn has_timer_before(&self, due: WallTime) -> bool {
        self.fresh.first().is_some_and(|(first, _)| *first < due)
    }

    /// Adds a write, unless the transaction has become too large. Its memory then grows no further.
    pub(crate) fn write(&mut self, write: Write) {
        let limit = self.kind.engine.backend.max_transaction();
        let before = self.changes.bytes;
        self.changes.bytes += write.bytes();
        if self.changes.bytes <= limit {
            self.changes.writes.push(write);
        } else if before <= limit {
            self.refuse(format!(
                "its tells and timers have more than {} MiB, which is the limit of a transaction, \
                 and includes its rows; send them in portions, and let the handler tell its own key to continue",
                limit >> 20
            ));
        }
    }

    /// Sets a timer, or deletes it.
    pub(super) fn put_timer(&mut self, name: Arc<str>, timer: Option<Message>) {
        let set = timer.as_ref().map(|timer| SetTimer {
            id: timer.id,
            // A timer that waits for its next attempt keeps its ID.
            fresh: (!self.has_timer(timer)).then_some(timer.due),
        });
        let before = self.note_timer(&name, set);
        let lane = Lane::of_timer(self.address.clone(), Arc::clone(&name));
        self.write(Write::Message((lane, MessageId::ANY_TIMER), timer));
        self.changes.undo.push((name, before));
    }

    fn note_timer(&mut self, name: &Arc<str>, set: Option<SetTimer>) -> Option<SetTimer> {
        let before = self.timers.remove(name);
        if let Some(SetTimer { id, fresh }) = before {
            self.names.remove(&id);
            fresh.map(|due| self.fresh.remove(&(due, id)));
        }
        if let Some(set @ SetTimer { id, fresh }) = set {
            self.timers.insert(Arc::clone(name), set);
            self.names.insert(id, Arc::clone(name));
            self.fresh.extend(fresh.map(|due| (due, id)));
        }
        before
    }

    /// Forgets the effects of a handler that has failed.
    pub(super) fn roll_back(&mut self) {
        let Changes {
            undo, callbacks, ..
        } = std::mem::take(&mut self.changes);
        for (name, set) in undo.into_iter().rev() {
            self.note_timer(&name, set);
        }
        callbacks.into_iter().for_each(extend::guard::dispose);
    }

    pub(super) fn delete(&mut self) {
        for name in Vec::from_iter(self.timers.keys().cloned()) {
            self.put_timer(name, None);
        }
        self.changes.is_deleted = true;
    }

    /// Fails the transaction when the handler has returned. The first reason stays.
    pub(crate) fn refuse(&mut self, reason: String) {
        let refusal = Refusal::Invalid(StoreError::unstorable(reason));
        self.changes.refusal.get_or_insert(refusal);
    }

    /// Stores a tell or a request, or fails the transaction.
    pub(super) fn post(&mut self, outgoing: Encoded<Outgoing>) {
        if self.changes.refusal.is_none()
            && let Err(error) = outgoing.and_then(|outgoing| self.try_post(outgoing))
        {
            self.refuse(error);
        }
    }

    fn try_post(&mut self, mut outgoing: Outgoing) -> Result<(), String> {
        let hops = match self.origin {
            Some(Origin::Stored { hops, .. }) => hops,
            _ => 0,
        };
        self.kind.engine.traces.stamp(&mut outgoing.message, hops);
        let engine = Arc::clone(&self.kind.engine);
        let (id, kind) = (engine.tell_id(), Arc::clone(&outgoing.kind));
        let key = match outgoing.purpose {
            Purpose::Job => job_key(engine.now(), id),
            Purpose::Tell | Purpose::Ask => Arc::clone(&outgoing.key),
        };
        let to = Address { kind, key };
        // An actor must be able to work its own backlog off, or two that tell each other would wait
        // for ever.
        let is_stored = matches!(self.origin, Some(Origin::Stored { .. }));
        let backlogs = &self.kind.parts.backlogs;
        if backlogs.had_excess(&to) && !(is_stored && backlogs.had_excess(&self.address)) {
            self.changes.crowded.insert(to.clone());
        }
        let mut body = Body {
            header: Header {
                deadline: outgoing.within.map(|limit| engine.now() + millis(limit)),
                name: outgoing.name.take(),
                is_tracked: outgoing.purpose == Purpose::Job,
                ..Header::default()
            },
            continuation: &[],
            message: &outgoing.message,
        };
        if let Some((mark, continuation)) = &outgoing.continuation {
            let marked = self.set_marker(id, &to);
            marked.map_err(|error| format!("{outgoing} cannot be stored: {error}"))?;
            let (kind, key) = (self.address.kind.to_string(), self.address.key.to_string());
            let mark = *mark;
            (body.header.asker, body.continuation) =
                (Some(Asker { kind, key, mark }), continuation);
        }
        let body = match (&outgoing.continuation, outgoing.within, &body.header.name) {
            (None, None, None) => body.message.into(),
            _ => body.encode(),
        };
        self.write(self.new_tell(to, id, body));
        Ok(())
    }

    /// Returns the write of a new message in the lane from this key to another.
    pub(super) fn new_tell(&self, to: Address, id: MessageId, body: Arc<[u8]>) -> Write {
        let tell = Message::tell(&self.address, to, id, body);
        Write::Message(tell.message_key(), Some(tell))
    }

    /// Notes an open ask. The marker's body names the receiver, for those who read the table.
    fn set_marker(&mut self, request: MessageId, to: &Address) -> Result<(), String> {
        let name = marker(request);
        self.check_capacity(&name)?;
        let marker = Message {
            lane: Lane::of_timer(self.address.clone(), Arc::clone(&name)),
            id: self.kind.engine.ids.next(),
            due: NEVER,
            period: None,
            attempts: 0,
            body: to.as_sender().as_bytes().into(),
        };
        self.put_timer(name, Some(marker));
        Ok(())
    }

    fn check_capacity(&self, timer: &str) -> Result<(), String> {
        if self.timers.len() >= MAX_TIMERS && !self.is_set(timer) {
            return Err(format!(
                "the key has {MAX_TIMERS} timers, which is the limit, and includes its open asks and jobs"
            ));
        }
        Ok(())
    }

    fn add_timer(&mut self, timer: &Timer, message: Encoded<Vec<u8>>) -> u64 {
        let id = self.kind.engine.ids.next();
        if let Err(error) = self.try_timer(timer, id, message) {
            self.refuse(format!("its timer cannot be stored: {error}"));
        }
        id.0.unsigned_abs()
    }

    fn remove_timer(&mut self, number: u64) -> bool {
        let name = i64::try_from(number)
            .ok()
            .and_then(|id| self.names.get(&MessageId(id)).cloned());
        // Each tick of a periodic timer has a new ID, but its name keeps the first one.
        self.remove_named_timer(name.unwrap_or_else(|| format!("#{number}").into()))
    }

    fn remove_named_timer(&mut self, name: Arc<str>) -> bool {
        self.cancel_dead_ticks(&name);
        let is_set = self.is_set(&name);
        if is_set {
            self.put_timer(name, None);
        }
        is_set
    }

    fn try_timer(
        &mut self,
        timer: &Timer,
        id: MessageId,
        message: Encoded<Vec<u8>>,
    ) -> Result<(), String> {
        let name = match &timer.name {
            Some(name) => check_name("its name", name).map(|()| stored_name(name))?,
            None => format!("#{}", id.0).into(),
        };
        self.check_capacity(&name)?;
        let engine = &self.kind.engine;
        let due = match timer.at {
            Some(time) => {
                let since = time.duration_since(UNIX_EPOCH).unwrap_or_default();
                WallTime(millis_up(since)).max(engine.now())
            }
            None => engine.due_after(timer.delay),
        };
        let mut body = message?;
        engine.traces.stamp(&mut body, 0);
        let stored = Message {
            lane: Lane::of_timer(self.address.clone(), Arc::clone(&name)),
            id,
            due,
            period: timer.repeats.then(|| millis_up(timer.delay)),
            attempts: 0,
            body: body.into(),
        };
        self.put_timer(name, Some(stored));
        Ok(())
    }
}

/// A timer without a name is stored as `#` and its ID, so a name that begins with `#` gets another.
fn stored_name(name: &str) -> Arc<str> {
    if name.starts_with('#') {
        format!("#{name}").into()
    } else {
        name.into()
    }
}

impl<P: Stored> Effects<P> for Staged {
    fn send(&mut self, message: P) {
        let Address { kind, key } = self.address.clone();
        self.post(Outgoing::new(Purpose::Tell, kind, Ok(key), message));
    }

    fn set_timer(&mut self, timer: Timer, message: P) -> u64 {
        self.add_timer(&timer, messages::encode_stored(message))
    }

    /// Returns the time for a handler, which is never before the due time of its timer. Otherwise a node whose
    /// clock is behind the server's would set a nightly timer to the same night again.
    fn time(&self, now: SystemTime) -> SystemTime {
        let Some(Origin::Stored { due: Some(due), .. }) = self.origin else {
            return now;
        };
        due.to_system_time().map_or(now, |due| due.max(now))
    }

    fn find_timer(&mut self, name: &str) -> Option<u64> {
        Some(self.timers.get(&stored_name(name))?.id.0.unsigned_abs())
    }

    fn cancel_timer(&mut self, number: u64) -> bool {
        self.remove_timer(number)
    }

    fn cancel_named_timer(&mut self, name: &str) -> bool {
        self.remove_named_timer(stored_name(name))
    }
}
