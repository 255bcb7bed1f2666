//! `.wait()` in tests: it runs a simulation on its thread, or tells the clock of a test that its task is idle.

use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::{AcqRel, Acquire};

thread_local! {
    static OBSERVER: RefCell<Option<Arc<dyn WaitObserver>>> = const { RefCell::new(None) };
    static SIMULATIONS: RefCell<Vec<Rc<dyn Simulation>>> = const { RefCell::new(Vec::new()) };
    /// The length of that list, to be read at the cost of a plain load.
    static ACTIVE: Cell<u32> = const { Cell::new(0) };
}

/// A simulation on this thread. A wait runs its tasks, as no other thread would.
pub trait Simulation {
    /// Runs a task or moves the clock. Returns false if nothing is left to do.
    fn step(&self) -> bool;

    /// Describes why nothing is left to do.
    fn stalled(&self) -> String;
}

/// Has the waits on this thread run a simulation, until it is dropped.
pub struct ActiveSimulation(Rc<dyn Simulation>);

impl ActiveSimulation {
    pub fn on_this_thread(simulation: Rc<dyn Simulation>) -> ActiveSimulation {
        SIMULATIONS.with_borrow_mut(|all| all.push(Rc::clone(&simulation)));
        ACTIVE.set(ACTIVE.get() + 1);
        ActiveSimulation(simulation)
    }
}

impl Drop for ActiveSimulation {
    fn drop(&mut self) {
        ACTIVE.set(ACTIVE.get() - 1);
        // At the very end of a thread its storage is gone already.
        let _ = SIMULATIONS.try_with(|all| {
            all.borrow_mut().retain(|one| !Rc::ptr_eq(one, &self.0));
        });
    }
}

/// Returns the simulations of this thread. Most threads have none.
fn simulations() -> Vec<Rc<dyn Simulation>> {
    let simulations = SIMULATIONS.try_with(|all| all.borrow().clone());
    simulations.unwrap_or_default()
}

#[inline]
pub fn has_simulation() -> bool {
    ACTIVE.get() != 0
}

/// Runs the simulations of this thread until `woken` is set, and clears it.
pub(super) fn simulate_until(woken: &AtomicBool) {
    let simulations = simulations();
    while !woken.swap(false, AcqRel) {
        // The newest first.
        if !simulations.iter().rev().any(|simulation| simulation.step()) {
            let stalled: Vec<_> = simulations.iter().rev().map(|it| it.stalled()).collect();
            panic!("this wait would never end: {}", stalled.join("; "));
        }
    }
}

/// Observes the waits in a task or a job, which does not run meanwhile.
pub(crate) trait WaitObserver: Send + Sync {
    fn waits(&self, pause: Pause);
    fn goes_on(&self);
}

/// Sets the observer of the waits on this thread, and returns the one before.
pub(crate) fn observe_waits(
    observer: Option<Arc<dyn WaitObserver>>,
) -> Option<Arc<dyn WaitObserver>> {
    // At the very end of a thread its storage is gone already.
    OBSERVER.try_with(|before| before.replace(observer)).ok()?
}

pub fn waits_are_observed() -> bool {
    OBSERVER.with_borrow(Option::is_some)
}

/// Tells the observer of this thread that a wait begins, and returns that observer.
pub(super) fn begin_pause(woken: WokenFlag) -> Option<Arc<dyn WaitObserver>> {
    let observer = OBSERVER.try_with(|it| it.borrow().clone()).ok()??;
    observer.waits(Pause(woken));
    Some(observer)
}

/// A wait that a thread is in.
pub(crate) struct Pause(WokenFlag);

type WokenFlag = Arc<dyn AsRef<AtomicBool> + Send + Sync>;

impl Pause {
    /// Returns true if the thread was woken.
    pub(crate) fn is_over(&self) -> bool {
        (*self.0).as_ref().load(Acquire)
    }
}
