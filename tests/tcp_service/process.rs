//! No test measures a time. A stop that waited for a client would exceed the timeout of its supervisor, and the process
//! would then exit with a report and status 1.

use std::io::{BufRead, BufReader, ErrorKind, Read, Write};
use std::net::{Shutdown, SocketAddr, TcpStream};
use std::process::{Child, ChildStderr, Command, Stdio};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use std::{env, fs, thread};

use crate::support::{HANG, eventually};

/// A timeout for clients that no test reaches, in seconds.
const NEVER: u64 = 3600;

struct Service {
    process: Child,
    address: SocketAddr,
    stderr: BufReader<ChildStderr>,
    journal: Arc<Mutex<Vec<String>>>,
    journal_reader: Option<thread::JoinHandle<()>>,
}

impl Service {
    fn start(timeout: u64) -> Service {
        // The test is in `build/zctor/HASH/out` of the profile's folder.
        let test = env::current_exe().unwrap();
        let profile = test.ancestors().nth(5).unwrap();
        let program = profile.join("examples/tcp_service");
        let mut process = Command::new(program)
            .args(["127.0.0.1:0", &timeout.to_string()])
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .expect("the example is built");
        let stdout = BufReader::new(process.stdout.take().unwrap());
        let journal = Arc::new(Mutex::new(Vec::new()));
        let entries = Arc::clone(&journal);
        let journal_reader = Some(thread::spawn(move || {
            for entry in stdout.lines() {
                entries.lock().unwrap().push(entry.unwrap());
            }
        }));
        let mut stderr = BufReader::new(process.stderr.take().unwrap());
        let address = stderr
            .by_ref()
            .lines()
            .find_map(|line| line.unwrap().strip_prefix("listening on ")?.parse().ok());
        let address = address.expect("the service listens");
        Service {
            process,
            address,
            stderr,
            journal,
            journal_reader,
        }
    }

    fn connect(&self) -> Client {
        let socket = TcpStream::connect(self.address).unwrap();
        socket.set_read_timeout(Some(HANG)).unwrap();
        socket.set_write_timeout(Some(HANG)).unwrap();
        Client(BufReader::new(socket))
    }

    fn entries(&self) -> usize {
        self.journal.lock().unwrap().len()
    }

    fn sockets(&self) -> usize {
        let files = fs::read_dir(format!("/proc/{}/fd", self.process.id())).unwrap();
        let targets = files.filter_map(|file| fs::read_link(file.ok()?.path()).ok());
        targets
            .filter(|target| target.to_string_lossy().starts_with("socket:"))
            .count()
    }

    /// The acceptor can listen before `main` has installed the handler.
    fn await_signal_handler(&self) {
        const SIGTERM: u64 = 15;
        eventually("the service handles SIGTERM", || {
            let status = fs::read_to_string(format!("/proc/{}/status", self.process.id())).unwrap();
            let caught = status.lines().find_map(|line| line.strip_prefix("SigCgt:"));
            u64::from_str_radix(caught.unwrap().trim(), 16).unwrap() & (1 << (SIGTERM - 1)) != 0
        });
    }

    /// Sends SIGTERM, expects an exit without a loss or a crash, and returns the journal.
    fn terminate(mut self) -> Vec<String> {
        self.await_signal_handler();
        let kill = format!("kill -TERM {}", self.process.id());
        assert!(
            Command::new("sh")
                .args(["-c", &kill])
                .status()
                .unwrap()
                .success()
        );
        eventually("the service exits", || {
            self.process.try_wait().unwrap().is_some()
        });
        let mut reports = String::new();
        self.stderr.read_to_string(&mut reports).unwrap();
        assert!(self.process.wait().unwrap().success(), "{reports}");
        // Not all reports fail the test, because a busy machine causes reports of blocked threads.
        for word in ["dropped", "crash", "kill", "refus"] {
            assert!(!reports.contains(word), "{reports}");
        }
        self.journal_reader.take().unwrap().join().unwrap();
        std::mem::take(&mut self.journal.lock().unwrap())
    }
}

impl Drop for Service {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

struct Client(BufReader<TcpStream>);

impl Client {
    fn send(&self, bytes: impl AsRef<[u8]>) {
        self.0.get_ref().write_all(bytes.as_ref()).unwrap();
    }

    /// Returns the next reply, or `None` if the service has closed the connection.
    fn reply(&mut self) -> Option<String> {
        let mut line = String::new();
        if let Err(error) = self.0.read_line(&mut line) {
            assert_eq!(error.kind(), ErrorKind::ConnectionReset);
        }
        line.strip_suffix('\n').map(str::to_owned)
    }

    fn replies(&mut self) -> Vec<String> {
        std::iter::from_fn(|| self.reply()).collect()
    }

