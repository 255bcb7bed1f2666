//! A part of the gateway's handlers. An actor with many messages has a file like this for each topic.

use zctor::prelude::*;

use crate::gateway::{CALL_TIMEOUT, Gateway, GatewayState, Refunds};
use crate::provider::Declined;

#[handlers(Gateway)]
impl Refunds for GatewayState {
    async fn refund(
        &mut self,
        receipt: u64,
        ctx: &mut Context<Gateway>,
    ) -> zctor::Result<Result<(), Declined>> {
        Ok(ctx.timeout(CALL_TIMEOUT, self.0.refund(receipt)).await??)
    }
}
