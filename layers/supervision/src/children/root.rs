//! Reports the life of a *root*, a supervisor or pool without a parent, to `system/roots.rs`.

use std::sync::atomic::Ordering::Relaxed;

use zctor_executor::util::catch_panic;
use zctor_runtime::internals::{Core, Fate, truncate};
use zctor_runtime::{Crash, ExitReason, Place, ShutdownReason};

use crate::children::error::ChildError;
use crate::children::in_tree::InTree;
use crate::system::roots::{FailedRoot, RootExit, Roots};

/// Notes that the supervisor gives up, which its exit reason does not say if `on_stop` fails.
pub(crate) fn set_gave_up(supervisor: &Core) {
    if let Some(table) = supervisor.child_table() {
        table.gave_up.store(true, Relaxed);
    }
}

#[cold]
pub(crate) fn registered(supervisor: &Core) {
    let unnamed = supervisor.name().is_none().then_some(supervisor.id);
    supervisor
        .system
        .extensions
        .get::<Roots>()
        .add(supervisor.profile.id(), unnamed);
}

/// Called when the children of a supervisor have started.
pub(crate) fn children_started(supervisor: &Core) {
    if supervisor.is_root() {
        let name = supervisor.name().map(|name| &**name);
        supervisor
            .system
            .extensions
            .get::<Roots>()
            .started(supervisor.profile.id(), name);
    }
}

/// Returns true if a supervisor that has exited for this reason has failed.
pub(crate) fn has_failed(supervisor: &Core, reason: &ExitReason) -> bool {
    // The root was told to stop, whatever its `on_stop` then did.
    let was_stopped = matches!(reason, ExitReason::Crashed(crash) if crash.place() == Place::Stop);
    has_given_up(supervisor) || is_failure(reason) && !was_stopped
}

#[cold]
pub(crate) fn exited(supervisor: &Core, reason: &ExitReason) {
    let gave_up = has_given_up(supervisor);
    let exit = if supervisor.system.is_shutting_down() || matches!(reason, ExitReason::Killed) {
        RootExit::Other
    } else if has_failed(supervisor, reason) {
        let (crash, cause) = origin(reason);
        RootExit::Failed(FailedRoot {
            label: supervisor.label(),
            at: supervisor.system.events.since_start(),
            gave_up,
            crashed: crash.map(|crash| crash.actor().clone()),
            is_panic: crash.is_some_and(Crash::is_panic),
            cause,
        })
    } else {
        RootExit::Orderly
    };
    supervisor.system.extensions.get::<Roots>().exited(
        supervisor.profile.id(),
        supervisor.id,
        exit,
    );
}

fn has_given_up(supervisor: &Core) -> bool {
    supervisor
        .child_table()
        .is_some_and(|table| table.gave_up.load(Relaxed))
}

fn is_failure(reason: &ExitReason) -> bool {
    match reason {
        ExitReason::ShutdownFor(why) => match &**why {
            ShutdownReason::GaveUp { .. } => true,
            ShutdownReason::AutoShutdown { last, .. } => is_failure(last),
            _ => false,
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
                | ShutdownReason::AutoShutdown { child, last, .. } => {
                    (format!("`{child}`"), &**last)
                }
                _ => break,
            },
            _ => break,
        };
    }
    let text = truncate(&format_args!("{who} {}", Fate(Some(reason))));
    (None, text)
}
