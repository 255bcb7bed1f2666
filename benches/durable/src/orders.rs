//! An order whose steps are jobs of a worker. The modes `workflows` and `waiting` run it.

use std::collections::HashMap;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, Mutex};

use serde::{Deserialize, Serialize};
use tokio::sync::{oneshot, watch};
use zctor::prelude::*;
use zctor_durable::Outcome;
use zctor_durable::prelude::*;

/// The worker's concurrency: one slot for each client, and as many again for jobs that are ending.
pub const SLOTS: u64 = 512;

#[actor(durable, worker)]
enum Supplier {
    #[reply(u64)]
    Work { step: u64 },
}

struct SupplierState(Arc<Shared>);

#[handlers]
impl SupplierActor for SupplierState {
    async fn work(&self, step: u64) -> u64 {
        if !*self.0.is_open.borrow() {
            self.0.blocked.fetch_add(1, Relaxed);
            let mut is_open = self.0.is_open.subscribe();
            is_open.wait_for(|is_open| *is_open).await.unwrap();
        }
        step
    }
}

#[actor(durable, key = String)]
enum Order {
    /// Runs `width` jobs at a time, until the key has run `steps` in all. Replies with the number of
    /// steps that have ended. A repetition starts nothing, so it needs no receipt.
    #[reply(u64)]
    Place { steps: u64, width: u64 },
    #[internal]
    Worked(Outcome<u64>),
}

#[derive(Default, Serialize, Deserialize)]
struct OrderState {
    steps: u64,
    started: u64,
    done: u64,
}

impl OrderState {
    fn next_step(&mut self, ctx: &mut Context<Order>) {
        if self.started < self.steps {
            self.started += 1;
            ctx.job::<Supplier>().work(self.started).then(Order::Worked);
        }
    }
}

#[handlers]
impl OrderActor for OrderState {
    fn place(&mut self, steps: u64, width: u64, ctx: &mut Context<Order>) -> u64 {
        if self.done == self.steps && self.done < steps {
            self.steps = steps;
            (0..width).for_each(|_| self.next_step(ctx));
        }
        self.done
    }

    fn worked(&mut self, outcome: Outcome<u64>, ctx: &mut Context<Order>) {
        outcome.into_result().expect("no job fails");
        self.done += 1;
        if self.done < self.steps {
            return self.next_step(ctx);
        }
        let shared = Arc::clone(&*ctx.resource::<Arc<Shared>>());
        let (key, done) = (ctx.key().clone(), self.done);
        ctx.after_commit(move || shared.report_end(&key, done));
    }
}

#[derive(Default)]
struct Shared {
    is_open: watch::Sender<bool>,
    blocked: AtomicU64,
    ended: AtomicU64,
    waiters: Mutex<HashMap<String, Vec<oneshot::Sender<u64>>>>,
}

impl Shared {
    fn report_end(&self, key: &str, done: u64) {
        self.ended.fetch_add(1, Relaxed);
        let waiters = self.waiters.lock().unwrap().remove(key);
        for waiter in waiters.into_iter().flatten() {
            let _ = waiter.send(done);
        }
    }
}

#[derive(Clone)]
pub struct Orders {
    orders: Durable<Order>,
    shared: Arc<Shared>,
}

impl Orders {
    /// Starts the orders and their worker. No job ends before [`Orders::open`].
    pub async fn start(store: &Store) -> Orders {
        let shared = Arc::<Shared>::default();
        let worker = Supplier::worker_builder().concurrency(SLOTS as usize);
        let state = SupplierState(Arc::clone(&shared));
        worker.build(store, state).await.unwrap();
        let builder = Order::durable_builder().resource(Arc::clone(&shared));
        let orders = builder.build(store, |_| OrderState::default());
        let orders = orders.await.unwrap();
        Orders { orders, shared }
    }

    /// Lets the blocked jobs end. Later jobs return immediately.
    pub fn open(&self) {
        self.shared.is_open.send_replace(true);
    }

    /// Returns how many jobs this process has started before [`Orders::open`].
    pub fn blocked(&self) -> u64 {
        self.shared.blocked.load(Relaxed)
    }

    /// Returns how many orders have ended in this process.
    pub fn ended(&self) -> u64 {
        self.shared.ended.load(Relaxed)
    }

    /// Returns the number of ended steps, as soon as the order's next job is stored.
    pub async fn place(&self, key: String, steps: u64, width: u64) -> u64 {
        self.orders.get(key).place(steps, width).await.unwrap()
    }

    /// Returns the number of ended steps, when the order's end is committed.
    pub async fn run(&self, key: &str, steps: u64, width: u64) -> u64 {
        // The waiter comes first, because the order may end before this task has its reply.
        let (waiter, end) = oneshot::channel();
        let waiters = || self.shared.waiters.lock().unwrap();
        waiters().entry(key.to_owned()).or_default().push(waiter);
        let done = self.place(key.to_owned(), steps, width).await;
        if done >= steps {
            // The order had ended before, so no callback will come.
            for waiter in waiters().remove(key).into_iter().flatten() {
                let _ = waiter.send(done);
            }
        }
        end.await.unwrap()
    }
}
