//! A payment service with axum, to copy as the start of your own.
//!
//! ```text
//! App ─┬─ rates     an actor with the exchange rates
//!      ├─ feed      a task that reads them from a server, and reconnects
//!      ├─ gateways  a pool that calls the provider, behind one circuit breaker and one rate limit
//!      └─ http      a task with the web server
//! ```
//!
//! ```sh
//! cargo run --example service --features signals
//! curl -i -X POST http://127.0.0.1:3000/charge/EUR/450
//! curl -i -X POST http://127.0.0.1:3000/refund/1
//! ```
//!
//! `config.rs` has the settings. To try the feed, start the service with `FEED=127.0.0.1:4000`, run
//! `nc -l 127.0.0.1 4000`, and type `USD 0.92`.
//!
//! On SIGTERM or Ctrl-C the children stop in reverse order. So the web server answers its open requests while the
//! actors still run.

mod config;
mod gateway;
mod provider;
mod rates;
mod refunds;
mod routes;

use std::time::Duration;

use tokio::net::TcpListener;
use zctor::pools_and_topics::PoolOf;
use zctor::prelude::*;
use zctor::supervising::Task;

use crate::config::Config;
use crate::gateway::{Gateway, GatewayKind, GatewayState};
use crate::provider::Provider;
use crate::rates::{Rates, RatesState};

/// If the children crash too often, this supervisor gives up, and the process exits with an error.
#[supervisor]
enum App {
    #[child]
    Rates(Rates),
    #[child]
    Feeds(Feeds),
    #[child]
    Gateways(PoolOf<Gateway>),
    /// axum would wait for a stalled client forever.
    #[child(shutdown = "4s")]
    Http(Task),
}

struct AppState {
    config: Config,
    provider: Provider,
}

impl AppChildren for AppState {
    fn rates(&mut self, _: &AppHandle) -> Child<Rates> {
        Rates::child(RatesState::default())
    }

    fn feeds(&mut self, app: &AppHandle) -> Child<Feeds> {
        let Some(address) = self.config.feed.clone() else {
            return Child::ignore();
        };
        Feeds::child(FeedsState {
            address,
            longest_delay: self.config.longest_delay,
            rates: app.rates(),
        })
    }

    fn gateways(&mut self, _: &AppHandle) -> Child<PoolOf<Gateway>> {
        let provider = self.provider.clone();
        let pool = Gateway::pool_builder(move |_| GatewayState(provider.clone()));
        pool.size(self.config.gateways).child()
    }

    fn http(&mut self, app: &AppHandle) -> Child<Task> {
        let (address, router) = (self.config.listen.clone(), routes::router(app.clone()));
        Task::child(|stop| async move {
            let listener = TcpListener::bind(address).await?;
            println!("listening on http://{}", listener.local_addr()?);
            let server = axum::serve(listener, router);
            Ok(server.with_graceful_shutdown(stop).await?)
        })
    }
}

/// A separate supervisor, because a feed may be down for hours, and must not use up the restarts of `App`.
#[supervisor(max_restarts = unlimited, backoff)]
enum Feeds {
    #[child]
    Feed(Task),
}

struct FeedsState {
    address: String,
    longest_delay: Duration,
    rates: rates::RatesHandle,
}

impl FeedsChildren for FeedsState {
    fn feed(&mut self, _: &FeedsHandle) -> Child<Task> {
        let (address, rates) = (self.address.clone(), self.rates.clone());
        let feed = Task::child(|stop| async move {
            tokio::select! {
                read = rates::read_feed(&address, &rates) => read,
                () = stop => Ok(()),
            }
        });
        feed.backoff(Duration::from_millis(100), self.longest_delay)
    }
}

#[tokio::main]
async fn main() -> zctor::Result<()> {
    let (config, provider) = (Config::from_env()?, Provider::default());
    let system = System::on_tokio()?;
    system.configure_limit::<Gateway>(GatewayKind::Charge, config.rate)?;
    system.configure_breaker::<Gateway>(GatewayKind::Charge, config.breaker)?;
    let state = AppState {
        config,
        provider: provider.clone(),
    };
    let app = App::spawn(&system, state);
    system.shutdown_on_signal(&app).await?;
    println!("stopped after {} charges", provider.charges());
    Ok(())
}
