//! Traits that exist for the compiler's messages: they say in the terms of actors what the type of
//! a field or a reply lacks.
//!
//! `#[actor]` implements [`MessageField`] and its neighbours for the type of each field and each
//! reply, with the span of that type, so that the compiler reports a mistake there, and once. All
//! other generated code takes them for granted. `P` is the actor's enum, and `N` tells fields of
//! one type apart.

use std::hash::{Hash, Hasher};
use std::marker::PhantomData;

use zctor_runtime::internals::Variant;

/// Type that can be a field of a message.
#[doc(hidden)]
#[diagnostic::on_unimplemented(
    message = "`{Self}` cannot be sent to an actor",
    label = "this field must be `Send + 'static`",
    note = "a message moves to the thread of its actor, so everything in it is `Send` and borrows nothing",
    note = "use an owned type, such as `Arc` in place of `Rc` and `String` in place of `&str`"
)]
pub trait Payload {}

#[diagnostic::do_not_recommend]
impl<T: Send + 'static> Payload for T {}

/// Type that can be a reply, or the error of one.
#[doc(hidden)]
#[diagnostic::on_unimplemented(
    message = "`{Self}` cannot be the reply of an actor",
    label = "a reply must be `Send + 'static`",
    note = "a reply moves to the thread of its caller, so everything in it is `Send` and borrows nothing",
    note = "use an owned type, such as `Arc` in place of `Rc` and `String` in place of `&str`"
)]
pub trait Answer {}

#[diagnostic::do_not_recommend]
impl<T: Send + 'static> Answer for T {}

/// Type that can be the state of an actor with or without `thread = local`. The compiler's own error
/// for `Send` names the field, and this one the option.
#[doc(hidden)]
#[diagnostic::on_unimplemented(
    message = "the state `{Self}` is not `Send`, so its actor needs `#[actor(thread = local)]`",
    label = "this actor may move between threads",
    note = "or replace the field that is not `Send`, for example an `Rc` by an `Arc`"
)]
pub trait SendState<const LOCAL: bool> {}

#[diagnostic::do_not_recommend]
impl<S: Send + ?Sized> SendState<false> for S {}

#[diagnostic::do_not_recommend]
impl<S: ?Sized> SendState<true> for S {}

/// Checks the type of a state, where `#[handlers]` names this type.
#[derive(Debug)]
pub struct StateOf<S: SendState<LOCAL> + ?Sized, const LOCAL: bool>(PhantomData<S>);

/// Type that can be a field of a message with `#[idempotent]`.
#[doc(hidden)]
#[diagnostic::on_unimplemented(
    message = "`{Self}` cannot be a field of a message with `#[idempotent]`",
    label = "this field must be `Clone`",
    note = "each further try sends the message again, so its fields are cloned",
    note = "derive `Clone`, or share it in an `Arc`"
)]
pub trait Again {
    #[doc(hidden)]
    fn once_more(&self) -> Self;
}

#[diagnostic::do_not_recommend]
impl<T: Clone> Again for T {
    fn once_more(&self) -> T {
        self.clone()
    }
}

/// Type that can be the key of a message with `#[latest]`.
#[doc(hidden)]
#[diagnostic::on_unimplemented(
    message = "`{Self}` cannot be what `#[latest]` tells messages apart by",
    label = "this field must be `Clone + Eq + Hash`",
    note = "a message waits under a copy of that field, and a newer one is compared with it"
)]
pub trait LatestKey {
    #[doc(hidden)]
    fn copied(&self) -> Self;
    #[doc(hidden)]
    fn equals(&self, other: &Self) -> bool;
    #[doc(hidden)]
    fn hashed<H: Hasher>(&self, state: &mut H);
}

#[diagnostic::do_not_recommend]
impl<T: Clone + Eq + Hash> LatestKey for T {
    fn copied(&self) -> T {
        self.clone()
    }
    fn equals(&self, other: &T) -> bool {
        self == other
    }
    fn hashed<H: Hasher>(&self, state: &mut H) {
        self.hash(state);
    }
}

/// Enum whose fields and replies are all of types that fit. Other generated code requires it.
pub trait Sound: Send + 'static {}

/// Table that handlers are checked against. It exists also where the enum is not [`Sound`].
pub trait Table {
    /// One row for each variant.
    const ROWS: &'static [Variant];
    /// Hashes of the names of each handler and its parameters, which are faster to compare in a
    /// constant than the names in the rows.
    const FINGERPRINTS: &'static [u64];
    /// True for a supervisor.
    const SUPERVISES: bool = false;
    /// True for `#[actor(replicated)]`.
    const REPLICATED: bool = false;
    /// True for `#[actor(durable)]`.
    const DURABLE: bool = false;
    /// True for `#[actor(durable, worker)]`.
    const WORKER: bool = false;
    /// True for `#[actor(thread = local)]`.
    const LOCAL: bool = false;
    /// The names of the traits of `#[part]`.
    const PARTS: &'static [&'static str] = &[];
}

/// Returns the rows of an enum's table.
pub const fn rows<P: Table>() -> &'static [Variant] {
    P::ROWS
}

/// Field of a message.
#[rustfmt::skip]
pub trait MessageField<P, const N: usize>
where
    Self: Send + 'static, // a message moves to the thread of its actor: `Arc` can, and `Rc` cannot
{
}

/// Answer to an ask, or the error in its place.
#[rustfmt::skip]
pub trait AnswerOfAnAsk<P, const N: usize>
where
    Self: Send + 'static, // a reply moves to the thread of its caller: `Arc` can, and `Rc` cannot
{
}

/// Field of a message that may be sent again.
pub trait RepeatedField<P, const N: usize>: Again + Sized {}

/// Field by which `#[latest]` tells messages apart.
pub trait KeyField<P, const N: usize>: LatestKey + Sized {}

/// Returns a clone of the field.
pub fn again<P, const N: usize, T: RepeatedField<P, N>>(field: &T) -> T {
    field.once_more()
}

/// Returns a clone of the key.
pub fn key<P, const N: usize, T: KeyField<P, N>>(field: &T) -> T {
    field.copied()
}

/// Returns true if the keys are equal.
pub fn same_key<P, const N: usize, T: KeyField<P, N>>(one: &T, other: &T) -> bool {
    one.equals(other)
}

/// Hashes a key.
pub fn hash_key<P, const N: usize, T: KeyField<P, N>>(key: &T, state: &mut impl Hasher) {
    key.hashed(state);
}

/// Operations on a key without [`KeyField`]. They come from one function, so that a type that lacks
/// something is one mistake for the compiler.
#[derive(Debug)]
pub struct ByKey<T> {
    pub key: fn(&T) -> T,
    pub same_key: fn(&T, &T) -> bool,
    pub hash_key: fn(&T, &mut dyn Hasher),
}

/// Returns the operations on a key without [`KeyField`].
pub fn by_key<T: LatestKey>() -> ByKey<T> {
    ByKey {
        key: T::copied,
        same_key: T::equals,
        hash_key: |key, mut state| key.hashed(&mut state),
    }
}

/// Returns a clone of a field without [`RepeatedField`].
pub fn again_unvouched<T: Again>(field: &T) -> T {
    field.once_more()
}
