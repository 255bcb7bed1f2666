//! [`Lease`]: the holder's side, which counts from before each command that the group confirms.

use std::fmt;
use std::pin::pin;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use futures_util::future::select;
use tokio::sync::Notify;
use zctor::extend::guard::lock;
use zctor::extend::{LogEntry, Services};

use super::table::Grant;
use super::{Coordinator, LeaseError, Pending};

/// The time that a release is tried beyond the expiry, whose count restarts with each new leader.
const RELEASE_MARGIN: Duration = Duration::from_secs(30);

/// A distributed lock on a name, which expires unless it is renewed. The lease is renewed in the
/// background until it is dropped, released or lost.
///
/// No two leases on a name are [held](Lease::is_held) at the same time, as long as no node's
/// monotonic clock runs more than 25 % faster than another's. But a process can be suspended right
/// after it has checked its lease, so pass the [token](Lease::token) with each write.
/// [`Coordinator`] has an example.
#[must_use = "a lease is released when it is dropped"]
pub struct Lease {
    pub(super) claim: Arc<Claim>,
    token: u64,
    releases_on_drop: bool,
}

/// The part of a lease that its tasks share.
pub(super) struct Claim {
    pub(super) coordinator: Coordinator,
    pub(super) id: u64,
    name: String,
    duration: Duration,
    deadline: Mutex<Option<Instant>>,
    ended: Notify,
}

impl Coordinator {
    /// Takes a lease if the name is free. The lease is lost if it is not renewed for `duration`.
    ///
    /// # Errors
    ///
    /// Returns [`LeaseError::Held`] if the name has a holder, even if the holder is this node. Can
    /// also fail with [`LeaseError::Unavailable`], [`LeaseError::InvalidDuration`] or
    /// [`LeaseError::TooMany`].
    pub fn try_acquire(&self, name: &str, duration: Duration) -> Pending<Lease> {
        self.call(name, |this, name| Lease::take(this, name, duration))
    }

    /// Waits until the name is free and the group answers, and then takes the lease. Waiters are
    /// served in no particular order. The first failure to reach the group is reported on stderr.
    ///
    /// # Errors
    ///
    /// Returns [`LeaseError::InvalidDuration`] unless `duration` is between a second and an hour,
    /// and [`LeaseError::TooMany`] if the group has too many leases.
    pub fn acquire(&self, name: &str, duration: Duration) -> Pending<Lease> {
        self.call(name, |this, name| async move {
            let mut has_reported = false;
            loop {
                match this.try_acquire(&name, duration).await {
                    Err(error @ LeaseError::Unavailable(_)) if !has_reported => {
                        has_reported = true;
                        this.system().report(
                            LogEntry::warn("lease").name(&name),
                            format_args!("still waiting for {name:?}: {error}"),
                        );
                    }
                    Err(LeaseError::Held { .. } | LeaseError::Unavailable(_)) => {}
                    result => return result,
                }
                // Queries keep the waiting out of the log.
                this.pause().await;
                while let Ok(Some(_)) = this.find(&name).await {
                    this.pause().await;
                }
            }
        })
    }
}

/// Returns a valid duration in milliseconds.
pub(super) fn check_duration(duration: Duration) -> Result<u64, LeaseError> {
    match duration.as_millis() {
        millis @ 1_000..=3_600_000 => Ok(millis as u64),
        _ => Err(LeaseError::InvalidDuration(duration)),
    }
}

impl Lease {
    async fn take(
        coordinator: Coordinator,
        name: String,
        duration: Duration,
    ) -> Result<Lease, LeaseError> {
        let (millis, system) = (check_duration(duration)?, coordinator.system());
        let claim = Arc::new(Claim {
            coordinator: coordinator.clone(),
            id: system.random(),
            name: name.clone(),
            duration: Duration::from_millis(millis),
            deadline: Mutex::new(None),
            ended: Notify::new(),
        });
        // Made first, so that its drop undoes a command of unknown outcome.
        let mut lease = Lease {
            claim: Arc::clone(&claim),
            token: 0,
            releases_on_drop: true,
        };
        let (node, sent) = (coordinator.cluster.name().to_owned(), system.now());
        let ask = coordinator
            .table
            .acquire(name.clone(), node, claim.id, millis);
        let grant = coordinator.reply(ask.await)?;
        lease.releases_on_drop = matches!(grant, Grant::Token(_));
        let token = match grant {
            Grant::Token(token) => token,
            Grant::Held(it) => {
                return Err(LeaseError::Held {
                    name,
                    node: it.node,
                });
            }
            Grant::Full => return Err(LeaseError::TooMany),
        };
        lease.token = token;
        let deadline = claim.first_deadline(token, sent).await?;
        *lock(&claim.deadline) = Some(deadline);
        system.spawn(async move {
            select(
                pin!(claim.ends_within(Duration::ZERO)),
                pin!(claim.keep(token)),
            )
            .await;
            claim.end();
        });
        Ok(lease)
    }

    /// Returns the name.
    #[must_use]
    pub fn name(&self) -> &str {
        &self.claim.name
    }

