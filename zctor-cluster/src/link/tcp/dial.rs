//! Finds the IP addresses of a host, and connects to the first that answers.

use std::io;
use std::net::SocketAddr;
use std::time::Duration;

use tokio::net::TcpStream;
use tokio::task::JoinSet;
use tokio::time::timeout;

use super::address::Address;
use crate::link::{LinkError, LinkErrorKind};

/// The time after which the next address is tried beside those that have not answered.
const HEAD_START: Duration = Duration::from_millis(250);

/// Returns false for an IP address, and for `localhost`, which is never looked up.
pub(in crate::link) fn is_host_name(address: &Address) -> bool {
    let text = address.to_string();
    text.parse::<SocketAddr>().is_err() && Address::parse(&text, true).is_err()
}

/// Returns all addresses of a host name, in the form that can be dialed.
pub(in crate::link) async fn look_up(name: Address) -> Result<Vec<String>, LinkError> {
    let found = name.resolve().await.map_err(|error| {
        let message = format!("cannot look up {name}: {error}");
        LinkError::new(LinkErrorKind::Unreachable, message)
    })?;
    let text = |address: SocketAddr| match address {
        // The text of an address cannot name an interface, so this one is dialed by its name.
        SocketAddr::V6(address) if address.scope_id() != 0 => name.to_string(),
        _ => address.to_string(),
    };
    Ok(found.into_iter().map(text).collect())
}

pub(in crate::link) async fn dial(address: &Address) -> io::Result<TcpStream> {
    let addresses = address.resolve().await?;
    first_success(HEAD_START, addresses.into_iter().map(connect).collect()).await
}

async fn connect(address: SocketAddr) -> io::Result<TcpStream> {
    let stream = TcpStream::connect(address).await?;
    // A socket that dials a free port of its machine can get that port, and reach itself.
    if stream.local_addr()? == address {
        return Err(io::ErrorKind::ConnectionRefused.into());
    }
    Ok(stream)
}

/// Starts the attempts one after the other. Returns the first success, or the last error.
pub(in crate::link) async fn first_success<T: Send + 'static>(
    head_start: Duration,
    attempts: Vec<impl Future<Output = io::Result<T>> + Send + 'static>,
) -> io::Result<T> {
    let (mut waiting, mut running) = (attempts.into_iter(), JoinSet::new());
    let mut last_error = io::ErrorKind::NotFound.into();
    loop {
        if let Some(attempt) = waiting.next() {
            running.spawn(attempt);
        }
        let next = match waiting.len() {
            0 => Ok(running.join_next().await),
            _ => timeout(head_start, running.join_next()).await,
        };
        match next {
            Ok(Some(joined)) => match joined? {
                Ok(value) => return Ok(value),
                Err(error) => last_error = error,
            },
            Ok(None) => return Err(last_error),
            Err(_) => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{HEAD_START, first_success, io};

    #[test]
    fn silent_and_refusing_addresses_do_not_end_a_slow_attempt() {
        let attempt = |place| async move {
            match place {
                0 => std::future::pending().await,
                1 => tokio::time::sleep(2 * HEAD_START).await,
                _ => return Err(io::Error::other("refused")),
            }
            Ok(place)
        };
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_time()
            .build()
            .unwrap();
        let run =
            |first| runtime.block_on(first_success(HEAD_START, (first..4).map(attempt).collect()));
        assert_eq!(run(0).unwrap(), 1);
        assert_eq!(run(2).unwrap_err().to_string(), "refused");
    }
}
