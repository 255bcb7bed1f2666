//! The store's own records: states, messages and receipts.

use std::fmt;
use std::sync::Arc;

use zctor::extend::guard::plain;

use super::intake::Admission;
use super::jobs::change::JobChange;
use super::roster::Change;
use super::table::layout::Table;
use super::table::writes::{self, MarkChange, TableWrite, ViewRows};
use crate::base::ids::{MessageId, NodeId};
use crate::base::time::{Millis, WallTime};

/// One actor: the stored name of its enum, and its encoded key.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct Address {
    pub(crate) kind: Arc<str>,
    pub(crate) key: Arc<str>,
}

impl Address {
    pub(crate) fn new(kind: impl Into<Arc<str>>, key: impl Into<Arc<str>>) -> Address {
        Address {
            kind: kind.into(),
            key: key.into(),
        }
    }

    /// Returns the name of the lanes of its tells.
    pub(crate) fn as_sender(&self) -> Arc<str> {
        format!("{}/{}", self.kind, self.key).into()
    }

    /// Reverses [`as_sender`](Address::as_sender).
    pub(crate) fn of_sender(name: &str) -> Option<Address> {
        let (kind, key) = name.split_once('/').filter(|(kind, _)| !kind.is_empty())?;
        Some(Address::new(kind, key))
    }
}

/// A string has quotes, as in the label of its actor.
impl fmt::Display for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let key = match serde_json::from_str::<serde::de::IgnoredAny>(&self.key) {
            Ok(_) => plain(&self.key),
            Err(_) => zctor_keyed::key_text(&self.key),
        };
        write!(f, "{}[{key}]", plain(&self.kind))
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct StateRow {
    pub(crate) version: u32,
    pub(crate) json: Arc<str>,
}

/// Stored messages that are handled in order: the tells from one sender to one actor, or one timer.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct Lane {
    pub(crate) to: Address,
    pub(crate) is_timer: bool,
    /// The sender of a tell as `kind/key`, or the name of a timer.
    pub(crate) name: Arc<str>,
}

impl Lane {
    pub(crate) fn of_tells(to: Address, name: Arc<str>) -> Lane {
        let is_timer = false;
        Lane { to, is_timer, name }
    }

    pub(crate) fn of_timer(to: Address, name: Arc<str>) -> Lane {
        let is_timer = true;
        Lane { to, is_timer, name }
    }
}

impl fmt::Display for Lane {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let what = if self.is_timer { "timer" } else { "tell from" };
        write!(f, "the {what} {:?}", self.name)
    }
}

/// The primary key of a stored message: its lane, and its ID or [`MessageId::ANY_TIMER`].
pub(crate) type MessageKey = (Lane, MessageId);

/// A tell or a timer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Message {
    pub(crate) lane: Lane,
    pub(crate) id: MessageId,
    /// `IMMEDIATELY` for a tell, until its handler has failed.
    pub(crate) due: WallTime,
    pub(crate) period: Option<Millis>,
    pub(crate) attempts: u32,
    pub(crate) body: Arc<[u8]>,
}

impl Message {
    pub(crate) fn tell(from: &Address, to: Address, id: MessageId, body: Arc<[u8]>) -> Message {
        Message::new(Lane::of_tells(to, from.as_sender()), id, body)
    }

    /// A message that is due at once, and has had no attempt.
    pub(crate) fn new(lane: Lane, id: MessageId, body: Arc<[u8]>) -> Message {
        Message {
            lane,
            id,
            due: WallTime::IMMEDIATELY,
            period: None,
            attempts: 0,
            body,
        }
    }

    pub(crate) fn message_key(&self) -> MessageKey {
        (self.lane.clone(), self.position())
    }

    /// Returns its position in its lane.
    pub(super) fn position(&self) -> MessageId {
        if self.lane.is_timer {
            MessageId::ANY_TIMER
        } else {
            self.id
        }
    }
}

