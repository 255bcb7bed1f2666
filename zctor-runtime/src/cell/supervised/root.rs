//! Reports the life of a *root*, a supervisor or pool without a parent, to `system/roots.rs`.

use std::sync::atomic::Ordering::Relaxed;

use crate::cell::core::Core;
use crate::cell::flags::SPAWNED_CHILD;
use crate::children::error::ChildError;
use crate::exit::crash::truncate;
use crate::exit::{Crash, ExitReason, Fate, Place, ShutdownReason};
use crate::system::roots::{FailedRoot, RootExit};
use crate::util::catch_panic;

impl Core {
    #[inline]
    pub fn is_root(&self) -> bool {
        self.child_table().is_some()
            && self.parent_link().is_none()
            && !self.has_flag(SPAWNED_CHILD)
    }

    /// Notes that the supervisor gives up, which its exit reason does not say if `on_stop` fails.
    pub(crate) fn set_gave_up(&self) {
        self.rare().gave_up.store(true, Relaxed);
    }

    #[cold]
    pub(crate) fn root_registered(&self) {
        let unnamed = self.name().is_none().then_some(self.id);
        self.system.roots.add(self.profile.id(), unnamed);
    }

    /// Called when the children of a supervisor have started.
    pub(crate) fn children_started(&self) {
        if self.is_root() {
            let name = self.name().map(|name| &**name);
            self.system.roots.started(self.profile.id(), name);
        }
    }

    /// Returns true if a supervisor that has exited for this reason has failed.
    pub(crate) fn has_failed_as_root(&self, reason: &ExitReason) -> bool {
        // The root was told to stop, whatever its `on_stop` then did.
        let was_stopped =
            matches!(reason, ExitReason::Crashed(crash) if crash.place() == Place::Stop);
        self.rare().gave_up.load(Relaxed) || is_failure(reason) && !was_stopped
    }

    #[cold]
    pub(crate) fn root_exited(&self, reason: &ExitReason) {
        let gave_up = self.rare().gave_up.load(Relaxed);
        let exit = if self.system.is_shutting_down() || matches!(reason, ExitReason::Killed) {
            RootExit::Other
        } else if self.has_failed_as_root(reason) {
            let (crash, cause) = origin(reason);
            RootExit::Failed(FailedRoot {
                label: self.label(),
                at: self.system.events.since_start(),
                gave_up,
                crashed: crash.map(|crash| crash.actor().clone()),
                is_panic: crash.is_some_and(Crash::is_panic),
                cause,
            })
        } else {
            RootExit::Orderly
        };
        self.system.roots.exited(self.profile.id(), self.id, exit);
    }
}

fn is_failure(reason: &ExitReason) -> bool {
    match reason {
        ExitReason::ShutdownFor(why) => match &**why {
            ShutdownReason::GaveUp { .. } => true,
            ShutdownReason::AutoShutdown { last, .. } => is_failure(last),
            ShutdownReason::LastHandleDropped { .. } | ShutdownReason::Said(_) => false,
        },
        other => !other.is_orderly(),
    }
}

/// Follows give-ups, failed starts and links to the exit that began them. Returns its crash, if it
/// was one, and its text.
fn origin(mut reason: &ExitReason) -> (Option<&Crash>, String) {
    let mut who = "it".to_owned();
    loop {
        (who, reason) = match reason {
            ExitReason::Crashed(crash) => match crash.failure().and_then(|it| it.downcast_ref()) {
                Some(ChildError::NotStarted { actor, reason, .. }) => {
                    (actor.to_string(), &**reason)
                }
                _ => {
                    // The error's `Display` is the user's code.
                    let cause = catch_panic::catch(|| crash.cause());
                    let cause = cause.as_deref().unwrap_or("an error that cannot be shown");
                    return (Some(crash), truncate(&cause));
                }
            },
            ExitReason::Linked(exit) => (exit.actor().to_string(), exit.reason()),
            ExitReason::ShutdownFor(why) => match &**why {
                ShutdownReason::GaveUp { child, last, .. }
                | ShutdownReason::AutoShutdown { child, last } => (format!("`{child}`"), &**last),
                ShutdownReason::LastHandleDropped { .. } | ShutdownReason::Said(_) => break,
            },
            _ => break,
        };
    }
    let text = truncate(&format_args!("{who} {}", Fate(Some(reason))));
    (None, text)
}
