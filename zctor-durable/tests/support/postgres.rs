//! A PostgreSQL server, and PgBouncer, for one test: in a temporary folder, on a free loopback port.
//!
//! Each is stopped when it is dropped, and when the test process dies. The superuser `postgres` has
//! the password of [`Server::password`]. Other roles need a password too.

// Each test program uses a part of it.
#![allow(dead_code, unreachable_pub)]

#[path = "process.rs"]
mod process;

use std::sync::{LazyLock, Mutex};

#[allow(unused_imports)]
pub use self::process::{Folder, free_port, program};
use self::process::{Process, random, run};

/// SCRAM is slow in a build without optimization, so the superuser does without it.
const ACCESS: &str = "host all,replication postgres 127.0.0.1/32 password
host all all 127.0.0.1/32 scram-sha-256
local all all trust
";

/// Random, so that a test cannot log in to the server of another process that has taken its port.
static PASSWORD: LazyLock<String> = LazyLock::new(|| format!("secret{}", random()));

/// The result of `initdb`, which each server copies, because a copy takes a tenth of the time.
static TEMPLATE: LazyLock<Folder> = LazyLock::new(|| {
    let folder = Folder::new();
    let mut initdb = folder.command("initdb");
    initdb.args(["-D", "data", "-U", "postgres", "-E", "UTF8", "--locale=C"]);
    initdb.args(["--no-sync", "--wal-segsize=1", "-A", "password", "--pwfile"]);
    run(initdb.arg(folder.write("password", &PASSWORD)));
    folder.write("data/pg_hba.conf", ACCESS);
    folder
});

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

    /// Starts a read-only server, which has no primary to follow.
    pub fn standby(settings: &[(&str, &str)]) -> Server {
        let folder = Folder::new();
        Server::copy_template(&folder);
        folder.write("data/standby.signal", "");
        Server::start_in(folder, settings)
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
        let (process, port) = (Mutex::new(None), 0);
        let mut server = Server {
            process,
            port,
            folder,
        };
        let has_started = (0..5).any(|_| {
            server.port = free_port();
            server.launch()
        });
        assert!(has_started, "{}", server.log());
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
        url(self.port)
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

    /// Runs a script in `psql -At`, and returns its output without the last line end. Panics at the
    /// first error.
    pub fn sql(&self, script: &str) -> String {
        let file = self.folder.write(&format!("{}.sql", random()), script);
        let mut psql = self.folder.command("psql");
        psql.args(["-XAtq", "-v", "ON_ERROR_STOP=1", "-f", &file, &self.url()]);
        let output = run(psql.env("PGCLIENTENCODING", "UTF8"));
        output.strip_suffix('\n').unwrap_or(&output).to_owned()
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

fn url(port: u16) -> String {
    let password = &*PASSWORD;
    format!("postgres://postgres:{password}@127.0.0.1:{port}/postgres")
}

/// PgBouncer in transaction mode, in front of all databases of a server.
pub struct Bouncer {
    _process: Process,
    port: u16,
    _folder: Folder,
}

impl Bouncer {
    pub fn start(server: &Server) -> Bouncer {
        let folder = Folder::new();
        folder.write("users", &format!("\"postgres\" \"{}\"\n", *PASSWORD));
        for _ in 0..5 {
            let port = free_port();
            // A small pool that takes turns, so that a client gets another session each time.
            let settings = format!(
                "[databases]\n* = host=127.0.0.1 port={}\n[pgbouncer]\nlisten_addr = 127.0.0.1\n\
                 listen_port = {port}\nunix_socket_dir =\nauth_type = plain\nauth_file = users\n\
                 pool_mode = transaction\ndefault_pool_size = 4\nserver_round_robin = 1\n\
                 server_login_retry = 1\n",
                server.port
            );
            let mut pgbouncer = folder.command("pgbouncer");
            pgbouncer.arg(folder.write("pgbouncer.ini", &settings));
            let listening = format!("listening on 127.0.0.1:{port}");
            let is_ready = || folder.read("log").contains(&listening);
            if let Some(_process) = Process::start(pgbouncer, &folder, "KILL", is_ready) {
                return Bouncer {
                    _process,
                    port,
                    _folder: folder,
                };
            }
        }
        panic!("{}", folder.read("log"));
    }

    /// Returns the superuser's URL for the database `postgres`. It has no `?` yet.
    pub fn url(&self) -> String {
        url(self.port)
    }
}
