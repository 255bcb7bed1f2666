//! Asks between keys.

use std::time::Duration;

use super::planner::{Plan, ask, planners};
use crate::notebook::Step::*;
use crate::notebook::lines;
use crate::rig::{Rig, fails_with, in_memory, on_both, on_file};
use crate::{HOUR, MINUTE, SECOND};

fn ask_within(steps: &[crate::notebook::Step], within: Duration) -> Plan {
    Plan::Ask(1, "n".to_owned(), steps.to_vec(), Some(within))
}

fn stored_messages(rig: &Rig) -> u32 {
    let count = "SELECT count(*) FROM zctor_messages";
    rig.sql().query_row(count, [], |row| row.get(0)).unwrap()
}

#[test]
fn replies_and_declared_errors_arrive_in_the_order_of_tells() {
    on_both(async |rig| {
        let office = rig.office().await;
        let n = || "n".to_owned();
        let plans = [
            Plan::Tell(n(), vec![Write(7)]),
            ask(1, "n", &[Write(8)]),
            Plan::Decline(2, n()),
            Plan::Tell(n(), vec![Write(9)]),
            Plan::Lines(3, n()),
        ];
        office.plan(&plans).await;
        rig.sleep(SECOND).await;
        let expected = ["1: [7, 8]", "2: failed with 3", "3: [7, 8, 2, 9]"];
        assert_eq!(office.outcomes().await, expected);
    });
}

