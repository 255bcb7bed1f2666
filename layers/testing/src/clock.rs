//! The manual clock of systems with real threads.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use zctor_executor::block_on::on_actor_thread;
use zctor_executor::test_waits::waits_are_observed;
use zctor_executor::threads::{FURTHEST, ManualClock, SETTLE_LIMIT};
use zctor_executor::util::platform::Instant;
use zctor_runtime::internals::Clock;

/// A clock for systems with real threads, which stands still until a test moves it. A
/// clone is the same clock, and several systems may use it.
///
/// ```
/// use std::time::Duration;
/// use zctor::prelude::*;
/// use zctor::test::TestClock;
///
/// #[actor]
/// enum Lease {
///     #[every("1h")]
///     Check,
///     #[reply(u32)]
///     Checks,
/// }
/// #[derive(Default)] struct LeaseState(u32);
/// #[handlers]
/// impl LeaseActor for LeaseState {
///     fn check(&mut self) { self.0 += 1 }
///     fn checks(&self) -> u32 { self.0 }
/// }
/// # fn main() -> zctor::Result<()> {
/// let clock = TestClock::new();
/// let system = System::builder().clock(&clock).build()?;
/// let lease = Lease::spawn(&system, LeaseState::default());
/// clock.advance(Duration::from_secs(24 * 3600));
/// assert_eq!(lease.checks().wait()?, 24);
/// # system.shutdown().wait() }
/// ```
///
/// # Virtual time
/// The clock is the source of all times that actors see: timers, `#[every]`, ask timeouts, batches,
/// rate limits, circuit breakers, restart windows, backoff, the shutdown timeouts of supervised
/// children, [`Context::now`](zctor_runtime::Context::now), [`System::sleep`](zctor_runtime::System::sleep), and
/// the times of events.
///
/// No time passes by itself, so move the clock before you wait for anything that takes time. For
/// example, start an ask with [`send`](zctor_runtime::Ask::send), move the clock, then wait for the ask. As
/// always, a reply is too late if the ask was not polled between the reply and the expiry of its
/// timeout.
///
/// # Real time
/// Limits that concern threads stay in real time: a killed actor that blocks its thread is
/// considered dead after the [`grace`](zctor_runtime::SystemBuilder::grace) period, and a blocked worker thread is
/// replaced [after a while](zctor_runtime::SystemBuilder::blocked_after). The timeouts of a
/// [`Probe`](crate::test_kit::Probe) are in real time too, because a test that waits for a
/// probe cannot move the clock.
///
/// A shutdown does not move the clock, so that you can test the shutdown timeouts of children. It
/// still always completes, because the [system's shutdown timeout](zctor_runtime::SystemBuilder::shutdown_limit)
/// expires on this clock or in real time, whichever comes first.
///
/// Functions outside zctor do not follow this clock, for example `std::thread::sleep`,
/// `Instant::now`, and `tokio::time`.
///
/// # When actors have seen the new time
/// A system with such a clock counts the tasks that are queued or running on its threads.
/// [`advance`](TestClock::advance) and [`settle`](TestClock::settle) use that count to wait until
/// the actors of all systems with this clock are *idle*, or at rest: each actor has handled its
/// messages, or waits for something that does not happen by itself, such as a timer, another
/// thread, or a socket. They also wait for the work of
/// [`spawn_blocking`](zctor_runtime::System::spawn_blocking).
///
/// An actor that blocks its thread for longer than [`blocked_after`](zctor_runtime::SystemBuilder::blocked_after)
/// (one second of real time by default) is considered idle, and so does one that waits with
/// `.wait()` on a thread where that is allowed. The clock does not know about other threads and
/// runtimes. To be certain that an actor has handled its earlier messages, wait for the reply to an
/// ask.
#[derive(Clone)]
pub struct TestClock(Arc<ManualClock>);

impl TestClock {
    /// Creates a clock that starts at the current real time, and stands still until you move it.
    #[must_use]
    pub fn new() -> TestClock {
        TestClock(Arc::new(ManualClock::starting_now()))
    }

    /// Returns the current time of the clock.
    ///
    /// ```
    /// use std::time::Duration;
    /// use zctor::test::TestClock;
    ///
    /// let clock = TestClock::new();
    /// let before = clock.now();
    /// clock.advance(Duration::from_millis(20));
    /// assert_eq!(clock.now() - before, Duration::from_millis(20));
    /// ```
    #[must_use]
    pub fn now(&self) -> Instant {
        self.0.now()
    }

