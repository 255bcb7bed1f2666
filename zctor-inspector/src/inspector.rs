//! The thread of an inspector, from its start to its end.

use std::io;
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr, TcpListener};
use std::rc::Rc;
use std::sync::{Arc, Mutex, PoisonError, Weak, mpsc};
use std::thread::{self, JoinHandle};
use std::time::Duration;

use tokio::sync::Notify;
use tokio::sync::mpsc::{Receiver, channel};
use tokio::task::LocalSet;
use tokio::time::{Instant, timeout, timeout_at};
use zctor::System;

use crate::error::ServeError;
use crate::http::{self, Server};
use crate::nodes::{Membership, Nodes, READS, Read, Reader};
use crate::settings::Settings;

/// The time for which clients can still learn that the system has ended.
const LINGER: Duration = Duration::from_secs(3);
/// The longest time until the end of the system is noticed.
const POLL: Duration = Duration::from_millis(250);

/// The inspectors of this process. Each entry lives as long as its thread.
static RUNNING: Mutex<Vec<Weak<Running>>> = Mutex::new(Vec::new());

struct Running {
    system: System,
    address: SocketAddr,
    stop: Notify,
    cluster: Membership,
}

/// A running inspector: see [`serve`](crate::serve).
///
/// Dropping it does not stop the inspector. It stops with [`stop`](Inspector::stop), or three
/// seconds after its system has ended.
#[derive(Debug)]
pub struct Inspector {
    address: SocketAddr,
    running: Weak<Running>,
    reader: Reader,
    thread: JoinHandle<()>,
}

impl Inspector {
    /// Returns when the first frame is taken, so that no later event is missed.
    pub(crate) fn start(
        system: &System,
        settings: Settings,
        addresses: &[SocketAddr],
    ) -> Result<Inspector, ServeError> {
        let mut all = RUNNING.lock().unwrap_or_else(PoisonError::into_inner);
        all.retain(|entry| entry.strong_count() > 0);
        let mut others = all.iter().filter_map(Weak::upgrade);
        if let Some(other) = others.find(|other| other.system.is_same(system)) {
            return Err(ServeError::AlreadyInspected(other.address));
        }
        let (listener, address) = bind(addresses)?;
        let entry = Arc::new(Running {
            system: system.unowned(),
            address,
            stop: Notify::new(),
            cluster: Membership::default(),
        });
        let running = Arc::downgrade(&entry);
        all.push(Weak::clone(&running));
        drop(all);

        let (reader, reads) = channel(READS);
        let (report, started) = mpsc::channel();
        let body = move || {
            if let Err(error) = run(&entry, settings, listener, reads, || {
                drop(report.send(Ok(())))
            }) {
                let _ = report.send(Err(error));
            }
        };
        let thread = thread::Builder::new().name("zctor-inspector".to_owned());
        let thread = thread.spawn(body).map_err(ServeError::Thread)?;
        started
            .recv()
            .map_err(io::Error::other)
            .flatten()
            .map_err(ServeError::Thread)?;
        Ok(Inspector {
            address,
            running,
            reader: Reader(reader),
            thread,
        })
    }

    /// Returns the address at which it listens.
    #[must_use]
    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// Returns the address of the page, such as `http://127.0.0.1:7070/`. It has no token, so it
    /// can be logged; a browser takes one behind it as `#token=…`.
    #[must_use]
    pub fn url(&self) -> String {
        let mut address = self.address;
        if address.ip().is_unspecified() {
            address.set_ip(match address {
                SocketAddr::V4(_) => Ipv4Addr::LOCALHOST.into(),
                SocketAddr::V6(_) => Ipv6Addr::LOCALHOST.into(),
            });
        }
        format!("http://{address}/")
    }

    /// Returns true until the inspector has stopped and closed its port.
    #[must_use]
    pub fn is_running(&self) -> bool {
        !self.thread.is_finished()
    }

    /// Returns the access for other nodes.
    #[doc(hidden)]
    #[must_use]
    pub fn reader(&self) -> Reader {
        self.reader.clone()
    }

    /// Shows other nodes. `nodes` is dropped when the inspector stops.
    #[doc(hidden)]
    pub fn show_nodes(&self, nodes: impl Nodes + 'static) {
        if let Some(running) = self.running.upgrade() {
            running.cluster.replace(Arc::new(nodes));
        }
    }

    /// Closes the port and all connections, and waits for the thread. Actors that were paused
    /// through this inspector resume.
    pub fn stop(self) {
        if let Some(running) = self.running.upgrade() {
            running.stop.notify_one();
        }
        // The panic hook has reported a panic of the thread.
        let _ = self.thread.join();
    }
}

fn run(
    running: &Running,
    settings: Settings,
    listener: TcpListener,
    reads: Receiver<Read>,
    started: impl FnOnce(),
) -> io::Result<()> {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .max_blocking_threads(1)
        .thread_name("zctor-symbols")
        .build()?;
    let tasks = LocalSet::new();
    tasks.block_on(&runtime, async {
        let listener = tokio::net::TcpListener::from_std(listener)?;
        let server = Rc::new(Server::new(
            running.system.unowned(),
            settings,
            running.cluster.clone(),
        ));
        tasks.spawn_local(http::accept(listener, Rc::clone(&server)));
        tasks.spawn_local(http::answer_nodes(reads, Rc::clone(&server)));
        started();
        take_frames(&server, running).await;
        Ok(())
    })
}

async fn take_frames(server: &Server, running: &Running) {
    let interval = server.settings.interval;
    let mut due = Instant::now() + interval;
    while timeout_at(due.min(Instant::now() + POLL), running.stop.notified())
        .await
        .is_err()
    {
        let (begun, ended) = (Instant::now(), running.system.has_ended());
        if ended {
            server.take_frame(true);
            let _ = timeout(LINGER, running.stop.notified()).await;
            return;
        }
        if begun >= due {
            server.take_frame(false);
            // With very many actors frames come less often, and take a fifth of a core at most.
            due = begun + interval.max(begun.elapsed() * 5);
        }
    }
}

/// Binds the first address that the machine has. A port in use is an error at once: a browser
/// might reach the other program under the same name.
fn bind(addresses: &[SocketAddr]) -> Result<(TcpListener, SocketAddr), ServeError> {
    let mut failure = ServeError::InvalidAddress(io::Error::other("the host has no address"));
    for &address in addresses {
        let bound = TcpListener::bind(address).and_then(|listener| {
            listener.set_nonblocking(true)?;
            listener.local_addr().map(|address| (listener, address))
        });
        match bound {
            Ok(bound) => return Ok(bound),
            Err(error) if error.kind() == io::ErrorKind::AddrInUse => {
                return Err(ServeError::AddressInUse(address));
            }
            Err(error) => failure = ServeError::Bind(address, error),
        }
    }
    Err(failure)
}
