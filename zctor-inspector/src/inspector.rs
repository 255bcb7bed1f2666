//! The thread of an inspector, from its start to its end.

use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, TcpListener};
use std::rc::Rc;
use std::sync::{Arc, Mutex, PoisonError, Weak, mpsc};
use std::thread::{self, JoinHandle};
use std::time::Duration;

use tokio::sync::Notify;
use tokio::sync::mpsc::{Receiver, UnboundedReceiver, channel};
use tokio::task::LocalSet;
use tokio::time::{Instant, timeout, timeout_at};
use zctor::System;

use crate::error::ServeError;
use crate::health::Health;
use crate::http::{self, Call, InspectorService, Server};
use crate::nodes::{Membership, Nodes, READS, Read, Reader};
use crate::settings::Settings;
use crate::verdict::Verdict;

/// The time for which clients can still learn that the system has ended.
const LINGER: Duration = Duration::from_secs(3);
/// The longest time until the end of the system is noticed.
const POLL: Duration = Duration::from_millis(250);
/// The address of an inspector that does not listen.
const NO_ADDRESS: SocketAddr = SocketAddr::new(IpAddr::V4(Ipv4Addr::UNSPECIFIED), 0);

/// The inspectors of this process. Each entry lives as long as its thread.
static RUNNING: Mutex<Vec<Weak<Running>>> = Mutex::new(Vec::new());

struct Running {
    system: System,
    address: SocketAddr,
    stop: Notify,
    cluster: Membership,
    verdict: Arc<Verdict>,
}

/// The ways by which requests reach the thread.
struct Entrances {
    listener: Option<TcpListener>,
    calls: UnboundedReceiver<Call>,
    reads: Receiver<Read>,
}

/// A running inspector: see [`serve`](crate::serve) and [`Builder::start`](crate::Builder::start).
///
/// Dropping this value does not stop the inspector. The inspector stops when you call
/// [`stop`](Inspector::stop), or three seconds after its system has ended.
#[derive(Debug)]
pub struct Inspector {
    address: SocketAddr,
    running: Weak<Running>,
    reader: Reader,
    service: InspectorService,
    thread: JoinHandle<()>,
}

impl Inspector {
    /// Returns when the first frame is taken, so that no later event is missed.
    pub(crate) fn start(
        system: &System,
        settings: Settings,
        addresses: Option<&[SocketAddr]>,
    ) -> Result<Inspector, ServeError> {
        let mut all = RUNNING.lock().unwrap_or_else(PoisonError::into_inner);
        all.retain(|entry| entry.strong_count() > 0);
        let mut others = all.iter().filter_map(Weak::upgrade);
        if let Some(other) = others.find(|other| other.system.is_same(system)) {
            return Err(ServeError::AlreadyInspected(other.address));
        }
        let (listener, address) = addresses.map(bind).transpose()?.unzip();
        let address = address.unwrap_or(NO_ADDRESS);
        let verdict = Verdict::new(system);
        let entry = Arc::new(Running {
            system: system.unowned(),
            address,
            stop: Notify::new(),
            cluster: Membership::default(),
            verdict: Arc::clone(&verdict),
        });
        let running = Arc::downgrade(&entry);
        all.push(Weak::clone(&running));
        drop(all);

        let (reader, reads) = channel(READS);
        let (service, calls) = InspectorService::new(settings.clone(), verdict);
        let entrances = Entrances {
            listener,
            calls,
            reads,
        };
        let (report, started) = mpsc::channel();
        let body = move || {
            if let Err(error) = run(&entry, settings, entrances, || drop(report.send(Ok(())))) {
                let _ = report.send(Err(error));
            }
        };
        let thread = thread::Builder::new().name("zctor-inspector".to_owned());
        let thread = thread.spawn(body).map_err(ServeError::Thread)?;
        started
            .recv()
            .map_err(io::Error::other)
            .and_then(|result| result)
            .map_err(ServeError::Thread)?;
        Ok(Inspector {
            address,
            running,
            reader: Reader(reader),
            service,
            thread,
        })
    }

    /// Returns the result of the checks in the newest frame, which is normally less than a second
    /// old. The call does not wait for the inspector's thread, so an async handler can make it.
    ///
    /// ```
    /// use zctor_inspector::{Inspector, Severity};
    ///
    /// # fn main() -> zctor::Result<()> {
    /// # let system = zctor::System::new()?;
    /// let inspector = Inspector::builder().start(&system)?;
    /// let health = inspector.health();
    /// if health.severity == Severity::Critical {
    ///     eprintln!("{}", health.text);
    /// }
    /// # system.shutdown().wait() }
    /// ```
    ///
    /// To call this from several places, give each a [`service`](Inspector::service), which can be
    /// cloned and has the same method.
    #[must_use]
    pub fn health(&self) -> Health {
        self.service.health()
    }

    /// Returns a tower service that answers the same paths as the inspector's own port. See
    /// [`InspectorService`] for how to mount it.
    #[must_use]
    pub fn service(&self) -> InspectorService {
        self.service.clone()
    }

    /// Returns the address at which the inspector listens, or `0.0.0.0:0` if it was
    /// [started without a port](crate::Builder::start).
    #[must_use]
    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// Returns the URL of the page, such as `http://127.0.0.1:7070/`, or an empty string if the
    /// inspector has no port. The URL does not contain the token, so you can log it. In a browser,
    /// append the token as `#token=…`.
    #[must_use]
    pub fn url(&self) -> String {
        if self.address == NO_ADDRESS {
            return String::new();
        }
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

    /// Returns read-only access to this inspector, for the requests of [other nodes](crate::nodes).
    #[must_use]
    pub fn reader(&self) -> Reader {
        self.reader.clone()
    }

    /// Shows the [other nodes](crate::nodes) of a cluster in this inspector, in place of the nodes
    /// of an earlier call. `nodes` is dropped when the inspector stops.
    pub fn show_nodes(&self, nodes: impl Nodes + 'static) {
        if let Some(running) = self.running.upgrade() {
            running.cluster.replace(Arc::new(nodes));
        }
    }

    /// Closes the port and all connections, and waits for the thread. Actors that were paused
    /// through this inspector resume. From then on its [services](Inspector::service) refuse
    /// requests, except for `/api/health`, which is critical, and the probes.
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
    entrances: Entrances,
    started: impl FnOnce(),
) -> io::Result<()> {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .max_blocking_threads(1)
        .thread_name("zctor-symbols")
        .build()?;
    let tasks = LocalSet::new();
    tasks.block_on(&runtime, async {
        let listener = entrances.listener.map(tokio::net::TcpListener::from_std);
        let listener = listener.transpose()?;
        let server = Rc::new(Server::new(
            running.system.unowned(),
            settings,
            running.cluster.clone(),
            Arc::clone(&running.verdict),
        ));
        if let Some(listener) = listener {
            tasks.spawn_local(http::accept(listener, Rc::clone(&server)));
        }
        tasks.spawn_local(http::answer_calls(entrances.calls, Rc::clone(&server)));
        tasks.spawn_local(http::answer_nodes(entrances.reads, Rc::clone(&server)));
        started();
        take_frames(&server, running).await;
        Ok(())
    })
}

async fn take_frames(server: &Server, running: &Running) {
    let mut due = Instant::now() + server.settings.interval;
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
            due = begun + server.take_frame(false);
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
