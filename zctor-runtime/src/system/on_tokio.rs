//! The settings of a system that concern tokio.

use std::sync::Arc;

use tokio::runtime::Handle;
use zctor_executor::threads::Settings;
use zctor_executor::{Executor, on_tokio};

use crate::failure::Failure;
use crate::system::System;
use crate::system::builder::SystemBuilder;

// Repeats the module's condition, which the reference of `zctor` would not show.
#[cfg(all(feature = "tokio", not(target_family = "wasm")))]
impl System {
    /// Starts a system whose actors are tasks of the current tokio runtime. Needs the feature
    /// `tokio` of zctor.
    ///
    /// Use it in a program that calls actors from tokio tasks, or does tokio's I/O in handlers,
    /// because then no call has to cross to another thread. It works on both the multi-thread and
    /// the current-thread runtime, and the timers of actors follow a paused clock. A runtime
    /// that you build yourself needs `enable_time()`. Call `system.shutdown().await` before the
    /// runtime shuts down. The guide's page on tokio lists what differs from [`System::new`].
    ///
    /// # Errors
    /// If it is called outside a tokio runtime, or the operating system cannot start a thread.
    ///
    /// # Examples
    /// ```
    /// use zctor::prelude::*;
    ///
    /// #[actor]
    /// enum Counter { #[reply(u64)] Next }
    /// struct CounterState(u64);
    /// #[handlers]
    /// impl CounterActor for CounterState {
    ///     fn next(&mut self) -> u64 { self.0 += 1; self.0 }
    /// }
    ///
    /// #[tokio::main]
    /// async fn main() -> zctor::Result<()> {
    ///     let system = System::on_tokio()?;
    ///     let counter = Counter::spawn(&system, CounterState(0));
    ///     assert_eq!(counter.next().await?, 1);
    ///     system.shutdown().await
    /// }
    /// ```
    pub fn on_tokio() -> Result<System, Failure> {
        let builder = SystemBuilder::new(SystemBuilder::start_on_tokio);
        builder.on_tokio().build()
    }
}

// Repeats the module's condition, which the reference of `zctor` would not show.
#[cfg(all(feature = "tokio", not(target_family = "wasm")))]
impl SystemBuilder {
    /// Runs the actors as tasks of a tokio runtime, like [`System::on_tokio`]. The system
    /// uses the runtime given to [`tokio_handle`](SystemBuilder::tokio_handle), or else the one in
    /// which [`build`](SystemBuilder::build) is called. Needs the feature `tokio` of zctor.
    ///
    /// [`workers`](SystemBuilder::workers) then sets the number of threads for clusters and
    /// replicas, one by default, and [`stack_size`](SystemBuilder::stack_size) has no effect on
    /// tokio's workers.
    ///
    /// # Examples
    /// ```
    /// use zctor::System;
    ///
    /// # fn main() -> zctor::Result<()> {
    /// let runtime = tokio::runtime::Runtime::new()?;
    /// let builder = System::builder().name("shop").on_tokio();
    /// assert!(builder.clone().build().is_err(), "this thread is in no runtime");
    /// let system = builder.tokio_handle(runtime.handle().clone()).build()?;
    /// runtime.block_on(system.shutdown())
    /// # }
    /// ```
    #[inline]
    pub fn on_tokio(mut self) -> Self {
        (self.on_tokio, self.start) = (true, SystemBuilder::start_on_tokio);
        self
    }

