//! The supervisor of the shop, its ledger and its desk.

use std::collections::BTreeSet;
use std::time::Duration;

use zctor::prelude::*;

use crate::journal::{Account, Journal, JournalWriter};
use crate::line::{Line, LineHandle, Tables};

/// Keeps the state of all orders, and writes each change to the journal.
#[actor]
pub(crate) enum Ledger {
    /// Accepts an order. Repeated messages have no effect.
    #[reply(())]
    Accept(u64),
    /// Marks an order as done. Repeated messages have no effect.
    #[reply(())]
    Finish(u64),
    /// Returns some of the open orders.
    #[reply(Vec<u64>)]
    Open {
        most: usize,
    },
    /// Returns the number of orders that are done.
    #[reply(u64)]
    Done,
    Panic,
}

/// Accepts new orders, and assigns them to pickers.
#[actor]
pub(crate) enum Desk {
    #[reply((), error = Busy)]
    Place(u64),
    /// Sends open orders again, which a worker may have lost.
    #[internal]
    Remind,
    Panic,
}

/// The ledger has not answered. Place the order again.
#[derive(Debug)]
pub(crate) struct Busy;

impl std::fmt::Display for Busy {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("the desk is busy")
    }
}

impl std::error::Error for Busy {}

/// The desk needs the line, and both need the ledger.
#[supervisor(strategy = rest_for_one, max_restarts = 100, within = "1s")]
pub(crate) enum Shop {
    #[child(shutdown = "5s")]
    Ledger(Ledger),
    #[child]
    Line(Line),
    #[child(shutdown = "5s")]
    Desk(Desk),
}

pub(crate) struct Premises {
    journal: Journal,
}

impl Premises {
    pub(crate) fn new(journal: &Journal) -> Premises {
        let journal = journal.clone();
        Premises { journal }
    }
}

impl ShopChildren for Premises {
    fn ledger(&mut self, _: &ShopHandle) -> Child<Ledger> {
        Ledger::child(Book {
            journal: self.journal.clone(),
            account: Account::default(),
            writer: None,
        })
    }

    fn line(&mut self, shop: &ShopHandle) -> Child<Line> {
        let ledger = shop.ledger();
        Line::child(Tables { ledger })
    }

    fn desk(&mut self, shop: &ShopHandle) -> Child<Desk> {
        Desk::child(Counter {
            ledger: shop.ledger(),
            line: shop.line(),
            next: 0,
            reminded: BTreeSet::new(),
        })
    }
}

struct Book {
    journal: Journal,
    account: Account,
    writer: Option<JournalWriter>,
}

impl Book {
    /// Writes the state for the inspector. `Debug` would list every order.
    fn summary(&self, out: &mut dyn std::fmt::Write) -> std::fmt::Result {
        let open: Vec<_> = self.account.open().take(20).collect();
        write!(out, "done: {}\noldest open: {open:?}", self.account.done())
    }

    fn write(&mut self, what: &str, order: u64) -> Result<(), Failure> {
        let writer = self
            .writer
            .as_mut()
            .ok_or_else(|| Failure::msg("there is no pen"))?;
        Ok(writer.write(what, order)?)
    }
}

#[handlers(inspect = Book::summary)]
impl LedgerActor for Book {
    /// Restores the state from the journal after a restart.
    fn on_start(&mut self) -> Result<(), Failure> {
        self.account = self.journal.account()?;
        self.writer = Some(self.journal.writer()?);
        Ok(())
    }

    fn accept(&mut self, value: u64) -> Result<(), Failure> {
        if !self.account.is_accepted(value) {
            self.write("accepted", value)?;
            self.account.accept(value);
        }
        Ok(())
    }

    fn finish(&mut self, value: u64) -> Result<(), Failure> {
        if !self.account.is_done(value) {
            self.write("done", value)?;
            self.account.finish(value);
        }
        Ok(())
    }

    fn open(&self, most: usize) -> Vec<u64> {
        self.account.open().take(most).collect()
    }

    fn done(&self) -> u64 {
        self.account.done()
    }

    fn panic(&mut self) {
        panic!("ink all over the book");
    }
}

#[derive(Debug)]
struct Counter {
    ledger: LedgerHandle,
    line: LineHandle,
    next: usize,
    /// Orders that were open at the last check. They may only be slow.
    reminded: BTreeSet<u64>,
}

impl Counter {
    fn pass_on(&mut self, order: u64) {
        let pickers = self.line.pickers();
        self.next = (self.next + 1) % pickers.len();
        pickers[self.next].pick(order).or_drop();
    }
}

#[handlers(inspect)]
impl DeskActor for Counter {
    fn on_start(&mut self, ctx: &mut Context<Desk>) {
        ctx.send_every(Duration::from_millis(20), || Desk::Remind);
    }

    async fn place(&mut self, value: u64) -> Result<(), Busy> {
        let limit = Duration::from_millis(500);
        self.ledger
            .accept(value)
            .timeout(limit)
            .await
            .map_err(|_| Busy)?;
        self.pass_on(value);
        Ok(())
    }

    async fn remind(&mut self) {
        let limit = Duration::from_millis(500);
        let Ok(open) = self.ledger.open(100).timeout(limit).await else {
            return;
        };
        for order in &open {
            if self.reminded.contains(order) {
                self.pass_on(*order);
            }
        }
        self.reminded = open.into_iter().collect();
    }

    fn panic(&mut self) {
        panic!("the bell has fallen off the counter");
    }
}
