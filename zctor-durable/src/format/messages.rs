//! Messages as bytes, and replies that are held back until their commit.

use std::any::{Any, TypeId};

use zctor::extend::guard::{catch, dispose};
use zctor::extend::remote::Actor;
use zctor::extend::{self, Envelope};
use zctor_codec::{CodecError, HeldReply, Remote, TypeNames, record_type_names};

use super::limits::check_size;
use super::packed::{self, Frame, Source};

/// Takes the reply that a handler has given, and encodes it.
pub(crate) type TakeReply = Box<dyn FnOnce() -> Result<Vec<u8>, String> + Send>;

type Encode<'a> = &'a mut dyn FnMut(&mut Vec<u8>) -> Result<(), CodecError>;

/// Decodes a message, and passes the means to encode it again. The flag lifts the limit on memory.
type Reopen = fn(&[u8], bool, &mut dyn FnMut(Encode<'_>)) -> Result<(), String>;

/// Encodes a call. One that holds a struct or an enum is decoded here, to compare its types. For any
/// other call, an error of decoding comes from the receiver.
pub(crate) fn encode<P: Remote>(envelope: &Envelope<P>) -> Result<Vec<u8>, String> {
    encode_typed::<P>(envelope, false)
}

/// Encodes a tell or a timer. One that cannot be decoded would block its lane permanently.
pub(crate) fn encode_stored<P: Remote>(message: P) -> Result<Vec<u8>, String> {
    encode_typed::<P>(&extend::envelope(message), true)
}

fn encode_typed<P: Remote>(envelope: &Envelope<P>, is_stored: bool) -> Result<Vec<u8>, String> {
    write_message(
        &mut encoder::<P>(envelope),
        reopen::<P>,
        TypeId::of::<P>(),
        is_stored,
    )
}

fn encoder<P: Remote>(
    envelope: &Envelope<P>,
) -> impl FnMut(&mut Vec<u8>) -> Result<(), CodecError> {
    |bytes| P::encode(envelope, bytes)
}

fn reopen<P: Remote>(
    bytes: &[u8],
    is_committed: bool,
    visit: &mut dyn FnMut(Encode<'_>),
) -> Result<(), String> {
    let (decoded, _) = HeldReply::decode_message::<P>(bytes, None, is_committed)?;
    visit(&mut encoder::<P>(&decoded));
    dispose(decoded);
    Ok(())
}

fn write_message(
    encode: Encode<'_>,
    reopen: Reopen,
    type_id: TypeId,
    is_stored: bool,
) -> Result<Vec<u8>, String> {
    let what = "the message";
    let (bytes, names) = write(what, encode)?;
    let mut rewritten = Ok(None);
    if is_stored || !names.is_flat() {
        reopen(&bytes, true, &mut |again| {
            rewritten = check_types(what, &names, again)
        })
        .map_err(|error| format!("the message cannot be decoded: {error}"))?;
    }
    let source = Source {
        frame: Frame::Message,
        type_id,
        names: &names,
        rewrite: &|bytes| rewrite(reopen, bytes, true),
    };
    packed::mark(bytes, rewritten?, &source)
}

fn rewrite(reopen: Reopen, bytes: &[u8], is_committed: bool) -> Result<Vec<u8>, String> {
    let mut rewritten = Ok(Vec::new());
    reopen(bytes, is_committed, &mut |encode| {
        rewritten = to_bytes(encode)
    })?;
    rewritten
}

fn to_bytes(encode: Encode<'_>) -> Result<Vec<u8>, String> {
    let mut bytes = Vec::with_capacity(128);
    catch(|| encode(&mut bytes))?.map_err(|error| error.to_string())?;
    Ok(bytes)
}

fn write(what: &str, encode: Encode<'_>) -> Result<(Vec<u8>, TypeNames), String> {
    let (encoded, names) = record_type_names(|| to_bytes(encode));
    let bytes = encoded.map_err(|error| format!("{what} cannot be encoded: {error}"))?;
    check_size(what, bytes.len())?;
    Ok((bytes, names))
}

/// Fails if decoding has replaced one type with another. `encode` writes the decoded value, which may
/// have fewer or more parts, because a `Deserialize` may tidy up. Returns those bytes if it needed them.
fn check_types(
    what: &str,
    before: &TypeNames,
    encode: Encode<'_>,
) -> Result<Option<Vec<u8>>, String> {
    if before.is_flat() {
        return Ok(None);
    }
    // A value that cannot be written a second time is no obstacle for its receiver.
    let Ok((bytes, after)) = write(what, encode) else {
        return Ok(None);
    };
    let checked = before.check_decoded(&after);
    checked.map_err(|error| format!("{what} would change: {error}"))?;
    Ok(Some(bytes))
}

/// Like [`HeldReply::decode_message`], for a message that another release may have written. Drops the unknown
/// fields that have their defaults, and fails if anything else would be lost.
pub(crate) fn receive<P: Remote>(
    bytes: &[u8],
    actor: Option<Actor>,
    is_committed: bool,
) -> Result<(Envelope<P>, Option<HeldReply>), String> {
    if let Ok((envelope, reply)) =
        HeldReply::decode_message::<P>(bytes, actor.clone(), is_committed)
    {
        if is_intact(bytes, &mut encoder::<P>(&envelope)) {
            return Ok((envelope, reply));
        }
        drop(reply);
        dispose(envelope);
    }
    HeldReply::decode_message::<P>(
        &trim(bytes, reopen::<P>, is_committed)?,
        actor,
        is_committed,
    )
}

/// Fails unless a stored message decodes to values that the program accepts. A default skips the validation of its
/// type, until it is written and read.
pub(crate) fn check_stored<P: Remote>(bytes: &[u8]) -> Result<(), String> {
    let (envelope, _) = receive::<P>(bytes, None, true)?;
    let written = to_bytes(&mut encoder::<P>(&envelope));
    dispose(envelope);
    // A handler can take a message that cannot be written.
    let again = written.map_or(Ok(()), |written| reopen::<P>(&written, true, &mut |_| {}));
    again.map_err(|error| format!("with its defaults it could not be loaded again: {error}"))
}

fn is_intact(sent: &[u8], encode: Encode<'_>) -> bool {
    if !packed::is_marked(sent) {
        return true;
    }
    // A value that cannot be written again cannot be checked, and waiting would not change that.
    to_bytes(encode)
        .ok()
        .is_none_or(|rewritten| packed::is_intact(sent, &rewritten))
}

fn trim(bytes: &[u8], reopen: Reopen, is_committed: bool) -> Result<Vec<u8>, String> {
    packed::trim(bytes, &|bytes| rewrite(reopen, bytes, is_committed))
}

/// Decodes a message. With an `actor`, the reply of an ask is held back, and else it is discarded.
///
/// The bytes come from this program or from its store, so their memory needs no limit.
pub(crate) fn decode<P: Remote>(
    bytes: &[u8],
    actor: Option<Actor>,
) -> Result<(Envelope<P>, Option<TakeReply>), String> {
    let (envelope, reply) = receive::<P>(bytes, actor, true)?;
    Ok((envelope, reply.map(take_later)))
}

/// Takes the reply to a stored ask. It gets marks, because it becomes a part of a message.
pub(crate) fn take_readable(mut reply: HeldReply) -> TakeReply {
    guard_reply(move || {
        let (bytes, names) = take(&mut reply)?;
        // The reply is decoded once as a check. As part of a stored message, an unreadable reply would permanently
        // block the messages behind it.
        let mut rewritten = Vec::new();
        let decoded = reply.reencode(&bytes, &mut rewritten);
        decoded.map_err(|error| format!("its reply cannot be decoded: {error}"))?;
        let source = Source {
            frame: Frame::Reply,
            type_id: <dyn Any>::type_id(reply.pending()),
            names: &names,
            rewrite: &|bytes| to_bytes(&mut |again| reply.reencode(bytes, again)),
        };
        packed::mark(bytes, Some(rewritten), &source)
    })
}

/// `hold_reply` reports a reply that cannot be decoded.
pub(crate) fn take_later(mut reply: HeldReply) -> TakeReply {
    guard_reply(move || Ok(take(&mut reply)?.0))
}

fn take(reply: &mut HeldReply) -> Result<(Vec<u8>, TypeNames), String> {
    let (bytes, names) = write("its reply", &mut |bytes| reply.encode(bytes))?;
    check_types("its reply", &names, &mut |again| {
        reply.reencode(&bytes, again)
    })?;
    Ok((bytes, names))
}

fn guard_reply(encode: impl FnOnce() -> Result<Vec<u8>, String> + Send + 'static) -> TakeReply {
    Box::new(|| catch(encode).map_err(|panic| format!("its reply cannot be encoded: {panic}"))?)
}

#[cfg(test)]
mod tests {
    use zctor::actor;

    use super::*;

    /// A `None` has one byte when it is encoded, and 136 in memory.
    type Wide = Option<[u64; 16]>;

    #[actor(durable, key = String)]
    enum Shelf {
        Fill { slots: Vec<Wide> },
    }

    fn fill(slot: Wide, count: usize) -> Vec<u8> {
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
