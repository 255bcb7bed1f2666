//! The guards of messages: `#[breaker]` and `#[limit]`.
//!
//! A sender has a [`Guard`] (`gate.rs`), which takes a permit (`throttle.rs`) and begins a call at the breaker. `call.rs`
//! has what it then shares with the actor, and counts the calls that go well. The others get an `Admission`, and `judge.rs`
//! decides how they count. `of_actor.rs` has the guards of one actor, and `group.rs` the guards of all actors of an enum.

mod admission;
mod call;
pub(crate) mod gate;
pub(crate) mod group;
mod judge;
pub(crate) mod of_actor;
mod throttle;

use std::time::Duration;

use zctor_runtime::internals::{AwaitedReply, gated};
use zctor_runtime::{Ask, AskError, Handle, Protocol};

use crate::guards::gate::Guard;
use crate::guards::judge::{Predicate, inspect};
use crate::guards::of_actor::row_of;

/// Returns an ask that first passes the circuit breaker and the rate limit of its variant.
#[inline]
pub fn guard<P: Protocol<Gate = Guard>, T: 'static, E: 'static>(
    handle: &Handle<P>,
    limit: Option<Duration>,
    envelope: P::Envelope,
    awaited: AwaitedReply<T, E>,
    kind: P::Kind,
    ignores: fn(&AskError<E>) -> bool,
) -> Ask<P, T, E> {
    let row = row_of(handle.cell(), kind);
    row.ignores.get_or_init(|| Box::new(Predicate(ignores)));
    guard_strictly(handle, limit, envelope, awaited, kind)
}

/// Like [`guard`], for a circuit breaker that ignores no error.
#[cfg_attr(not(debug_assertions), inline(always))]
pub fn guard_strictly<P: Protocol<Gate = Guard>, T: 'static, E: 'static>(
    handle: &Handle<P>,
    limit: Option<Duration>,
    mut envelope: P::Envelope,
    awaited: AwaitedReply<T, E>,
    kind: P::Kind,
) -> Ask<P, T, E> {
    let has_pass = P::pass(&mut envelope).is_some();
    if has_pass {
        awaited.reply.inspect_with(inspect);
    }
    let guard = Guard::new::<P>(kind, has_pass);
    gated(handle, limit, envelope, awaited, Some(guard))
}
