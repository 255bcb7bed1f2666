//! The handling of a call from outside of the store: its receipt, and the reply that it holds back.

use std::sync::Arc;
use std::time::Duration;

use zctor::extend::remote::Actor;
use zctor::extend::{self, Envelope, NO_HANDLER, RouteError};
use zctor::{Context, HandledBy, Variant};
use zctor_codec::WaitingCaller;

use super::actor::{DurableActor, DurableState};
use super::entity::{Entity, Loaded, staged};
use super::input::Unhandled;
use super::limits::check_name;
use super::ports::{self, TakeReply};
use super::receipts::MAX_AHEAD;
use super::route;
use super::shared::address;
use super::staged::{Origin, Refusal};
use crate::backend::rows::{Receipt, Write};
use crate::engine::call::{Access, Attempt, CallId, Miss, Replier};
use crate::engine::clock::millis;
use crate::engine::transaction::Lost;

/// The life of a receipt with an automatic ID. Only the handle that has made the ID repeats it.
const KEEP_AUTOMATIC: Duration = Duration::from_secs(120);

impl<P, S> Entity<P, S>
where
    P: DurableActor + HandledBy<S>,
    S: DurableState,
{
    /// Handles a call that a handle has put directly into the mailbox.
    ///
    /// Even this call is encoded and decoded. Its receipt needs a digest of the bytes, the decoded
    /// message gets a port that holds the reply back, and a value that serde changes must reach the
    /// handler in the same way on each store.
    pub(super) async fn handle_direct(
        &mut self,
        id: Option<Arc<str>>,
        envelope: Envelope<P>,
        ctx: &mut Context<P>,
    ) {
        let variant = extend::variant::<P>(&envelope);
        let caller_of =
            |envelope| WaitingCaller::of::<P>(envelope).map(|caller| Box::new(caller) as _);
        let tenure = match &self.kind.access {
            Access::Sole(tenure) => Arc::clone(tenure),
            // It was sent to `ctx.handle()`, and the key may be on another node by now.
            Access::Shared(router) => {
                let to = address(&self.kind.name, &self.key);
                if let Err((error, envelope)) = route::send::<P>(
                    router,
                    &self.kind.engine,
                    &self.kind.traffic,
                    to,
                    id,
                    envelope,
                    None,
                ) {
                    self.refuse(variant, caller_of(envelope), Miss::Final(error), ctx);
                }
                return;
            }
        };
        let body = ports::encode::<P>(&envelope);
        let metered = self
            .kind
            .traffic
            .begin(Arc::default(), variant.name(), None);
        let caller =
            WaitingCaller::of::<P>(envelope).map(|caller| Box::new((caller, metered)) as _);
        let decoded = body.and_then(|body| {
            let decoded = ports::decode::<P>(&body, Some(Actor::of(&ctx.handle())));
            let decoded =
                decoded.map_err(|error| format!("the message cannot be decoded: {error}"));
            Ok((body, decoded?))
        });
        match decoded {
            Ok((body, (envelope, take_reply))) => {
                let attempt = Attempt {
                    tenure,
                    id: id.map(CallId::Given),
                    doubt: None,
                    body: body.into(),
                    caller,
                };
                self.handle_call(attempt, envelope, take_reply, ctx).await;
            }
            Err(error) => {
                let miss = Miss::Final(RouteError::MessageEncoding(error));
                self.refuse(variant, caller, miss, ctx);
            }
        }
    }

    pub(super) async fn handle_call(
        &mut self,
        mut attempt: Attempt,
        envelope: Envelope<P>,
        take_reply: Option<TakeReply>,
        ctx: &mut Context<P>,
    ) {
        let variant = extend::variant::<P>(&envelope);
        let mut message = Unhandled(Some(envelope));
        let tenure = Arc::clone(&attempt.tenure);
        let _stay = match tenure.enter() {
            Ok(stay) => stay,
            Err(reason) => {
                return self.refuse(variant, attempt.caller, Miss::Retryable(reason), ctx);
            }
        };
        let result = match self
            .answer(variant, &mut attempt, &mut message, take_reply, ctx)
            .await
        {
            Ok(()) => Ok(()),
            // A handler's failure may follow from changes that are not stored yet. Other errors do not.
            Err(Miss::Final(error @ RouteError::Rejected(_))) => {
                self.report_unapplied(variant, &error, ctx);
                Err(Miss::Final(error))
            }
            Err(miss) => return self.refuse(variant, attempt.caller, miss, ctx),
        };
        self.submit(ctx, move |stored| {
            let result = match stored {
                Ok(()) => result,
                Err(Lost::Unknown(error)) if !variant.is_query() => {
                    Err(Miss::Unknown(error.to_string()))
                }
                Err(Lost::Refused(error)) => {
                    Err(Miss::Final(RouteError::Unavailable(error.to_string())))
                }
                Err(Lost::Aborted(error) | Lost::Unknown(error)) => {
                    Err(Miss::Retryable(error.to_string()))
                }
            };
            if let Some(caller) = attempt.caller {
                caller.settle(result);
            }
        });
    }

    fn refuse(
        &self,
        variant: &Variant,
        caller: Option<Box<dyn Replier>>,
        miss: Miss,
        ctx: &Context<P>,
    ) {
        match caller {
            Some(caller) => caller.settle(Err(miss)),
            None => self.report_unapplied(variant, &miss.into(), ctx),
        }
    }

    fn report_unapplied(&self, variant: &Variant, error: &RouteError, ctx: &Context<P>) {
        let name = variant.name();
        self.report(ctx, format_args!("has not applied `{name}`: {error}"));
    }

    /// Stages the transaction of a call, and leaves its reply with the caller.
    async fn answer(
        &mut self,
        variant: &Variant,
        attempt: &mut Attempt,
        message: &mut Unhandled<Envelope<P>>,
        take_reply: Option<TakeReply>,
        ctx: &mut Context<P>,
    ) -> Result<(), Miss> {
        let invalid = |error| Miss::Final(RouteError::MessageEncoding(error));
        // Repeating a query changes nothing.
        let id = attempt.id.take().filter(|_| !variant.is_query());
        let (given, keep) = match &id {
            Some(CallId::Given(id)) => (Some(id), self.kind.settings.keep_receipts),
            _ => (None, KEEP_AUTOMATIC),
        };
        given.map_or(Ok(()), |id| check_id(id)).map_err(invalid)?;
        self.prepare(variant, &attempt.tenure, given, ctx).await?;
        let digest = || zctor_codec::digest(&attempt.body).cast_signed();
        let recorded = id
            .as_ref()
            .filter(|id| !matches!(id, CallId::Unrecorded(_)));
        let record = recorded.map(|id| (id.text(), digest()));
        // An automatic ID is new, unless an earlier attempt has an unknown outcome.
        if let Some((id, digest)) = record
            && (given.is_some() || attempt.doubt.is_some())
        {
            if let Some(receipt) = self.receipt(id).await? {
                let caller = attempt.caller.as_deref_mut();
                return repeat(&receipt, digest, id, caller).map_err(Miss::Final);
            }
            // The other half is the margin for delays, and for clocks that differ.
            if let Some(doubt) = attempt.doubt
                && let waited = self
                    .kind
                    .engine
                    .system
                    .now()
                    .saturating_duration_since(doubt.at)
                && doubt.age.saturating_add(waited) > keep / 2
            {
                let reason = "an earlier attempt got no answer, and its receipt may have expired";
                return Err(Miss::Unknown(reason.to_owned()));
            }
        }
        if attempt.caller.as_ref().is_some_and(|it| it.is_withdrawn()) {
            return Err(Miss::Retryable("its caller has gone".to_owned()));
        }
        staged(ctx).origin = id.as_ref().map(|id| Origin::Request(Arc::clone(id.text())));
        let caller = attempt.caller.as_deref_mut();
        let reply = self.transact(message.take(), ctx, || hold_reply(take_reply, caller));
        let reply = reply.await.map_err(|refusal| match refusal {
            Refusal::Invalid(error) => Miss::Final(RouteError::Rejected(error)),
            Refusal::Backlog(reason) => Miss::Final(RouteError::Unavailable(reason)),
        })?;
        if let (Some((id, digest)), Some(loaded)) = (record, &mut self.loaded) {
            let receipt = Receipt {
                digest,
                reply: reply.into(),
                expires: self.kind.engine.now() + millis(keep),
            };
            loaded.receipts.settle(self.chain.settled());
            loaded.receipts.add(
                self.chain.begun(),
                id,
                receipt.clone(),
                self.kind.engine.uptime(),
            );
            let write = Write::Receipt(loaded.address.clone(), Arc::clone(id), receipt);
            staged(ctx).changes.writes.push(write);
        }
        Ok(())
    }

    /// Returns the receipt of an earlier call with this ID.
    async fn receipt(&mut self, id: &Arc<str>) -> Result<Option<Receipt>, Miss> {
        let Some(Loaded {
            address, receipts, ..
        }) = &mut self.loaded
        else {
            return Ok(None);
        };
        let (engine, queued) = (&self.kind.engine, &self.kind.queued);
        receipts.settle(self.chain.settled());
        let mut known = receipts.recall(id);
        if known.is_none() {
            let (waiting, mut reads) = (queued.first(&address.key, MAX_AHEAD), Vec::new());
            let lookup =
                receipts.begin_lookup((address, Some(id)), waiting, engine.uptime(), &mut reads);
            let results = engine.read(reads).await.into_iter();
            let ended = receipts.end_lookup(lookup, results, engine.uptime());
            ended.map_err(|error| Miss::Retryable(error.to_string()))?;
            known = receipts.recall(id);
        }
        let receipt = known.expect("a lookup has the result of its ID");
        Ok(receipt.filter(|receipt| receipt.expires > engine.now()))
    }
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
    caller: Option<&mut (dyn Replier + 'static)>,
) -> Result<Vec<u8>, String> {
    let (Some(take_reply), Some(caller)) = (take_reply, caller) else {
        return Ok(Vec::new());
    };
    let bytes = take_reply()?;
    let held = caller.hold(&bytes);
    held.map_err(|error| format!("its reply cannot be decoded: {error}"))?;
    Ok(bytes)
}

/// Gives the caller the reply of the first call with this ID.
fn repeat(
    receipt: &Receipt,
    digest: i64,
    id: &str,
    caller: Option<&mut (dyn Replier + 'static)>,
) -> Result<(), RouteError> {
    if receipt.digest != digest {
        let reason = format!(
            "the ID {id:?} was used for another message; give each request its own{NO_HANDLER}"
        );
        return Err(RouteError::Rejected(reason));
    }
    caller
        .map_or(Ok(()), |caller| caller.hold(&receipt.reply))
        .map_err(|error| {
            RouteError::Encoding(format!(
                "it was handled earlier, but its reply cannot be decoded: {error}"
            ))
        })
}
