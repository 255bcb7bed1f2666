//! The rate at which each queue works off a backlog.

use super::contender::{Candidates, Contender};
use super::fleet::{Fleet, Place};
use crate::options::Options;
use crate::report::percentile;

const CANDIDATES: Candidates = [
    &[
        "batch=2000,fetchers=2,generic=1",
        "batch=1000,generic=1",
        "batch=2000,fetchers=2,seqscan=1",
    ],
    &["batch=2000,fetchers=2", "batch=1000,fetchers=4,generic=1"],
];

pub async fn compare(places: &[Place<'_>], options: &Options) {
    let contenders = Contender::selected(CANDIDATES, options);
    let usual = if options.is_quick { 40_000 } else { 100_000 };
    let (jobs, slots) = (options.jobs.unwrap_or(usual), places[0].concurrency);
    println!("\nA backlog of {jobs} jobs, with {slots} slots on each node\n");
    println!(
        "| ms away | nodes | queue | jobs/s | slowest and fastest round | zctor's rate divided by it |"
    );
    for &place in places {
        let mut rates = vec![Vec::new(); contenders.len()];
        for _ in 0..options.rounds_or(3) {
            for (contender, rates) in contenders.iter().zip(&mut rates) {
                rates.push(drain(contender, place, jobs).await);
            }
        }
        let (Place { millis, nodes, .. }, mut own) = (place, None);
        for (contender, rates) in contenders.iter().zip(rates) {
            let [low, rate, high] = [0, 50, 100].map(|p| percentile(rates.clone(), p));
            let ratio = own.map(|own: f64| format!("{:.2} ", own / rate));
            let ratio = ratio.unwrap_or_default();
            println!(
                "| {millis} | {nodes} | {contender} | {rate:.0} | {low:.0}, {high:.0} | {ratio}|"
            );
            own = own.or(contender.is_zctor().then_some(rate));
        }
    }
}

/// Returns the rate of a whole backlog. Panics unless each job has run.
pub async fn drain(contender: &Contender, place: Place<'_>, jobs: u64) -> f64 {
    let fleet = Fleet::start(contender, place, jobs).await;
    let rate = fleet.rate_until(jobs).await;
    fleet.stamps("started", jobs).await;
    rate
}
