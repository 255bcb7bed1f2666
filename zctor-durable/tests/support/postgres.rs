//! A PostgreSQL server, and PgBouncer, for one test: in a temporary folder, on a free loopback port.
//!
//! Each is stopped when it is dropped, and when the test process dies. The superuser `postgres` has
//! the password of [`Server::password`]. Other roles need a password too.

// Each test program uses a part of it.
#![allow(dead_code, unreachable_pub)]

use std::hash::{BuildHasher, RandomState};
use std::io::Write;
use std::net::TcpListener;
use std::os::unix::fs::{OpenOptionsExt, chown};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::{LazyLock, Mutex};
use std::time::{Duration, Instant};
use std::{env, fs, thread};

/// SCRAM is slow in a build without optimization, so the superuser does without it.
const ACCESS: &str = "host all,replication postgres 127.0.0.1/32 password
host all all 127.0.0.1/32 scram-sha-256
local all all trust
";

/// The user and group of the servers, if the tests run as root, which PostgreSQL refuses.
static OWNER: LazyLock<Option<(u32, u32)>> = LazyLock::new(|| {
    let id = |arguments: &[&str]| {
        let output = Command::new("id").args(arguments).output().unwrap();
        String::from_utf8_lossy(&output.stdout).trim().parse().ok()
    };
    let user = |name| Some((id(&["-u", name])?, id(&["-g", name])?));
    (id(&["-u"]) == Some(0)).then(|| user("postgres").or_else(|| user("nobody")).unwrap())
});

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

fn random() -> String {
    format!("{:016x}", RandomState::new().hash_one(0))
}

/// Returns a port on which nothing listens.
pub fn free_port() -> u16 {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    listener.local_addr().unwrap().port()
}

/// Finds a program on `PATH`, or where Debian puts it.
pub fn program(name: &str) -> PathBuf {
    let versions = fs::read_dir("/usr/lib/postgresql").into_iter().flatten();
    let mut debian: Vec<_> = versions.flatten().map(|v| v.path().join("bin")).collect();
    debian.sort_by(|a, b| b.cmp(a));
    let path = env::var_os("PATH").unwrap_or_default();
    let mut folders: Vec<_> = env::split_paths(&path).chain(debian).collect();
    folders.push("/usr/sbin".into());
    // The server's own programs come first: Debian's `psql` on `PATH` is a slow wrapper.
    folders.sort_by_key(|folder| !folder.join("initdb").is_file());
    let mut files = folders.iter().map(|folder| folder.join(name));
    (files.find(|file| file.is_file()))
        .unwrap_or_else(|| panic!("`{name}` is missing: install postgresql and pgbouncer"))
}

fn run(command: &mut Command) -> String {
    let output = command.output().unwrap();
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{command:?}: {errors}");
    String::from_utf8(output.stdout).unwrap()
}

/// A shell that runs a script when this value is dropped, or when the test process dies.
struct Cleanup(Child);

impl Cleanup {
    fn new(script: &str, argument: impl AsRef<std::ffi::OsStr>) -> Cleanup {
        let mut shell = Command::new("sh");
        shell.args(["-c", &format!("read line || {{ {script}; }}"), "sh"]);
        // In another group, so that it survives Ctrl-C.
        shell.arg(argument).process_group(0).stdin(Stdio::piped());
        let shell = shell.stdout(Stdio::null()).stderr(Stdio::null());
        Cleanup(shell.spawn().unwrap())
    }

    fn cancel(&mut self) {
        let _ = self.0.stdin.as_mut().map(|input| input.write_all(b"\n"));
    }
}

impl Drop for Cleanup {
    fn drop(&mut self) {
        // This closes the shell's input first.
        let _ = self.0.wait();
    }
}

/// A temporary folder that belongs to the servers' user.
pub struct Folder {
    path: PathBuf,
    _cleanup: Cleanup,
}

impl Folder {
    pub fn new() -> Folder {
        let path = env::temp_dir().join(format!("zctor-postgres-{}", random()));
        fs::create_dir(&path).unwrap();
        give(&path);
        // A server that is being killed may still write.
        let _cleanup = Cleanup::new(r#"rm -rf "$1" || { sleep 2; rm -rf "$1"; }"#, &path);
        Folder { path, _cleanup }
    }

    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Writes a file that only the servers' user can read, and returns its path.
    pub fn write(&self, name: &str, text: &str) -> String {
        let path = self.path.join(name);
        let mut options = fs::File::options();
        options.write(true).create(true).truncate(true).mode(0o600);
        let mut file = options.open(&path).unwrap();
        file.write_all(text.as_bytes()).unwrap();
        give(&path);
        path.to_str().unwrap().to_owned()
    }

    fn read(&self, name: &str) -> String {
        String::from_utf8_lossy(&fs::read(self.path.join(name)).unwrap_or_default()).into_owned()
    }

    /// Returns a command that runs here as the servers' user, without variables such as `PGHOST`.
    fn command(&self, name: &str) -> Command {
        let mut command = Command::new(program(name));
        command.current_dir(&self.path).env_clear();
        if let Some((user, group)) = *OWNER {
            command.uid(user).gid(group);
        }
        command
    }
}

fn give(path: &Path) {
    if let Some((user, group)) = *OWNER {
        chown(path, Some(user), Some(group)).unwrap();
    }
}

struct Process {
    child: Child,
    cleanup: Cleanup,
}

impl Process {
    /// Returns None if the process exits before it is ready, for example because its port is taken.
    fn start(mut command: Command, folder: &Folder, is_ready: impl Fn() -> bool) -> Option<Self> {
        let mut log = fs::File::options();
        let log = log.create(true).append(true).open(folder.path.join("log"));
        command.stdin(Stdio::null()).stdout(Stdio::null());
        let child = command.stderr(log.unwrap()).spawn().unwrap();
        let cleanup = Cleanup::new(r#"kill -s QUIT "$1""#, child.id().to_string());
        let (mut process, start) = (Process { child, cleanup }, Instant::now());
        while !is_ready() {
            if process.child.try_wait().unwrap().is_some() {
                return None;
            }
            let is_stuck = start.elapsed() > Duration::from_secs(120);
            assert!(!is_stuck, "no start: {}", folder.read("log"));
            thread::sleep(Duration::from_millis(10));
        }
        Some(process)
    }

    fn end(&mut self, signal: &str) {
        if matches!(self.child.try_wait(), Ok(None)) {
            let kill = format!("kill -s {signal} {}", self.child.id());
            let _ = Command::new("sh").args(["-c", &kill]).status();
        }
        self.cleanup.cancel();
        let _ = self.child.wait();
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        self.end("QUIT");
    }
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

    /// Starts a read-only server, which has no primary to follow.
    pub fn standby(settings: &[(&str, &str)]) -> Server {
        let folder = Folder::new();
        Server::copy_template(&folder);
        folder.write("data/standby.signal", "");
        Server::start_in(folder, settings)
    }

    fn copy_template(folder: &Folder) {
        let template = TEMPLATE.path.join("data");
        run(folder.command("cp").arg("-Rp").arg(template).arg("data"));
    }

    fn start_in(folder: Folder, settings: &[(&str, &str)]) -> Server {
        if !folder.path.join("data").exists() {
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
        *process = Process::start(postgres, &self.folder, is_ready);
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
            if let Some(_process) = Process::start(pgbouncer, &folder, is_ready) {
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
