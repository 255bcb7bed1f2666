//! [`Stores`]: the durable stores of the system, with the numbers by which clients name them.

use std::cell::{Cell, RefCell};
use std::sync::{Arc, Weak};

use serde::Serialize;
use tokio::sync::Semaphore;
use zctor::System;
use zctor_health::stores::{self, Store};

/// The most requests that the stores work on, or whose answers are being sent.
const REQUESTS: usize = 4;

pub(super) struct Stores {
    /// A number is never reused, or an open page could send the ID of a message to another store.
    numbered: RefCell<Vec<(u64, Weak<dyn Store>)>>,
    next_number: Cell<u64>,
    pub(super) requests: Arc<Semaphore>,
}

#[derive(Serialize)]
pub(super) struct Listed {
    store: u64,
    kinds: Vec<String>,
}

impl Stores {
    pub(super) fn new() -> Stores {
        Stores {
            numbered: RefCell::default(),
            next_number: Cell::new(0),
            requests: Arc::new(Semaphore::new(REQUESTS)),
        }
    }

    pub(super) fn list(&self, system: &System) -> Vec<Listed> {
        let listed = self.open(system).into_iter().map(|(number, store)| Listed {
            store: number,
            kinds: store.kinds(),
        });
        listed.collect()
    }

    pub(super) fn open(&self, system: &System) -> Vec<(u64, Arc<dyn Store>)> {
        let mut numbered = self.numbered.borrow_mut();
        numbered.retain(|(_, store)| store.strong_count() > 0);
        let open = stores::of(system).into_iter().map(|store| {
            let weak = Arc::downgrade(&store);
            if let Some((number, _)) = numbered.iter().find(|(_, known)| known.ptr_eq(&weak)) {
                return (*number, store);
            }
            let number = self.next_number.replace(self.next_number.get() + 1);
            numbered.push((number, weak));
            (number, store)
        });
        open.collect()
    }
}
