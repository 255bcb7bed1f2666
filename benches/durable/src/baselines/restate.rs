//! The bank as a virtual object of Restate, and the orders as a service, with its Rust SDK.

use restate_sdk::prelude::*;
use tokio::net::TcpListener;

use crate::workflows::STEPS;

struct Account;

const CENTS: &str = "cents";

#[object]
impl Account {
    #[handler]
    async fn deposit(&self, ctx: ObjectContext<'_>, cents: u64) -> Result<u64, TerminalError> {
        let balance = ctx.get::<u64>(CENTS).await?.unwrap_or(0) + cents;
        ctx.set(CENTS, balance);
        Ok(balance)
    }

    #[handler]
    async fn transfer(
        &self,
        ctx: ObjectContext<'_>,
        order: Json<(String, u64)>,
    ) -> Result<u64, TerminalError> {
        let (to, cents) = order.into_inner();
        let balance = ctx.get::<u64>(CENTS).await?.unwrap_or(0).checked_sub(cents);
        let balance = balance.ok_or_else(|| TerminalError::new_with_code(409, "overdrawn"))?;
        ctx.set(CENTS, balance);
        ctx.object_client::<AccountClient>(to).deposit(cents).send();
        Ok(balance)
    }

    #[handler]
    async fn balance(&self, ctx: ObjectContext<'_>) -> Result<u64, TerminalError> {
        Ok(ctx.get::<u64>(CENTS).await?.unwrap_or(0))
    }
}

/// A service, because the idempotency key already makes it run once, and it needs no state.
struct Order;

#[service]
impl Order {
    #[handler]
    async fn place(&self, ctx: Context<'_>) -> Result<u64, TerminalError> {
        let mut done = 0;
        while done < STEPS {
            done = ctx.run(|| async move { Ok(done + 1) }).await?;
        }
        Ok(done)
    }
}

pub async fn serve(listener: TcpListener) {
    let endpoint = Endpoint::builder().bind(Account).bind(Order).build();
    HttpServer::new(endpoint).serve(listener).await;
}
