//! A PostgreSQL server for one test: in a temporary folder, on a free loopback port.
//!
//! The superuser `postgres` has the password of [`Server::password`]. Other roles need a password too.

use std::sync::{LazyLock, Mutex};
use std::time::Duration;

use crate::folder::Folder;
use crate::port::free_port;
use crate::process::{Process, run};
use crate::{random, wait_until};

/// SCRAM is slow in a build without optimization, so the superuser does without it.
const ACCESS: &str = "host all,replication postgres 127.0.0.1/32 password
host all all 127.0.0.1/32 scram-sha-256
local all all trust
";

/// Random, so that a test cannot log in to the server of another process that has taken its port.
pub(crate) static PASSWORD: LazyLock<String> = LazyLock::new(|| format!("secret{}", random()));

/// The result of `initdb`, which each server copies, because a copy takes a tenth of the time.
static TEMPLATE: LazyLock<Folder> = LazyLock::new(|| initdb(&["--wal-segsize=1"]));

fn initdb(options: &[&str]) -> Folder {
    let folder = Folder::new();
    let mut initdb = folder.command("initdb");
    initdb.args(["-D", "data", "-U", "postgres", "-E", "UTF8", "--locale=C"]);
    initdb.args(options);
    initdb.args(["--no-sync", "-A", "password", "--pwfile"]);
    run(initdb.arg(folder.write("password", &PASSWORD)));
    folder.write("data/pg_hba.conf", ACCESS);
    folder
}

/// How a standby follows its primary.
#[derive(Clone, Copy, Debug)]
pub enum Replication {
    Asynchronous,
    /// It applies each commit this much later.
    Lagging(Duration),
    /// The primary acknowledges a commit only when the standby has received it.
    Synchronous,
}

pub struct Server {
    process: Mutex<Option<Process>>,
    port: u16,
    folder: Folder,
}

impl Server {
    pub fn start() -> Server {
        Server::start_with(&[])
    }

    /// Starts a server with these lines in `postgresql.conf`.
    pub fn start_with(settings: &[(&str, &str)]) -> Server {
        Server::start_in(Folder::new(), settings)
    }

    /// Starts a server for measurements. It has the settings of `initdb`, so a commit waits for
    /// the disk of `TMPDIR`.
    pub fn with_default_settings() -> Server {
        let folder = initdb(&[]);
        let addresses = "listen_addresses = '127.0.0.1'\nunix_socket_directories = ''\n";
        let settings = folder.read("data/postgresql.conf") + addresses;
        folder.write("data/postgresql.conf", &settings);
        Server::start_configured(folder)
    }

    /// Starts a read-only server, which has no primary to follow.
    pub fn standby(settings: &[(&str, &str)]) -> Server {
        let folder = Folder::new();
        Server::copy_template(&folder);
        folder.write("data/standby.signal", "");
        Server::start_in(folder, settings)
    }

    /// Starts a streaming standby of this server. It does not inherit the settings of its start.
    pub fn replica(&self, replication: Replication) -> Server {
        let folder = Folder::new();
        let mut backup = folder.command("pg_basebackup");
        backup.args(["--checkpoint=fast", "--no-sync", "--write-recovery-conf"]);
        run(backup.args(["-D", "data", "-d", &self.url()]));
        let lag = match replication {
            Replication::Lagging(lag) => lag.as_millis().to_string(),
            _ => "0".to_owned(),
        };
        let settings = [
            ("recovery_min_apply_delay", &*lag),
            // A standby that has lagged for 30 seconds would cancel each query in the way of a replay.
            ("max_standby_streaming_delay", "-1"),
        ];
        let standby = Server::start_in(folder, &settings);
        let mut condition = "state = 'streaming'";
        if let Replication::Synchronous = replication {
            self.set("synchronous_standby_names", "*");
            condition = "sync_state = 'sync'";
        }
        let query = format!("SELECT 1 FROM pg_stat_replication WHERE {condition}");
        wait_until("the standby follows", || !self.sql(&query).is_empty());
        standby
    }

    /// Waits until this standby has applied all that `primary` has committed so far.
    pub fn catch_up_with(&self, primary: &Server) {
        let position = primary.sql("SELECT pg_current_wal_flush_lsn()");
        let query = format!("SELECT pg_last_wal_replay_lsn() >= '{position}'");
        wait_until("the standby catches up", || self.sql(&query) == "t");
    }

    /// Makes this standby a primary, which has no standby.
    pub fn promote(&self) {
        self.set("synchronous_standby_names", "");
        self.sql("SELECT pg_promote(wait => false)");
        let query = "SELECT pg_is_in_recovery()";
        wait_until("the standby is promoted", || self.sql(query) == "f");
    }