/// The record of the attempts of a stored message that still waits. Its key is the message's ID.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Failure {
    pub(crate) lane: Lane,
    /// The time of the next attempt. The message has the same one, which a read of its lane goes by.
    pub(crate) due: WallTime,
    /// The time at which the message was first due. A periodic timer counts its ticks from there.
    pub(crate) scheduled: WallTime,
    pub(crate) first_attempt: WallTime,
    /// The attempts in a row during which the process has ended: see `poison/crashes.rs`.
    pub(crate) crashes: u32,
    pub(crate) running_on: RunningOn,
    /// The longest time for which a node had owned the key during a recorded attempt.
    pub(crate) uptime: Millis,
    /// The error of the last attempt that has failed, if there is one.
    pub(crate) error: Arc<str>,
}

impl Failure {
    /// Returns the row of a message whose first attempt has begun at this time, without an outcome.
    pub(crate) fn first(message: &Message, begun: WallTime) -> Failure {
        Failure {
            lane: message.lane.clone(),
            due: message.due,
            scheduled: message.due,
            first_attempt: begun,
            crashes: 0,
            running_on: RunningOn::Nowhere,
            uptime: 0,
            error: "".into(),
        }
    }
}

/// The node that has recorded an attempt in advance.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RunningOn {
    Nowhere,
    /// The message waits there for its probe.
    Parked(NodeId),
    Begun(NodeId),
}

impl RunningOn {
    /// Returns the value of its column. This is a stored format.
    pub(super) fn encode(self) -> i64 {
        match self {
            RunningOn::Nowhere => 0,
            RunningOn::Parked(node) => node.0.wrapping_neg(),
            RunningOn::Begun(node) => node.0,
        }
    }

    pub(super) fn decode(column: i64) -> RunningOn {
        match column {
            0 => RunningOn::Nowhere,
            ..0 => RunningOn::Parked(NodeId(column.wrapping_neg())),
            1.. => RunningOn::Begun(NodeId(column)),
        }
    }
}

/// The key of the receipt that records an enum's variants. No actor's key has this text, because a text that begins
/// with a quote is a whole JSON string.
pub(crate) const ENUM_KEY: &str = "\"enum";

/// The record of a call with an ID.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Receipt {
    /// The digest of the message.
    pub(crate) digest: i64,
    pub(crate) reply: Arc<[u8]>,
    pub(crate) expires: WallTime,
}

/// A message whose handler has failed too often.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Dead {
    pub(crate) message: Message,
    pub(crate) error: String,
    pub(crate) at: WallTime,
}

/// A change of one row. `None` deletes the row.
#[derive(Clone, Debug)]
pub(crate) enum Write {
    State(Address, Option<StateRow>),
    Message(MessageKey, Option<Message>),
    /// Changes nothing, but fails the transaction unless this tell is still stored. So a tell counts
    /// once, whatever a scan has found.
    Handled(MessageKey),
    Receipt(Address, Arc<str>, Receipt),
    DeleteReceipt(Address, Arc<str>),
    Failure(MessageId, Option<Failure>),
    Dead(MessageId, Option<Dead>),
    /// Deletes the dead letter with this message's ID, and stores the message if there was one. So a
    /// letter that two nodes retry at once is handled once.
    Revive(Message),
    Job(Arc<JobChange>),
    Admit(Arc<Admission>),
    Change(Change),
    Table(Arc<Table>, TableWrite),
    /// A view's rows for a state that was read beside its actor: see `rows/filling.rs`.
    Fill(Address, Arc<Table>, ViewRows),
    Marks(Arc<Table>, MarkChange),
}

/// The bytes that each row is assumed to have beside its value.
pub(super) const KEYS_OF_A_ROW: usize = 256;

impl Write {
    /// Returns roughly how much memory it takes, and how large it is in a statement.
    pub(crate) fn bytes(&self) -> usize {
        let value = match self {
            Write::State(_, Some(state)) => state.json.len(),
            Write::Message(_, Some(message)) | Write::Revive(message) => message.body.len(),
            Write::Receipt(_, _, receipt) => receipt.reply.len(),
            Write::Dead(_, Some(dead)) => dead.message.body.len() + dead.error.len(),
            Write::Failure(_, Some(failure)) => failure.error.len(),
            Write::Job(change) => change.bytes(),
            Write::Admit(admission) => admission.bytes(),
            Write::Table(_, write) => write.bytes(),
            Write::Fill(.., view) => view.rows.iter().map(writes::bytes).sum(),
            _ => 0,
        };
        KEYS_OF_A_ROW + value
    }
}
