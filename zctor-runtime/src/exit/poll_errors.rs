//! Errors in one poll of an actor that other actors are involved in, kept by `deadlock/tracker.rs`
//! until the poll is over.
//!
//! **Failed asks.** `self.directory.lookup(name).await?` fails with the error that another actor
//! answered with, and [`AskError::Failed`](crate::AskError::Failed) has room for that error
//! alone. So each ask that fails in a handler is remembered, and a handler that ends by such an
//! error is reported with the ask, the actor, and the error's own text.
//!
//! **Callers.** The reply channel of an ask is dropped while the panic of the handler unwinds, or by the `?` with
//! which a handler leaves its `Reply`. The reason is known only afterwards. So the caller gets a channel for the
//! [`Crash`], which is closed when the poll is over, with the reason or without.

use std::any::Any;
use std::error::Error;
use std::fmt;
use std::sync::Mutex;

use crate::exit::crash::{Cause, Crash};
use crate::failure::{Failure, WithCauses};
use crate::id::ActorLabel;
use crate::util::catch_panic;

/// The crash that the caller of an ask gets. Never locked: the mutex makes the reply channel `Sync`,
/// and so the state of an actor that keeps one.
pub(crate) type CrashReceiver = Mutex<oneshot::AsyncReceiver<Crash>>;

/// Returns the declared error of one variant; None for every other value.
pub(crate) type ErrorText = fn(AnyError<'_>) -> Option<Declared<'_>>;

/// A declared error, by the best trait that it has. It displays as reports show it.
#[allow(missing_debug_implementations)]
#[derive(Clone, Copy)]
pub enum Declared<'a> {
    /// Its message, and the error whose `source()` it has.
    Error(&'a dyn fmt::Display, &'a (dyn Error + 'static)),
    Display(&'a dyn fmt::Display),
    Debug(&'a dyn fmt::Debug),
}

impl fmt::Display for Declared<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Declared::Error(error, _) | Declared::Display(error) => error.fmt(f),
            Declared::Debug(error) => write!(f, "{error:?}"),
        }
    }
}

/// A value that may be the declared error of a variant, or hold it.
#[derive(Clone, Copy, Debug)]
pub enum AnyError<'a> {
    /// The error as a handler returns it.
    Declared(&'a dyn Any),
    /// An error that may be an `AskError` with the declared error.
    OfCaller(&'a (dyn Error + 'static)),
}

/// An ask that the asked actor answered with an error.
#[derive(Debug)]
pub(crate) struct FailedAsk {
    pub(crate) actor: ActorLabel,
    pub(crate) message: &'static str,
    pub(crate) text: ErrorText,
}

/// The number of failed asks that are remembered.
const MAX_FAILED_ASKS: usize = 8;

#[derive(Debug, Default)]
pub(crate) struct PollErrors {
    /// The latest last.
    failed_asks: Vec<FailedAsk>,
    callers: Vec<oneshot::Sender<Crash>>,
}

impl PollErrors {
    pub(crate) const fn new() -> PollErrors {
        PollErrors {
            failed_asks: Vec::new(),
            callers: Vec::new(),
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.failed_asks.is_empty() && self.callers.is_empty()
    }

    pub(crate) fn has_callers(&self) -> bool {
        !self.callers.is_empty()
    }

    pub(crate) fn add_failed_ask(&mut self, ask: FailedAsk) {
        if self.failed_asks.len() == MAX_FAILED_ASKS {
            self.failed_asks.remove(0);
        }
        self.failed_asks.push(ask);
    }

    /// Returns the receiver of the crash for the caller of an ask.
    pub(crate) fn add_caller(&mut self) -> CrashReceiver {
        let (sender, receiver) = oneshot::async_channel();
        self.callers.push(sender);
        Mutex::new(receiver)
    }

    /// Returns the cause of a crash by this error.
    pub(crate) fn cause_of(&self, failure: Failure) -> Cause {
        match catch_panic::catch(|| self.explain(&failure)).flatten() {
            Some(text) => Cause::Ask(failure, text),
            None => Cause::Error(failure),
        }
    }

    /// Returns the text of `failure` with the ask that it comes from, if it comes from one.
    fn explain(&self, failure: &Failure) -> Option<String> {
        if self.failed_asks.is_empty() {
            return None;
        }
        let mut found = false;
        let text = WithCauses(failure).text(&mut |error| {
            let mut asks = self.failed_asks.iter().rev();
            let text = asks.find_map(|ask| {
                let text = (ask.text)(AnyError::OfCaller(error))?;
                let FailedAsk { actor, message, .. } = ask;
                Some(format!(
                    "{actor} answered `{message}` with an error: {text}"
                ))
            });
            found |= text.is_some();
            text
        });
        found.then_some(text)
    }

    /// Sends the crash to the callers.
    pub(crate) fn report(mut self, crash: &Crash) {
        if self.callers.is_empty() {
            return;
        }
        let crash = crash.truncated();
        for caller in self.callers.drain(..) {
            // The waker of the caller may be foreign code.
            catch_panic::catch(|| drop(caller.send(crash.clone())));
        }
    }
}

impl Drop for PollErrors {
    fn drop(&mut self) {
        // To drop a sender wakes its caller.
        if !self.callers.is_empty() {
            catch_panic::drop_each(self.callers.drain(..));
        }
    }
}
