//! Orders of three steps through HTTP, beside durare on the same PostgreSQL, and beside Restate.

mod contender;
mod report;
pub mod service;

use std::path::Path;
use std::time::{Duration, Instant};

use self::contender::{Contender, Place};
use crate::options::Options;
use crate::postgres::Postgres;

pub const STEPS: u64 = 3;

const TIME: Duration = Duration::from_secs(2);
const CLIENTS: [usize; 2] = [1, 256];

/// A small pool is better for durare when the processor is the limit, and a large one when the round
/// trips are. Both fit into PostgreSQL's default of 100 connections, beside zctor's.
const POOLS: [&str; 2] = ["16", "64"];

/// The proxy uses the processor for each statement, so it slows a server with many statements more.
/// The run without it shows how much.
const MILLIS: [Option<u64>; 3] = [Some(1), Some(0), None];

pub async fn compare(folder: &Path, options: &Options) {
    let (begun, postgres) = (Instant::now(), &Postgres::start());
    // A server's process starts in another folder.
    let durare = std::env::var_os("DURARE_SERVER").map(|path| std::path::absolute(path).unwrap());
    let mut restate = None;
    if let Ok(program) = std::env::var("RESTATE_SERVER") {
        restate = Some(Contender::restate(&program, folder).await);
        println!("Restate has its own log on the local disk, so no delay applies to it.");
    }
    for &millis in if options.is_quick {
        &MILLIS[..1]
    } else {
        &MILLIS
    } {
        let place = Place { postgres, millis };
        let mut on_postgres = vec![Contender::zctor(place).await];
        if let Some(program) = &durare {
            on_postgres.extend(POOLS.map(|pool| Contender::durare(place, program, pool)));
        }
        let contenders = Vec::from_iter(on_postgres.iter().chain(&restate));
        report::head(millis);
        take_turns(&contenders, options.rounds_or(3)).await;
        for contender in contenders {
            contender.audit().await;
        }
    }
    let took = begun.elapsed();
    println!("\nEach order has run its {STEPS} steps. The run took {took:.0?}.");
}

async fn take_turns(contenders: &[&Contender], rounds: usize) {
    // Each connection prepares its statements at their first use.
    for contender in contenders {
        contender.measure(256, TIME / 2).await;
    }
    let mut rows = Vec::new();
    for clients in CLIENTS {
        let mut results = Vec::from_iter(contenders.iter().map(|_| Vec::new()));
        for _ in 0..rounds {
            for (contender, results) in contenders.iter().zip(&mut results) {
                results.push(contender.measure(clients, TIME).await);
            }
        }
        let mut medians = Vec::new();
        for (contender, mut results) in contenders.iter().zip(results) {
            results.sort_by(|a, b| a.figures.per_second.total_cmp(&b.figures.per_second));
            medians.push((contender.name.as_str(), results.swap_remove(rounds / 2)));
        }
        report::rows(clients, &medians);
        rows.push((clients, medians));
    }
    println!();
    for (clients, medians) in rows {
        report::ratios(clients, &medians);
    }
}
