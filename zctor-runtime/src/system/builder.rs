//! The settings of a system.

use std::sync::{Arc, Weak};
use std::thread::available_parallelism;
use std::time::Duration;

use zctor_executor::load::Measuring;
use zctor_executor::threads::{self, ManualClock, Settings, StallLimits};
use zctor_executor::tokio_context::TokioContext;
use zctor_executor::{Executor, StallHandler};

use crate::failure::Failure;
use crate::meter::MakeObserver;
use crate::system::inner::{DEFAULT_GRACE, SystemInner};
use crate::system::stacks::{self, Stacks};
use crate::system::{DEFAULT_LIMIT, System};

const BLOCKED_AFTER: Duration = Duration::from_secs(1);

impl System {
    /// Starts a system with one worker for each processor. In a browser, its actors run on the page's event loop.
    ///
    /// # Errors
    /// If the operating system cannot start the system's threads.
    pub fn new() -> Result<System, Failure> {
        System::builder().build()
    }

    /// Returns a builder, to configure a new system.
    #[inline]
    pub fn builder() -> SystemBuilder {
        SystemBuilder::new(SystemBuilder::start_threads)
    }
}

/// Starts the executor. A pointer, so that a program links only the executor that it names.
pub(super) type Start = fn(&SystemBuilder, &Settings<'_>) -> Result<Arc<dyn Executor>, Failure>;

impl SystemBuilder {
    #[inline]
    pub(super) fn new(start: Start) -> SystemBuilder {
        SystemBuilder {
            start,
            name: "zctor".to_owned(),
            workers: None,
            limit: DEFAULT_LIMIT,
            quiet: false,
            metrics: None,
            stack_size: None,
            threads: StallLimits {
                grace: DEFAULT_GRACE,
                blocked_after: BLOCKED_AFTER,
            },
            clock: None,
            census: false,
            #[cfg(all(feature = "tokio", not(target_family = "wasm")))]
            runtime: None,
            #[cfg(all(feature = "tokio", not(target_family = "wasm")))]
            wants_own_runtime: false,
            on_tokio: false,
        }
    }
}

/// A builder that configures a [`System`].
///
/// ```
/// use std::time::Duration;
/// use zctor::System;
///
/// # fn main() -> zctor::Result<()> {
/// let system = System::builder()
///     .name("shop")
///     .workers(2)
///     .shutdown_limit(Duration::from_secs(5))
///     .build()?;
/// assert_eq!(system.name(), "shop");
/// assert!(System::builder().workers(0).build().is_err());
/// # system.shutdown().wait() }
/// ```
#[derive(Debug, Clone)]
#[must_use = "it does nothing until `.build()`"]
pub struct SystemBuilder {
    pub(super) start: Start,
    name: String,
    workers: Option<usize>,
    limit: Duration,
    quiet: bool,
    metrics: Option<Arc<dyn MakeObserver>>,
    stack_size: Option<usize>,
    threads: StallLimits,
    /// The clock of a test, if it has one.
    pub(super) clock: Option<Arc<ManualClock>>,
    /// All actors are remembered, also after their end.
    census: bool,
    /// The tokio runtime that handlers run in. Without one, the system makes its own or uses the current one.
    #[cfg(all(feature = "tokio", not(target_family = "wasm")))]
    pub(super) runtime: Option<tokio::runtime::Handle>,
    /// The system's own runtime has a thread for each worker, instead of one.
    #[cfg(all(feature = "tokio", not(target_family = "wasm")))]
    pub(super) wants_own_runtime: bool,
    /// The actors run on the workers of a tokio runtime.
    pub(super) on_tokio: bool,
}

/// The argument of [`SystemBuilder::clock`].
#[diagnostic::on_unimplemented(
    message = "`{Self}` is no `zctor::test::TestClock`",
    label = "pass a reference to a `TestClock`"
)]
pub trait Clock {
    /// Returns the clock, as the executor reads it.
    fn manual(&self) -> Arc<ManualClock>;
}

impl SystemBuilder {
    /// Sets the name of the system, which appears in reports and in thread names. The default is
    /// `zctor`.
    pub fn name(mut self, name: impl Into<String>) -> Self {
        self.name = name.into();
        self
    }

    /// Sets the number of worker threads that run the actors. The default is one for each
    /// processor. With `on_tokio` these threads run only clusters and replicas, and the default is
    /// one.
    pub fn workers(mut self, workers: usize) -> Self {
        self.workers = Some(workers);
        self
    }

    /// Sets the shutdown timeout: how long a [`shutdown`](System::shutdown) may take before it
    /// kills the remaining actors. The default is 10 seconds.
    pub fn shutdown_limit(mut self, limit: Duration) -> Self {
        self.limit = limit;
        self
    }

