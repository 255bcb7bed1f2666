//! A PostgreSQL server with default settings, and the measurements of its work.

use std::time::{Duration, Instant};

use tokio::time::sleep;
use tokio_postgres::{Client, NoTls};
use zctor_rig::Server;

use crate::process::cpu_time_with_children;

pub struct Postgres(Server);

impl Postgres {
    pub fn start() -> Postgres {
        let server = Server::with_default_settings();
        let settings = "SELECT format('PostgreSQL %s, fsync %s, synchronous_commit %s',
            current_setting('server_version'), current_setting('fsync'),
            current_setting('synchronous_commit'))";
        println!("{}", server.sql(settings));
        Postgres(server)
    }

    /// Returns the URL of a new database. Its name has only letters, digits and spaces.
    pub fn create_database(&self, name: &str) -> String {
        let (name, url) = (name.replace(' ', "_"), self.0.url());
        self.0.sql(&format!("CREATE DATABASE \"{name}\""));
        let (server, _) = url.rsplit_once('/').unwrap();
        format!("{server}/{name}")
    }

    pub fn drop_database(&self, name: &str) {
        let name = name.replace(' ', "_");
        self.0
            .sql(&format!("DROP DATABASE \"{name}\" WITH (FORCE)"));
    }

    pub fn port(&self) -> u16 {
        self.0.port()
    }

    pub fn cpu_time(&self) -> Duration {
        cpu_time_with_children(self.0.pid().unwrap())
    }

    /// Counts the statements of all clients for a while, and returns how many there are in a second.
    /// It uses the server's log, because an extension that counts would slow the other measurements.
    pub async fn statement_rate(&self, time: Duration) -> f64 {
        let set = async |value: &str| {
            self.0.set("log_statement", value);
            sleep(Duration::from_millis(200)).await;
        };
        let count = || {
            let log = self.0.log();
            log.matches("LOG:  statement: ").count() + log.matches("LOG:  execute ").count()
        };
        set("all").await;
        let (before, begun) = (count(), Instant::now());
        sleep(time).await;
        let rate = (count() - before) as f64 / begun.elapsed().as_secs_f64();
        set("none").await;
        rate
    }
}

pub async fn connect(url: &str) -> Client {
    let (client, connection) = tokio_postgres::connect(url, NoTls).await.unwrap();
    tokio::spawn(connection);
    client
}

/// Opens a connection of a hand-written service, and prepares its statements.
pub async fn connect_prepared(
    url: &str,
    texts: &[&str],
) -> (Client, Vec<tokio_postgres::Statement>) {
    let (client, mut statements) = (connect(url).await, Vec::new());
    // A plan that is made while a table is small would keep scanning all of it.
    client
        .batch_execute("SET enable_seqscan = off")
        .await
        .unwrap();
    for sql in texts {
        statements.push(client.prepare(sql).await.unwrap());
    }
    (client, statements)
}
