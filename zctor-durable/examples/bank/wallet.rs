//! The actor: one wallet for each account. Each handler is a transaction, so none of them saves.

use std::time::Duration;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use zctor::prelude::*;
use zctor_durable::Row;
use zctor_durable::prelude::*;

#[actor(durable, key = String, appends(Entry), unknown_fields = keep)]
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

/// A line of the statement of account. It is committed together with the balance.
#[derive(Row, Serialize)]
#[row(table = "entries")]
pub struct Entry {
    at: Timestamp,
    cents: u64,
    /// The receiver of the cents, or None if this account has received them.
    paid_to: Option<String>,
    balance: u64,
}

/// The balance is lower than the transfer.
#[derive(Debug, Serialize, Deserialize)]
pub struct Overdrawn;

/// The new balance would not fit into the `bigint` of an [`Entry`].
#[derive(Debug, Serialize, Deserialize)]
pub struct Overflow;

#[derive(Default, Serialize, Deserialize)]
pub struct WalletState {
    cents: u64,
}

#[handlers]
impl WalletActor for WalletState {
    fn deposit(&mut self, cents: u64, ctx: &mut Context<Wallet>) -> Result<u64, Overflow> {
        self.receive(cents, ctx)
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
        self.record(cents, Some(to.clone()), ctx);
        // Committed with the debit, and handled exactly once. If the tell cannot be stored, for
        // example because `to` is too long, the debit is rolled back.
        ctx.tell(to, Wallet::Credit { cents });
        Ok(self.cents)
    }

    fn balance(&self) -> u64 {
        self.cents
    }

    // No caller waits for a tell or a timer, and a declared error would make it a dead letter
    // immediately. After an undeclared error it is first tried again, and the balance may fall meanwhile.
    fn credit(&mut self, cents: u64, ctx: &mut Context<Wallet>) -> zctor::Result<()> {
        self.receive(cents, ctx)
            .map_err(|Overflow| "the balance would overflow")?;
        Ok(())
    }
}

impl WalletState {
    fn receive(&mut self, cents: u64, ctx: &mut Context<Wallet>) -> Result<u64, Overflow> {
        let sum = self.cents.saturating_add(cents);
        i64::try_from(sum).map_err(|_| Overflow)?;
        self.cents = sum;
        self.record(cents, None, ctx);
        Ok(self.cents)
    }

    fn record(&self, cents: u64, paid_to: Option<String>, ctx: &mut Context<Wallet>) {
        let at = ctx.time().try_into().expect("the year is before 10000");
        ctx.append(Entry {
            at,
            cents,
            paid_to,
            balance: self.cents,
        });
    }
}
