//! A release that renames an enum, a field of its state and a column, and its rollback.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use zctor::prelude::*;
use zctor::sim::Sim;
use zctor_health::{Problem, Report};

use crate::Row;
use crate::backend::records::Write;
use crate::backend::table::value::Value;
use crate::backend::table::writes::TableWrite;
use crate::prelude::*;

#[actor(durable, key = u64, appends(Entry))]
enum Wallet {
    #[reply(u32)]
    Deposit,
}

#[derive(Row)]
#[row(table = "entries")]
struct Entry {
    note: Option<String>,
}

#[derive(Default, Serialize, Deserialize)]
struct WalletState {
    cents: u32,
}

#[handlers]
impl WalletActor for WalletState {
    fn deposit(&mut self, ctx: &mut Context<Wallet>) -> u32 {
        ctx.append(Entry {
            note: Some("rent".to_owned()),
        });
        self.cents += 1;
        self.cents
    }
}

#[actor(durable, key = u64, appends(Posting))]
#[tag("Wallet")]
enum Account {
    #[reply(u32)]
    Deposit,
}

#[derive(Row)]
#[row(table = "entries")]
struct Posting {
    purpose: Option<String>,
}

#[derive(Default, Serialize, Deserialize)]
struct AccountState {
    #[serde(rename = "cents")]
    balance: u32,
}

#[handlers]
impl AccountActor for AccountState {
    fn deposit(&mut self, ctx: &mut Context<Account>) -> u32 {
        ctx.append(Posting {
            purpose: Some("food".to_owned()),
        });
        self.balance += 1;
        self.balance
    }
}

async fn problems_after(store: &Store, seconds: u64) -> Vec<Problem> {
    store.system.sleep(Duration::from_secs(seconds)).await;
    let mut report = Report::default();
    store
        .parts
        .tables
        .describe(store.system.now(), &store.parts.traffic, &mut report);
    report
        .problems
        .into_iter()
        .map(|(_, problem)| problem)
        .collect()
}

fn release(path: &std::path::Path, story: impl AsyncFnOnce(&Store)) {
    let sim = Sim::new(0);
    sim.block_on(async {
        story(&Store::open(sim.system(), path).await.unwrap()).await;
        sim.system().shutdown().await.unwrap();
    })
    .unwrap();
}

#[test]
fn warning_for_addition_after_removal_expires() {
    let sim = Sim::new(0);
    let database = crate::sim::Database::new();
    sim.block_on(async {
        let store = database.open(sim.system());
        let wallets = Wallet::durable(&store, |_| WalletState::default())
            .await
            .unwrap();
        for _ in 0..200 {
            wallets.get(1).deposit().await.unwrap();
        }
        let table = store.parts.tables.of("Wallet").remove(0);
        let without_note = [Value::Integer(1), Value::Integer(i64::MAX), Value::Null];
        let write = Write::Table(table, TableWrite::Append(without_note.into()));
        assert!(store.engine.commit(None, vec![write]).await.is_ok());

        let store = database.copy().open(sim.system());
        let accounts = Account::durable(&store, |_| AccountState::default())
            .await
            .unwrap();
        assert_eq!(problems_after(&store, 1).await.len(), 1);
        // These rows push the row without a note out of the sample.
        for _ in 0..200 {
            accounts.get(2).deposit().await.unwrap();
        }
        assert!(problems_after(&store, 2_000).await.is_empty());
    })
    .unwrap();
}

#[test]
fn advised_renames_keep_states_rows_and_rollback() {
    let folder = std::env::temp_dir().join(format!("zctor-renames-{}", std::process::id()));
    let _ = std::fs::remove_dir_all(&folder);
    std::fs::create_dir(&folder).unwrap();
    let path = folder.join("store.db");
    let old_release = |cents| {
        release(&path, async |store| {
            let wallets = Wallet::durable(store, |_| WalletState::default())
                .await
                .unwrap();
            assert_eq!(wallets.get(1).deposit().await.unwrap(), cents);
            assert!(problems_after(store, 1).await.is_empty());

            let mut untagged = store.parts.tables.of("Wallet");
            std::sync::Arc::make_mut(&mut untagged[0]).kind = "Account".to_owned();
            let error = store.prepare_tables("Account", untagged).await.unwrap_err();
            assert!(error.to_string().contains(r#"#[tag("Wallet")]"#), "{error}");
        })
    };
    old_release(1);
    release(&path, async |store| {
        let accounts = Account::durable(store, |_| AccountState::default())
            .await
            .unwrap();
        assert_eq!(accounts.get(1).deposit().await.unwrap(), 2);
        let [problem] = problems_after(store, 1).await.try_into().unwrap();
        assert_eq!(
            problem.text,
            "the column `note` of the table `entries` seems renamed to `purpose`"
        );
        assert_eq!(problems_after(store, 1_000).await.len(), 1);

        let sql = problem.detail.split('`').find(|part| part.ends_with(';'));
        rusqlite::Connection::open(&path)
            .unwrap()
            .execute_batch(sql.unwrap())
            .unwrap();
        assert!(problems_after(store, 11).await.is_empty());
        let rows = accounts.rows::<Posting>().page(9).await.unwrap().rows;
        assert_eq!(
            Vec::from_iter(rows.into_iter().filter_map(|found| found.row.purpose)),
            ["rent", "food"]
        );
    });
    old_release(3);
    std::fs::remove_dir_all(&folder).unwrap();
}
