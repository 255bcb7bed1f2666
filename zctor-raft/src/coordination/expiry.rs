//! The task of a replica that ends leases which are no longer renewed.
//!
//! A holder counts from before it sends a renewal. This task counts from after it has seen that
//! renewal, and `Expire` has no effect if another has followed. So a stale view, a deposed leader
//! or a late command can only delay the end.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use futures_util::future::join_all;
use zctor::System;

use super::table::{Leases, LeasesHandle, PAGE, Record};
use crate::{Replica, Role};

const PERIOD: Duration = Duration::from_millis(250);

/// The time at which each pair of a token and a count of renewals was first seen.
#[derive(Default)]
pub(super) struct Sightings(BTreeMap<(u64, u64), Instant>);

impl Sightings {
    /// Takes all leases, read before `now`, and returns those that have run out.
    pub(super) fn expired(
        &mut self,
        mut leases: Vec<(String, Record)>,
        now: Instant,
    ) -> Vec<(String, Record)> {
        let earlier = std::mem::take(&mut self.0);
        leases.retain(|(_, it)| {
            let version = (it.token, it.renewals);
            let since = earlier.get(&version).copied().unwrap_or(now);
            self.0.insert(version, since);
            // This clock may run a quarter faster than the holder's.
            now.saturating_duration_since(since) > Duration::from_millis(it.millis) * 5 / 4
        });
        leases
    }
}

pub(super) async fn run(system: System, replica: Replica<Leases>, table: LeasesHandle) {
    let mut sightings = Sightings::default();
    while !system.has_ended() {
        system.sleep(PERIOD).await;
        match replica.status().role {
            Role::Stopped => return,
            Role::Leader => {}
            _ => continue,
        }
        if let Some(leases) = list(&table).await {
            let expired = sightings.expired(leases, system.now()).into_iter();
            // The next round repeats those that fail.
            join_all(expired.map(|(name, it)| table.expire(name, it.token, it.renewals))).await;
        }
    }
}

async fn list(table: &LeasesHandle) -> Option<Vec<(String, Record)>> {
    let mut leases: Vec<(String, Record)> = Vec::new();
    loop {
        let after = leases.last().map(|(name, _)| name.clone());
        let page = table.list(after.unwrap_or_default()).await.ok()?;
        let is_last = page.len() < PAGE;
        leases.extend(page);
        if is_last {
            return Some(leases);
        }
    }
}
