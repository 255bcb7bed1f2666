//! A ticket shop whose checkout is a workflow. Kill it at any moment: each order reaches its end, and no
//! seat is sold twice or stays held.
//!
//! ```sh
//! cargo run -p zctor-durable --example tickets
//! curl -X POST http://127.0.0.1:3000/events/1/open/100
//! curl -X POST 'http://127.0.0.1:3000/orders/7?event=1&seats=2&customer=ann@example.org'
//! curl http://127.0.0.1:3000/orders/7/history
//! curl http://127.0.0.1:3000/customers/ann@example.org/orders
//! curl 'http://127.0.0.1:3000/unpaid?minutes=0'
//! curl http://127.0.0.1:3000/events/1
//! ```
//!
//! Open <http://127.0.0.1:3000/?event=1> in two tabs to see the seats being sold.
//!
//! With `--store postgres://…` and a `--listen` address for each, start as many copies as you like, on any
//! machines of a private network. Before a rollout, run the new release with `--check`.
//!
//! With `--rate-limit 5`, all copies together call the payment provider at most five times in a second. After
//! `echo busy > provider.txt`, the provider answers with status 429, and each charge waits for its `Retry-After`.
//! Delete the file, and the orders continue.
//!
//! Begin with `order.rs`, which has the checkout. It asks `event.rs` for seats, and gives jobs to
//! `workers.rs`. `calendar.rs` has a nightly job, and `provider.rs` stands for a payment provider.
//! `http.rs` watches orders and events, on whichever node they run, and `lists.rs` searches the orders.

mod calendar;
mod errors;
mod event;
mod http;
mod lists;
mod order;
mod provider;
mod workers;

use std::net::SocketAddr;
use std::num::NonZeroU32;
use std::process::ExitCode;
use std::time::Duration;

use clap::Parser;
use tokio::net::TcpListener;
use zctor::prelude::*;
use zctor::supervising::Task;
use zctor_durable::prelude::*;

use crate::calendar::{Calendar, CalendarState};
use crate::event::{Event, EventState};
use crate::order::{HoldTime, Order, OrderState};
use crate::provider::Provider;
use crate::workers::{Mail, MailState, Payments, PaymentsState};

/// Sells tickets.
#[derive(Parser)]
struct Options {
    /// A SQLite file, which is created if it does not exist, or a `postgres://` URL.
    #[arg(long, value_name = "PATH_OR_URL", default_value = "tickets.db")]
    store: String,
    /// The address of the service.
    #[arg(long, value_name = "ADDRESS", default_value = "127.0.0.1:3000")]
    listen: String,
    /// Serve the inspector.
    #[arg(long, value_name = "ADDRESS", num_args = 0..=1, default_missing_value = "127.0.0.1:7070")]
    inspect: Option<String>,
    /// Let the inspector show states and messages, and retry or discard messages.
    #[arg(long)]
    inspector_controls: bool,
    /// For how long an order holds its seats without being paid.
    #[arg(long, value_name = "SECONDS", default_value_t = 600)]
    hold: u64,
    /// For how long a request waits for the end of its checkout, before it is answered with status 202.
    #[arg(long, value_name = "SECONDS", default_value_t = 20)]
    wait: u64,
    /// For how long the `Idempotency-Key` of an order is remembered.
    #[arg(long, value_name = "SECONDS", default_value_t = 86_400)]
    keep_receipts: u64,
    /// How long the payment provider takes for a charge.
    #[arg(long, value_name = "SECONDS", default_value_t = 2)]
    provider_delay: u64,
    /// The most calls of the payment provider in a second, by all copies together. There is no limit by default.
    #[arg(long, value_name = "CALLS")]
    rate_limit: Option<NonZeroU32>,
    /// Check that this release can read the store, and exit. It writes nothing, so the shop can keep running.
    #[arg(long)]
    check: bool,
}

