//! The calls of other services. A job runs at least once, and is tried again after an undeclared error.

use serde::{Deserialize, Serialize};
use zctor::prelude::*;
use zctor_durable::prelude::*;

use crate::provider::{Provider, TooManyRequests};

#[actor(durable, worker)]
pub enum Payments {
    #[reply((), error = Declined)]
    Charge {
        order: u64,
        cents: u64,
    },
    Refund {
        order: u64,
    },
}

#[derive(Debug, Serialize, Deserialize)]
pub struct Declined;

pub struct PaymentsState {
    pub provider: Provider,
}

#[handlers]
impl PaymentsActor for PaymentsState {
    async fn charge(
        &self,
        order: u64,
        cents: u64,
        ctx: &mut Context<Payments>,
    ) -> zctor::Result<Result<(), Declined>> {
        // The provider charges once for each key. A restored backup can store this job again with another ID, but the
        // order stays the same.
        let idempotency_key = format!("charge-order-{order}");
        let response = self.provider.charge(order, cents, idempotency_key).await;
        let is_accepted = response.inspect_err(|error| obey_retry_after(error, ctx))?;
        Ok(if is_accepted { Ok(()) } else { Err(Declined) })
    }

    async fn refund(&self, order: u64, ctx: &mut Context<Payments>) -> zctor::Result<()> {
        let response = self.provider.refund(order).await;
        response.inspect_err(|error| obey_retry_after(error, ctx))
    }
}

/// After status 429, the job waits as long as the provider asks, and has used none of its attempts. A rate limit
/// does not replace this, because a provider can also refuse calls below the agreed rate.
fn obey_retry_after(error: &Failure, ctx: &mut Context<Payments>) {
    if let Some(refusal) = error.downcast_ref::<TooManyRequests>() {
        ctx.retry_after(refusal.retry_after);
    }
}

#[actor(durable, worker)]
pub enum Mail {
    Send { to: String, subject: String },
}

/// A real one has the client of a mail service.
pub struct MailState;

#[handlers]
impl MailActor for MailState {
    fn send(&self, to: String, subject: String) {
        println!("mail to {to:?}: {subject}");
    }
}
