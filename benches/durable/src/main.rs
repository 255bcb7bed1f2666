//! The example `bank` through HTTP, beside the same routes on plain SQL and on Restate:
//! `cargo run --release --manifest-path benches/durable/Cargo.toml [-- MODE]`.
//!
//! Each run has new stores in the folder `TMPDIR`, which must be on a real disk. benches/README.md
//! describes the modes, and says how to add Restate.

#![forbid(unsafe_code)]

mod address;
mod baselines;
mod client;
mod compare;
mod growth;
#[path = "../../../zctor-durable/examples/bank/http.rs"]
mod http;
mod load;
mod nodes;
mod options;
mod postgres;
mod process;
mod report;
mod scale;
mod serve;
mod servers;
#[path = "../../../zctor-durable/examples/bank/wallet.rs"]
mod wallet;

use std::path::PathBuf;

use tokio::runtime::{Builder, Runtime};

use crate::options::Options;

fn main() {
    let options = Options::read();
    let threads = || Runtime::new().unwrap();
    let client = || Builder::new_current_thread().enable_all().build().unwrap();
    match Vec::from_iter(options.words.iter().map(String::as_str))[..] {
        ["serve", name, location] => threads().block_on(serve::serve(name, location, &options)),
        ["start", keys, file] => {
            threads().block_on(scale::start(keys.parse().unwrap(), file.as_ref()));
        }
        ["scale"] => scale::curve(&Folder::new().0),
        ["nodes"] => client().block_on(nodes::curve(&Folder::new().0, &options)),
        ["growth"] => client().block_on(growth::watch(&Folder::new().0, &options)),
        ["postgres", ref wanted @ ..] => {
            client().block_on(compare::on_postgres(wanted, &Folder::new().0, &options));
        }
        ref wanted => client().block_on(compare::on_sqlite(wanted, &Folder::new().0, &options)),
    }
}

/// A temporary folder, which is removed even after a panic.
struct Folder(PathBuf);

impl Folder {
    fn new() -> Folder {
        let path = std::env::temp_dir().join(format!("zctor-bank-{}", std::process::id()));
        std::fs::create_dir(&path).unwrap();
        Folder(path)
    }
}

impl Drop for Folder {
    fn drop(&mut self) {
        let _ = std::fs::remove_dir_all(&self.0);
    }
}
