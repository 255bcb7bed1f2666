//! One error for a keyed start of an enum without a key.
//!
//! With a bound `Self: KeyedActor`, each use of the result would be reported too. [`IfKeyed`] is unknown for
//! such an enum, and the compiler says nothing about a value of an unknown type. A function also needs
//! some bound on the alias, or its own bound and its result are reported separately.

use crate::key::KeyedActor;

/// Is `P`, if that is a [`KeyedActor`].
pub type IfKeyed<P> = <() as IsKeyed<P>>::Actor;

/// Holds if `P` is a [`KeyedActor`].
#[diagnostic::on_unimplemented(
    message = "`{P}` is not a keyed actor",
    label = "this needs an actor for each key",
    note = "give the enum a key type that is `Clone + Eq + Hash + Debug`, for example `#[actor(key = String)]`",
    note = "start a worker with `{P}::worker(&store, state)`, and a single actor with `{P}::spawn(&system, state)`"
)]
pub trait IsKeyed<P> {
    /// Is `P`.
    type Actor: KeyedActor;
}

#[diagnostic::do_not_recommend]
impl<P: KeyedActor> IsKeyed<P> for () {
    type Actor = P;
}

/// No type implements it.
pub trait Never {
    /// Satisfies the bound of [`IsKeyed::Actor`].
    type Actor: KeyedActor;
}

// This impl never applies. The compiler would take the type from a single impl before it checks its bound.
#[diagnostic::do_not_recommend]
impl<P> IsKeyed<P> for ()
where
    Option<P>: Never,
{
    type Actor = <Option<P> as Never>::Actor;
}
