//! [`SharedCall`]: what the caller and the actor of a guarded ask share, in its reply slot.
//!
//! While all is well that is a few [`Facts`]. The first side that meets anything else, such as a failure, a timeout or a
//! breaker that has changed its state, makes an [`Admission`] of them, which both use from then on.

use std::any::Any;
use std::mem::{replace, take};
use std::sync::{Arc, Weak};

use zctor_executor::ticker::Mark;
use zctor_executor::util::lock::{SpinMutex, spin_lock};
use zctor_runtime::CircuitOpen;
use zctor_runtime::internals::{Call, Passage, Terms};

use crate::guards::admission::{Admission, Facts};
use crate::guards::of_actor::Row;

#[derive(Default)]
#[repr(align(64))]
pub(super) struct SharedCall(SpinMutex<State>);

#[derive(Default)]
struct State {
    /// It stays for the next ask, because all senders would contend for its count. The caller keeps it alive.
    row: Weak<Row>,
    /// The actor has yet to ask the guards again.
    must_start: bool,
    stage: Stage,
}

#[derive(Default)]
enum Stage {
    #[default]
    Over,
    Plain(Facts),
    Built(Arc<Admission>),
}

impl State {
    #[cold]
    fn admission(&mut self) -> Option<Arc<Admission>> {
        if let Stage::Plain(facts) = self.stage {
            self.stage = Stage::Built(Admission::new(self.row.upgrade()?, facts));
        }
        match &self.stage {
            Stage::Built(admission) => Some(Arc::clone(admission)),
            _ => None,
        }
    }
}

impl SharedCall {
    #[inline]
    pub(super) fn of(terms: &Terms) -> &SharedCall {
        let call: &dyn Any = terms.call_or(|| Box::new(SharedCall::default()));
        call.downcast_ref().expect("only this layer makes calls")
    }

    /// Begins the call of an ask that has passed its guards.
    #[inline]
    pub(super) fn begin(terms: &Terms, row: &Arc<Row>, facts: Facts) {
        terms.set_guarded();
        let state = &mut *spin_lock(&SharedCall::of(terms).0);
        if state.row.as_ptr() != Arc::as_ptr(row) {
            state.row = Arc::downgrade(row);
        }
        state.must_start = true;
        // The last ask has ended its call, so this saves the code for a drop.
        debug_assert!(!matches!(state.stage, Stage::Built(_)));
        std::mem::forget(replace(&mut state.stage, Stage::Plain(facts)));
    }

    /// Returns None if the call has ended, or has not begun.
    pub(super) fn admission(&self) -> Option<Arc<Admission>> {
        spin_lock(&self.0).admission()
    }

    /// Ends a call whose reply is a success, and in time. Returns its admission unless that has counted it.
    #[inline]
    pub(super) fn succeed(&self) -> Option<Arc<Admission>> {
        let mut state = spin_lock(&self.0);
        let (term, began) = match &state.stage {
            Stage::Plain(facts) if !facts.has_slot => (facts.term, facts.began),
            _ => return finish(&mut state),
        };
        let row = state.row.upgrade()?;
        // Most breakers have counted no failure. The others take their lock, and may call their listeners.
        if row.breaker().is_none_or(|it| it.count_if_calm(term)) {
            std::mem::forget(take(&mut state.stage));
            drop(state);
            return None;
        }
        let stage = take(&mut state.stage);
        drop(state);
        match stage {
            Stage::Plain(facts) if !row.breaker()?.count_if_timely(term, began) => {
                Some(Admission::new(row, facts))
            }
            _ => None,
        }
    }
}

#[cold]
fn finish(state: &mut State) -> Option<Arc<Admission>> {
    let admission = state.admission();
    state.stage = Stage::Over;
    admission
}

impl Call for SharedCall {
    fn start(&self) -> Result<(), CircuitOpen> {
        let mut state = spin_lock(&self.0);
        let (true, Some(row)) = (take(&mut state.must_start), state.row.upgrade()) else {
            return Ok(());
        };
        if let Stage::Plain(facts) = &mut state.stage
            && row.breaker().is_none_or(|it| it.is_closed_in(facts.term))
        {
            facts.has_started = true;
            if let (Some(began), Some(breaker)) = (&mut facts.began, row.breaker())
                && !facts.mark.is_some_and(Mark::is_recent)
            {
                *began = breaker.now();
            }
            let had_slot = take(&mut facts.has_slot);
            // That may wake senders.
            drop(state);
            if had_slot {
                row.free_slot();
            }
            return Ok(());
        }
        let admission = state.admission();
        drop(state);
        admission.map_or(Ok(()), |it| it.start(None))
    }

    fn take_pass(&self) -> Option<Arc<dyn Passage>> {
        let mut state = spin_lock(&self.0);
        Some(take(&mut state.must_start).then(|| state.admission())??)
    }

    fn passage(&self) -> Option<Arc<dyn Passage>> {
        Some(self.admission()?)
    }

    fn finish(&self) -> Option<Arc<dyn Passage>> {
        Some(finish(&mut spin_lock(&self.0))?)
    }
}
