//! The calls that a tokio program makes: its tasks ask actors, directly or from an axum handler.

use std::future::Future;
use std::net::SocketAddr;
use std::pin::Pin;
use std::time::Duration;

use axum::Router;
use axum::routing::get;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::runtime::Runtime;
use tokio::task::JoinSet;

use crate::work::{Call, Trial, figure, share};

pub const TIMEOUT: Duration = Duration::from_secs(5);
pub const CAPACITY: usize = 1024;
/// The failures in a row that open a breaker.
pub const FAILURES: u32 = 5;
pub const PER_SECOND: u32 = 10_000_000;

/// The handle of an actor, in any library, whose state is a [`Service`].
pub trait Callee: Clone + Send + Sync + 'static {
    /// Asks the actor, and returns the result of [`Service::serve`].
    fn call(&self) -> impl Future<Output = u64> + Send;
}

/// The state of an actor: a counter, and for [`Call::Socket`] a connection to an echo server.
#[derive(Default)]
pub struct Service {
    calls: u64,
    echo: Option<TcpStream>,
}

impl Service {
    /// Returns the number of calls so far.
    pub async fn serve(&mut self) -> u64 {
        if let Some(echo) = &mut self.echo {
            echo.write_u8(1).await.expect("the server reads");
            assert_eq!(echo.read_u8().await.expect("the server answers"), 1);
        }
        self.calls += 1;
        self.calls
    }
}

/// One task's way to its actor.
enum Caller<C> {
    Direct(C),
    /// A connection to an axum server whose handler asks the actor.
    Http(TcpStream),
}

impl<C: Callee> Caller<C> {
    async fn call(&mut self) {
        match self {
            Caller::Direct(callee) => assert!(callee.call().await > 0),
            Caller::Http(server) => {
                let request = b"GET / HTTP/1.1\r\nhost: bench\r\n\r\n";
                server.write_all(request).await.expect("the server reads");
                let mut response = [0; 512];
                let length = server.read(&mut response).await.expect("it answers");
                assert!(response[..length].ends_with(b"\r\n\r\nok"));
            }
        }
    }
}

/// Measures `tasks` tasks that each call an actor of their own, one call after another.
pub fn measure<C: Callee>(
    runtime: &Runtime,
    trial: &Trial,
    (call, tasks): (Call, u64),
    spawn: impl AsyncFn(Service) -> C,
) -> f64 {
    let callers = runtime.block_on(async {
        let mut callers = Vec::new();
        for _ in 0..tasks {
            let echo = match call {
                Call::Socket => Some(connect(echo_server().await).await),
                Call::Ask | Call::Http => None,
            };
            let callee = spawn(Service { calls: 0, echo }).await;
            callers.push(match call {
                Call::Http => Caller::Http(connect(http_server(callee).await).await),
                Call::Ask | Call::Socket => Caller::Direct(callee),
            });
        }
        callers
    });
    run(runtime, trial, callers)
}

/// Measures `tasks` tasks that share one actor.
pub fn measure_shared(runtime: &Runtime, trial: &Trial, tasks: u64, callee: impl Callee) -> f64 {
    run(
        runtime,
        trial,
        (0..tasks).map(|_| Caller::Direct(callee.clone())).collect(),
    )
}

pub type Job = Pin<Box<dyn Future<Output = ()> + Send>>;

/// Measures `actors` actors that share one actor. `start` has a new actor await a job in a handler.
pub fn measure_from_actors<A>(
    trial: &Trial,
    actors: u64,
    callee: impl Callee,
    start: impl Fn(Job) -> A,
) -> f64 {
    figure(trial, |times| {
        let (done, finished) = std::sync::mpsc::channel();
        let start = |index| {
            let (callee, done) = (callee.clone(), done.clone());
            start(Box::pin(async move {
                for _ in 0..share(times, actors, index) {
                    assert!(callee.call().await > 0);
                }
                done.send(()).expect("the measurement waits");
            }))
        };
        let callers = Vec::from_iter((0..actors).map(start));
        (0..actors).for_each(|_| finished.recv().expect("all asks are answered"));
        callers
    })
}

fn run<C: Callee>(runtime: &Runtime, trial: &Trial, mut callers: Vec<Caller<C>>) -> f64 {
    let tasks = callers.len() as u64;
    figure(trial, |times| {
        let mut running = JoinSet::new();
        for (index, mut caller) in (0..).zip(callers.drain(..)) {
            let calls = async move {
                for _ in 0..share(times, tasks, index) {
                    caller.call().await;
                }
                caller
            };
            running.spawn_on(calls, runtime.handle());
        }
        callers = runtime.block_on(running.join_all());
    })
}

async fn listen() -> (TcpListener, SocketAddr) {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
    let address = listener.local_addr().expect("it listens");
    (listener, address)
}

async fn connect(address: SocketAddr) -> TcpStream {
    let stream = TcpStream::connect(address).await.expect("it listens");
    stream.set_nodelay(true).expect("a TCP socket");
    stream
}

async fn echo_server() -> SocketAddr {
    let (listener, address) = listen().await;
    tokio::spawn(async move {
        let (mut stream, _) = listener.accept().await.expect("the actor connects");
        stream.set_nodelay(true).expect("a TCP socket");
        while let Ok(byte) = stream.read_u8().await {
            stream.write_u8(byte).await.expect("the actor reads");
        }
    });
    address
}

async fn http_server(callee: impl Callee) -> SocketAddr {
    let (listener, address) = listen().await;
    let handler = async move || {
        assert!(callee.call().await > 0);
        "ok"
    };
    tokio::spawn(axum::serve(listener, Router::new().route("/", get(handler))).into_future());
    address
}
