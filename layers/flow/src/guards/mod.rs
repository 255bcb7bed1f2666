//! The guards of messages: `#[breaker]` and `#[limit]`.
//!
//! A sender has a [`Guard`] (`call.rs`), which takes a permit (`throttle.rs`) and begins a call at the breaker. It shares
//! an `Admission` with the actor, and `judge.rs` decides how the call counts. `of_actor.rs` has the guards of one actor,
//! and `group.rs` the guards of all actors of an enum.

pub(crate) mod admission;
pub(crate) mod call;
pub(crate) mod group;
mod judge;
pub(crate) mod of_actor;
mod throttle;

use std::sync::Arc;
use std::time::Duration;

use zctor_runtime::internals::{AwaitedReply, Cell, gated};
use zctor_runtime::{Ask, AskError, Handle, Kind, Protocol};

use crate::guards::call::Guard;
use crate::guards::judge::Ignores;
use crate::guards::of_actor::of_message;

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
    guarded(handle, limit, envelope, awaited, kind, Some(ignores))
}

/// Like [`guard`], for a circuit breaker that ignores no error.
#[inline]
pub fn guard_strictly<P: Protocol<Gate = Guard>, T: 'static, E: 'static>(
    handle: &Handle<P>,
    limit: Option<Duration>,
    envelope: P::Envelope,
    awaited: AwaitedReply<T, E>,
    kind: P::Kind,
) -> Ask<P, T, E> {
    guarded(handle, limit, envelope, awaited, kind, None)
}

#[cfg_attr(not(debug_assertions), inline(always))]
fn guarded<P: Protocol<Gate = Guard>, T, E: 'static>(
    handle: &Handle<P>,
    limit: Option<Duration>,
    mut envelope: P::Envelope,
    awaited: AwaitedReply<T, E>,
    kind: P::Kind,
    ignores: Ignores<E>,
) -> Ask<P, T, E> {
    let cell = handle.cell();
    let actor = || Arc::<Cell<P>>::downgrade(cell) as _;
    let pass = P::pass(&mut envelope).map(|pass| (pass, actor));
    let guard = Guard::of_ask(of_message(cell, kind), pass, &awaited, kind.name(), ignores);
    gated(handle, limit, envelope, awaited, Some(guard))
}
