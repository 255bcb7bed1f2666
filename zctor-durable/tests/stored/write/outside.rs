//! Since ac4dc81: kept fields, jobs and tells from outside of handlers, the intake, and the state of a quota.

use std::sync::mpsc;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use zctor::prelude::*;
use zctor_durable::prelude::*;

use super::actors::Diary;
use super::workflows::Mailer;
use super::{CENTURY, run_node};
use crate::support::HANG;

#[actor(durable, key = (), unknown_fields = keep)]
enum Cart {
    Add,
}

#[derive(Serialize, Deserialize)]
struct NewerCartState {
    coupon: String,
    items: u32,
}

#[handlers]
impl CartActor for NewerCartState {
    fn add(&mut self) {
        self.items += 1;
    }
}

#[derive(Serialize, Deserialize)]
struct OlderCartState {
    items: u32,
}

#[handlers]
impl CartActor for OlderCartState {
    fn add(&mut self) {
        self.items += 1;
    }
}

#[actor(durable, worker)]
enum Fax {
    Deliver,
}

struct FaxState(mpsc::Sender<()>);

#[handlers]
impl FaxActor for FaxState {
    fn deliver(&self) {
        self.0.send(()).unwrap();
    }
}

pub fn write(location: &str) -> String {
    run_node(location, |store| {
        let carts = Cart::durable(store, |_| NewerCartState {
            coupon: "C-1".to_owned(),
            items: 0,
        });
        carts.wait().unwrap().get(()).add().wait().unwrap();
    });
    run_node(location, |store| {
        let carts = Cart::durable(store, |_| OlderCartState { items: 0 });
        carts.wait().unwrap().get(()).add().wait().unwrap();

        let second = Duration::from_secs(1);
        let (sender, sent) = mpsc::channel();
        let fax = Fax::worker_builder().rate_limit(100, second);
        let fax = fax.rate_limit(1, CENTURY).build(store, FaxState(sender));
        fax.wait().unwrap();
        // The quota lets only one of these start.
        store.job::<Fax>().deliver().wait().unwrap();
        store.job::<Fax>().deliver().wait().unwrap();
        sent.recv_timeout(HANG).unwrap();

        let mail = |number| store.job::<Mailer>().deliver(number);
        let write = |key: u64, line| store.tell(key, Diary::Write { line });
        mail(6).id("mail").keep_receipt(CENTURY).wait().unwrap();
        mail(7).after(second).wait().unwrap();
        write(9, 5).id("line").keep_receipt(CENTURY).wait().unwrap();
        if !location.starts_with("postgres") {
            return String::new();
        }
        let entries = [
            mail(8).to_sql(),
            write(10, 6).to_sql(),
            write(10, 7).to_sql(),
        ];
        String::from_iter(entries.map(|entry| {
            let (sql, bytes) = entry.unwrap();
            let hex = String::from_iter(bytes.iter().map(|byte| format!("{byte:02x}")));
            sql.replace("$1", &format!("'\\x{hex}'")) + ";\n"
        }))
    })
}
