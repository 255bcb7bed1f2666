//! A TCP service to copy: it numbers the lines of its clients, prints them, and sends them back.
//!
//! ```sh
//! cargo run --example tcp_service --features signals
//! nc 127.0.0.1 4000
//! ```
//!
//! The optional arguments are the address, and the timeout for a client in seconds.
//! `docs/actors/tcp-service.md` has this program too, and explains it.

use std::io::{self, Write};
use std::time::Duration;

use futures_util::{Stream, stream};
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::sleep;
use zctor::prelude::*;
use zctor::supervising::{StopSignal, Task};

const MAX_LINE: u64 = 8 * 1024;

// The shared actor. It has a dedicated thread, because a write to stdout can block.

#[actor(thread = dedicated)]
enum Journal {
    /// Prints the line with its number, and returns that entry.
    #[reply(String)]
    Append { line: String },
}

struct JournalState {
    count: u64,
}

#[handlers]
impl JournalActor for JournalState {
    fn append(&mut self, line: String) -> io::Result<String> {
        self.count += 1;
        let entry = format!("{} {line}", self.count);
        io::stdout().write_all(entry.as_bytes())?;
        Ok(entry)
    }
}

// An actor for each connection.

#[actor]
enum Connection {
    #[internal]
    Received { line: String },
    #[internal]
    Close,
}

struct ConnectionState {
    journal: JournalHandle,
    /// `None` after a failed write, which may have sent half a line.
    writer: Option<OwnedWriteHalf>,
    timeout: Duration,
    stop: StopSignal,
}

#[handlers]
impl ConnectionActor for ConnectionState {
    async fn received(&mut self, line: String, ctx: &mut Context<Connection>) -> zctor::Result<()> {
        let entry = self.journal.append(line).await?;
        if self.write(&entry).await {
            ctx.timer("silence").after(self.timeout, Connection::Close);
        } else {
            // The end of the input closes the connection, or else the timer, which is not set again.
            self.writer = None;
        }
        Ok(())
    }

    fn close(&mut self, ctx: &mut Context<Connection>) {
        // Unlike `ctx.stop()`, this still handles the lines that were read ahead.
        ctx.handle().stop();
    }
}

impl ConnectionState {
    /// Returns false if the client has gone, or does not read.
    async fn write(&mut self, entry: &str) -> bool {
        let Some(writer) = &mut self.writer else {
            return false;
        };
        let stopping = async {
            self.stop.clone().await;
            sleep(Duration::from_millis(50)).await;
        };
        tokio::select! {
            biased;
            written = writer.write_all(entry.as_bytes()) => written.is_ok(),
            () = sleep(self.timeout) => false,
            () = stopping => false,
        }
    }
}

/// Yields whole lines. Ends at the end of the input, at an error, or at a line that is too long.
fn lines(reader: OwnedReadHalf) -> impl Stream<Item = String> {
    stream::unfold(BufReader::new(reader), |mut reader| async move {
        let mut line = String::new();
        let mut limited = (&mut reader).take(MAX_LINE);
        limited.read_line(&mut line).await.ok()?;
        line.ends_with('\n').then_some((line, reader))
    })
}

// The tree. It stops from the bottom: the acceptor, then all connections, then the journal.

#[supervisor]
enum App {
    #[child]
    Journal(Journal),
    #[child(dynamic)]
    Connection(Connection, TcpStream, StopSignal),
    #[child]
    Acceptor(Task),
}

struct AppState {
    address: String,
    timeout: Duration,
}

impl AppChildren for AppState {
    fn journal(&mut self, _: &AppHandle) -> Child<Journal> {
        Journal::child(JournalState { count: 0 })
    }

    fn connection(
        &mut self,
        app: &AppHandle,
        socket: TcpStream,
        stop: StopSignal,
    ) -> Child<Connection> {
        let (journal, timeout) = (app.journal(), self.timeout);
        Connection::child_with_context(async move |ctx| {
            let (reader, writer) = socket.into_split();
            let received = |line| Connection::Received { line };
            ctx.attach_then(lines(reader), received, Connection::Close);
            ctx.timer("silence").after(timeout, Connection::Close);
            Ok(ConnectionState {
                journal,
                writer: Some(writer),
                timeout,
                stop,
            })
        })
    }

    fn acceptor(&mut self, app: &AppHandle) -> Child<Task> {
        let (address, app) = (self.address.clone(), app.clone());
        Task::child(|stop| async move {
            tokio::select! {
                biased;
                () = stop.clone() => Ok(()),
                failed = accept(address, app, stop) => failed,
            }
        })
    }
}

async fn accept(address: String, app: AppHandle, stop: StopSignal) -> zctor::Result<()> {
    let listener = TcpListener::bind(address).await?;
    eprintln!("listening on {}", listener.local_addr()?);
    loop {
        match listener.accept().await {
            Ok((socket, _)) => {
                if let Err(error) = app.start_connection(socket, stop.clone()).await {
                    eprintln!("cannot start a connection: {error}");
                }
            }
            // For example, too many files are open. That must not use up the restarts.
            Err(error) => {
                eprintln!("cannot accept a connection: {error}");
                sleep(Duration::from_millis(100)).await;
            }
        }
    }
}

#[tokio::main]
async fn main() -> zctor::Result<()> {
    let mut args = std::env::args().skip(1);
    let address = args.next().unwrap_or_else(|| "127.0.0.1:4000".to_owned());
    let timeout = Duration::from_secs(args.next().map_or(Ok(60), |seconds| seconds.parse())?);
    let system = System::on_tokio()?;
    let app = App::spawn(&system, AppState { address, timeout });
    system.shutdown_on_signal(&app).await
}
