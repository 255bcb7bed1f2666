//! The cost of a request while a store on PostgreSQL grows from 1 to 8 nodes, and of an idle node.

use std::time::Duration;

use crate::load::{Bank, KEYS, Row};
use crate::options::Options;
use crate::postgres::{Postgres, Tables};
use crate::servers::Server;

const TIME: Duration = Duration::from_secs(1);
const IDLE_TIME: Duration = Duration::from_secs(3);
/// The time after which PostgreSQL's statistics have the rows of a commit.
const STATISTICS_DELAY: Duration = Duration::from_millis(1_400);

pub async fn curve(options: &Options) {
    let postgres = Postgres::start();
    let url = postgres.create_database("bank");
    let (mut server, tables) = (Server::default(), Tables::open(&url).await);
    server.grow(1, &url, &["zctor"]);
    tables.until_balanced(1).await;
    let mut bank = Bank::fill(server.address.clone()).await;

    println!("\n256 clients on {KEYS} keys; CPU time in µs for each request\n");
    println!(
        "| nodes | request | requests/s | CPU of the nodes | CPU of PostgreSQL | CPU of both \
         (divided by one node's) | rows/request | rows/commit |"
    );
    let (mut idle, mut first) = (Vec::new(), [None; 2]);
    for nodes in [1, 2, 4, 8] {
        server.grow(nodes, &url, &["zctor"]);
        bank.address = server.address.clone();
        tables.until_balanced(nodes).await;
        // Also loads each key at its new owner.
        bank.audit().await;
        let time = if options.is_quick { TIME } else { IDLE_TIME };
        idle.push((nodes, postgres.statement_rate(time).await));
        for (is_transfer, first) in [false, true].into_iter().zip(&mut first) {
            let row = Row {
                is_transfer,
                keys: KEYS,
                clients: 256,
                has_id: false,
            };
            let rounds = options.rounds_or(3);
            let cost = measure(row, rounds, &bank, &server, &postgres, &tables).await;
            let both = cost.nodes + cost.postgres;
            println!(
                "| {nodes} | {} | {:.0} | {:.0} | {:.0} | {both:.0} ({:.2}) | {:.2} | {:.0} |",
                row.name(),
                cost.per_second,
                cost.nodes,
                cost.postgres,
                both / *first.get_or_insert(both),
                cost.rows_per_request,
                cost.rows_per_commit,
            );
        }
    }
    println!("\n| idle nodes | statements/s | statements/s of each |");
    for (nodes, rate) in idle {
        println!("| {nodes} | {rate:.1} | {:.1} |", rate / nodes as f64);
    }
    bank.audit().await;
    tables.audit(bank.money()).await;
    println!("\nAll balances are right.");
}

struct Cost {
    /// The median round. The other fields are means of all rounds.
    per_second: f64,
    /// The CPU time for each request, in µs.
    nodes: f64,
    postgres: f64,
    rows_per_request: f64,
    rows_per_commit: f64,
}

async fn measure(
    row: Row,
    rounds: usize,
    bank: &Bank,
    server: &Server,
    postgres: &Postgres,
    tables: &Tables,
) -> Cost {
    let (rows, commits) = (tables.written_rows().await, tables.commits().await);
    let (in_nodes, in_postgres) = (server.cpu_time(), postgres.cpu_time());
    let (mut rates, mut requests) = (Vec::new(), 0.0);
    for round in 0..rounds {
        let figures = bank.measure(row, TIME, round).await;
        rates.push(figures.per_second);
        requests += figures.requests as f64;
    }
    // The credits belong to the cost of the transfers.
    tables.until_delivered().await;
    let each = |time: Duration| time.as_secs_f64() * 1e6 / requests;
    let in_nodes = each(server.cpu_time() - in_nodes);
    let in_postgres = each(postgres.cpu_time().saturating_sub(in_postgres));
    let commits = tables.commits().await - commits;
    tokio::time::sleep(STATISTICS_DELAY).await;
    let rows = (tables.written_rows().await - rows) as f64;
    rates.sort_by(f64::total_cmp);
    Cost {
        per_second: rates[rounds / 2],
        nodes: in_nodes,
        postgres: in_postgres,
        rows_per_request: rows / requests,
        rows_per_commit: rows / commits as f64,
    }
}
