//! The memory and the rate of deposits beside a growing backlog, and the rate at which it drains.

use std::time::{Duration, Instant};

use tokio::time::sleep;

use super::shop::Shop;
use crate::load::{Bank, KEYS, Row};
use crate::options::Options;
use crate::orders::SLOTS;

const SIZES: [u64; 4] = [0, 10_000, 100_000, 1_000_000];

const TIME: Duration = Duration::from_secs(1);
const DEPOSITS: Row = Row {
    is_transfer: false,
    keys: KEYS,
    clients: 256,
    has_id: true,
};

/// A slower drain is not awaited to its end.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(150);

/// Grows the backlog of `busy`, and compares it at each size with `empty`, which has no orders.
pub async fn curve(mut busy: Shop, mut empty: Shop, options: &Options) {
    let sizes = &SIZES[..if options.is_quick { 3 } else { 4 }];
    let mut banks = Vec::new();
    for shop in [&busy, &empty] {
        banks.push(Bank::fill(shop.server.address.clone()).await);
    }
    println!("\nIn parentheses: a process on a store without orders, or the ratio to its rate\n");
    println!(
        "| waiting orders | placed/s | MiB, settled | % of a core, idle | deposits/s | MiB after the deposits |"
    );
    let mut placed = 0;
    for &size in sizes {
        let begun = Instant::now();
        busy.send(&format!("POST /place/{placed}/{size}")).await;
        let rate = (size - placed) as f64 / begun.elapsed().as_secs_f64();
        print!("| {size} | {rate:.0} |");
        placed = size;
        (busy, empty) = (busy.restart().await, empty.restart().await);
        let shops = [&busy, &empty];
        settle(shops, size, options).await;
        assert_eq!(busy.number("GET /blocked").await, size.min(SLOTS));
        deposit(shops, &mut banks, options.rounds_or(5)).await;
    }
    for bank in banks {
        bank.audit().await;
    }
    drop(empty);
    drain(&busy, placed).await;
}

/// Prints the memory of new processes, and their CPU time in the second half of the wait.
async fn settle(shops: [&Shop; 2], size: u64, options: &Options) {
    // Only the largest backlog outlasts the last survey of a start, which comes after 30 s.
    let half = Duration::from_secs(match size {
        _ if options.is_quick => 1,
        1_000_000.. => 17,
        _ => 3,
    });
    sleep(half).await;
    let before = shops.map(|shop| shop.server.cpu_time());
    sleep(half).await;
    let [busy, empty] = shops.map(|shop| shop.server.memory());
    let [busy_cpu, empty_cpu] = [0, 1]
        .map(|side| (shops[side].server.cpu_time() - before[side]).div_duration_f64(half) * 100.0);
    print!(" {busy} ({empty}) | {busy_cpu:.1} ({empty_cpu:.1}) |");
}

/// Prints the median rate and the median ratio. The stores take turns, so that both meet the same noise.
async fn deposit(shops: [&Shop; 2], banks: &mut [Bank], rounds: usize) {
    for (shop, bank) in shops.iter().zip(&mut *banks) {
        bank.address = shop.server.address.clone();
        // The audit activates all keys.
        bank.audit().await;
        bank.measure(DEPOSITS, TIME / 2, 0).await;
    }
    let (mut rates, mut ratios) = (Vec::new(), Vec::new());
    for round in 0..rounds {
        let rate = banks[0].measure(DEPOSITS, TIME, round).await.per_second;
        rates.push(rate);
        ratios.push(rate / banks[1].measure(DEPOSITS, TIME, round).await.per_second);
    }
    let [rate, ratio] = [rates, ratios].map(|mut values| {
        values.sort_by(f64::total_cmp);
        values[rounds / 2]
    });
    let [busy, empty] = shops.map(|shop| shop.server.memory());
    println!(" {rate:.0} ({ratio:.2}) | {busy} ({empty}) |");
}

async fn drain(shop: &Shop, orders: u64) {
    assert_eq!(shop.number("GET /ended").await, 0, "orders have not waited");
    let begun = Instant::now();
    shop.send("POST /open").await;
    let (mut ended, mut memory, mut tenths, mut last) = (0, 0, Vec::new(), (0, begun));
    while ended < orders && begun.elapsed() < DRAIN_TIMEOUT {
        sleep(Duration::from_millis(50)).await;
        ended = shop.number("GET /ended").await;
        memory = memory.max(shop.server.memory());
        if ended * 10 / orders > last.0 * 10 / orders {
            let rate = (ended - last.0) as f64 / last.1.elapsed().as_secs_f64();
            tenths.push(format!("{rate:.0}"));
            last = (ended, Instant::now());
        }
    }
    assert!(ended <= orders, "an order has ended twice");
    let (took, tenths) = (begun.elapsed(), tenths.join(", "));
    let rate = ended as f64 / took.as_secs_f64();
    let remark = if ended < orders { " UNFINISHED" } else { "" };
    println!(
        "\n{ended} of {orders} orders have ended in {took:.1?}{remark}: {rate:.0}/s, with at most {memory} MiB"
    );
    println!("orders/s in each tenth: {tenths}");
}