    /// Turns off the reports on stderr about crashes, children and blocked workers. Use it in tests
    /// that expect crashes, and in services that log JSON: with the feature `tracing`, the reports
    /// are still `tracing` events. The message of a panic itself is still printed, unless you
    /// change that with [`std::panic::set_hook`].
    ///
    /// ```
    /// # use zctor::prelude::*;
    /// # #[actor] enum Lamp { On }
    /// # struct LampState;
    /// # #[handlers] impl LampActor for LampState {
    /// #     fn on(&mut self) -> Result<(), Failure> { Err(Failure::msg("burnt out")) }
    /// # }
    /// # fn main() -> zctor::Result<()> {
    /// let system = System::builder().quiet().build()?;
    /// let lamp = Lamp::spawn(&system, LampState);
    /// lamp.on()?; // it crashes, in silence
    /// assert!(!lamp.stopped().wait()?.is_orderly());
    /// # system.shutdown().wait() }
    /// ```
    pub fn quiet(mut self) -> Self {
        self.quiet = true;
        self
    }

    /// Counts and times the messages of each protocol and variant, for `System::metrics` and the
    /// inspector. Metrics are off by default. In production, use `zctor::Metrics::Sampled`.
    pub fn metrics(mut self, metrics: impl MakeObserver) -> Self {
        self.metrics = Some(Arc::new(metrics));
        self
    }

    /// Sets the stack size of each thread that runs actors or blocking work, in bytes: 64 KiB to 1
    /// GiB. The default is the value of `RUST_MIN_STACK`, or 16 MiB (2 MiB on 32-bit targets). The
    /// operating system commits memory only for the part that is used.
    ///
    /// # Large messages
    /// A message is moved by value until it reaches its handler, and each move may use stack space.
    /// Every message is as large as the largest variant of its enum. If the stack overflows, the
    /// process aborts, so the first spawn of a protocol with such large messages prints a warning.
    /// A stack of 16 MiB fits a message of 256 KiB in an unoptimized build, and of 1 MiB in an
    /// optimized build. The sending thread needs stack space too, and threads that the standard
    /// library starts have only 2 MiB.
    ///
    /// Put larger values in a `Box`, a `Vec` or an `Arc`. Above a few kilobytes, that is also
    /// faster.
    ///
    /// ```
    /// use zctor::prelude::*;
    ///
    /// #[actor]
    /// enum Camera {
    ///     #[reply(u64)]
    ///     Develop(Box<[u8; 1 << 20]>),
    /// }
    /// struct CameraState;
    /// #[handlers]
    /// impl CameraActor for CameraState {
    ///     fn develop(&mut self, value: Box<[u8; 1 << 20]>) -> u64 {
    ///         value.iter().map(|&light| u64::from(light)).sum()
    ///     }
    /// }
    /// # fn main() -> zctor::Result<()> {
    /// // For a handler that calls itself deeply.
    /// let system = System::builder().stack_size(64 << 20).build()?;
    /// let camera = Camera::spawn(&system, CameraState);
    /// let picture = vec![1; 1 << 20].into_boxed_slice().try_into().unwrap();
    /// assert_eq!(camera.develop(picture).wait()?, 1 << 20);
    /// assert!(System::builder().stack_size(1000).build().is_err());
    /// # system.shutdown().wait() }
    /// ```
    pub fn stack_size(mut self, bytes: usize) -> Self {
        self.stack_size = Some(bytes);
        self
    }

    /// Sets the grace period: how long a killed actor may keep blocking its thread. The default is
    /// 500 milliseconds.
    ///
    /// After the grace period the actor is considered dead, although its handler still runs: its
    /// queued messages are dropped, its name is free, and [`stopped`](crate::Handle::stopped)
    /// returns. If the handler returns later, the state is dropped then.
    ///
    /// A parent or a supervisor waits two grace periods for a child that it has killed, and then
    /// continues without the child. An actor that exits or is restarted waits one grace period for a background
    /// future that blocks its thread.
    ///
    /// ```
    /// use std::time::Duration;
    /// use zctor::prelude::*;
    ///
    /// #[actor]
    /// enum Disk { Read }
    /// struct DiskState(std::sync::mpsc::Receiver<()>);
    /// #[handlers]
    /// impl DiskActor for DiskState {
    ///     fn read(&mut self) { let _ = self.0.recv(); }
    /// }
    /// # fn main() -> zctor::Result<()> {
    /// let (answer, wait_for_ever) = std::sync::mpsc::channel();
    /// let system = System::builder().grace(Duration::from_millis(20)).build()?;
    /// let disk = Disk::spawn(&system, DiskState(wait_for_ever));
    /// disk.read()?;
    /// disk.kill();
    /// assert!(matches!(disk.stopped().wait()?, zctor::ExitReason::Killed));
    /// # drop(answer);
    /// # system.shutdown().wait() }
    /// ```
    pub fn grace(mut self, grace: Duration) -> Self {
        self.threads.grace = grace;
        self
    }

