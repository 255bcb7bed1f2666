//! [`Node`]: the processes of `bank` on one set of ports, one after the other.

use std::fmt::Debug;
use std::iter::Sum;
use std::net::SocketAddr;
use std::path::Path;
use std::process::{Command, ExitStatus};
use std::str::FromStr;
use std::sync::{Arc, Mutex};
use std::thread;
use std::time::Duration;

use crate::folder::Folder;
use crate::http::{self, Request, Response};
use crate::network::Pod;
use crate::port::{free_port, loopback};
use crate::postgres::PASSWORD;
use crate::process::Process;
use crate::{patience, sockets, wait_for};

const SHARDS: u32 = 256;
/// The lines of its log that a node prints when its test fails.
const LAST_LINES: usize = 15;

pub struct Node {
    pub(super) endpoint: Endpoint,
    inspector: u16,
    link: Option<u16>,
    pod: Option<Pod>,
    arguments: Vec<String>,
    /// The length of the log when the latest process was started.
    log_start: usize,
    folder: Folder,
}

/// The part of a node that a balancer shares.
#[derive(Clone)]
pub(super) struct Endpoint {
    name: String,
    pub(super) address: SocketAddr,
    process: Arc<Mutex<Option<Process>>>,
}

impl Endpoint {
    fn exit_status(&self) -> Option<ExitStatus> {
        self.process.lock().unwrap().as_mut()?.exit_status()
    }

    /// Panics if the process has exited without being told to.
    pub(super) fn check_alive(&self) {
        if let Some(status) = self.exit_status() {
            panic!("{} has ended with {status}", self.name);
        }
    }
}

impl Node {
    /// Returns a node that gets only the location of its store. It does not run yet.
    pub fn new(name: &str) -> Node {
        Node {
            endpoint: Endpoint {
                name: name.to_owned(),
                address: loopback(free_port()),
                process: Arc::default(),
            },
            inspector: free_port(),
            link: None,
            pod: None,
            arguments: Vec::new(),
            log_start: 0,
            folder: Folder::new(),
        }
    }

    /// Returns a node that has a cluster with a fixed name and address, and uses `Store::join`.
    pub fn linked(name: &str) -> Node {
        let (mut node, link) = (Node::new(name), free_port());
        node.link = Some(link);
        node.argument(format!("--node={name}"));
        node.argument(format!("--link=127.0.0.1:{link}"));
        node
    }

    /// Returns a node like [`Node::new`], whose processes run in a pod.
    pub fn in_pod(pod: &Pod) -> Node {
        let mut node = Node::new(&pod.name());
        node.endpoint.address.set_ip(pod.address());
        node.pod = Some(pod.clone());
        node
    }

    fn command(&self, program: &Path) -> Command {
        match &self.pod {
            Some(pod) => pod.command(program),
            None => Command::new(program),
        }
    }

    /// Adds an argument for each later start, such as `--caller-only`.
    pub fn argument(&mut self, argument: impl Into<String>) {
        self.arguments.push(argument.into());
    }

    pub fn name(&self) -> &str {
        &self.endpoint.name
    }

    /// Returns the working directory of its processes.
    pub fn folder(&self) -> &Folder {
        &self.folder
    }

    /// Returns the port of the accounts.
    pub fn port(&self) -> u16 {
        self.endpoint.address.port()
    }

    /// Returns the port on which the node listens for other nodes.
    pub fn link(&self) -> u16 {
        self.link.expect("only `Node::linked` has a known link")
    }

    pub fn pid(&self) -> u32 {
        let id = self
            .endpoint
            .process
            .lock()
            .unwrap()
            .as_ref()
            .map(Process::id);
        id.expect("the node does not run")
    }

    /// Starts a process, and does not wait for it. `store` is a URL or a file.
    pub fn spawn(&mut self, program: &Path, store: &str) {
        let is_running = self.endpoint.process.lock().unwrap().is_some();
        assert!(!is_running, "{} runs already", self.name());
        let mut command = self.command(program);
        // Variables such as `PGHOST` would lead it to another server.
        command.current_dir(self.folder.path()).env_clear();
        command.args(["--store", store]).args(&self.arguments);
        command.arg(format!("--listen={}", self.endpoint.address));
        command.arg(format!("--inspect=127.0.0.1:{}", self.inspector));
        self.log_start = self.log().len();
        let process = Process::spawn(command, &self.folder, "KILL");
        *self.endpoint.process.lock().unwrap() = Some(process);
    }

    /// Waits until the spawned process serves. If it exits instead, returns its output.
    pub fn started(&self) -> Result<(), String> {
        wait_for(&format!("{} has started", self.name()), || {
            let status = self.endpoint.exit_status();
            let output = self.log().split_off(self.log_start);
            if let Some(status) = status {
                self.kill();
                assert_eq!(status.code(), Some(1), "no orderly refusal: {output}");
                Ok(Err(output))
            } else if output.contains("\nlistening on http://") {
                Ok(Ok(()))
            } else {
                Err(output)
            }
        })
    }

    /// Starts a process and waits until it serves. If it refuses to, returns its output.
    pub fn try_start(&mut self, program: &Path, store: &str) -> Result<(), String> {
        self.spawn(program, store);
        self.started()
    }

    /// Starts a process and waits until it serves.
    #[track_caller]
    pub fn start(&mut self, program: &Path, store: &str) {
        if let Err(output) = self.try_start(program, store) {
            panic!("{} has not started: {output}", self.name());
        }
    }

