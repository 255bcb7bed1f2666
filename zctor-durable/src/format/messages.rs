//! Messages as bytes, and replies that are held back until their commit.

use std::collections::BTreeMap;

use zctor::extend::guard::{catch, dispose};
use zctor::extend::remote::Actor;
use zctor::extend::{self, Envelope};
use zctor_codec::{CodecError, HeldReply, Remote, TypeNames, record_type_names};

use super::body::Body;
use super::limits::check_size;

/// Takes the reply that a handler has given, and encodes it.
pub(crate) type TakeReply = Box<dyn FnOnce() -> Result<Vec<u8>, String> + Send>;

type Encode<'a> = &'a mut dyn FnMut(&mut Vec<u8>) -> Result<(), CodecError>;

/// Encodes a call. One that holds a struct or an enum is decoded here, to compare its types. For any
/// other call, an error of decoding comes from the receiver.
pub(crate) fn encode<P: Remote>(envelope: &Envelope<P>) -> Result<Vec<u8>, String> {
    let (bytes, names) = write_message::<P>(envelope)?;
    if !names.types.is_empty() {
        read_back::<P>(&bytes, names)?;
    }
    Ok(bytes)
}

/// Encodes a tell or a timer. One that cannot be decoded would block its lane permanently.
pub(crate) fn encode_stored<P: Remote>(message: P) -> Result<Vec<u8>, String> {
    let (bytes, names) = write_message::<P>(&extend::envelope(message))?;
    read_back::<P>(&bytes, names).map(|()| bytes)
}

fn write_message<P: Remote>(envelope: &Envelope<P>) -> Result<(Vec<u8>, TypeNames), String> {
    write("the message", &mut |bytes| P::encode(envelope, bytes))
}

fn read_back<P: Remote>(bytes: &[u8], names: TypeNames) -> Result<(), String> {
    let decoded = HeldReply::decode_message::<P>(bytes, None, true);
    let (decoded, _) =
        decoded.map_err(|error| format!("the message cannot be decoded: {error}"))?;
    let checked = check_types("the message", names, &mut |bytes| {
        P::encode(&decoded, bytes)
    });
    dispose(decoded);
    checked
}

fn write(what: &str, encode: Encode<'_>) -> Result<(Vec<u8>, TypeNames), String> {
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
fn check_types(what: &str, before: TypeNames, encode: Encode<'_>) -> Result<(), String> {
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
///
/// The bytes come from this program or from its store, so their memory needs no limit.
pub(crate) fn decode<P: Remote>(
    bytes: &[u8],
    actor: Option<Actor>,
) -> Result<(Envelope<P>, Option<TakeReply>), String> {
    let (envelope, reply) = HeldReply::decode_message::<P>(bytes, actor, true)?;
    Ok((envelope, reply.map(take_later)))
}

/// Decodes a stored message. If it wants an answer, its reply is held back for `actor`.
pub(crate) fn decode_stored<P: Remote>(
    body: &Body<'_>,
    actor: impl FnOnce() -> Actor,
) -> Result<(Envelope<P>, Option<TakeReply>), String> {
    let actor = body.header.asker.is_some().then(actor);
    let (envelope, reply) = HeldReply::decode_message::<P>(body.message, actor, true)?;
    Ok((envelope, reply.map(take_readable)))
}

/// Takes the reply to a stored ask.
pub(crate) fn take_readable(mut reply: HeldReply) -> TakeReply {
    guard_reply(move || {
        let bytes = take(&mut reply)?;
        // One that cannot be decoded would block its lane permanently.
        let decoded = reply.reencode(&bytes, &mut Vec::new());
        decoded.map_err(|error| format!("its reply cannot be decoded: {error}"))?;
        Ok(bytes)
    })
}

/// `hold_reply` reports a reply that cannot be decoded.
pub(crate) fn take_later(mut reply: HeldReply) -> TakeReply {
    guard_reply(move || take(&mut reply))
}

fn take(reply: &mut HeldReply) -> Result<Vec<u8>, String> {
    let (bytes, names) = write("its reply", &mut |bytes| reply.encode(bytes))?;
    check_types("its reply", names, &mut |again| {
        reply.reencode(&bytes, again)
    })?;
    Ok(bytes)
}

fn guard_reply(encode: impl FnOnce() -> Result<Vec<u8>, String> + Send + 'static) -> TakeReply {
    Box::new(|| catch(encode).map_err(|panic| format!("its reply cannot be encoded: {panic}"))?)
}

#[cfg(test)]
mod tests {
    use zctor::actor;

    use super::*;

    /// A `None` has one byte when it is encoded, and 136 in memory.
    type Slot = Option<[u64; 16]>;

    #[actor(durable, key = String)]
    enum Shelf {
        Fill { slots: Vec<Slot> },
    }

    fn fill(slot: Slot, count: usize) -> Vec<u8> {
        let slots = vec![slot; count];
        encode_stored(Shelf::Fill { slots }).unwrap()
    }

    #[test]
    fn message_beyond_the_memory_limit_fails_only_if_forwarded() {
        let bytes = fill(None, 15_000);
        assert!(decode::<Shelf>(&bytes, None).is_ok());
        let error = HeldReply::decode_message::<Shelf>(&bytes, None, false)
            .err()
            .unwrap();
        assert!(error.contains("more than 1 MiB and 64 times"), "{error}");
    }

    #[test]
    fn forwarded_message_within_the_memory_limit_is_decoded() {
        for bytes in [fill(None, 14_000), fill(Some([0; 16]), 15_000)] {
            let (envelope, _) = HeldReply::decode_message::<Shelf>(&bytes, None, false).unwrap();
            assert_eq!(encode::<Shelf>(&envelope).unwrap(), bytes);
        }
    }
}
