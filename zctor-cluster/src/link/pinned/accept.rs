//! Decides whether a caller becomes a lane.

use std::io;
use std::net::SocketAddr;
use std::time::Duration;

use tokio::io::AsyncWriteExt;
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

/// None if a fresh read of the keys does not list the caller.
type Admitted = Option<Box<dyn Lane>>;

/// Only a refusal has the kind `Authentication`, which is the kind that the node reports.
pub(super) async fn accept(local: Local, stream: TcpStream, from: SocketAddr) -> LaneResult {
    let (kind, why) = match admit(&local, local.socket(stream), from.to_string()).await {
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

async fn admit(local: &Local, socket: Socket, from: String) -> io::Result<Admitted> {
    let (mut stream, key) = handshake::accept(&local.keys, socket).await?;
    let found = timeout(READ_TIME, local.keyring.identify(&key)).await;
    let verdict = match found {
        Ok(Some(_)) => ACCEPTED,
        Ok(None) => REFUSED,
        Err(_) => UNDECIDED,
    };
    stream.write_u8(verdict).await?;
    stream.flush().await?;
    Ok(found?.map(|peer| lane(&local.keyring, peer, from, stream)))
}
