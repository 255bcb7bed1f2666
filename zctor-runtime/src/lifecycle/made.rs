//! Constructors of the variants that layers report, which are non-exhaustive and so cannot be built outside this crate.

use std::sync::Arc;
use std::time::Duration;

use crate::child_name::ChildName;
use crate::exit::{ExitReason, ShutdownReason};
use crate::gate::refusals::CircuitChange;
use crate::id::ActorLabel;
use crate::lifecycle::event::{DropReason, EventKind};

pub fn child_started(child: ChildName, actor: ActorLabel) -> EventKind {
    EventKind::ChildStarted { child, actor }
}

pub fn child_exited(child: ChildName, actor: ActorLabel, reason: ExitReason) -> EventKind {
    EventKind::ChildExited {
        child,
        actor,
        reason,
    }
}

pub fn child_not_started(child: ChildName, actor: ActorLabel, reason: ExitReason) -> EventKind {
    EventKind::ChildNotStarted {
        child,
        actor,
        reason,
    }
}

pub fn unsubscribed(topic: Option<Arc<str>>, carries: &'static str) -> EventKind {
    EventKind::Unsubscribed { topic, carries }
}

pub fn circuit(message: &'static str, change: CircuitChange) -> EventKind {
    EventKind::Circuit { message, change }
}

pub fn dropped(message: &'static str, reason: DropReason, count: u64) -> EventKind {
    EventKind::Dropped {
        message,
        reason,
        count,
    }
}

pub fn gave_up(
    child: ChildName,
    last: Box<ExitReason>,
    max_restarts: u32,
    within: Duration,
) -> ShutdownReason {
    ShutdownReason::GaveUp {
        child,
        last,
        max_restarts,
        within,
    }
}

pub fn auto_shutdown(child: ChildName, last: Box<ExitReason>) -> ShutdownReason {
    ShutdownReason::AutoShutdown { child, last }
}
