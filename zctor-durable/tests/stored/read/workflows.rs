use std::sync::{Arc, Mutex};
use std::time::{Duration, SystemTime};

use serde::{Deserialize, Serialize};
use zctor::prelude::*;
use zctor_durable::prelude::*;
use zctor_durable::{Outcome, OutcomeError, Row};

use super::{becomes, retry_dead_letters, state};

#[actor(durable, key = u64, appends(Step))]
enum Order {
    #[internal]
    Ended { step: String, outcome: Outcome<u32> },
    #[internal]
    Held(Outcome<u32, SoldOut>),
    #[view]
    #[reply(Option<Listing>)]
    Listing,
    #[query]
    #[reply(Vec<String>)]
    Outcomes,
}

#[derive(Debug, Serialize, Deserialize)]
struct SoldOut;

#[derive(Row, Serialize, Deserialize)]
#[row(table = "orders", index(customer))]
struct Listing {
    customer: String,
}

#[derive(Debug, PartialEq, Row)]
#[row(table = "steps")]
struct Step {
    at: SystemTime,
    price: f64,
    is_gift: bool,
    note: Option<String>,
    sizes: Vec<u32>,
}

#[derive(Default, Serialize, Deserialize)]
struct OrderState {
    customer: String,
    #[serde(default)]
    outcomes: Vec<String>,
}

#[handlers]
impl OrderActor for OrderState {
    fn ended(&mut self, step: String, outcome: Outcome<u32>) {
        self.outcomes.push(match outcome.into_result() {
            Ok(reply) => format!("{step}: {reply}"),
            Err(OutcomeError::GaveUp(_)) => format!("{step}: gave up"),
        });
    }

    fn held(&mut self, outcome: Outcome<u32, SoldOut>) {
        let result = outcome.into_result();
        self.outcomes.push(format!("held: {result:?}"));
    }

    fn listing(&self) -> Option<Listing> {
        let customer = self.customer.clone();
        Some(Listing { customer })
    }

    fn outcomes(&self) -> Vec<String> {
        let mut outcomes = self.outcomes.clone();
        outcomes.sort();
        outcomes
    }
}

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

/// The state of both workers: the numbers of the jobs that have run.
#[derive(Clone, Default)]
pub struct Done(Arc<Mutex<Vec<u32>>>);

impl Done {
    pub fn numbers(&self) -> Vec<u32> {
        let mut numbers = self.0.lock().unwrap().clone();
        numbers.sort_unstable();
        numbers
    }

    fn add(&self, number: u32) -> u32 {
        self.0.lock().unwrap().push(number);
        number
    }
}

#[handlers]
impl MailerActor for Done {
    fn deliver(&self, number: u32) -> u32 {
        self.add(number)
    }
}

#[handlers]
impl PrinterActor for Done {
    fn print(&self, number: u32) -> u32 {
        self.add(number)
    }
}

pub fn check(store: &Store, done: &Done) {
    let orders = Order::durable(store, |_| OrderState::default());
    let orders = orders.wait().unwrap();
    let listed = orders.rows().by(Listing::BY_CUSTOMER).equal("ann");
    let listed = listed.page(9).wait().unwrap().rows;
    assert_eq!(Vec::from_iter(listed.iter().map(|it| it.key)), [1]);
    let steps = orders.rows::<Step>().of(1).page(9).wait().unwrap().rows;
    let step = Step {
        at: SystemTime::UNIX_EPOCH + Duration::from_micros(1_700_000_000_000_001),
        price: 4.5,
        is_gift: true,
        note: None,
        sizes: vec![38, 40],
    };
    assert_eq!(Vec::from_iter(steps.into_iter().map(|it| it.row)), [step]);
    assert_eq!(state(store, "Stock", "null"), r#"{"free":3}"#);

    let failing = store.failing_jobs().wait().unwrap().causes;
    let errors = Vec::from_iter(failing.into_iter().map(|cause| cause.error));
    assert_eq!(errors, ["no paper"]);
    assert_eq!(retry_dead_letters(store, "Printer").len(), 1);

    Mailer::worker(store, done.clone()).wait().unwrap();
    Printer::worker(store, done.clone()).wait().unwrap();
    let outcomes = [
        "ask: 4",
        "failed job: 4",
        "held: Err(Failed(SoldOut))",
        "held: Ok(3)",
        "job: 1",
        "late job: gave up",
        "timely job: 2",
    ];
    becomes(outcomes, || orders.get(1).outcomes().wait().unwrap());
}
