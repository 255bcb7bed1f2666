//! The roles of threads, of which some must not block, and the sleep of a thread that waits for a future.

use std::cell::Cell;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::{AcqRel, Acquire};
use std::task::{Wake, Waker};
use std::thread::{self, Thread};
use std::time::Duration;

#[cfg(feature = "test")]
use crate::test_waits;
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
pub fn on_worker_thread() -> bool {
    ROLE.get() == Role::Worker
}

/// Returns true on a thread that runs actors. One of them would wait for itself if the thread
/// waited for all.
pub fn on_actor_thread() -> bool {
    ROLE.get() != Role::Other
}

/// Runs `work` on this thread as on a worker thread, where a wait is refused.
#[inline]
pub fn as_worker<T>(work: impl FnOnce() -> T) -> T {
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
pub fn poll_until(limit: Duration, mut condition: impl FnMut() -> bool) -> bool {
    let begun = Instant::now();
    while !condition() {
        if begun.elapsed() >= limit {
            return false;
        }
        thread::sleep(Duration::from_millis(1));
    }
    true
}

/// The reason why a thread must not block.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CannotWait {
    /// Other actors need the thread.
    Worker,
    /// The tokio runtime of the handlers needs it.
    Runtime,
    /// It is one of several workers of the tokio runtime that runs the actors.
    TokioWorker,
    /// It has left the `block_on` of the tokio runtime that runs the actors.
    Undriven,
}

/// Returns the reason why this thread must not block, if it must not.
pub fn refusal() -> Option<CannotWait> {
    if on_worker_thread() {
        return Some(CannotWait::Worker);
    }
    #[cfg(all(feature = "tokio", not(target_family = "wasm")))]
    return refusal_by_tokio();
    #[cfg(not(all(feature = "tokio", not(target_family = "wasm"))))]
    None
}

/// Returns the reason why this thread must not block, if a system needs it for a tokio runtime.
#[cfg(all(feature = "tokio", not(target_family = "wasm")))]
fn refusal_by_tokio() -> Option<CannotWait> {
    #[cfg(feature = "test")]
    if test_waits::has_simulation() {
        return None;
    }
    if !crate::tokio_context::on_needed_thread() {
        let stalls = crate::on_tokio::would_stall_a_host();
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

/// A thread that waits for a future.
pub struct Sleeper(Arc<ThreadWaker>);

impl Sleeper {
    pub fn of_this_thread() -> Sleeper {
        // A wait within a wait finds no waker and makes one, as does a wait at the very end of a
        // thread, when its storage is gone.
        let kept = WAKER.try_with(Cell::take).ok().flatten();
        Sleeper(kept.unwrap_or_else(|| {
            Arc::new(ThreadWaker {
                thread: thread::current(),
                woken: AtomicBool::new(false),
            })
        }))
    }

    pub fn waker(&self) -> Waker {
        Waker::from(Arc::clone(&self.0))
    }

    /// Blocks the thread until its waker is woken, or runs its simulations so long.
    pub fn sleep_until_woken(&self) {
        let waker = &self.0;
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

    /// Keeps the waker for the next wait of this thread.
    pub fn keep(self) {
        let _ = WAKER.try_with(|kept| kept.set(Some(self.0)));
    }
}
