//! The limits of concurrency and rate.

use std::time::Duration;

use super::rig::{NOW, at_most, finish, job, paced, store, withdraw};
use crate::backend::jobs::change::Condition::{Always, Own};
use crate::backend::jobs::change::Verdict::{Applied, Early, Full, Stale};
use crate::backend::jobs::change::{Action, IfClaimed, JobChange, SharedLimits};
use crate::backend::jobs::rate::{Quota, Rate};
use crate::backend::records::{Failure, Write};
use crate::backend::tests::rig::{Join, at, put, receipt, tell};
use crate::backend::{Found, Read};
use crate::base::time::WallTime;

suite! {
    on_memory_and_sqlite, on_postgres:
    concurrency_counts_only_claims_that_are_held_as_begun,
    finished_jobs_free_their_slots_within_a_large_batch,
    stopped_job_counts_until_its_node_ends_it,
    rate_allows_a_burst_and_then_one_start_in_each_interval,
    only_a_new_start_uses_the_limits,
    rate_ignores_a_time_that_is_far_ahead,
    each_worker_has_separate_limits,
    long_period_allows_no_burst_and_stores_its_time_with_a_lead,
    each_quota_counts_the_starts_of_its_last_period,
    only_a_new_start_uses_a_quota,
    quota_keeps_its_count_if_its_limit_changes_but_not_from_a_wrong_clock,
}

const DAY: Duration = Duration::from_secs(86_400);

/// Has a quota for each number of jobs and of seconds.
fn rationed(burst: i64, quotas: &[(u32, u64)]) -> SharedLimits {
    let quota = |&(jobs, seconds)| Quota::new(jobs, Duration::from_secs(seconds)).unwrap();
    SharedLimits {
        quotas: quotas.iter().map(quota).collect(),
        ..paced(burst)
    }
}

fn concurrency_counts_only_claims_that_are_held_as_begun(join: Join) {
    let old = join().with_jobs(5);
    old.write(&[old.begin_job(1)]);
    let node = join().with_jobs(0);
    node.write(&[store(2, node.parked(2))]);
    let writes = [3, 4, 5, 2].map(|id| node.begin_within(id, at_most(2)));
    assert_eq!(node.verdicts(&writes), [Applied, Applied, Full, Full]);
    assert_eq!(node.row_of(&job(5)), Some((job(5), None)));
}

fn finished_jobs_free_their_slots_within_a_large_batch(join: Join) {
    let node = join().with_jobs(2_001);
    let begin = |id| node.begin_within(id, at_most(1_000));
    node.write(&Vec::from_iter((1..=1_000).map(begin)));
    let pairs = (1..=1_000).flat_map(|id| [begin(1_000 + id), finish(id, Own)]);
    let mut verdicts = node.verdicts(&Vec::from_iter(pairs.chain([begin(2_001)])));
    assert_eq!(verdicts.pop(), Some(Full));
    assert_eq!(verdicts, [Applied; 2_000]);
}

fn stopped_job_counts_until_its_node_ends_it(join: Join) {
    let node = join().with_jobs(2);
    let begin = |id| node.begin_within(id, at_most(1));
    node.write(&[begin(1)]);
    assert_eq!(
        node.verdicts(&[withdraw(1, IfClaimed::Stop), begin(2)]),
        [Applied, Full]
    );
    assert_eq!(node.verdicts(&[finish(1, Own), begin(2)]), [Stale, Applied]);
}

fn rate_allows_a_burst_and_then_one_start_in_each_interval(join: Join) {
    let node = join().with_jobs(4);
    let begin = |id| node.begin_within(id, paced(2));
    let early = |time| Early(WallTime(time));
    assert_eq!(
        node.verdicts_at(1_000, &[1, 2, 3].map(begin)),
        [Applied, Applied, early(1_100)]
    );
    assert_eq!(node.verdicts_at(1_099, &[begin(3)]), [early(1_100)]);
    assert_eq!(
        node.verdicts_at(1_100, &[3, 4].map(begin)),
        [Applied, early(1_200)]
    );
    assert_eq!(node.row_of(&job(4)), Some((job(4), None)));
    let Found::Receipt(Some(state)) = node.read(Read::Receipt(at("K", ""), Rate::RECEIPT.into()))
    else {
        panic!("the rate has no receipt");
    };
    assert_eq!(
        (state.digest, state.expires),
        (1_300_000, Rate::expiry(1_300_000))
    );
    node.verdicts_at(state.expires.0, &[receipt("a", "other", i64::MAX)]);
    assert!(!node.has_receipt("", Rate::RECEIPT));
}

