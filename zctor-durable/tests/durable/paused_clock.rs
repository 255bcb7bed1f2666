//! A store in memory follows tokio's paused clock.

use tokio::time::{Instant, sleep};
use zctor::prelude::*;
use zctor_durable::prelude::*;
use zctor_durable::sim::Database;

use crate::rig::wallets;
use crate::{HOUR, SECOND, YEAR};

#[tokio::test(start_paused = true)]
async fn calls_and_tells_take_no_time() -> zctor::Result<()> {
    let system = System::on_tokio()?;
    let (wallets, began) = (wallets(&Store::memory(&system)).await, Instant::now());
    for key in 0..20 {
        let wallet = wallets.get(key.to_string());
        assert_eq!(wallet.deposit(3).await?, 3);
        let transfer = wallet.transfer("bank".to_owned(), 2).id("request");
        assert_eq!(transfer.await.unwrap(), 1);
    }
    assert!(began.elapsed().is_zero());
    sleep(SECOND).await;
    assert_eq!(wallets.get("bank").balance().await?, 40);
    system.shutdown().await
}

#[tokio::test]
async fn timer_that_was_set_before_the_pause_fires_when_it_is_due() -> zctor::Result<()> {
    let (system, database) = (System::on_tokio()?, Database::new());
    let wallets = wallets(&database.open(&system)).await;
    wallets.get("alice").deposit(1).timeout(YEAR).await?;
    tokio::time::pause();
    let stored = || database.state("Wallet", "alice").unwrap();
    sleep(YEAR - HOUR).await;
    assert_eq!(stored(), r#"{"cents":1,"dormant":false}"#);
    sleep(HOUR + SECOND).await;
    assert_eq!(stored(), r#"{"cents":1,"dormant":true}"#);
    system.shutdown().await
}

#[tokio::test(start_paused = true)]
async fn system_that_is_only_dropped_commits_its_queued_calls() -> zctor::Result<()> {
    let system = System::builder().on_tokio().grace(HOUR).build()?;
    let database = Database::new();
    let wallets = wallets(&database.open(&system)).await;
    let _deposit = wallets.get("alice").deposit(1).send();
    drop(system);
    let stored = database.state("Wallet", "alice").unwrap();
    assert_eq!(stored, r#"{"cents":1,"dormant":false}"#);
    Ok(())
}
