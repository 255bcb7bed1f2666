//! The handling of a call from outside of the store: its receipt, and the reply that it holds back.

use std::sync::Arc;
use std::time::Duration;

use zctor::Variant;
use zctor::extend::{NO_HANDLER, RouteError};
use zctor_codec::HeldReply;

use super::entity::{Entity, Loaded};
use super::receipts::MAX_AHEAD;
use super::route;
use super::shared::KindState;
use super::staged::{Origin, Refusal};
use super::typed::Typed;
use super::unawaited;
use crate::backend::records::{Receipt, Write};
use crate::base::error::ErrorKind;
use crate::base::time::millis;
use crate::engine::call::route::{Access, Attempt, CallId, Miss, Replier};
use crate::engine::transaction::Lost;
use crate::format::limits::check_name;
use crate::format::messages::take_later;
use crate::format::packed::repeats;

/// The life of a receipt with an automatic ID. Only the handle that has made the ID repeats it.
const KEEP_AUTOMATIC: Duration = Duration::from_secs(120);

impl Entity {
    /// Handles a call that a handle has put directly into the mailbox.
    ///
    /// Even this call is encoded and decoded. Its receipt needs a digest of the bytes, the decoded
    /// message gets a port that holds the reply back, and a value that serde changes must reach the
    /// handler in the same way on each store.
    pub(super) async fn handle_direct(&mut self, id: Option<Arc<str>>, typed: &mut dyn Typed) {
        let variant = typed.variant();
        let tenure = match &self.kind.access {
            Access::Sole(tenure) => Arc::clone(tenure),
            // It was sent to `ctx.handle()`, and the key may be on another node by now.
            Access::Shared(router) => {
                let KindState {
                    engine,
                    name,
                    traffic,
                    ..
                } = &*self.kind;
                let to = typed.address(name);
                let message = typed.message();
                if let Err(error) = route::send(router, engine, traffic, to, id, message, None) {
                    let caller = message.take_caller().map(|caller| Box::new(caller) as _);
                    self.refuse(variant, caller, Miss::of(error), typed);
                }
                return;
            }
        };
        let body = typed.message().encode();
        let metered = self
            .kind
            .traffic
            .begin(Arc::default(), variant.name(), None);
        let caller = typed.message().take_caller();
        let caller = caller.map(|caller| Box::new((caller, metered)) as _);
        let decoded = body.and_then(|body| {
            let decoded = typed.decode_message(&body);
            let decoded =
                decoded.map_err(|error| format!("the message cannot be decoded: {error}"));
            Ok((body, decoded?))
        });
        match decoded {
            Ok((body, held)) => {
                let attempt = Attempt {
                    tenure,
                    id: id.map(CallId::Given),
                    doubt: None,
                    body: body.into(),
                    caller,
                };
                self.handle_call(attempt, held, typed).await;
            }
            Err(error) => {
                let miss = Miss::of(RouteError::MessageEncoding(error));
                self.refuse(variant, caller, miss, typed);
            }
        }
    }

