//! Measures the cost of an inspector: 10,000 busy actors and five clients, of which one never reads.
//!
//! ```sh
//! cargo run --profile bench -p zctor-inspector --example load
//! ```
//!
//! Rounds with and without an inspector alternate on one system, whose metrics are on throughout.
//! The clients run in this process, so their reading counts as a cost too. Then the inspector takes
//! frames more often until its ring is full, and the resident memory (Linux) is read as it goes on.

use std::io::{self, Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;
use std::thread;
use std::time::{Duration, Instant};

use clap::Parser;
use zctor::Metrics;
use zctor::prelude::*;
use zctor_inspector::Inspector;

#[derive(Parser)]
struct Options {
    #[arg(long, default_value_t = 10_000, value_parser = clap::value_parser!(u32).range(1..))]
    actors: u32,
    /// Number of rounds with an inspector. Each lies between two without.
    #[arg(long, default_value_t = 9, value_parser = clap::value_parser!(u32).range(1..))]
    rounds: u32,
    /// Length of a round.
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u64).range(1..))]
    seconds: u64,
    /// Skip the measurement of memory.
    #[arg(long)]
    speed_only: bool,
}

#[actor]
enum Runner {
    Next(RunnerHandle),
    Baton,
}

struct Lane(Option<RunnerHandle>);

#[handlers]
impl RunnerActor for Lane {
    fn next(&mut self, value: RunnerHandle) {
        self.0 = Some(value);
    }

    fn baton(&mut self) {
        if let Some(next) = &self.0 {
            next.baton().or_drop();
        }
    }
}

fn main() -> zctor::Result<()> {
    let options = Options::parse();
    let system = System::builder()
        .name("load")
        .metrics(Metrics::Sampled)
        .build()?;
    let runners: Vec<_> = (0..options.actors)
        .map(|_| Runner::spawn(&system, Lane(None)))
        .collect();
    // Rings with one baton each. Batons in one ring would gather, and the speed would drift.
    for ring in runners.chunks(10) {
        for (index, runner) in ring.iter().enumerate() {
            runner.next(ring[(index + 1) % ring.len()].clone())?;
        }
        ring[0].baton()?;
    }
    compare_speed(&system, &options)?;
    if !options.speed_only {
        inspected(&system, Duration::from_millis(50), watch_memory)??;
    }
    runners.iter().for_each(|runner| runner.kill());
    system.shutdown().wait()
}

fn compare_speed(system: &System, options: &Options) -> zctor::Result<()> {
    let handled = || system.metrics().map_or(0, |metrics| metrics.handled());
    let speed = || {
        // Past the start, and between two frames: the round then has one frame for each second.
        thread::sleep(Duration::from_millis(500));
        let (begun, before) = (Instant::now(), handled());
        thread::sleep(Duration::from_secs(options.seconds));
        (handled() - before) as f64 / begun.elapsed().as_secs_f64()
    };
    let (mut ratios, mut noise) = (Vec::new(), Vec::new());
    let mut before = speed();
    for round in 1..=options.rounds {
        let with = inspected(system, Duration::from_secs(1), |_| speed())?;
        let after = speed();
        let without = before.midpoint(after);
        println!(
            "round {round}: {with:.0} messages/s with, {without:.0} without: {:.3}",
            with / without
        );
        ratios.push(with / without);
        noise.push(after / before);
        before = after;
    }
    for (title, mut ratios) in [
        ("speed with / without", ratios),
        ("noise, without / without", noise),
    ] {
        ratios.sort_by(f64::total_cmp);
        let last = ratios.len() - 1;
        let median = ratios[last / 2].midpoint(ratios[last.div_ceil(2)]);
        println!(
            "{title}: median {median:.3}, from {:.3} to {:.3}",
            ratios[0], ratios[last]
        );
    }
    Ok(())
}

fn watch_memory(address: SocketAddr) -> io::Result<()> {
    let (mut n, mut sizes) = (0, Vec::new());
    for frame in [300, 450, 600, 750, 900] {
        while n < frame {
            thread::sleep(Duration::from_millis(500));
            n = poll(address, n)?;
        }
        let status = std::fs::read_to_string("/proc/self/status")?;
        let size = number_after(&status, "VmRSS:")? as f64 / 1024.0;
        println!("frame {n}: {size:.1} MiB resident");
        sizes.push(size);
    }
    println!(
        "memory at the end / with the ring just full: {:.3}",
        sizes[4] / sizes[0]
    );
    Ok(())
}

/// Runs `measure` while an inspector serves five clients.
fn inspected<T>(
    system: &System,
    interval: Duration,
    measure: impl FnOnce(SocketAddr) -> T,
) -> zctor::Result<T> {
    let inspector = Inspector::builder()
        .interval(interval)
        .serve(system, "127.0.0.1:0")?;
    let (address, over) = (inspector.address(), &AtomicBool::new(false));
    let client = move |reads: bool| {
        let (mut n, mut unread) = (0, None::<TcpStream>);
        let mut due = Instant::now() + interval / 10;
        while !over.load(Relaxed) {
            if reads {
                n = poll(address, n)?;
            } else {
                let mut stream = unread
                    .take()
                    .map_or_else(|| TcpStream::connect(address), Ok)?;
                let sent = stream.write_all(b"GET /api/live HTTP/1.1\r\nHost: localhost\r\n\r\n");
                // It comes back when the server has disconnected it.
                unread = sent.is_ok().then_some(stream);
            }
            due += interval;
            thread::sleep(due.saturating_duration_since(Instant::now()));
        }
        io::Result::Ok(())
    };
    let result = thread::scope(|scope| {
        let clients =
            [true, true, true, true, false].map(|reads| scope.spawn(move || client(reads)));
        let result = measure(address);
        over.store(true, Relaxed);
        for client in clients {
            client
                .join()
                .map_err(|_| Failure::msg("a client panicked"))??;
        }
        Ok(result)
    });
    inspector.stop();
    result
}

/// Reads the news since frame `n` as the page does, and returns the newest number.
fn poll(address: SocketAddr, n: u64) -> io::Result<u64> {
    let mut stream = TcpStream::connect(address)?;
    stream.write_all(
        format!("GET /api/live?since={n} HTTP/1.0\r\nHost: localhost\r\n\r\n").as_bytes(),
    )?;
    let mut head = Vec::new();
    (&stream).take(1024).read_to_end(&mut head)?;
    let mut rest = [0; 64 << 10];
    while stream.read(&mut rest)? > 0 {}
    number_after(&String::from_utf8_lossy(&head), r#""n":"#)
}

fn number_after(text: &str, key: &str) -> io::Result<u64> {
    let digits = text
        .split_once(key)
        .and_then(|(_, rest)| rest.trim_start().split([' ', ',']).next());
    digits
        .and_then(|digits| digits.parse().ok())
        .ok_or_else(|| io::Error::other(format!("no {key} in {text}")))
}
