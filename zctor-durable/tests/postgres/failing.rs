//! Failing jobs are listed and retried while the service runs, and a cancellation removes dead letters.

use std::collections::HashSet;
use std::sync::Mutex;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use zctor::prelude::*;
use zctor_durable::prelude::*;

use crate::postgres::{Folder, Server};
use crate::rig::{has, program, succeeds, system};
use crate::support::{HANG, within};

#[actor(durable, worker)]
enum Payments {
    Charge { invoice: u32 },
}

/// The invoices that it has seen. It asks each to come back tomorrow, and then fails it permanently.
#[derive(Default)]
struct PaymentsState(Mutex<HashSet<u32>>);

#[handlers]
impl PaymentsActor for PaymentsState {
    fn charge(&self, invoice: u32, ctx: &mut Context<Payments>) -> zctor::Result<()> {
        if self.0.lock().unwrap().insert(invoice) {
            ctx.retry_after(Duration::from_secs(86_400));
        }
        Err(format!("\u{1b}[m HTTP 503 for invoice {invoice}").into())
    }
}

#[actor(durable, key = String)]
enum Plan {
    Begin,
    Renew,
    Cancel,
}

#[derive(Serialize, Deserialize)]
struct PlanState {}

#[handlers]
impl PlanActor for PlanState {
    fn begin(&mut self, ctx: &mut Context<Plan>) {
        ctx.timer("renew")
            .every(Duration::from_millis(500), || Plan::Renew);
        for invoice in 1000..1046 {
            ctx.job::<Payments>().charge(invoice).named("it's").detach();
        }
    }

    fn renew(&mut self) -> zctor::Result<()> {
        Err("no price".into())
    }

    fn cancel(&mut self, ctx: &mut Context<Plan>) {
        ctx.timer("renew").cancel();
        ctx.cancel_job::<Payments>("it's");
    }
}

fn until(holds: impl Fn() -> bool) {
    while !holds() {
        std::thread::sleep(Duration::from_millis(20));
    }
}

fn list_retry_and_cancel(location: &str) {
    let system = system();
    let store = Store::open(&system, location).wait().unwrap();
    let payments = Payments::worker_builder().max_attempts(1);
    payments
        .build(&store, PaymentsState::default())
        .wait()
        .unwrap();
    let plans = Plan::durable_builder().max_attempts(1);
    let plans = plans.build(&store, |_| PlanState {}).wait().unwrap();
    let key = "o'neil \\";
    plans.get(key).begin().timeout(HANG).wait().unwrap();
    let failing = || store.failing_jobs().wait().unwrap().causes;
    until(|| failing().first().is_some_and(|cause| cause.count == 46));
    let shown = || succeeds(&mut program(&["failing-jobs", location]));
    has(
        &shown(),
        &[
            "46 of Payments::Charge, the newest was first tried",
            "[m HTTP 503",
            key,
        ],
    );
    assert!(!shown().contains('\u{1b}'));

    assert_eq!(
        store.retry_failing_jobs(&failing()[0].id).wait().unwrap(),
        46
    );
    let letters = || store.dead_letter_causes().wait().unwrap().causes;
    until(|| failing().is_empty() && letters().len() == 2);
    has(&shown(), &["no failing jobs"]);

    plans.get(key).cancel().timeout(HANG).wait().unwrap();
    let report = plans.inspect(key).wait().unwrap();
    assert_eq!(
        [report.dead_letters, report.jobs, report.tells].concat(),
        []
    );
    system.shutdown().wait().unwrap();
}

#[test]
fn jobs_in_a_file_are_listed_retried_and_cancelled() {
    within(5, || {
        let folder = Folder::new();
        list_retry_and_cancel(&folder.path().join("shop.db").display().to_string());
    });
}

#[test]
#[ignore = "needs PostgreSQL"]
fn jobs_on_a_server_are_listed_retried_and_cancelled() {
    within(5, || {
        let server = Server::start();
        list_retry_and_cancel(&server.url());
        assert_eq!(server.sql("SELECT count(*) FROM zctor.zctor_messages"), "0");
    });
}
