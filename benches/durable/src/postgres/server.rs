//! A PostgreSQL server with default settings, in a temporary folder and on a free loopback port.

use std::fs::{self, File};
use std::net::TcpListener;
use std::os::unix::fs::{MetadataExt, chown};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use tokio::time::sleep;
use tokio_postgres::{Client, NoTls};

use crate::process::cpu_time_with_children;

/// The user and the group of the server if the benchmark runs as root, which PostgreSQL refuses.
const NOBODY: u32 = 65_534;

pub struct Postgres {
    folder: PathBuf,
    port: u16,
    process: Child,
}

impl Postgres {
    pub async fn start(parent: &Path) -> Postgres {
        let folder = parent.join("postgres");
        fs::create_dir(&folder).unwrap();
        if fs::metadata(&folder).unwrap().uid() == 0 {
            chown(&folder, Some(NOBODY), Some(NOBODY)).unwrap();
        }
        let mut initdb = program("initdb", &folder);
        initdb.args(["--username=bench", "--auth=trust", "--no-sync"]);
        let status = initdb.args(["--encoding=UTF8", "--no-locale"]).status();
        let status = status.expect("initdb was not found; set POSTGRES_BIN to its folder");
        assert!(status.success(), "initdb has failed");

        let free = TcpListener::bind("127.0.0.1:0").and_then(|listener| listener.local_addr());
        let port = free.unwrap().port();
        let mut command = program("postgres", &folder);
        command.args(["-h", "127.0.0.1", "-k", "", "-p", &port.to_string()]);
        command.stderr(File::create(folder.join("log")).unwrap());
        let mut server = Postgres {
            folder,
            port,
            process: command.spawn().unwrap(),
        };
        while !server.log().contains("ready to accept connections") {
            let exit = server.process.try_wait().unwrap();
            assert!(exit.is_none(), "PostgreSQL has exited:\n{}", server.log());
            sleep(Duration::from_millis(50)).await;
        }
        let settings = "SELECT format('PostgreSQL %s, fsync %s, synchronous_commit %s',
            current_setting('server_version'), current_setting('fsync'),
            current_setting('synchronous_commit'))";
        let client = connect(&server.url("postgres")).await;
        let settings = client.query_one(settings, &[]).await.unwrap();
        println!("{}", settings.get::<_, &str>(0));
        server
    }

    /// Returns the URL of a new database. Its name has only letters, digits and spaces.
    pub async fn create_database(&self, name: &str) -> String {
        let (name, client) = (name.replace(' ', "_"), connect(&self.url("postgres")).await);
        let create = format!("CREATE DATABASE \"{name}\"");
        client.batch_execute(&create).await.unwrap();
        self.url(&name)
    }

    pub fn cpu_time(&self) -> Duration {
        cpu_time_with_children(self.process.id())
    }

    /// Counts the statements of all clients for a while, and returns how many there are in a second.
    /// It uses the server's log, because an extension that counts would slow the other measurements.
    pub async fn statement_rate(&self, time: Duration) -> f64 {
        let client = connect(&self.url("postgres")).await;
        let set = async |value: &str| {
            let alter = format!("ALTER SYSTEM SET log_statement = '{value}'");
            client.batch_execute(&alter).await.unwrap();
            let reload = "SELECT pg_reload_conf()";
            client.batch_execute(reload).await.unwrap();
            sleep(Duration::from_millis(200)).await;
        };
        let count = || {
            let log = self.log();
            log.matches("LOG:  statement: ").count() + log.matches("LOG:  execute ").count()
        };
        set("all").await;
        let (before, begun) = (count(), Instant::now());
        sleep(time).await;
        let rate = (count() - before) as f64 / begun.elapsed().as_secs_f64();
        set("none").await;
        rate
    }

    fn url(&self, database: &str) -> String {
        format!("postgres://bench@127.0.0.1:{}/{database}", self.port)
    }

    fn log(&self) -> String {
        String::from_utf8_lossy(&fs::read(self.folder.join("log")).unwrap()).into_owned()
    }
}

impl Drop for Postgres {
    fn drop(&mut self) {
        let mut stop = program("pg_ctl", &self.folder);
        let stopped = stop.args(["stop", "--mode=immediate"]).status();
        if !stopped.is_ok_and(|status| status.success()) {
            let _ = self.process.kill();
        }
        let _ = self.process.wait();
    }
}

pub async fn connect(url: &str) -> Client {
    let (client, connection) = tokio_postgres::connect(url, NoTls).await.unwrap();
    tokio::spawn(connection);
    client
}

/// Returns a command that runs as the owner of `folder`. The program is in `POSTGRES_BIN`, or else
/// in the folder of Debian's latest version, or else on the `PATH`.
fn program(name: &str, folder: &Path) -> Command {
    let debian = || {
        let versions = fs::read_dir("/usr/lib/postgresql").ok()?.flatten();
        let folders = versions.map(|version| version.path().join("bin"));
        folders.filter(|bin| bin.join("initdb").exists()).max()
    };
    let bin = std::env::var_os("POSTGRES_BIN").map(PathBuf::from);
    let mut command = Command::new(bin.or_else(debian).unwrap_or_default().join(name));
    command.current_dir(folder).args(["-D", "data"]);
    command.stdin(Stdio::null()).stdout(Stdio::null());
    if fs::metadata(folder).is_ok_and(|folder| folder.uid() == NOBODY) {
        command.uid(NOBODY).gid(NOBODY);
    }
    command
}
