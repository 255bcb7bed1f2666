//! [`Parcel`]: a message on its way from a relay to its target.

use std::future::poll_fn;
use std::sync::Arc;
use std::task::{Context, Poll, ready};

use zctor_runtime::Protocol;
use zctor_runtime::internals::{
    AnyDelivery, Caller, Command, Delivery, FailureKind, MessageEnd, Passage, Refused, RouteError,
    Unanswered,
};

use crate::cells::proxy::MaybeProxy;
use crate::remote::inlet::refuse;
use crate::remote::kept::Kept;
use crate::remote::numbers::Sent;
use crate::remote::pacing::Pacing;

/// The message that the relay keeps after a send, if any, and the size of its encoding.
type Left<P> = Option<(Kept<P>, usize)>;

/// If it is dropped before it has left, the message stays for the next target, or is refused with `why`.
pub(super) struct Parcel<'a, P: Protocol> {
    delivery: Delivery<P>,
    pacing: &'a mut Pacing<P>,
    kind: P::Kind,
    caller: Caller,
    admission: Option<Arc<dyn Passage>>,
    why: Unanswered,
}

impl<'a, P: Protocol> Parcel<'a, P> {
    pub(super) fn new(mut envelope: P::Envelope, pacing: &'a mut Pacing<P>) -> Parcel<'a, P> {
        let is_local = !pacing.target().cell().is_proxy();
        if let Some((field, numbers)) = P::number(&mut envelope).zip(pacing.numbers())
            && is_local
        {
            *field = numbers.next_number();
        }
        Parcel {
            kind: P::kind(&envelope),
            caller: Caller::Relays(P::deadline(&mut envelope).and_then(|at| *at)),
            admission: P::pass(&mut envelope).and_then(|pass| pass.0.take()),
            delivery: Delivery::new(pacing.target(), envelope),
            pacing,
            why: Unanswered::Stopped(None),
        }
    }

    pub(super) async fn send(mut self) {
        match poll_fn(|cx| self.poll_send(cx)).await {
            Ok(kept) => {
                let (kept, bytes) = kept.unzip();
                let admission = self.admission.take();
                self.pacing
                    .passed_on(self.kind, Sent { kept, admission }, bytes.unwrap_or(0));
            }
            Err(refused) => {
                self.why = Unanswered::refused(refused, self.delivery.handle().cell());
                if self.is_target_gone() {
                    // The relay keeps the other messages, which the target would refuse.
                    self.pacing.refused();
                }
            }
        }
    }

    fn poll_send(&mut self, cx: &mut Context<'_>) -> Poll<Result<Left<P>, Refused>> {
        let Err(refused) = ready!(self.delivery.queue(cx, None)) else {
            return Poll::Ready(Ok(None));
        };
        let ((target, slot), mut kept) = (self.delivery.parts(), None);
        let Some(proxy) = target.proxy() else {
            return Poll::Ready(Err(refused));
        };
        let route = ready!(proxy.open_route(target, refused, self.caller, Some(cx.waker())))?;
        match self.pacing.numbers() {
            Some(_) => route.send_kept(slot, self.caller, &mut kept)?,
            None => _ = route.send(slot, self.caller)?,
        }
        Poll::Ready(Ok(kept))
    }

    fn is_target_gone(&self) -> bool {
        matches!(
            self.why,
            Unanswered::Stopped(_) | Unanswered::Route(RouteError::Unreachable(_))
        )
    }
}

impl<P: Protocol> Drop for Parcel<'_, P> {
    fn drop(&mut self) {
        let Some(message) = self.delivery.message() else {
            return;
        };
        let (mut envelope, is_target_gone) = (self.delivery.take(), self.is_target_gone());
        if let Some(numbers) = self.pacing.numbers().filter(|_| is_target_gone) {
            if let Some(pass) = envelope.as_mut().and_then(P::pass) {
                pass.0 = self.admission.take();
            }
            numbers.unsent = envelope;
            return;
        }
        let relay = self.pacing.relay();
        if refuse::<P>(envelope, &self.why) {
            return relay.count_end(Some(message), MessageEnd::Returned);
        }
        let target = self.delivery.handle().cell();
        let kind = match &self.why {
            Unanswered::Route(problem) => problem.failure_kind(),
            _ => FailureKind::of_exit(target.end_reason().as_ref()),
        };
        let reason = self.why.to_string();
        if !target.command_remote(Command::Lost(message, kind, &reason)) {
            relay.record_lost(message, 1, kind, Some(&reason));
        }
    }
}
