//! [`Slots`]: how many jobs a node may claim now, by its own concurrency and by the verdicts on its last claims.

use crate::base::time::{Millis, Uptime};

const MAX_LOCK_PAUSE: Millis = 250;

/// A limit that holds on all nodes together.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Limit {
    Concurrency,
    Rate,
}

pub(super) struct Slots {
    pub(super) total: usize,
    /// Includes the `pending` claims, which have no verdict yet.
    used: usize,
    pending: usize,
    /// The most pending claims. It falls to 1 at a limit, and then doubles with each commit.
    quota: usize,
    pub(super) paused_until: Uptime,
    /// The time since which each claim has met a lock.
    locked_since: Option<Uptime>,
    /// The last limit that has refused a claim, until the node is full or idle.
    pub(super) limit: Option<Limit>,
}

impl Slots {
    pub(super) fn new(total: usize) -> Slots {
        Slots {
            total,
            used: 0,
            pending: 0,
            quota: total,
            paused_until: Uptime::START,
            locked_since: None,
            limit: None,
        }
    }

    pub(super) fn running(&self) -> usize {
        self.used - self.pending
    }

    pub(super) fn has_pending(&self) -> bool {
        self.pending > 0
    }

    pub(super) fn is_full(&self) -> bool {
        self.used >= self.total
    }

    pub(super) fn may_claim(&self, now: Uptime) -> bool {
        !self.is_full() && self.pending < self.quota && self.paused_until <= now
    }

    pub(super) fn reserve(&mut self) {
        self.used += 1;
        self.pending += 1;
    }

    /// Uses a slot without a claim, even if none is free.
    pub(super) fn occupy(&mut self) {
        self.used += 1;
    }

    pub(super) fn cancel(&mut self) {
        self.used -= 1;
        self.pending -= 1;
    }

    pub(super) fn confirm(&mut self) {
        self.pending -= 1;
        self.locked_since = None;
        self.quota = self.quota.saturating_add(1);
        if self.running() >= self.total {
            self.limit = None;
        }
    }

    /// A job that ends makes room under the shared concurrency too.
    pub(super) fn free(&mut self) {
        self.used -= 1;
        if self.limit == Some(Limit::Concurrency) {
            self.paused_until = Uptime::START;
            self.quota = self.quota.max(self.pending + 1);
        }
    }

    /// The pause grows, because another node's commit soon ends, but an administrator's lock can stay for hours.
    pub(super) fn meet_lock(&mut self, now: Uptime, random: u64) {
        let waited = now - *self.locked_since.get_or_insert(now);
        self.paused_until = now + 1 + (random % 8).cast_signed() + (waited / 4).min(MAX_LOCK_PAUSE);
    }

    pub(super) fn meet(&mut self, limit: Limit, until: Uptime) {
        (self.limit, self.quota, self.paused_until) = (Some(limit), 1, until);
        self.locked_since = None;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lasting_lock_slows_claims_until_one_succeeds() {
        let mut slots = Slots::new(1);
        for _ in 0..64 {
            slots.meet_lock(slots.paused_until, 0);
        }
        let now = slots.paused_until;
        assert!((5_000..16_000).contains(&(now - Uptime::START)));
        slots.reserve();
        slots.confirm();
        slots.meet_lock(now, 0);
        assert_eq!(slots.paused_until, now + 1);
    }
}
