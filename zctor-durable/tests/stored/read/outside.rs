use std::time::Duration;

use serde::{Deserialize, Serialize};
use zctor::prelude::*;
use zctor_durable::ErrorKind;
use zctor_durable::prelude::*;

use super::actors::Diary;
use super::workflows::Mailer;
use super::{becomes, state};
use crate::write::CENTURY;

#[actor(durable, key = (), unknown_fields = keep)]
enum Cart {
    Add,
}

/// Lacks the `coupon` that the writer has kept.
#[derive(Serialize, Deserialize)]
struct CartState {
    items: u32,
}

#[handlers]
impl CartActor for CartState {
    fn add(&mut self) {
        self.items += 1;
    }
}

#[actor(durable, worker)]
enum Fax {
    Deliver,
}

struct FaxState;

#[handlers]
impl FaxActor for FaxState {
    fn deliver(&self) {}
}

pub fn start_limited_worker(store: &Store) {
    let fax = Fax::worker_builder().rate_limit(100, Duration::from_secs(1));
    let fax = fax.rate_limit(1, CENTURY).build(store, FaxState);
    fax.wait().unwrap();
}

pub fn check(store: &Store, has_intake: bool) {
    let carts = Cart::durable(store, |_| CartState { items: 0 });
    carts.wait().unwrap().get(()).add().wait().unwrap();
    let cart = state(store, "Cart", "null");
    assert_eq!(cart, r#"{"items":3,"coupon":"C-1"}"#);

    // The writer has used both IDs, so these repetitions are dropped.
    store.job::<Mailer>().deliver(6).id("mail").wait().unwrap();
    becomes("[5]", || state(store, "Diary", "9"));
    let write = |line| store.tell(9, Diary::Write { line });
    write(5).id("line").wait().unwrap();
    // Another message is dropped too, without an error if the receipt has no fingerprint.
    if let Err(error) = write(0).id("line").wait() {
        assert_eq!(error.kind(), ErrorKind::ReusedId);
    }
    write(8).wait().unwrap();
    becomes("[5,8]", || state(store, "Diary", "9"));
    if has_intake {
        becomes("[6,7]", || state(store, "Diary", "10"));
    }
}
