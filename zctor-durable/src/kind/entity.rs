//! [`Entity`]: one activation of a key, which turns each message into a transaction.
//!
//! The actor does not wait for a commit. It queues the transaction with the reply, and handles the
//! next message on top of the new state. If a commit fails, the [`Chain`] fails all transactions on
//! top of it, and the next message loads the state again. Errors and the replies of queries go
//! through the same queue, because they too may reflect changes that are not stored yet.

use std::collections::VecDeque;
use std::fmt;
use std::future::poll_fn;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::Ordering::SeqCst;
use std::task::Poll;

use zctor::extend::guard::{catch, dispose, plain};
use zctor::extend::remote::Actor;
use zctor::extend::{self, Envelope, Handler, LogEntry, RouteError, Unanswered};
use zctor::{Context, Failure, HandledBy, Variant};
use zctor_codec::WaitingCaller;

use super::actor::{DurableActor, DurableState};
use super::outcome;
use super::ports::{self, TakeReply};
use super::request_id::RequestId;
use super::shared::{Kind, check_name};
use super::staged::{Callback, Changes, Origin, Refusal, Staged};
use crate::backend::rows::{Address, Receipt, StateRow, Write};
use crate::backend::{Found, Read};
use crate::engine::lanes::Ticket;
use crate::engine::shared::millis;
use crate::engine::transaction::{Chain, Lost, Transaction};
use crate::json;

pub(super) type Factory<K, S> = Arc<dyn Fn(K) -> S + Send + Sync>;

pub(super) struct Entity<P: DurableActor, S> {
    kind: Arc<Kind>,
    key: P::Key,
    factory: Factory<P::Key, S>,
    chain: Arc<Chain>,
    /// None before the first message, and after a failure that has left the state unknown.
    loaded: Option<Loaded<S>>,
    /// The queue of transactions was full.
    must_wait: bool,
}

struct Loaded<S> {
    address: Address,
    state: S,
    /// The state before the current message, or None if the key has no row.
    row: Option<StateRow>,
    /// The receipts that a read may not find yet, each with the number of its transaction.
    receipts: VecDeque<(u64, Arc<str>, Receipt)>,
}

/// A call from outside of the store.
struct Call {
    variant: &'static Variant,
    /// None for an untyped tell.
    caller: Option<WaitingCaller>,
    id: Option<Arc<str>>,
    bytes: Vec<u8>,
}

impl<P, S> Handler<P> for Entity<P, S>
where
    P: DurableActor + HandledBy<S>,
    S: DurableState,
{
    async fn handle(
        &mut self,
        mut envelope: Envelope<P>,
        ctx: &mut Context<P>,
    ) -> Result<(), Failure> {
        let attached = extend::attachment::<P>(&mut envelope).and_then(Option::take);
        match attached.map(|attached| attached.downcast::<Ticket>()) {
            Some(Ok(ticket)) => self.handle_stored(*ticket, envelope, ctx).await,
            other => {
                let id = other.and_then(|other| other.err()?.downcast::<RequestId>().ok());
                self.handle_call(id.map(|id| id.0), envelope, ctx).await;
            }
        }
        Ok(())
    }

    async fn on_stop(&mut self) {
        if self.chain.has_open() {
            self.kind.engine.barrier().await;
        }
    }

    fn inspect(&self, text: &mut dyn fmt::Write) -> Option<fmt::Result> {
        extend::inspect::<P, S>(&self.loaded.as_ref()?.state, text)
    }
}

