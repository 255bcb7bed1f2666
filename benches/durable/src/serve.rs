//! The main function of a server's process.

use std::time::Duration;

use tokio::net::TcpListener;
use zctor::prelude::*;
use zctor_durable::prelude::*;

use crate::baselines::{grouped, pooled, restate, sqlite};
use crate::network::{actors, statements};
use crate::options::Options;
use crate::wallet::{Wallet, WalletState};
use crate::{http, jobs, links, rows, waiting, watches, workflows};

const POOL: usize = 16;

/// Takes the options of the example `bank`, and reports its start as `bank` does, because
/// `zctor_rig::bank::Node` starts it.
pub async fn serve(name: &str, options: &Options) {
    let location = options.store.as_deref().expect("`serve` needs `--store`");
    let address = options.listen.as_deref().expect("`serve` needs `--listen`");
    let listener = TcpListener::bind(address).await.unwrap();
    let report = || println!("{name}\nlistening on http://{address}");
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
        ("linked", _) => {
            let store = links::open(&system, location, options.tls.as_deref()).await;
            let wallets = Wallet::durable(&store, |_| WalletState::default());
            http::router(wallets.await.unwrap())
        }
        ("actors", _) => actors::router(&system, location).await,
        ("orders", _) => workflows::service::router(&system, location).await,
        ("jobs", _) => {
            let concurrency = options.concurrency.expect("`jobs` needs `--concurrency`");
            jobs::service::router(&system, location, concurrency).await
        }
        ("waiting", _) => waiting::service::router(&system, location).await,
        ("watched" | "watching", _) => {
            watches::service::router(&system, location, name == "watched").await
        }
        ("notify", _) => watches::notify::router(location).await,
        ("purses", _) => rows::service::with_rows(&system, location, options.keys).await,
        ("bare purses", _) => rows::service::without_rows(&system, location).await,
        ("purses by hand", true) => rows::transaction::on_postgres(location, pool).await,
        ("purses by hand", false) => rows::transaction::on_sqlite(location),
        ("statements", _) => statements::router(location, pool).await,
        ("restate", _) => {
            report();
            return restate::serve(listener).await;
        }
        ("group commit", true) => grouped::router(location).await,
        (_, true) => pooled::router(location, pool, name == "statement").await,
        (_, false) => sqlite::router(location.as_ref(), name == "group commit"),
    };
    report();
    axum::serve(listener, router).await.unwrap();
}
