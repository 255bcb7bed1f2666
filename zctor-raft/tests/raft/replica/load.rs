//! Real threads: a group keeps its leader and its leases while its nodes have a backlog of messages.

use std::sync::{Arc, RwLock};
use std::time::Duration;

use zctor::prelude::*;
use zctor_cluster::Cluster;
use zctor_cluster::link::Direct;
use zctor_raft::coordination::Coordinator;
use zctor_raft::{Config, Storage};

use super::shutdown::{Wallet, WalletState};
use super::world::{Journal, Lines};
use crate::executors;

const LIMIT: Duration = Duration::from_secs(120);

#[actor]
enum Hog {
    /// Blocks its worker until the lock is free.
    Block(Arc<RwLock<()>>),
}

struct HogState;

#[handlers]
impl HogActor for HogState {
    fn block(&mut self, value: Arc<RwLock<()>>) {
        drop(value.read());
    }
}

fn node(system: &System) -> zctor_cluster::Pending<Cluster> {
    let config = zctor_cluster::Config::new("a", Direct::new("127.0.0.1:0"));
    Cluster::join(system, config)
}

#[test]
fn commands_and_renewals_need_no_worker_and_no_thread_for_blocking_work() -> zctor::Result<()> {
    let builder = executors::builder_with(1).blocked_after(Duration::MAX);
    let system = builder.quiet().build()?;
    let lock = Arc::new(RwLock::new(()));
    let blocking = lock.write().unwrap();
    Hog::spawn(&system, HogState).block(Arc::clone(&lock))?;
    for _ in 0..600 {
        let lock = Arc::clone(&lock);
        drop(system.spawn_blocking(move || drop(lock.read())));
    }
    let cluster = node(&system).timeout(LIMIT).wait()?;
    let config = || Config::new(["a"], Storage::memory());
    let journal = Journal::replicate(&cluster, "journal", config(), Lines::default());
    let journal = journal.timeout(LIMIT).wait()?.handle();
    assert_eq!(journal.write("line".into()).timeout(LIMIT).wait()?, 1);

    Coordinator::replicate(&cluster, "locks", config())
        .timeout(LIMIT)
        .wait()?;
    let locks = Coordinator::connect(&cluster, "locks");
    let lease = locks
        .acquire("job", Duration::from_secs(10))
        .timeout(LIMIT)
        .wait()?;
    // Only a renewal makes the remaining time grow.
    let mut before = lease.remaining();
    while std::mem::replace(&mut before, lease.remaining()) >= before {
        assert!(lease.is_held());
        std::thread::sleep(Duration::from_millis(20));
    }
    drop(blocking);
    system.shutdown().wait()
}

#[test]
#[ignore = "needs `--features zctor/tokio`"]
fn replica_works_in_real_time_under_a_paused_clock() -> zctor::Result<()> {
    let mut runtime = tokio::runtime::Builder::new_current_thread();
    let runtime = runtime.enable_time().start_paused(true).build()?;
    runtime.block_on(async {
        let system = executors::on_current_runtime().quiet().build()?;
        let cluster = node(&system).timeout(LIMIT).await?;
        let config = Config::new(["a"], Storage::memory());
        let replica = Journal::replicate(&cluster, "journal", config, Lines::default()).await?;
        let locks = Config::new(["a"], Storage::memory());
        Coordinator::replicate(&cluster, "locks", locks).await?;
        let lease = Coordinator::connect(&cluster, "locks")
            .acquire("job", LIMIT)
            .await?;
        tokio::time::sleep(100 * LIMIT).await;
        assert!(lease.is_held());
        assert_eq!(replica.handle().write("line".into()).await?, 1);
        let wallet = Wallet::spawn(&system, WalletState(replica.handle()));
        wallet.deposit()?;
        system.shutdown().await?;
        assert!(wallet.stopped().await.is_orderly());
        Ok(())
    })
}