#[test]
fn failed_handler_asks_nothing() {
    on_file(async |rig| {
        let office = rig.office().await;
        let plans = vec![ask(1, "n", &[Write(1)]), Plan::Fail];
        fails_with(office.planners.get("p").r#do(plans).await, &["as planned"]);
        assert_eq!(stored_messages(&rig), 0);
    });
}

#[test]
fn ask_that_keeps_failing_gives_up_and_leaves_no_dead_letter_and_no_row() {
    on_file(async |rig| {
        let office = rig.office().await;
        office.plan(&[ask(1, "n", &[Write(1), Fail])]).await;
        rig.sleep(6 * MINUTE).await;
        assert_eq!(office.outcomes().await, [""; 0]);
        rig.sleep(2 * MINUTE).await;
        let words = [
            "`Run` of Notebook[\"n\"]",
            "12 failed attempts",
            "as ordered",
        ];
        office.assert_outcome(&words).await;
        assert_eq!(lines(&office.notebooks, "n").await, [0; 0]);
        assert_eq!(
            (office.dead_letters().await, stored_messages(&rig)),
            (vec![], 0)
        );
    });
}

#[test]
fn no_attempt_begins_after_the_deadline() {
    on_both(async |rig| {
        let office = rig.office().await;
        rig.world.set_broken(true);
        office
            .plan(&[ask_within(&[NoteId, FailIfBroken], SECOND)])
            .await;
        rig.sleep(SECOND).await;
        rig.world.set_broken(false);
        // At 0, 200 and 600 ms. The fourth would be too late.
        office
            .assert_outcome(&["3 failed attempts", "as ordered"])
            .await;
        rig.sleep(HOUR).await;
        assert_eq!(rig.world.take().len(), 3);
    });
}

#[test]
fn deadline_of_zero_gives_up_without_an_attempt() {
    in_memory(async |rig| {
        let office = rig.office().await;
        office.plan(&[ask_within(&[NoteId], Duration::ZERO)]).await;
        rig.sleep(SECOND).await;
        office.assert_outcome(&["its deadline has passed"]).await;
        assert_eq!(rig.world.take(), [""; 0]);
    });
}

#[test]
fn ask_to_an_enum_that_does_not_run_is_reported_and_only_its_receiver_decides_the_deadline() {
    on_both(async |rig| {
        let store = rig.open().await;
        let planner = planners(&store, &rig.world, false).await.unwrap().get("p");
        rig.sleep(MINUTE).await;
        planner
            .r#do(vec![ask_within(&[NoteId], SECOND)])
            .await
            .unwrap();
        rig.sleep(HOUR).await;
        assert_eq!(planner.outcomes().await.unwrap(), [""; 0]);
        assert_eq!(
            rig.problems().await,
            ["no enum claims the stored kind Notebook"]
        );

        rig.stop().await;
        let office = rig.office().await;
        rig.sleep(SECOND).await;
        office.assert_outcome(&["its deadline has passed"]).await;
        assert_eq!(rig.world.take(), [""; 0]);
    });
}

#[test]
fn overdue_ask_gives_up_although_its_receiver_cannot_be_loaded() {
    on_file(async |rig| {
        drop(rig.office().await);
        rig.stop().await;
        let damage = "INSERT INTO zctor_states VALUES ('Notebook', 'n', 1, '[]')";
        rig.sql().execute(damage, []).unwrap();
        let office = rig.office().await;
        office.plan(&[ask_within(&[], MINUTE)]).await;
        rig.sleep(2 * MINUTE).await;
        office.assert_outcome(&["its deadline has passed"]).await;
    });
}

#[test]
fn deletion_drops_the_outcome_but_not_the_request_even_if_the_key_is_used_again() {
    on_both(async |rig| {
        let office = rig.office().await;
        rig.world.set_broken(true);
        office.plan(&[ask(1, "n", &[FailIfBroken, Write(1)])]).await;
        office.plan(&[Plan::Delete]).await;
        office.plan(&[ask(2, "n", &[Write(2)])]).await;
        rig.world.set_broken(false);
        rig.sleep(MINUTE).await;
        assert_eq!(office.outcomes().await, ["2: [1, 2]"]);
    });
}

#[test]
fn continuation_that_keeps_failing_is_a_dead_letter_that_can_be_retried_unless_its_key_is_deleted()
{
    on_file(async |rig| {
        let office = rig.office().await;
        rig.world.set_broken(true);
        office
            .plan(&[Plan::Fragile, Plan::Fragile, Plan::Fragile])
            .await;
        rig.sleep(HOUR).await;
        rig.world.set_broken(false);
        let letters = office.dead_letters().await;
        assert_eq!((letters.len(), &*letters[0].message), (3, "Fragile"));

        assert!(office.store.retry_dead_letter(letters[0].id).await.unwrap());
        assert!(
            office
                .store
                .discard_dead_letter(letters[1].id)
                .await
                .unwrap()
        );
        rig.sleep(SECOND).await;
        assert_eq!(office.outcomes().await, ["0: ()"]);
        assert_eq!(stored_messages(&rig), 1, "the third ask is still open");

        office.plan(&[Plan::Delete]).await;
        assert!(office.store.retry_dead_letter(letters[2].id).await.unwrap());
        rig.sleep(SECOND).await;
        assert_eq!(
            (office.outcomes().await.len(), stored_messages(&rig)),
            (0, 0)
        );
    });
}

#[test]
fn empty_outcome_can_be_dropped_but_neither_read_nor_kept() {
    in_memory(async |rig| {
        let office = rig.office().await;
        for plan in [Plan::Peek, Plan::Keep] {
            let planned = office.planners.get("p").r#do(vec![plan]).await;
            fails_with(planned, &["is still empty"]);
        }
        office.plan(&[Plan::Ignore]).await;
        rig.sleep(SECOND).await;
        assert_eq!(office.outcomes().await.len(), 1);
        assert_eq!(lines(&office.notebooks, "n").await, [1]);
    });
}

#[test]
fn ask_to_a_full_receiver_fails_its_sender() {
    in_memory(async |rig| {
        let (store, _notebooks) = rig.start_with(|builder| builder.max_backlog(10)).await;
        let planner = planners(&store, &rig.world, false).await.unwrap().get("p");
        rig.world.set_broken(true);
        let plans = vec![ask(1, "n", &[FailIfBroken]); 20];
        planner.r#do(plans.clone()).await.unwrap();
        rig.sleep(SECOND).await;
        fails_with(planner.r#do(plans).await, &["`max_backlog`"]);
        rig.world.set_broken(false);
        rig.sleep(MINUTE).await;
        assert_eq!(planner.outcomes().await.unwrap().len(), 20);
    });
}

mod later_version {
    use serde::{Deserialize, Serialize};
    use zctor::prelude::*;
    use zctor_durable::Outcome;

    /// It expects another type of reply.
    #[actor(durable, key = String)]
    pub enum Planner {
        #[internal]
        Ran { tag: u32, outcome: Outcome<bool> },
    }

    #[derive(Serialize, Deserialize)]
    pub struct PlannerState;

    #[handlers]
    impl PlannerActor for PlannerState {
        fn ran(&mut self, tag: u32, outcome: Outcome<bool>) {
            panic!("{tag} has {outcome:?}");
        }
    }
}

#[test]
fn answer_that_this_version_cannot_read_is_reported_and_waits() {
    use zctor_durable::prelude::*;
    on_both(async |rig| {
        let store = rig.open().await;
        let planner = planners(&store, &rig.world, false).await.unwrap().get("p");
        planner.r#do(vec![ask(1, "n", &[Write(5)])]).await.unwrap();

        rig.stop().await;
        let (store, _notebooks) = rig.start_with(|builder| builder).await;
        let later = later_version::Planner::durable(&store, |_| later_version::PlannerState);
        let _later = later.await.unwrap();
        rig.sleep(HOUR).await;
        assert_eq!(rig.problems().await, ["stored rows cannot be read"]);

        rig.stop().await;
        let office = rig.office().await;
        rig.sleep(SECOND).await;
        assert_eq!(office.outcomes().await, ["1: [5]"]);
    });
}

#[test]
fn expired_asks_to_an_inactive_key_share_their_commits() {
    crate::rig::in_memory_once(async |rig| {
        let office = rig.office().await;
        rig.database.set_fault_rate(1e-12);
        let mut plans = Vec::from_iter((0..1_000).map(|_| ask_within(&[], Duration::ZERO)));
        plans.push(ask_within(&[NoteId], SECOND));
        office.plan(&plans).await;
        rig.sleep(SECOND).await;
        assert_eq!(rig.world.take().len(), 1);
    });
}
