//! The blocking work that outlives a job's attempt. A simulation has no thread that could block.

use std::time::Duration;

use zctor_durable::WorkerBuilder;
use zctor_durable::prelude::*;
use zctor_rig::{Folder, Server, wait_until};

use crate::printer::{Printer, PrinterState};
use crate::rig::{Node, system};
use crate::support::HANG;

fn next_job_waits_for_the_thread(
    stores: &[&Store],
    limit: fn(WorkerBuilder<Printer>) -> WorkerBuilder<Printer>,
) {
    let folder = Folder::new();
    let printer = PrinterState::in_folder(&folder);
    for store in stores {
        let builder = Printer::worker_builder().handler_timeout(Duration::from_millis(50));
        limit(builder)
            .max_attempts(1)
            .build(store, printer.clone())
            .wait()
            .unwrap();
    }
    let closed = printer.gate.write().unwrap();
    stores[0]
        .job::<Printer>()
        .jam(1)
        .timeout(HANG)
        .wait()
        .unwrap();
    wait_until("the job gives up while its thread runs", || {
        stores[0].dead_letters(None, 9).wait().unwrap().len() == 1
    });
    for store in stores {
        store
            .job::<Printer>()
            .print(2)
            .timeout(HANG)
            .wait()
            .unwrap();
    }
    // Long enough for a review of the claims.
    std::thread::sleep(Duration::from_millis(1_500));
    assert_eq!(printer.numbers(), [1]);
    drop(closed);
    wait_until("the next jobs run", || {
        printer.numbers().len() == 1 + stores.len()
    });
}

#[test]
fn thread_of_a_timed_out_job_counts_for_the_concurrency() {
    let system = system();
    next_job_waits_for_the_thread(&[&Store::memory(&system)], |it| it.concurrency(1));
    next_job_waits_for_the_thread(&[&Store::memory(&system)], |it| it.total_concurrency(1));
}

#[test]
#[ignore = "needs PostgreSQL"]
fn thread_of_a_timed_out_job_counts_on_other_nodes() {
    let server = Server::start();
    let (a, b) = (Node::start(server.url()), Node::start(server.url()));
    next_job_waits_for_the_thread(&[&a.store, &b.store], |it| it.total_concurrency(1));
    wait_until("no claim is left", || {
        server.sql("SELECT count(*) FROM zctor.zctor_failures") == "0"
    });
}