struct Actors {
    events: Durable<Event>,
    orders: Durable<Order>,
    calendar: Durable<Calendar>,
}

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
async fn main() -> zctor::Result<ExitCode> {
    let builder = System::builder().metrics(zctor::Metrics::Sampled);
    let (options, system) = (Options::parse(), builder.on_tokio().build()?);
    if options.check {
        let result = check(&system, &options).await;
        let stopped = system.shutdown().await;
        return result.and_then(|code| stopped.map(|()| code));
    }
    // The start waits for the database. As the supervisor's state it is cancelled by a signal.
    let server = Server::spawn_from(&system, open(system.unowned(), options));
    system.shutdown_on_signal(&server).await?;
    Ok(ExitCode::SUCCESS)
}

/// Starts all enums and workers. The provider sends its webhooks to `address`.
async fn start(store: &Store, options: &Options, address: SocketAddr) -> zctor::Result<Actors> {
    let provider =
        Provider::start(store, address, Duration::from_secs(options.provider_delay)).await?;
    let mut payments = Payments::worker_builder().concurrency(32);
    if let Some(calls) = options.rate_limit {
        payments = payments.rate_limit(calls.get(), Duration::from_secs(1));
    }
    payments.build(store, PaymentsState { provider }).await?;
    Mail::worker(store, MailState).await?;
    let events = Event::durable(store, |_| EventState::default()).await?;
    let orders = Order::durable_builder().resource(HoldTime(Duration::from_secs(options.hold)));
    let orders = orders.keep_receipts(Duration::from_secs(options.keep_receipts));
    let orders = orders.build(store, |_| OrderState::default()).await?;
    let calendar = Calendar::durable(store, |_| CalendarState {}).await?;
    Ok(Actors {
        events,
        orders,
        calendar,
    })
}

async fn check(system: &System, options: &Options) -> zctor::Result<ExitCode> {
    // A check runs no handler, so no webhook is sent.
    let unused = SocketAddr::from(([127, 0, 0, 1], 0));
    let report = Store::check(system, &options.store, async |store| {
        start(store, options, unused).await
    })
    .await?;
    println!("{report}");
    Ok(report.exit_code())
}

async fn open(system: System, options: Options) -> zctor::Result<ServerState> {
    let listener = TcpListener::bind(&options.listen).await?;
    let address = listener.local_addr()?;
    if let Some(address) = &options.inspect {
        let on = options.inspector_controls;
        let inspector = zctor_inspector::Inspector::builder()
            .controls(on)
            .show_data(on);
        println!("inspector: {}", inspector.serve(&system, address)?.url());
    }

    let builder = Store::builder(&options.store).on_private_network();
    let store = builder.open(&system).await?;
    let actors = start(&store, &options, address).await?;
    actors.calendar.get(()).start().await?;

    println!(
        "listening on http://{address}; try:
  curl -X POST http://{address}/events/1/open/100
  curl -X POST 'http://{address}/orders/7?event=1&seats=2&customer=ann@example.org'
  curl http://{address}/orders/7/history
  curl http://{address}/customers/ann@example.org/orders
  curl http://{address}/events/1
or buy seats in a browser, at http://{address}/?event=1"
    );
    Ok(ServerState(Some(Task::child(move |stop| async move {
        let shop = http::Shop {
            events: actors.events,
            orders: actors.orders,
            wait: Duration::from_secs(options.wait),
            closing: stop.clone(),
        };
        let server = axum::serve(listener, http::router(shop));
        Ok(server.with_graceful_shutdown(stop).await?)
    }))))
}

/// Fails after a change of a stored type, and says whether a rolling update and a rollback survive it.
#[tokio::test]
async fn shapes() -> zctor::Result<()> {
    let system = System::on_tokio()?;
    let database = zctor_durable::sim::Database::new();
    let options = Options::parse_from(["tickets"]);
    start(&database.open(&system), &options, options.listen.parse()?).await?;
    database
        .check_shapes("examples/tickets/shapes.txt")
        .unwrap();
    Ok(())
}