    /// Gives the system's own tokio runtime as many threads as the system has workers, instead of
    /// one. These threads run the tasks of `tokio::spawn`; handlers run on the workers in any case.
    /// So use it if your handlers spawn tasks that need much CPU time. With `on_tokio` or `tokio_handle` the system has
    /// no runtime of its own, and `build` fails.
    ///
    /// See [`System`](System#with-tokio) for the default. Needs the feature `tokio` of zctor.
    ///
    /// ```
    /// use zctor::prelude::*;
    ///
    /// #[actor] enum Adder { #[reply(u64)] Sum(u64) }
    /// struct AdderState;
    /// #[handlers] impl AdderActor for AdderState {
    ///     async fn sum(&mut self, value: u64) -> Result<u64, Failure> {
    ///         let half = value / 2;
    ///         let low = tokio::spawn(async move { (0..half).sum::<u64>() });
    ///         let high = tokio::spawn(async move { (half..value).sum::<u64>() });
    ///         Ok(low.await? + high.await?)
    ///     }
    /// }
    /// # fn main() -> zctor::Result<()> {
    /// let system = System::builder().tokio().build()?;
    /// assert_eq!(Adder::spawn(&system, AdderState).sum(10).wait()?, 45);
    /// # system.shutdown().wait() }
    /// ```
    pub fn tokio(mut self) -> Self {
        self.wants_own_runtime = true;
        self
    }

    /// Runs handlers inside the context of an existing tokio runtime, instead of the system's own
    /// runtime. Use it if handlers share sockets, or other values bound to a runtime, with the rest
    /// of the program. The runtime must outlive the system's actors.
    ///
    /// Needs the feature `tokio` of zctor.
    ///
    /// # A runtime of one thread
    /// `#[tokio::test]` and `flavor = "current_thread"` create such a runtime. While its thread is
    /// blocked, no handler that awaits a tokio timer, socket or task can continue. So `.wait()` is
    /// [refused](crate::WaitInHandler) on that thread: use `.await`. A thread that has only called
    /// [`enter`](tokio::runtime::Handle::enter) may use `.wait()`.
    ///
    /// Finish with `system.shutdown().await`. You may also drop the last [`System`] on the
    /// runtime's thread, for example when a test returns. The `on_stop` hooks then run inside
    /// another runtime, which is created for them, and the drop waits until all actors have
    /// stopped. But a handler that is waiting for the shared runtime cannot continue until the drop
    /// returns. So the drop waits for the [`grace`](SystemBuilder::grace) period at most, and the
    /// system's threads finish the shutdown in the background.
    ///
    /// ```
    /// use zctor::prelude::*;
    ///
    /// #[actor] enum Egg { #[reply(u32)] Boil }
    /// struct EggState;
    /// #[handlers] impl EggActor for EggState {
    ///     async fn boil(&mut self) -> Result<u32, Failure> {
    ///         Ok(tokio::spawn(async { 1 }).await?)
    ///     }
    /// }
    /// #[tokio::main]
    /// async fn main() -> zctor::Result<()> {
    ///     let handle = tokio::runtime::Handle::current();
    ///     let system = System::builder().tokio_handle(handle).build()?;
    ///     assert_eq!(Egg::spawn(&system, EggState).boil().await?, 1);
    ///     system.shutdown().await
    /// }
    /// ```
    pub fn tokio_handle(mut self, handle: Handle) -> Self {
        self.runtime = Some(handle);
        self
    }

    fn start_on_tokio(&self, settings: &Settings<'_>) -> Result<Arc<dyn Executor>, Failure> {
        on_tokio::start(settings, &self.host()?)?.ok_or_else(|| {
            let name = settings.name;
            Failure::msg(format!(
                "the tokio runtime for the system `{name}` has shut down"
            ))
        })
    }

    /// Returns the runtime whose workers are to run the actors.
    fn host(&self) -> Result<Handle, Failure> {
        if self.clock.is_some() {
            return Err(Failure::msg(
                "a system on tokio follows tokio's clock, and cannot have a `TestClock`; use \
                 `#[tokio::test(start_paused = true)]`, or leave out `on_tokio`",
            ));
        }
        match &self.runtime {
            Some(handle) => Ok(handle.clone()),
            None => Handle::try_current().map_err(|_| {
                Failure::msg(
                    "`on_tokio` was called outside a tokio runtime; call it in `#[tokio::main]` or \
                     `block_on`, name a runtime with `.tokio_handle(…)`, or use `System::new()`",
                )
            }),
        }
    }
}
