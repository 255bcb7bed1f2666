//! Five actors that handle an order. They have no code for tracing.

use std::time::Duration;

use zctor::prelude::*;

const PRICE: u32 = 250;

#[actor]
pub enum Checkout {
    #[reply(u32)]
    Order(u32),
}

#[actor]
enum Stock {
    #[reply(u32)]
    Take(u32),
    Refill(u32),
}

#[actor]
enum Payments {
    #[reply(u32)]
    Pay(u32),
}

#[actor]
enum Bank {
    #[reply(u32)]
    Charge(u32),
}

#[actor]
enum Ledger {
    #[reply(u32)]
    Book(u32),
}

struct Till(StockHandle, PaymentsHandle);
struct Shelf(u32);
struct Cashier(BankHandle);
struct Branch(LedgerHandle);
struct Balance(u32);

#[handlers]
impl CheckoutActor for Till {
    async fn order(&mut self, items: u32) -> zctor::Result<u32> {
        let taken = self.0.take(items).await?;
        Ok(self.1.pay(taken * PRICE).await?)
    }
}

#[handlers]
impl StockActor for Shelf {
    fn take(&mut self, items: u32, ctx: &mut Context<Stock>) -> zctor::Result<u32> {
        let taken = items.min(self.0);
        self.0 -= taken;
        // A message to itself begins a trace of its own.
        ctx.send(Stock::Refill(taken))?;
        Ok(taken)
    }

    fn refill(&mut self, items: u32) {
        self.0 += items;
    }
}

#[handlers]
impl PaymentsActor for Cashier {
    async fn pay(&mut self, cents: u32) -> zctor::Result<u32> {
        Ok(self.0.charge(cents).await?)
    }
}

#[handlers]
impl BankActor for Branch {
    async fn charge(&mut self, cents: u32, ctx: &mut Context<Bank>) -> zctor::Result<u32> {
        ctx.system().sleep(Duration::from_millis(20)).await;
        Ok(self.0.book(cents).await?)
    }
}

#[handlers]
impl LedgerActor for Balance {
    fn book(&mut self, cents: u32) -> u32 {
        self.0 += cents;
        self.0
    }
}

pub fn open(system: &System) -> CheckoutHandle {
    let ledger = Ledger::spawn(system, Balance(0));
    let bank = Bank::spawn(system, Branch(ledger));
    let payments = Payments::spawn(system, Cashier(bank));
    let stock = Stock::spawn(system, Shelf(10));
    Checkout::spawn(system, Till(stock, payments))
}
