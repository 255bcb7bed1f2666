//! An HTTP gateway in front of an unreliable upstream.
//!
//! ```text
//! clients ──HTTP──▶ Front ─▶ breaker, limit ─▶ Upstream ──HTTP──▶ Site
//!                     └────▶ AccessLog ─▶ a file
//! ```
//!
//! The clients, the gateway and the site behind it are all in this program, and use real
//! connections. The site sometimes answers late or with an error, and is killed and restarted
//! during the run. At the end the program prints a report, and checks it. Ctrl-C or SIGTERM end the
//! run early; requests that have started are finished.
//!
//! | feature | file |
//! |---|---|
//! | `#[breaker]`, `#[limit]`, `#[timeout]`, `#[every]`, deferred replies, pipes, `ready` | `upstream.rs` |
//! | `#[batch]`, the arena of a message, an actor with a thread of its own | `access_log.rs` |
//! | errors of asks as HTTP statuses, a pooled buffer as a body | `front.rs` |
//! | a supervisor | `gateway.rs` |
//! | the events of the system | `circuit.rs` |
//!
//! ```sh
//! cargo run --release --example gateway --features tokio,arena -- --seconds 6
//! cargo run --release --example gateway --features tokio,arena -- --inspect
//! ```

mod access_log;
mod checks;
mod circuit;
mod front;
mod gateway;
mod http;
mod load;
mod log_file;
mod report;
mod scenario;
mod site;
mod upstream;

use std::io;
use std::sync::Arc;
use std::time::{Duration, Instant};

use clap::Parser;
use tokio::runtime::Handle;
use zctor::prelude::*;
use zctor::{Metrics, Pool};
use zctor_inspector::Inspector;

use crate::circuit::Circuit;
use crate::front::Front;
use crate::gateway::{Gateway, Parts};
use crate::log_file::LogFile;
use crate::report::{head, reports};
use crate::scenario::Scenario;
use crate::site::Site;

#[derive(Parser)]
struct Options {
    /// Approximate duration of the run [default: 6, or 120 with --inspect].
    #[arg(long)]
    seconds: Option<f64>,
    /// Number of clients.
    #[arg(long, default_value_t = 64)]
    clients: u64,
    /// Serve the inspector.
    #[arg(long, value_name = "ADDRESS", num_args = 0..=1, default_missing_value = "127.0.0.1:7070")]
    inspect: Option<String>,
}

#[tokio::main]
async fn main() -> zctor::Result<()> {
    let options = Options::parse();
    let usual = options.inspect.as_ref().map_or(6.0, |_| 120.0);
    let part = Duration::try_from_secs_f64(options.seconds.unwrap_or(usual) / 3.5)?;
    let system = System::builder()
        .name("gateway")
        .metrics(Metrics::Sampled)
        .tokio_handle(Handle::current())
        .build()?;
    if let Some(address) = &options.inspect {
        let inspector = Inspector::builder()
            .controls(true)
            .serve(&system, address)?;
        eprintln!("inspector: {}", inspector.url());
    }
    let circuit = Circuit::watch(&system);
    let site = Site::open().await?;
    let file = LogFile::temporary()?;
    let bodies = Pool::builder(Vec::new).reset(Vec::clear).build()?;
    let parts = Parts {
        site: site.address(),
        log: Arc::new(file.open()?),
        bodies: bodies.clone(),
    };
    let gateway = Gateway::start(&system, parts).await?;
    let front = Front::open(&gateway).await?;
    println!(
        "http://{} is the gateway of http://{}",
        front.address(),
        site.address()
    );

    let mut scenario = Scenario::start(front.address(), options.clients, site, circuit);
    let end = tokio::select! {
        signal = shutdown_signal() => { signal?; "interrupted" }
        played = scenario.play(part) => { played?; "done" }
    };
    let samples = scenario.load.stop().await;
    let over = Instant::now();
    front.close().await;
    let written = gateway.log().written().await?;
    system.shutdown().await?;

    let reports = reports(&scenario.phases, over, &samples, scenario.circuit.changes());
    println!("{}", head());
    reports.iter().for_each(|report| println!("{report}"));
    let mut wrong = checks::always(&reports, options.clients, file.lines()?);
    if end == "done" {
        wrong.extend(checks::in_the_end(&reports));
    }
    if !wrong.is_empty() {
        return Err(Failure::msg(wrong.join("\n")));
    }
    let pages = bodies.stats();
    println!(
        "{end}: {} requests answered, {} log lines in {} writes, {} buffers for {} pages",
        samples.len(),
        written.lines,
        written.writes,
        pages.made(),
        pages.taken()
    );
    Ok(())
}

/// Waits for Ctrl-C, or for SIGTERM where it exists.
async fn shutdown_signal() -> io::Result<()> {
    #[cfg(unix)]
    {
        use tokio::signal::unix::{SignalKind, signal};
        let mut terminate = signal(SignalKind::terminate())?;
        tokio::select! {
            _ = terminate.recv() => Ok(()),
            left = tokio::signal::ctrl_c() => left,
        }
    }
    #[cfg(not(unix))]
    tokio::signal::ctrl_c().await
}