impl<P, S> Entity<P, S>
where
    P: DurableActor + HandledBy<S>,
    S: DurableState,
{
    pub(super) fn new(kind: Arc<Kind>, key: P::Key, factory: Factory<P::Key, S>) -> Self {
        Entity {
            kind,
            key,
            factory,
            chain: Arc::default(),
            loaded: None,
            must_wait: false,
        }
    }

    async fn handle_stored(&mut self, ticket: Ticket, envelope: Envelope<P>, ctx: &mut Context<P>) {
        let variant = extend::variant::<P>(&envelope);
        // A ticket that is dropped here comes again, after a shutdown in the next process. So stored
        // messages do not use up the time that the shutdown has for the queued calls.
        if self.kind.engine.system.is_shutting_down() {
            return dispose(envelope);
        }
        if !ticket.is_next() || self.prepare(variant, ctx).await.is_err() || !ticket.is_next() {
            return dispose(envelope);
        }
        let message = &ticket.message;
        if message.lane.is_timer && !staged(ctx).has_timer(message) {
            ticket.advance();
            return dispose(envelope);
        }
        staged(ctx).origin = Some(Origin::Stored(message.id));
        outcome::consume(staged(ctx), message);
        match self.transact(envelope, ctx, || Ok(())).await {
            Ok(()) => ticket.advance(),
            Err(Refusal::Backlog(_)) => {
                outcome::postpone(staged(ctx), message);
                ticket.hold();
            }
            Err(Refusal::Invalid(error)) => {
                let fate = if outcome::fail(staged(ctx), message, &error) {
                    "is a dead letter now"
                } else {
                    "will be tried again"
                };
                self.report(
                    ctx,
                    format_args!(
                        "failed in the stored `{}`, which {fate}: {error}",
                        variant.name()
                    ),
                );
                ticket.hold();
            }
        }
        self.submit(ctx, move |stored| {
            if stored.is_err() {
                ticket.break_run();
            }
        });
    }

    async fn handle_call(
        &mut self,
        id: Option<Arc<str>>,
        envelope: Envelope<P>,
        ctx: &mut Context<P>,
    ) {
        let (variant, bytes) = (
            extend::variant::<P>(&envelope),
            ports::encode::<P>(&envelope),
        );
        let mut call = Call {
            variant,
            caller: WaitingCaller::of::<P>(envelope),
            // Repeating a query changes nothing.
            id: id.filter(|_| !variant.is_query()),
            bytes: Vec::new(),
        };
        let result = match bytes {
            Ok(bytes) => {
                call.bytes = bytes;
                self.answer(&mut call, ctx).await
            }
            Err(error) => Err(RouteError::MessageEncoding(error)),
        };
        match (&result, &call.caller) {
            (Err(error @ RouteError::Rejected(_)), _) | (Err(error), None) => {
                self.report(
                    ctx,
                    format_args!("has not applied `{}`: {error}", variant.name()),
                );
            }
            _ => {}
        }
        // A handler's failure may follow from changes that are not stored yet. Other errors do not.
        if !matches!(result, Ok(()) | Err(RouteError::Rejected(_))) {
            return settle(call.caller, result);
        }
        self.submit(ctx, move |stored| {
            let result = match stored {
                Ok(()) => result,
                Err(Lost::Unknown(error)) if !variant.is_query() => {
                    Err(RouteError::OutcomeUnknown(error.to_string()))
                }
                Err(Lost::Aborted(error) | Lost::Unknown(error)) => {
                    Err(RouteError::Unavailable(error.to_string()))
                }
            };
            settle(call.caller, result);
        });
    }

    /// Stages the transaction of a call, and leaves its reply with the caller's port.
    async fn answer(&mut self, call: &mut Call, ctx: &mut Context<P>) -> Result<(), RouteError> {
        if let Some(id) = &call.id {
            check_id(id).map_err(RouteError::MessageEncoding)?;
        }
        self.prepare(call.variant, ctx).await?;
        let digest = call
            .id
            .as_ref()
            .map(|_| zctor_codec::digest(&call.bytes).cast_signed());
        if let Some(id) = &call.id
            && let Some(receipt) = self.receipt(id).await?
        {
            return repeat(&receipt, digest, id, call.caller.as_mut());
        }
        if call
            .caller
            .as_ref()
            .is_some_and(WaitingCaller::is_withdrawn)
        {
            return Err(RouteError::Unavailable("its caller has gone".to_owned()));
        }
        let actor = Actor::of(&ctx.handle());
        let decoded = ports::decode::<P>(&call.bytes, Some(actor));
        let (envelope, take_reply) = decoded.map_err(|error| {
            RouteError::MessageEncoding(format!("the message cannot be decoded: {error}"))
        })?;
        staged(ctx).origin = call.id.clone().map(Origin::Request);
        let caller = call.caller.as_mut();
        let reply = self.transact(envelope, ctx, || hold_reply(take_reply, caller));
        let reply = reply.await.map_err(|refusal| match refusal {
            Refusal::Invalid(error) => RouteError::Rejected(error),
            Refusal::Backlog(reason) => RouteError::Unavailable(reason),
        })?;
        if let (Some(id), Some(digest), Some(loaded)) = (call.id.take(), digest, &mut self.loaded) {
            let receipt = Receipt {
                digest,
                reply: reply.into(),
                expires: self.kind.engine.now() + millis(self.kind.settings.keep_receipts),
            };
            loaded
                .receipts
                .push_back((self.chain.begun(), Arc::clone(&id), receipt.clone()));
            let write = Write::Receipt(loaded.address.clone(), id, receipt);
            staged(ctx).changes.writes.push(write);
        }
        Ok(())
    }

    /// Waits until the handler of `variant` may run, with the state in memory.
    async fn prepare(&mut self, variant: &Variant, ctx: &mut Context<P>) -> Result<(), RouteError> {
        // An async handler acts on the world, so it must see no change that may be taken back.
        let is_async = extend::is_async::<P, S>(variant);
        if std::mem::take(&mut self.must_wait) || is_async && self.chain.has_open() {
            self.kind.engine.barrier().await;
        }
        if self.loaded.is_none() || self.chain.is_broken() {
            dispose(self.loaded.take());
            self.loaded = Some(Box::pin(self.load(ctx)).await?);
        }
        Ok(())
    }

    async fn load(&mut self, ctx: &mut Context<P>) -> Result<Loaded<S>, RouteError> {
        let Kind {
            engine,
            name,
            orphans,
            ..
        } = &*self.kind;
        let key = catch(|| json::encode_key(&self.key)).flatten();
        let key = key.map_err(|error| {
            RouteError::MessageEncoding(format!("the key cannot be stored: {error}"))
        })?;
        let address = Address {
            kind: Arc::clone(name),
            key,
        };
        // A read would miss a write of this key that is still on its way.
        if self.chain.has_open() || orphans.load(SeqCst) > 0 {
            engine.barrier().await;
        }
        self.chain = Arc::default();
        let found = engine.read(Read::Actor(address.clone())).await;
        let restored = match found.map_err(|error| RouteError::Unavailable(error.to_string()))? {
            Found::Actor(row, timers) => match self.restore(row.as_ref()) {
                Ok(state) => Ok((state, row, timers)),
                Err(error) => Err((row.is_some(), error)),
            },
            Found::Unreadable(error) => {
                Err((true, format!("its version or text is invalid: {error}")))
            }
            Found::Receipt(_) => unreachable!("a read finds what it asks for"),
        };
        let (state, row, timers) = restored.map_err(|(has_row, error)| {
            let text = if has_row {
                format!(
                    "the stored state of {address} cannot be read, and is left as it is: {error}"
                )
            } else {
                format!("the factory of {address} {error}")
            };
            if engine.findings.add_unreadable(&address, false, &text) {
                engine.warn(format_args!("{text}"));
            }
            RouteError::Unavailable(text)
        })?;
        engine.findings.clear_unreadable(&address);
        extend::set_effects(
            ctx,
            Staged::new(Arc::clone(&self.kind), address.clone(), timers),
        );
        Ok(Loaded {
            address,
            state,
            row,
            receipts: VecDeque::new(),
        })
    }

    fn restore(&self, row: Option<&StateRow>) -> Result<S, String> {
        match row {
            Some(row) => self.kind.decode(row),
            None => catch(|| (self.factory)(self.key.clone())),
        }
    }

    /// Returns the receipt of an earlier call with this ID.
    async fn receipt(&mut self, id: &Arc<str>) -> Result<Option<Receipt>, RouteError> {
        let Some(Loaded {
            address, receipts, ..
        }) = &mut self.loaded
        else {
            return Ok(None);
        };
        let settled = self.chain.settled();
        while receipts
            .pop_front_if(|(number, ..)| *number < settled)
            .is_some()
        {}
        if let Some((.., receipt)) = receipts.iter().find(|(_, other, _)| other == id) {
            return Ok(Some(receipt.clone()));
        }
        let engine = &self.kind.engine;
        match engine
            .read(Read::Receipt(address.clone(), Arc::clone(id)))
            .await
        {
            Ok(Found::Receipt(receipt)) => {
                Ok(receipt.filter(|receipt| receipt.expires > engine.now()))
            }
            Ok(_) => unreachable!("a read finds what it asks for"),
            Err(error) => Err(RouteError::Unavailable(error.to_string())),
        }
    }

    /// Calls the handler and then `reply`, and stages the new state. After a failure, the state and
    /// the staged changes are as they were before the message.
    async fn transact<T>(
        &mut self,
        envelope: Envelope<P>,
        ctx: &mut Context<P>,
        reply: impl FnOnce() -> Result<T, String>,
    ) -> Result<T, Refusal> {
        let variant = extend::variant::<P>(&envelope);
        let Some(mut loaded) = self.loaded.take() else {
            unreachable!("`prepare` has loaded the state");
        };
        let before = staged(ctx).changes.writes.len();
        let handled = self
            .call_handler(variant, &mut loaded.state, envelope, ctx)
            .await;
        let changes = &mut staged(ctx).changes;
        let result = handled.map_err(Refusal::Invalid).and_then(|()| {
            changes.refusal.take().map_or(Ok(()), Err)?;
            let reply = reply().map_err(Refusal::Invalid)?;
            if !variant.is_query() {
                self.stage_state(&mut loaded, changes).map_err(Refusal::Invalid)?;
            } else if changes.writes.len() > before || changes.is_deleted {
                let error = "a query cannot tell, set a timer or delete; remove `#[query]` from its variant";
                return Err(Refusal::Invalid(error.to_owned()));
            }
            Ok(reply)
        });
        if result.is_err() {
            staged(ctx).roll_back();
            match self.restore(loaded.row.as_ref()) {
                Ok(state) => dispose(std::mem::replace(&mut loaded.state, state)),
                // The next message loads the state, and gets the error.
                Err(_) => {
                    dispose(loaded);
                    return result;
                }
            }
        }
        self.loaded = Some(loaded);
        result
    }

    async fn call_handler(
        &mut self,
        variant: &Variant,
        state: &mut S,
        envelope: Envelope<P>,
        ctx: &mut Context<P>,
    ) -> Result<(), String> {
        let system = extend::is_async::<P, S>(variant).then(|| ctx.system());
        let mut handler = pin!(extend::call_handler(state, envelope, ctx));
        let guarded = poll_fn(|cx| match catch(|| handler.as_mut().poll(cx)) {
            Ok(polled) => polled.map_err(|failure| plain(&failure)),
            Err(panic) => Poll::Ready(Err(format!("it {panic}"))),
        });
        let Some(system) = system else {
            return guarded.await;
        };
        let limit = self.kind.settings.handler_timeout;
        let handled = system.timeout(limit, guarded).await;
        handled.unwrap_or_else(|_| {
            Err(format!(
                "it took longer than the `handler_timeout` of {limit:?}"
            ))
        })
    }

    fn stage_state(&self, loaded: &mut Loaded<S>, changes: &mut Changes) -> Result<(), String> {
        let row = if changes.is_deleted {
            let fresh = self
                .restore(None)
                .map_err(|error| format!("its factory {error}"))?;
            dispose(std::mem::replace(&mut loaded.state, fresh));
            None
        } else {
            Some(self.kind.encode(&loaded.state)?)
        };
        if row != loaded.row {
            changes
                .writes
                .push(Write::State(loaded.address.clone(), row.clone()));
            loaded.row = row;
        }
        Ok(())
    }

    /// Queues the staged changes as one transaction.
    fn submit(
        &mut self,
        ctx: &mut Context<P>,
        then: impl FnOnce(Result<(), Lost>) + Send + 'static,
    ) {
        let Changes {
            writes, callbacks, ..
        } = std::mem::take(&mut staged(ctx).changes);
        let then = move |stored: Result<(), Lost>| {
            run_callbacks(callbacks, stored.is_ok());
            then(stored);
        };
        let transaction = Transaction::new(Some(&self.chain), writes, then);
        self.must_wait = !self.kind.engine.submit(transaction);
    }

    fn report(&self, ctx: &Context<P>, text: fmt::Arguments<'_>) {
        let actor = ctx.label();
        let entry = LogEntry::error("durable").actor(&actor);
        self.kind
            .engine
            .system
            .report(entry, format_args!("actor {actor} {text}"));
    }
}

