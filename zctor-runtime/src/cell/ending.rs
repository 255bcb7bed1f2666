//! [`Ended`]: why the state and the background work of an incarnation are dropped.
//!
//! Both are dropped before the actor has its exit reason, and may have replies in them. So the reason for their
//! callers is recorded as soon as it is known.

use crate::cell::core::Core;
use crate::exit::crash::summary;
use crate::exit::{Cause, Crash, ExitReason};
use crate::failure::{Failure, WithCauses};
use crate::id::ActorId;
use crate::util::lock::lock;

#[derive(Clone)]
pub struct Ended {
    pub actor: ActorId,
    /// None after a stop or a kill.
    pub failure: Option<ExitReason>,
}

impl Core {
    /// Records the failure that is to crash the actor, unless it has one already.
    pub(crate) fn note_failure(&self, failure: &Failure) {
        self.note_time_of_failure();
        let crash = self.crash_by(Cause::Error(summary(failure, &WithCauses(failure))));
        lock(&self.traffic().crash).get_or_insert(crash);
    }

    /// Forgets that failure, before the next incarnation.
    pub(crate) fn forget_failure(&self) {
        self.traffic_if_any()
            .map(|traffic| lock(&traffic.crash).take());
    }

    /// Returns a crash of the current handler or hook.
    pub(crate) fn crash_by(&self, cause: Cause) -> Crash {
        Crash::new(self.label(), self.place(), cause).with_batch(self.batch_in_hand())
    }

    /// Returns what is known now of the end of the current incarnation.
    pub(crate) fn ended(&self) -> Ended {
        let crash = match std::thread::panicking() {
            // The message of a panic is known only once that is caught.
            true => Some(self.crash_by(Cause::Error(Failure::msg("panicked")))),
            false => self
                .traffic_if_any()
                .and_then(|traffic| lock(&traffic.crash).clone()),
        };
        let by_link = || Some(self.kill_reason().truncated()).filter(|it| !it.is_stop());
        let failure = crash
            .map(ExitReason::Crashed)
            .or_else(|| self.is_killed().then(by_link)?);
        Ended {
            actor: self.id,
            failure,
        }
    }
}
