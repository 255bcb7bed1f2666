//! A web shop with a switch for each trouble that the inspector knows. Type the name of a trouble,
//! and watch the first line of the page name its cause. Type `off`, and it is green again.
//!
//! ```sh
//! cargo run -p zctor-inspector --example troubles
//! ```

mod shop;
mod traffic;
mod trouble;

use std::time::Duration;
use std::{env, io, thread};

use zctor::{Metrics, System};
use zctor_inspector::Inspector;

use crate::shop::{Conn, ConnKind, POLL, State};
use crate::trouble::TROUBLES;

fn main() -> zctor::Result<()> {
    let address = env::args().nth(1);
    let builder = System::builder().name("shop").metrics(Metrics::Sampled);
    // The reports of the planted crashes would hide the list of commands.
    let system = builder.quiet().build()?;
    std::panic::set_hook(Box::new(|_| {}));
    let inspector = Inspector::builder()
        .long_poll::<Conn>(ConnKind::Poll, POLL)
        .serve(&system, address.as_deref().unwrap_or("127.0.0.1:7070"))?;
    let state = State::new(&system);
    let _check = traffic::start(&system, &state);

    println!("inspector: {}", inspector.url());
    print_commands();
    for line in io::stdin().lines() {
        let line = line?;
        let command = line.trim();
        match TROUBLES.iter().find(|(_, name, _)| *name == command) {
            Some((trouble, ..)) => state.switch.set(Some(*trouble)),
            None if command == "off" => state.switch.set(None),
            None if command == "quit" => {
                state.switch.set(None);
                return system.shutdown().wait();
            }
            None => print_commands(),
        }
    }
    // Without a terminal the input ends immediately, and the shop keeps running.
    loop {
        thread::sleep(Duration::MAX);
    }
}

fn print_commands() {
    for (_, name, description) in TROUBLES {
        println!("  {name:12} {description}");
    }
    println!("  {:12} ends the trouble\n  quit", "off");
}
