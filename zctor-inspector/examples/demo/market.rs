//! The actors: an order goes from the gate to a till, which asks the stock and the bank, and on to
//! a packer and the mailer.

use std::collections::BTreeMap;
use std::time::Duration;

use zctor::prelude::*;
use zctor::{ActorPool, PoolOf};

const GOODS: [&str; 4] = ["apples", "bread", "coffee", "honey"];

#[actor]
pub(crate) enum Gate {
    Order(usize),
}

#[actor]
pub(crate) enum Till {
    Sell(usize),
}

#[actor]
pub(crate) enum Stock {
    #[reply(u64)]
    Reserve(usize),
}

#[actor]
pub(crate) enum Payments {
    #[reply(())]
    Pay(u64),
}

#[actor]
pub(crate) enum Bank {
    #[reply(())]
    Charge(u64),
    /// Makes the next charge take this long.
    Stall(Duration),
}

#[actor(mailbox = 256)]
pub(crate) enum Packer {
    Pack,
    Jam,
}

#[actor]
pub(crate) enum Mailer {
    Confirm,
}

#[supervisor(max_restarts = 20, within = "60s")]
pub(crate) enum Market {
    #[child]
    Bank(Bank),
    #[child]
    Payments(Payments),
    #[child]
    Warehouse(Warehouse),
    #[child]
    Tills(PoolOf<Till>),
    #[child]
    Gate(Gate),
}

#[supervisor(max_restarts = 5, within = "60s", backoff(min = "1s", max = "2s"))]
pub(crate) enum Warehouse {
    #[child]
    Stock(Stock),
    #[child]
    Mailer(Mailer),
    #[child(count = 2)]
    Packer(Packer),
}

pub(crate) struct Premises;

impl MarketChildren for Premises {
    fn bank(&mut self, _: &MarketHandle) -> Child<Bank> {
        Bank::child(Account::default())
    }

    fn payments(&mut self, market: &MarketHandle) -> Child<Payments> {
        Payments::child(Terminal(market.bank()))
    }

    fn warehouse(&mut self, _: &MarketHandle) -> Child<Warehouse> {
        Warehouse::child(Premises)
    }

    fn tills(&mut self, market: &MarketHandle) -> Child<PoolOf<Till>> {
        let (payments, warehouse) = (market.payments(), market.warehouse());
        let register = move |_| Register {
            payments: payments.clone(),
            warehouse: warehouse.clone(),
        };
        Till::pool_builder(register).size(3).child()
    }

    fn gate(&mut self, market: &MarketHandle) -> Child<Gate> {
        Gate::child(Entrance(market.tills()))
    }
}

impl WarehouseChildren for Premises {
    fn stock(&mut self, _: &WarehouseHandle) -> Child<Stock> {
        Stock::child(Shelves::default())
    }

    fn mailer(&mut self, _: &WarehouseHandle) -> Child<Mailer> {
        Mailer::child(Outbox)
    }

    fn packer(&mut self, warehouse: &WarehouseHandle, _: usize) -> Child<Packer> {
        Packer::child(Table(warehouse.mailer()))
    }
}

struct Entrance(ActorPool<Till>);

#[handlers]
impl GateActor for Entrance {
    fn order(&mut self, value: usize) {
        self.0.next().sell(value).or_drop();
    }
}

struct Register {
    payments: PaymentsHandle,
    warehouse: WarehouseHandle,
}

#[handlers]
impl TillActor for Register {
    async fn sell(&mut self, value: usize) {
        // An order fails if an actor is killed under it. The till goes on with the next.
        if let Ok(price) = self.warehouse.stock().reserve(value).await
            && self.payments.pay(price).await.is_ok()
        {
            let _ = self.warehouse.packer(value % 2).pack().await;
        }
    }
}

#[derive(Debug, Default)]
struct Shelves {
    sold: BTreeMap<&'static str, u64>,
}

#[handlers(inspect)]
impl StockActor for Shelves {
    fn reserve(&mut self, value: usize) -> u64 {
        let good = GOODS[value % GOODS.len()];
        *self.sold.entry(good).or_default() += 1;
        good.len() as u64 * 50
    }
}

struct Terminal(BankHandle);

#[handlers]
impl PaymentsActor for Terminal {
    async fn pay(&mut self, value: u64) -> Result<(), AskError> {
        self.0.charge(value).await
    }
}

#[derive(Debug, Default)]
struct Account {
    cents: u64,
    stall: Option<Duration>,
}

#[handlers(inspect)]
impl BankActor for Account {
    async fn charge(&mut self, value: u64, ctx: &mut Context<Bank>) {
        let latency = self.stall.take().unwrap_or(Duration::from_millis(1));
        ctx.system().sleep(latency).await;
        self.cents += value;
    }

    fn stall(&mut self, value: Duration) {
        self.stall = Some(value);
    }
}

struct Table(MailerHandle);

#[handlers]
impl PackerActor for Table {
    async fn pack(&mut self, ctx: &mut Context<Packer>) {
        ctx.system().sleep(Duration::from_millis(2)).await;
        self.0.confirm().or_drop();
    }

    fn jam(&mut self) {
        panic!("out of tape");
    }
}

struct Outbox;

#[handlers]
impl MailerActor for Outbox {
    fn confirm(&mut self) {}
}
