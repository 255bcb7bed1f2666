//! The tokio context in which a system runs user code. Without the feature `tokio` there is none.
//!
//! While the only thread of a tokio runtime blocks, its timers, sockets and tasks make no progress.
//! A handler that awaits one of them never ends then, and a wait for that handler on that thread
//! would last for ever. So this module also knows whether a thread is the only one of a runtime
//! that handlers run in, or any worker of a runtime that runs the actors themselves.
//!
//! On our own workers, handlers are not polled within tokio's budget for its tasks. The only public way to do so is
//! `Handle::block_on` around each poll of an actor, and then no handler could call `block_on` itself,
//! which handlers on a dedicated thread may do.

#[cfg(all(feature = "tokio", not(target_family = "wasm")))]
pub use self::with_tokio::{TokioContext, on_needed_thread, within};
#[cfg(not(all(feature = "tokio", not(target_family = "wasm"))))]
pub use self::without_tokio::TokioContext;

#[cfg(not(all(feature = "tokio", not(target_family = "wasm"))))]
mod without_tokio {
    #[derive(Debug, Default)]
    pub struct TokioContext {}

    impl TokioContext {
        pub fn enter<T>(&self, work: impl FnOnce() -> T) -> T {
            work()
        }

        pub(crate) fn needs_this_thread(&self) -> bool {
            false
        }

        pub fn replace(&self) {}

        pub(crate) fn is_replaced(&self) -> bool {
            false
        }

        pub fn end(&self) {}
    }
}

#[cfg(all(feature = "tokio", not(target_family = "wasm")))]
mod with_tokio {
    use std::io;
    use std::pin::pin;
    use std::sync::atomic::AtomicBool;
    use std::sync::atomic::Ordering::{Acquire, Relaxed, Release};
    use std::sync::{Arc, Mutex};
    use std::task::{Context, Wake, Waker};

    use tokio::runtime::{Builder, EnterGuard, Handle, Id, Runtime};

    use crate::util::lock::lock;

    /// The context of a tokio runtime. The default is none.
    #[derive(Debug, Default)]
    pub struct TokioContext {
        /// The name of the system.
        name: String,
        state: Mutex<State>,
        /// The runtime is shared with the program, and has one thread.
        borrows_thread: bool,
        /// Threads that run may be in the context of a former runtime.
        replaced: AtomicBool,
    }

    #[derive(Debug, Default)]
    struct State {
        handle: Option<Handle>,
        /// The runtime for the stop hooks of actors, if it is another one.
        for_stop: Option<Handle>,
        /// The runtimes that end with the system.
        own: Vec<Runtime>,
        needed: Option<NeededThreads>,
    }

