//! The wallet of the example `bank` without its statement of account, which the baselines do not write either.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use zctor::prelude::*;
use zctor_durable::prelude::*;

#[actor(durable, key = String)]
pub enum Wallet {
    /// Returns the new balance.
    #[reply(u64, error = Overflow)]
    Deposit { cents: u64 },
    /// Sets a timer that makes the deposit.
    DepositLater { cents: u64, after_ms: u64 },
    /// Returns the new balance of the sender. The receiver gets the money soon afterwards.
    #[reply(u64, error = Overdrawn)]
    Transfer { to: String, cents: u64 },
    #[query]
    #[reply(u64)]
    Balance,
    /// The money of a transfer, or of a timer.
    #[internal]
    Credit { cents: u64 },
}

/// The balance is lower than the transfer.
#[derive(Debug, Serialize, Deserialize)]
pub struct Overdrawn;

/// The new balance would not fit into a `u64`.
#[derive(Debug, Serialize, Deserialize)]
pub struct Overflow;

#[derive(Default, Serialize, Deserialize)]
pub struct WalletState {
    cents: u64,
}

#[handlers]
impl WalletActor for WalletState {
    fn deposit(&mut self, cents: u64) -> Result<u64, Overflow> {
        self.cents = self.cents.checked_add(cents).ok_or(Overflow)?;
        Ok(self.cents)
    }

    fn deposit_later(&mut self, cents: u64, after_ms: u64, ctx: &mut Context<Wallet>) {
        ctx.send_after(Duration::from_millis(after_ms), Wallet::Credit { cents });
    }

    fn transfer(
        &mut self,
        to: String,
        cents: u64,
        ctx: &mut Context<Wallet>,
    ) -> Result<u64, Overdrawn> {
        self.cents = self.cents.checked_sub(cents).ok_or(Overdrawn)?;
        // Committed with the debit, and handled exactly once. If the tell cannot be stored, for
        // example because `to` is too long, the debit is rolled back.
        ctx.tell(to, Wallet::Credit { cents });
        Ok(self.cents)
    }

    fn balance(&self) -> u64 {
        self.cents
    }

    // No caller waits for a tell or a timer, so a declared error would be discarded, and the money
    // with it. After an undeclared error the message is tried again, and then kept as a dead letter.
    fn credit(&mut self, cents: u64) -> zctor::Result<()> {
        let sum = self.cents.checked_add(cents);
        self.cents = sum.ok_or("the balance would overflow")?;
        Ok(())
    }
}
