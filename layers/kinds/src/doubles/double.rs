//! Doubles: actors that answer messages by scripts.

use std::fmt;
use std::future::poll_fn;
use std::pin::Pin;
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll};
use std::time::Duration;

use zctor_executor::deadline::Deadline;
use zctor_executor::in_real_time;
use zctor_executor::util::catch_panic;
use zctor_runtime::internals::{boxed, spawn, wait_unless_worker};
use zctor_runtime::{Child, Handle, HandledBy, Kind, Protocol, System};

use crate::doubles::script::{Script, Scripts};
use crate::doubles::waitable::{TimedWait, WAIT_LIMIT, Waitable, block_on_check};

/// The inner value of a generated double, such as `CounterDouble`.
///
/// `#[actor(double)]` generates `CounterDouble` from the enum `Counter`. It is a mock actor of that
/// protocol, whose replies a test scripts. The double has two methods for each variant. Both take a
/// closure with the handler's parameters (without the context) and return type:
///
/// - `on_get(|| 42)` answers any number of `Get` messages, including none;
/// - `expect_get(|| 42)` answers one `Get` message, which must arrive. If you call it several
///   times, the closures are used in that order, and before the closure of `on_get`.
///
/// A message without a script crashes the double, so its caller gets
/// [`AskError::Crashed`](zctor_runtime::AskError::Crashed). Such a message also fails the test, when the
/// double is dropped or in `double.verify()`: see [`Verify`]. The error lists the unexpected
/// messages, and the expected ones that did not arrive.
///
/// To let a supervisor's factories return `double.child()`, share the double in an `Arc`. Call
/// `verify` explicitly then, because the test does not control where the last `Arc` is dropped.
///
/// A double handles messages in their order, sends itself no ticks, and gives the handler of a
/// `#[batch]` batches of one message.
///
/// To generate the double only in tests, write `#[cfg_attr(test, actor(double))]` and
/// `#[cfg_attr(not(test), actor)]`, or use a feature as the condition.
///
/// ```
/// use zctor::prelude::*;
///
/// #[actor(double)]
/// enum Stock {
///     #[reply(u32, error = String)]
///     Take { pieces: u32 },
///     Refill,
/// }
///
/// #[actor] enum Shop { #[reply(String)] Buy }
/// struct ShopState { stock: StockHandle }
/// #[handlers] impl ShopActor for ShopState {
///     async fn buy(&mut self) -> Result<String, Failure> {
///         match self.stock.take(1).await {
///             Ok(left) => Ok(format!("{left} left")),
///             Err(AskError::Failed(why)) => { self.stock.refill()?; Ok(why) }
///             Err(error) => Err(error.into()),
///         }
///     }
/// }
///
/// # fn main() -> zctor::Result<()> {
/// let system = System::new()?;
/// let stock = StockDouble::new(&system);
/// stock
///     .expect_take(|pieces| { assert_eq!(pieces, 1); Ok(9) })
///     .expect_take(|_| Err("sold out".to_owned()))
///     .expect_refill(|| {});
/// let shop = Shop::spawn(&system, ShopState { stock: stock.handle() });
/// assert_eq!(shop.buy().wait()?, "9 left");
/// assert_eq!(shop.buy().wait()?, "sold out");
/// stock.verify().wait();
/// # system.shutdown().wait() }
/// ```
pub struct Double<P: Protocol> {
    handle: Handle<P>,
    scripts: Arc<Waitable<Scripts>>,
}

impl<P: HandledBy<Script<P>>> Double<P> {
    #[doc(hidden)]
    pub fn new(system: &System) -> Double<P> {
        let scripts = Scripts::new::<P>();
        let handle = spawn(system, Script::new(&scripts));
        Double { handle, scripts }
    }

    #[doc(hidden)]
    pub fn child(&self) -> Child<P> {
        let scripts = Arc::clone(&self.scripts);
        Child::again(move || Script::new(&scripts), boxed)
    }
}

impl<P: Protocol> Double<P> {
    #[doc(hidden)]
    pub fn handle(&self) -> P::Handle
    where
        P::Handle: From<Handle<P>>,
    {
        P::Handle::from(self.handle.clone())
    }

