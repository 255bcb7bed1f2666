//! One error for a durable start of another kind of enum.
//!
//! With a bound `Self: DurableActor`, each use of the result would be reported too. [`IfDurable`] is unknown for
//! such an enum, and the compiler says nothing about a value of an unknown type. A function also needs
//! some bound on the alias, or its own bound and its result are reported separately.

use crate::actor::traits::DurableActor;

/// Is `P`, if that is a [`DurableActor`].
pub type IfDurable<P> = <() as IsDurable<P>>::Actor;

/// Holds if `P` is a [`DurableActor`].
#[diagnostic::on_unimplemented(
    message = "`{P}` is not a durable actor with a key that can be stored",
    label = "only such an actor is started with `durable`",
    note = "start a worker with `{P}::worker(&store, state)` or `{P}::worker_builder()`; `ctx.job` needs no client",
    note = "on another enum, write `#[actor(durable, key = String)]`; the key and any type arguments must be serde types"
)]
pub trait IsDurable<P> {
    /// Is `P`.
    type Actor: DurableActor;
}

#[diagnostic::do_not_recommend]
impl<P: DurableActor> IsDurable<P> for () {
    type Actor = P;
}

/// No type implements it.
pub trait Never {
    /// Satisfies the bound of [`IsDurable::Actor`].
    type Actor: DurableActor;
}

// This impl never applies. The compiler would take the type from a single impl before it checks its bound.
#[diagnostic::do_not_recommend]
impl<P> IsDurable<P> for ()
where
    Option<P>: Never,
{
    type Actor = <Option<P> as Never>::Actor;
}
