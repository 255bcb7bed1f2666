//! The times at which a replica takes a snapshot and cuts its log.
//!
//! A member that lags needs old entries, or time to receive a snapshot. It may delay the leader's cut,
//! but only until the log has grown by an *allowance*. Then it is left behind, and gets a new snapshot.

use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;

use zctor::extend::LogEntry;

use super::member::{Member, Raft, Topic};
use super::status::{Metrics, index_of, names};
use crate::runtime::sleep;

/// The allowance, in multiples of the usual log and the snapshot.
const ALLOWANCE: u64 = 4;

impl Member {
    /// Takes snapshots when they are due, or when they replace damaged data.
    pub(super) async fn keep_log_short(self: Arc<Self>, raft: Raft) {
        let mut taken_at = self.system().now();
        // The bytes that were appended before the last snapshot, and before the last one with a cut.
        let (mut at_snapshot, mut at_cut) = (0, 0);
        let (mut held_until, mut failures) = (taken_at, 0);
        // The index up to which the log must be cut, to get rid of a damaged entry.
        let mut damaged_up_to = 0;
        loop {
            sleep(self.config.heartbeat * (1 << failures)).await;
            let (bytes, now) = (self.store.appended_bytes(), self.system().now());
            let metrics = self.metrics();
            let cut = index_of(metrics.snapshot).saturating_sub(self.config.keep_entries);
            let is_cut = index_of(metrics.purged) >= cut.max(damaged_up_to);
            if is_cut {
                at_cut = at_snapshot;
            }
            // Until the cut, openraft keeps reading the damaged entry.
            let is_repairing = index_of(metrics.purged) < damaged_up_to;
            if damaged_up_to > 0 && !is_repairing {
                damaged_up_to = 0;
                self.store.forget_log_damage();
            }
            let is_overgrown = bytes - at_cut >= self.allowance();
            if !is_cut && (is_overgrown || is_repairing) {
                self.controls.leave_behind(cut.max(damaged_up_to));
            }
            self.warn_of_lag(&metrics, (!is_cut && is_overgrown).then_some(cut));
            // The receiver of a snapshot needs the entries after it, and time to ask for them.
            if self.controls.is_sending_snapshot() {
                held_until = now + self.config.election_timeout;
            }
            let is_due = bytes - at_snapshot >= self.config.snapshot_bytes
                || now - taken_at >= self.config.snapshot_age;
            let damage = self.store.damage().filter(|_| !is_repairing);
            self.is_unrepaired.fetch_and(damage.is_some(), Relaxed);
            if damage.is_none() && (!is_due || now < held_until && !is_overgrown) {
                continue;
            }
            let taken = self.take_snapshot().await;
            self.is_unrepaired
                .store(damage.is_some() && taken.is_err(), Relaxed);
            let Ok(index) = taken else {
                failures = (failures + 1).min(9);
                continue;
            };
            (at_snapshot, taken_at, failures) = (bytes, now, 0);
            if let Some(damage) = damage {
                if self.store.forget_log_damage() {
                    damaged_up_to = index;
                    raft.trigger().purge_log(index).await.ok();
                }
                let text =
                    format!("{damage}. A new snapshot has replaced that data: check the disk");
                self.report(LogEntry::error("replica"), &text);
            }
        }
    }

    fn allowance(&self) -> u64 {
        let snapshot = self.store.snapshot().map_or(0, |(_, data)| data.len());
        snapshot
            .saturating_add(self.config.snapshot_bytes)
            .saturating_mul(ALLOWANCE)
    }

    /// Warns of the members that are left behind at a cut, until all have caught up with the log.
    fn warn_of_lag(&self, metrics: &Metrics, forced_cut: Option<u64>) {
        let cut = forced_cut.unwrap_or(index_of(metrics.purged));
        let members = metrics.replication.iter().flatten();
        let behind = members.filter(|(_, matched)| index_of(**matched) < cut);
        let behind = names(&metrics.membership_config, behind.map(|(id, _)| *id));
        if behind.is_empty() {
            self.warn(Topic::Lag, None);
        } else if forced_cut.is_some() {
            let text = "cannot keep up with the log, and will get a snapshot: check disk and link";
            self.warn(Topic::Lag, Some(format!("{behind} {text}")));
        }
    }
}
