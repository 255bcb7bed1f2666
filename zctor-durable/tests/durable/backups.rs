//! Copies of an open store.

use std::fs;

use zctor::prelude::*;
use zctor_durable::prelude::*;

use crate::rig::{Folder, fails_with, on_file, wallets};
use crate::support::{HANG, within};
use crate::wallet::{KEYS, await_total, shuffle};

#[test]
fn backups_under_load_restore_all_the_money() {
    within(5, || {
        let runtime = tokio::runtime::Builder::new_current_thread().build();
        runtime.unwrap().block_on(async {
            let folder = Folder::new();
            let start = async |name: &str| {
                let system = System::builder()
                    .workers(2)
                    .shutdown_limit(HANG)
                    .build()
                    .unwrap();
                let store = Store::open(&system, folder.0.join(name)).await.unwrap();
                (wallets(&store).await, store, system)
            };
            let (wallets, store, system) = start("live.db").await;
            for key in KEYS {
                wallets
                    .get(key)
                    .deposit(1_000_000)
                    .timeout(HANG)
                    .await
                    .unwrap();
            }
            let clients = Vec::from_iter(
                (0..8).map(|client| tokio::spawn(shuffle(wallets.clone(), client, 100_000))),
            );
            let names = ["first.db", "it's the second.db", "third.db"];
            for name in names {
                shuffle(wallets.clone(), name.len() + 8, 3).await;
                store.backup(folder.0.join(name)).await.unwrap();
            }
            for client in clients {
                client.abort();
                assert!(client.await.is_err_and(|error| error.is_cancelled()));
            }
            system.shutdown().await.unwrap();
            for name in names {
                let (wallets, _, system) = start(name).await;
                await_total(&system, &wallets, 5_000_000).await;
                system.shutdown().await.unwrap();
            }
        });
    });
}

#[test]
fn backup_overwrites_nothing_and_names_what_is_wrong() {
    on_file(async |rig| {
        let store = rig.open().await;
        fs::write(rig.beside("taken"), "mine").unwrap();
        for name in ["taken", "actors.db"] {
            fails_with(store.backup(rig.beside(name)).await, &[name, "exists"]);
        }
        assert_eq!(fs::read(rig.beside("taken")).unwrap(), b"mine");
        fails_with(
            store.backup(rig.beside("missing/copy.db")).await,
            &["copy.db"],
        );
        fails_with(
            Store::memory(&rig.sim).backup(rig.beside("copy.db")).await,
            &["memory"],
        );
    });
}
