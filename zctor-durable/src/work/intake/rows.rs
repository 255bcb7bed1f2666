//! The message and the receipt that an entry becomes. Their names are a stored format.

use std::sync::Arc;

use super::ids::{PREFIX, fingerprint};
use crate::backend::intake::{Admitted, Once};
use crate::backend::records::{Address, Dead, Lane, Message};
use crate::base::error::StoreError;
use crate::base::ids::MessageId;
use crate::base::time::WallTime;
use crate::format::body::{NEVER, job_key};
use crate::format::entry::Entry;

/// The sender of all jobs. Like the other senders here it has no `/`, so it is no key.
pub(crate) const JOB_SENDER: &str = "store.job";

/// The sender of the tells from callers' transactions, and the kind in the letter of a row that is no entry.
pub(crate) const TABLE: &str = "zctor_intake";

/// Returns the sender of a tell that a node stores directly. Each node has a separate lane, because the IDs in a lane
/// must rise in the order of their commits.
pub(super) fn node_sender(id: MessageId) -> String {
    format!("store.tell-{}", id.node_slot())
}

/// A job with a later start time becomes a timer of its worker, so that no search for jobs has to pass over it.
pub(super) fn admitted(entry: &Entry, tell_sender: &str, id: MessageId, now: WallTime) -> Admitted {
    let of = Address::new(&*entry.kind, entry.key.as_deref().unwrap_or_default());
    let start = entry.at.filter(|at| *at > now).map(|at| at.min(NEVER - 1));
    let lane = match entry.key {
        Some(_) => Lane::of_tells(of.clone(), tell_sender.into()),
        None => Lane {
            to: Address::new(Arc::clone(&of.kind), job_key(now, id)),
            is_timer: start.is_some(),
            name: JOB_SENDER.into(),
        },
    };
    Admitted {
        message: Message {
            due: start.unwrap_or(WallTime::IMMEDIATELY),
            ..Message::new(lane, id, Arc::clone(&entry.message))
        },
        once: entry.id.as_ref().map(|given| Once {
            of,
            id: format!("{PREFIX}{given}").into(),
            fingerprint: fingerprint(id, &entry.message),
            is_new: false.into(),
            expires: start.unwrap_or(now).saturating_add(entry.keep.max(1)),
        }),
    }
}

/// Returns the dead letter of a row whose ID was used for another message. A letter has no start time.
pub(super) fn reused(mut message: Message, error: &StoreError, now: WallTime) -> Dead {
    (message.lane.is_timer, message.due) = (false, WallTime::IMMEDIATELY);
    let error = format!("a row of `{TABLE}` has not run: {error}; a retry runs it immediately");
    Dead {
        message,
        error,
        at: now,
    }
}

/// Returns the dead letter that keeps the bytes of a row that is no entry.
pub(super) fn letter(bytes: Vec<u8>, error: &str, id: MessageId, now: WallTime) -> Dead {
    let lane = Lane::of_tells(Address::new(TABLE, ""), TABLE.into());
    Dead {
        message: Message::new(lane, id, bytes.into()),
        error: format!("a row of `{TABLE}` is no job or tell: {error}"),
        at: now,
    }
}