impl<P: DurableActor, S> Drop for Entity<P, S> {
    fn drop(&mut self) {
        if !self.chain.has_open() {
            return;
        }
        // The activation was killed or has crashed. Its successor waits for these transactions.
        let kind = Arc::clone(&self.kind);
        kind.orphans.fetch_add(1, SeqCst);
        let settled = move |_| _ = kind.orphans.fetch_sub(1, SeqCst);
        self.kind
            .engine
            .submit(Transaction::new(None, Vec::new(), settled));
    }
}

fn staged<P: DurableActor>(ctx: &mut Context<P>) -> &mut Staged {
    extend::effects(ctx).expect("`load` has set them")
}

fn check_id(id: &str) -> Result<(), String> {
    if id.is_empty() {
        return Err("the ID of the request is empty".to_owned());
    }
    check_name("the ID of the request", id)
}

/// Encodes the handler's reply, and decodes it for the caller. So the caller gets the same value as
/// one that repeats the request, and a reply that cannot be stored fails before the commit.
fn hold_reply(
    take_reply: Option<TakeReply>,
    caller: Option<&mut WaitingCaller>,
) -> Result<Vec<u8>, String> {
    let (Some(take_reply), Some(caller)) = (take_reply, caller) else {
        return Ok(Vec::new());
    };
    let bytes = take_reply()?;
    decode_reply(caller, &bytes)
        .map_err(|error| format!("its reply cannot be decoded: {error}"))?;
    Ok(bytes)
}

