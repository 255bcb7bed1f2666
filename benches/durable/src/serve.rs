//! The main function of a server's process.

use std::io;
use std::time::Duration;

use tokio::net::TcpListener;
use zctor::prelude::*;
use zctor_durable::prelude::*;

use crate::baselines::{grouped, pooled, restate, sqlite};
use crate::http;
use crate::options::Options;
use crate::wallet::{Wallet, WalletState};

const POOL: usize = 16;

/// Prints its port when it is ready. `location` is a file, or the URL of a PostgreSQL database.
pub async fn serve(name: &str, location: &str, options: &Options) {
    // The benchmark holds the other end of this pipe, so no server outlives it.
    std::thread::spawn(|| {
        let _ = io::copy(&mut io::stdin(), &mut io::sink());
        std::process::exit(0);
    });
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let port = listener.local_addr().unwrap().port();
    let (system, pool) = (System::on_tokio().unwrap(), options.pool.unwrap_or(POOL));
    let router = match (name, location.starts_with("postgres://")) {
        ("zctor", _) => {
            let store = Store::open(&system, location).await.unwrap();
            let mut builder = Wallet::durable_builder();
            if let Some(seconds) = options.keep_receipts {
                builder = builder.keep_receipts(Duration::from_secs(seconds));
            }
            let wallets = builder.build(&store, |_| WalletState::default());
            http::router(wallets.await.unwrap())
        }
        ("restate", _) => {
            println!("{port}");
            return restate::serve(listener).await;
        }
        ("group commit", true) => grouped::router(location).await,
        (_, true) => pooled::router(location, pool, name == "statement").await,
        (_, false) => sqlite::router(location.as_ref(), name == "group commit"),
    };
    println!("{port}");
    axum::serve(listener, router).await.unwrap();
}
