//! The jobs on zctor. They are detached, because the rivals deliver no outcome either.

use std::ops::Range;

use axum::Router;
use serde::{Deserialize, Serialize};
use tokio::sync::watch;
use tokio::task::JoinSet;
use zctor::prelude::*;
use zctor_durable::prelude::*;

use super::node::{self, COMMITTED, Queue, STARTED};

/// The jobs of each sender in a backlog.
const JOBS_OF_SENDER: u64 = 10;

/// The keys that send single jobs.
pub const SENDERS: u64 = 16;

/// The name of [`Mailer`] in the store.
pub const WORKER: &str = "Mailer";

#[actor(durable, worker)]
enum Mailer {
    Mail { number: u64 },
}

struct MailerState {
    is_open: watch::Sender<bool>,
}

#[handlers]
impl MailerActor for MailerState {
    async fn mail(&self, number: u64) {
        if !*self.is_open.borrow() {
            let mut is_open = self.is_open.subscribe();
            is_open.wait_for(|is_open| *is_open).await.unwrap();
        }
        STARTED.note(number);
    }
}

#[actor(durable, key = u64)]
enum Customer {
    Fill { first: u64, end: u64 },
    Enqueue { number: u64 },
}

#[derive(Default, Serialize, Deserialize)]
struct CustomerState {}

#[handlers]
impl CustomerActor for CustomerState {
    fn fill(&mut self, first: u64, end: u64, ctx: &mut Context<Customer>) {
        for number in first..end {
            ctx.job::<Mailer>().mail(number).detach();
        }
    }

    fn enqueue(&mut self, number: u64, ctx: &mut Context<Customer>) {
        ctx.job::<Mailer>().mail(number).detach();
        // A caller on another node learns of the commit later, which would shorten zctor's time.
        ctx.after_commit(move || COMMITTED.note(number));
    }
}

struct Zctor {
    store: Store,
    customers: Durable<Customer>,
    concurrency: usize,
    is_open: watch::Sender<bool>,
}

impl Queue for Zctor {
    async fn fill(&self, numbers: Range<u64>) {
        let mut calls = JoinSet::new();
        for first in numbers.clone().step_by(JOBS_OF_SENDER as usize) {
            let end = numbers.end.min(first + JOBS_OF_SENDER);
            let customers = self.customers.clone();
            calls.spawn(async move { customers.get(first).fill(first, end).await.unwrap() });
        }
        calls.join_all().await;
    }

    async fn enqueue(&self, number: u64) {
        let customer = self.customers.get(number % SENDERS);
        customer.enqueue(number).await.unwrap();
    }

    async fn prepare(&self) {
        let is_open = self.is_open.clone();
        let builder = Mailer::worker_builder().concurrency(self.concurrency);
        let worker = builder.build(&self.store, MailerState { is_open });
        worker.await.unwrap();
    }

    fn work(&self) {
        self.is_open.send_replace(true);
    }
}

pub async fn router(system: &System, url: &str, concurrency: usize) -> Router {
    let store = Store::open(system, url).await.unwrap();
    let customers = Customer::durable(&store, |_| CustomerState::default());
    node::router(Zctor {
        customers: customers.await.unwrap(),
        store,
        concurrency,
        is_open: watch::Sender::default(),
    })
}
