//! Decides whether a caller becomes a lane.

use std::io;
use std::net::SocketAddr;
use std::time::Duration;

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::time::timeout;

use super::endpoint::Local;
use super::handshake::{self, ACCEPTED, REFUSED, UNDECIDED};
use super::revocable::lane;
use crate::link::tcp::Socket;
use crate::link::traits::LaneResult;
use crate::link::{Lane, LinkError, LinkErrorKind};

/// The time for which an unknown caller waits for a read of the keys.
const READ_TIME: Duration = Duration::from_secs(3);
/// The first byte of a TLS handshake.
const TLS: u8 = 0x16;
/// The first byte of a frame's length.
const PLAIN: u8 = 0;
/// The offset of the length of the name in the first frame of the releases without keys.
const NAME_LENGTH_AT: usize = 31;

/// None if a fresh read of the keys does not list the caller.
type Admitted = Option<Box<dyn Lane>>;

/// Only a refusal has the kind `Authentication`, which is the kind that the node reports.
pub(super) async fn accept(local: Local, stream: TcpStream, from: SocketAddr) -> LaneResult {
    let (kind, why) = match admit(&local, stream, from).await {
        Ok(Some(lane)) => return Ok(lane),
        Ok(None) => (
            LinkErrorKind::Authentication,
            "is not a node of this store".to_owned(),
        ),
        Err(error) => (
            LinkErrorKind::Protocol,
            format!("did not finish the handshake: {error}"),
        ),
    };
    Err(LinkError::new(kind, format!("{from} {why}")))
}

async fn admit(local: &Local, stream: TcpStream, from: SocketAddr) -> io::Result<Admitted> {
    let mut first = [0];
    let count = stream.peek(&mut first).await?;
    let is_local = from.ip().is_loopback() && stream.local_addr()?.ip().is_loopback();
    match first[..count] {
        [TLS] => with_key(local, local.socket(stream), from.to_string()).await,
        [PLAIN] if is_local => without_key(local, local.socket(stream), from.to_string()).await,
        _ => Err(io::Error::other("it does not use TLS")),
    }
}

async fn with_key(local: &Local, socket: Socket, from: String) -> io::Result<Admitted> {
    let (mut stream, key) = handshake::accept(&local.keys, socket).await?;
    let found = local.keyring.identify(|it| it.key.as_ref() == Some(&key));
    let found = timeout(READ_TIME, found).await;
    let verdict = match found {
        Ok(Some(_)) => ACCEPTED,
        Ok(None) => REFUSED,
        Err(_) => UNDECIDED,
    };
    stream.write_u8(verdict).await?;
    stream.flush().await?;
    Ok(found?.map(|peer| lane(&local.keyring, peer, from, Vec::new(), stream)))
}

/// Reads only up to the name that the caller claims. The session checks that its hello has the same.
async fn without_key(local: &Local, mut socket: Socket, from: String) -> io::Result<Admitted> {
    let start = NAME_LENGTH_AT + 1;
    let mut input = vec![0; start];
    socket.read_exact(&mut input).await?;
    if !input[4..].starts_with(b"zctor") {
        return Err(io::Error::other("it is not a zctor node"));
    }
    input.resize(start + usize::from(input[NAME_LENGTH_AT]), 0);
    socket.read_exact(&mut input[start..]).await?;
    let (keyring, name) = (&local.keyring, &input[start..]);
    let found = keyring.identify(|it| it.key.is_none() && it.name.as_bytes() == name);
    let found = timeout(READ_TIME, found).await?;
    Ok(found.map(|peer| lane(keyring, peer, from, input, socket)))
}
