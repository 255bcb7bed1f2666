//! [`Node`]: a service with wallets, and the assertions that the tests share.

use std::error::Error;
use std::ffi::OsStr;
use std::process::Command;

use zctor::prelude::*;
use zctor_durable::prelude::*;
pub use zctor_rig::succeeds;

use crate::postgres::Server;
use crate::support::{HANG, eventually};
use crate::wallet::{Wallet, WalletState};

pub fn system() -> System {
    let builder = System::builder().workers(1).shutdown_limit(HANG);
    builder.quiet().build().unwrap()
}

pub struct Node {
    pub system: System,
    pub store: Store,
    pub wallets: Durable<Wallet>,
}

impl Node {
    #[track_caller]
    pub fn start(location: impl AsRef<OsStr>) -> Node {
        let system = system();
        Node::on(Store::open(&system, location).wait().unwrap(), system)
    }

    #[track_caller]
    pub fn on(store: Store, system: System) -> Node {
        let wallets = Wallet::durable(&store, |_| WalletState::default());
        Node {
            wallets: wallets.wait().unwrap(),
            system,
            store,
        }
    }

    pub fn deposit(&self, key: &str, cents: u64) -> u64 {
        let wallet = self.wallets.get(key);
        wallet.deposit(cents).timeout(HANG).wait().unwrap()
    }

    pub fn balance(&self, key: &str) -> u64 {
        let wallet = self.wallets.get(key);
        wallet.balance().timeout(HANG).wait().unwrap()
    }

    pub fn stop(self) {
        self.system.shutdown().wait().unwrap();
    }
}

#[track_caller]
pub fn connects(url: &str) {
    let system = system();
    if let Err(error) = Store::open(&system, url).wait() {
        panic!("{url}: {error}");
    }
    system.shutdown().wait().unwrap();
}

/// Asserts that opening fails with all of `words`, and without a password. Each password of these
/// tests has the word "secret".
#[track_caller]
pub fn is_refused(url: &str, words: &[&str]) {
    let error = Store::open(&system(), url).wait().expect_err(url);
    has(&error.to_string(), words);
    let first: &dyn Error = &error;
    for cause in std::iter::successors(Some(first), |&cause| cause.source()) {
        let shown = format!("{cause} {cause:?}");
        assert!(!shown.contains("secret"), "{shown}");
    }
}

#[track_caller]
pub fn has(text: &str, words: &[&str]) {
    println!("{text}");
    for word in words {
        assert!(text.contains(word), "no {word:?} in: {text}");
    }
}

/// Runs `work` while the first read of `zctor_states` takes over a second, which the pool considers slow.
pub fn with_slow_read<T>(server: &Server, work: impl FnOnce() -> T) -> T {
    let lock = "DO $$ BEGIN LOCK zctor.zctor_states;
        WHILE NOT EXISTS (SELECT FROM pg_locks WHERE NOT granted AND relation = 'zctor.zctor_states'::regclass)
        LOOP
            ASSERT clock_timestamp() < now() + interval '100 s', 'nothing has read the table';
            PERFORM pg_sleep(0.01);
        END LOOP;
        PERFORM pg_sleep(1.1);
    END $$";
    let sleepers = "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'";
    std::thread::scope(|scope| {
        scope.spawn(|| server.sql(lock));
        eventually("the table is locked", || server.sql(sleepers) == "1");
        work()
    })
}

/// Returns the program `zctor-durable`, without variables such as `DATABASE_URL`.
pub fn program(arguments: &[&str]) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_zctor-durable"));
    command.args(arguments).env_clear();
    command
}

#[track_caller]
pub fn fails(command: &mut Command, code: i32, words: &[&str]) {
    let output = zctor_rig::output_of(command);
    let errors = String::from_utf8(output.stderr).unwrap();
    has(&errors, words);
    assert!(!errors.contains("secret"), "{errors}");
    assert_eq!((output.status.code(), output.stdout), (Some(code), vec![]));
}
