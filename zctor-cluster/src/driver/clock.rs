//! The time since the start of a node, and a timer on it.

use std::pin::Pin;
use std::task::Context;
use std::time::{Duration, Instant};

use zctor::System;
use zctor::timers::Sleep;

pub(super) struct Clock {
    pub(super) system: System,
    start: Instant,
}

impl Clock {
    pub(super) fn new(system: &System) -> Self {
        Self {
            system: system.unowned(),
            start: system.now(),
        }
    }

    pub(super) fn now(&self) -> Duration {
        self.system.now().saturating_duration_since(self.start)
    }
}

/// The timer of one task.
#[derive(Default)]
pub(super) struct Timer(Option<(Duration, Sleep)>);

impl Timer {
    /// Wakes the task at `deadline` or before.
    ///
    /// Each frame moves a deadline back, so an earlier timer stays until it has fired.
    pub(super) fn wake_by(&mut self, cx: &mut Context<'_>, clock: &Clock, deadline: Duration) {
        if let Some((at, sleep)) = &mut self.0
            && *at <= deadline
            && Pin::new(sleep).poll(cx).is_pending()
        {
            return;
        }
        let mut sleep = clock.system.sleep(deadline.saturating_sub(clock.now()));
        if Pin::new(&mut sleep).poll(cx).is_ready() {
            cx.waker().wake_by_ref();
        }
        self.0 = Some((deadline, sleep));
    }
}
