//! The panel that says what a worker waits for.

use std::sync::Arc;

use super::crew::{Crew, NAMES, detached, jobs};
use crate::nodes::fleet::on_fleet;
use crate::rig::in_memory_once;
use crate::workflows::planner::Settings;
use crate::workflows::workshop::End;
use crate::{HOUR, MINUTE, MS, SECOND};

fn row(system: &zctor::System) -> String {
    let mut rows = zctor_health::collect(system).rows.into_iter();
    let row = rows.find(|row| row.panel.title == "Workers on this node");
    row.unwrap().cells[1..].join(", ")
}

#[test]
fn panel_names_the_obstacle_until_it_is_gone() {
    let (long, refused) = (
        detached(3, 5 * SECOND),
        jobs(0..1, MS, End::FailAtFirst(1, Some(MINUTE))),
    );
    let cases: [(Settings, _, _); 5] = [
        (|it| it, &long, "3 of 16, new jobs"),
        (|it| it.concurrency(2), &long, "2 of 2, a free slot"),
        (
            |it| it.total_concurrency(2),
            &long,
            "2 of 16, its `total_concurrency`",
        ),
        (
            |it| it.rate_limit(2, MINUTE),
            &long,
            "1 of 16, its `rate_limit`",
        ),
        (|it| it, &refused, "0 of 16, a retry in "),
    ];
    for (set, plans, expected) in cases {
        in_memory_once(async |rig| {
            rig.office_with(&Arc::default(), set)
                .await
                .plan(plans)
                .await;
            rig.sleep(2_100 * MS).await;
            let during = row(&rig.node.system());
            assert!(during.starts_with(expected), "{during}, and not {expected}");
            rig.sleep(2 * MINUTE).await;
            let after = row(&rig.node.system());
            assert!(
                after.starts_with("0 of") && after.ends_with("new jobs"),
                "{after}"
            );
        });
    }
}

#[test]
fn panel_names_the_pause_after_crashes() {
    in_memory_once(async |rig| {
        rig.office().await.plan(&detached(1, HOUR)).await;
        for _ in 0..3 {
            rig.sleep(5 * SECOND).await;
            rig.node.restart();
            rig.office().await;
        }
        rig.sleep(500 * MS).await;
        assert_eq!(
            row(&rig.node.system()),
            "0 of 16, the end of a pause after crashes"
        );
    });
}

#[test]
fn full_node_stops_reporting_jobs_that_others_have_taken() {
    on_fleet(async |fleet| {
        let crew = Crew::of_three(&fleet, |it| it.concurrency(1)).await;
        crew.plan([detached(1, HOUR), detached(20, 100 * MS)].concat())
            .await;
        fleet.sleep(8 * SECOND).await;
        let mut rows = NAMES.map(|name| row(&fleet.system(name)));
        rows.sort();
        assert_eq!(rows, [0, 0, 1].map(|jobs| format!("{jobs} of 1, new jobs")));
    });
}
