//! The actor of the explorations, whose state has a log of all that it has handled.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use zctor::prelude::*;
use zctor_durable::prelude::*;

use crate::MS;

/// The key that inherits the money and the log of a deleted account.
pub const ARCHIVE: &str = "archive";

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Order {
    Deposit(u64),
    /// Moves half of the money, in two tells.
    Pay(String),
    /// Sets a timer for so many milliseconds.
    Remind(u32),
    /// Replaces the timer with a name.
    Snooze(u32),
    Close,
    /// Pays, and then fails.
    Fail(String),
}

/// Calls are told apart by their numbers.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Entry {
    Call(u32, Order),
    Credit { from: String, call: u32, part: u8 },
    Ring(u32),
}

#[actor(durable, key = String)]
pub enum Account {
    #[reply(Vec<Entry>)]
    Carry { call: u32, order: Order },
    #[query]
    #[reply(AccountState)]
    Read,
    #[internal]
    Credit {
        from: String,
        call: u32,
        part: u8,
        cents: u64,
    },
    #[internal]
    Ring { call: u32 },
    #[internal]
    Inherit {
        from: String,
        log: Vec<Entry>,
        cents: u64,
    },
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct AccountState {
    pub key: String,
    pub cents: u64,
    pub log: Vec<Entry>,
    pub inherited: BTreeMap<String, Vec<Entry>>,
}

fn fail_at_times(ctx: &Context<Account>) -> zctor::Result<()> {
    match ctx.system().random() % 10 {
        0 => Err(std::io::Error::other("bad luck").into()),
        _ => Ok(()),
    }
}

#[handlers]
impl AccountActor for AccountState {
    fn carry(
        &mut self,
        call: u32,
        order: Order,
        ctx: &mut Context<Account>,
    ) -> zctor::Result<Vec<Entry>> {
        self.log.push(Entry::Call(call, order.clone()));
        let from = self.key.clone();
        match &order {
            Order::Deposit(cents) => self.cents += cents,
            Order::Pay(to) | Order::Fail(to) => {
                for part in 0..2 {
                    let (from, cents) = (from.clone(), self.cents / 4);
                    self.cents -= cents;
                    ctx.tell(
                        to.clone(),
                        Account::Credit {
                            from,
                            call,
                            part,
                            cents,
                        },
                    );
                }
            }
            Order::Remind(delay) => _ = ctx.send_after(*delay * MS, Account::Ring { call }),
            Order::Snooze(delay) => {
                _ = ctx
                    .timer("alarm")
                    .after(*delay * MS, Account::Ring { call })
            }
            Order::Close => {
                let (log, cents) = (self.log.clone(), self.cents);
                ctx.tell(ARCHIVE, Account::Inherit { from, log, cents });
                ctx.delete();
            }
        }
        if let Order::Fail(_) = order {
            ctx.timer("alarm").cancel();
            return Err(std::io::Error::other("as ordered").into());
        }
        Ok(self.log.clone())
    }

    fn read(&self) -> AccountState {
        self.clone()
    }

    fn credit(
        &mut self,
        from: String,
        call: u32,
        part: u8,
        cents: u64,
        ctx: &mut Context<Account>,
    ) -> zctor::Result<()> {
        self.cents += cents;
        self.log.push(Entry::Credit { from, call, part });
        fail_at_times(ctx)
    }

    async fn ring(&mut self, call: u32, ctx: &mut Context<Account>) -> zctor::Result<()> {
        self.log.push(Entry::Ring(call));
        ctx.system().sleep(MS).await;
        fail_at_times(ctx)
    }

    fn inherit(&mut self, from: String, log: Vec<Entry>, cents: u64) {
        self.cents += cents;
        self.inherited.entry(from).or_default().extend(log);
    }
}
