//! Direct calls of a state's handlers.

use std::any::Any;
use std::sync::Arc;
use std::time::Duration;

use zctor_runtime::internals::with_kind;
use zctor_runtime::{HandledBy, Protocol};

use crate::handled::Handled;
use crate::handler_harness::{HandlerHarness, without_waiting};

/// Calls a handler of a state, without any system: `Counter::handle(&mut state, Counter::Get)`.
/// This trait is implemented for every protocol. It is not in the prelude, so import it.
///
/// The handler gets a fresh context, with the same time and random numbers in each call. The clock
/// starts again for each call, stands still while the handler runs, and jumps when the handler
/// sleeps. The context's handles refer to a placeholder actor, which handles nothing and has exited
/// when the call returns. Messages sent through those handles appear in [`Handled::sent`]. Actors
/// that the handler spawns do not run, and exit with the call. `.wait()` is refused, as in handlers
/// on worker threads.
///
/// ```
/// use zctor::prelude::*;
/// use zctor::test::Direct;
///
/// #[actor]
/// enum Counter { Add(i64), #[reply(i64)] Get }
/// #[derive(Default)] struct CounterState(i64);
/// #[handlers]
/// impl CounterActor for CounterState {
///     fn add(&mut self, by: i64) { self.0 += by }
///     fn get(&self) -> i64 { self.0 }
/// }
///
/// let mut state = CounterState::default();
/// let _ = Counter::handle(&mut state, Counter::Add(5));
/// assert_eq!(Counter::handle(&mut state, Counter::Get).reply::<i64>(), 5);
/// ```
#[doc(alias = "call_handler")]
#[doc(alias = "unit_test")]
pub trait Direct: Protocol {
    /// Calls the handler of `message`. A `#[batch]` handler gets a batch of this one message. No
    /// hook is called, not even `ready`.
    ///
    /// # Panics
    /// If the handler panics, or has to wait for anything but a sleep, such as another actor's
    /// reply. For a handler that waits, use [`handle_async`](Direct::handle_async).
    ///
    /// ```should_panic
    /// use zctor::prelude::*;
    /// use zctor::test::Direct;
    ///
    /// # #[actor] enum Stock { #[reply(u32)] Take }
    /// #[actor] enum Shop { #[reply(u32)] Buy }
    /// struct ShopState { stock: StockHandle }
    /// #[handlers] impl ShopActor for ShopState {
    ///     async fn buy(&mut self) -> Result<u32, Failure> { Ok(self.stock.take().await?) }
    /// }
    /// # let system = System::new().unwrap();
    /// # let stock = zctor::test::Probe::<Stock>::new(&system);
    /// # let stock = stock.handle();
    /// // the handler of `Shop::Buy` has to wait for something outside of it:
    /// // call it with `Shop::handle_async(&mut state, message).await`
    /// let _ = Shop::handle(&mut ShopState { stock }, Shop::Buy);
    /// ```
    #[track_caller]
    fn handle<S>(state: &mut S, message: Self) -> Handled<Self>
    where
        Self: HandledBy<S>,
        S: Send + 'static,
    {
        Self::handle_with(state, message, Vec::new())
    }

    /// Like [`handle`](Direct::handle), for a handler of a keyed or durable actor that calls
    /// `ctx.key()` or `ctx.resource()`. These find their values in `given`, by type:
    /// `Order::handle_with(&mut state, message, vec![Arc::new(7_u64), Arc::new(client)])`.
    ///
    /// # Panics
    /// Like [`handle`](Direct::handle).
    #[track_caller]
    fn handle_with<S>(
        state: &mut S,
        message: Self,
        given: Vec<Arc<dyn Any + Send + Sync>>,
    ) -> Handled<Self>
    where
        Self: HandledBy<S>,
        S: Send + 'static,
    {
        let instead = match given.is_empty() {
            true => format!("{}::handle_async(&mut state, message).await", Self::NAME),
            false => format!(
                "{}::handle_async_with(&mut state, message, given).await",
                Self::NAME
            ),
        };
        let (message, kind) = with_kind(message);
        without_waiting::<Self, _>(kind, call(state, message, given), &instead)
    }

    /// Like [`handle`](Direct::handle), for a handler that waits, for example for the
    /// answers of other actors. Any executor can run it; in a simulation it is
    /// `sim.block_on(Counter::handle_async(…))`.
    ///
    /// The handler's clock does not wait for other actors. So if the handler races a timer against
    /// another actor, as in a `select`, the timer wins. An ask that the handler sends to its own
    /// actor is never answered.
    ///
    /// # Panics
    /// If the handler panics.
    ///
    /// # Cancel safety
    /// If the future is dropped, the handler is cancelled at its current `.await`, as if its actor
    /// were killed.
    ///
    /// ```
    /// use zctor::prelude::*;
    /// use zctor::sim::Sim;
    /// use zctor::test::Direct;
    ///
    /// # #[actor] enum Stock { #[reply(u32)] Take }
    /// # struct StockState;
    /// # #[handlers] impl StockActor for StockState { fn take(&mut self) -> u32 { 7 } }
    /// #[actor] enum Shop { #[reply(u32)] Buy }
    /// struct ShopState { stock: StockHandle }
    /// #[handlers] impl ShopActor for ShopState {
    ///     async fn buy(&mut self) -> Result<u32, Failure> { Ok(self.stock.take().await?) }
    /// }
    ///
    /// let sim = Sim::new(1);
    /// let stock = Stock::spawn(sim.system(), StockState);
    /// let mut state = ShopState { stock };
    /// let mut handled = sim.block_on(Shop::handle_async(&mut state, Shop::Buy)).unwrap();
    /// assert_eq!(handled.reply::<u32>(), 7);
    /// ```
    fn handle_async<S>(state: &mut S, message: Self) -> impl Future<Output = Handled<Self>> + Send
    where
        Self: HandledBy<S>,
        S: Send + 'static,
    {
        call(state, message, Vec::new())
    }

    /// Like [`handle_async`](Direct::handle_async), with the values of
    /// [`handle_with`](Direct::handle_with).
    fn handle_async_with<S>(
        state: &mut S,
        message: Self,
        given: Vec<Arc<dyn Any + Send + Sync>>,
    ) -> impl Future<Output = Handled<Self>> + Send
    where
        Self: HandledBy<S>,
        S: Send + 'static,
    {
        call(state, message, given)
    }
}

async fn call<P, S>(state: &mut S, message: P, given: Vec<Arc<dyn Any + Send + Sync>>) -> Handled<P>
where
    P: HandledBy<S>,
{
    let mut harness = HandlerHarness::new(given);
    let mut handled = harness.call(Duration::ZERO, state, message).await;
    handled.timers = harness.take_timers();
    handled
}

impl<P: Protocol> Direct for P {}
