//! Checks of requests and snapshots, before they become durable.

use std::io;
use std::time::SystemTime;

use serde::de::DeserializeOwned;
use zctor::extend::guard::plain;
use zctor_codec::Vocabulary;

use super::application::{Decoders, Input};
use super::format::{
    Entry, Message, Operation, Request, Response, UNDECODABLE, decode, encode, to_nanos,
};
use super::image;

/// The checks of a machine that need no state.
#[derive(Clone)]
pub(crate) struct Gate(pub(super) Decoders);

impl Gate {
    /// Returns the entry for a request, or else the response that refuses it.
    ///
    /// An unknown command becomes a placeholder and is not refused here: an earlier leader may have
    /// accepted it, and only the session can tell. So does a command that `admit` refuses.
    pub(crate) fn stamp(
        &self,
        request: &[u8],
        now: SystemTime,
        seed: u64,
        admit: &dyn Fn(&[u8]) -> Result<(), String>,
    ) -> Result<Vec<u8>, Vec<u8>> {
        let mut operation = self.open(request).map_err(|refusal| encode(&refusal))?;
        if let Operation::Commands(commands) = &mut operation {
            for message in &mut commands.messages {
                if let Message::Encoded(bytes) = message
                    && let Err(error) = (self.0.message)(bytes).and_then(|()| admit(bytes))
                {
                    *message = Message::Undecodable(format!("{UNDECODABLE}{error}"));
                }
            }
        }
        Ok(encode(&Entry {
            nanos: to_nanos(now),
            seed,
            operation,
        }))
    }

    /// Describes the messages that this version can decode.
    pub(crate) fn vocabulary(&self) -> Vocabulary {
        (self.0.vocabulary)()
    }

    /// Checks that a snapshot can be read back.
    pub(crate) fn verify(&self, snapshot: &mut dyn Input) -> io::Result<()> {
        image::read_header(snapshot, &self.0.protocol)?;
        (self.0.state)(snapshot)
    }

    /// Returns the body of a request of this protocol.
    pub(super) fn open<T: DeserializeOwned>(&self, request: &[u8]) -> Result<T, Response> {
        let ours = &self.0.protocol;
        Err(Response::Invalid(match decode(request) {
            Ok(Request { protocol, body, .. }) if protocol == *ours => return Ok(body),
            Ok(other) => format!(
                "the group is a `{ours}`, not a `{}`",
                plain(&other.protocol)
            ),
            Err(error) => format!("the replica cannot decode the request: {error}"),
        }))
    }
}
