//! The cluster that `Store::open` makes for itself, and the check that one machine is enough for it.

use std::collections::HashMap;
use std::net::SocketAddr;
use std::time::Duration;

use zctor::System;
use zctor::extend::guard::plain;
use zctor_cluster::link::Direct;
use zctor_cluster::{Cluster, Config};

use crate::backend::roster::{Contact, Registry};
use crate::error::StoreError;

/// A node is watched for so many pauses, in which an idle one commits several times.
const LOOKS: u32 = 15;
const PAUSE: Duration = Duration::from_millis(100);

pub(crate) fn host_name() -> String {
    whoami::hostname().unwrap_or_default()
}

/// Joins a new cluster, under a name that shows the machine and the process.
pub(crate) async fn cluster(system: &System) -> Result<Cluster, StoreError> {
    let is_allowed = |it: &char| it.is_ascii_alphanumeric() || "-_.".contains(*it);
    let host: String = host_name().chars().filter(is_allowed).take(64).collect();
    let name = format!(
        "{host}-{}-{:04x}",
        std::process::id(),
        system.random() as u16
    );
    // A reply waits for a commit, so polling the socket for it would only cost processor time.
    let link = Direct::new("127.0.0.1:0").busy_poll(Duration::ZERO);
    // The largest message of a durable actor, with its key and its ID.
    let config = Config::new(name, link).message_limit(17 << 20);
    let joined = Cluster::join(system, config.leave_at_shutdown()).await;
    joined.map_err(|error| {
        StoreError::configuration("the store cannot listen for other nodes").caused_by(error)
    })
}

fn is_on_loopback(contact: &Contact) -> bool {
    let address = contact.address.parse::<SocketAddr>();
    address.is_ok_and(|it| it.ip().is_loopback()) || contact.address.starts_with("localhost:")
}

/// Returns true if `peer` listens only on the loopback of another machine than that of `from`.
pub(super) fn is_out_of_reach(peer: &Contact, from: &Contact) -> bool {
    peer.host != from.host && is_on_loopback(peer)
}

/// Fails if a live node cannot reach this one. The row of a pod that has died is no obstacle.
pub(super) async fn check(
    system: &System,
    registry: &dyn Registry,
    own: &Contact,
) -> Result<(), StoreError> {
    if !is_on_loopback(own) {
        return Ok(());
    }
    let mut numbers = HashMap::new();
    for _ in 0..LOOKS {
        let mut members = registry.roster(false).await?.members;
        members.retain(|member| is_out_of_reach(own, &member.contact));
        if members.is_empty() {
            break;
        }
        for member in members {
            if *numbers.entry(member.node).or_insert(member.number) != member.number {
                let (name, host) = (plain(&member.contact.name), plain(&member.contact.host));
                return Err(StoreError::configuration(format_args!(
                    "the store is in use by the node `{name}` on the host `{host}`, which cannot \
                     reach this process, because it listens only on loopback; to run on several \
                     machines or pods, give each process a `Cluster` with an address and TLS, and \
                     call `Store::join` instead of `Store::open`"
                )));
            }
        }
        system.sleep(PAUSE).await;
    }
    Ok(())
}
