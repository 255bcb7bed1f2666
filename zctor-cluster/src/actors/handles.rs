//! Calls of users' serde code, and the handles that it meets.
//!
//! To serde a handle is its position in a list that travels beside the message. So a handle is
//! given back also if the message cannot be decoded, or has it in a field that the receiver skips.
//! Serde has no context, so the list is in a thread-local for the time of the call.

use std::cell::Cell;
use std::sync::Arc;

use serde::{Deserialize, Deserializer, Serializer, de, ser};
use zctor::Handle;
use zctor::extend::guard::{catch, plain};
use zctor_codec::{CodecError, Remote};

use crate::actors::record::MAX_HANDLES;
use crate::actors::tables::{Host, Lent, Offer};

/// The largest buffer that a thread keeps for its next message.
const KEPT: usize = 64 << 10;

const OUTSIDE: &str = "a handle can be encoded only inside a message between nodes; a replicated actor stores the name of the other actor instead";

/// Exports a handle that serde has met.
type Exporter = Box<dyn FnOnce(&Arc<Host>) -> Option<Lent>>;

thread_local! {
    static LEAVING: Cell<Option<Vec<Exporter>>> = const { Cell::new(None) };
    static ARRIVING: Cell<Vec<Offer>> = const { Cell::new(Vec::new()) };
    static BUFFER: Cell<Vec<u8>> = const { Cell::new(Vec::new()) };
}

/// An encoded value and the handles in it.
pub(crate) struct Encoded {
    pub(crate) bytes: Vec<u8>,
    pub(crate) handles: Vec<Lent>,
}

impl Drop for Encoded {
    fn drop(&mut self) {
        if self.bytes.capacity() <= KEPT {
            self.bytes.clear();
            let _ = BUFFER.try_with(|buffer| buffer.set(std::mem::take(&mut self.bytes)));
        }
    }
}

/// Calls `write`. The error is the predicate of a sentence about the value.
pub(crate) fn encode(
    host: &Arc<Host>,
    limit: usize,
    write: impl FnOnce(&mut Vec<u8>) -> Result<(), CodecError>,
) -> Result<Encoded, String> {
    // `try_with`, since the drop of another thread-local may send a message.
    let swap = |list| LEAVING.try_with(|it| it.replace(list)).ok().flatten();
    let mut encoded = Encoded {
        bytes: BUFFER.try_with(Cell::take).unwrap_or_default(),
        handles: Vec::new(),
    };
    let outer = swap(Some(Vec::new()));
    let written = guarded(|| write(&mut encoded.bytes));
    let exporters = swap(outer).unwrap_or_default();
    written.map_err(|error| format!("cannot be encoded: {error}"))?;
    let size = encoded.bytes.len();
    if size > limit {
        return Err(format!(
            "has {size} bytes, and the limit is {limit}; send it in pieces, or raise `message_limit` on both nodes"
        ));
    }
    for export in exporters {
        let lent = export(host).ok_or("has a handle of another system than the cluster's")?;
        encoded.handles.push(lent);
    }
    Ok(encoded)
}

/// Calls `read`, and gives back the handles that it has not taken.
pub(crate) fn decode<T>(
    offers: Vec<Offer>,
    read: impl FnOnce() -> Result<T, CodecError>,
) -> Result<T, String> {
    let outer = ARRIVING.replace(offers);
    let read = guarded(read);
    drop(ARRIVING.replace(outer));
    read
}

fn guarded<T>(call: impl FnOnce() -> Result<T, CodecError>) -> Result<T, String> {
    catch(call)?.map_err(|error| plain(&error.to_string()))
}

/// Serializes a handle. Generated code calls this.
///
/// # Errors
/// Outside a message, and if the message has too many handles.
pub fn serialize_handle<P: Remote, S: Serializer>(
    handle: &Handle<P>,
    serializer: S,
) -> Result<S::Ok, S::Error> {
    let list = LEAVING.try_with(Cell::take).ok().flatten();
    let mut list = list.ok_or_else(|| ser::Error::custom(OUTSIDE))?;
    let (position, handle) = (list.len(), handle.clone());
    list.push(Box::new(move |host| host.export(&handle, None)));
    LEAVING.set(Some(list));
    zctor_codec::note_handle();
    match u32::try_from(position) {
        Ok(number) if position < MAX_HANDLES => serializer.serialize_u32(number),
        _ => Err(ser::Error::custom(format_args!(
            "a message can have {MAX_HANDLES} handles at most"
        ))),
    }
}

/// Deserializes a handle. Generated code calls this.
///
/// # Errors
/// Outside a message, and if the actor has another protocol.
pub fn deserialize_handle<'de, P: Remote, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<Handle<P>, D::Error> {
    let position = u32::deserialize(deserializer)?;
    let mut offers = ARRIVING.take();
    let accepted = offers.get_mut(position as usize).map(Offer::accept);
    ARRIVING.set(offers);
    accepted
        .ok_or_else(|| de::Error::custom("a handle can be decoded only inside its own message"))?
        .map_err(|unfit| de::Error::custom(format_args!("a handle of `{}`: {unfit}", P::NAME)))
}
