//! [`Handler`]: code that stands between the mailbox of an on-demand actor and the user's handlers.

use std::fmt;
use std::future::ready;

use zctor_runtime::internals::{Behavior, Counters, HookFuture, dispatch};
use zctor_runtime::{Context, Failure, HandledBy, Protocol, Variant};
use zctor_trace::scoped;

use crate::envelope::Envelope;

/// Receives each message of an activation in place of the user's state: see
/// [`OnDemand::run_handler`](super::OnDemand::run_handler).
///
/// It can work before and after [`call_handler`]. For example, a durable actor loads its state
/// before, and afterwards holds the reply back until the new state is stored. The user's hooks are
/// not called, batches are not collected, and `#[every]` sends nothing.
pub trait Handler<P: Protocol>: Send + 'static {
    /// Handles one message. The next one waits until the future is ready.
    ///
    /// # Errors
    /// An error crashes the activation.
    fn handle(
        &mut self,
        envelope: Envelope<P>,
        ctx: &mut Context<P>,
    ) -> impl Future<Output = Result<(), Failure>> + Send;

    /// Runs after the last message of an activation that stops in order.
    fn on_stop(&mut self) -> impl Future<Output = ()> + Send {
        ready(())
    }

    /// Writes the state as text for the inspector. Returns `None` if the state is not shown.
    fn inspect(&self, text: &mut dyn fmt::Write) -> Option<fmt::Result> {
        let _ = text;
        None
    }
}

/// Calls the user's handler of a message, which sends its reply to the port in the envelope.
///
/// # Errors
/// Returns an error of the handler that the message does not declare. A panic is not caught.
pub async fn call_handler<P: HandledBy<S>, S>(
    state: &mut S,
    envelope: Envelope<P>,
    ctx: &mut Context<P>,
) -> Result<(), Failure> {
    // `#[handlers]` checks a generic impl in this constant.
    let _ = const { P::HOLDS };
    dispatch(state, envelope, ctx).await
}

/// Returns true if the state's handler for this variant can await: it is an `async fn`, or it was
/// written without `#[handlers]` and returns a custom future.
#[must_use]
pub fn is_async<P: HandledBy<S>, S>(variant: &Variant) -> bool {
    const { P::HOLDS.handlers() }.awaits(variant.method())
}

/// Writes a state as the inspector shows it. Returns `None` without `#[handlers(inspect)]`.
pub fn inspect<P: HandledBy<S>, S>(state: &S, text: &mut dyn fmt::Write) -> Option<fmt::Result> {
    Some(const { P::HOLDS.inspector() }?(state, text))
}

pub(crate) struct Custom<H>(pub(crate) H);

impl<P: Protocol, H: Handler<P>> Behavior<P> for Custom<H> {
    const WHOLE: bool = true;

    fn write_state(&self, text: &mut dyn fmt::Write) -> Option<fmt::Result> {
        self.0.inspect(text)
    }

    fn on_stop<'a>(&'a mut self, _: &'a mut Context<P>) -> impl HookFuture + 'a {
        async {
            self.0.on_stop().await;
            Ok(())
        }
    }

    fn dispatch<'a>(
        &'a mut self,
        mut envelope: P::Envelope,
        ctx: &'a mut Context<P>,
        _: Counters<'a>,
    ) -> impl HookFuture + 'a {
        scoped!(ctx.cell().message_scope(&mut envelope), awaits self.0.handle(envelope, ctx))
    }
}
