//! The time of a key's first steps and of its last ones. A step is a job and its continuation.

use std::time::Instant;

use super::shop::Shop;
use crate::options::Options;

/// The steps of one measurement.
const SPAN: u64 = 1_000;

/// The steps between the measurements run so many at a time. One after another, they would wait for
/// almost 200,000 commits.
const WIDTH: u64 = 64;

pub async fn compare(shop: Shop, options: &Options) {
    let steps = if options.is_quick { 10_000 } else { 100_000 };
    shop.send("POST /open").await;
    // Returns the mean time of a step, in ms.
    let run = async |key: &str, from: u64, to: u64, width: u64| {
        let begun = Instant::now();
        let line = format!("POST /run/{key}/{to}/{width}");
        assert_eq!(shop.number(&line).await, to);
        begun.elapsed().as_secs_f64() * 1e3 / (to - from) as f64
    };
    run("warm-up", 0, SPAN / 10, 1).await;
    let first = run("long", 0, SPAN, 1).await;
    run("long", SPAN, steps - SPAN, WIDTH).await;
    let last = run("long", steps - SPAN, steps, 1).await;
    // A new key shows whether a change is due to the key, or to the disk and the tables.
    let new = run("new", 0, SPAN, 1).await;
    println!("\nms for each step of a key with {steps} steps (divided by the first {SPAN})\n");
    println!("| first {SPAN} | last {SPAN} | a new key's first {SPAN}, afterwards |");
    print!("| {first:.3} |");
    for time in [last, new] {
        print!(" {time:.3} ({:.2}) |", time / first);
    }
    println!();
}
