//! The workers that call the payment provider.

use std::time::Duration;

use zctor::prelude::*;

use crate::provider::{Declined, Provider};

/// The actor's `timeout` ends only the caller's wait. Without this one, a call that hangs would block its worker.
pub const CALL_TIMEOUT: Duration = Duration::from_secs(2);

/// A failed call is no reason to restart a worker, so `?` only fails that request.
#[actor(mailbox = 8, overflow = reject, timeout = "3s", on_error = resume)]
pub enum Gateway {
    /// Returns the number of the receipt.
    #[reply(u64, error = Declined)]
    #[breaker(shared, ignore = is_declined)]
    #[limit(200, per = "1s", shared)]
    Charge { cents: u64 },
    /// Its handler is in `refunds.rs`.
    #[part(Refunds)]
    #[reply((), error = Declined)]
    Refund { receipt: u64 },
}

/// A provider that declines a card is healthy.
fn is_declined(error: &AskError<Declined>) -> bool {
    matches!(error, AskError::Failed(_))
}

pub struct GatewayState(pub Provider);

#[handlers]
impl GatewayActor for GatewayState {
    async fn charge(
        &mut self,
        cents: u64,
        ctx: &mut Context<Gateway>,
    ) -> zctor::Result<Result<u64, Declined>> {
        Ok(ctx.timeout(CALL_TIMEOUT, self.0.charge(cents)).await??)
    }
}
