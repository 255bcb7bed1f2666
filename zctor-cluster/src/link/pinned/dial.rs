//! Dials all addresses of a name, and takes the first at which the listed key is proven.

use std::io;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::io::AsyncReadExt;
use zctor::extend::guard::lock;

use super::endpoint::Local;
use super::handshake::{self, ACCEPTED, Encrypted, REFUSED};
use super::revocable::lane;
use super::{Dial, Failure, Peer};
use crate::link::tcp::{self, Address, first_success};
use crate::link::traits::LaneResult;
use crate::link::{Lane, LinkError, LinkErrorKind};

/// The lead of each address over the next. In a data centre, it usually saves the other handshakes.
const HEAD_START: Duration = Duration::from_millis(20);

struct Dialing {
    local: Local,
    peers: Vec<Peer>,
    progress: Mutex<Dial>,
}

pub(super) async fn dial(local: Local, name: String) -> LaneResult {
    let dialing = Arc::new(Dialing {
        peers: local.keyring.named(&name),
        local,
        progress: Mutex::new(Dial::Failed(Vec::new())),
    });
    // A dial of a silent address ends by being dropped, at the node's timeout.
    let dialing = scopeguard::guard(dialing, |it| it.publish(true));
    dialing.run().await.ok_or_else(|| {
        let result = lock(&dialing.progress);
        let kind = match *result {
            Dial::Refused { .. } => LinkErrorKind::Authentication,
            _ => LinkErrorKind::Unreachable,
        };
        let mut error = LinkError::new(kind, &*result);
        error.is_peer_unknown = dialing.peers.is_empty();
        error
    })
}

impl Dialing {
    async fn run(self: &Arc<Self>) -> Option<Box<dyn Lane>> {
        let (mut attempts, mut silent) = (Vec::new(), Vec::new());
        for peer in &self.peers {
            for address in &peer.addresses {
                attempts.push(Arc::clone(self).attempt(
                    silent.len(),
                    peer.clone(),
                    address.clone(),
                ));
                silent.push((address.clone(), Failure::Silent));
            }
        }
        self.set(Dial::Failed(silent));
        let (peer, address, mut stream) = first_success(HEAD_START, attempts).await.ok()?;
        self.set(Dial::Undecided {
            address: address.clone(),
        });
        if let Err(result) = verdict(&mut stream, address.clone()).await {
            self.set(result);
            return None;
        }
        let lane = lane(&self.local.keyring, peer, address.clone(), stream);
        self.set(Dial::Accepted { address });
        Some(lane)
    }

    async fn attempt(
        self: Arc<Self>,
        index: usize,
        peer: Peer,
        address: String,
    ) -> io::Result<(Peer, String, Encrypted)> {
        let connected = connect(&self.local, &peer, &address).await;
        if let Err(error) = &connected
            && let Dial::Failed(all) = &mut *lock(&self.progress)
            && let Some((_, failure)) = all.get_mut(index)
        {
            *failure = Failure::of(error);
        }
        self.publish(false);
        Ok((peer, address, connected?))
    }

    fn set(&self, progress: Dial) {
        *lock(&self.progress) = progress;
        self.publish(false);
    }

    fn publish(&self, has_ended: bool) {
        let progress = lock(&self.progress).clone();
        self.local.keyring.record(&self.peers, progress, has_ended);
    }
}

async fn connect(local: &Local, peer: &Peer, address: &str) -> io::Result<Encrypted> {
    let address = Address::parse(address, false).map_err(io::Error::other)?;
    let socket = local.socket(tcp::dial(&address).await?);
    handshake::connect(&local.keys, socket, peer.key.clone()).await
}

async fn verdict(stream: &mut Encrypted, address: String) -> Result<(), Dial> {
    match stream.read_u8().await {
        Ok(ACCEPTED) => Ok(()),
        Ok(REFUSED) => Err(Dial::Refused { address }),
        Ok(_) => Err(Dial::Undecided { address }),
        Err(error) => Err(Dial::Failed(vec![(address, Failure::of(&error))])),
    }
}
