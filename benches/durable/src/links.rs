//! Three nodes that have only the URL, beside three nodes with `Store::join` and certificates.

use std::path::Path;
use std::time::Duration;

use zctor::System;
use zctor_cluster::link::{Direct, Tls};
use zctor_cluster::{Cluster, Config};
use zctor_durable::Store;
use zctor_rig::Authority;

use crate::load::{Bank, KEYS, Row};
use crate::options::Options;
use crate::postgres::{Postgres, Tables};
use crate::servers::Server;

const NODES: usize = 3;
const TIME: Duration = Duration::from_secs(1);

/// Opens the store of one node. The folder of a certificate has the name of its node.
pub async fn open(system: &System, url: &str, certificate: Option<&Path>) -> Store {
    let Some(folder) = certificate else {
        let builder = Store::builder(url).on_private_network();
        return builder.open(system).await.unwrap();
    };
    let [ca, certificate, key] = ["ca.crt", "tls.crt", "tls.key"].map(|file| folder.join(file));
    let link = Direct::new("127.0.0.1:0").tls(Tls::from_files(ca, certificate, key).unwrap());
    let name = folder.file_name().unwrap().to_str().unwrap();
    let cluster = Cluster::join(system, Config::new(name, link)).await;
    Store::join(&cluster.unwrap(), url).await.unwrap()
}

pub async fn compare(options: &Options) {
    let (postgres, authority) = (Postgres::start(), Authority::create());
    let sides = [
        Side::start(&postgres.create_database("opened"), None).await,
        Side::start(&postgres.create_database("joined"), Some(&authority)).await,
    ];
    println!("\nDeposits a second on {NODES} nodes, each with an ID; medians of the rounds\n");
    println!("| clients | only the URL | `Store::join` with TLS | ratio |");
    for clients in [1, 16, 256] {
        let row = Row {
            is_transfer: false,
            keys: KEYS,
            clients,
            has_id: true,
        };
        let mut rounds = Vec::new();
        for round in 0..options.rounds_or(9) {
            let mut rates = [0.0; 2];
            // The sides take turns to be first, so that a drift of the machine favours neither.
            for side in [round % 2, 1 - round % 2] {
                rates[side] = sides[side].bank.measure(row, TIME, round).await.per_second;
            }
            rounds.push([rates[0], rates[1], rates[0] / rates[1]]);
        }
        let [opened, joined, ratio] = [0_usize, 1, 2].map(|column| {
            let mut values: Vec<f64> = rounds.iter().map(|round| round[column]).collect();
            values.sort_by(f64::total_cmp);
            values[values.len() / 2]
        });
        println!("| {clients} | {opened:.0} | {joined:.0} | {ratio:.2} |");
    }
    for side in &sides {
        side.bank.audit().await;
        side.tables.audit(side.bank.money()).await;
    }
    println!("\nAll balances are right.");
}

struct Side {
    bank: Bank,
    tables: Tables,
    _server: Server,
}

impl Side {
    async fn start(url: &str, authority: Option<&Authority>) -> Side {
        let (mut server, tables) = (Server::default(), Tables::open(url).await);
        for nodes in 1..=NODES {
            match authority.map(|authority| authority.issue(&format!("node-{nodes}"))) {
                Some(folder) => server.grow(nodes, url, &["linked", "--tls", folder.as_str()]),
                None => server.grow(nodes, url, &["linked"]),
            }
        }
        tables.until_balanced(NODES).await;
        Side {
            bank: Bank::fill(server.address.clone()).await,
            tables,
            _server: server,
        }
    }
}