    /// Returns None at the very end of a thread, where tokio's own storage is gone and `enter`
    /// panics: the last handle of a system may be dropped there, by a thread-local.
    fn enter(handle: &Handle) -> Option<EnterGuard<'_>> {
        let here = Handle::try_current();
        let is_over = here.is_err_and(|error| error.is_thread_local_destroyed());
        (!is_over).then(|| handle.enter())
    }

    /// Runs `work` in the context of a runtime. None at the very end of a thread.
    pub fn within<T>(handle: &Handle, work: impl FnOnce() -> T) -> Option<T> {
        // Tokio cannot enter a context while it spawns in one, as when it drops a refused task.
        if Handle::try_current().is_ok_and(|here| here.id() == handle.id()) {
            return Some(work());
        }
        enter(handle).map(|_entered| work())
    }

    fn runtime(name: &str, threads: usize) -> io::Result<Runtime> {
        Builder::new_multi_thread()
            .worker_threads(threads)
            .thread_name(format!("{name}-tokio"))
            .enable_all()
            .build()
    }

    impl TokioContext {
        /// Returns the context of a runtime that the program owns.
        pub fn of(name: &str, handle: Handle) -> TokioContext {
            let needed = NeededThreads::if_single(&handle);
            TokioContext {
                name: name.to_owned(),
                borrows_thread: needed.is_some(),
                state: Mutex::new(State {
                    handle: Some(handle),
                    needed,
                    ..State::default()
                }),
                replaced: AtomicBool::new(false),
            }
        }

        /// Returns the context of a runtime of the program whose workers run the actors.
        pub fn of_host(name: &str, handle: Handle) -> TokioContext {
            let mut context = TokioContext::of(name, handle.clone());
            context.borrows_thread = false;
            lock(&context.state).needed = Some(NeededThreads::of(&handle));
            context
        }

        /// Returns the context of a new runtime, which ends with the system.
        ///
        /// It is made when the system is built and not when a handler first needs it: threads
        /// enter the context once, and tokio has no hook for a missing context. It costs one
        /// thread that sleeps.
        pub fn new(name: &str, threads: usize) -> io::Result<TokioContext> {
            let runtime = runtime(name, threads)?;
            let mut context = TokioContext::of(name, runtime.handle().clone());
            context.borrows_thread = false;
            lock(&context.state).own.push(runtime);
            Ok(context)
        }

        /// Runs `work` inside the context.
        pub fn enter<T>(&self, work: impl FnOnce() -> T) -> T {
            let handle = lock(&self.state).handle.clone();
            let _entered = handle.as_ref().and_then(enter);
            work()
        }

        /// Like [`enter`](TokioContext::enter), for the stop hooks of actors.
        ///
        /// A runtime that the program drives on one thread is often about to end as well, or that
        /// thread is about to wait for the system, as where a test returns. A timer of that
        /// runtime would never fire. So stop hooks have another runtime, made when it is needed.
        /// Not generic, since the caller is compiled for each actor.
        pub fn enter_to_stop(&self, work: &mut dyn FnMut()) {
            // After a replacement, a worker of the old runtime may still be in its last poll.
            if !self.borrows_thread && !self.is_replaced() {
                return work();
            }
            let handle = self.handle_to_stop(&mut lock(&self.state));
            let _entered = handle.as_ref().and_then(enter);
            work();
        }

        /// Returns None if the operating system gives no thread.
        fn handle_to_stop(&self, state: &mut State) -> Option<Handle> {
            if state.for_stop.is_none() {
                let runtime = runtime(&self.name, 1).ok()?;
                state.for_stop = Some(runtime.handle().clone());
                state.own.push(runtime);
            }
            state.for_stop.clone()
        }

        /// Returns true if the runtime makes no progress while the calling thread blocks, since
        /// that is its only thread, or if the calling thread is a worker that runs actors.
        pub(crate) fn needs_this_thread(&self) -> bool {
            let state = lock(&self.state);
            state.needed.as_ref().is_some_and(NeededThreads::is_here)
        }

        /// Replaces the runtime by the one for stop hooks, unless the operating system gives no
        /// thread. Futures that wait for the old runtime still depend on it.
        pub fn replace(&self) {
            let mut state = lock(&self.state);
            if let Some(handle) = self.handle_to_stop(&mut state) {
                state.needed = NeededThreads::if_single(&handle);
                state.handle = Some(handle);
                self.replaced.store(true, Release);
            }
        }

        /// Returns true if a thread has to enter the context anew for each task.
        #[inline]
        pub(crate) fn is_replaced(&self) -> bool {
            self.replaced.load(Relaxed)
        }

        /// Ends the runtimes that were made for this system. It does not block, and may be called
        /// in async code.
        pub fn end(&self) {
            let mut state = lock(&self.state);
            state.needed = None;
            let own = std::mem::take(&mut state.own);
            drop(state);
            for runtime in own {
                runtime.shutdown_background();
            }
        }
    }

    impl Drop for TokioContext {
        fn drop(&mut self) {
            // The drop of a runtime would block, and panic in async code.
            self.end();
        }
    }

    /// The runtimes whose threads systems need. A `.wait()` does not know for which system it
    /// waits, so the list is global.
    static IN_USE: Mutex<Vec<Id>> = Mutex::new(Vec::new());

    /// A runtime whose threads must not wait for an actor, until this is dropped.
    #[derive(Debug)]
    pub(crate) struct NeededThreads(Id);

    impl NeededThreads {
        fn of(runtime: &Handle) -> NeededThreads {
            lock(&IN_USE).push(runtime.id());
            NeededThreads(runtime.id())
        }

        /// Returns None if the runtime has several threads.
        pub(crate) fn if_single(runtime: &Handle) -> Option<NeededThreads> {
            (runtime.metrics().num_workers() == 1).then(|| NeededThreads::of(runtime))
        }

        /// Returns true if the caller runs on a thread of the runtime.
        pub(crate) fn is_here(&self) -> bool {
            Handle::try_current().is_ok_and(|here| here.id() == self.0) && drives_runtime()
        }
    }

    impl Drop for NeededThreads {
        fn drop(&mut self) {
            let mut all = lock(&IN_USE);
            if let Some(position) = all.iter().position(|&id| id == self.0) {
                all.swap_remove(position);
            }
        }
    }

    /// Returns true if the caller runs on a thread that any system needs.
    pub fn on_needed_thread() -> bool {
        let here = Handle::try_current();
        here.is_ok_and(|here| lock(&IN_USE).contains(&here.id())) && drives_runtime()
    }

    /// Returns true if this thread drives the runtime in whose context it is. A thread may also
    /// have only entered the context, or left its work to others with `block_in_place`.
    ///
    /// Tokio has no function for that, but the documented behaviour of `yield_now` shows it: a
    /// scheduler keeps the waker for later, and without one the waker is woken at once. A unit test
    /// notices if tokio changes that.
    fn drives_runtime() -> bool {
        struct Woken(AtomicBool);
        impl Wake for Woken {
            fn wake(self: Arc<Self>) {
                self.0.store(true, Release);
            }
        }
        let woken = Arc::new(Woken(AtomicBool::new(false)));
        let waker = Waker::from(Arc::clone(&woken));
        let yielding = pin!(tokio::task::yield_now());
        yielding.poll(&mut Context::from_waker(&waker)).is_pending() && !woken.0.load(Acquire)
    }
}

