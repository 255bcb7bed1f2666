//! Replaces `test_clock/` without the feature `test`. No value of these types can exist, so the compiler removes the
//! branches that use one.

use std::convert::Infallible;
use std::sync::Weak;
use std::time::{Duration, SystemTime};

use crate::StallHandler;
use crate::task::TaskTag;
use crate::timer_queue::{TimerAction, TimerId};
use crate::util::platform::Instant;

#[derive(Debug)]
pub enum ManualClock {}

impl ManualClock {
    pub(crate) fn join(&self, _: Duration) -> SystemClock {
        match *self {}
    }
}

#[derive(Clone)]
pub(crate) struct SystemClock {
    pub(crate) activity: Activity,
}

impl SystemClock {
    pub(crate) fn now(&self) -> Instant {
        match self.activity.0 {}
    }

    pub(crate) fn time(&self) -> SystemTime {
        match self.activity.0 {}
    }

    pub(crate) fn set_timer(&self, _: Instant, _: TimerAction) -> (TimerId, Option<TimerAction>) {
        match self.activity.0 {}
    }

    pub(crate) fn cancel_timer(&self, _: TimerId) -> Option<TimerAction> {
        match self.activity.0 {}
    }

    pub(crate) fn leave(&self) -> Vec<(TimerId, TimerAction)> {
        match self.activity.0 {}
    }
}

#[derive(Clone)]
pub(crate) struct Activity(Infallible);

impl Activity {
    pub(crate) fn queued(&self) {}

    pub(crate) fn dropped(&self) {}

    pub(crate) fn begin(&self, _: Option<TaskTag>) -> Activity {
        match self.0 {}
    }

    pub(crate) fn set_stall_handler(&self, _: Weak<dyn StallHandler>) {}
}