    pub(super) async fn handle_call(
        &mut self,
        mut attempt: Attempt,
        held: Option<HeldReply>,
        typed: &mut dyn Typed,
    ) {
        let variant = typed.variant();
        let tenure = Arc::clone(&attempt.tenure);
        let _permit = match tenure.enter() {
            Ok(permit) => permit,
            Err(reason) => {
                return self.refuse(variant, attempt.caller, Miss::Retryable(reason), typed);
            }
        };
        let result = match self.answer(variant, &mut attempt, held, typed).await {
            Ok(()) => Ok(()),
            // A handler's failure may follow from changes that are not stored yet. Other errors do not.
            Err(Miss::Final(error @ RouteError::Rejected(_), kind)) => {
                self.report_unapplied(variant, &error, typed);
                Err(Miss::Final(error, kind))
            }
            Err(miss) => return self.refuse(variant, attempt.caller, miss, typed),
        };
        self.submit(typed, move |stored| {
            let result = match stored {
                Ok(()) => result,
                Err(Lost::Unknown(error)) if !variant.is_query() => {
                    Err(Miss::Unknown(error.to_string()))
                }
                Err(Lost::Refused(error)) => Err(Miss::unapplied(&error)),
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
        typed: &dyn Typed,
    ) {
        match caller {
            Some(caller) => caller.settle(Err(miss)),
            None => self.report_unapplied(variant, &miss.into(), typed),
        }
    }

    fn report_unapplied(&self, variant: &Variant, error: &RouteError, typed: &dyn Typed) {
        let name = variant.name();
        self.report(typed, format_args!("has not applied `{name}`: {error}"));
    }

    /// Stages the transaction of a call, and leaves its reply with the caller.
    async fn answer(
        &mut self,
        variant: &Variant,
        attempt: &mut Attempt,
        held: Option<HeldReply>,
        typed: &mut dyn Typed,
    ) -> Result<(), Miss> {
        let invalid = |error| Miss::of(RouteError::MessageEncoding(error));
        // Repeating a query changes nothing.
        let id = attempt.id.take().filter(|_| !variant.is_query());
        let (given, keep) = match &id {
            Some(CallId::Given(id)) => (Some(id), self.kind.settings.keep_receipts),
            _ => (None, KEEP_AUTOMATIC),
        };
        given.map_or(Ok(()), |id| check_id(id)).map_err(invalid)?;
        self.prepare(variant, &attempt.tenure, given, typed).await?;
        let digest = || zctor_codec::digest(&attempt.body).cast_signed();
        let recorded = id
            .as_ref()
            .filter(|id| !matches!(id, CallId::Unrecorded(_)));
        let record = recorded.map(|id| (id.text(), digest()));
        // An automatic ID is new, unless an earlier attempt has an unknown outcome.
        if let Some((id, _)) = record
            && (given.is_some() || attempt.doubt.is_some())
        {
            if let Some(receipt) = self.receipt(id).await? {
                let caller = attempt.caller.as_deref_mut();
                return repeat(&receipt, &attempt.body, id, caller);
            }
            // A missing receipt proves that the earlier attempt was not applied only during the first half of
            // `keep`. The second half is a margin for delays, and for clocks that differ.
            if let Some(doubt) = attempt.doubt
                && let waited = self.kind.engine.since(doubt.at)
                && doubt.age.saturating_add(waited) > keep / 2
            {
                let reason = "an earlier attempt got no answer, and its receipt may have expired";
                return Err(Miss::Unknown(reason.to_owned()));
            }
        }
        if attempt.caller.as_ref().is_some_and(|it| it.is_withdrawn()) {
            return Err(Miss::Retryable("its caller has gone".to_owned()));
        }
        typed.staged().origin = id.as_ref().map(|id| Origin::Request(Arc::clone(id.text())));
        let caller = attempt.caller.as_deref_mut().filter(|it| !it.is_tell());
        let handled = self.transact(typed, || match caller {
            Some(caller) => Ok((hold_reply(held, caller)?, None)),
            None => Ok((Vec::new(), unawaited::refusal(variant, held))),
        });
        let (mut reply, refusal) = handled.await.map_err(|refusal| match refusal {
            Refusal::Invalid(error) | Refusal::NeedsNewer(error) => Miss::rejected(&error),
            Refusal::Unavailable(reason) => Miss::Retryable(reason),
            Refusal::Backlog(reason) => Miss::of(RouteError::Unavailable(reason)),
        })?;
        if let Some(refusal) = refusal {
            typed.staged().keep_refused_tell(&attempt.body, &refusal);
        }
        #[cfg(feature = "test")]
        self.kind
            .parts
            .shapes
            .called(&self.kind.name, &attempt.body, &reply);
        if let (Some((id, digest)), Some(loaded)) = (record, &mut self.loaded) {
            // An automatic ID is only repeated with the same bytes.
            if given.is_some() {
                repeats::summarize(&attempt.body, digest.cast_unsigned(), &mut reply);
            }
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
            typed.staged().changes.writes.push(write);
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
fn hold_reply(reply: Option<HeldReply>, caller: &mut dyn Replier) -> Result<Vec<u8>, String> {
    let Some(reply) = reply else {
        return Ok(Vec::new());
    };
    let bytes = take_later(reply)()?;
    let held = caller.hold(&bytes);
    held.map_err(|error| format!("its reply cannot be decoded: {error}"))?;
    Ok(bytes)
}

/// Gives the caller the reply of the first call with this ID.
fn repeat(
    receipt: &Receipt,
    request: &[u8],
    id: &str,
    caller: Option<&mut (dyn Replier + 'static)>,
) -> Result<(), Miss> {
    let Some(reply) = repeats::reply_to(request, receipt.digest.cast_unsigned(), &receipt.reply)
    else {
        let reason = format!(
            "the ID {id:?} was used for another message; give each request its own{NO_HANDLER}"
        );
        return Err(Miss::Final(
            RouteError::Rejected(reason),
            ErrorKind::ReusedId,
        ));
    };
    caller
        .map_or(Ok(()), |caller| caller.hold(reply))
        .map_err(|error| {
            Miss::of(RouteError::Encoding(format!(
                "it was handled earlier, but its reply cannot be decoded: {error}"
            )))
        })
}
