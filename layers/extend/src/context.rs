//! The values that a kind of actor keeps in the context of its handlers.

use std::any::Any;

use zctor_runtime::internals::{DirectCall, Effects, Role};
use zctor_runtime::{Context, Protocol};

use crate::activation::Erased;
use crate::cells::demand::Demand;

/// Returns the data of a handler's actor, if it has the type `T`. For an
/// [`OnDemand`](crate::OnDemand) actor, this is its activator.
///
/// An extension trait for [`Context`] uses it to offer methods such as `ctx.key()`.
#[must_use]
pub fn data<T: Any, P: Protocol>(ctx: &Context<P>) -> Option<&T> {
    let data: &dyn Any = &*Demand::of(ctx.cell())?.activator;
    data.downcast_ref().map(|Erased(data)| data)
}

/// Returns the values and the records of a handler that a test has called directly.
#[doc(hidden)]
#[must_use]
pub fn direct_call<P: Protocol>(ctx: &Context<P>) -> Option<&DirectCall> {
    match ctx.cell().role()? {
        Role::Called(call) => Some(call),
        Role::Proxy(_) | Role::Hosted(_) | Role::Applied(_) => None,
    }
}

/// Sends the timers and self-sends of this context to `effects` from now on. Timers that are
/// already set stay with the runtime, and can be cancelled only by their keys.
pub fn set_effects<P: Protocol>(ctx: &mut Context<P>, effects: impl Effects<P>) {
    ctx.set_effects(Box::new(effects));
}

/// Returns the value that was given to [`set_effects`], if it has the type `E`.
#[must_use]
pub fn effects<E: Effects<P>, P: Protocol>(ctx: &mut Context<P>) -> Option<&mut E> {
    let effects: &mut dyn Any = ctx.effects()?;
    effects.downcast_mut()
}
