//! `Port` methods that generated code calls before and after the handler of an ask. They also count
//! skipped and failed messages.

use std::convert::Infallible;

use crate::actor::context::Context;
use crate::failure::Failure;
use crate::messaging::reply_channel::{DeferredPort, NoReply, Port};
use crate::protocol::Protocol;

impl<T, E> Port<T, E> {
    /// Returns false, and counts a skipped message, if the caller has stopped waiting.
    #[must_use]
    pub fn claim<P: Protocol>(&self, ctx: &mut Context<P>) -> bool {
        let withdrawn = self.is_withdrawn();
        if withdrawn {
            ctx.cell().count_skipped();
        }
        !withdrawn
    }

    /// Answers with the result of a handler that can fail with the declared error.
    pub fn answer_result<P: Protocol>(
        self,
        result: Result<Result<T, E>, Failure>,
        ctx: &Context<P>,
    ) -> Result<(), Failure> {
        if let Ok(Err(_)) = &result {
            #[cfg(feature = "tracing")]
            crate::trace::scope::mark_failed();
            ctx.cell().count_failed();
        }
        self.finish(result)
    }

    fn finish(self, result: Result<Result<T, E>, Failure>) -> Result<(), Failure> {
        let (reply, result) = match result {
            Ok(reply) => (reply.map_err(NoReply::Failed), Ok(())),
            Err(failure) => (Err(NoReply::crashed()), Err(failure)),
        };
        self.settle(reply);
        result
    }
}

impl<T> Port<T, Infallible> {
    /// Answers with the result of a handler.
    pub fn answer(self, result: Result<T, Failure>) -> Result<(), Failure> {
        self.finish(result.map(Ok))
    }
}

impl<T, E> DeferredPort<T, E> {
    /// Like [`Port::claim`].
    #[must_use]
    pub fn claim<P: Protocol>(&self, ctx: &mut Context<P>) -> bool {
        self.0.claim(ctx)
    }
}
