//! The time until an idle queue starts a new job.

use super::contender::{Candidates, Contender};
use super::fleet::{Fleet, Place};
use super::service::SENDERS;
use crate::options::Options;
use crate::report::percentile;

const CANDIDATES: Candidates = [
    &["generic=1,poll=1000"],
    &["fetchers=2", "generic=1,poll=1000"],
];

/// These jobs activate the senders and prepare the statements, and are not timed.
const WARM_UP: u64 = 2 * SENDERS;

pub async fn compare(places: &[Place<'_>], options: &Options) {
    let contenders = Contender::selected(CANDIDATES, options);
    let usual = if options.is_quick { 150 } else { 400 };
    let (jobs, rounds) = (options.jobs.unwrap_or(usual), options.rounds_or(3));
    let (all, slots) = (jobs * rounds as u64, places[0].concurrency);
    println!("\nThe ms until each of {all} jobs starts, with {slots} slots on each node\n");
    println!("| ms away | nodes | queue | from the commit: p50 | p99 | from the call: p50 | p99 |");
    for &place in places {
        let mut times = vec![Vec::new(); contenders.len()];
        for _ in 0..rounds {
            for (contender, times) in contenders.iter().zip(&mut times) {
                times.extend(round(contender, place, jobs).await);
            }
        }
        for (contender, times) in contenders.iter().zip(times) {
            let cells = [(0, 50), (0, 99), (1, 50), (1, 99)]
                .map(|(from, percent)| percentile(times.iter().map(|job| job[from]), percent));
            print!("| {} | {} | {contender} |", place.millis, place.nodes);
            for cell in cells {
                print!(" {cell:.2} |");
            }
            println!();
        }
    }
}

/// Returns the milliseconds of each job from its commit, and from its call.
async fn round(contender: &Contender, place: Place<'_>, jobs: u64) -> Vec<[f64; 2]> {
    let (fleet, all) = (Fleet::start(contender, place, 0).await, WARM_UP + jobs);
    for number in 0..all {
        let line = format!("POST /enqueue/{number}");
        fleet.server.ask(number as usize, &line).await;
    }
    fleet.until_started(all).await;
    let called = fleet.stamps("called", all).await;
    let committed = fleet.stamps("committed", all).await;
    let started = fleet.stamps("started", all).await;
    (WARM_UP as usize..started.len())
        .map(|job| [committed[job], called[job]].map(|from| (started[job] - from) / 1e3))
        .collect()
}
