//! A customer is looked at with the program `zctor-durable`, and purged, while the service runs.

use std::time::{Duration, Instant};

use serde::{Deserialize, Serialize};
use zctor::prelude::*;
use zctor_durable::prelude::*;
use zctor_durable::{KeyReport, Row, serde_json};

use crate::postgres::{Folder, Server};
use crate::rig::{Node, fails, has, program, succeeds, system, with_slow_read};
use crate::support::{HANG, within};

#[actor(durable, key = i64, appends(Visit))]
enum Customer {
    Join {
        name: String,
    },
    Greet {
        name: String,
    },
    #[view]
    #[reply(Option<Profile>)]
    Profile,
}

#[derive(Row)]
#[row(table = "visits")]
struct Visit {
    number: u32,
}

#[derive(Row, Serialize, Deserialize)]
#[row(table = "profiles")]
struct Profile {
    name: String,
}

#[derive(Default, Serialize, Deserialize)]
struct CustomerState(Option<String>);

#[handlers]
impl CustomerActor for CustomerState {
    fn join(&mut self, name: String, ctx: &mut Context<Customer>) {
        self.0 = Some(name.clone());
        (0..1_200).for_each(|number| ctx.append(Visit { number }));
        ctx.timer("welcome")
            .after(Duration::ZERO, Customer::Greet { name: name.clone() });
        ctx.timer("birthday")
            .after(Duration::from_secs(1 << 20), Customer::Greet { name });
    }

    fn greet(&mut self, _name: String) -> zctor::Result<()> {
        Err("the mail server is down".into())
    }

    fn profile(&self) -> Option<Profile> {
        self.0.clone().map(|name| Profile { name })
    }
}

fn look_and_purge(location: &str) {
    let system = system();
    let store = Store::open(&system, location).wait().unwrap();
    let customers = Customer::durable_builder()
        .max_attempts(1)
        .build(&store, |_| CustomerState::default());
    let customers = customers.wait().unwrap();
    let join = |key: i64, name: &str| {
        customers
            .get(key)
            .join(name.to_owned())
            .id("r")
            .timeout(HANG)
            .wait()
    };
    for key in [-1, 2] {
        join(key, "ann\u{9b}2J").unwrap();
    }
    has(
        &join(2, "bob").unwrap_err().to_string(),
        &["Customer[2] has refused it: the ID \"r\" was used"],
    );
    while store.dead_letters(None, 9).wait().unwrap().len() < 2 {
        std::thread::sleep(Duration::from_millis(10));
    }
    let greeting = r#"Customer::Greet {"name":"ann\u009b2J"} to -1 by the timer birthday"#;
    has(
        &succeeds(&mut program(&["key", "Customer", "-1", location])),
        &[
            r#"state, version 1: "ann"#,
            greeting,
            "dead letters: 1",
            "mail server is down",
        ],
    );
    has(
        &succeeds(program(&["dead-letters"]).env("DATABASE_URL", location)),
        &["2 of Customer::Greet"],
    );
    fails(
        &mut program(&["key", "Client", "2", location]),
        1,
        &["its enums are: Customer"],
    );

    for mistyped in ["x", " 2"] {
        has(
            &store
                .inspect("Customer", mistyped)
                .wait()
                .unwrap_err()
                .to_string(),
            &["is not a key of Customer"],
        );
    }
    assert!(customers.purge(-1).wait().unwrap().had_state);
    for (key, count) in [(-1_i64, 0), (2, 1)] {
        let json = succeeds(&mut program(&[
            "key",
            "--json",
            "Customer",
            &key.to_string(),
            location,
        ]));
        let report: KeyReport = serde_json::from_str(&json).unwrap();
        assert_eq!(report.owner.is_some(), location.starts_with("postgres:"));
        let profiles = customers
            .rows::<Profile>()
            .of(key)
            .page(9)
            .wait()
            .unwrap()
            .rows;
        assert_eq!(
            [
                report.state.iter().len(),
                report.timers.len(),
                report.dead_letters.len(),
                profiles.len()
            ],
            [count; 4]
        );
        assert_eq!(
            customers
                .rows::<Visit>()
                .of(key)
                .page(2_000)
                .wait()
                .unwrap()
                .rows
                .len(),
            1_200 * count
        );
    }
    join(-1, "bob").unwrap();
    system.shutdown().wait().unwrap();
}

