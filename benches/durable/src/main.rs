//! The example `bank` through HTTP, beside the same routes on plain SQL and on Restate:
//! `cargo run --profile no-lto --manifest-path benches/durable/Cargo.toml [-- MODE]`.
//!
//! Each run has new stores in the folder `TMPDIR`, which must be on a real disk. benches/README.md
//! describes the modes, and says how to add Restate.

#![forbid(unsafe_code)]

mod address;
mod baselines;
mod chores;
mod client;
mod commits;
mod compare;
mod crowd;
mod gauges;
mod growth;
#[path = "../../../zctor-durable/examples/bank/http.rs"]
mod http;
mod intake;
mod jobs;
mod links;
mod load;
mod network;
mod nodes;
mod old_store;
mod options;
mod orders;
mod postgres;
mod process;
mod report;
mod rows;
mod scale;
mod serve;
mod servers;
mod waiting;
mod wallet;
mod watches;
mod workflows;

use tokio::runtime::{Builder, Runtime};
use zctor_rig::Folder;

use crate::options::Options;

fn main() {
    let options = Options::read();
    let threads = || Runtime::new().unwrap();
    let client = || Builder::new_current_thread().enable_all().build().unwrap();
    match Vec::from_iter(options.words.iter().map(String::as_str))[..] {
        ["serve", name] => threads().block_on(serve::serve(name, &options)),
        ["start", keys, file] => {
            threads().block_on(scale::start(keys.parse().unwrap(), file.as_ref()));
        }
        ["commits", message, lines, calls] => {
            let (lines, calls) = (lines.parse().unwrap(), calls.parse().unwrap());
            threads().block_on(commits::run(Folder::new().path(), message, lines, calls));
        }
        ["scale"] => scale::curve(Folder::new().path()),
        ["old"] => threads().block_on(old_store::on_sqlite(Folder::new().path(), &options)),
        ["old", "postgres"] => threads().block_on(old_store::on_postgres(&options)),
        ["chores", ..] => threads().block_on(chores::measure(Folder::new().path(), &options)),
        ["network", ..] => client().block_on(network::compare(&options)),
        ["workflows"] => client().block_on(workflows::compare(Folder::new().path(), &options)),
        ["jobs", ..] => threads().block_on(jobs::measure(Folder::new().path(), &options)),
        ["intake", ..] => threads().block_on(intake::measure(&options)),
        ["waiting"] => client().block_on(waiting::on_sqlite(Folder::new().path(), &options)),
        ["waiting", "postgres"] => client().block_on(waiting::on_postgres(&options)),
        ["watches", ..] => client().block_on(watches::measure(&options)),
        ["rows", ..] => client().block_on(rows::measure(Folder::new().path(), &options)),
        ["nodes"] => client().block_on(nodes::curve(&options)),
        ["links"] => client().block_on(links::compare(&options)),
        ["growth"] => client().block_on(growth::watch(&options)),
        ["postgres", ref wanted @ ..] => {
            client().block_on(compare::on_postgres(wanted, Folder::new().path(), &options));
        }
        ref wanted => client().block_on(compare::on_sqlite(wanted, Folder::new().path(), &options)),
    }
}
