//! Keyed actors beside a `DashMap` of kameo actors, and one of tokio tasks with channels:
//! `cargo run --profile thin-lto --manifest-path benches/keyed/Cargo.toml [-- asks|first|memory|curve|churn]`.
//!
//! All requests come from 16 tokio tasks. Each figure is measured in a process of its own, so that
//! it finds a fresh heap. The contenders take turns, and a time is the median of their rounds.

#![forbid(unsafe_code)]

mod counters;

use std::fmt::Write;
use std::ops::Range;
use std::process::Command;
use std::sync::Arc;
use std::time::Instant;

use zctor::prelude::*;
use zctor_keyed::prelude::*;

use crate::counters::{Count, Counters, KameoMap, Login, Plain, Spawns, TaskMap, Visit};

const TASKS: usize = 16;
const ASKS: usize = 400_000;
const MILLION: usize = 1_000_000;

fn main() {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    if let [contender, row, keys] = &arguments[..] {
        return measure(contender, row, keys.parse().expect("a number of keys"));
    }
    let wants = |part: &str| arguments.is_empty() || arguments[0] == part;
    let maps = ["keyed", "tasks", "kameo"];
    if wants("asks") {
        compare("get and ask, ns", "ask", 1_000, 7, &maps);
        compare(
            "ask by a kept handle, ns",
            "ask",
            1_000,
            7,
            &["kept", "plain"],
        );
    }
    if wants("first") {
        let all = ["keyed", "spawn", "tasks", "kameo"];
        compare("first use and ask, ns", "first", 100_000, 7, &all);
    }
    if wants("memory") {
        let all = ["keyed", "spawn", "tasks", "kameo"];
        compare(
            "resident bytes for each idle key",
            "memory",
            200_000,
            1,
            &all,
        );
        let title = "resident bytes for each inactive key with a used rate limit";
        compare(title, "memory", 200_000, 1, &["logins"]);
    }
    if wants("curve") {
        for (keys, rounds) in [(10_000, 7), (100_000, 7), (MILLION, 3)] {
            compare("get and ask, ns", "ask", keys, rounds, &maps);
        }
    }
    if wants("churn") {
        print!("{}", child("limited", "churn", 10 * MILLION));
    }
}

/// Prints a row, with the ratio of the first contender to each other one.
fn compare(title: &str, row: &str, keys: usize, rounds: usize, contenders: &[&str]) {
    let mut figures = vec![Vec::<f64>::new(); contenders.len()];
    for _ in 0..rounds {
        for (contender, figures) in contenders.iter().zip(&mut figures) {
            figures.push(child(contender, row, keys).trim().parse().unwrap());
        }
    }
    let median = |mut figures: Vec<f64>| {
        figures.sort_by(f64::total_cmp);
        figures[figures.len() / 2]
    };
    let medians: Vec<f64> = figures.into_iter().map(median).collect();
    print!("{title}, {keys} keys: {} {:.0}", contenders[0], medians[0]);
    for (contender, figure) in contenders.iter().zip(&medians).skip(1) {
        print!(
            ", {contender} {figure:.0} (ratio {:.2})",
            medians[0] / figure
        );
    }
    println!();
}

fn child(contender: &str, row: &str, keys: usize) -> String {
    let mut command = Command::new(std::env::current_exe().unwrap());
    let output = command.args([contender, row, &keys.to_string()]).output();
    let output = output.unwrap();
    assert!(
        output.status.success(),
        "{}",
        String::from_utf8_lossy(&output.stderr)
    );
    String::from_utf8(output.stdout).unwrap()
}

fn measure(contender: &str, row: &str, keys: usize) {
    let runtime = tokio::runtime::Runtime::new().unwrap();
    runtime.block_on(async {
        let system = System::on_tokio().unwrap();
        let keyed = || Visit::keyed(&system, |_| Count(0));
        match contender {
            "keyed" => run(keyed(), row, keys).await,
            "limited" => {
                let builder = Visit::keyed_builder().max_active(100_000);
                run(builder.build(&system, |_| Count(0)), row, keys).await;
            }
            "logins" => {
                let builder = Login::keyed_builder().max_active(100);
                run(builder.build(&system, |_| Count(0)), row, keys).await;
            }
            "kept" => {
                let keyed = keyed();
                let handles = (0..keys).map(|number| keyed.get(format!("customer-{number}")));
                run(Arc::<[_]>::from_iter(handles), row, keys).await;
            }
            "plain" => {
                let handles = (0..keys).map(|_| Plain::spawn(&system, Count(0)));
                run(Arc::<[_]>::from_iter(handles), row, keys).await;
            }
            "spawn" => run(Spawns(system.clone(), Arc::default()), row, keys).await,
            "tasks" => run(TaskMap::default(), row, keys).await,
            "kameo" => run(KameoMap::default(), row, keys).await,
            _ => panic!("there is no contender `{contender}`"),
        }
        // Stopping a million actors is not measured.
        std::process::exit(0);
    });
}

async fn run(counters: impl Counters, row: &str, keys: usize) {
    let before = resident_bytes();
    match row {
        "first" => println!("{}", ask_all(&counters, 0..keys, |step| step).await),
        "memory" => {
            ask_all(&counters, 0..keys, |step| step).await;
            println!("{}", (resident_bytes() - before) / keys);
        }
        "ask" => {
            ask_all(&counters, 0..keys, |step| step).await;
            let scattered =
                move |step: usize| (step.wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 20) % keys;
            println!("{}", ask_all(&counters, 0..ASKS, scattered).await);
        }
        "churn" => {
            for first in (0..keys).step_by(MILLION) {
                let nanos = ask_all(&counters, first..first + MILLION, |step| step).await;
                let (passed, mib) = (first + MILLION, resident_bytes() >> 20);
                println!("{passed} keys through 100000 seats: {nanos:.0} ns each, {mib} MiB");
            }
        }
        _ => panic!("there is no row `{row}`"),
    }
    // The actors live until the process exits.
    std::mem::forget(counters);
}

/// Asks the counter `number(step)` for each step. Returns the nanoseconds for each ask.
async fn ask_all(
    counters: &impl Counters,
    steps: Range<usize>,
    number: impl Fn(usize) -> usize + Copy + Send + 'static,
) -> f64 {
    let begun = Instant::now();
    let tasks = (0..TASKS).map(|task| {
        let (counters, steps) = (counters.clone(), steps.clone());
        tokio::spawn(async move {
            let mut key = String::new();
            for number in steps.skip(task).step_by(TASKS).map(number) {
                key.clear();
                write!(key, "customer-{number}").unwrap();
                assert!(counters.next(number, &key).await > 0);
            }
        })
    });
    for task in Vec::from_iter(tasks) {
        task.await.unwrap();
    }
    begun.elapsed().as_nanos() as f64 / steps.len() as f64
}

/// Returns 0 on systems other than Linux.
fn resident_bytes() -> usize {
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let line = status.lines().find_map(|line| line.strip_prefix("VmRSS:"));
    let kib = line.and_then(|line| line.split_whitespace().next()?.parse().ok());
    kib.unwrap_or(0) << 10
}
