//! The time from a write to its arrival in another process.

use std::time::Duration;

use super::notify::POLL;
use super::{owner, start_owners};
use crate::postgres::{Delay, Postgres};
use crate::report::percentile;
use crate::servers::Server;

const WRITES: usize = 200;

/// The times are in milliseconds.
#[derive(Default)]
struct Samples {
    from_start: Vec<f64>,
    from_commit: Vec<f64>,
    /// One for each round.
    arrivals_per_second: Vec<f64>,
}

impl Samples {
    async fn add(&mut self, (way, server, writer): (&str, &Server, usize), count: usize) {
        server
            .ask(writer + 1, &format!("POST /observe/{way}"))
            .await;
        let mut writes = Vec::new();
        for _ in 0..count {
            writes.push(server.ask(writer, &format!("POST /write/{way}")).await);
        }
        let line = format!("POST /arrivals/{}", writes[count - 1][0]);
        let arrivals = server.ask(writer + 1, &line).await;
        let (arrivals, _) = arrivals.as_chunks::<2>();
        for [value, start, commit] in writes.concat().as_chunks().0 {
            // A skipped value is considered to arrive with the next one.
            let [_, time] = arrivals.iter().find(|[seen, _]| seen >= value).unwrap();
            self.from_start.push((time - start) / 1e3);
            self.from_commit.push((time - commit) / 1e3);
        }
        let last = arrivals.len() - 1;
        let seconds = (arrivals[last][1] - arrivals[0][1]) / 1e6;
        self.arrivals_per_second.push(last as f64 / seconds);
    }

    fn percentiles(&self) -> [[f64; 2]; 2] {
        let both = [&self.from_start, &self.from_commit];
        both.map(|times| [50, 99].map(|percent| percentile(times.clone(), percent)))
    }
}

pub async fn compare(postgres: &Postgres, rounds: usize) {
    println!(
        "\nms to another process, {} writes: p50, p99 (divided by notify's p99)\n",
        rounds * WRITES
    );
    println!(
        "| database | way | from the start of the write | from the commit's acknowledgement | polls |"
    );
    for (distance, is_far) in [("loopback", false), ("1 ms away", true)] {
        let mut url = postgres.create_database(distance);
        if is_far {
            let delay = Delay::to(postgres.port());
            delay.set(Duration::from_millis(1));
            url = delay.url(&url);
        }
        let ((nodes, _), mut plain) = (start_owners(&url).await, Server::default());
        plain.grow(2, &url, &["notify"]);
        let ways = [
            ("notify", &plain, 0),
            ("watch", &nodes, owner(&nodes).await),
            ("poll", &plain, 0),
        ];
        for way in ways {
            Samples::default().add(way, WRITES / 10).await;
        }
        let mut samples = <[Samples; 3]>::default();
        for _ in 0..rounds {
            for (way, samples) in ways.into_iter().zip(&mut samples) {
                samples.add(way, WRITES).await;
            }
        }
        let notify = samples[0].percentiles();
        for ((way, ..), samples) in ways.into_iter().zip(samples) {
            print!("| {distance} | {way} |");
            for ([p50, p99], [_, base]) in samples.percentiles().into_iter().zip(notify) {
                print!(" {p50:.3}, {p99:.3} ({:.2}) |", p99 / base);
            }
            if way == "poll" {
                print!(
                    " each {POLL:?}: {:.0} statements/s",
                    percentile(samples.arrivals_per_second, 50)
                );
            }
            println!(" |");
        }
    }
}