    /// Changes a setting that needs no restart. Open sessions get it a moment later.
    pub fn set(&self, name: &str, value: &str) {
        let value = value.replace('\'', "''");
        self.sql(&format!(
            "ALTER SYSTEM SET {name} = '{value}'; SELECT pg_reload_conf()"
        ));
    }

    /// Returns the output of `pg_dump` for the database `postgres`, which [`Server::sql`] restores.
    pub fn dump(&self) -> String {
        run(self.folder.command("pg_dump").arg(self.url()))
    }

    fn copy_template(folder: &Folder) {
        let template = TEMPLATE.path().join("data");
        run(folder.command("cp").arg("-Rp").arg(template).arg("data"));
    }

    fn start_in(folder: Folder, settings: &[(&str, &str)]) -> Server {
        if !folder.path().join("data").exists() {
            Server::copy_template(&folder);
        }
        let defaults = [
            ("listen_addresses", "127.0.0.1"),
            ("unix_socket_directories", ""),
            ("shared_buffers", "16MB"),
            ("dynamic_shared_memory_type", "mmap"),
            ("fsync", "off"),
        ];
        let lines = (defaults.iter().chain(settings))
            .map(|(name, value)| format!("{name} = '{}'\n", value.replace('\'', "''")));
        folder.write("data/postgresql.conf", &lines.collect::<String>());
        Server::start_configured(folder)
    }

    fn start_configured(folder: Folder) -> Server {
        let server = Server {
            process: Mutex::new(None),
            port: free_port(),
            folder,
        };
        assert!(server.launch(), "{}", server.log());
        server
    }

    fn launch(&self) -> bool {
        let mut postgres = self.folder.command("postgres");
        postgres.args(["-D", "data", "-p", &self.port.to_string()]);
        let is_ready = || {
            let status = self.folder.read("data/postmaster.pid");
            let status = status.lines().nth(7).unwrap_or_default();
            matches!(status.trim(), "ready" | "standby")
        };
        let mut process = self.process.lock().unwrap();
        *process = Process::start(postgres, &self.folder, "QUIT", is_ready);
        process.is_some()
    }

    /// Returns the superuser's URL for the database `postgres`. It has no `?` yet.
    pub fn url(&self) -> String {
        url(&[self.port])
    }

    pub fn port(&self) -> u16 {
        self.port
    }

    pub fn password(&self) -> &str {
        &PASSWORD
    }

    /// Returns the server's folder. The data directory is `data` in it.
    pub fn folder(&self) -> &Folder {
        &self.folder
    }

    pub fn log(&self) -> String {
        self.folder.read("log")
    }

    /// Returns the ID of the server's main process, unless it is stopped.
    pub fn pid(&self) -> Option<u32> {
        self.process.lock().unwrap().as_ref().map(Process::id)
    }

    /// Runs a script in `psql -At`, and returns its output without the last line end. Panics at the
    /// first error.
    pub fn sql(&self, script: &str) -> String {
        psql(&self.folder, &self.url(), script)
    }

    /// Ends all sessions and shuts the server down, as `pg_ctl stop` does.
    pub fn stop(&self) {
        if let Some(mut process) = self.process.lock().unwrap().take() {
            process.end("INT");
        }
    }

    /// Ends the server without a checkpoint, so that it recovers from its log when it restarts.
    pub fn crash(&self) {
        drop(self.process.lock().unwrap().take());
    }

    /// Stops the server if it runs, and starts it on the same port.
    pub fn restart(&self) {
        self.stop();
        assert!(self.launch(), "{}", self.log());
    }
}

/// Returns the superuser's URL with a host for each port, such as that of a proxy or a standby.
pub fn url(ports: &[u16]) -> String {
    url_as("postgres", ports)
}

/// Returns the URL of a role that has the superuser's password.
pub fn url_as(role: &str, ports: &[u16]) -> String {
    let hosts = Vec::from_iter(ports.iter().map(|port| format!("127.0.0.1:{port}")));
    let (password, hosts) = (&*PASSWORD, hosts.join(","));
    format!("postgres://{role}:{password}@{hosts}/postgres")
}

pub(crate) fn psql(folder: &Folder, url: &str, script: &str) -> String {
    let file = folder.write(&format!("{}.sql", random()), script);
    let mut psql = folder.command("psql");
    psql.args(["-XAtq", "-v", "ON_ERROR_STOP=1", "-f", &file, url]);
    let output = run(psql.env("PGCLIENTENCODING", "UTF8"));
    output.strip_suffix('\n').unwrap_or(&output).to_owned()
}

mod faults;