fn decode_reply(caller: &mut WaitingCaller, bytes: &[u8]) -> Result<(), String> {
    catch(|| caller.decode(bytes).map_err(|error| error.to_string())).flatten()
}

/// Gives the caller the reply of the first call with this ID.
fn repeat(
    receipt: &Receipt,
    digest: Option<i64>,
    id: &str,
    caller: Option<&mut WaitingCaller>,
) -> Result<(), RouteError> {
    if Some(receipt.digest) != digest {
        let reason =
            format!("the ID {id:?} was used for another message; give each request its own");
        return Err(RouteError::Rejected(reason));
    }
    caller
        .map_or(Ok(()), |caller| decode_reply(caller, &receipt.reply))
        .map_err(|error| {
            RouteError::Encoding(format!(
                "it was handled earlier, but its reply cannot be decoded: {error}"
            ))
        })
}

fn settle(caller: Option<WaitingCaller>, result: Result<(), RouteError>) {
    if let Some(caller) = caller {
        caller.settle(result.map_err(Unanswered::Route));
    }
}

fn run_callbacks(callbacks: Vec<Callback>, is_stored: bool) {
    for callback in callbacks {
        // The panic hook reports a panic, and the other callbacks run all the same.
        let _ = catch(|| is_stored.then(callback));
    }
}
