//! A node of the service that `scripts/time-rolling-updates` loads: a web server asks a singleton, which writes to a
//! replica. It uses only the API of 0.1.7, so that both releases can build it.
//!
//! `singleton FOLDER HTTP_PORT OWN_PORT PORT PORT PORT` names each voter after its port. `POST /7` stores the number 7,
//! and `GET /` lists the stored numbers.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinSet;
use zctor::prelude::*;
use zctor::supervising::{StopSignal, Task};
use zctor_cluster::Cluster;
use zctor_cluster::link::Direct;
use zctor_raft::coordination::Coordinator;
use zctor_raft::{Config, Storage};

/// The duration of the singleton's lease, and the timeout of a request.
const LIMIT: Duration = Duration::from_secs(4);

#[actor(replicated)]
enum Journal {
    #[reply(())]
    Write(u64),
    #[query]
    #[reply(Vec<u64>)]
    Numbers,
}

#[derive(Default, Serialize, Deserialize)]
struct JournalState(Vec<u64>);

#[handlers]
impl JournalActor for JournalState {
    fn write(&mut self, number: u64) {
        self.0.push(number);
    }

    fn numbers(&self) -> Vec<u64> {
        self.0.clone()
    }
}

#[actor(remote)]
enum Clerk {
    #[reply((), error = String)]
    Record(u64),
}

struct ClerkState(JournalHandle);

#[handlers]
impl ClerkActor for ClerkState {
    async fn record(&mut self, number: u64) -> Result<(), String> {
        self.0.write(number).await.map_err(|it| it.to_string())
    }
}

#[supervisor]
enum Server {
    #[child]
    Http(Task),
}

struct ServerState(Option<Child<Task>>);

impl ServerChildren for ServerState {
    fn http(&mut self, _: &ServerHandle) -> Child<Task> {
        self.0.take().unwrap_or_else(Child::ignore)
    }
}

#[derive(Clone)]
struct Service {
    locks: Coordinator,
    journal: JournalHandle,
}

impl Service {
    async fn serve(self, listener: TcpListener, stop: StopSignal) -> zctor::Result<()> {
        let mut open = JoinSet::new();
        loop {
            tokio::select! {
                accepted = listener.accept() => drop(open.spawn(self.clone().respond(accepted?.0))),
                Some(_) = open.join_next() => {}
                () = stop.clone() => break,
            }
        }
        drop(listener);
        open.join_all().await;
        Ok(())
    }

    async fn respond(self, mut stream: TcpStream) -> zctor::Result<()> {
        let mut lines = BufReader::new(&mut stream).lines();
        let request = lines.next_line().await?.unwrap_or_default();
        while lines.next_line().await?.is_some_and(|it| !it.is_empty()) {}
        let response = match tokio::time::timeout(LIMIT, self.answer(&request)).await {
            Ok(Ok(body)) => format!("HTTP/1.0 200 OK\r\n\r\n{body}"),
            Ok(Err(error)) => format!("HTTP/1.0 503 Service Unavailable\r\n\r\n{error}"),
            Err(error) => format!("HTTP/1.0 504 Gateway Timeout\r\n\r\n{error}"),
        };
        Ok(stream.write_all(response.as_bytes()).await?)
    }

    async fn answer(&self, request: &str) -> zctor::Result<String> {
        let Some((number, _)) = (request.strip_prefix("POST /")).and_then(|it| it.split_once(' '))
        else {
            return Ok(format!("{:?}", self.journal.numbers().await?));
        };
        let clerk = self.locks.wait_for::<Clerk>("clerk").await?;
        clerk.record(number.parse()?).await?;
        Ok(String::new())
    }
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> zctor::Result<()> {
    let arguments = Vec::from_iter(std::env::args().skip(1));
    let [folder, http, own, voters @ ..] = &arguments[..] else {
        return Err("usage: singleton FOLDER HTTP_PORT OWN_PORT PORT PORT PORT".into());
    };
    let address = |port: &String| format!("127.0.0.1:{port}");
    let system = System::on_tokio()?;
    let node = zctor_cluster::Config::new(own, Direct::new(address(own)));
    let cluster = Cluster::join(&system, node.seeds(voters.iter().map(address))).await?;
    let config = |group| Config::new(voters, Storage::directory(format!("{folder}/{group}")));
    let _table = Coordinator::replicate(&cluster, "locks", config("locks")).await?;
    let state = JournalState::default();
    let replica = Journal::replicate(&cluster, "journal", config("journal"), state).await?;
    let service = Service {
        locks: Coordinator::connect(&cluster, "locks"),
        journal: replica.handle(),
    };
    let spawn = move |system: &System, _| Clerk::spawn(system, ClerkState(replica.handle()));
    service.locks.singleton::<Clerk>("clerk", LIMIT, spawn)?;
    let listener = TcpListener::bind(address(http)).await?;
    let http = Task::child(|stop| service.serve(listener, stop));
    let server = Server::spawn(&system, ServerState(Some(http)));
    system.shutdown_on_signal(&server).await
}