    #[doc(hidden)]
    pub fn on<F: Send + 'static>(&self, kind: P::Kind, script: F) {
        let closure = Arc::new(Mutex::new(script));
        let index = kind.index();
        let old = self.scripts.with(|all| all.set_every(index, closure));
        catch_panic::dispose(old);
    }

    #[doc(hidden)]
    pub fn expect<F: Send + 'static>(&self, kind: P::Kind, script: F) {
        let closure = Arc::new(Mutex::new(script));
        self.scripts.with(|all| all.expect(kind.index(), closure));
    }

    #[doc(hidden)]
    pub fn verify(&self) -> Verify {
        let executor = in_real_time(&self.handle.cell().system.executor);
        Verify(TimedWait::new(&self.scripts, WAIT_LIMIT, executor))
    }
}

impl<P: Protocol> Drop for Double<P> {
    fn drop(&mut self) {
        // It handles the queued messages before.
        self.handle.stop();
        if std::thread::panicking() {
            return;
        }
        let executor = in_real_time(&self.handle.cell().system.executor);
        let mut limit = Deadline::after(&executor, WAIT_LIMIT);
        let mut stopped = self.handle.stopped();
        let end = poll_fn(|cx| match Pin::new(&mut stopped).poll(cx) {
            Poll::Ready(_) => Poll::Ready(()),
            Poll::Pending => limit.poll_passed(cx),
        });
        // Refused on a worker thread, which must not block.
        let _ = wait_unless_worker(end);
        if let Err(error) = self.scripts.with(|scripts| scripts.check()) {
            panic!("{error}");
        }
    }
}

impl<P: Protocol> fmt::Debug for Double<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Double({})", self.handle.label())
    }
}

/// The check of a double, returned by the method `verify` of generated doubles such as
/// `CounterDouble`. It waits until all expected messages have arrived, or an unexpected one
/// arrives. Await it, or in synchronous code call [`wait`](Verify::wait). Its timeout is 3 seconds
/// by the clock of the double's system (in real time if the clock is a `zctor::test::TestClock`),
/// and counts from the first poll.
///
/// # Panics
/// If a message arrived that has no script, a script panicked, or an expected message did not
/// arrive before the timeout.
///
/// # Cancel safety
/// Dropping the future has no effect.
///
/// ```should_panic
/// use zctor::prelude::*;
/// use zctor::sim::Sim;
///
/// #[actor(double)] enum Lamp { On, Off }
///
/// let sim = Sim::new(1);
/// let lamp = LampDouble::new(sim.system());
/// lamp.on_on(|| {}).expect_off(|| {});
/// lamp.handle().on().unwrap();
/// // the double of `Lamp` is not content:
/// //   `Off` was expected once more by `expect_off`
/// lamp.verify().wait();
/// ```
#[must_use = "it does nothing unless it is awaited, or waited for with `.wait()`"]
pub struct Verify(TimedWait<Scripts>);

impl Verify {
    /// Sets the timeout. With a timeout of zero, all expected messages must already have arrived.
    pub fn timeout(mut self, limit: Duration) -> Verify {
        self.0.limit = limit;
        self
    }

    /// Blocks this thread until the check is done. In a simulation, the wait drives the simulation.
    ///
    /// # Panics
    /// If the check fails, or if this method is called in a handler on a shared worker thread.
    #[track_caller]
    pub fn wait(mut self) {
        block_on_check(|cx| self.poll_check(cx));
    }

    fn poll_check(&mut self, cx: &mut Context<'_>) -> Poll<Result<(), String>> {
        let settled = |scripts: &mut Scripts| scripts.is_settled().then_some(());
        let settled = self.0.poll(cx, settled);
        settled.map(|_| self.0.on.with(|scripts| scripts.check()))
    }
}

impl Future for Verify {
    type Output = ();

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<()> {
        self.poll_check(cx)
            .map(|checked| checked.unwrap_or_else(|error| panic!("{error}")))
    }
}

impl fmt::Debug for Verify {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Verify")
            .field("limit", &self.0.limit)
            .finish_non_exhaustive()
    }
}
