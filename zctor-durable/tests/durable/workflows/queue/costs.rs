//! The commits and the reads that a worker needs.

use std::sync::Arc;

use super::crew::{Crew, detached};
use crate::health::sample;
use crate::nodes::fleet::on_fleet;
use crate::rig::{Rig, in_memory};
use crate::{HOUR, MS, SECOND};

pub async fn commits(rig: &Rig) -> usize {
    sample(&rig.report().await, "zctor_durable_commits_total") as usize
}

#[test]
fn claims_share_the_commits_of_the_asker_and_of_the_job_before() {
    in_memory(async |rig| {
        let office = rig
            .office_with(&Arc::default(), |it| it.concurrency(1))
            .await;
        for (jobs, most_reads) in [(1, 0), (10, 0), (100, 12), (1, 0)] {
            let (before, reads) = (commits(&rig).await, rig.database.job_reads());
            office.plan(&detached(jobs, 3 * MS)).await;
            assert_eq!(commits(&rig).await - before, 1 + jobs);
            assert_eq!(rig.database.waiting_tells(), 0);
            let reads = rig.database.job_reads() - reads;
            assert!(reads <= most_reads, "{reads} reads for {jobs} jobs");
            rig.sleep(SECOND).await;
        }
    });
}

#[test]
fn only_process_reads_nothing_while_it_is_idle_or_full() {
    in_memory(async |rig| {
        let office = rig.office().await;
        for time in [MS, HOUR] {
            office.plan(&detached(100, time)).await;
            rig.sleep(5 * SECOND).await;
            let reads = rig.database.job_reads();
            rig.sleep(HOUR / 2).await;
            assert_eq!(rig.database.job_reads(), reads);
        }
    });
}

#[test]
fn nodes_read_little_while_they_are_idle_or_full() {
    on_fleet(async |fleet| {
        let crew = Crew::of_three(&fleet, |it| it).await;
        // A search and a review in 5 s, or with running jobs a review in each second.
        for (time, most) in [(MS, 4), (HOUR, 12)] {
            crew.plan(detached(100, time)).await;
            fleet.sleep(3 * SECOND).await;
            let before = fleet.database.job_reads();
            fleet.sleep(10 * SECOND).await;
            let reads = fleet.database.job_reads() - before;
            assert!(reads <= 3 * most, "{reads} reads beside jobs of {time:?}");
        }
    });
}
