//! A release adds fields to a message and to a reply, and runs beside the release before.

use futures_util::future::join_all;
use serde::{Deserialize, Serialize};
use zctor::prelude::*;
use zctor_cluster::link::Simulated;
use zctor_cluster::{Cluster, Config};
use zctor_durable::Outcome;
use zctor_durable::prelude::*;

use crate::rig::{Rig, fails_with, in_memory_once, on_file};
use crate::{MINUTE, SECOND};

/// The fields under `$is_new` exist only in the new release.
macro_rules! release {
    ($name:ident, $is_new:meta) => {
        mod $name {
            use super::*;

            #[derive(Clone, Copy, Debug, Serialize, Deserialize)]
            #[serde(tag = "type")]
            pub enum Payment {
                Card {
                    cents: u64,
                    #[cfg($is_new)]
                    #[serde(default)]
                    tip: u64,
                },
            }

            #[actor(durable, key = u64)]
            pub enum Till {
                #[reply(u64)]
                Pay { payment: Payment },
                /// Pays through a timer, and twice through the answer to a job.
                Plan { payment: Payment },
                #[internal]
                Echoed {
                    echo: Outcome<Payment>,
                    own: Payment,
                },
                #[query]
                #[reply(u64)]
                Total { plus: Payment },
            }

            #[derive(Default, Serialize, Deserialize)]
            pub struct TillState(u64);

            #[handlers]
            impl TillActor for TillState {
                fn pay(&mut self, payment: Payment) -> u64 {
                    self.0 += sum(payment);
                    self.0
                }

                fn plan(&mut self, payment: Payment, ctx: &mut Context<Till>) {
                    _ = ctx.send_after(MINUTE, Till::Pay { payment });
                    let own = Payment::Card {
                        cents: 100,
                        #[cfg($is_new)]
                        tip: 0,
                    };
                    ctx.job::<Mirror>()
                        .echo(payment)
                        .then(|echo| Till::Echoed { echo, own });
                }

                fn echoed(&mut self, echo: Outcome<Payment>, own: Payment) {
                    self.0 += sum(echo.into_result().unwrap()) + sum(own);
                }

                fn total(&self, plus: Payment) -> u64 {
                    self.0 + sum(plus)
                }
            }

            fn sum(payment: Payment) -> u64 {
                match payment {
                    #[cfg($is_new)]
                    Payment::Card { cents, tip } => cents + tip,
                    #[cfg(not($is_new))]
                    Payment::Card { cents } => cents,
                }
            }

            #[actor(durable, worker)]
            pub enum Mirror {
                #[reply(Payment)]
                Echo { payment: Payment },
            }

            struct MirrorState;

            #[handlers]
            impl MirrorActor for MirrorState {
                async fn echo(&self, payment: Payment) -> Payment {
                    payment
                }
            }

            pub async fn tills(store: &Store) -> Durable<Till> {
                Till::durable(store, |_| TillState::default())
                    .await
                    .unwrap()
            }

            pub async fn work(rig: &Rig) {
                Mirror::worker_builder()
                    .build(&rig.open().await, MirrorState)
                    .await
                    .unwrap();
                rig.sleep(10 * SECOND).await;
                rig.stop().await;
            }
        }
    };
}

release!(old, not(test));
release!(new, test);

const OLD: old::Payment = old::Payment::Card { cents: 100 };

fn with_tip(tip: u64) -> new::Payment {
    new::Payment::Card { cents: 100, tip }
}

#[test]
fn rollback_handles_stored_defaults_and_leaves_values_waiting() {
    for has_old_worker in [false, true] {
        in_memory_once(async |rig| {
            let tills = new::tills(&rig.open().await).await;
            for tip in [0, 7] {
                tills.get(tip).plan(with_tip(tip)).await.unwrap();
            }
            rig.stop().await;
            if has_old_worker {
                old::work(&rig).await;
            } else {
                new::work(&rig).await;
            }

            let tills = old::tills(&rig.open().await).await;
            rig.sleep(2 * MINUTE).await;
            assert_eq!(tills.get(0).total(OLD).await.unwrap(), 400);
            assert_eq!(tills.get(7).total(OLD).await.unwrap(), 100);
            rig.stop().await;

            new::work(&rig).await;
            let tills = new::tills(&rig.open().await).await;
            rig.sleep(MINUTE).await;
            assert_eq!(tills.get(7).total(with_tip(0)).await.unwrap(), 414);
        });
    }
}

