//! Folders and server processes that do not outlive the test process.

use std::hash::{BuildHasher, RandomState};
use std::io::Write;
use std::net::TcpListener;
use std::os::unix::fs::{OpenOptionsExt, chown};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::LazyLock;
use std::time::{Duration, Instant};
use std::{env, fs, thread};

/// The user and group of the servers, if the tests run as root, which PostgreSQL refuses.
static OWNER: LazyLock<Option<(u32, u32)>> = LazyLock::new(|| {
    let id = |arguments: &[&str]| {
        let output = Command::new("id").args(arguments).output().unwrap();
        String::from_utf8_lossy(&output.stdout).trim().parse().ok()
    };
    let user = |name| Some((id(&["-u", name])?, id(&["-g", name])?));
    (id(&["-u"]) == Some(0)).then(|| user("postgres").or_else(|| user("nobody")).unwrap())
});

pub fn random() -> String {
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

pub fn run(command: &mut Command) -> String {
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

    pub fn read(&self, name: &str) -> String {
        String::from_utf8_lossy(&fs::read(self.path.join(name)).unwrap_or_default()).into_owned()
    }

    /// Returns a command that runs here as the servers' user, without variables such as `PGHOST`.
    pub fn command(&self, name: &str) -> Command {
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

pub struct Process {
    child: Child,
    cleanup: Cleanup,
    last_signal: &'static str,
}

impl Process {
    /// Returns None if the process exits before it is ready, for example because its port is taken.
    ///
    /// `last_signal` ends it. A shell starts a background job with QUIT ignored, so that signal ends
    /// only a program that has a handler for it.
    pub fn start(
        mut command: Command,
        folder: &Folder,
        last_signal: &'static str,
        is_ready: impl Fn() -> bool,
    ) -> Option<Self> {
        let mut log = fs::File::options();
        let log = log.create(true).append(true).open(folder.path.join("log"));
        command.stdin(Stdio::null()).stdout(Stdio::null());
        let child = command.stderr(log.unwrap()).spawn().unwrap();
        let cleanup = Cleanup::new(
            &format!(r#"kill -s {last_signal} "$1""#),
            child.id().to_string(),
        );
        let (mut process, start) = (
            Process {
                child,
                cleanup,
                last_signal,
            },
            Instant::now(),
        );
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

    pub fn end(&mut self, signal: &str) {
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
        self.end(self.last_signal);
    }
}
