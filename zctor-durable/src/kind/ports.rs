//! Messages as bytes, and replies that are held back until their commit.

use std::collections::BTreeMap;
use std::task::{Context, Poll, Waker};

use zctor::extend::guard::{catch, dispose};
use zctor::extend::remote::Actor;
use zctor::extend::{self, Envelope, PendingReply, TypedPort, no_caller};
use zctor_codec::{CodecError, PortSource, Remote, ReplyCodec, TypeNames, record_type_names};

use super::shared::check_size;

/// Takes the reply that a handler has given, and encodes it.
pub(super) type TakeReply = Box<dyn FnOnce() -> Result<Vec<u8>, String> + Send>;

/// Encodes a call. One that holds a struct or an enum is decoded here, to compare its types. For any
/// other call, an error of decoding comes from the receiver.
pub(super) fn encode<P: Remote>(envelope: &Envelope<P>) -> Result<Vec<u8>, String> {
    let (bytes, names) = write_message::<P>(envelope)?;
    if !names.types.is_empty() {
        read_back::<P>(&bytes, names)?;
    }
    Ok(bytes)
}

/// Encodes a tell or a timer. One that cannot be decoded would block its lane permanently.
pub(super) fn encode_stored<P: Remote>(message: P) -> Result<Vec<u8>, String> {
    let (bytes, names) = write_message::<P>(&extend::envelope(message))?;
    read_back::<P>(&bytes, names).map(|()| bytes)
}

fn write_message<P: Remote>(envelope: &Envelope<P>) -> Result<(Vec<u8>, TypeNames), String> {
    write("the message", |bytes| P::encode(envelope, bytes))
}

fn read_back<P: Remote>(bytes: &[u8], names: TypeNames) -> Result<(), String> {
    let decoded = decode::<P>(bytes, None);
    let (decoded, _) =
        decoded.map_err(|error| format!("the message cannot be decoded: {error}"))?;
    let checked = check_types("the message", names, |bytes| P::encode(&decoded, bytes));
    dispose(decoded);
    checked
}

fn write(
    what: &str,
    encode: impl FnOnce(&mut Vec<u8>) -> Result<(), CodecError>,
) -> Result<(Vec<u8>, TypeNames), String> {
    let mut bytes = Vec::with_capacity(64);
    let (encoded, names) =
        record_type_names(|| catch(|| encode(&mut bytes).map_err(|error| error.to_string())));
    encoded
        .flatten()
        .map_err(|error| format!("{what} cannot be encoded: {error}"))?;
    check_size(what, bytes.len())?;
    Ok((bytes, names))
}

/// Fails if decoding has replaced one type with another. `encode` writes the decoded value, which may
/// have fewer or more parts, because a `Deserialize` may tidy up.
fn check_types(
    what: &str,
    before: TypeNames,
    encode: impl FnOnce(&mut Vec<u8>) -> Result<(), CodecError>,
) -> Result<(), String> {
    if before.types.is_empty() {
        return Ok(());
    }
    // A value that cannot be written a second time is no obstacle for its receiver.
    let after = match write(what, encode) {
        Ok((_, after)) if after.types != before.types => after,
        _ => return Ok(()),
    };
    // A mix-up of untagged variants keeps the tags, so a replaced tag shows an intended conversion.
    match replaced(before.types, after.types) {
        Some((lost, gained)) if replaced(before.tags, after.tags).is_none() => Err(format!(
            "{what} would change: a `{lost}` in it would be decoded as a `{gained}`; give its \
             untagged enum a tag, or if that is intended, give both types one \
             `#[serde(rename = \"…\")]`"
        )),
        _ => Ok(()),
    }
}

/// Returns an item that has become rarer and one that has become more frequent, if there are both.
fn replaced<T: Copy + Ord>(before: Vec<T>, after: Vec<T>) -> Option<(T, T)> {
    let mut surplus = BTreeMap::<_, isize>::new();
    for (items, step) in [(before, -1), (after, 1)] {
        for item in items {
            *surplus.entry(item).or_default() += step;
        }
    }
    let with_sign = |sign| surplus.iter().find(|(_, count)| count.signum() == sign);
    Some((*with_sign(-1)?.0, *with_sign(1)?.0))
}

/// Decodes a message. With an `actor`, the reply of an ask is held back, and else it is discarded.
pub(super) fn decode<P: Remote>(
    bytes: &[u8],
    actor: Option<Actor>,
) -> Result<(Envelope<P>, Option<TakeReply>), String> {
    let mut ports = Ports { actor, reply: None };
    let envelope = catch(|| P::decode(bytes, &mut ports))?;
    Ok((envelope.map_err(|error| error.to_string())?, ports.reply))
}

struct Ports {
    actor: Option<Actor>,
    reply: Option<TakeReply>,
}

impl PortSource for Ports {
    /// The bytes come from this program or from its store, so their memory needs no limit.
    fn is_committed(&self) -> bool {
        true
    }

    fn make<T: TypedPort>(&mut self, codec: ReplyCodec<T::Reply, T::Error>) -> T {
        let Some(actor) = self.actor.take() else {
            return no_caller();
        };
        let (port, mut pending) = PendingReply::open(actor);
        let encode = move || {
            let Poll::Ready(Ok(reply)) = pending.poll(&mut Context::from_waker(Waker::noop()))
            else {
                return Err("its reply cannot be encoded: the handler gave none".to_owned());
            };
            let (bytes, names) = write("its reply", |bytes| (codec.encode)(reply.as_ref(), bytes))?;
            // `hold_reply` reports a reply that cannot be decoded.
            check_types("its reply", names, |again| {
                (codec.encode)((codec.decode)(&bytes)?.as_ref(), again)
            })?;
            Ok(bytes)
        };
        self.reply = Some(Box::new(|| {
            catch(encode).map_err(|panic| format!("its reply cannot be encoded: {panic}"))?
        }));
        T::new(port)
    }
}
