//! The check that a node with only the store's own cluster starts beside no node of its machine that lacks a key.
//!
//! The two could never link. `loopback.rs` and `start.rs` find the nodes of other machines that are out of reach.

use std::collections::HashMap;
use std::time::Duration;

use zctor::System;
use zctor::extend::guard::plain;

use super::unreached::BRIDGE_THERE;
use crate::backend::node_keys::KeyTable;
use crate::backend::roster::{Contact, Member, Registry};
use crate::base::error::StoreError;

/// A node is watched for so many pauses. In that time an idle one commits several times, and one that has lost
/// the row of its key sees this node, and stores the key again.
const LOOKS: u32 = 25;
const PAUSE: Duration = Duration::from_millis(100);

/// Fails if such a node is running. The row of a process that has died is no obstacle.
pub(super) async fn check(
    system: &System,
    registry: &dyn Registry,
    table: &dyn KeyTable,
    own: &Contact,
) -> Result<(), StoreError> {
    let mut numbers = HashMap::new();
    let mut running = None;
    for _ in 0..LOOKS {
        let members = without_keys(registry, table, own).await?;
        if members.is_empty() {
            return Ok(());
        }
        for member in &members {
            numbers.entry(member.node).or_insert(member.number);
        }
        running = members
            .into_iter()
            .find(|it| numbers[&it.node] != it.number);
        system.sleep(PAUSE).await;
    }
    let Some(member) = running else {
        return Ok(());
    };
    let name = plain(&member.contact.name);
    let problem =
        format!("the node `{name}` on this host has no key, so this node cannot connect to it");
    // A release that records itself starts without a key only in a cluster of the program.
    Err(match table.release_of(member.node).await? {
        Some(_) => StoreError::configuration(format_args!("{problem}; {BRIDGE_THERE}")),
        None => StoreError::configuration(format_args!(
            "{problem}; if it uses `open`, restart it so that it stores a key, and then start this node (if it still \
             has none, the warning at its start names the cause); otherwise {BRIDGE_THERE}"
        )),
    })
}

async fn without_keys(
    registry: &dyn Registry,
    table: &dyn KeyTable,
    own: &Contact,
) -> Result<Vec<Member>, StoreError> {
    let mut peers = table.peers(own.clone()).await?;
    peers.retain(|it| it.key.is_none() && it.contact.host == own.host);
    if peers.is_empty() {
        return Ok(Vec::new());
    }
    let mut members = registry.roster(false).await?.members;
    members.retain(|member| peers.iter().any(|it| it.contact == member.contact));
    Ok(members)
}
