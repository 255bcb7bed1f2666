//! [`Terms`]: the part of a reply channel that does not depend on the type of the reply.

use std::fmt;
use std::sync::atomic::AtomicU8;
use std::sync::atomic::Ordering::{Acquire, Release};
use std::sync::{Arc, OnceLock};

use zctor_executor::deadline::Expiry;

use crate::gate::call::Call;
use crate::gate::pass::Passage;
use crate::gate::refusals::CircuitOpen;
use crate::request::Request;
use crate::util::lock::{SpinMutex, spin_lock};

/// The state of most channels until their reply. Any other state takes the sender off its fast path.
pub(crate) const OPEN: u8 = 0;
/// The sender has finished, with a value or without one. It replaces the other states.
pub(crate) const SENT: u8 = 1;
/// The receiver has gone.
pub(crate) const CLOSED: u8 = 1 << 1;
/// The sender has named the actor that is to answer.
pub(crate) const PASSED_ON: u8 = 1 << 2;
/// The sender has left a waker for the close.
pub(crate) const HOOKED: u8 = 1 << 3;
const TIMED: u8 = 1 << 4;
const FOR_REQUEST: u8 = 1 << 5;
/// Set beside `CLOSED` if the handler must not run.
pub(crate) const WITHDRAWN: u8 = 1 << 6;
/// The ask has begun a [`Call`], so the sender has to run the inspector.
pub(crate) const GUARDED: u8 = 1 << 7;

/// The state of an ask, its deadline, and the request for which it was made.
#[doc(hidden)]
#[derive(Default)]
pub struct Terms {
    /// Changed under the lock of the channel's content, or while only the caller or only the actor has the ask.
    state: AtomicU8,
    given: SpinMutex<Given>,
    /// Made by the first guarded ask.
    call: OnceLock<Box<dyn Call>>,
}

#[derive(Default)]
struct Given {
    expiry: Option<Expiry>,
    request: Option<Request>,
}

impl Terms {
    #[inline]
    pub(crate) fn state(&self) -> u8 {
        self.state.load(Acquire)
    }

    #[inline]
    pub(crate) fn set_state(&self, state: u8) {
        self.state.store(state, Release);
    }

    #[inline]
    pub(crate) fn add_state(&self, state: u8) {
        self.set_state(self.state() | state);
    }

    /// Returns true if the caller has stopped waiting.
    #[inline]
    #[doc(hidden)]
    pub fn is_closed(&self) -> bool {
        self.state() & CLOSED != 0
    }

    /// Returns true if the actor skips the ask. A caller that merely leaves does not withdraw its ask, because whether
    /// the handler runs would then depend on how busy the actor is. So that ask runs, unless its timeout expires first.
    #[inline]
    pub(crate) fn is_withdrawn(&self) -> bool {
        let state = self.state();
        state & CLOSED != 0 && (state & WITHDRAWN != 0 || self.is_overdue())
    }

    #[cold]
    fn is_overdue(&self) -> bool {
        let expiry = &spin_lock(&self.given).expiry;
        expiry.as_ref().is_some_and(Expiry::has_passed)
    }

    /// Returns true if the handler can start without a further look at the terms.
    #[inline]
    pub(crate) fn is_plain(&self) -> bool {
        self.state() & (CLOSED | FOR_REQUEST) == 0
    }

    #[inline]
    pub(crate) fn set_expiry(&self, expiry: Expiry) {
        spin_lock(&self.given).expiry = Some(expiry);
        self.add_state(TIMED);
    }

    /// Sets the request, unless the ask works for one that is still open.
    pub(crate) fn work_for(&self, request: Request) {
        let mut given = spin_lock(&self.given);
        if !given.request.as_ref().is_some_and(Request::is_open) {
            given.request = Some(request);
        }
        self.add_state(FOR_REQUEST);
    }

    /// Returns the request, and leaves it for a handler.
    #[doc(hidden)]
    pub fn request(&self) -> Option<Request> {
        let has_request = self.state() & FOR_REQUEST != 0;
        has_request.then(|| spin_lock(&self.given).request.clone())?
    }

    /// Takes the request for the handler.
    pub(crate) fn take_request(&self) -> Option<Request> {
        let has_request = self.state() & FOR_REQUEST != 0;
        has_request.then(|| spin_lock(&self.given).request.take())?
    }

    /// Returns the call, which `make` makes if no earlier ask has.
    #[inline]
    pub fn call_or(&self, make: fn() -> Box<dyn Call>) -> &dyn Call {
        &**self.call.get_or_init(make)
    }

    /// Notes that the ask has begun its call.
    #[inline]
    pub fn set_guarded(&self) {
        self.add_state(GUARDED);
    }

    /// Returns the call of this ask or of an earlier one.
    #[inline]
    pub(crate) fn last_call(&self) -> Option<&dyn Call> {
        self.call.get().map(Box::as_ref)
    }

    /// See [`Call::start`].
    #[inline]
    pub(crate) fn start_call(&self) -> Result<(), CircuitOpen> {
        let call = self.last_call().filter(|_| self.state() & GUARDED != 0);
        call.map_or(Ok(()), Call::start)
    }

    /// See [`Call::take_pass`].
    pub(crate) fn take_pass(&self) -> Option<Arc<dyn Passage>> {
        let call = self.last_call().filter(|_| self.state() & GUARDED != 0);
        call?.take_pass()
    }

    /// Empties the terms, because the sender finishes. Returns true if it is too late for that.
    #[inline]
    pub(crate) fn end(&self) -> bool {
        let state = self.state();
        if state & FOR_REQUEST != 0 {
            drop(self.take_request());
        }
        state & TIMED != 0 && self.has_expired()
    }

    #[inline]
    fn has_expired(&self) -> bool {
        let expiry = spin_lock(&self.given).expiry.take();
        expiry.is_some_and(|expiry| expiry.has_passed_roughly())
    }
}

impl fmt::Debug for Terms {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Terms")
    }
}