    /// Sends lines without reading, until a write fails or has waited for `patience`.
    fn flood(&self, patience: Duration) -> ErrorKind {
        let mut socket = self.0.get_ref();
        socket.set_write_timeout(Some(patience)).unwrap();
        let line = "x".repeat(8000) + "\n";
        loop {
            if let Err(error) = socket.write_all(line.as_bytes()) {
                return error.kind();
            }
        }
    }
}

#[test]
#[ignore = "needs the example"]
fn sigterm_under_load_keeps_answered_lines_and_reports_no_loss() {
    let service = Service::start(NEVER);
    let mut idle = service.connect();
    let (journal, replies) = thread::scope(|scope| {
        let clients = Vec::from_iter((0..8).map(|id| {
            let mut client = service.connect();
            client.send(format!("{id} 0\n"));
            let first = client.reply().unwrap();
            let mut socket = client.0.get_ref().try_clone().unwrap();
            scope.spawn(move || {
                (1_u64..).try_for_each(|n| socket.write_all(format!("{id} {n}\n").as_bytes()))
            });
            scope.spawn(move || {
                let replies = [vec![first], client.replies()].concat();
                let _ = client.0.get_ref().shutdown(Shutdown::Both);
                replies
            })
        }));
        let before = service.entries();
        eventually("the clients are busy", || service.entries() > before + 1000);
        let journal = service.terminate();
        let replies = clients.into_iter().map(|client| client.join().unwrap());
        (journal, Vec::from_iter(replies))
    });
    assert_eq!(idle.reply(), None);

    let mut entries_of = vec![Vec::new(); replies.len()];
    for (index, entry) in journal.iter().enumerate() {
        let id: usize = entry.split(' ').nth(1).unwrap().parse().unwrap();
        assert_eq!(
            *entry,
            format!("{} {id} {}", index + 1, entries_of[id].len())
        );
        entries_of[id].push(entry.clone());
    }
    for (entries, replies) in entries_of.iter().zip(&replies) {
        assert!(entries.starts_with(replies), "a line with a reply is lost");
    }
}

#[test]
#[ignore = "needs the example"]
fn client_that_never_reads_delays_neither_its_neighbour_nor_the_stop() {
    let service = Service::start(NEVER);
    let (deaf, mut neighbour) = (service.connect(), service.connect());
    assert_eq!(
        deaf.flood(Duration::from_millis(300)),
        ErrorKind::WouldBlock
    );
    for n in 0..100 {
        neighbour.send(format!("tea {n}\n"));
        assert!(neighbour.reply().unwrap().ends_with(&format!(" tea {n}")));
    }
    service.terminate();
    assert_eq!(neighbour.reply(), None);
}

#[test]
#[ignore = "needs the example"]
fn silent_client_and_client_that_never_reads_are_disconnected() {
    let service = Service::start(1);
    let mut silent = service.connect();
    let error = service.connect().flood(HANG);
    assert!(
        matches!(error, ErrorKind::ConnectionReset | ErrorKind::BrokenPipe),
        "{error}"
    );
    assert_eq!(silent.reply(), None);
    service.terminate();
}

#[test]
#[ignore = "needs the example"]
fn client_that_vanishes_loses_no_accepted_line_and_leaves_no_socket() {
    let service = Service::start(NEVER);
    service.await_signal_handler();
    let mut neighbour = service.connect();
    neighbour.send("tea\n");
    assert_eq!(neighbour.reply().unwrap(), "1 tea");
    let sockets = service.sockets();
    // More clients than the supervisor has restarts. Their lines arrive in one segment, so one read gets them all.
    for round in 1..=10 {
        service.connect().send("jam\n".repeat(12) + "half a li");
        eventually("the journal has the lines", || {
            service.entries() == 1 + 12 * round
        });
    }
    eventually("the sockets are closed", || service.sockets() == sockets);
    neighbour.send("tea\n");
    assert_eq!(neighbour.reply().unwrap(), "122 tea");
    service.terminate();
}

#[test]
#[ignore = "needs the example"]
fn client_that_closes_its_half_gets_all_replies() {
    let service = Service::start(NEVER);
    let mut client = service.connect();
    client.send("tea\n".repeat(100));
    client.0.get_ref().shutdown(Shutdown::Write).unwrap();
    let replies = client.replies();
    assert_eq!(replies.len(), 100);
    assert_eq!(service.terminate(), replies);
}

#[test]
#[ignore = "needs the example"]
fn long_or_invalid_line_closes_the_connection() {
    let service = Service::start(NEVER);
    for bad in [&[b'x'; 8192][..], b"\xff"] {
        let mut client = service.connect();
        client.send([b"tea\n", bad, b"\njam\n"].concat());
        client.replies();
    }
    assert_eq!(service.terminate(), ["1 tea", "2 tea"]);
}
