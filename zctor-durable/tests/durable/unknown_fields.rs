//! A release adds a field and uses it, and is rolled back to one with `unknown_fields = keep`.

use std::collections::BTreeMap;
use std::sync::atomic::AtomicU32;
use std::sync::atomic::Ordering::SeqCst;

use serde::{Deserialize, Serialize};
use zctor::prelude::*;
use zctor_durable::prelude::*;
use zctor_durable::{ErrorKind, Outcome, Row};

use crate::rig::{Rig, fails_with, in_memory_once, on_both, on_file};
use crate::{HOUR, MINUTE};

#[actor(durable, key = u64, unknown_fields = keep)]
enum Customer {
    #[reply(u64, error = String)]
    Pay {
        cents: u64,
    },
    Discount,
    /// A discount that counts its runs in `REBATES`.
    Rebate,
    /// Sets a timer for a rebate.
    Promise,
    Pad {
        bytes: usize,
    },
    Close,
    #[query]
    #[reply(String)]
    Json,
    #[view]
    #[reply(Option<Total>)]
    Listing,
}

#[derive(Row, Serialize, Deserialize)]
#[row(table = "totals")]
struct Total {
    cents: u64,
}

static REBATES: AtomicU32 = AtomicU32::new(0);

macro_rules! release {
    ($module:ident $(, $lifetime:ident, $receipt:ident)?) => {
        mod $module {
            use super::*;

            #[derive(Default, Serialize, Deserialize)]
            pub struct State {
                cents: u64,
                $(#[serde(default)] $lifetime: u64,)?
                payments: Vec<Payment>,
                #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
                padding: BTreeMap<u8, Padding>,
            }

            #[derive(Serialize, Deserialize)]
            struct Payment {
                cents: u64,
                $(#[serde(default)] $receipt: u64,)?
            }

            #[derive(Serialize, Deserialize)]
            struct Padding {
                known: String,
                $(#[serde(default)] $receipt: String,)?
            }

            #[handlers]
            impl CustomerActor for State {
                fn pay(&mut self, cents: u64) -> Result<u64, String> {
                    self.cents += cents;
                    $(self.$lifetime += cents;)?
                    self.payments.push(Payment { cents, $($receipt: 100 + cents,)? });
                    assert!(cents > 0, "a payment of nothing");
                    Ok(self.cents)
                }

                fn discount(&mut self) {
                    self.payments[0].cents -= 1;
                }

                fn rebate(&mut self) {
                    REBATES.fetch_add(1, SeqCst);
                    self.payments[0].cents -= 1;
                }

                fn promise(&mut self, ctx: &mut Context<Customer>) {
                    ctx.timer("rebate").after(MINUTE, Customer::Rebate);
                }

                fn pad(&mut self, bytes: usize) {
                    let padding = Padding { known: "k".repeat(bytes), $($receipt: "u".repeat(10 << 20),)? };
                    self.padding.insert(0, padding);
                }

                fn close(&mut self, ctx: &mut Context<Customer>) {
                    ctx.delete();
                }

                fn json(&self) -> String {
                    zctor_durable::serde_json::to_string(self).unwrap()
                }

                fn listing(&self) -> Option<Total> {
                    Some(Total { cents: self.cents })
                }
            }

            pub async fn start(store: &Store) -> Durable<Customer> {
                Customer::durable(store, |_| State::default()).await.unwrap()
            }
        }
    };
}
release!(old);
release!(new, lifetime, receipt);

const PAID_ONCE: &str = r#"{"cents":5,"lifetime":5,"payments":[{"cents":5,"receipt":105}]}"#;

/// Lets the new release take one payment of customer 0, and returns the old release.
async fn rolled_back(rig: &Rig) -> (Store, Durable<Customer>) {
    let customers = new::start(&rig.open().await).await;
    customers.get(0).pay(5).await.unwrap();
    rig.stop().await;
    let store = rig.open().await;
    let customers = old::start(&store).await;
    (store, customers)
}

async fn in_new_release(rig: &Rig) -> String {
    rig.stop().await;
    new::start(&rig.open().await)
        .await
        .get(0)
        .json()
        .await
        .unwrap()
}

#[test]
fn old_release_serves_the_key_and_new_one_finds_its_values() {
    on_both(async |rig| {
        let (_, customers) = rolled_back(&rig).await;
        assert_eq!(customers.get(0).pay(7).await.unwrap(), 12);
        fails_with(customers.get(0).pay(0).await, &["a payment of nothing"]);
        assert_eq!(customers.get(0).pay(8).await.unwrap(), 20);
        let totals = customers.rows::<Total>().of(0).page(1).await.unwrap();
        assert_eq!(totals.rows[0].row.cents, 20);
        let stored = format!("{:?}", customers.inspect(0).await.unwrap());
        assert!(stored.contains(r#"\"lifetime\":5"#), "{stored}");
        assert_eq!(
            in_new_release(&rig).await,
            r#"{"cents":20,"lifetime":5,"payments":[{"cents":5,"receipt":105},{"cents":7,"receipt":0},{"cents":8,"receipt":0}]}"#
        );
    });
}

#[test]
fn edit_in_a_list_fails_only_its_command() {
    on_both(async |rig| {
        let (_, customers) = rolled_back(&rig).await;
        let error = fails_with(
            customers.get(0).discount().await,
            &["`payments[0].receipt`", "newer version"],
        );
        assert_eq!(ErrorKind::of(&error), ErrorKind::Unstorable);
        assert_eq!(
            customers.get(0).json().await.unwrap(),
            r#"{"cents":5,"payments":[{"cents":5}]}"#
        );
        assert_eq!(in_new_release(&rig).await, PAID_ONCE);
    });
}

#[test]
fn refused_timer_and_tell_wait_for_the_newer_release() {
    on_both(async |rig| {
        let (store, customers) = rolled_back(&rig).await;
        REBATES.store(0, SeqCst);
        customers.get(0).promise().await.unwrap();
        store.tell(0, Customer::Rebate).await.unwrap();
        // Far longer than all attempts of a failing message.
        rig.sleep(HOUR).await;
        assert!(store.dead_letters(None, 9).await.unwrap().is_empty());
        let problems = format!("{:?}", rig.report().await.problems);
        let words = [
            "`Rebate` of Customer waits for the release that knows a kept field",
            "`payments[0].receipt`",
            "run the newer version",
        ];
        assert!(words.iter().all(|it| problems.contains(it)), "{problems}");
        // Each handler runs once for each state.
        assert_eq!(REBATES.load(SeqCst), 2);
        assert_eq!(customers.get(0).pay(7).await.unwrap(), 12);
        rig.sleep(HOUR).await;
        assert_eq!(REBATES.load(SeqCst), 4);

        rig.stop().await;
        let customers = new::start(&rig.open().await).await;
        rig.sleep(2 * MINUTE).await;
        let state = customers.get(0).json().await.unwrap();
        assert!(state.contains(r#"[{"cents":3,"receipt":105},"#), "{state}");
        assert_eq!(rig.problems().await, [""; 0]);
    });
}

#[actor(durable, key = u64)]
enum Campaign {
    Offer,
    #[internal]
    Granted(Outcome<()>),
    #[query]
    #[reply(Vec<bool>)]
    Outcomes,
}

#[derive(Default, Serialize, Deserialize)]
struct CampaignState(Vec<bool>);

#[handlers]
impl CampaignActor for CampaignState {
    fn offer(&mut self, ctx: &mut Context<Campaign>) {
        ctx.ask::<Customer>(0).discount().then(Campaign::Granted);
    }

    fn granted(&mut self, outcome: Outcome<()>) {
        self.0.push(outcome.into_result().is_ok());
    }

    fn outcomes(&self) -> Vec<bool> {
        self.0.clone()
    }
}

#[test]
fn refused_stored_ask_is_answered_by_the_newer_release() {
    on_both(async |rig| {
        let campaign = async |store: &Store| {
            let campaigns = Campaign::durable(store, |_| CampaignState::default());
            campaigns.await.unwrap()
        };
        let (store, _customers) = rolled_back(&rig).await;
        let campaigns = campaign(&store).await;
        campaigns.get(0).offer().await.unwrap();
        rig.sleep(HOUR).await;
        assert!(store.dead_letters(None, 9).await.unwrap().is_empty());
        assert_eq!(campaigns.get(0).outcomes().await.unwrap(), [false; 0]);

        rig.stop().await;
        let store = rig.open().await;
        let (customers, campaigns) = (new::start(&store).await, campaign(&store).await);
        rig.sleep(2 * MINUTE).await;
        assert_eq!(campaigns.get(0).outcomes().await.unwrap(), [true]);
        let state = customers.get(0).json().await.unwrap();
        assert!(state.contains(r#"[{"cents":4,"receipt":105}]"#), "{state}");
    });
}

#[test]
fn deleted_state_leaves_no_kept_field() {
    in_memory_once(async |rig| {
        let (_, customers) = rolled_back(&rig).await;
        customers.get(0).close().await.unwrap();
        customers.get(0).pay(5).await.unwrap();
        let state = rig.database.state("Customer", "0").unwrap();
        assert_eq!(state, r#"{"cents":5,"payments":[{"cents":5}]}"#);
    });
}

#[test]
fn check_lists_the_kept_fields_and_rewrite_keeps_them() {
    on_file(async |rig| {
        let (_, customers) = rolled_back(&rig).await;
        let start = async |store: &Store| Ok::<_, String>(old::start(store).await);
        let report = Store::check(&rig.node.system(), rig.path(), start)
            .await
            .unwrap();
        assert!(report.is_ok(), "{report}");
        for line in [
            "    `lifetime`: 1 state",
            "    `payments[].receipt`: 1 state; it can refuse a command that changes the list",
            "passed: this program can read the store, except for the kept fields above",
        ] {
            assert!(report.to_string().lines().any(|it| it == line), "{report}");
        }
        customers.rewrite_states().await.unwrap();
        assert_eq!(in_new_release(&rig).await, PAID_ONCE);
    });
}

#[test]
fn check_counts_the_entries_of_a_map_as_one_field() {
    on_file(async |rig| {
        let customers = new::start(&rig.open().await).await;
        for key in 0..2 {
            customers.get(key).pad(1).await.unwrap();
        }
        let start = async |store: &Store| Ok::<_, String>(old::start(store).await);
        let report = Store::check(&rig.node.system(), rig.path(), start).await;
        let report = report.unwrap().to_string();
        assert!(
            report.contains("`padding[].receipt`: 2 states; it is wrong or lost if"),
            "{report}"
        );
    });
}

#[test]
fn upgrade_sees_a_kept_field_and_can_drop_it() {
    in_memory_once(async |rig| {
        let (_, customers) = rolled_back(&rig).await;
        customers.get(0).pay(7).await.unwrap();
        rig.stop().await;
        let builder = Customer::durable_builder().version(2, |_, mut state| {
            let lifetime = state.as_object_mut().unwrap().remove("lifetime");
            assert_eq!(lifetime, Some(5.into()));
            Ok(state)
        });
        let customers = builder
            .build(&rig.open().await, |_| old::State::default())
            .await
            .unwrap();
        customers.get(0).pay(8).await.unwrap();
        assert_eq!(
            rig.database.state("Customer", "0").unwrap(),
            r#"{"cents":20,"payments":[{"cents":5,"receipt":105},{"cents":7},{"cents":8}]}"#
        );
    });
}

#[test]
fn kept_fields_count_toward_the_size() {
    in_memory_once(async |rig| {
        new::start(&rig.open().await)
            .await
            .get(0)
            .pad(0)
            .await
            .unwrap();
        rig.stop().await;
        let customers = old::start(&rig.open().await).await;
        let error = customers.get(0).pad(7 << 20).await.unwrap_err();
        assert_eq!(ErrorKind::of(&error), ErrorKind::Unstorable, "{error}");
        customers.get(0).pad(1).await.unwrap();
    });
}
