//! The steps of an `Entity` that depend on the types of its enum and its state.
//!
//! Each line here is compiled again for each durable enum, so decisions belong in the entity.

use std::pin::Pin;
use std::sync::Arc;

use zctor::extend::guard::{catch, dispose};
use zctor::extend::remote::Actor;
use zctor::extend::{self, Applier, RouteError};
use zctor::spawning::ActorLabel;
use zctor::{Context, Failure, HandledBy, System, Variant};
use zctor_codec::HeldReply;

use super::message::{AnyMessage, TypedMessage};
use super::shared::{KindState, address};
use super::staged::Staged;
use super::traits::DurableActor;
use crate::backend::records::{Address, StateRow};
use crate::format::bounds::{DurableKey, DurableState};
use crate::format::json::{self, Kept, Unstorable};
use crate::rows::fill::{self, Compute};
use crate::rows::view;

pub(crate) type Factory<K, S> = Arc<dyn Fn(K) -> S + Send + Sync>;

type Handling<'a> = Pin<Box<dyn Future<Output = Result<(), Failure>> + Send + 'a>>;

const LOADED: &str = "`prepare` has loaded the key";

/// A key with its state, its context and its current message.
pub(super) trait Typed: Send {
    fn address(&self, kind: &Arc<str>) -> Result<Address, RouteError>;

    /// Replaces the state with the one in `row`, or else with a new one from the factory. Returns the row's
    /// unknown fields, which the next row must keep.
    fn restore(&mut self, kind: &KindState, row: Option<&StateRow>)
    -> Result<Option<Kept>, String>;
    fn encode_state(
        &self,
        kind: &KindState,
        kept: Option<&Kept>,
    ) -> Result<(StateRow, Option<Kept>), Unstorable>;
    fn drop_state(&mut self);
    fn ask_view(&mut self, query: &[u8]) -> Result<Option<HeldReply>, String>;

    fn label(&self) -> ActorLabel;
    fn system(&self) -> System;
    fn stop(&self);
    fn set_staged(&mut self, staged: Staged);
    fn staged(&mut self) -> &mut Staged;

    fn variant(&self) -> &'static Variant;
    fn is_async(&self) -> bool;
    fn message(&mut self) -> &mut dyn AnyMessage;
    /// Replaces the message with one whose port holds the reply back.
    fn decode_message(&mut self, body: &[u8]) -> Result<Option<HeldReply>, String>;
    /// Consumes the message.
    fn call_handler(&mut self) -> Handling<'_>;
}

pub(super) struct TypedParts<'a, P: DurableActor, S> {
    pub(super) key: &'a P::Key,
    pub(super) factory: &'a Factory<P::Key, S>,
    pub(super) state: &'a mut Option<S>,
    pub(super) ctx: &'a mut Context<P>,
    pub(super) message: TypedMessage<P>,
}

impl<P, S> Typed for TypedParts<'_, P, S>
where
    P: DurableActor + HandledBy<S>,
    S: DurableState,
{
    fn address(&self, kind: &Arc<str>) -> Result<Address, RouteError> {
        address(kind, self.key)
    }

    fn restore(
        &mut self,
        kind: &KindState,
        row: Option<&StateRow>,
    ) -> Result<Option<Kept>, String> {
        let (state, kept) = match row {
            Some(row) => kind.decode(row)?,
            None => (catch(|| (self.factory)(self.key.clone()))?, None),
        };
        dispose(self.state.replace(state));
        Ok(kept)
    }

    fn encode_state(
        &self,
        kind: &KindState,
        kept: Option<&Kept>,
    ) -> Result<(StateRow, Option<Kept>), Unstorable> {
        kind.encode(self.state.as_ref().expect(LOADED), kept)
    }

    fn drop_state(&mut self) {
        dispose(self.state.take());
    }

    fn ask_view(&mut self, query: &[u8]) -> Result<Option<HeldReply>, String> {
        let state = self.state.as_mut().expect(LOADED);
        view::ask(state, query, Actor::of(&self.ctx.handle()), self.ctx)
    }

    fn label(&self) -> ActorLabel {
        self.ctx.label()
    }

    fn system(&self) -> System {
        self.ctx.system()
    }

    fn stop(&self) {
        self.ctx.stop();
    }

    fn set_staged(&mut self, staged: Staged) {
        extend::set_effects(self.ctx, staged);
    }

    fn staged(&mut self) -> &mut Staged {
        extend::effects(self.ctx).expect(LOADED)
    }

    fn variant(&self) -> &'static Variant {
        self.message.variant()
    }

    fn is_async(&self) -> bool {
        extend::is_async::<P, S>(self.variant())
    }

    fn message(&mut self) -> &mut dyn AnyMessage {
        &mut self.message
    }

    fn decode_message(&mut self, body: &[u8]) -> Result<Option<HeldReply>, String> {
        let actor = Actor::of(&self.ctx.handle());
        let (envelope, reply) = HeldReply::decode_message::<P>(body, Some(actor), true)?;
        self.message = TypedMessage::new(envelope);
        Ok(reply)
    }

    fn call_handler(&mut self) -> Handling<'_> {
        let state = self.state.as_mut().expect(LOADED);
        Box::pin(extend::call_handler(state, self.message.take(), self.ctx))
    }
}

pub(crate) fn check_key<K: DurableKey>(text: &str) -> Result<(), String> {
    json::decode_key::<K>(text).map(drop)
}

pub(crate) fn check_state<S: DurableState>(kind: &KindState, row: &StateRow) -> Result<(), String> {
    dispose(kind.decode::<S>(row)?.0);
    Ok(())
}

pub(crate) fn recode_state<S: DurableState>(
    kind: &KindState,
    row: &StateRow,
) -> Result<(StateRow, Option<Kept>), String> {
    let (state, kept) = kind.decode::<S>(row)?;
    let encoded = kind.encode(&state, kept.as_ref());
    dispose(state);
    Ok(encoded?)
}

/// Returns the function that computes the rows of the view with the index `at` from a stored state.
pub(crate) fn view_computer<P, S>(system: &System, kind: Arc<KindState>, at: usize) -> Compute
where
    P: DurableActor + HandledBy<S>,
    S: DurableState,
{
    let mut applier = Applier::<P>::new(system, P::NAME);
    Box::new(move |row, key| {
        let (mut state, _) = kind
            .decode::<S>(row)
            .map_err(|error| fill::unreadable(&error))?;
        let rows = kind.tables.views[at].rows(key, &mut |query| {
            view::ask(&mut state, query, applier.actor(), applier.context())
        });
        dispose(state);
        rows.map_err(|error| error.to_string())
    })
}