    /// Returns how far the clock has been moved since it was created.
    ///
    /// ```
    /// use std::time::Duration;
    /// use zctor::test::TestClock;
    ///
    /// let clock = TestClock::new();
    /// clock.advance(Duration::from_secs(2));
    /// clock.advance(Duration::from_secs(3));
    /// assert_eq!(clock.elapsed(), Duration::from_secs(5));
    /// ```
    #[must_use]
    pub fn elapsed(&self) -> Duration {
        self.0.elapsed()
    }

    /// Moves the clock by `duration`. Timers on the way fire at their own time, in order: the clock
    /// goes from one timer to the next, and waits at each until the actors are
    /// [idle](TestClock#when-actors-have-seen-the-new-time). So a timer that is set when another
    /// one fires also fires on time, and no tick is skipped.
    ///
    /// This method also waits for the actors to be idle before it moves the clock, so that earlier
    /// messages are handled at the old time. When it returns, the actors have handled everything.
    /// Each timer takes a few microseconds of real time.
    ///
    /// With a duration of zero this method is the same as [`settle`](TestClock::settle). If several
    /// threads call it, they take turns.
    ///
    /// # Panics
    /// If the actors do not become idle within ten seconds of real time, in which case the panic
    /// message names the busy actors. Also panics if it is called in a handler or in blocking work,
    /// because it would wait for itself, or if the clock would be moved by more than 584 years.
    ///
    /// ```
    /// use std::time::Duration;
    /// use zctor::prelude::*;
    /// use zctor::test::TestClock;
    ///
    /// #[actor] enum Oven { #[reply(())] Bake }
    /// struct OvenState;
    /// #[handlers] impl OvenActor for OvenState {
    ///     async fn bake(&mut self, ctx: &mut Context<Oven>) {
    ///         ctx.system().sleep(Duration::from_secs(3600)).await;
    ///     }
    /// }
    /// # fn main() -> zctor::Result<()> {
    /// let clock = TestClock::new();
    /// let system = System::builder().clock(&clock).build()?;
    /// let oven = Oven::spawn(&system, OvenState);
    /// let patient = oven.bake().send();
    /// clock.advance(Duration::from_secs(3600));
    /// assert!(patient.wait().is_ok());
    ///
    /// let hasty = oven.bake().timeout(Duration::from_secs(5)).send();
    /// clock.advance(Duration::from_secs(5));
    /// assert!(matches!(hasty.wait(), Err(AskError::Timeout { .. })));
    /// # clock.advance(Duration::from_secs(3600));
    /// # system.shutdown().wait() }
    /// ```
    #[track_caller]
    pub fn advance(&self, duration: Duration) {
        not_in_a_handler("advance");
        assert!(
            self.elapsed().saturating_add(duration) <= FURTHEST,
            "a `TestClock` goes no further than 584 years, and is to go {duration:?} on"
        );
        self.0
            .advance(duration)
            .unwrap_or_else(|why| unsettled(&why));
    }

    /// Waits until the actors are idle, moves the clock to the next timer, fires the timers that
    /// are then due, and waits until the actors are idle again. Returns how far the clock was
    /// moved, or `None` if no timer is set.
    ///
    /// The timeout of a pending ask is a timer too. A timeout that is no longer needed may also
    /// still count as one.
    ///
    /// # Panics
    /// Like [`advance`](TestClock::advance).
    ///
    /// ```
    /// use std::time::Duration;
    /// use zctor::prelude::*;
    /// use zctor::test::TestClock;
    ///
    /// #[actor] enum Fuse { Light, #[internal] Burn, #[reply(bool)] IsOut }
    /// #[derive(Default)] struct FuseState(bool);
    /// #[handlers] impl FuseActor for FuseState {
    ///     fn light(&mut self, ctx: &mut Context<Fuse>) {
    ///         ctx.send_after(Duration::from_secs(90), Fuse::Burn);
    ///     }
    ///     fn burn(&mut self) { self.0 = true }
    ///     fn is_out(&self) -> bool { self.0 }
    /// }
    /// # fn main() -> zctor::Result<()> {
    /// let clock = TestClock::new();
    /// let system = System::builder().clock(&clock).build()?;
    /// let fuse = Fuse::spawn(&system, FuseState::default());
    /// fuse.light()?;
    /// assert_eq!(clock.advance_to_next(), Some(Duration::from_secs(90)));
    /// assert!(fuse.is_out().wait()?);
    /// assert_eq!(clock.advance_to_next(), None);
    /// # system.shutdown().wait() }
    /// ```
    #[track_caller]
    pub fn advance_to_next(&self) -> Option<Duration> {
        not_in_a_handler("advance_to_next");
        let moved = self.0.advance_to_next();
        moved.unwrap_or_else(|why| unsettled(&why))
    }

