//! A whole service, in the way that users write it.

use serde::{Deserialize, Serialize};
use zctor::prelude::*;
use zctor_durable::prelude::*;

use crate::rig::{Folder, in_memory, on_both, wallets};
use crate::support::{HANG, within};
use crate::{HOUR, SECOND, YEAR};

#[actor(durable, key = String)]
pub enum Wallet {
    #[reply(u64)]
    Deposit { cents: u64 },
    #[reply(u64, error = Overdrawn)]
    Transfer { to: String, cents: u64 },
    #[query]
    #[reply(u64)]
    Balance,
    #[internal]
    FallDormant,
}

#[derive(Debug, PartialEq, Serialize, Deserialize)]
pub struct Overdrawn;

#[derive(Default, Serialize, Deserialize)]
pub struct WalletState {
    cents: u64,
    dormant: bool,
}

#[handlers]
impl WalletActor for WalletState {
    fn deposit(&mut self, cents: u64, ctx: &mut Context<Wallet>) -> u64 {
        ctx.timer("dormant").after(YEAR, Wallet::FallDormant);
        self.cents += cents;
        self.cents
    }
    fn transfer(
        &mut self,
        to: String,
        cents: u64,
        ctx: &mut Context<Wallet>,
    ) -> Result<u64, Overdrawn> {
        self.cents = self.cents.checked_sub(cents).ok_or(Overdrawn)?;
        ctx.tell(to, Wallet::Deposit { cents });
        Ok(self.cents)
    }
    fn balance(&self) -> u64 {
        self.cents
    }
    fn fall_dormant(&mut self) {
        self.dormant = true;
    }
}

#[test]
fn transfer_that_is_repeated_after_a_restart_moves_the_money_once() {
    on_both(async |rig| {
        wallets(&rig.open().await)
            .await
            .get("alice")
            .deposit(100)
            .await
            .unwrap();
        for _ in 0..2 {
            rig.stop().await;
            let wallets = wallets(&rig.open().await).await;
            let alice = wallets.get("alice");
            let transfer = alice.transfer("bob".to_owned(), 30).id("request");
            assert_eq!(transfer.await.unwrap(), 70);
            let refused = alice.transfer("bob".to_owned(), 71).await;
            assert!(matches!(refused, Err(AskError::Failed(Overdrawn))));
            rig.sleep(SECOND).await;
            assert_eq!(wallets.get("bob").balance().await.unwrap(), 30);
        }
    });
}

#[test]
fn timer_of_a_year_is_postponed_by_a_deposit_and_outlives_the_process() {
    in_memory(async |rig| {
        for _ in 0..2 {
            let wallets = wallets(&rig.open().await).await;
            wallets.get("alice").deposit(1).await.unwrap();
            rig.sleep(YEAR / 2).await;
            rig.node.restart();
        }
        drop(wallets(&rig.open().await).await);
        let stored = || rig.database.state("Wallet", "alice").unwrap();
        rig.sleep(YEAR / 2 - HOUR).await;
        assert_eq!(stored(), r#"{"cents":2,"dormant":false}"#);
        rig.sleep(HOUR + SECOND).await;
        assert_eq!(stored(), r#"{"cents":2,"dormant":true}"#);
    });
}

pub const KEYS: [&str; 5] = ["a", "b", "c", "d", "e"];

/// Moves money among [`KEYS`]. Each request is sent twice at once.
pub async fn shuffle(wallets: Durable<Wallet>, client: usize, rounds: usize) {
    for round in 0..rounds {
        let (from, to) = (KEYS[(client + round) % 5], KEYS[(client + 3 * round) % 5]);
        let ask = || {
            wallets
                .get(from)
                .transfer(to.to_owned(), 1)
                .id(format!("{client}/{round}"))
        };
        let (first, second) = (ask().timeout(HANG).send(), ask().timeout(HANG).send());
        assert_eq!(first.await.unwrap(), second.await.unwrap());
    }
}

/// Waits until the tells have arrived, and the balances of [`KEYS`] add up to `total`.
pub async fn await_total(system: &System, wallets: &Durable<Wallet>, total: u64) {
    loop {
        let mut sum = 0;
        for key in KEYS {
            sum += wallets.get(key).balance().timeout(HANG).await.unwrap();
        }
        assert!(sum <= total, "{sum}");
        if sum == total {
            return;
        }
        system.sleep(crate::MS).await;
    }
}

#[test]
fn money_is_conserved_on_threads() {
    within(5, || {
        let mut runtime = tokio::runtime::Builder::new_multi_thread();
        let runtime = runtime.worker_threads(3).enable_all().build().unwrap();
        runtime.block_on(async {
            let folder = Folder::new();
            for (is_on_tokio, is_file) in [(true, true), (false, true), (true, false)] {
                let builder = System::builder().shutdown_limit(HANG);
                let builder = if is_on_tokio {
                    builder.on_tokio()
                } else {
                    builder.workers(3)
                };
                let system = builder.build().unwrap();
                let store = match is_file {
                    true => Store::open(&system, folder.0.join(is_on_tokio.to_string()))
                        .await
                        .unwrap(),
                    false => Store::memory(&system),
                };
                let wallets = wallets(&store).await;
                for key in KEYS {
                    wallets.get(key).deposit(1_000).timeout(HANG).await.unwrap();
                }
                let clients =
                    (0..16).map(|client| tokio::spawn(shuffle(wallets.clone(), client, 20)));
                for client in Vec::from_iter(clients) {
                    client.await.unwrap();
                }
                await_total(&system, &wallets, 5_000).await;
                system.shutdown().await.unwrap();
            }
        });
    });
}
