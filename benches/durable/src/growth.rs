//! The sizes of the tables on PostgreSQL, under a steady load on three nodes.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use tokio::task::JoinSet;
use tokio::time::sleep_until;

use crate::address::Request;
use crate::load::{Bank, Figures, KEYS, Row, key_of};
use crate::options::Options;
use crate::postgres::{Postgres, Tables};
use crate::servers::Server;

const NODES: usize = 3;
const CLIENTS: u32 = 30;
const MINUTE: Duration = Duration::from_secs(60);
/// The shortest run that gets a verdict. No table is steady before the first receipts of forwarded
/// calls have expired, after 2 minutes, and have been vacuumed.
const MIN_MINUTES: usize = 6;

/// The KiB of each table.
type Sizes = BTreeMap<String, i64>;

pub async fn watch(options: &Options) {
    let time = MINUTE.mul_f64(options.minutes.unwrap_or(10.0));
    let rate = options.rate.unwrap_or(200);
    let keep = options.keep_receipts.unwrap_or(60).to_string();
    let postgres = Postgres::start();
    let url = postgres.create_database("bank");
    let (mut server, tables) = (Server::default(), Tables::open(&url).await);
    server.grow(NODES, &url, &["zctor", "--keep-receipts", &keep]);
    tables.until_balanced(NODES).await;
    let bank = Bank::fill(server.address.clone()).await;

    println!(
        "\n{rate} requests/s on {NODES} nodes; receipts kept for {keep} s; KiB with indexes\n"
    );
    let cpu_time = || server.cpu_time() + postgres.cpu_time();
    let (begun, cpu_before) = (Instant::now(), cpu_time());
    let (load, samples) = tokio::join!(load(&bank, rate, time), sample(&tables, time));
    let cores = (cpu_time() - cpu_before).div_duration_f64(begun.elapsed());
    println!(
        "\n{} requests, {:.0} a second; p50 {:.1?}, p99 {:.1?}; the nodes and PostgreSQL used {cores:.2} cores",
        load.requests, load.per_second, load.p50, load.p99
    );
    judge(&samples);
    tables.until_delivered().await;
    bank.audit().await;
    tables.audit(bank.money()).await;
    println!("All balances are right.");
}

/// Sends requests on a fixed schedule. A client that is late catches up.
async fn load(bank: &Bank, rate: u32, time: Duration) -> Figures {
    let (begun, gap) = (Instant::now(), Duration::from_secs(1) / rate);
    let clients = (0..CLIENTS).map(|number| {
        let bank = bank.clone();
        async move {
            let mut client = bank.address.connect(number as usize).await;
            let mut times = Vec::new();
            let schedule = (0..).map(|turn| (number + turn, gap * (turn * CLIENTS + number)));
            for (turn, due) in schedule.take_while(|(_, due)| *due < time) {
                sleep_until((begun + due).into()).await;
                let ((request, id), sent) = (mix(turn, bank.random()), Instant::now());
                bank.send(&mut client, request, id).await;
                times.push(sent.elapsed());
            }
            times
        }
    });
    Figures::of(JoinSet::from_iter(clients).join_all().await.concat(), begun)
}

/// Returns in turn a deposit without an ID, and a deposit, a transfer and a timer with IDs.
fn mix(turn: u32, random: u64) -> (Request, Option<u64>) {
    let row = Row {
        is_transfer: turn % 4 == 2,
        keys: KEYS,
        clients: CLIENTS as usize,
        has_id: !turn.is_multiple_of(4),
    };
    let request = match turn % 4 {
        3 => Request::DepositLater {
            key: key_of(random, KEYS),
            after_ms: 5_000,
        },
        _ => row.request(random),
    };
    (request, row.has_id.then_some(random))
}

/// Prints the sizes at the start, after each minute and at the end. Returns all but the first.
async fn sample(tables: &Tables, time: Duration) -> Vec<Sizes> {
    let (begun, mut samples) = (Instant::now(), Vec::new());
    let names = Vec::from_iter(tables.sizes().await.into_keys());
    println!(
        "| minute | {} | all | rows of receipts |",
        names.join(" | ")
    );
    let minutes = (0..).map(|minute| MINUTE * minute);
    for due in minutes.take_while(|due| *due < time).chain([time]) {
        sleep_until((begun + due).into()).await;
        let (sizes, receipts) = (tables.sizes().await, tables.receipts().await);
        let cells = Vec::from_iter(sizes.values().map(i64::to_string)).join(" | ");
        let (minute, all) = (due.div_duration_f64(MINUTE), sizes.values().sum::<i64>());
        println!("| {minute:.1} | {cells} | {all} | {receipts} |");
        samples.push(sizes);
    }
    samples.split_off(1)
}

/// Compares the peak of each table in the last third of the run with its peak in the third before,
/// because a table grows and shrinks between vacuums. A steady growth would add about 40%.
fn judge(samples: &[Sizes]) {
    if samples.len() < MIN_MINUTES {
        return println!("The run is too short to say whether growth has stopped.");
    }
    let third = samples.len() / 3;
    let (earlier, later) = samples[samples.len() - 2 * third..].split_at(third);
    let mut has_stopped = true;
    for name in samples[0].keys() {
        let peak = |samples: &[Sizes]| samples.iter().map(|sizes| sizes[name]).max().unwrap();
        let (earlier, later) = (peak(earlier), peak(later));
        // A few pages are noise in a small table.
        if later - earlier > (earlier / 20).max(64) {
            println!("{name} STILL GROWS: from {earlier} to {later} KiB in {third} minutes.");
            has_stopped = false;
        }
    }
    if has_stopped {
        println!("Growth has stopped: no table has gained 5% and 64 KiB in {third} minutes.");
    }
}