#[cfg(all(test, feature = "tokio"))]
mod tests {
    use super::with_tokio::*;
    use tokio::runtime::{Builder, Runtime};

    fn current_thread() -> Runtime {
        Builder::new_current_thread().build().unwrap()
    }

    #[test]
    fn only_the_thread_that_drives_the_runtime_is_here() {
        let runtime = current_thread();
        let single = NeededThreads::if_single(runtime.handle()).unwrap();
        assert!(!single.is_here() && !on_needed_thread());
        let entered = runtime.enter();
        assert!(
            !single.is_here() && !on_needed_thread(),
            "it has only entered"
        );
        drop(entered);
        assert!(runtime.block_on(async { single.is_here() && on_needed_thread() }));
        let task = runtime.spawn(async { on_needed_thread() });
        assert!(runtime.block_on(task).unwrap());
        let blocking = runtime.spawn_blocking(on_needed_thread);
        assert!(!runtime.block_on(blocking).unwrap());
        assert!(
            !current_thread().block_on(async { on_needed_thread() }),
            "another"
        );
        drop(single);
        assert!(
            !runtime.block_on(async { on_needed_thread() }),
            "nobody uses it"
        );
    }

    #[test]
    fn single_worker_is_here_unless_it_left_its_work_to_another_thread() {
        let build = |threads| {
            let mut builder = Builder::new_multi_thread();
            builder.worker_threads(threads).build().unwrap()
        };
        assert!(NeededThreads::if_single(build(2).handle()).is_none());
        let runtime = build(1);
        let _single = NeededThreads::if_single(runtime.handle()).unwrap();
        assert!(
            !runtime.block_on(async { on_needed_thread() }),
            "others drive it"
        );
        let task = runtime.spawn(async {
            (
                on_needed_thread(),
                tokio::task::block_in_place(on_needed_thread),
            )
        });
        assert_eq!(runtime.block_on(task).unwrap(), (true, false));
    }
}
