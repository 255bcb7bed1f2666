//! [`KeyHandler`]: owns the state of a key, and passes each message from the mailbox to its [`Entity`].

use std::fmt;
use std::sync::Arc;

use zctor::extend::{self, Envelope, Handler};
use zctor::{Context, Failure, HandledBy};

use super::entity::Entity;
use super::input::Input;
use super::message::TypedMessage;
use super::shared::KindState;
use super::traits::DurableActor;
use super::typed::{Factory, TypedParts};
use crate::format::bounds::DurableState;

pub(crate) struct KeyHandler<K, S> {
    key: K,
    factory: Factory<K, S>,
    /// None until the entity loads it, and after the entity has discarded it.
    state: Option<S>,
    /// Dropped last, because a repair that waits for its pass must not overlap with the old state.
    entity: Entity,
}

impl<K, S> KeyHandler<K, S> {
    pub(crate) fn new(kind: Arc<KindState>, key: K, factory: Factory<K, S>) -> Self {
        KeyHandler {
            entity: Entity::new(kind),
            key,
            factory,
            state: None,
        }
    }
}

impl<P, S> Handler<P> for KeyHandler<P::Key, S>
where
    P: DurableActor + HandledBy<S>,
    S: DurableState,
{
    async fn handle(
        &mut self,
        mut envelope: Envelope<P>,
        ctx: &mut Context<P>,
    ) -> Result<(), Failure> {
        let input = Input::take::<P>(&mut envelope);
        let mut parts = TypedParts {
            key: &self.key,
            factory: &self.factory,
            state: &mut self.state,
            ctx,
            message: TypedMessage::new(envelope),
        };
        self.entity.handle(input, &mut parts).await;
        Ok(())
    }

    fn on_stop(&mut self) -> impl Future<Output = ()> + Send {
        self.entity.on_stop()
    }

    fn inspect(&self, text: &mut dyn fmt::Write) -> Option<fmt::Result> {
        match &self.state {
            Some(state) if self.entity.may_show_state() => extend::inspect::<P, S>(state, text),
            _ => None,
        }
    }
}