    /// Returns the fencing token, which is greater than all earlier tokens of the group. To protect
    /// a database from former holders, make it refuse any token below the greatest that it has
    /// seen.
    #[must_use]
    pub fn token(&self) -> u64 {
        self.token
    }

    /// Returns true until the lease is lost. Each call reads the clock, so the result is correct
    /// even right after the process was frozen.
    #[must_use]
    pub fn is_held(&self) -> bool {
        !self.remaining().is_zero()
    }

    /// Returns the time for which the lease lasts without another renewal.
    #[must_use]
    pub fn remaining(&self) -> Duration {
        self.claim.remaining()
    }

    /// Waits until the lease is lost, released or dropped. A lost lease is never held again.
    pub fn lost(&self) -> Pending<()> {
        let claim = Arc::clone(&self.claim);
        Pending::new(self.claim.coordinator.system(), async move {
            claim.ends_within(Duration::ZERO).await;
            Ok(())
        })
    }

    /// Releases the lease, and waits until the name is free. Dropping the lease releases it without
    /// waiting.
    ///
    /// # Errors
    ///
    /// Returns [`LeaseError::Unavailable`] if the group does not answer. The release then continues
    /// in the background, as after a drop.
    pub fn release(self) -> Pending<()> {
        self.claim.end();
        Pending::new(&self.claim.coordinator.system().unowned(), async move {
            self.claim.release().await?;
            self.abandon();
            Ok(())
        })
    }

    /// Ends the renewals, and leaves the name taken until the lease expires.
    pub(super) fn abandon(mut self) {
        self.releases_on_drop = false;
    }
}

impl Claim {
    fn now(&self) -> Instant {
        self.coordinator.system().now()
    }

    fn remaining(&self) -> Duration {
        let has_ended = self.coordinator.system().has_ended();
        // The clock is read under the lock, here and in `extend`, so that a loss is final.
        match *lock(&self.deadline) {
            Some(deadline) if !has_ended => deadline.saturating_duration_since(self.now()),
            _ => Duration::ZERO,
        }
    }

    fn extend(&self, sent: Instant) {
        let mut deadline = lock(&self.deadline);
        *deadline = deadline
            .filter(|it| self.now() < *it)
            .map(|_| sent + self.duration);
    }

    fn end(&self) {
        *lock(&self.deadline) = None;
        self.ended.notify_waiters();
    }

    /// Waits until no more than `margin` remains.
    pub(super) async fn ends_within(&self, margin: Duration) {
        loop {
            let ended = self.ended.notified();
            let time = self.remaining().saturating_sub(margin);
            if time.is_zero() {
                return;
            }
            let _ = self.coordinator.system().timeout(time, ended).await;
        }
    }

    async fn renew(&self, token: u64) -> Result<bool, LeaseError> {
        let ask = self.coordinator.table.renew(self.name.clone(), token);
        self.coordinator.reply(ask.await)
    }

    /// Renews a grant that has come late, as after an election, so that most of a new lease remains.
    async fn first_deadline(&self, token: u64, sent: Instant) -> Result<Instant, LeaseError> {
        let is_recent = |sent| self.now() < sent + self.duration / 3;
        if is_recent(sent) {
            return Ok(sent + self.duration);
        }
        let sent = self.now();
        if self.renew(token).await? && is_recent(sent) {
            return Ok(sent + self.duration);
        }
        let reason = "its replies take over a third of the lease; choose a longer duration";
        Err(LeaseError::Unavailable(reason.to_owned()))
    }

    /// Renews the lease until the group refuses.
    async fn keep(&self, token: u64) {
        loop {
            self.ends_within(self.duration * 4 / 5).await;
            let sent = self.now();
            match self.renew(token).await {
                Ok(true) => self.extend(sent),
                Ok(false) => return,
                // The remaining time is still the holder's: a singleton needs it for `on_stop`.
                Err(LeaseError::Closed) => return self.ends_within(Duration::ZERO).await,
                Err(_) => self.coordinator.pause().await,
            }
        }
    }

    /// Ends the lease, and frees the name even if the group answers only after an outage.
    pub(super) fn release_in_background(&self) {
        self.end();
        let ask = self.coordinator.table.release(self.name.clone(), self.id);
        // Sent here, so that it precedes the caller's next command.
        let sent = ask.timeout(self.duration * 5 / 4 + RELEASE_MARGIN).send();
        self.coordinator
            .system()
            .spawn(async move { drop(sent.await) });
    }

    async fn release(&self) -> Result<(), LeaseError> {
        let ask = self.coordinator.table.release(self.name.clone(), self.id);
        self.coordinator.reply(ask.await).map(drop)
    }
}

impl Drop for Lease {
    fn drop(&mut self) {
        self.claim.end();
        if self.releases_on_drop {
            self.claim.release_in_background();
        }
    }
}

impl fmt::Debug for Lease {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Lease")
            .field("name", &self.name())
            .field("token", &self.token)
            .field("remaining", &self.remaining())
            .finish()
    }
}
