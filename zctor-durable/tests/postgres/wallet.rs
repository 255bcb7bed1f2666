//! The wallet whose rows `tests/durable/format-1.db` has.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use zctor::prelude::*;
use zctor_durable::prelude::*;

#[actor(durable, key = String)]
pub enum Wallet {
    #[reply(u64)]
    Deposit { cents: u64 },
    #[reply(u64, error = Overdrawn)]
    Transfer { to: String, cents: u64 },
    #[query]
    #[reply(u64)]
    Balance,
    #[internal]
    FallDormant,
}

#[derive(Debug, Serialize, Deserialize)]
pub struct Overdrawn;

#[derive(Default, Serialize, Deserialize)]
pub struct WalletState {
    cents: u64,
    dormant: bool,
}

#[handlers]
impl WalletActor for WalletState {
    fn deposit(&mut self, cents: u64, ctx: &mut Context<Wallet>) -> u64 {
        let year = Duration::from_secs(365 * 24 * 60 * 60);
        ctx.timer("dormant").after(year, Wallet::FallDormant);
        self.cents += cents;
        self.cents
    }
    fn transfer(
        &mut self,
        to: String,
        cents: u64,
        ctx: &mut Context<Wallet>,
    ) -> Result<u64, Overdrawn> {
        self.cents = self.cents.checked_sub(cents).ok_or(Overdrawn)?;
        ctx.tell(to, Wallet::Deposit { cents });
        Ok(self.cents)
    }
    fn balance(&self) -> u64 {
        self.cents
    }
    fn fall_dormant(&mut self) {
        self.dormant = true;
    }
}