    /// Sets how long a handler may block a worker thread. After that time the handler is reported
    /// on stderr, and another thread replaces the worker, so that other actors can run. The default
    /// is one second, and `Duration::MAX` turns the check off.
    ///
    /// At most 512 workers are replaced at a time. A worker that is no longer blocked takes over
    /// again from its replacement.
    ///
    /// ```
    /// use std::time::Duration;
    /// use zctor::System;
    ///
    /// # fn main() -> zctor::Result<()> {
    /// let system = System::builder().blocked_after(Duration::from_millis(200)).build()?;
    /// # system.shutdown().wait() }
    /// ```
    pub fn blocked_after(mut self, limit: Duration) -> Self {
        self.threads.blocked_after = limit;
        self
    }

    /// Sets the clock of the system: a `zctor::test::TestClock`, which needs the feature `test`.
    ///
    /// ```
    /// use std::time::Duration;
    /// use zctor::System;
    /// use zctor::test::TestClock;
    ///
    /// # fn main() -> zctor::Result<()> {
    /// let clock = TestClock::new();
    /// let system = System::builder().clock(&clock).build()?;
    /// let nap = system.sleep(Duration::from_secs(3600));
    /// clock.advance(Duration::from_secs(3600));
    /// zctor::wait(nap)?;
    /// # system.shutdown().wait() }
    /// ```
    pub fn clock(mut self, clock: &impl Clock) -> Self {
        self.clock = Some(clock.manual());
        self.remember_actors()
    }

    /// Makes the system remember all its actors, so that a leak
    /// check of `zctor::test` can also name actors that exited long before.
    /// This costs some memory for each actor whose handles are not dropped. A system with a
    /// [`clock`](SystemBuilder::clock) always remembers its actors.
    ///
    /// ```
    /// use zctor::System;
    /// use zctor::test::assert_no_leaks;
    ///
    /// # fn main() -> zctor::Result<()> {
    /// let system = System::builder().remember_actors().build()?;
    /// assert_no_leaks(system);
    /// # Ok(()) }
    /// ```
    pub fn remember_actors(mut self) -> Self {
        self.census = true;
        self
    }

    /// Starts our own threads, or uses the event loop of a browser.
    fn start_threads(&self, settings: &Settings<'_>) -> Result<Arc<dyn Executor>, Failure> {
        // A test clock needs threads, so it fails below.
        #[cfg(all(target_family = "wasm", target_os = "unknown"))]
        if self.clock.is_none() {
            return Ok(zctor_executor::browser::start());
        }
        #[cfg(not(all(feature = "tokio", not(target_family = "wasm"))))]
        let context = TokioContext::default();
        #[cfg(all(feature = "tokio", not(target_family = "wasm")))]
        let context = match (&self.runtime, self.wants_own_runtime) {
            (None, true) => TokioContext::new(&self.name, settings.workers)?,
            (None, false) => TokioContext::new(&self.name, 1)?,
            (Some(handle), _) => TokioContext::of(&self.name, handle.clone()),
        };
        Ok(threads::start(settings, context)?)
    }

    /// Starts the system.
    ///
    /// # Errors
    /// If the number of workers is zero or more than 1024, the name contains a zero byte, the
    /// [`stack_size`](SystemBuilder::stack_size) is out of range, or the operating system cannot
    /// start the threads. With `on_tokio`, it also fails if there is no tokio runtime, or the
    /// builder has a test clock.
    pub fn build(self) -> Result<System, Failure> {
        let workers = self.workers.unwrap_or_else(|| match self.on_tokio {
            true => 1,
            false => available_parallelism().map_or(1, |n| n.get().min(1024)),
        });
        if !(1..=1024).contains(&workers) {
            let text = format!("a system has 1 to 1024 workers, not {workers}");
            return Err(Failure::msg(text));
        }
        if self.name.as_bytes().contains(&0) {
            let text = format!("the name {:?} of a system contains a zero byte", self.name);
            return Err(Failure::msg(text));
        }
        #[cfg(all(feature = "tokio", not(target_family = "wasm")))]
        if self.wants_own_runtime && (self.on_tokio || self.runtime.is_some()) {
            return Err(Failure::msg(
                "`tokio()` sizes the system's own tokio runtime, but with `on_tokio` or `tokio_handle` it has none; remove `tokio()`",
            ));
        }
        let stack_size = stacks::checked_size(self.stack_size)?;
        let metrics = self.metrics.as_ref();
        let mut measuring = metrics.map_or_else(Measuring::default, |it| it.measuring());
        measuring.coarse_clock &= self.clock.is_none();
        let settings = Settings {
            name: &self.name,
            workers,
            limits: self.threads,
            stack_size,
            clock: self.clock.clone(),
            measuring,
        };
        let executor = (self.start)(&self, &settings)?;
        let system = SystemInner {
            grace: self.threads.grace,
            stacks: Stacks::new(stack_size, self.on_tokio),
            ..SystemInner::new(&self.name, executor, self.limit, self.quiet)
                .observed_by(self.metrics.as_deref())
        };
        if self.census {
            system.registry.remember_actors();
        }
        let system = Arc::new(system);
        let stall_handler = Arc::downgrade(&system) as Weak<dyn StallHandler>;
        system.executor.set_stall_handler(stall_handler);
        Ok(System::owned(system))
    }
}
