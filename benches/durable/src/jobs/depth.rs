//! zctor's rate with a deep backlog, divided by its rate with a shallow one.

use super::backlog::drain;
use super::contender::Contender;
use super::fleet::{Fleet, Place};
use crate::options::Options;
use crate::report::percentile;

const SHALLOW: u64 = 10_000;

pub async fn compare(place: Place<'_>, options: &Options) {
    let (zctor, Place { millis, nodes, .. }) = (Contender::zctor(), place);
    let deep = options.jobs.unwrap_or(1_000_000).max(SHALLOW);
    println!("\nzctor with PostgreSQL {millis} ms away; nodes: {nodes}\n");
    println!("| waiting | timed jobs | jobs/s | divided by the first row |");
    let mut rates = Vec::new();
    for _ in 0..options.rounds_or(5).max(3) {
        rates.push(drain(&zctor, place, SHALLOW).await);
    }
    let shallow = percentile(rates, 50);
    println!("| {SHALLOW} | {SHALLOW} | {shallow:.0} | |");

    let fleet = Fleet::start(&zctor, place, deep).await;
    let tenth = SHALLOW.max(deep / 10);
    let mut timed = vec![SHALLOW, tenth, if options.is_quick { tenth } else { deep }];
    timed.dedup();
    for jobs in timed {
        let rate = fleet.rate_until(jobs).await;
        let ratio = rate / shallow;
        println!("| {deep} | {jobs} | {rate:.0} | {ratio:.2} |");
        if jobs == deep {
            fleet.stamps("started", deep).await;
        }
    }
}
