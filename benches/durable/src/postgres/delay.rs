//! [`Delay`]: a proxy that makes a server on loopback seem far away, and counts the round trips to it.

use std::io::{Read, Write};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, mpsc};
use std::thread;
use std::time::{Duration, Instant};

/// A sleep of a thread lasts about so much longer than it should.
const OVERSLEEP: Duration = Duration::from_micros(50);

/// The start of the message ReadyForQuery.
const READY: &[u8] = b"Z\0\0\0\x05";

#[derive(Default)]
pub struct Delay {
    port: u16,
    target: u16,
    one_way_micros: AtomicU64,
    round_trips: AtomicU64,
}

impl Delay {
    /// Its threads run until the process ends.
    pub fn to(target: u16) -> Arc<Delay> {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let delay = Arc::new(Delay {
            port: listener.local_addr().unwrap().port(),
            target,
            ..Delay::default()
        });
        let shared = Arc::clone(&delay);
        thread::spawn(move || {
            for client in listener.incoming().flatten() {
                let server = TcpStream::connect(("127.0.0.1", target)).unwrap();
                shared.relay(&client, &server, true);
                shared.relay(&server, &client, false);
            }
        });
        delay
    }

    /// Returns the URL that leads to the same database through this proxy.
    pub fn url(&self, direct: &str) -> String {
        direct.replace(&format!(":{}/", self.target), &format!(":{}/", self.port))
    }

    pub fn set(&self, round_trip: Duration) {
        let one_way = (round_trip / 2).saturating_sub(OVERSLEEP);
        self.one_way_micros
            .store(one_way.as_micros() as u64, Relaxed);
    }

    /// Returns how often the server has ended an answer. That is once for each statement, even if they overlap.
    pub fn round_trips(&self) -> u64 {
        self.round_trips.load(Relaxed)
    }

    fn relay(self: &Arc<Self>, from: &TcpStream, to: &TcpStream, is_request: bool) {
        let (mut from, mut to) = (from.try_clone().unwrap(), to.try_clone().unwrap());
        to.set_nodelay(true).unwrap();
        let delay = Arc::clone(self);
        let (sender, chunks) = mpsc::channel();
        thread::spawn(move || {
            let mut buffer = vec![0; 1 << 16];
            while let Ok(length @ 1..) = from.read(&mut buffer) {
                if !is_request {
                    let ends = buffer[..length]
                        .windows(READY.len())
                        .filter(|it| *it == READY);
                    delay.round_trips.fetch_add(ends.count() as u64, Relaxed);
                }
                let one_way = Duration::from_micros(delay.one_way_micros.load(Relaxed));
                let _ = sender.send((Instant::now() + one_way, buffer[..length].to_vec()));
            }
        });
        thread::spawn(move || {
            for (due, bytes) in chunks {
                thread::sleep(due.saturating_duration_since(Instant::now()));
                let _ = to.write_all(&bytes);
            }
            let _ = to.shutdown(Shutdown::Both);
        });
    }
}