#[test]
fn key_in_an_open_file_is_shown_and_purged() {
    within(5, || {
        let folder = Folder::new();
        let file = folder.path().join("shop.db").display().to_string();
        fails(&mut program(&["dead-letters", &file]), 1, &["cannot open"]);
        look_and_purge(&file);
    });
}

#[test]
fn file_of_an_earlier_release_is_shown_and_stays_unchanged() {
    within(5, || {
        let (folder, bytes) = (Folder::new(), include_bytes!("../durable/format-1.db"));
        let file = folder.path().join("old.db").display().to_string();
        std::fs::write(&file, bytes).unwrap();
        has(
            &succeeds(&mut program(&["key", "Wallet", "alice", &file])),
            &["state, version 1: {"],
        );
        assert!(std::fs::read(&file).unwrap() == bytes);
    });
}

#[test]
#[ignore = "needs PostgreSQL"]
fn key_on_a_server_is_shown_and_purged() {
    within(5, || {
        let server = Server::start();
        fails(
            &mut program(&["dead-letters", &server.url()]),
            1,
            &["has no store"],
        );
        look_and_purge(&server.url());
        assert_eq!(server.sql("SELECT count(*) FROM zctor.zctor_nodes"), "1");
    });
}

/// `ZCTOR_KEYS` sets the size of the store. Rows are counted, so the machine's speed does not matter.
#[test]
#[ignore = "needs PostgreSQL"]
fn pages_and_purge_read_few_rows_of_a_large_store() {
    let keys: u64 = std::env::var("ZCTOR_KEYS").map_or(100_000, |keys| keys.parse().unwrap());
    within(5 + keys / 20_000, move || {
        let server = Server::start();
        server.sql(&zctor_durable::postgres::schema_sql("zctor").unwrap());
        for (table, row) in [
            ("states", "n, 1, '{\"cents\":1}'"),
            ("receipts", "n, 'r', 0, 1e15, ''"),
            ("messages", "true, n, 't', 0, 0, n, 1e15, NULL, 0, ''"),
        ] {
            server.sql(&format!("INSERT INTO zctor.zctor_{table} SELECT 'Wallet', {row} FROM generate_series(1, {keys}) n"));
        }
        let node = Node::start(server.url());
        let begun = Instant::now();
        let report = node.wallets.inspect("77").wait().unwrap();
        assert!(report.state.is_some() && report.timers.len() == 1 && !report.is_truncated);
        assert_eq!(node.store.dead_letter_causes().wait().unwrap().causes, []);
        println!("both pages: {:?}", begun.elapsed());
        assert!(node.wallets.purge("77").wait().unwrap().had_state);
        while !zctor_health::collect(&node.system)
            .rows
            .iter()
            .any(|row| row.panel.title == "Durable actors")
        {
            std::thread::sleep(Duration::from_millis(10));
        }
        // A session reports its counts when it ends.
        node.stop();
        let sum = |column: &str, view: &str| -> u64 {
            let tables = "relname IN ('zctor_states', 'zctor_receipts', 'zctor_messages')";
            server
                .sql(&format!(
                    "SELECT sum({column}) FROM pg_stat_user_{view} WHERE {tables}"
                ))
                .parse()
                .unwrap()
        };
        while server.sql("SELECT count(*) FROM pg_stat_activity WHERE application_name = 'zctor'")
            != "0"
            || sum("n_tup_del", "tables") < 3
        {
            std::thread::sleep(Duration::from_millis(10));
        }
        let rows = sum("seq_tup_read", "tables") + sum("idx_tup_read", "indexes");
        println!("{rows} rows were read in a store of {keys} keys");
        assert!(rows < 1_000);
    });
}

#[test]
#[ignore = "needs PostgreSQL"]
fn key_is_shown_after_a_slow_read() {
    within(5, || {
        let server = Server::start();
        let node = Node::start(server.url());
        node.deposit("alice", 731);
        node.stop();
        let mut key = program(&["key", "Wallet", "alice", &server.url()]);
        let shown = with_slow_read(&server, || succeeds(&mut key));
        has(&shown, &["state, version 1: {", "731"]);
    });
}
