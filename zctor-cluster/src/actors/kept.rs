//! [`SharedAsk`]: an ask that a relay has sent, and may take back until its target has begun it.
//!
//! A target that exits answers its queued asks with an error, and so does the end of the session. Only the relay learns
//! whether such an ask comes back. So an error waits here for the relay's decision, while a reply does not.

use std::sync::{Arc, Mutex};

use zctor::extend::guard::lock;
use zctor::extend::remote::{KeptAsk, caller_waits};
use zctor::extend::{Envelope, RouteError, Unanswered};
use zctor_codec::{Remote, WaitingCaller};

use crate::actors::handles::decode;
use crate::actors::tables::{Answer, Peer, Waiting};

pub(super) struct SharedAsk<P: Remote>(Mutex<State<P>>);

enum State<P: Remote> {
    /// With the error that has arrived.
    Kept(Envelope<P>, Option<Box<Unanswered>>),
    Released(WaitingCaller),
    /// It is answered, or the relay has it.
    Gone,
}

/// The entry of the ask among the requests of its session.
struct Request<P: Remote>(Arc<SharedAsk<P>>);

impl<P: Remote> SharedAsk<P> {
    pub(super) fn new(envelope: Envelope<P>) -> Arc<SharedAsk<P>> {
        Arc::new(SharedAsk(Mutex::new(State::Kept(envelope, None))))
    }

    pub(super) fn waiting(self: &Arc<Self>) -> impl Waiting + use<P> {
        Request(Arc::clone(self))
    }
}

impl<P: Remote> KeptAsk<P> for SharedAsk<P> {
    fn release(&self) {
        let mut state = lock(&self.0);
        match std::mem::replace(&mut *state, State::Gone) {
            State::Kept(envelope, error) => match (WaitingCaller::of::<P>(envelope), error) {
                (Some(caller), Some(error)) => {
                    drop(state);
                    caller.settle(Err(*error));
                }
                (Some(caller), None) => *state = State::Released(caller),
                (None, _) => {}
            },
            other => *state = other,
        }
    }

    fn take_back(&self) -> Option<Envelope<P>> {
        let mut state = lock(&self.0);
        match std::mem::replace(&mut *state, State::Gone) {
            State::Kept(envelope, _) => Some(envelope),
            other => {
                *state = other;
                None
            }
        }
    }
}

impl<P: Remote> Waiting for Request<P> {
    fn answer(self: Box<Self>, peer: &Peer, answer: Answer<'_>) {
        let mut state = lock(&self.0.0);
        let answer = match (&mut *state, answer) {
            (State::Kept(_, kept), Err(error)) => return *kept = Some(Box::new(error)),
            (_, answer) => answer,
        };
        let taken = std::mem::replace(&mut *state, State::Gone);
        drop(state);
        let caller = match taken {
            State::Kept(envelope, _) => WaitingCaller::of::<P>(envelope),
            State::Released(caller) => Some(caller),
            State::Gone => None,
        };
        if let Some(caller) = caller {
            settle(caller, peer, answer);
        }
    }

    fn is_withdrawn(&self) -> bool {
        // The caller has the lock of the session, which `release` may need for the drop of a handle in the message.
        self.0.0.try_lock().is_ok_and(|state| match &*state {
            State::Kept(envelope, _) => caller_waits::<P>(envelope) == Some(false),
            State::Released(caller) => caller.is_withdrawn(),
            State::Gone => true,
        })
    }
}

/// Passes the answer of the other node to the caller.
pub(super) fn settle(mut caller: WaitingCaller, peer: &Peer, answer: Answer<'_>) {
    let decoded = answer.and_then(|(body, offers)| {
        decode(offers, || caller.decode(body)).map_err(|error| {
            let node = peer.name();
            let text = format!("the reply of the node `{node}` cannot be decoded: {error}");
            Unanswered::Route(RouteError::Encoding(text))
        })
    });
    caller.settle(decoded);
}
