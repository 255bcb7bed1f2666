//! Runs the main job of each published package. The argument is the folder with their programs.

use std::path::Path;
use std::process::Command;

use serde::{Deserialize, Serialize};
use zctor::prelude::*;
use zctor_cluster::link::Direct;
use zctor_cluster::{Cluster, Config};
use zctor_durable::prelude::*;

#[derive(Default, Serialize, Deserialize)]
struct Sum(u64);

macro_rules! adder {
    ($name:ident, $handlers:ident, $($options:tt)*) => {
        #[actor($($options)*)]
        enum $name {
            #[reply(u64)]
            Add(u64),
        }

        #[handlers]
        impl $handlers for Sum {
            fn add(&mut self, amount: u64) -> u64 {
                self.0 += amount;
                self.0
            }
        }
    };
}

adder!(Counter, CounterActor, remote);
adder!(Ledger, LedgerActor, replicated);
adder!(Wallet, WalletActor, durable, key = String);

fn main() -> zctor::Result<()> {
    durable_state_survives_its_system()?;
    node_calls_remote_and_replicated_actors()?;
    top_shows_the_actors_of_an_inspector()
}

/// Durable actors run on zctor-keyed and zctor-codec, and report to zctor-health.
fn durable_state_survives_its_system() -> zctor::Result<()> {
    for expected in [4321, 8642] {
        let system = System::new()?;
        let store = Store::open(&system, "wallets.db").wait()?;
        let wallets = Wallet::durable(&store, |_key| Sum(0)).wait()?;
        assert_eq!(wallets.get("alice").add(4321).wait()?, expected);
        assert!(!zctor_health::collect(&system).checks.is_empty());
        system.shutdown().wait()?;
    }
    let arguments = ["key", "Wallet", "alice", "wallets.db"];
    assert_prints("zctor-durable", &arguments, "8642")
}

fn node_calls_remote_and_replicated_actors() -> zctor::Result<()> {
    let (system_a, system_b) = (System::new()?, System::new()?);
    let config = |name| Config::new(name, Direct::new("127.0.0.1:0"));
    let a = Cluster::join(&system_a, config("a")).wait()?;
    let b = Cluster::join(&system_b, config("b").seed(a.address())).wait()?;
    a.register("visits", &Counter::spawn(&system_a, Sum(1)))?;
    assert_eq!(b.lookup::<Counter>("visits").wait()?.add(2).wait()?, 3);

    let group = zctor_raft::Config::new(["a"], zctor_raft::Storage::memory());
    let replica = Ledger::replicate(&a, "ledger", group, Sum(1)).wait()?;
    assert_eq!(replica.handle().add(2).wait()?, 3);
    system_b.shutdown().wait()?;
    system_a.shutdown().wait()
}

fn top_shows_the_actors_of_an_inspector() -> zctor::Result<()> {
    let system = System::new()?;
    let counter = Counter::spawn(&system, Sum(1));
    assert_eq!(counter.add(2).wait()?, 3);
    let inspector = zctor_inspector::serve(&system, "127.0.0.1:0")?;
    assert_prints("zctor-top", &["--once", &inspector.url()], "Counter")?;
    system.shutdown().wait()
}

fn assert_prints(program: &str, arguments: &[&str], expected: &str) -> zctor::Result<()> {
    let folder = std::env::args_os().nth(1).expect("the programs' folder");
    let output = Command::new(Path::new(&folder).join(program))
        .args(arguments)
        .output()?;
    let is_printed = String::from_utf8_lossy(&output.stdout).contains(expected);
    assert!(
        output.status.success() && is_printed,
        "{program} should print {expected:?}: {output:?}"
    );
    Ok(())
}
