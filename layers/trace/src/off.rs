//! The names of `on/`, for a build without the feature `tracing`.

use std::sync::Arc;
use std::time::Duration;

use zctor_executor::Job;

use crate::{Actor, Level, Report, Sender, Step, Steps};

/// Envelopes may have this field even here: Cargo builds the macros once for a program and its build scripts, so they
/// may have the feature.
#[derive(Debug, Clone, Default)]
pub struct Trace {}

impl Trace {
    pub const NONE: Trace = Trace {};

    #[inline]
    pub fn current() -> Trace {
        Trace::NONE
    }

    #[inline]
    pub fn of_mail(_: &impl Actor) -> Trace {
        Trace::NONE
    }

    #[inline]
    pub fn of_timer(_: &impl Actor, _: Option<Duration>) -> Trace {
        Trace::NONE
    }

    #[inline]
    pub fn of_stream(_: &impl Actor) -> Trace {
        Trace::NONE
    }

    #[inline]
    pub fn is_empty(&self) -> bool {
        true
    }

    #[inline]
    pub fn linked(self) -> Trace {
        self
    }

    #[inline]
    pub fn without_span(self) -> Trace {
        self
    }

    #[inline]
    pub fn unfollowed(self) -> Trace {
        self
    }

    #[inline]
    pub fn map_steps(self, _: impl FnOnce(&[Arc<dyn Step>]) -> Steps) -> Trace {
        self
    }

    #[inline]
    pub fn withdraw(self) {}
}

impl Sender {
    #[inline]
    pub fn current() -> Sender {
        Sender::OUTSIDE
    }
}

pub struct Scope {}

pub type HandlerScope = Scope;

impl Scope {
    #[inline]
    pub fn new(_: &impl Actor, _: Trace) -> Scope {
        Scope {}
    }

    #[inline]
    pub fn current() -> Scope {
        Scope {}
    }

    #[inline]
    pub fn of_message(_: &impl Actor, _: usize, _: Trace) -> Scope {
        Scope {}
    }

    #[inline]
    pub fn of_batch(_: &impl Actor, _: BatchCauses) -> Scope {
        Scope {}
    }

    #[inline(always)]
    pub fn run<T>(self, work: impl FnOnce() -> T) -> T {
        work()
    }
}

pub struct BatchCauses {}

impl BatchCauses {
    #[inline]
    pub fn new(_: usize, _: impl ExactSizeIterator<Item = Trace>) -> BatchCauses {
        BatchCauses {}
    }
}

#[macro_export]
macro_rules! scoped {
    ($scope:expr, $how:ident $future:expr) => {{
        let _ = $scope;
        $future
    }};
}

#[inline]
pub fn may_have_cause() -> bool {
    false
}

#[inline]
pub fn mark_failed() {}

pub fn trace_depth() -> u8 {
    0
}

pub fn at_trace_depth<T>(_: u8, deliver: impl FnOnce() -> T) -> T {
    deliver()
}

#[inline]
pub fn is_read(_: Level) -> bool {
    false
}

pub fn event(_: Report) -> Job {
    Box::new(|| {})
}
