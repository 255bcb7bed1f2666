//! A release adds fields to a state, and is rolled back.

use serde::{Deserialize, Serialize};
use zctor::prelude::*;
use zctor_durable::prelude::*;

use crate::rig::{Rig, fails_with, in_memory_once, on_file};

#[actor(durable, key = u64)]
enum Card {
    #[reply(u64)]
    Pay {
        cents: u64,
    },
    Change {
        limit: Option<u64>,
        plan: String,
    },
}

#[derive(Default, Serialize, Deserialize)]
enum Plan {
    #[default]
    Free,
    #[serde(other)]
    Unknown,
}

#[derive(Default, Serialize, Deserialize)]
struct OldState {
    cents: u64,
    plan: Plan,
}

#[handlers]
impl CardActor for OldState {
    fn pay(&mut self, cents: u64) -> u64 {
        self.cents += cents;
        self.cents
    }

    fn change(&mut self, _limit: Option<u64>, _plan: String) {}
}

#[derive(Serialize, Deserialize)]
#[serde(default)]
struct NewState {
    cents: u64,
    plan: String,
    limit: Option<u64>,
}

impl Default for NewState {
    fn default() -> NewState {
        NewState {
            cents: 0,
            plan: "Free".into(),
            limit: Some(500),
        }
    }
}

#[handlers]
impl CardActor for NewState {
    fn pay(&mut self, cents: u64) -> u64 {
        self.cents += cents;
        self.cents
    }

    fn change(&mut self, limit: Option<u64>, plan: String) {
        self.limit = limit;
        self.plan = plan;
    }
}

fn old_state(_key: u64) -> OldState {
    OldState::default()
}

async fn start_old(rig: &Rig) -> Durable<Card> {
    Card::durable(&rig.open().await, old_state).await.unwrap()
}

async fn start_new(rig: &Rig) -> Durable<Card> {
    Card::durable(&rig.open().await, |_| NewState::default())
        .await
        .unwrap()
}

#[test]
fn rollback_serves_defaults_and_refuses_chosen_values() {
    in_memory_once(async |rig| {
        let cards = start_new(&rig).await;
        let changes = [
            (Some(500), "Free"),
            (Some(7), "Free"),
            (None, "Free"),
            (Some(500), "Gold"),
        ];
        for (key, (limit, plan)) in (0..).zip(changes) {
            cards.get(key).change(limit, plan.to_owned()).await.unwrap();
        }
        assert_eq!(
            rig.database.state("Card", "0").unwrap(),
            r#"{"cents":0,"plan":"Free","limit":500}"#
        );
        rig.stop().await;

        let cards = start_old(&rig).await;
        assert_eq!(cards.get(0).pay(1).await.unwrap(), 1);
        fails_with(cards.get(1).pay(1).await, &["field `limit`"]);
        fails_with(cards.get(2).pay(1).await, &["field `limit`"]);
        fails_with(
            cards.get(3).pay(1).await,
            &["field `plan`", "raise the state's version"],
        );
        rig.stop().await;

        let builder = Card::durable_builder().version(2, |_, mut state| {
            state.as_object_mut().unwrap().remove("limit");
            Ok(state)
        });
        let cards = builder.build(&rig.open().await, old_state).await.unwrap();
        for key in 1..4 {
            assert_eq!(cards.get(key).pay(1).await.unwrap(), 1);
        }
    });
}

#[test]
fn marks_change_no_query_and_cause_no_write() {
    on_file(async |rig| {
        let select = |what: &str| -> String {
            let query = format!("SELECT {what} FROM zctor_states");
            rig.sql().query_row(&query, [], |row| row.get(0)).unwrap()
        };
        start_new(&rig).await.get(0).pay(1).await.unwrap();
        rig.stop().await;
        assert_eq!(
            select("state"),
            "{\"cents\":1,\"plan\":\"Free\"\t,\"limit\":500\t}\t"
        );
        assert_eq!(
            select("(state ->> 'plan') || (state ->> 'limit')"),
            "Free500"
        );

        rig.sql()
            .execute_batch("UPDATE zctor_states SET state = json(state)")
            .unwrap();
        start_new(&rig).await.get(0).pay(0).await.unwrap();
        assert_eq!(select("state"), r#"{"cents":1,"plan":"Free","limit":500}"#);
    });
}

#[test]
fn retired_variant_in_a_row_of_an_earlier_zctor_loads() {
    on_file(async |rig| {
        start_new(&rig).await.get(0).pay(1).await.unwrap();
        rig.stop().await;
        let released = r#"UPDATE zctor_states SET state = '{"cents":1,"plan":"Gold"}'"#;
        rig.sql().execute_batch(released).unwrap();

        let cards = start_old(&rig).await;
        assert_eq!(cards.get(0).pay(1).await.unwrap(), 2);
    });
}
