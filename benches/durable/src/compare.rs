//! The comparison of servers, which take turns in each row.

use std::path::Path;
use std::time::{Duration, Instant};

use crate::load::{Bank, Figures, KEYS, Row};
use crate::options::Options;
use crate::postgres::{Postgres, Tables};
use crate::report::{self, Column};
use crate::servers::Server;

const TIME: Duration = Duration::from_millis(500);

struct Contender {
    name: &'static str,
    bank: Bank,
    server: Server,
    /// Only for zctor on PostgreSQL.
    tables: Option<Tables>,
    /// The longest time from the last answer of a round until its last credit.
    backlog: Duration,
}

impl Contender {
    async fn new(name: &'static str, server: Server) -> Contender {
        Contender {
            name,
            bank: Bank::fill(server.address.clone()).await,
            server,
            tables: None,
            backlog: Duration::ZERO,
        }
    }

    /// Starts nodes of a build of this benchmark, on a new database.
    async fn zctor(
        name: &'static str,
        program: &Path,
        nodes: usize,
        postgres: &Postgres,
    ) -> Contender {
        let (mut server, url) = (Server::default(), postgres.create_database(name));
        server.grow_with(program, nodes, &url, &["zctor"]);
        let tables = Tables::open(&url).await;
        tables.until_balanced(nodes).await;
        Contender {
            tables: Some(tables),
            ..Contender::new(name, server).await
        }
    }

    async fn measure(&mut self, row: Row, round: usize) -> Figures {
        let figures = self.bank.measure(row, TIME, round).await;
        // Otherwise the next server would pay for these credits.
        if let Some(tables) = &self.tables {
            self.backlog = self.backlog.max(tables.until_delivered().await);
        }
        figures
    }

    async fn audit(self) {
        let (name, memory) = (self.name, self.server.memory());
        let readings = self.bank.audit().await;
        print!("{name}: {memory} MiB; all balances right in reading {readings}");
        if let Some(tables) = &self.tables {
            tables.audit(self.bank.money()).await;
            let backlog = self.backlog;
            print!("; the last credit at most {backlog:.0?} after the last answer");
        }
        println!();
    }
}

pub async fn on_sqlite(wanted: &[&str], folder: &Path, options: &Options) {
    let (rows, rounds) = (rows(options), options.rounds_or(5));
    let mut contenders = Vec::new();
    for name in select(&["zctor", "transaction", "group commit"], wanted) {
        let (mut server, file) = (Server::default(), folder.join(format!("{name}.db")));
        server.grow(1, file.to_str().unwrap(), &[name]);
        contenders.push(Contender::new(name, server).await);
    }
    let mut columns = take_turns(contenders, &rows, rounds).await;
    columns.extend(take_turns(restate(wanted, folder).await, &rows, rounds).await);
    report::rates(&rows, &columns);
}

pub async fn on_postgres(wanted: &[&str], folder: &Path, options: &Options) {
    let (rows, rounds) = (rows(options), options.rounds_or(3));
    let (begun, pool) = (Instant::now(), options.pool.map(|size| size.to_string()));
    let names = [
        "zctor",
        "zctor on 3 nodes",
        "transaction",
        "statement",
        "group commit",
    ];
    let names = select(&names, wanted);
    let postgres = Postgres::start();
    let mut contenders = Vec::new();
    for name in names {
        contenders.push(if name.starts_with("zctor") {
            let nodes = if name == "zctor" { 1 } else { 3 };
            Contender::zctor(name, &std::env::current_exe().unwrap(), nodes, &postgres).await
        } else {
            let (mut server, mut arguments) = (Server::default(), vec![name]);
            arguments.extend(pool.iter().flat_map(|size| ["--pool", size]));
            server.grow(1, &postgres.create_database(name), &arguments);
            Contender::new(name, server).await
        });
    }
    // Separate runs differ by more than most changes do, so two commits must take turns in one run.
    if let Some(program) = std::env::var_os("OTHER_BUILD") {
        contenders.push(Contender::zctor("other build", program.as_ref(), 1, &postgres).await);
    }
    let mut columns = take_turns(contenders, &rows, rounds).await;
    drop(postgres);
    columns.extend(take_turns(restate(wanted, folder).await, &rows, rounds).await);
    report::rates(&rows, &columns);
    report::ratios(&rows, &columns);
    println!("\nThe run took {:.0?}.", begun.elapsed());
}

/// Returns the wanted names, or all if none is wanted.
fn select(names: &[&'static str], wanted: &[&str]) -> Vec<&'static str> {
    for name in wanted {
        let is_known = names.contains(name) || *name == "restate";
        assert!(is_known, "`{name}` is neither restate nor one of {names:?}");
    }
    let is_wanted = |name: &&str| wanted.is_empty() || wanted.contains(name);
    names.iter().copied().filter(is_wanted).collect()
}

/// Starts Restate, if it is installed and wanted. It goes on working after its last answer, so it
/// takes no turns with the others.
async fn restate(wanted: &[&str], folder: &Path) -> Vec<Contender> {
    let is_wanted = wanted.is_empty() || wanted.contains(&"restate");
    let Some(program) = std::env::var("RESTATE_SERVER").ok().filter(|_| is_wanted) else {
        return Vec::new();
    };
    let mut server = Server::default();
    server.grow(1, "", &["restate"]);
    server.start_restate(&program, folder).await;
    vec![Contender::new("restate", server).await]
}

fn rows(options: &Options) -> Vec<Row> {
    let mut rows = Vec::new();
    for is_transfer in [false, true] {
        for keys in [KEYS, 1] {
            let row = |clients, has_id| Row {
                is_transfer,
                keys,
                clients,
                has_id,
            };
            rows.extend([1, 16, 256].map(|clients| row(clients, true)));
            if keys == KEYS {
                rows.push(row(256, false));
            }
        }
    }
    rows.retain(|row| !options.is_quick || (row.keys, row.clients) == (KEYS, 256));
    rows
}

/// Returns the median round of each server in each row, and stops the servers.
async fn take_turns(mut contenders: Vec<Contender>, rows: &[Row], rounds: usize) -> Vec<Column> {
    let mut columns = Vec::from_iter(contenders.iter().map(|contender| Column {
        name: contender.name,
        cells: Vec::new(),
    }));
    for row in rows {
        let mut results = Vec::from_iter(contenders.iter().map(|_| Vec::new()));
        for round in 0..rounds {
            for (contender, results) in contenders.iter_mut().zip(&mut results) {
                results.push(contender.measure(*row, round).await);
            }
        }
        for (column, mut results) in columns.iter_mut().zip(results) {
            results.sort_by(|a, b| a.per_second.total_cmp(&b.per_second));
            column.cells.push(results.swap_remove(rounds / 2));
        }
    }
    for contender in contenders {
        contender.audit().await;
    }
    columns
}
