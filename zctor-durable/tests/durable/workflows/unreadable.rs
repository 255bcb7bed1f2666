//! Requests and answers whose variants this release lacks.

use super::planner::{Plan, ask, planners};
use crate::notebook::Step::Write;
use crate::notebook::lines;
use crate::rig::{Rig, on_file};
use crate::{MINUTE, SECOND};

/// Stores the requests of each planner while no notebook runs.
async fn store_requests(rig: &Rig, all: &[(&str, &[Plan])]) {
    let planners = planners(&rig.open().await, &rig.world, false)
        .await
        .unwrap();
    for (key, plans) in all {
        planners.get(*key).r#do(plans.to_vec()).await.unwrap();
    }
    rig.stop().await;
}

fn rename(rig: &Rig, from: &str, to: &str) {
    let update = "UPDATE zctor_messages SET body = CAST(replace(body, ?1, ?2) AS BLOB)";
    rig.sql().execute(update, [from, to]).unwrap();
}

#[test]
fn unreadable_request_gives_up_at_its_deadline_and_waits_without_one() {
    on_file(async |rig| {
        let hurry = |tag| Plan::Ask(tag, "n".into(), vec![Write(tag)], Some(MINUTE));
        let plans = [hurry(1), hurry(2), Plan::Lines(3, "n".into()), hurry(4)];
        store_requests(&rig, &[("p", &plans), ("q", &[ask(5, "n", &[Write(5)])])]).await;
        rename(&rig, "Run", "Fly");
        let office = rig.office().await;
        rig.sleep(58 * SECOND).await;
        assert_eq!(office.outcomes().await, [""; 0]);
        rig.sleep(5 * SECOND).await;
        let outcomes = office.outcomes().await;
        let gave_up = outcomes
            .iter()
            .map(|it| it.contains("its deadline has passed"));
        assert!(
            gave_up.eq([true, true, false, true]) && outcomes.is_sorted(),
            "{outcomes:?}"
        );
        assert!(
            rig.problems()
                .await
                .contains(&"stored rows cannot be read".into())
        );

        rig.stop().await;
        rename(&rig, "Fly", "Run");
        let office = rig.office().await;
        rig.sleep(SECOND).await;
        assert_eq!(lines(&office.notebooks, "n").await, [5]);
    });
}

#[test]
fn unreadable_answer_waits_only_until_its_key_is_deleted() {
    on_file(async |rig| {
        let plans = [ask(1, "n", &[]), ask(2, "n", &[])];
        store_requests(&rig, &[("p", &plans)]).await;
        rename(&rig, "Ran", "Sat");
        let office = rig.office().await;
        rig.sleep(SECOND).await;
        assert_eq!(office.planners.inspect("p").await.unwrap().tells.len(), 2);
        assert_eq!(rig.problems().await, ["stored rows cannot be read"]);

        office.plan(&[Plan::Delete]).await;
        office.plan(&[ask(3, "n", &[Write(3)])]).await;
        rig.sleep(SECOND).await;
        assert_eq!(office.outcomes().await, ["3: [3]"]);
        assert_eq!(rig.problems().await, [""; 0]);
    });
}
