//! Jobs whose process has ended.

use std::sync::Arc;

use super::crew::jobs;
use crate::rig::in_memory_once;
use crate::workflows::planner::Plan;
use crate::workflows::workshop::{End, Site};
use crate::{HOUR, MINUTE, SECOND};

#[test]
fn expired_job_says_whether_it_had_begun() {
    for is_orderly in [false, true] {
        in_memory_once(async |rig| {
            let office = rig
                .office_with(&Arc::default(), |it| it.concurrency(1))
                .await;
            office
                .plan(&[1, 2].map(|tag| Plan::Job(tag, HOUR, End::Reply, Some(MINUTE))))
                .await;
            rig.sleep(SECOND).await;
            if is_orderly {
                rig.stop().await;
            }
            rig.node.restart();
            rig.sleep(MINUTE).await;
            let office = rig.office().await;
            rig.sleep(SECOND).await;
            let mut outcomes = office.outcomes().await;
            outcomes.sort();
            assert!(
                outcomes[0].contains("may have been interrupted"),
                "{outcomes:?}"
            );
            assert!(
                outcomes[1].contains("before its first attempt"),
                "{outcomes:?}"
            );
        });
    }
}

#[test]
fn long_jobs_overlap_again_after_kills_that_they_have_not_caused() {
    for kills in [2, 4] {
        in_memory_once(async |rig| {
            let site = Arc::<Site>::default();
            let mut office = rig.office_with(&site, |it| it).await;
            office.plan(&jobs(0..4, HOUR, End::Reply)).await;
            for _ in 0..kills {
                while site.running() < 4 {
                    assert!(rig.sim.elapsed() < HOUR, "they run one by one");
                    rig.sleep(SECOND).await;
                }
                rig.sleep(20 * SECOND).await;
                rig.node.restart();
                office = rig.office_with(&site, |it| it).await;
            }
            rig.sleep(90 * MINUTE).await;
            let mut outcomes = office.outcomes().await;
            outcomes.sort();
            assert_eq!(outcomes, ["0: 0", "1: 1", "2: 2", "3: 3"]);
        });
    }
}
