//! The system of a simulation: a [`System`] with invariants, faults and a trace.

use std::fmt;
use std::ops::Deref;
use std::sync::Arc;
use std::time::Duration;

use zctor_runtime::System;

use crate::sim::executor::SimExecutor;
use crate::sim::fault::Fault;
use crate::sim::invariants::Invariant;
use crate::sim::trace::Trace;

/// The system of a simulation: a [`System`] that can also check invariants,
/// inject faults and return a trace. A clone is the same system.
///
/// ```
/// use zctor::prelude::*;
/// use zctor::sim::Sim;
///
/// # #[actor] enum Lamp { #[reply(bool)] Toggle }
/// # #[derive(Default)] struct LampState(bool);
/// # #[handlers] impl LampActor for LampState {
/// #     fn toggle(&mut self) -> bool { self.0 = !self.0; self.0 }
/// # }
/// # fn main() -> zctor::Result<()> {
/// Sim::new(3).run(|system| async move {
///     let lamp = Lamp::spawn(&system, LampState::default());
///     let alive = system.clone();
///     system.always("one lamp", move || alive.actor_count() == 1);
///     lamp.toggle().await
/// })??;
/// # Ok(()) }
/// ```
#[derive(Clone)]
pub struct SimSystem {
    pub(crate) system: System,
    pub(crate) executor: Arc<SimExecutor>,
}

impl SimSystem {
    /// Adds an invariant: from now on `holds` must return true after every step. If `holds` returns
    /// false, the simulation panics with a message that contains `name`.
    ///
    /// An invariant can check anything that actors make visible: counts, events, or values that
    /// they share with the test.
    ///
    /// ```should_panic
    /// use std::sync::Arc;
    /// use std::sync::atomic::{AtomicI64, Ordering::Relaxed};
    /// use zctor::prelude::*;
    /// use zctor::sim::Sim;
    ///
    /// #[actor] enum Account { Draw(i64) }
    /// struct AccountState(Arc<AtomicI64>);
    /// #[handlers] impl AccountActor for AccountState {
    ///     fn draw(&mut self, amount: i64) { self.0.fetch_sub(amount, Relaxed); }
    /// }
    ///
    /// Sim::new(1).run(|system| async move {
    ///     let balance = Arc::new(AtomicI64::new(10));
    ///     let account = Account::spawn(&system, AccountState(Arc::clone(&balance)));
    ///     system.always("never in debt", move || balance.load(Relaxed) >= 0);
    ///     account.draw(20).unwrap();
    ///     account.stop();
    ///     account.stopped().await;
    /// }).unwrap();
    /// ```
    pub fn always(&self, name: impl Into<String>, holds: impl FnMut() -> bool + Send + 'static) {
        self.executor.add_invariant(Invariant {
            name: name.into(),
            holds: Box::new(holds),
            until: None,
        });
    }

    /// Adds a condition: `holds` must return true after some step within the given virtual time.
    /// The simulation continues until the condition holds, even if the scenario has finished. If
    /// the time expires first, the simulation panics with a message that contains `name`.
    ///
    /// ```
    /// use std::time::Duration;
    /// use zctor::prelude::*;
    /// use zctor::sim::Sim;
    ///
    /// # #[actor] enum Lamp { On }
    /// # struct LampState;
    /// # #[handlers] impl LampActor for LampState { fn on(&mut self) {} }
    /// Sim::new(1).run(|system| async move {
    ///     let lamp = Lamp::spawn(&system, LampState);
    ///     lamp.stop();
    ///     let ended = move || !lamp.is_alive();
    ///     system.eventually("the lamp ends", Duration::from_secs(1), ended);
    /// }).unwrap();
    /// ```
    pub fn eventually(
        &self,
        name: impl Into<String>,
        within: Duration,
        holds: impl FnMut() -> bool + Send + 'static,
    ) {
        let until = self.elapsed().saturating_add(within);
        self.executor.add_invariant(Invariant {
            name: name.into(),
            holds: Box::new(holds),
            until: Some((until, within)),
        });
    }

    /// Returns a random number, for scenarios that differ from seed to seed. It
    /// comes from the same generator as [`Context::random`](zctor_runtime::Context::random).
    ///
    /// ```
    /// use zctor::sim::Sim;
    ///
    /// let draw = || Sim::new(7).run(|system| async move { system.random() }).unwrap();
    /// assert_eq!(draw(), draw());
    /// ```
    #[must_use]
    pub fn random(&self) -> u64 {
        self.system.inner().executor.random()
    }

    /// Injects a fault, which happens at the message or step that it names.
    pub fn inject(&self, fault: Fault) {
        self.executor.state().inject(fault);
    }

    /// Returns the virtual time since the start.
    #[must_use]
    pub fn elapsed(&self) -> Duration {
        self.executor.state().elapsed
    }

    /// Returns the number of steps so far: see [`Sim::steps`](crate::sim::Sim::steps).
    #[must_use]
    pub fn steps(&self) -> u64 {
        self.executor.state().steps
    }

    /// Returns the trace so far. It is empty unless
    /// [`SimBuilder::trace`](crate::sim::SimBuilder::trace) is set.
    #[must_use]
    pub fn trace(&self) -> Trace {
        self.executor.trace()
    }
}

impl Deref for SimSystem {
    type Target = System;

    fn deref(&self) -> &System {
        &self.system
    }
}

impl fmt::Debug for SimSystem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(&self.system, f)
    }
}
