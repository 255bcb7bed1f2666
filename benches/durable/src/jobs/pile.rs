//! The rate of new orders on SQLite while their jobs pile up.

use std::ops::Range;
use std::path::Path;
use std::time::Instant;

use tokio::task::JoinSet;
use zctor::prelude::*;
use zctor_durable::prelude::*;

use crate::load::mix;
use crate::options::Options;
use crate::orders::Orders;
use crate::process::written_bytes;

const TASKS: usize = 1_024;

pub async fn curve(folder: &Path, options: &Options) {
    println!("\nNew orders on SQLite, each with a job that does not end\n");
    println!(
        "| keys | waiting | orders/s (divided by the first) | KiB written for each | MiB of WAL |"
    );
    grow(folder, "random", mix, options).await;
    // These keys share the pages of each index, so what remains is the cost of the jobs' number.
    grow(folder, "ascending", |number| number, options).await;
}

async fn grow(folder: &Path, name: &str, key: fn(u64) -> u64, options: &Options) {
    let (system, file) = (
        System::on_tokio().unwrap(),
        folder.join(format!("{name}.db")),
    );
    let store = Store::open(&system, file.to_str().unwrap()).await.unwrap();
    let orders = Orders::start(&store).await;
    let (mut placed, mut first) = (0, None);
    for size in options.sizes(10_000, 1_000_000) {
        let (begun, before, count) = (Instant::now(), written_bytes(), (size - placed) as f64);
        place(&orders, placed..size, key).await;
        let rate = count / begun.elapsed().as_secs_f64();
        let ratio = rate / *first.get_or_insert(rate);
        let written = (written_bytes() - before) as f64 / 1024.0 / count;
        let wal = file.with_extension("db-wal").metadata().unwrap().len() >> 20;
        println!("| {name} | {placed} to {size} | {rate:.0} ({ratio:.2}) | {written:.1} | {wal} |");
        placed = size;
    }
    assert_eq!(orders.ended(), 0, "orders have not waited");
    // A shutdown would wait for the blocked jobs.
    orders.open();
    system.shutdown().await.unwrap();
}

async fn place(orders: &Orders, numbers: Range<u64>, key: fn(u64) -> u64) {
    let tasks = (0..TASKS).map(|task| {
        let (orders, numbers) = (orders.clone(), numbers.clone());
        async move {
            for number in numbers.skip(task).step_by(TASKS) {
                orders.place(format!("{:016x}", key(number)), 1, 1).await;
            }
        }
    });
    JoinSet::from_iter(tasks).join_all().await;
}
