//! The actor of the explorations, whose state has a log of all that it has handled.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use serde::{Deserialize, Serialize};
use zctor::prelude::*;
use zctor::sim::SimSystem;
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

pub fn pick<T: Clone>(sim: &SimSystem, choices: &[T]) -> T {
    choices[sim.random() as usize % choices.len()].clone()
}

impl Order {
    /// Returns a random order, or `None` for a query.
    pub fn random(sim: &SimSystem, keys: &[&str]) -> Option<Order> {
        let to = pick(sim, keys).to_owned();
        let delay = pick(sim, &[0, 3, 20, 2_000]);
        Some(match sim.random() % 12 {
            0..=1 => Order::Deposit(1_000),
            2..=4 => Order::Pay(to),
            5 => Order::Remind(delay),
            6 => Order::Snooze(delay),
            7 => Order::Close,
            8 => Order::Fail(to),
            _ => return None,
        })
    }
}

/// The resource that notes which node has last handled a command of each key.
#[derive(Clone, Default)]
pub struct Whereabouts(Arc<Mutex<BTreeMap<String, String>>>);

impl Whereabouts {
    pub fn of(&self, key: &str) -> Option<String> {
        self.0.lock().unwrap().get(key).cloned()
    }

    fn note(&self, key: &str, system: &System) {
        let mut nodes = self.0.lock().unwrap();
        nodes.insert(key.to_owned(), system.name().to_owned());
    }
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

impl AccountState {
    pub fn new(key: String) -> AccountState {
        AccountState {
            key,
            ..AccountState::default()
        }
    }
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
        ctx.resource::<Whereabouts>().note(&self.key, &ctx.system());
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