fn only_a_new_start_uses_the_limits(join: Join) {
    let node = join().with_jobs(2);
    let begin = |id| {
        node.begin_within(
            id,
            SharedLimits {
                concurrency: Some(1),
                ..paced(2)
            },
        )
    };
    assert_eq!(
        node.verdicts(&[9, 1, 1, 2].map(begin)),
        [Stale, Applied, Applied, Full]
    );
    assert_eq!(node.verdicts(&[finish(1, Own), begin(2)]), [Applied; 2]);
    assert_eq!(node.verdicts(&[begin(2)]), [Applied]);
}

fn rate_ignores_a_time_that_is_far_ahead(join: Join) {
    let node = join().with_jobs(3);
    let begin = |id| node.begin_within(id, paced(1));
    node.verdicts_at(NOW + 60_001, &[begin(1)]);
    assert_eq!(
        node.verdicts(&[2, 3].map(begin)),
        [Applied, Early(WallTime(NOW + 100))]
    );
}

fn each_worker_has_separate_limits(join: Join) {
    let node = join().with_jobs(2);
    let limits = SharedLimits {
        concurrency: Some(1),
        ..paced(1)
    };
    let other = tell("L", "a", "s", 3);
    let claim = Failure {
        lane: other.lane.clone(),
        ..node.begun(3)
    };
    let begin = JobChange::new(
        other.message_key(),
        Always,
        Action::Begin(claim, limits.clone()),
    );
    let writes = [
        put(other),
        node.begin_within(1, limits),
        Write::Job(begin),
        node.begin_within(2, at_most(1)),
    ];
    assert_eq!(node.verdicts(&writes), [Applied, Applied, Full]);
    assert_eq!(node.claimed(), [(1, true, Some(0))]);
}

fn long_period_allows_no_burst_and_stores_its_time_with_a_lead(join: Join) {
    let node = join().with_jobs(3);
    let limits = SharedLimits {
        rate: Rate::new(100, DAY),
        ..SharedLimits::default()
    };
    let begin = |id| node.begin_within(id, limits.clone());
    let early = Early(WallTime(899_461));
    assert_eq!(
        node.verdicts(&[begin(1), node.begin_job(3), begin(2)]),
        [Applied, Applied, early]
    );
    let Found::Receipt(Some(state)) = node.read(Read::Receipt(at("K", ""), Rate::RECEIPT.into()))
    else {
        panic!("the rate has no receipt");
    };
    // The microseconds of the start, the lead and the interval.
    assert_eq!(state.digest, 1_000_000 + 1_727_900_000 + 898_560_001);
    assert_eq!(node.verdicts_at(899_460, &[begin(2)]), [early]);
    assert_eq!(node.verdicts_at(899_461, &[begin(2)]), [Applied]);
}

fn each_quota_counts_the_starts_of_its_last_period(join: Join) {
    let node = join().with_jobs(8);
    let mut limits = rationed(2, &[(3, 10), (6, 100)]);
    limits.rate.as_mut().unwrap().lead = 7_000;
    let early = |time| Early(WallTime(time));
    for (now, first, expected) in [
        (1_000, 1, &[Applied, Applied, early(1_100)][..]),
        (5_000, 3, &[Applied, early(11_300)]),
        (11_299, 4, &[early(11_300)]),
        (11_300, 4, &[Applied, Applied, early(15_300)]),
        (50_000, 6, &[Applied, early(104_000)]),
        (104_000, 7, &[Applied, Applied]),
    ] {
        let writes = (first..).map(|id| node.begin_within(id, limits.clone()));
        let writes = Vec::from_iter(writes.take(expected.len()));
        assert_eq!(node.verdicts_at(now, &writes), expected, "at {now}");
        // This purges the receipts that have expired.
        node.verdicts_at(now, &[receipt("a", "other", i64::MAX)]);
    }
}

fn only_a_new_start_uses_a_quota(join: Join) {
    let node = join().with_jobs(3);
    let limits = SharedLimits {
        concurrency: Some(1),
        ..rationed(9, &[(2, 10)])
    };
    let begin = |id| node.begin_within(id, limits.clone());
    assert_eq!(
        node.verdicts(&[9, 1, 1, 2].map(begin)),
        [Stale, Applied, Applied, Full]
    );
    assert_eq!(node.verdicts(&[finish(1, Own), begin(2)]), [Applied; 2]);
    assert_eq!(node.verdicts(&[begin(2)]), [Applied]);
    assert_eq!(
        node.verdicts(&[finish(2, Own), begin(3)]),
        [Applied, Early(WallTime(11_300))]
    );
}

fn quota_keeps_its_count_if_its_limit_changes_but_not_from_a_wrong_clock(join: Join) {
    let node = join().with_jobs(4);
    let begin = |id, jobs| node.begin_within(id, rationed(9, &[(jobs, 10)]));
    node.verdicts_at(1 << 40, &[begin(1, 1)]);
    assert_eq!(node.verdicts(&[begin(2, 1)]), [Applied]);
    assert_eq!(
        node.verdicts(&[begin(3, 2), begin(4, 2)]),
        [Applied, Early(WallTime(11_300))]
    );
}
