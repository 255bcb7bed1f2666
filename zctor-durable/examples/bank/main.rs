//! A web service with a durable actor for each account. Kill it at any moment: an answered request
//! is never lost, and a transfer arrives exactly once.
//!
//! ```sh
//! cargo run --release -p zctor-durable --example bank
//! curl -X POST http://127.0.0.1:3000/accounts/alice/deposit/100
//! curl -X POST http://127.0.0.1:3000/accounts/alice/transfer/bob/30 -H 'Idempotency-Key: rent-1'
//! curl http://127.0.0.1:3000/accounts/bob
//! ```
//!
//! `wallet.rs` has the actor, and `http.rs` the routes. On Ctrl-C or SIGTERM the service finishes
//! the open requests, stops the actors, and closes the store.

mod http;
mod wallet;

use std::ffi::OsString;
use std::future::Future;
use std::process::ExitCode;

use clap::Parser;
use tokio::net::TcpListener;
use zctor::Metrics;
use zctor::prelude::*;
use zctor_durable::prelude::*;

use crate::wallet::{Wallet, WalletState};

/// Serves accounts whose balances survive the process.
#[derive(Parser)]
#[command(name = "bank")]
struct Options {
    /// The SQLite file, which is created if it does not exist.
    #[arg(long, value_name = "PATH_OR_URL", default_value = "bank.db")]
    store: OsString,
    /// The address of the service. Port 0 picks a free port.
    #[arg(long, value_name = "ADDRESS", default_value = "127.0.0.1:3000")]
    listen: String,
    /// Serve the inspector, with metrics for Prometheus at /metrics.
    #[arg(long, value_name = "ADDRESS", num_args = 0..=1, default_missing_value = "127.0.0.1:7070")]
    inspect: Option<String>,
}

#[tokio::main]
async fn main() -> ExitCode {
    match serve(Options::parse()).await {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("bank: {error}");
            ExitCode::FAILURE
        }
    }
}

async fn serve(options: Options) -> zctor::Result<()> {
    let signal = shutdown_signal()?;
    let listener = TcpListener::bind(&options.listen).await;
    let listener =
        listener.map_err(|error| format!("cannot listen on {}: {error}", options.listen))?;

    let system = match options.inspect {
        // With metrics, the inspector also shows handler times and failed requests.
        Some(_) => System::builder()
            .on_tokio()
            .metrics(Metrics::Sampled)
            .build()?,
        None => System::on_tokio()?,
    };
    if let Some(address) = &options.inspect {
        let inspector = zctor_inspector::serve(&system, address)?;
        println!("inspector: {}", inspector.url());
    }
    let store = Store::open(&system, &options.store).await?;
    let wallets = Wallet::durable(&store, |_key| WalletState::default()).await?;

    let url = format!("http://{}", listener.local_addr()?);
    println!(
        "listening on {url}
the accounts are in {store}; try:
  curl -X POST {url}/accounts/alice/deposit/100
  curl -X POST {url}/accounts/alice/transfer/bob/30 -H 'Idempotency-Key: rent-1'
  curl -X POST '{url}/accounts/bob/deposit/5?after_ms=10000'
  curl {url}/accounts/bob",
        store = options.store.display()
    );
    axum::serve(listener, http::router(wallets))
        .with_graceful_shutdown(signal)
        .await?;
    system.shutdown().await
}

/// Returns a future that waits for Ctrl-C, or for SIGTERM where it exists.
fn shutdown_signal() -> std::io::Result<impl Future<Output = ()>> {
    #[cfg(unix)]
    let mut terminate = tokio::signal::unix::signal(tokio::signal::unix::SignalKind::terminate())?;
    Ok(async move {
        #[cfg(unix)]
        let terminated = terminate.recv();
        #[cfg(not(unix))]
        let terminated = std::future::pending::<()>();
        tokio::select! {
            _ = terminated => {}
            _ = tokio::signal::ctrl_c() => {}
        }
    })
}
