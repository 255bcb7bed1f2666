//! [`Effects`]: the hook by which the timers and self-sends of a context go elsewhere.

use std::any::Any;
use std::time::{Duration, SystemTime};

/// Receives the messages that handlers send to their own actor, now or by a timer, in place of the
/// runtime. For example, a durable actor stores them. Install it with
/// `set_effects`.
///
/// It covers [`Context::send`], [`Context::send_after`], [`Context::send_every`],
/// [`Context::timer`] and [`Context::cancel`].
///
/// [`Context::send`]: crate::Context::send
/// [`Context::send_after`]: crate::Context::send_after
/// [`Context::send_every`]: crate::Context::send_every
/// [`Context::timer`]: crate::Context::timer
/// [`Context::cancel`]: crate::Context::cancel
pub trait Effects<P>: Any + Send {
    /// Takes a message that the actor sends to itself.
    fn send(&mut self, message: P);

    /// Sets a timer, which replaces any timer with the same name. Returns a number for it, which
    /// must be below 2⁶³.
    fn set_timer(&mut self, timer: Timer, message: P) -> u64;

    /// Returns the number of the timer with this name, if it is set.
    fn find_timer(&mut self, name: &str) -> Option<u64>;

    /// Cancels the timer with this number. Returns false if it is not set.
    fn cancel_timer(&mut self, number: u64) -> bool;

    /// Cancels the timer with this name. Returns false if it is not set. Override this if a timer
    /// that has fired can leave work behind.
    fn cancel_named_timer(&mut self, name: &str) -> bool {
        let number = self.find_timer(name);
        number.is_some_and(|number| self.cancel_timer(number))
    }

    /// Returns the value of [`Context::time`](crate::Context::time) in a durable actor, from the
    /// system's time.
    fn time(&self, now: SystemTime) -> SystemTime {
        now
    }
}

/// A timer that a handler sets: see [`Effects::set_timer`].
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Timer {
    /// The name that was given to [`Context::timer`](crate::Context::timer), as text.
    pub name: Option<String>,
    /// The time until the timer fires.
    pub delay: Duration,
    /// The time that was given to [`NamedTimer::at`](crate::NamedTimer::at). `delay` has the same
    /// moment, by this system's clock.
    pub at: Option<SystemTime>,
    /// True if the timer fires again after each further `delay`. Its message is made only once.
    pub repeats: bool,
}
