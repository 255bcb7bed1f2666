//! Since db44560: asks, jobs, their outcomes, and tables of rows.

use std::sync::mpsc;
use std::time::{Duration, SystemTime};

use serde::{Deserialize, Serialize};
use zctor::prelude::*;
use zctor_durable::prelude::*;
use zctor_durable::{Outcome, Row};

use super::actors::Diary;
use super::{CENTURY, run_node};
use crate::support::{HANG, eventually};

#[actor(durable, key = u64, appends(Step))]
pub enum Order {
    Place {
        customer: String,
    },
    #[internal]
    Ended {
        step: String,
        outcome: Outcome<u32>,
    },
    #[internal]
    Held(Outcome<u32, SoldOut>),
    #[view]
    #[reply(Option<Listing>)]
    Listing,
}

#[derive(Row, Serialize, Deserialize)]
#[row(table = "orders", index(customer))]
pub struct Listing {
    customer: String,
}

#[derive(Row)]
#[row(table = "steps")]
pub struct Step {
    at: SystemTime,
    price: f64,
    is_gift: bool,
    note: Option<String>,
    sizes: Vec<u32>,
}

#[derive(Default, Serialize, Deserialize)]
struct OrderState {
    customer: String,
}

#[handlers]
impl OrderActor for OrderState {
    fn place(&mut self, customer: String, ctx: &mut Context<Order>) {
        self.customer = customer;
        ctx.append(Step {
            at: SystemTime::UNIX_EPOCH + Duration::from_micros(1_700_000_000_000_001),
            price: 4.5,
            is_gift: true,
            note: None,
            sizes: vec![38, 40],
        });
        let ended = |step: &str| {
            let step = step.to_owned();
            move |outcome| Order::Ended { step, outcome }
        };
        let moment = Duration::from_millis(1);
        ctx.ask::<Stock>(()).hold(2).then(Order::Held);
        ctx.ask::<Stock>(()).hold(9).then(Order::Held);
        ctx.ask::<Diary>(8).write(4).then(ended("ask"));
        ctx.job::<Mailer>().deliver(1).then(ended("job"));
        let timely = ctx.job::<Mailer>().deliver(2).within(CENTURY);
        timely.then(ended("timely job"));
        let late = ctx.job::<Mailer>().deliver(3).within(moment);
        late.then(ended("late job"));
        ctx.job::<Printer>().print(4).then(ended("failed job"));
        ctx.job::<Printer>().print(5).within(moment).detach();
    }

    fn ended(&mut self, _step: String, _outcome: Outcome<u32>) {}

    fn held(&mut self, _outcome: Outcome<u32, SoldOut>) {}

    fn listing(&self) -> Option<Listing> {
        let customer = self.customer.clone();
        Some(Listing { customer })
    }
}

#[actor(durable, key = ())]
pub enum Stock {
    #[reply(u32, error = SoldOut)]
    Hold { count: u32 },
}

#[derive(Serialize, Deserialize)]
pub struct SoldOut;

#[derive(Serialize, Deserialize)]
struct StockState {
    free: u32,
}

#[handlers]
impl StockActor for StockState {
    fn hold(&mut self, count: u32) -> Result<u32, SoldOut> {
        self.free = self.free.checked_sub(count).ok_or(SoldOut)?;
        Ok(self.free)
    }
}

/// Never runs here.
#[actor(durable, worker)]
pub enum Mailer {
    #[reply(u32)]
    Deliver { number: u32 },
}

#[actor(durable, worker)]
enum Printer {
    #[reply(u32)]
    Print { number: u32 },
}

struct PrinterState(mpsc::Sender<u32>);

#[handlers]
impl PrinterActor for PrinterState {
    fn print(&self, number: u32) -> zctor::Result<u32> {
        self.0.send(number)?;
        Err("no paper".into())
    }
}

pub fn start(store: &Store) -> Durable<Order> {
    let orders = Order::durable(store, |_| OrderState::default());
    orders.wait().unwrap()
}

pub fn write(location: &str) {
    run_node(location, |store| {
        let order = start(store).get(1);
        order.place("ann".to_owned()).wait().unwrap();
    });
    // The order does not run, so the outcomes wait.
    run_node(location, |store| {
        let stock = Stock::durable(store, |_| StockState { free: 5 });
        let _stock = stock.wait().unwrap();
        let (sender, attempts) = mpsc::channel();
        let printer = Printer::worker_builder().max_attempts(u32::MAX);
        printer.build(store, PrinterState(sender)).wait().unwrap();
        // A second attempt proves that the first failure is stored.
        for _ in 0..2 {
            while attempts.recv_timeout(HANG).unwrap() != 4 {}
        }
        eventually("the stock has answered, and the late job is dead", || {
            let stock = store.inspect("Stock", "null").wait().unwrap();
            let letters = store.dead_letters(None, 9).wait().unwrap();
            stock.state.is_some() && stock.tells.is_empty() && letters.len() == 3
        });
    });
}
