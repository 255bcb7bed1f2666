//! Waiting on a plain thread: `.wait()`, which other libraries call `block_on`.

use std::fmt;
use std::pin::pin;
use std::task::{Context, Poll};

use zctor_executor::block_on::{self, CannotWait, Sleeper, on_worker_thread};

use crate::deadlock::tracker;
use crate::util::platform::IN_BROWSER;

/// Blocks this thread until a future completes, like `block_on` in other libraries.
///
/// Use it in synchronous code, for example to wait for several futures together. Most of zctor's
/// futures also have their own `wait` method.
///
/// # Errors
/// [`WaitInHandler`] in code that must `.await`, because the wait would block the thread that the
/// future may need.
///
/// # Panics
/// If the thread runs a `zctor::sim::Sim`, and the simulation has nothing left to run before the
/// future is ready. On such a thread the wait drives the simulation's tasks.
///
/// ```
/// use zctor::prelude::*;
///
/// # #[actor] enum Lamp { On }
/// # struct LampState;
/// # #[handlers] impl LampActor for LampState { fn on(&mut self) {} }
/// # fn main() -> zctor::Result<()> {
/// # let system = System::new()?;
/// let lamps = [Lamp::spawn(&system, LampState), Lamp::spawn(&system, LampState)];
/// lamps.iter().for_each(|lamp| lamp.stop());
/// zctor::wait(async {
///     for lamp in &lamps {
///         lamp.stopped().await;
///     }
/// })?;
/// # system.shutdown().wait() }
/// ```
#[doc(alias = "block_on")]
pub fn wait<F: Future>(future: F) -> Result<F::Output, WaitInHandler> {
    if let Some(refusal) = block_on::refusal() {
        return Err(WaitInHandler(refusal));
    }
    wait_unless_worker(future).ok_or(WaitInHandler(CannotWait::Worker))
}

/// Like [`wait`], but not refused on the only thread of a tokio runtime. Returns None on a worker
/// thread.
pub fn wait_unless_worker<F: Future>(future: F) -> Option<F::Output> {
    if on_worker_thread() {
        return None;
    }
    let mut future = pin!(future);
    let mut output = None;
    wait_until(&mut |cx| {
        if let Poll::Ready(value) = future.as_mut().poll(cx) {
            output = Some(value);
        }
        output.is_some()
    });
    output
}

/// Not generic, so that it is compiled once.
fn wait_until(is_ready: &mut dyn FnMut(&mut Context<'_>) -> bool) {
    let sleeper = Sleeper::of_this_thread();
    let waker = sleeper.waker();
    let mut cx = Context::from_waker(&waker);
    let mut blocked = tracker::block(&waker);
    while !is_ready(&mut cx) {
        if let Some(blocked) = &mut blocked {
            blocked.pause(&waker);
        }
        sleeper.sleep_until_woken();
        if let Some(blocked) = &mut blocked {
            blocked.resume();
        }
    }
    drop(blocked);
    sleeper.keep();
}

/// The error of `.wait()` on a thread that must not block. Use `.await` there instead. The error is
/// returned:
///
/// - in a handler that runs on a shared worker thread, because the wait would block other actors;
/// - anywhere in a browser, which has only one thread;
/// - with the feature `tokio`, in async code on the only thread of a tokio runtime in which the
///   handlers of a system run, because no tokio future that they await would ever be ready. While
///   such a system lives, every wait there is refused, even one that is unrelated to the system;
/// - with `System::on_tokio`, in a task on any worker of that runtime, because the actor may be
///   queued for the same worker;
/// - with `System::on_tokio` on a current-thread runtime, after its `block_on` has returned,
///   because no thread would run the actor. Detecting this case takes one second, whereas the other
///   cases fail immediately.
///
/// ```
/// # use zctor::prelude::*;
/// # #[actor] enum Lamp { On }
/// # struct LampState;
/// #[handlers]
/// impl LampActor for LampState {
///     fn on(&mut self, ctx: &mut Context<Lamp>) {
///         let refused = ctx.handle().stopped().wait().unwrap_err();
///         assert!(refused.to_string().contains("make the handler an `async fn`"));
///     }
/// }
/// # fn main() -> zctor::Result<()> {
/// # let system = System::new()?;
/// # let lamp = Lamp::spawn(&system, LampState);
/// # lamp.on()?;
/// # lamp.stop();
/// # assert!(matches!(lamp.stopped().wait()?, zctor::ExitReason::Normal));
/// # system.shutdown().wait() }
/// ```
#[doc(alias = "WaitError")]
#[doc(alias = "BlockOnError")]
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct WaitInHandler(CannotWait);

impl WaitInHandler {
    /// Returns true if the thread is the only one of a tokio runtime.
    pub(crate) fn is_in_runtime(self) -> bool {
        matches!(self.0, CannotWait::Runtime | CannotWait::Undriven)
    }

    pub(crate) const RUNTIME_TEXT: &str = "`.wait()` was called in async code on the only thread of the \
         tokio runtime that the handlers run in, which would stand still; `.await` instead";
    pub(crate) const TEXT: &str = if IN_BROWSER {
        "`.wait()` would block the only thread of this WebAssembly program; `.await` instead"
    } else {
        "`.wait()` was called in a handler or a tokio task, on a thread that \
         other actors need, too; make the handler an `async fn` and `.await` instead, or give the actor \
         a thread of its own with `#[actor(thread = dedicated)]` (a simulation has one thread for all)"
    };
}

impl fmt::Display for WaitInHandler {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self.0 {
            CannotWait::Worker => Self::TEXT,
            CannotWait::Runtime => Self::RUNTIME_TEXT,
            CannotWait::TokioWorker => {
                "`.wait()` was called on a worker of the tokio runtime that runs the actors, which \
                 may need this very thread; `.await` instead"
            }
            CannotWait::Undriven => {
                "`.wait()` was called while no thread drives the tokio runtime that runs the actors; \
                 `.await` instead, inside its `block_on`"
            }
        })
    }
}

impl std::error::Error for WaitInHandler {}

#[cfg(test)]
mod tests {
    use std::thread;

    use super::*;

    #[test]
    fn wait_within_a_wait_ends() {
        let inner = || wait(async { 1 });
        assert_eq!(wait(async move { inner() }), Ok(Ok(1)));
    }

    #[test]
    fn wait_ends_when_woken_from_another_thread() {
        let (sender, receiver) = oneshot::async_channel();
        let other = thread::spawn(move || sender.send(7));
        assert_eq!(wait(receiver), Ok(Ok(7)));
        assert!(other.join().is_ok());
    }

    #[test]
    fn wait_on_a_worker_is_refused() {
        let refused = thread::spawn(|| block_on::as_worker(|| wait(async {})));
        let refused = refused.join();
        assert!(matches!(
            refused,
            Ok(Err(WaitInHandler(CannotWait::Worker)))
        ));
    }
}
