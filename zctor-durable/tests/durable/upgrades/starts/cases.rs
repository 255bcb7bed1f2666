//! Releases that would miss their states. Each case runs on all three kinds of store.

use serde::{Deserialize, Serialize};
use zctor::prelude::*;
use zctor_durable::prelude::*;
use zctor_durable::{ErrorKind, StoreError};

use crate::support::HANG;

/// Opens the same store each time.
pub type Open<'a> = &'a dyn Fn(&System) -> Store;

#[derive(Default, Serialize, Deserialize)]
struct State {
    cents: u64,
}

macro_rules! wallet {
    ($module:ident, $(#[$tag:meta])? $name:ident, $handlers:ident, $key:ty $(, $variant:ident $handler:ident)?) => {
        mod $module {
            use super::*;

            #[actor(durable, key = $key)]
            $(#[$tag])?
            pub enum $name {
                $($variant,)?
                #[reply(u64)]
                Deposit { cents: u64 },
            }

            #[handlers]
            impl $handlers for State {
                $(fn $handler(&mut self) {})?

                fn deposit(&mut self, cents: u64) -> u64 {
                    self.cents += cents;
                    self.cents
                }
            }

            /// Starts the enum, and returns the sum of the keys' balances after a deposit of 1 to each.
            pub fn run(store: &Store, keys: &[$key]) -> Result<u64, StoreError> {
                let wallets = $name::durable(store, |_| State::default()).wait()?;
                let deposit = |key: &$key| wallets.get(*key).deposit(1).timeout(HANG).wait();
                Ok(keys.iter().map(|key| deposit(key).unwrap()).sum())
            }
        }
    };
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Id {
    bank: u32,
    number: u32,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct SwappedId {
    number: u32,
    bank: u32,
}

wallet!(by_id, Wallet, WalletActor, Id);
wallet!(by_swapped_id, Wallet, WalletActor, SwappedId);
wallet!(narrow, Wallet, WalletActor, u32);
wallet!(wide, Wallet, WalletActor, i64);
wallet!(extended, Wallet, WalletActor, u32, Touch touch);
wallet!(renamed, Account, AccountActor, u32);
wallet!(renamed_extended, Account, AccountActor, u32, Touch touch);
wallet!(
    tagged,
    #[tag("Wallet")]
    Account,
    AccountActor,
    u32
);
wallet!(
    twin,
    #[tag("Account")]
    Account,
    AccountActor,
    u32
);

/// Runs one process on the store.
fn release<T>(open: Open<'_>, run: impl FnOnce(&Store) -> T) -> T {
    let builder = System::builder().workers(1).shutdown_limit(HANG);
    let system = builder.quiet().build().unwrap();
    let result = run(&open(&system));
    system.shutdown().wait().unwrap();
    result
}

#[track_caller]
fn is_refused(result: Result<u64, StoreError>, kind: ErrorKind, words: &[&str]) {
    let error = result.unwrap_err();
    let text = error.to_string();
    assert_eq!(error.kind(), kind, "{text}");
    assert!(words.iter().all(|word| text.contains(word)), "{text}");
    assert!(!text.contains("4111"), "{text}");
}

pub fn key_type_that_fits_no_stored_key_is_refused(open: Open<'_>) {
    let (bank, number) = (1, 4111);
    release(open, |store| by_id::run(store, &[Id { bank, number }])).unwrap();
    release(open, |store| {
        let swapped = by_swapped_id::run(store, &[SwappedId { bank, number }]);
        is_refused(swapped, ErrorKind::Unreadable, &["`Wallet`", "order"]);
        is_refused(narrow::run(store, &[]), ErrorKind::Unreadable, &["u32"]);
        assert_eq!(by_id::run(store, &[Id { bank, number }]).unwrap(), 2);
    });
}

pub fn rollback_beside_wider_keys_starts(open: Open<'_>) {
    release(open, |store| narrow::run(store, &[7])).unwrap();
    // These come first in the store, and are more than a page of the sample.
    let wider = Vec::from_iter(-70..0);
    release(open, |store| wide::run(store, &wider)).unwrap();
    assert_eq!(release(open, |store| narrow::run(store, &[7])).unwrap(), 2);
}

pub fn renamed_enum_is_refused_until_it_has_a_tag(open: Open<'_>) {
    release(open, |store| narrow::run(store, &[7])).unwrap();
    let remedies = [r#"#[tag("Wallet")]"#, r#"#[tag("Account")]"#];
    // The first refusal records nothing that lets the second start pass.
    for _ in 0..2 {
        let started = release(open, |store| renamed::run(store, &[7]));
        is_refused(started, ErrorKind::Configuration, &remedies);
    }
    assert_eq!(release(open, |store| tagged::run(store, &[7])).unwrap(), 2);

    // A twin needs its tag for only one start, even if it stores no state.
    release(open, |store| twin::run(store, &[])).unwrap();
    assert_eq!(release(open, |store| renamed::run(store, &[7])).unwrap(), 1);
}

pub fn record_follows_the_variants(open: Open<'_>) {
    release(open, |store| narrow::run(store, &[7])).unwrap();
    release(open, |store| extended::run(store, &[])).unwrap();
    let started = release(open, |store| renamed_extended::run(store, &[]));
    is_refused(started, ErrorKind::Configuration, &["`Wallet`"]);
    release(open, |store| renamed::run(store, &[])).unwrap();
}

pub fn enum_without_states_may_be_renamed(open: Open<'_>) {
    release(open, |store| narrow::run(store, &[])).unwrap();
    release(open, |store| renamed::run(store, &[7])).unwrap();
}

pub fn twin_of_a_running_enum_starts(open: Open<'_>) {
    release(open, |store| {
        narrow::run(store, &[7]).unwrap();
        assert_eq!(renamed::run(store, &[7]).unwrap(), 1);
    });
}

/// `forget` deletes the records, as if an earlier release of zctor had written the store.
pub fn twins_without_records_start(open: Open<'_>, forget: &dyn Fn()) {
    release(open, |store| narrow::run(store, &[7])).unwrap();
    release(open, |store| twin::run(store, &[7])).unwrap();
    forget();
    assert_eq!(release(open, |store| narrow::run(store, &[7])).unwrap(), 2);
    assert_eq!(release(open, |store| renamed::run(store, &[7])).unwrap(), 2);
}

/// Makes a test of each case that needs only `$on`, a function that calls it with a new store.
macro_rules! each_case {
    ($on:ident $(, $attribute:meta)?) => {
        cases::each_case!(@ $on [$($attribute)?] key_type_that_fits_no_stored_key_is_refused);
        cases::each_case!(@ $on [$($attribute)?] rollback_beside_wider_keys_starts);
        cases::each_case!(@ $on [$($attribute)?] renamed_enum_is_refused_until_it_has_a_tag);
        cases::each_case!(@ $on [$($attribute)?] record_follows_the_variants);
        cases::each_case!(@ $on [$($attribute)?] enum_without_states_may_be_renamed);
        cases::each_case!(@ $on [$($attribute)?] twin_of_a_running_enum_starts);
    };
    (@ $on:ident [$($attribute:meta)?] $case:ident) => {
        #[test]
        $(#[$attribute])?
        fn $case() {
            $on(cases::$case);
        }
    };
}

pub(crate) use each_case;
