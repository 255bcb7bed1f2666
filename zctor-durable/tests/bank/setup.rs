//! The programs of this tree and of the last release, and steps that several tests share.

use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use rusqlite::{Connection, OpenFlags};
use zctor_rig::Server;
use zctor_rig::bank::{Node, Tables};
use zctor_rig::examples::Example;
use zctor_rig::http::Request;

const BANK: Example = Example {
    package: "zctor-durable",
    name: "bank",
};

pub fn current() -> &'static Path {
    static PROGRAM: LazyLock<PathBuf> = LazyLock::new(|| BANK.current("ZCTOR_BANK"));
    &PROGRAM
}

pub fn last_release() -> &'static Path {
    static PROGRAM: LazyLock<PathBuf> =
        LazyLock::new(|| BANK.released(&["tickets"], "ZCTOR_LAST_BANK"));
    &PROGRAM
}

/// Starts the nodes together.
pub fn start_all(nodes: &mut [Node], program: &Path, store: &str) {
    for node in &mut *nodes {
        node.spawn(program, store);
    }
    for node in nodes {
        assert_eq!(node.started(), Ok(()), "{}", node.name());
    }
}

/// Creates the role `service` with the rights that the manual lists, and returns its URL.
pub fn service_role(server: &Server) -> String {
    server.sql(&format!(
        "CREATE ROLE service LOGIN PASSWORD '{}';
         GRANT USAGE ON SCHEMA zctor TO service;
         GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA zctor TO service;
         GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA zctor TO service",
        server.password()
    ));
    let url = zctor_rig::url_as("service", &[server.port()]);
    // On a busy machine, a start must not be refused for another reason than the role's rights.
    format!("{url}?connect_timeout={}", zctor_rig::patience().as_secs())
}

pub fn balance(account: &str) -> Request {
    Request::get(format!("/accounts/{account}"))
}

/// Returns a deposit with a new idempotency key.
pub fn deposit(account: &str, cents: u64) -> Request {
    Request::post(format!("/accounts/{account}/deposit/{cents}")).id(zctor_rig::random())
}

/// Returns a transfer with a new idempotency key.
pub fn transfer(from: &str, to: &str, cents: u64) -> Request {
    Request::post(format!("/accounts/{from}/transfer/{to}/{cents}")).id(zctor_rig::random())
}

/// Returns so many accounts that each node owns some of them.
pub fn keys() -> impl Iterator<Item = String> {
    (0..48).map(|number| format!("key{number}"))
}

/// Waits until each of [`keys`] answers through `node`, and checks that it has these cents.
#[track_caller]
pub fn assert_all_keys_have(node: &Node, cents: u64) {
    for key in keys() {
        let response = node.answer(&balance(&key));
        assert_eq!(response.number(), Some(cents), "{key}: {response:?}");
    }
}

/// The path of a store in SQLite.
pub struct File(pub String);

impl File {
    pub fn execute(&self, statements: &str) {
        let file = Connection::open(&self.0).unwrap();
        file.busy_timeout(zctor_rig::patience()).unwrap();
        file.execute_batch(statements).unwrap();
    }
}

impl Tables for File {
    fn rows(&self, query: &str) -> Vec<String> {
        let file = Connection::open_with_flags(&self.0, OpenFlags::SQLITE_OPEN_READ_ONLY).unwrap();
        file.busy_timeout(zctor_rig::patience()).unwrap();
        let mut statement = file.prepare(query).unwrap();
        let rows = statement.query_map([], |row| row.get(0)).unwrap();
        rows.map(Result::unwrap).collect()
    }
}
