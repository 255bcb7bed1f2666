//! A long way to PostgreSQL, on which several requests can travel, and their messages are counted.

use std::collections::VecDeque;
use std::io::{self, Read};
use std::net::TcpStream;
use std::sync::{Mutex, mpsc};
use std::thread;
use std::time::Instant;

use super::cuts::{Flow, Relay};
use super::{Shared, contains};

/// The messages of all connections of a proxy.
#[derive(Clone, Copy, Debug, Default)]
pub struct Counts {
    /// Execute and Query.
    pub statements: usize,
    pub parses: usize,
    /// Bind for a statement that has a name.
    pub named: usize,
    /// The statements that were sent while an earlier one on their connection had no answer.
    pub followers: usize,
    pub errors: usize,
    /// The errors of statements that had followers.
    pub followed_errors: usize,
}

/// The protocol's state on one connection.
struct Session {
    requests: Vec<u8>,
    answers: Vec<u8>,
    has_executed: bool,
    /// For each request that waits for ReadyForQuery, whether it has a statement without an answer.
    open: VecDeque<bool>,
}

impl Session {
    fn new() -> Session {
        Session {
            // The first message has no tag, so it gets this one.
            requests: vec![0],
            answers: Vec::new(),
            has_executed: false,
            open: VecDeque::new(),
        }
    }

    fn request(&mut self, bytes: &[u8], counts: &mut Counts) {
        self.requests.extend(bytes);
        while let Some((tag, body)) = take_message(&mut self.requests) {
            match tag {
                b'P' => counts.parses += 1,
                b'B' => counts.named += usize::from(!body.starts_with(&[0, 0])),
                b'E' | b'Q' => {
                    self.has_executed = true;
                    counts.statements += 1;
                    counts.followers += usize::from(self.open.contains(&true));
                }
                _ => {}
            }
            if matches!(tag, b'S' | b'Q') {
                self.open.push_back(std::mem::take(&mut self.has_executed));
            }
        }
    }

    fn answer(&mut self, bytes: &[u8], counts: &mut Counts) {
        self.answers.extend(bytes);
        while let Some((tag, _)) = take_message(&mut self.answers) {
            if tag == b'Z' {
                self.open.pop_front();
            } else if tag == b'E' {
                counts.errors += 1;
                counts.followed_errors += usize::from(self.open.len() > 1);
                // The error is the answer, and a client need not wait for the ReadyForQuery behind it.
                if let Some(is_unanswered) = self.open.front_mut() {
                    *is_unanswered = false;
                }
            }
        }
    }
}

fn take_message(bytes: &mut Vec<u8>) -> Option<(u8, Vec<u8>)> {
    let [tag, length @ ..] = *bytes.first_chunk::<5>()?;
    let end = 1 + u32::from_be_bytes(length) as usize;
    (bytes.len() >= end).then(|| (tag, bytes.drain(..end).skip(5).collect()))
}

impl Shared {
    pub(super) fn serve_wire(&self, number: u64, mut client: &TcpStream, server: &TcpStream) {
        let (relay, session) = (&Relay::new(client, server), &Mutex::new(Session::new()));
        let (sender, line) = mpsc::channel();
        thread::scope(|scope| {
            scope.spawn(move || {
                let mut buffer = vec![0; 1 << 16];
                while let Ok(length @ 1..) = client.read(&mut buffer) {
                    let (bytes, mut state) = (&buffer[..length], self.lock());
                    session.lock().unwrap().request(bytes, &mut state.counts);
                    let _ = sender.send((Instant::now() + state.latency, bytes.to_vec()));
                }
            });
            scope.spawn(move || {
                if !matches!(self.deliver(number, &line, relay), Ok(Flow::Stop)) {
                    self.close(number);
                }
            });
            self.forward(number, server, client, |bytes| {
                let mut state = self.lock();
                session.lock().unwrap().answer(bytes, &mut state.counts);
                drop(state);
                relay.answer(bytes)
            });
        });
    }

    /// Gives each request to the server when it is due.
    fn deliver(
        &self,
        number: u64,
        line: &mpsc::Receiver<(Instant, Vec<u8>)>,
        relay: &Relay<'_>,
    ) -> io::Result<Flow> {
        let mut behind = VecDeque::new();
        while let Some((due, mut bytes)) = behind.pop_front().or_else(|| line.recv().ok()) {
            thread::sleep(due.saturating_duration_since(Instant::now()));
            self.pass(number)?;
            behind.extend(line.try_iter());
            let cut = self.lock().next_cut.take_if(|(_, marker)| {
                contains(&bytes, marker) && behind.iter().any(|(_, it)| contains(it, marker))
            });
            if cut.is_some() {
                bytes.extend(behind.drain(..).flat_map(|(_, bytes)| bytes));
            }
            match relay.request(&bytes, || cut.map(|(cut, _)| cut))? {
                Flow::Continue => {}
                flow => return Ok(flow),
            }
        }
        Ok(Flow::Close)
    }
}
