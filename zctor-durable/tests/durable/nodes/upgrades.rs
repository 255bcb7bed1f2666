//! Two versions of a program side by side. The new one adds a variant, three fields and a kind.

use zctor_durable::prelude::*;

use super::fleet::{Fleet, SHARDS, on_fleet};
use crate::SECOND;
use crate::rig::wallets;

mod old {
    use serde::{Deserialize, Serialize};
    use zctor::prelude::*;

    #[actor(durable, key = u32)]
    pub enum Cart {
        #[reply(Summary)]
        Add { price: u64 },
        #[query]
        #[reply(Summary)]
        Look,
    }

    #[derive(Debug, Serialize, Deserialize)]
    pub struct Summary {
        pub total: u64,
    }

    #[derive(Default, Serialize, Deserialize)]
    pub struct CartState {
        total: u64,
    }

    #[handlers]
    impl CartActor for CartState {
        fn add(&mut self, price: u64) -> Summary {
            self.total += price;
            Summary { total: self.total }
        }

        fn look(&self) -> Summary {
            Summary { total: self.total }
        }
    }
}

mod new {
    use serde::{Deserialize, Serialize};
    use zctor::prelude::*;
    use zctor_durable::prelude::*;

    use crate::wallet::Wallet;

    #[actor(durable, key = u32)]
    pub enum Cart {
        #[reply(Summary)]
        Add {
            price: u64,
            coupon: Option<u64>,
        },
        #[query]
        #[reply(Summary)]
        Look,
        /// Sends a tip to the cart `to`, and a cent to a wallet.
        Thank {
            to: u32,
        },
        Tip,
    }

    #[derive(Debug, Serialize, Deserialize)]
    pub struct Summary {
        pub total: u64,
        pub has_coupon: Option<bool>,
    }

    #[derive(Default, Serialize, Deserialize)]
    pub struct CartState {
        total: u64,
        coupon: Option<u64>,
    }

    #[handlers]
    impl CartActor for CartState {
        fn add(&mut self, price: u64, coupon: Option<u64>) -> Summary {
            self.total += price;
            self.coupon = coupon.or(self.coupon);
            Summary {
                total: self.total,
                has_coupon: Some(self.coupon.is_some()),
            }
        }

        fn look(&self) -> Summary {
            Summary {
                total: self.total,
                has_coupon: Some(self.coupon.is_some()),
            }
        }

        fn thank(&mut self, to: u32, ctx: &mut Context<Cart>) {
            ctx.tell(to, Cart::Tip);
            ctx.tell("staff", Wallet::Deposit { cents: 1 });
        }

        fn tip(&mut self) {
            self.total += 100;
        }
    }
}

const KEYS: u32 = 12;

async fn start_old(fleet: &Fleet, name: &str) -> Durable<old::Cart> {
    let store = fleet.join(name).await;
    let carts = old::Cart::durable(&store, |_| old::CartState::default());
    carts.await.unwrap()
}

async fn start_new(store: &Store) -> Durable<new::Cart> {
    // A single failed attempt would leave a dead letter.
    let builder = new::Cart::durable_builder().max_attempts(1);
    let carts = builder.build(store, |_| new::CartState::default());
    carts.await.unwrap()
}

#[test]
fn added_fields_without_values_pass_between_versions() {
    on_fleet(async |fleet| {
        let old = start_old(&fleet, "old").await;
        let new = start_new(&fleet.join("new").await).await;
        fleet.until_even("Cart", &["old", "new"]).await;
        let mut handled_by_new = 0;
        for key in 0..KEYS {
            let summary = new.get(key).add(1, None).await.unwrap();
            handled_by_new += u32::from(summary.has_coupon.is_some());
            assert_eq!(old.get(key).add(2).await.unwrap().total, 3);
            assert_eq!(new.get(key).look().await.unwrap().total, 3);
        }
        assert!((1..KEYS).contains(&handled_by_new), "{handled_by_new}");
        // The upgrade is rolled back.
        fleet.shut_down("new").await;
        for key in 0..KEYS {
            assert_eq!(old.get(key).add(4).await.unwrap().total, 7);
        }
    });
}

#[test]
fn id_that_is_repeated_by_the_other_version_is_applied_once() {
    on_fleet(async |fleet| {
        let old = start_old(&fleet, "old").await;
        fleet.until_even("Cart", &["old"]).await;
        for key in 0..KEYS {
            old.get(key).add(1).id("request").await.unwrap();
        }
        let new = start_new(&fleet.join("new").await).await;
        fleet.until_even("Cart", &["old", "new"]).await;
        for key in 0..KEYS {
            let by_old = old.get(key).add(1).id("request").await.unwrap();
            let by_new = new.get(key).add(1, None).id("request").await.unwrap();
            assert_eq!((by_old.total, by_new.total), (1, 1));
        }
    });
}

#[test]
fn what_only_the_new_version_reads_waits_for_it_and_is_not_dropped() {
    on_fleet(async |fleet| {
        start_old(&fleet, "a").await;
        start_old(&fleet, "b").await;
        fleet.until_even("Cart", &["a", "b"]).await;
        fleet.shut_down("a").await;
        let store = fleet.join("a").await;
        let (carts, wallets) = (start_new(&store).await, wallets(&store).await);
        fleet.until_even("Cart", &["a", "b"]).await;
        assert_eq!(fleet.shards("Wallet", &["a", "b"]), [SHARDS, 0]);

        let limit = 30 * SECOND;
        let thank = |key| carts.get(key).thank((key + 1) % KEYS).timeout(limit).send();
        let add = |key| carts.get(key).add(1, Some(5)).timeout(limit).send();
        let thanks = Vec::from_iter((0..KEYS).map(thank));
        let adds = Vec::from_iter((0..KEYS).map(add));
        fleet.sleep(3 * SECOND).await;
        assert!(fleet.series("a", "open_calls") > 0);
        assert!(fleet.database.waiting_tells() > 0);

        fleet.shut_down("b").await;
        start_new(&fleet.join("b").await).await;
        for (thank, add) in thanks.into_iter().zip(adds) {
            thank.await.unwrap();
            add.await.unwrap();
        }
        let is_done = || fleet.database.waiting_tells() == 0;
        fleet.until("all tells", 2 * SECOND, is_done).await;
        for key in 0..KEYS {
            let summary = carts.get(key).look().await.unwrap();
            assert_eq!((summary.total, summary.has_coupon), (101, Some(true)));
        }
        let cents = wallets.get("staff").balance().await.unwrap();
        assert_eq!(cents, u64::from(KEYS));
        assert_eq!(store.dead_letters(None, 1).await.unwrap(), []);
    });
}