#[test]
fn check_of_the_old_release_reports_only_the_message_that_would_wait() {
    on_file(async |rig| {
        let tills = new::tills(&rig.open().await).await;
        for tip in [0, 7] {
            tills.get(tip).plan(with_tip(tip)).await.unwrap();
        }
        let start = async |store: &Store| Ok::<_, String>(old::tills(store).await);
        let report = Store::check(&rig.node.system(), rig.path(), start).await;
        let text = report.unwrap().ignore_enum("Mirror").to_string();
        for words in [
            "timers of `Till` cannot be read (1)",
            "Till[7]",
            "failed: 1 problem",
        ] {
            assert!(text.contains(words), "{text}");
        }
    });
}

#[test]
fn old_owner_answers_calls_and_watches_unless_the_new_field_has_a_value() {
    in_memory_once(async |rig| {
        let join = async |name: &str| {
            let node = rig.sim.node(name);
            let cluster =
                Cluster::join(&node.system(), Config::new(name, Simulated::new(&node))).await;
            rig.database.join(&cluster.unwrap()).await.unwrap()
        };
        let _old = old::tills(&join("old").await).await;
        let tills = new::tills(&join("new").await).await;
        rig.sleep(10 * SECOND).await;
        for key in 0..8 {
            assert_eq!(tills.get(key).pay(with_tip(0)).await.unwrap(), 100);
            let watched = tills.watch(key).total(with_tip(0)).until(|_| true).await;
            assert_eq!(watched.unwrap(), 200);
        }
        let pay = async |key: u64| tills.get(key).pay(with_tip(7)).timeout(SECOND).await;
        let mut refused = join_all((0..8).map(pay)).await;
        refused.retain(|reply| !matches!(reply, Ok(207)));
        assert!(!refused.is_empty());
        for reply in refused {
            fails_with(reply, &["field `payment.tip` of `Pay`"]);
        }
    });
}

#[test]
fn id_repeated_by_another_release_gets_the_first_reply_only_for_the_default() {
    on_file(async |rig| {
        let reused = ["was used for another message"];
        let till = new::tills(&rig.open().await).await.get(1);
        assert_eq!(till.pay(with_tip(0)).id("default").await.unwrap(), 100);
        assert_eq!(till.pay(with_tip(7)).id("value").await.unwrap(), 207);
        rig.stop().await;

        let till = old::tills(&rig.open().await).await.get(1);
        assert_eq!(till.pay(OLD).id("default").await.unwrap(), 100);
        fails_with(till.pay(OLD).id("value").await, &reused);
        assert_eq!(till.pay(OLD).id("old").await.unwrap(), 307);
        rig.stop().await;

        let till = new::tills(&rig.open().await).await.get(1);
        assert_eq!(till.pay(with_tip(0)).id("old").await.unwrap(), 307);
        fails_with(till.pay(with_tip(7)).id("old").await, &reused);
    });
}

#[test]
fn job_that_another_release_repeats_is_no_reuse_of_its_id() {
    on_file(async |rig| {
        let store = rig.open().await;
        let old = |id| store.job::<old::Mirror>().echo(OLD).id(id);
        let new = |id, tip| store.job::<new::Mirror>().echo(with_tip(tip)).id(id);
        for id in ["old first", "new first"] {
            if id == "old first" {
                old(id).await.unwrap();
            }
            new(id, 0).await.unwrap();
            old(id).await.unwrap();
            fails_with(new(id, 7).await, &["used for another message"]);
        }
    });
}
