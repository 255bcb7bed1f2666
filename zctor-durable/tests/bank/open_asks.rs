//! The first release on a file with open asks, as after a rollback.

use serde::{Deserialize, Serialize};
use zctor::prelude::*;
use zctor_durable::Outcome;
use zctor_durable::prelude::*;
use zctor_rig::bank::{Node, Tables};
use zctor_rig::{Folder, patience, wait_until};

use crate::setup::{File, deposit, first_release};

/// A later version of the wallet of `bank`.
#[actor(durable, key = String)]
enum Wallet {
    #[reply(u64)]
    Deposit { cents: u64 },
    #[internal]
    Credit { cents: u64 },
    /// Asks a wallet and a worker, and adds both replies to the balance.
    Borrow,
    #[internal]
    Lent(Outcome<u64>),
}

#[derive(Default, Serialize, Deserialize)]
struct WalletState {
    cents: u64,
}

#[handlers]
impl WalletActor for WalletState {
    fn deposit(&mut self, cents: u64) -> u64 {
        self.cents += cents;
        self.cents
    }

    fn credit(&mut self, cents: u64) {
        self.cents += cents;
    }

    fn borrow(&mut self, ctx: &mut Context<Wallet>) {
        ctx.ask::<Wallet>("bob").deposit(100).then(Wallet::Lent);
        ctx.tell("bob", Wallet::Credit { cents: 1_000 });
        ctx.job::<Mint>().coin().then(Wallet::Lent);
    }

    fn lent(&mut self, cents: Outcome<u64>) -> zctor::Result<()> {
        self.cents += cents.into_result()?;
        Ok(())
    }
}

#[actor(durable, worker)]
enum Mint {
    #[reply(u64)]
    Coin,
}

struct MintState;

#[handlers]
impl MintActor for MintState {
    fn coin(&self) -> u64 {
        20
    }
}

/// Runs today's version until the query has this result.
fn run_until(file: &File, start: impl FnOnce(&Store), query: &str, expected: &[&str]) {
    let system = System::new().unwrap();
    start(&Store::open(&system, &file.0).wait().unwrap());
    wait_until(query, || file.rows(query) == expected);
    system.shutdown().wait().unwrap();
}

fn wallets(store: &Store) -> Durable<Wallet> {
    Wallet::durable(store, |_| WalletState::default())
        .wait()
        .unwrap()
}

#[test]
#[ignore = "needs the Git history"]
fn first_release_serves_keys_with_open_asks_and_leaves_the_asks_waiting() {
    let folder = Folder::new();
    let file = File(folder.path().join("bank.db").display().to_string());
    let rows = "SELECT kind || ' ' || count(*) FROM zctor_messages GROUP BY kind";
    let balances = "SELECT key || ' ' || state FROM zctor_states ORDER BY key";
    let borrow = |store: &Store| {
        wallets(store)
            .get("ann")
            .borrow()
            .timeout(patience())
            .wait()
            .unwrap()
    };
    // Bob's state is from the future for now, so his messages stay.
    run_until(&file, |_| {}, rows, &[]);
    let sql = rusqlite::Connection::open(&file.0).unwrap();
    let bob = r#"INSERT INTO zctor_states VALUES ('Wallet', 'bob', 2, '{"cents":0}')"#;
    sql.execute(bob, []).unwrap();
    run_until(&file, borrow, rows, &["Mint 1", "Wallet 4"]);
    let mint = |store: &Store| Mint::worker(store, MintState).wait().unwrap();
    run_until(&file, mint, rows, &["Wallet 5"]);
    sql.execute("UPDATE zctor_states SET version = 1", [])
        .unwrap();
    drop(sql);

    let mut node = Node::new("bank");
    node.start(first_release(), &file.0);
    wait_until("it has met both", || {
        node.log().matches("stored ask").count() >= 2
    });
    for key in ["ann", "bob"] {
        assert_eq!(node.answer(&deposit(key, 1)).number(), Some(1));
    }
    node.terminate();
    assert_eq!(file.rows(rows), ["Wallet 5"]);

    run_until(&file, |store| drop(wallets(store)), rows, &[]);
    assert_eq!(
        file.rows(balances),
        [r#"ann {"cents":122}"#, r#"bob {"cents":1101}"#]
    );
}
