//! The rate limit and the circuit breaker that a message passes before it is queued.
//!
//! A circuit breaker ignores results that say nothing about the health of the actor: it has stopped,
//! its mailbox is full, or the caller has gone. `NoReply` is a failure, since a deferred or batched
//! ask ends with it when its handler fails.

use std::pin::Pin;
use std::task::{Context, Poll, ready};

use crate::mailbox::refused::Refused;
use crate::messaging::ask_error::AskError;
use crate::resilience::breaker::machine::Outcome;
use crate::resilience::breaker::{CircuitBreaker, GuardedCall};
use crate::resilience::rate_limiter::{Acquire, Limited, RateLimiter};
use crate::util::catch_panic;

/// The rate limit of one message.
pub(crate) struct Throttle {
    limiter: RateLimiter,
    state: State,
}

enum State {
    /// A message without a permit is refused.
    Rejects,
    /// A message without a permit waits for one.
    Waits,
    Waiting(Box<Acquire>),
    Passed,
}

impl Throttle {
    pub(crate) fn new(limiter: &RateLimiter, waits: bool) -> Throttle {
        Throttle {
            limiter: limiter.clone(),
            state: if waits { State::Waits } else { State::Rejects },
        }
    }

    /// Takes a permit without waiting.
    pub(crate) fn try_now(&mut self) -> Result<(), Limited> {
        if let State::Passed = self.state {
            return Ok(());
        }
        // Leaves the line of those that wait for permits.
        self.state = State::Rejects;
        self.limiter.try_acquire()?;
        self.state = State::Passed;
        Ok(())
    }

    /// Takes a permit, and waits for one if that is the option.
    pub(crate) fn poll(&mut self, cx: &mut Context<'_>) -> Poll<Result<(), Limited>> {
        if let State::Waits = self.state {
            self.state = State::Waiting(Box::new(self.limiter.acquire()));
        }
        let State::Waiting(acquire) = &mut self.state else {
            return Poll::Ready(self.try_now());
        };
        ready!(Pin::new(&mut **acquire).poll(cx))?;
        self.state = State::Passed;
        Poll::Ready(Ok(()))
    }
}

/// The circuit breaker and the rate limit of one ask.
pub(crate) struct Guard<E> {
    circuit: Option<Circuit<E>>,
    throttle: Option<Throttle>,
}

struct Circuit<E> {
    breaker: CircuitBreaker,
    /// Returns true for errors that do not count as failures.
    ignores: fn(&AskError<E>) -> bool,
    call: Option<GuardedCall>,
}

impl<E> Drop for Circuit<E> {
    fn drop(&mut self) {
        // The ask was dropped before its end, which says nothing about the actor.
        if let Some(call) = self.call.take() {
            call.ignore();
        }
    }
}

impl<E> Guard<E> {
    pub(crate) fn new(
        breaker: Option<&CircuitBreaker>,
        ignores: fn(&AskError<E>) -> bool,
        throttle: Option<Throttle>,
    ) -> Guard<E> {
        let circuit = breaker.map(|breaker| Circuit {
            breaker: breaker.clone(),
            ignores,
            call: None,
        });
        Guard { circuit, throttle }
    }

    /// Returns true if the message may wait for a permit.
    pub(crate) fn may_wait(&self) -> bool {
        let throttle = self.throttle.as_ref();
        throttle.is_some_and(|throttle| !matches!(throttle.state, State::Rejects))
    }

    /// Returns true while the ask waits for a permit.
    pub(crate) fn is_waiting(&self) -> bool {
        let throttle = self.throttle.as_ref();
        throttle.is_some_and(|throttle| matches!(throttle.state, State::Waiting(_)))
    }

    /// Lets the message pass now or not at all.
    pub(crate) fn try_now(&mut self) -> Result<(), Refused> {
        self.check_breaker()?;
        if let Some(throttle) = &mut self.throttle {
            throttle.try_now().map_err(Refused::Limited)?;
        }
        self.begin()
    }

    /// Lets the message pass, and waits for a permit if that is the option.
    pub(crate) fn poll(&mut self, cx: &mut Context<'_>) -> Poll<Result<(), Refused>> {
        // No message waits for a permit before an open breaker.
        self.check_breaker()?;
        if let Some(throttle) = &mut self.throttle {
            ready!(throttle.poll(cx)).map_err(Refused::Limited)?;
        }
        Poll::Ready(self.begin())
    }

    fn check_breaker(&self) -> Result<(), Refused> {
        match &self.circuit {
            Some(circuit) if circuit.call.is_none() => circuit
                .breaker
                .refuse_if_open()
                .map_err(Refused::CircuitOpen),
            _ => Ok(()),
        }
    }

    fn begin(&mut self) -> Result<(), Refused> {
        if let Some(circuit) = &mut self.circuit
            && circuit.call.is_none()
        {
            circuit.call = Some(circuit.breaker.begin().map_err(Refused::CircuitOpen)?);
        }
        Ok(())
    }

    /// Reports the result of the ask to the circuit breaker.
    pub(crate) fn report<T>(&mut self, result: &Result<T, AskError<E>>) {
        let Some(circuit) = &mut self.circuit else {
            return;
        };
        let Some(call) = circuit.call.take() else {
            return;
        };
        // The predicate is the user's code. If it panics, the error counts.
        let ignored = |error| catch_panic::catch(|| (circuit.ignores)(error)).unwrap_or(false);
        call.end(match result {
            Ok(_) => Outcome::Success,
            Err(
                error @ (AskError::Failed(_)
                | AskError::Crashed { .. }
                | AskError::Timeout { .. }
                | AskError::Unavailable { .. }
                | AskError::OutcomeUnknown { .. }
                | AskError::Rejected { .. }
                | AskError::NoReply { .. }),
            ) if !ignored(error) => Outcome::Failure,
            Err(_) => Outcome::Ignored,
        });
    }
}
