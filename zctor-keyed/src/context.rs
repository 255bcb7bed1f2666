//! The methods that the context of a keyed actor gains.

use std::sync::Arc;

use zctor::Context;
use zctor::extend::{data, direct_call};
use zctor::protocols::Protocol;

use crate::activation::Slot;
use crate::key::KeyedActor;
use crate::keyed::Keyed;

/// The methods of a [`Context`] in the handlers and hooks of a keyed actor.
///
/// Import this trait, but do not implement it, because it may gain methods.
///
/// # Examples
///
/// ```
/// # use zctor::prelude::*;
/// # use zctor_keyed::prelude::*;
/// # #[actor(key = String)]
/// # enum User {
/// #     #[reply(())] Follow(String),
/// #     AddFollower(String),
/// #     #[reply(Vec<String>)] Followers,
/// # }
/// # #[derive(Default)]
/// # struct UserState { followers: Vec<String> }
/// #[handlers]
/// impl UserActor for UserState {
///     fn follow(&mut self, other: String, ctx: &mut Context<User>) -> zctor::Result<()> {
///         ctx.keyed().get(other).add_follower(ctx.key().clone())?;
///         Ok(())
///     }
///     fn add_follower(&mut self, name: String) { self.followers.push(name) }
///     fn followers(&self) -> Vec<String> { self.followers.clone() }
/// }
///
/// # fn main() -> zctor::Result<()> {
/// # let system = System::new()?;
/// let users = User::keyed(&system, |_name| UserState::default());
/// users.get("alice").follow("bob".to_owned()).wait()?;
/// assert_eq!(users.get("bob").followers().wait()?, ["alice"]);
/// # system.shutdown().wait() }
/// ```
///
/// # Panics
///
/// The methods panic if the actor has no key because it was not started by a [`Keyed`], but by
/// `spawn`, for example.
pub trait KeyedContext<P: Protocol> {
    /// Returns the key of this actor.
    fn key(&self) -> &<P as KeyedActor>::Key
    where
        P: KeyedActor;

    /// Returns the [`Keyed`] that this actor belongs to, so that it can message other keys.
    fn keyed(&self) -> Keyed<P>
    where
        P: KeyedActor;
}

impl<P: Protocol> KeyedContext<P> for Context<P> {
    #[track_caller]
    fn key(&self) -> &<P as KeyedActor>::Key
    where
        P: KeyedActor,
    {
        let Some(call) = direct_call(self) else {
            return &slot(self).key;
        };
        let Some(key) = call.given.iter().find_map(|it| it.downcast_ref()) else {
            let (name, key) = (P::NAME, std::any::type_name::<P::Key>());
            panic!("this `{name}` has no key: give a `{key}` to `{name}::handle_with`");
        };
        key
    }

    #[track_caller]
    fn keyed(&self) -> Keyed<P>
    where
        P: KeyedActor,
    {
        let kind = Arc::clone(&slot(self).kind);
        Keyed { kind }
    }
}

#[track_caller]
fn slot<P: KeyedActor>(ctx: &Context<P>) -> &Slot<P> {
    let Some(slot) = data(ctx) else {
        let name = P::NAME;
        panic!(
            "this `{name}` has no key: start it with `{name}::keyed(…).get(key)`, not by itself"
        );
    };
    slot
}
