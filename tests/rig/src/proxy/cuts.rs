//! Cuts a connection to PostgreSQL in the middle of a request.

use std::io::{self, Write};
use std::net::{Shutdown, TcpStream};
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::{Mutex, OnceLock};
use std::thread;
use std::time::Duration;

/// The message ReadyForQuery, without its last byte, which is the state of the transaction.
const READY: &[u8] = b"Z\0\0\0\x05";

/// The moment of a cut. The client never gets the answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Cut {
    /// Before the server gets the request.
    Before,
    /// After half of the request.
    Halfway,
    /// After the server has answered.
    After,
    /// The request reaches the server half a second after the client has lost its connection.
    Late,
    /// The answer is lost, and the connection stays open.
    Silent,
    /// The last byte of the request never arrives, and the connection stays open.
    Frozen,
}

/// The next step of one direction of a link.
pub(super) enum Flow {
    Continue,
    /// This direction ends, and the other continues.
    Stop,
    Close,
}

/// Delivers the bytes of one link, until it is cut.
pub(super) struct Relay<'a> {
    client: &'a TcpStream,
    server: &'a TcpStream,
    cut: OnceLock<Cut>,
    has_sent_late: AtomicBool,
    lost_answer: Mutex<Vec<u8>>,
}

impl<'a> Relay<'a> {
    pub(super) fn new(client: &'a TcpStream, server: &'a TcpStream) -> Self {
        Relay {
            client,
            server,
            cut: OnceLock::new(),
            has_sent_late: AtomicBool::new(false),
            lost_answer: Mutex::default(),
        }
    }

    pub(super) fn request(
        &self,
        bytes: &[u8],
        take_cut: impl FnOnce() -> Option<Cut>,
    ) -> io::Result<Flow> {
        let mut server = self.server;
        if self.cut.get().is_some() {
            return Ok(Flow::Continue);
        }
        match take_cut().map(|cut| *self.cut.get_or_init(|| cut)) {
            Some(Cut::Before) => Ok(Flow::Close),
            Some(Cut::Halfway) => {
                (server.write_all(&bytes[..bytes.len() / 2])).map(|()| Flow::Close)
            }
            Some(Cut::Frozen) => {
                (server.write_all(&bytes[..bytes.len() - 1])).map(|()| Flow::Continue)
            }
            Some(Cut::Late) => {
                // By the end of the pause, the client has probably repeated the request, and made
                // later ones.
                self.client.shutdown(Shutdown::Both)?;
                thread::sleep(Duration::from_millis(500));
                self.has_sent_late.store(true, SeqCst);
                server.write_all(bytes).map(|()| Flow::Stop)
            }
            Some(Cut::After | Cut::Silent) | None => {
                server.write_all(bytes).map(|()| Flow::Continue)
            }
        }
    }

    pub(super) fn answer(&self, bytes: &[u8]) -> io::Result<Flow> {
        let mut client = self.client;
        let Some(cut) = self.cut.get() else {
            return client.write_all(bytes).map(|()| Flow::Continue);
        };
        let mut answer = self.lost_answer.lock().unwrap();
        answer.extend(bytes);
        Ok(match cut {
            _ if !answer[..answer.len() - 1].ends_with(READY) => Flow::Continue,
            // The answer to an earlier request must not close the link before the late one arrives.
            Cut::Late if !self.has_sent_late.load(SeqCst) => Flow::Continue,
            Cut::Silent => Flow::Stop,
            _ => Flow::Close,
        })
    }
}