    /// Sends a signal by its name, such as `TERM`.
    pub fn signal(&self, signal: &str) {
        if let Some(process) = self.endpoint.process.lock().unwrap().as_mut() {
            process.signal(signal);
        }
    }

    pub fn freeze(&self) {
        self.signal("STOP");
    }

    pub fn thaw(&self) {
        self.signal("CONT");
    }

    /// Sends SIGKILL, and waits for the exit.
    pub fn kill(&self) {
        let process = self.endpoint.process.lock().unwrap().take();
        drop(process);
    }

    /// Sends SIGTERM, and waits for an exit with success.
    pub fn terminate(&self) {
        self.check_alive();
        let process = self.endpoint.process.lock().unwrap().take();
        let status = process.expect("the node does not run").end("TERM");
        assert!(status.success(), "{} has ended with {status}", self.name());
    }

    /// Returns false while the kernel has connections or bytes that the node has not taken.
    pub fn has_read_all_requests(&self) -> bool {
        !sockets::has_unread_input(self.command("ss".as_ref()), self.port())
    }

    /// Panics if the process has exited without being told to.
    pub fn check_alive(&self) {
        self.endpoint.check_alive();
    }

    /// Returns the output of all its processes.
    pub fn log(&self) -> String {
        self.folder.read("log")
    }

    /// Sends a request once.
    pub fn request(&self, request: &Request) -> Response {
        request.send_to(self.endpoint.address).response()
    }

    /// Repeats a request until it is answered.
    #[track_caller]
    pub fn answer(&self, request: &Request) -> Response {
        wait_for(&format!("{} answers {request:?}", self.name()), || {
            self.check_alive();
            let response = self.request(request);
            if response.is_answer() {
                Ok(response)
            } else {
                Err(format!("{response:?}"))
            }
        })
    }

    /// Returns the status of the inspector's `/readyz`.
    pub fn readyz(&self) -> Option<u16> {
        self.inspect("/readyz").status()
    }

    /// Returns the status of the inspector's `/healthz`.
    pub fn healthz(&self) -> Option<u16> {
        self.inspect("/healthz").status()
    }

    /// Returns the JSON of `/api/health`, with its status.
    pub fn health(&self) -> Response {
        self.inspect("/api/health")
    }

    /// Returns the number of shards that the node believes to own.
    pub fn shards(&self) -> u32 {
        total(&self.inspect("/metrics"), "zctor_durable_shards")
    }

    /// Returns the mean time of the node's commits so far.
    pub fn commit_time(&self) -> Duration {
        wait_for("a commit is counted", || {
            let metrics = self.inspect("/metrics");
            let seconds = total(&metrics, "zctor_durable_commit_seconds_total");
            let commits = total(&metrics, "zctor_durable_commits_total");
            let mean = Duration::from_secs_f64(seconds).checked_div(commits);
            mean.ok_or_else(|| format!("{metrics:?}"))
        })
    }

    fn inspect(&self, path: &str) -> Response {
        self.check_alive();
        let Some(pod) = &self.pod else {
            return Request::get(path).send(self.inspector).response();
        };
        let (mut curl, seconds) = (pod.command("curl"), patience().as_secs().to_string());
        curl.args(["--disable", "--include", "--max-time", &seconds]);
        curl.arg(format!("http://{}{path}", loopback(self.inspector)));
        let output = curl.output().unwrap().stdout;
        http::parse(&String::from_utf8_lossy(&output)).unwrap_or(Response::Interrupted)
    }
}

/// Kills the process. It fails the test if a process has panicked or has shown the password.
impl Drop for Node {
    fn drop(&mut self) {
        self.kill();
        let (name, log) = (self.name(), self.log());
        if thread::panicking() {
            let is_greeting = |line: &&str| line.starts_with("  curl ");
            let lines = Vec::from_iter(log.lines().filter(|line| !is_greeting(line)));
            let last = &lines[lines.len().saturating_sub(LAST_LINES)..];
            eprintln!("--- the log of {name}\n{}", last.join("\n"));
        } else {
            assert!(!log.contains("panicked"), "{name} has panicked: {log}");
            assert!(
                !log.contains(&*PASSWORD),
                "{name} shows the password: {log}"
            );
        }
    }
}

/// Returns the sum of a metric over all its labels.
fn total<T: FromStr<Err: Debug> + Sum>(metrics: &Response, name: &str) -> T {
    let lines = metrics.body().lines();
    let series = lines.filter(|line| line.split(['{', ' ']).next() == Some(name));
    let values = series.map(|line| line.rsplit(' ').next().unwrap().parse::<T>().unwrap());
    values.sum()
}

/// Waits until these nodes own all shards, and each has as many as the others.
#[track_caller]
pub fn wait_for_even_shards(nodes: &[Node]) {
    let share = SHARDS / u32::try_from(nodes.len()).unwrap();
    wait_for("the shards are spread evenly", || {
        let mut shards = Vec::new();
        let is_even = nodes.iter().map(Node::shards).all(|count| {
            shards.push(count);
            (share..=share + 1).contains(&count)
        });
        if is_even && shards.iter().sum::<u32>() == SHARDS {
            return Ok(());
        }
        // A scrape takes more processor time than many requests, so the first uneven node ends a round.
        thread::sleep(Duration::from_millis(100));
        Err(format!("{shards:?}"))
    });
}
