//! The load. Customers arrive at a fixed rate, so a stalled shop shows in the latencies of many of them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Mutex;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicU32};
use std::sync::mpsc::{self, Receiver, RecvTimeoutError, TryRecvError};
use std::thread::{self, Scope};
use std::time::{Duration, Instant};
use std::{mem, panic};

use zctor_rig::bank::Balancer;
use zctor_rig::http::Request;
use zctor_rig::{fastrand, wait_for};

use super::events::{self, FESTIVAL};
use crate::tickets::Shop;

const ORDERS_PER_SECOND: u32 = if cfg!(debug_assertions) { 2 } else { 8 };
const ORDERS_PER_VIEWER: u32 = 10;
const VIEWING_TIME: Duration = Duration::from_secs(10);

pub struct Customers {
    balancer: Balancer,
    orders: AtomicU32,
    opened_events: Mutex<BTreeSet<u32>>,
    has_failed: AtomicBool,
    complete_views: AtomicU32,
    /// How each order has ended, as its customer was told.
    answers: Mutex<BTreeMap<u32, String>>,
    /// The times of each kind of request since the last sample, with all retries.
    latencies: Mutex<BTreeMap<&'static str, Vec<Duration>>>,
}

impl Customers {
    pub fn new(balancer: Balancer) -> Customers {
        Customers {
            balancer,
            orders: AtomicU32::new(0),
            opened_events: Mutex::default(),
            has_failed: AtomicBool::new(false),
            complete_views: AtomicU32::new(0),
            answers: Mutex::default(),
            latencies: Mutex::default(),
        }
    }

    /// Runs `work` under load.
    pub fn visit_during(&self, work: impl FnOnce()) {
        thread::scope(|scope| {
            // The arrivals end when the sender is dropped, even if `work` panics.
            let (_open, closed) = mpsc::channel();
            scope.spawn(move || self.arrive(scope, &closed));
            work();
        });
        self.check();
    }

    fn arrive<'scope>(&'scope self, scope: &'scope Scope<'scope, '_>, closed: &Receiver<()>) {
        let begun = Instant::now();
        loop {
            let order = self.orders.fetch_add(1, Relaxed);
            scope.spawn(move || {
                let visit = panic::catch_unwind(|| self.visit(order));
                self.has_failed.fetch_or(visit.is_err(), Relaxed);
            });
            let next = begun + Duration::from_secs(1) * (order + 1) / ORDERS_PER_SECOND;
            let pause = next.saturating_duration_since(Instant::now());
            if closed.recv_timeout(pause) != Err(RecvTimeoutError::Timeout) {
                return;
            }
        }
    }

    fn visit(&self, order: u32) {
        let event = events::of_order(order);
        if !self.opened_events.lock().unwrap().contains(&event) {
            let seats = events::seats(event);
            self.answer(&Request::post(format!("/events/{event}/open/{seats}")));
            self.opened_events.lock().unwrap().insert(event);
        }
        let status = self.timed("checkout", &checkout(order));
        let list = Request::get(format!("/customers/{}/orders", customer(order)));
        let listed: serde_json::Value = serde_json::from_str(&self.timed("list", &list)).unwrap();
        assert!(
            listed.to_string().contains(&format!("\"key\":{order},")),
            "order {order} is not in {listed}"
        );
        self.answers.lock().unwrap().insert(order, status);
        self.repeat_order_up_to(order);
        if order.is_multiple_of(ORDERS_PER_VIEWER) {
            self.view(event);
        }
    }

    /// The order may have been stored by the other release, and its receipt may have expired.
    fn repeat_order_up_to(&self, last: u32) {
        let answers = self.answers.lock().unwrap();
        let (&order, status) = answers.range(fastrand::u32(..=last)..).next().unwrap();
        let status = status.clone();
        drop(answers);
        assert_eq!(
            self.timed("repeat", &checkout(order)),
            status,
            "order {order}"
        );
    }

    fn view(&self, event: u32) {
        let begun = Instant::now();
        let watch = self.balancer.send(&events::live(event)).unwrap();
        let query = || self.answer(&Request::get(format!("/events/{event}")));
        if events::follow(event, watch, || begun.elapsed() > VIEWING_TIME, query) {
            self.complete_views.fetch_add(1, Relaxed);
        }
    }

    /// Keeps one watch open on a node while `work` runs, so that a leak for each update shows.
    pub fn watch_during(&self, port: u16, work: impl FnOnce()) {
        let watch = events::live(FESTIVAL).send(port);
        let query = || self.answer(&Request::get(format!("/events/{FESTIVAL}")));
        thread::scope(|scope| {
            let (_open, closed) = mpsc::channel::<()>();
            let is_over = move || closed.try_recv() == Err(TryRecvError::Disconnected);
            scope.spawn(|| {
                assert!(
                    events::follow(FESTIVAL, watch, is_over, query),
                    "the long watch has ended early"
                )
            });
            work();
        });
    }

    fn timed(&self, kind: &'static str, request: &Request) -> String {
        let begun = Instant::now();
        let body = self.answer(request);
        let latency = begun.elapsed();
        self.latencies
            .lock()
            .unwrap()
            .entry(kind)
            .or_default()
            .push(latency);
        body
    }

    /// Retries as the example tells its clients to.
    fn answer(&self, request: &Request) -> String {
        wait_for(&format!("{request:?} is answered"), || {
            let response = self.balancer.request(request);
            match response.status() {
                Some(200) => Ok(response.body().to_owned()),
                Some(202 | 503) | None => Err(format!("{response:?}")),
                Some(_) => panic!("{request:?} has the answer {response:?}"),
            }
        })
    }

    pub fn orders(&self) -> u32 {
        self.orders.load(Relaxed)
    }

    pub fn take_latencies(&self) -> BTreeMap<&'static str, Vec<Duration>> {
        mem::take(&mut self.latencies.lock().unwrap())
    }

    /// Panics if a customer has got a wrong answer, or none.
    pub fn check(&self) {
        assert!(
            !self.has_failed.load(Relaxed),
            "a customer has failed; the cause is printed above"
        );
    }

    /// Returns the share of the short watches that have not ended early.
    pub fn complete_views(&self) -> f64 {
        let views = self.orders().div_ceil(ORDERS_PER_VIEWER);
        f64::from(self.complete_views.load(Relaxed)) / f64::from(views)
    }

    /// Checks that the store has what each customer was told, and the seats of each event.
    pub fn audit(&self, shop: &Shop) {
        let stored = shop
            .server
            .sql("SELECT key, status FROM zctor.orders ORDER BY key");
        let answers = self.answers.lock().unwrap();
        assert_eq!(stored.lines().count(), answers.len());
        for (line, (order, status)) in stored.lines().zip(&*answers) {
            assert_eq!(line, format!("{order}|{status}"));
        }
        for &event in &*self.opened_events.lock().unwrap() {
            shop.audit_seats(event, events::seats(event));
        }
    }
}

/// A customer has five orders, which fit on one page.
fn customer(order: u32) -> String {
    format!("c{}@example.org", order / 5)
}

fn checkout(order: u32) -> Request {
    let (event, seats, customer) = (events::of_order(order), 1 + order % 3, customer(order));
    Request::post(format!(
        "/orders/{order}?event={event}&seats={seats}&customer={customer}"
    ))
    .id(format!("checkout-{order}"))
}
