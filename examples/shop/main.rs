//! A shop that accepts, picks and packs orders, and loses none of them, even if its actors crash.
//!
//! ```sh
//! cargo run --example shop -- --orders 5000 --chaos
//! cargo run --example shop -- --forever --chaos     # until Ctrl-C, or SIGTERM
//! cargo run --example shop -- --inspect --chaos     # watch it at http://127.0.0.1:7070
//! ```
//!
//! With `--chaos`, random actors panic, and are killed or stopped. Messages between actors are
//! delivered at most once, so a worker that panics loses its current order. For this reason the
//! ledger writes each order to a file before it is worked on and when it is done, and reads the
//! file after a restart. The desk sends open orders again. At the end, the program checks that
//! every accepted order was done exactly once.
//!
//! On a signal, the shop accepts no more orders and the faults end. It finishes the open orders
//! within a time limit, stops its actors in order, and exits with code 0.

mod chaos;
mod journal;
mod line;
mod shop;

use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;
use std::thread;
use std::time::{Duration, Instant};

use clap::Parser;
use signal_hook::consts::{SIGINT, SIGTERM};
use zctor::Metrics;
use zctor::prelude::*;
use zctor_inspector::Inspector;

use crate::journal::Journal;
use crate::shop::{DeskHandle, Premises, Shop, ShopHandle};

#[derive(Parser)]
struct Options {
    /// Number of orders.
    #[arg(long, default_value_t = 5_000)]
    orders: u64,
    /// Accept orders until a signal arrives.
    #[arg(long)]
    forever: bool,
    /// Let random actors panic, and kill and stop others.
    #[arg(long)]
    chaos: bool,
    /// Time limit for open orders after a signal, in seconds.
    #[arg(long, default_value_t = 10)]
    patience: u64,
    /// Print the supervision tree: text, mermaid or dot.
    #[arg(long)]
    tree: Option<String>,
    /// Serve the inspector, and run until a signal arrives, slowly enough to watch.
    #[arg(long, value_name = "ADDRESS", num_args = 0..=1, default_missing_value = "127.0.0.1:7070")]
    inspect: Option<String>,
}

fn main() -> zctor::Result<()> {
    let options = Options::parse();
    if let Some(form) = &options.tree {
        let tree = Shop::tree();
        match form.as_str() {
            "mermaid" => print!("{}", tree.mermaid()),
            "dot" => print!("{}", tree.graphviz()),
            _ => println!("{tree}"),
        }
        return Ok(());
    }
    let leave = Arc::new(AtomicBool::new(false));
    for signal in [SIGINT, SIGTERM] {
        signal_hook::flag::register(signal, Arc::clone(&leave))?;
    }
    let system = System::builder()
        .name("shop")
        .metrics(Metrics::Sampled)
        .quiet()
        .shutdown_limit(Duration::from_secs(20))
        .build()?;
    // Crashes are expected: count them instead of printing them.
    let mut events = system.events().capacity(1_000_000);
    if options.chaos {
        // Do not print the messages of expected panics. Set after the inspector's start, this hook
        // would replace the one that takes backtraces.
        std::panic::set_hook(Box::new(|_| {}));
    }
    if let Some(address) = &options.inspect {
        let inspector = Inspector::builder()
            .controls(true)
            .serve(&system, address)?;
        eprintln!("inspector: {}", inspector.url());
    }
    let journal = Journal::temporary()?;
    let shop = Shop::start(&system, Premises::new(&journal)).wait()?;

    let over = Arc::new(AtomicBool::new(false));
    let trouble = options.chaos.then(|| {
        let slowdown = if options.inspect.is_some() { 40 } else { 1 };
        let (shop, over) = (shop.clone(), Arc::clone(&over));
        thread::spawn(move || chaos::cause_faults(&shop, &over, slowdown))
    });
    let accepted = take_orders(&shop.desk(), &options, &leave);
    let interrupted = leave.load(Relaxed);
    if interrupted {
        // Cause no more faults, so that the open orders are done in time.
        over.store(true, Relaxed);
    }
    finish(&shop, accepted, Duration::from_secs(options.patience))?;
    over.store(true, Relaxed);
    let faults = trouble.map(|trouble| trouble.join().unwrap_or_default());

    // The last planned panic must be over, because a crash in a shutdown makes it fail.
    zctor::wait(system.idle())??;
    println!("{}", shop.running_tree());
    system.shutdown().wait()?;
    let (mut crashes, mut restarts) = (0, 0);
    while let Some(event) = events.try_next() {
        match event.kind() {
            zctor::EventKind::Crashed(_) => crashes += 1,
            zctor::EventKind::Started if event.incarnation() > 1 => restarts += 1,
            _ => {}
        }
    }
    if let Some(faults) = faults {
        println!("chaos: {faults}; {crashes} crashes, {restarts} restarts");
    }
    let account = journal.account()?;
    println!("{account}");
    if interrupted {
        println!("interrupted: all that was accepted is done");
    }
    if account.accepted() != accepted || !account.is_balanced() {
        return Err(Failure::msg(format!(
            "the account is wrong: {accepted} were accepted"
        )));
    }
    Ok(())
}

/// Places orders, each until it is accepted. Returns the number of accepted orders.
fn take_orders(desk: &DeskHandle, options: &Options, leave: &AtomicBool) -> u64 {
    let mut order = 0;
    let watched = options.inspect.is_some();
    while !leave.load(Relaxed) && (options.forever || watched || order < options.orders) {
        if watched {
            thread::sleep(Duration::from_millis(2));
        }
        match desk.place(order).timeout(Duration::from_secs(1)).wait() {
            Ok(()) => order += 1,
            // The order may have been accepted nevertheless. Placing it twice is safe.
            Err(_) => thread::sleep(Duration::from_millis(1)),
        }
    }
    order
}

/// Waits until no order is open.
fn finish(shop: &ShopHandle, accepted: u64, patience: Duration) -> zctor::Result<()> {
    let begun = Instant::now();
    loop {
        let done = shop.ledger().done().timeout(Duration::from_secs(1)).wait();
        if done.is_ok_and(|done| done >= accepted) {
            return Ok(());
        }
        if begun.elapsed() > patience {
            return Err(Failure::msg(format!(
                "orders were still open after {patience:?}"
            )));
        }
        thread::sleep(Duration::from_millis(10));
    }
}
