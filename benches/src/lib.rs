//! Benchmarks zctor against other libraries:
//! `cargo run --release --manifest-path benches/Cargo.toml`.

#![forbid(unsafe_code)]

mod arguments;
mod driver;
mod figures;
pub mod heap;
mod libraries;
mod machine;
mod rows;
mod table;
mod valgrind;
mod work;

use std::process::ExitCode;

use crate::arguments::Command;

/// Runs either program: the one that measures time, or the one that measures memory.
pub fn run() -> ExitCode {
    match arguments::parse(std::env::args().skip(1)) {
        Ok(Command::One { library, trial }) => {
            exit_on_panic();
            // The driver reads this output.
            if let Some(figure) = (library.measure)(&trial) {
                println!("{figure}");
            }
            ExitCode::SUCCESS
        }
        Ok(Command::All(plan)) => driver::run(&plan),
        Err(text) => {
            eprintln!("{text}");
            ExitCode::from(2)
        }
    }
}

/// Ends the process when an actor panics: the measurement would wait for it forever.
fn exit_on_panic() {
    let print = std::panic::take_hook();
    std::panic::set_hook(Box::new(move |panic| {
        print(panic);
        std::process::exit(1);
    }));
}
