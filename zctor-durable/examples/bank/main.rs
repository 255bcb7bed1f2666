//! A web service with a durable actor for each account. Kill it at any moment: an answered request
//! is never lost, and a transfer arrives exactly once.
//!
//! ```sh
//! cargo run -p zctor-durable --example bank
//! curl -X POST http://127.0.0.1:3000/accounts/alice/deposit/100
//! curl -X POST http://127.0.0.1:3000/accounts/alice/transfer/bob/30 -H 'Idempotency-Key: rent-1'
//! curl http://127.0.0.1:3000/accounts/bob
//! curl http://127.0.0.1:3000/accounts/alice/statement
//! ```
//!
//! With PostgreSQL, start as many copies as you like. Each of them serves every account:
//!
//! ```sh
//! bank --store postgres://bank@localhost/bank --listen 127.0.0.1:3001
//! bank --store postgres://bank@localhost/bank --listen 127.0.0.1:3002
//! ```
//!
//! Copies on several machines of a private network need no other setting.
//!
//! Before a rollout, run the new release with `--check`.
//!
//! `wallet.rs` has the actor, `http.rs` and `statement.rs` the routes, and `options.rs` the command
//! line. On Ctrl-C or SIGTERM the service finishes the open requests, hands its accounts to the other
//! nodes, and closes the store.

mod http;
mod options;
mod statement;
mod wallet;

use std::process::ExitCode;
use std::time::Duration;

use tokio::net::TcpListener;
use zctor::Metrics;
use zctor::prelude::*;
use zctor::supervising::Task;
use zctor_cluster::Cluster;
use zctor_durable::prelude::*;

use crate::options::Options;
use crate::wallet::{Wallet, WalletState};

/// The web server. If it fails, the process exits with an error.
#[supervisor(max_restarts = 0)]
enum Server {
    /// axum would wait for a stalled client forever.
    #[child(shutdown = "5s")]
    Http(Task),
}

struct ServerState(Option<Child<Task>>);

impl ServerChildren for ServerState {
    fn http(&mut self, _: &ServerHandle) -> Child<Task> {
        self.0.take().unwrap_or_else(Child::ignore)
    }
}

#[tokio::main]
async fn main() -> ExitCode {
    match run(Options::from_command_line()).await {
        Ok(code) => code,
        Err(error) => {
            eprintln!("bank: {error}");
            ExitCode::FAILURE
        }
    }
}

async fn run(options: Options) -> zctor::Result<ExitCode> {
    if let Some(schema) = &options.print_sql {
        print!("{}", zctor_durable::postgres::tables_sql::<Wallet>(schema)?);
        return Ok(ExitCode::SUCCESS);
    }
    let system = match options.inspect {
        // With metrics, the inspector also shows handler times and failed requests.
        Some(_) => System::builder()
            .on_tokio()
            .metrics(Metrics::Sampled)
            .build()?,
        None => System::on_tokio()?,
    };
    if options.check {
        let result = check(&system, &options).await;
        let stopped = system.shutdown().await;
        return result.and_then(|code| stopped.map(|()| code));
    }
    // The start waits for the database. As the supervisor's state it is cancelled by a signal.
    let server = Server::spawn_from(&system, open(system.unowned(), options));
    // The web server stops first, so that open requests still find their wallets. The shutdown runs
    // after an error too, because the other nodes would otherwise have to wait for a timeout.
    system.shutdown_on_signal(&server).await?;
    Ok(ExitCode::SUCCESS)
}

async fn check(system: &System, options: &Options) -> zctor::Result<ExitCode> {
    let start = async |store: &Store| start_wallets(store, options).await;
    let report = Store::check(system, &options.store, start).await?;
    println!("{report}");
    Ok(report.exit_code())
}

async fn open(system: System, options: Options) -> zctor::Result<ServerState> {
    let listener = TcpListener::bind(&options.listen).await;
    let listener =
        listener.map_err(|error| format!("cannot listen on {}: {error}", options.listen))?;
    if let Some(address) = &options.inspect {
        let inspector = zctor_inspector::serve(&system, address)?;
        println!("inspector: {}", inspector.url());
    }
    let wallets = open_wallets(&system, &options).await?;

    let url = format!("http://{}", listener.local_addr()?);
    println!(
        "listening on {url}
the accounts are in {store}; try:
  curl -X POST {url}/accounts/alice/deposit/100
  curl -X POST {url}/accounts/alice/transfer/bob/30 -H 'Idempotency-Key: rent-1'
  curl -X POST '{url}/accounts/bob/deposit/5?after_ms=10000'
  curl {url}/accounts/bob
  curl {url}/accounts/alice/statement",
        store = options.printable_store()
    );
    let routes = http::router(wallets.clone()).merge(statement::router(wallets));
    Ok(ServerState(Some(Task::child(|stop| async move {
        Ok(axum::serve(listener, routes)
            .with_graceful_shutdown(stop)
            .await?)
    }))))
}

async fn open_wallets(system: &System, options: &Options) -> zctor::Result<Durable<Wallet>> {
    let mut builder = Store::builder(&options.store).on_private_network();
    if let Some(port) = options.node_port {
        builder = builder.node_port(port);
    }
    if let Some(host) = &options.node_host {
        builder = builder.node_host(host);
    }
    let store = match options.cluster()? {
        None => builder.open(system).await?,
        Some(config) => builder.join(&Cluster::join(system, config).await?).await?,
    };
    start_wallets(&store, options).await
}

async fn start_wallets(store: &Store, options: &Options) -> zctor::Result<Durable<Wallet>> {
    if options.caller_only {
        return Ok(Wallet::durable_client(store).await?);
    }
    let wallets = Wallet::durable_builder()
        .keep_receipts(Duration::from_secs(options.keep_receipts))
        .build(store, |_key| WalletState::default());
    Ok(wallets.await?)
}

/// Fails after a change of a stored type, and says whether a rolling update and a rollback survive it.
#[tokio::test]
async fn shapes() -> zctor::Result<()> {
    let system = System::on_tokio()?;
    let database = zctor_durable::sim::Database::new();
    let options: Options = clap::Parser::parse_from(["bank"]);
    start_wallets(&database.open(&system), &options).await?;
    database.check_shapes("examples/bank/shapes.txt").unwrap();
    Ok(())
}
