//! A market to look at in the inspector. Commands on stdin cause trouble in it.
//!
//! ```sh
//! cargo run -p zctor-inspector --example demo --features tracing
//! ```

mod market;

use std::time::{Duration, Instant};
use std::{io, thread};

use clap::Parser;
use zctor::Metrics;
use zctor::prelude::*;
use zctor_inspector::Inspector;
use zctor_keyed::prelude::*;

use crate::market::{GateHandle, Market, MarketHandle, Premises};

const COMMANDS: &str = "commands:
  stall SECONDS   the bank takes this long for its next charge
  jam             a packer panics
  visitor NAME    starts an actor with this name
  faint NAME      that actor panics
  greet NAME      asks that actor ten times a second from now on, with a short timeout
  crowd COUNT     starts many actors
  cart KEY        puts an item into the cart with this key
  carts COUNT     does that for many customers
  quit";

#[derive(Parser)]
#[command(after_help = COMMANDS)]
struct Options {
    /// Address of the inspector.
    #[arg(long, default_value = "127.0.0.1:7070")]
    inspect: String,
    /// Require this token.
    #[arg(long)]
    token: Option<String>,
    /// Milliseconds between two frames.
    #[arg(long, default_value_t = 1000)]
    interval: u64,
    /// Leave metrics off.
    #[arg(long)]
    no_metrics: bool,
    /// Leave pause, stop, kill and restart off.
    #[arg(long)]
    no_controls: bool,
}

#[actor]
enum Visitor {
    Faint,
    #[reply(())]
    #[timeout("500ms")]
    Greet,
}

#[derive(Debug)]
struct Guest(String);

#[handlers(inspect)]
impl VisitorActor for Guest {
    fn faint(&mut self) {
        panic!("{} has fainted", self.0);
    }

    fn greet(&mut self) {}
}

#[actor(key = String, idle = "10m")]
enum Cart {
    Add,
}

#[derive(Debug, Default)]
struct CartState {
    items: u32,
}

#[handlers(inspect)]
impl CartActor for CartState {
    fn add(&mut self) {
        self.items += 1;
    }
}

fn main() -> zctor::Result<()> {
    let options = Options::parse();
    let metrics = if options.no_metrics {
        Metrics::Off
    } else {
        Metrics::Sampled
    };
    let system = System::builder().name("market").metrics(metrics).build()?;
    let market = Market::start(&system, Premises).wait()?;
    let carts = Cart::keyed(&system, |_| CartState::default());

    let mut builder = Inspector::builder()
        .controls(!options.no_controls)
        .interval(Duration::from_millis(options.interval));
    if let Some(token) = options.token {
        builder = builder.token(token);
    }
    let inspector = builder.serve(&system, options.inspect.as_str())?;
    eprintln!("inspector: {}\n{COMMANDS}", inspector.url());

    let gate = market.gate();
    let for_orders = system.unowned();
    let orders = thread::spawn(move || send_orders(&for_orders, &gate));
    let mut visitors = Vec::new();
    for line in io::stdin().lines() {
        let line = line?;
        if line == "quit" {
            system.shutdown().wait()?;
            break;
        }
        if let Err(error) = run(&line, &system, &market, &carts, &mut visitors) {
            eprintln!("{error}");
        }
    }
    // Without a terminal the input ends at once, and the market goes on.
    let _ = orders.join();
    // Open pages learn of the end with their next request.
    thread::sleep(Duration::from_secs(3));
    Ok(())
}

fn run(
    line: &str,
    system: &System,
    market: &MarketHandle,
    carts: &Keyed<Cart>,
    visitors: &mut Vec<VisitorHandle>,
) -> zctor::Result<()> {
    let visitor = |name: String| {
        Visitor::builder(Guest(name.clone()))
            .name(name)
            .spawn(system)
    };
    let find = |name: &str| {
        let found = system.whereis::<Visitor>(name);
        found.ok_or_else(|| Failure::msg("no visitor has this name"))
    };
    match line.split_once(' ').unwrap_or((line, "")) {
        ("stall", seconds) => market.bank().stall(Duration::from_secs(seconds.parse()?))?,
        ("jam", _) => market.warehouse().packer(1).jam().try_now()?,
        ("visitor", name) => visitors.push(visitor(name.to_owned())?),
        ("faint", name) => find(name)?.faint()?,
        ("greet", name) => system.spawn(greet(system.unowned(), find(name)?)),
        ("crowd", count) => {
            for _ in 0..count.parse::<u32>()? {
                visitors.push(visitor(format!("visitor-{}", visitors.len() + 1))?);
            }
        }
        ("cart", key) => carts.get(key).add()?,
        ("carts", count) => {
            for customer in 0..count.parse::<u32>()? {
                carts.get(format!("customer-{customer}")).add()?;
            }
        }
        _ => eprintln!("{COMMANDS}"),
    }
    Ok(())
}

async fn greet(system: System, visitor: VisitorHandle) {
    while visitor.is_alive() {
        let visitor = visitor.clone();
        system.spawn(async move { _ = visitor.greet().await });
        system.sleep(Duration::from_millis(100)).await;
    }
}

/// Sends about a hundred orders a second, in waves, until the shutdown or the exit of the gate.
fn send_orders(system: &System, gate: &GateHandle) {
    let begun = Instant::now();
    let mut order = 0;
    while !system.is_shutting_down() && gate.order(order).is_ok() {
        let seconds = begun.elapsed().as_secs_f64();
        let rate = 110.0 + 35.0 * (seconds / 7.0).sin() + 15.0 * (seconds / 1.7).sin();
        thread::sleep(Duration::from_secs_f64(1.0 / rate));
        order += 1;
    }
}