    /// Returns the time until the next timer, or `None` if no timer is set. Call
    /// [`settle`](TestClock::settle) first, because busy actors may still set timers.
    ///
    /// ```
    /// use std::time::Duration;
    /// use zctor::prelude::*;
    /// use zctor::test::TestClock;
    ///
    /// # #[actor] enum Fuse { Light, #[internal] Burn }
    /// # struct FuseState;
    /// # #[handlers] impl FuseActor for FuseState {
    /// #     fn light(&mut self, ctx: &mut Context<Fuse>) {
    /// #         ctx.send_after(Duration::from_secs(90), Fuse::Burn);
    /// #     }
    /// #     fn burn(&mut self) {}
    /// # }
    /// # fn main() -> zctor::Result<()> {
    /// let clock = TestClock::new();
    /// let system = System::builder().clock(&clock).build()?;
    /// let fuse = Fuse::spawn(&system, FuseState);
    /// fuse.light()?;
    /// clock.settle();
    /// assert_eq!(clock.until_next(), Some(Duration::from_secs(90)));
    /// # system.shutdown().wait() }
    /// ```
    #[must_use]
    pub fn until_next(&self) -> Option<Duration> {
        let next = self.0.next()?;
        Some(next.saturating_duration_since(self.now()))
    }

    /// Waits until all actors of the clock's systems are
    /// [idle](TestClock#when-actors-have-seen-the-new-time). The clock does not move.
    ///
    /// # Panics
    /// If the actors do not become idle within ten seconds of real time, in which case the panic
    /// message names the busy actors. Also panics if it is called in a handler or in blocking work,
    /// because it would wait for itself.
    ///
    /// ```
    /// use std::sync::Arc;
    /// use std::sync::atomic::{AtomicU32, Ordering::SeqCst};
    /// use zctor::prelude::*;
    /// use zctor::test::TestClock;
    ///
    /// #[actor] enum Relay { Pass(u32) }
    /// struct RelayState(Arc<AtomicU32>);
    /// #[handlers] impl RelayActor for RelayState {
    ///     fn pass(&mut self, left: u32, ctx: &mut Context<Relay>) -> Result<(), Failure> {
    ///         self.0.fetch_add(1, SeqCst);
    ///         if left > 0 { ctx.handle().pass(left - 1)?; }
    ///         Ok(())
    ///     }
    /// }
    /// # fn main() -> zctor::Result<()> {
    /// let clock = TestClock::new();
    /// let system = System::builder().clock(&clock).build()?;
    /// let laps = Arc::new(AtomicU32::new(0));
    /// let relay = Relay::spawn(&system, RelayState(laps.clone()));
    /// relay.pass(99)?;
    /// clock.settle();
    /// assert_eq!(laps.load(SeqCst), 100);
    /// # system.shutdown().wait() }
    /// ```
    #[track_caller]
    pub fn settle(&self) {
        not_in_a_handler("settle");
        self.0.settle().unwrap_or_else(|why| unsettled(&why));
    }

    /// Returns true if all actors of this clock's systems are idle at this moment.
    ///
    /// ```
    /// use zctor::System;
    /// use zctor::test::TestClock;
    ///
    /// # fn main() -> zctor::Result<()> {
    /// let clock = TestClock::new();
    /// let system = System::builder().clock(&clock).build()?;
    /// assert!(clock.is_at_rest());
    /// # system.shutdown().wait() }
    /// ```
    #[must_use]
    pub fn is_at_rest(&self) -> bool {
        self.0.is_idle()
    }
}

#[track_caller]
fn not_in_a_handler(method: &str) {
    assert!(
        !on_actor_thread() && !waits_are_observed(),
        "`TestClock::{method}` was called in a handler or in blocking work, which it would \
         wait for; call it in the test, or on a thread of its own"
    );
}

#[track_caller]
fn unsettled(why: &str) -> ! {
    let limit = SETTLE_LIMIT.as_secs();
    panic!("the actors did not come to rest within {limit} s of real time: {why}")
}

impl Default for TestClock {
    fn default() -> TestClock {
        TestClock::new()
    }
}

/// Two clocks are equal if they are clones of each other.
impl PartialEq for TestClock {
    fn eq(&self, other: &TestClock) -> bool {
        Arc::ptr_eq(&self.0, &other.0)
    }
}

impl Eq for TestClock {}

impl fmt::Debug for TestClock {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("TestClock")
            .field("elapsed", &self.elapsed())
            .finish_non_exhaustive()
    }
}

impl Clock for TestClock {
    fn manual(&self) -> Arc<ManualClock> {
        Arc::clone(&self.0)
    }
}
