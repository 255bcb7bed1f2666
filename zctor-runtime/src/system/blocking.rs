//! The future of blocking work, which runs on threads of its own.

use std::fmt;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use zctor_executor::Executor;
use zctor_executor::budget::Unit;

use crate::exit::Cause;
use crate::system::watchers::BlockingJob;
use crate::tasks::wait::{WaitInHandler, wait};
use crate::util::catch_panic::{self, Contained};
use crate::util::platform::IN_BROWSER;

/// Work that runs on a thread where it may block: see
/// [`System::spawn_blocking`](crate::System::spawn_blocking).
///
/// # Errors
/// [`BlockingError`], if the work panicked or never started.
///
/// # Cancel safety
/// If the future is dropped, the work continues, and its result is dropped.
///
/// ```
/// use zctor::prelude::*;
///
/// # fn main() -> zctor::Result<()> {
/// let system = System::new()?;
/// let lines = system.spawn_blocking(|| std::fs::read_to_string("Cargo.toml").map(|t| t.lines().count()));
/// assert!(lines.wait()?? > 10);
/// # system.shutdown().wait() }
/// ```
#[must_use = "the work runs in any case; await what it returns, or wait for it with `.wait()`"]
pub struct Blocking<T>(Option<oneshot::AsyncReceiver<Result<T, String>>>, Unit);

impl<T> Unpin for Blocking<T> {}

impl<T: Send + 'static> Blocking<T> {
    pub(crate) fn start(
        executor: &dyn Executor,
        job: Option<BlockingJob>,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Self {
        let (sender, receiver) = oneshot::async_channel();
        // Work that cannot be begun is dropped by the caller or at a shutdown.
        let work = Contained::new(work);
        let token = crate::tasks::blocking_work::token();
        let run = move || {
            let result =
                catch_unwind(AssertUnwindSafe(work.into_inner())).map_err(Cause::take_text);
            // Before the result, so that a caller who has awaited the work finds it finished.
            drop(token);
            // The future may be dropped.
            let _ = sender.send(result);
        };
        executor.run_blocking(Box::new(move || match job {
            Some(job) => job.run(run),
            None => run(),
        }));
        Blocking(Some(receiver), Unit::Owed)
    }

    /// Blocks this thread until the work has finished.
    ///
    /// # Errors
    /// If the work panicked or never started, or this is called in a handler on a shared worker
    /// thread.
    pub fn wait(mut self) -> Result<T, BlockingError> {
        wait(&mut self).unwrap_or_else(|refused| Err(BlockingError::WaitInHandler(refused)))
    }
}

impl<T> Future for Blocking<T> {
    type Output = Result<T, BlockingError>;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        ready!(self.1.poll(cx));
        // The result was returned already.
        let Some(receiver) = &mut self.0 else {
            return Poll::Pending;
        };
        let outcome = ready!(Pin::new(receiver).poll(cx));
        self.0 = None;
        Poll::Ready(match outcome {
            Ok(Ok(value)) => Ok(value),
            Ok(Err(text)) => Err(BlockingError::Panicked(text)),
            Err(_) => Err(BlockingError::NotDone),
        })
    }
}

impl<T> Drop for Blocking<T> {
    fn drop(&mut self) {
        // A result that was not taken is dropped here, which may panic.
        if let Some(receiver) = self.0.take() {
            catch_panic::dispose(receiver);
        }
    }
}

impl<T> fmt::Debug for Blocking<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Blocking")
    }
}

/// The reason why blocking work has no result.
///
/// ```
/// use zctor::prelude::*;
/// use zctor::BlockingError;
///
/// # fn main() -> zctor::Result<()> {
/// let system = System::new()?;
/// let work: zctor::Blocking<()> = system.spawn_blocking(|| panic!("no disk"));
/// assert_eq!(work.wait(), Err(BlockingError::Panicked("no disk".to_owned())));
/// # system.shutdown().wait() }
/// ```
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum BlockingError {
    /// The work panicked, with this message.
    Panicked(String),
    /// The work never started, because its system has shut down or the operating system could not
    /// start a thread. A browser never has such a thread.
    NotDone,
    /// `.wait()` was called in a handler on a shared worker thread.
    WaitInHandler(WaitInHandler),
}

impl fmt::Display for BlockingError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            BlockingError::Panicked(text) => write!(f, "the blocking work panicked: {text}"),
            BlockingError::NotDone if IN_BROWSER => {
                f.write_str("the blocking work was not begun, because this WebAssembly program has only one thread")
            }
            BlockingError::NotDone => f.write_str(
                "the blocking work was not begun: its system has ended, or there is no thread for it",
            ),
            BlockingError::WaitInHandler(refused) => refused.fmt(f),
        }
    }
}

impl std::error::Error for BlockingError {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        match self {
            Self::WaitInHandler(error) => Some(error),
            _ => None,
        }
    }
}
