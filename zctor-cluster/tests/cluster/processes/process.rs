//! Starts and controls the processes of nodes.

use std::io::{BufRead, BufReader, Write};
use std::process::{Child, Command, Stdio};
use std::sync::mpsc::{Receiver, channel};
use std::time::{Duration, Instant};

use super::node::{MARK, run_if_child};
use crate::links::certificates::Authority;
use crate::links::support::{PATIENCE, reserved_address};

/// The settings that the nodes of a test share.
pub struct Site {
    authority: Authority,
    /// The URL of the NATS server, or `None` for direct connections with TLS.
    pub nats: Option<String>,
    /// The failure timeout in seconds. By default it is longer than a test waits.
    pub timeout: u64,
}

impl Site {
    /// Must be the first call of a test: in the process of a node, it does not return.
    pub fn new() -> Self {
        run_if_child();
        Self {
            authority: Authority::new(),
            nats: None,
            timeout: 2 * PATIENCE.as_secs(),
        }
    }

    /// Starts a node on loopback, and waits until it has joined.
    pub fn start(&self, name: &str, seeds: &str) -> Process {
        self.spawn(&[], name, &reserved_address(), seeds).joined()
    }

    /// Starts a node, behind the words of `wrapper`.
    pub fn spawn(&self, wrapper: &[&str], name: &str, listen: &str, seeds: &str) -> Process {
        let identity = self.authority.issue(name);
        let mut child = Command::new("env")
            .args(wrapper)
            .arg(std::env::current_exe().unwrap())
            .args([
                std::thread::current().name().unwrap(),
                "--exact",
                "--include-ignored",
                "--nocapture",
            ])
            .env("ZCTOR_NODE_NAME", name)
            .env("ZCTOR_NODE_ADDRESS", self.nats.as_deref().unwrap_or(listen))
            .env("ZCTOR_NODE_SEEDS", seeds)
            .env("ZCTOR_NODE_TIMEOUT", self.timeout.to_string())
            .env("ZCTOR_NODE_AUTHORITY", self.authority.pem())
            .env("ZCTOR_NODE_CERTIFICATE", identity.certificate)
            .env("ZCTOR_NODE_KEY", identity.key)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        let (output, label) = (
            BufReader::new(child.stdout.take().unwrap()),
            name.to_owned(),
        );
        let (sender, lines) = channel();
        std::thread::spawn(move || {
            for line in output.lines().map_while(Result::ok) {
                if let Some((_, line)) = line.split_once(MARK) {
                    println!("{label}: {line}");
                    let _ = sender.send(line.to_owned());
                }
            }
        });
        Process {
            child,
            lines,
            unread: Vec::new(),
            address: String::new(),
        }
    }
}

/// A node, which gets SIGKILL when this is dropped.
pub struct Process {
    child: Child,
    lines: Receiver<String>,
    unread: Vec<String>,
    pub address: String,
}

impl Process {
    pub fn joined(mut self) -> Self {
        self.address = self.expect("address");
        self
    }

    /// Waits for the first unread line that begins with `start`, and returns its rest.
    #[track_caller]
    pub fn expect(&mut self, start: &str) -> String {
        let begun = Instant::now();
        loop {
            if let Some(index) = self.unread.iter().position(|line| line.starts_with(start)) {
                return self.unread.remove(index)[start.len()..].trim().to_owned();
            }
            match self
                .lines
                .recv_timeout(PATIENCE.saturating_sub(begun.elapsed()))
            {
                Ok(line) => self.unread.push(line),
                Err(error) => panic!("no line {start:?}: {error}"),
            }
        }
    }

    pub fn begin(&mut self, command: &str) {
        writeln!(self.child.stdin.as_ref().unwrap(), "{command}").unwrap();
    }

    #[track_caller]
    pub fn expect_result(&mut self, start: &str) {
        let result = self.expect("result");
        assert!(result.starts_with(start), "{result}, expected {start}");
    }

    /// Runs a command, and checks the beginning of its result.
    #[track_caller]
    pub fn run(&mut self, command: &str, result: &str) {
        self.begin(command);
        self.expect_result(result);
    }

    /// Waits until `node` joins, and directs all commands at its actor, which has handled no tell.
    /// Returns the incarnation.
    #[track_caller]
    pub fn meet(&mut self, node: &str) -> String {
        let incarnation = self.expect(&format!("joined {node}"));
        self.run(&format!("use {node}"), node);
        self.run("count", "Ok((0, 0))");
        incarnation
    }

    pub fn freeze(&self) {
        let id = self.child.id();
        shell(&format!("kill -STOP {id}"));
        while !shell(&format!("ps -o stat= -p {id}")).contains('T') {
            std::thread::sleep(Duration::from_millis(5));
        }
    }

    pub fn thaw(&self) {
        shell(&format!("kill -CONT {}", self.child.id()));
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// Runs a command that must succeed, and returns its output.
pub fn shell(command: &str) -> String {
    let output = Command::new("sh").args(["-c", command]).output().unwrap();
    assert!(output.status.success(), "{command}: {output:?}");
    String::from_utf8(output.stdout).unwrap()
}
