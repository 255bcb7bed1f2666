//! Waiting on a plain thread: `.wait()`, which other libraries call `block_on`.

use std::cell::Cell;
use std::fmt;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::{AcqRel, Acquire};
use std::task::{Context, Poll, Wake, Waker};
use std::thread::{self, Thread};
use std::time::Duration;

use crate::deadlock::tracker;
#[cfg(feature = "test")]
use crate::executor::test_waits;
use crate::util::platform::{IN_BROWSER, Instant};

/// How often a thread reads the flag of its waker before it parks.
const SPINS: u32 = 200;

thread_local! {
    static ROLE: Cell<Role> = const { Cell::new(if IN_BROWSER { Role::Worker } else { Role::Other }) };
    /// The waker of the last wait, kept so that the next one allocates nothing.
    static WAKER: Cell<Option<Arc<ThreadWaker>>> = const { Cell::new(None) };
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Role {
    /// Runs many actors, and must never block.
    Worker,
    /// Runs one actor, which may block it.
    Dedicated,
    /// Runs no actors.
    Other,
}

pub(crate) fn mark_worker_thread() {
    ROLE.set(Role::Worker);
}

pub(crate) fn mark_dedicated_thread() {
    ROLE.set(Role::Dedicated);
}

/// Returns true if other actors need this thread.
pub(crate) fn on_worker_thread() -> bool {
    ROLE.get() == Role::Worker
}

/// Returns true on a thread that runs actors. One of them would wait for itself if the thread
/// waited for all.
pub(crate) fn on_actor_thread() -> bool {
    ROLE.get() != Role::Other
}

/// Runs `work` on this thread as on a worker thread, where a wait is refused.
#[inline]
pub(crate) fn as_worker<T>(work: impl FnOnce() -> T) -> T {
    let _before = scopeguard::guard(ROLE.replace(Role::Worker), |before| ROLE.set(before));
    work()
}

struct ThreadWaker {
    thread: Thread,
    woken: AtomicBool,
}

#[cfg(feature = "test")]
impl AsRef<AtomicBool> for ThreadWaker {
    fn as_ref(&self) -> &AtomicBool {
        &self.woken
    }
}

impl Wake for ThreadWaker {
    fn wake(self: Arc<Self>) {
        self.wake_by_ref();
    }

    fn wake_by_ref(self: &Arc<Self>) {
        if !self.woken.swap(true, AcqRel) {
            self.thread.unpark();
        }
    }
}

/// Waits until `condition` holds, for what happens soon and wakes nothing. Returns false if that
/// takes longer than `limit`.
pub(crate) fn poll_until(limit: Duration, mut condition: impl FnMut() -> bool) -> bool {
    let begun = Instant::now();
    while !condition() {
        if begun.elapsed() >= limit {
            return false;
        }
        thread::sleep(Duration::from_millis(1));
    }
    true
}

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
    #[cfg(all(feature = "tokio", not(target_family = "wasm")))]
    if !on_worker_thread()
        && let Some(refusal) = refusal_by_tokio()
    {
        return Err(WaitInHandler(refusal));
    }
    wait_unless_worker(future).ok_or(WaitInHandler(CannotWait::Worker))
}

/// Returns the reason why this thread must not block, if a system needs it for a tokio runtime.
#[cfg(all(feature = "tokio", not(target_family = "wasm")))]
fn refusal_by_tokio() -> Option<CannotWait> {
    #[cfg(feature = "test")]
    if test_waits::has_simulation() {
        return None;
    }
    if !crate::executor::tokio_context::on_needed_thread() {
        let stalls = crate::executor::on_tokio::would_stall_a_host();
        return stalls.then_some(CannotWait::Undriven);
    }
    let workers = tokio::runtime::Handle::try_current()
        .ok()?
        .metrics()
        .num_workers();
    Some(match workers {
        1 => CannotWait::Runtime,
        _ => CannotWait::TokioWorker,
    })
}

/// Like [`wait`], but not refused on the only thread of a tokio runtime. Returns None on a worker
/// thread.
pub(crate) fn wait_unless_worker<F: Future>(future: F) -> Option<F::Output> {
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
    // A wait within a wait finds no waker and makes one, as does a wait at the very end of a
    // thread, when its storage is gone.
    let kept = WAKER.try_with(Cell::take).ok().flatten();
    let thread_waker = kept.unwrap_or_else(|| {
        Arc::new(ThreadWaker {
            thread: thread::current(),
            woken: AtomicBool::new(false),
        })
    });
    let waker = Waker::from(Arc::clone(&thread_waker));
    let mut cx = Context::from_waker(&waker);
    let mut blocked = tracker::block(&waker);
    while !is_ready(&mut cx) {
        if let Some(blocked) = &mut blocked {
            blocked.pause(&waker);
        }
        sleep_until_woken(&thread_waker);
        if let Some(blocked) = &mut blocked {
            blocked.resume();
        }
    }
    drop(blocked);
    let _ = WAKER.try_with(|kept| kept.set(Some(thread_waker)));
}

fn sleep_until_woken(waker: &Arc<ThreadWaker>) {
    #[cfg(feature = "test")]
    if test_waits::has_simulation() {
        return test_waits::simulate_until(&waker.woken);
    }
    for _ in 0..SPINS {
        if waker.woken.load(Acquire) {
            break;
        }
        std::hint::spin_loop();
    }
    #[cfg(feature = "test")]
    let observer = test_waits::begin_pause(Arc::clone(waker) as _);
    while !waker.woken.load(Acquire) {
        thread::park();
    }
    // Called before the flag is cleared: observers read it by `Pause`.
    #[cfg(feature = "test")]
    if let Some(observer) = &observer {
        observer.goes_on();
    }
    waker.woken.swap(false, AcqRel);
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

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[cfg_attr(
    not(all(feature = "tokio", not(target_family = "wasm"))),
    allow(dead_code)
)]
enum CannotWait {
    /// Other actors need the thread.
    Worker,
    /// The tokio runtime of the handlers needs it.
    Runtime,
    /// It is one of several workers of the tokio runtime that runs the actors.
    TokioWorker,
    /// It has left the `block_on` of the tokio runtime that runs the actors.
    Undriven,
}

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
        let refused = thread::spawn(|| {
            mark_worker_thread();
            wait(async {})
        });
        let refused = refused.join();
        assert!(matches!(
            refused,
            Ok(Err(WaitInHandler(CannotWait::Worker)))
        ));
    }
}
