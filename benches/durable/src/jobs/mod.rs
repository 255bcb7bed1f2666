//! A worker's jobs, beside graphile_worker and apalis-postgres on the same PostgreSQL.

mod backlog;
mod contender;
mod depth;
mod fleet;
mod latency;
mod node;
mod pile;
pub mod service;

use std::cell::LazyCell;
use std::path::Path;
use std::time::Instant;

use self::contender::NAMES;
use self::fleet::Place;
use crate::options::Options;
use crate::postgres::Postgres;

const PARTS: [&str; 4] = ["backlog", "latency", "depth", "pile"];

pub async fn measure(folder: &Path, options: &Options) {
    // It refuses unknown words.
    options.parts(&PARTS, &NAMES);
    let has_zctor = options.named_or_all(&NAMES).contains(&"zctor");
    let postgres = LazyCell::new(Postgres::start);
    for part in options.named_or_all(&PARTS) {
        let begun = Instant::now();
        match part {
            "backlog" => backlog::compare(&places(&postgres, 512, options), options).await,
            // graphile_worker wakes each slot for each notification, so many slots would slow it.
            "latency" => latency::compare(&places(&postgres, 16, options), options).await,
            "depth" if has_zctor => {
                depth::compare(places(&postgres, 512, options)[0], options).await
            }
            "pile" if has_zctor => pile::curve(folder, options).await,
            _ => continue,
        }
        println!("\n`{part}` took {:.0?}.", begun.elapsed());
    }
}

fn places<'a>(postgres: &'a Postgres, concurrency: usize, options: &Options) -> Vec<Place<'a>> {
    let concurrency = options.concurrency.unwrap_or(concurrency);
    let mut places = Vec::new();
    for millis in options.millis.map_or(vec![1, 0], |millis| vec![millis]) {
        for nodes in options.nodes.map_or(vec![1, 3], |nodes| vec![nodes]) {
            places.push(Place {
                postgres,
                millis,
                nodes,
                concurrency,
            });
        }
    }
    places
}
