//! [`FirstTasks`]: holds the first `Task`s of a system back until `shutdown_on_signal` has installed its handlers.
//!
//! A program spawns its tree, and then calls `shutdown_on_signal`. In between, another thread could run a server,
//! whose first request a signal would cut off. The spawn cannot install the handlers, because they stay for the life of
//! the process, and a program that never makes that call would ignore Ctrl-C.

use std::sync::{Arc, OnceLock};
use std::task::{Context, Poll};
use std::time::Duration;

use zctor_executor::Executor;
use zctor_executor::deadline::Deadline;
use zctor_executor::util::platform::Instant;
use zctor_runtime::ExitReason;
use zctor_runtime::internals::Stage;

/// The time that a program has for that call, from the start of its first `Task`.
const PATIENCE: Duration = Duration::from_millis(100);

#[derive(Default)]
pub(crate) struct FirstTasks {
    until: OnceLock<Option<Instant>>,
    /// Ends when they are released.
    hold: Stage,
}

impl zctor_runtime::internals::Extension for FirstTasks {}

impl FirstTasks {
    /// Called when the handlers are installed, and when the program waits for a start instead.
    pub(crate) fn release(&self) {
        self.hold.set_ended(ExitReason::Normal);
    }

    /// Returns the poll of a new `Task`'s wait.
    pub(crate) fn wait(
        &self,
        executor: &Arc<dyn Executor>,
    ) -> impl FnMut(&mut Context<'_>) -> Poll<()> + use<'_> {
        let until = self
            .until
            .get_or_init(|| executor.now().checked_add(PATIENCE));
        let mut deadline = Deadline::new(Arc::clone(executor), *until);
        let is_held = executor.has_real_clock();
        let mut ticket = None;
        move |cx| {
            if is_held && deadline.poll_passed(cx).is_pending() {
                return self.hold.poll_ended(&mut ticket, cx).map(drop);
            }
            Poll::Ready(())
        }
    }
}
