//! The reads of candidates and claims.

use super::rig::{NOW, ids, job, job_of, key, retry, search, store, visit};
use crate::backend::jobs::NodeSet;
use crate::backend::jobs::search::{JobSearch, PASSED, SMALL_BODY};
use crate::backend::records::{Failure, Message, Write};
use crate::backend::roster::Shards;
use crate::backend::tests::rig::{Join, dead, failed, put, tell, timer};
use crate::base::time::WallTime;
use crate::format::json::shard_of;

suite! {
    on_memory_and_sqlite, on_postgres:
    oldest_are_the_fresh_jobs_by_their_keys,
    retries_are_in_order_and_orphans_count_for_the_limit,
    retry_waits_for_a_node_on_which_it_has_not_failed,
    next_due_is_of_a_retry_or_of_a_passed_job,
    each_list_keeps_to_its_shards,
    large_body_is_left_out,
    senders_are_visited_downwards_and_once,
    index_of_senders_follows_each_write,
    search_passes_a_limited_number_of_rows,
    claims_are_listed_by_their_ids,
}

fn due_at(due: i64, job: Message) -> Write {
    put(Message {
        due: WallTime(due),
        ..job
    })
}

fn oldest_are_the_fresh_jobs_by_their_keys(join: Join) {
    let node = join().with_jobs(6);
    node.write(&[
        node.begin_job(1),
        store(3, retry(3, 5)),
        due_at(NOW + 1, job(4)),
        due_at(NOW, job(5)),
        put(tell("K", &key(0), "s", 7)),
        put(tell("K", "plain", "s", 8)),
        put(tell("L", &key(9), "s", 9)),
        put(timer("K", &key(10), "t", 10, 0)),
    ]);
    let oldest = |from, limit| {
        let found = node.find_jobs(JobSearch {
            from: key(from),
            ..search(limit)
        });
        assert!(found.by_sender.is_empty() && found.last_sender.is_none());
        (ids(&found.oldest), found.stopped_at)
    };
    assert_eq!(oldest(0, 9), (vec![7, 2, 5, 6, 8], None));
    assert_eq!(oldest(2, 2), (vec![2, 5], Some(key(5))));
}

fn retries_are_in_order_and_orphans_count_for_the_limit(join: Join) {
    let node = join().with_jobs(5);
    let times = [(1, NOW), (2, 7), (3, 7), (4, NOW + 1), (6, 5)];
    node.write(&times.map(|(id, due)| store(id, retry(id, due))));
    node.write(&[
        node.begin_job(5),
        failed(&timer("K", "a", "t", 7, 9)),
        failed(&tell("L", "a", "s", 8)),
    ]);
    for (limit, expected) in [(9, vec![2, 3, 1]), (2, vec![2])] {
        let found = node.find_jobs(search(limit));
        assert_eq!(ids(&found.retries), expected);
        assert_eq!(found.retries[0].message, job(2));
        assert_eq!(found.retries[0].failure, Some(retry(2, 7)));
        assert_eq!(found.orphans, [job(6).message_key()]);
    }
}

fn retry_waits_for_a_node_on_which_it_has_not_failed(join: Join) {
    let node = join().with_jobs(6);
    let [own, second, third] = [0b11, 0b1100, 0b11 << 60];
    for (id, due, nodes) in [
        (1, 49, own),
        (2, 50, own),
        (3, 50, own | second),
        (4, 50, own | second | third),
        (5, 50, second | 1),
    ] {
        let mut record = retry(id, due);
        record.set_failed_on(NodeSet(nodes));
        node.write(&[store(id, record)]);
    }
    // The record of a plain tell has a time in this column.
    node.write(&[store(
        6,
        Failure {
            scheduled: WallTime(13),
            ..retry(6, 50)
        },
    )]);
    let mut search = search(4);
    search.retries.defers_from = WallTime(50);
    assert_eq!(ids(&node.find_jobs(search.clone()).retries), [1, 2, 3, 4]);
    search.retries.others = vec![NodeSet(second), NodeSet(third)];
    assert_eq!(ids(&node.find_jobs(search).retries), [1, 4, 5, 6]);
}

fn next_due_is_of_a_retry_or_of_a_passed_job(join: Join) {
    let node = join().with_jobs(4);
    let mut search = search(9);
    search.retries.shards = Shards::default();
    let next_due_after = |writes: &[Write]| {
        node.write(writes);
        node.find_jobs(search.clone()).next_due.map(|due| due.0)
    };
    assert_eq!(
        next_due_after(&[
            due_at(1_001, job(1)),
            node.begin_job(1),
            store(2, retry(2, NOW))
        ]),
        None
    );
    assert_eq!(next_due_after(&[store(3, retry(3, 3_000))]), Some(3_000));
    assert_eq!(next_due_after(&[due_at(4_000, job(4))]), Some(3_000));
    assert_eq!(next_due_after(&[due_at(2_000, job(4))]), Some(2_000));
}

fn each_list_keeps_to_its_shards(join: Join) {
    let node = join().with_jobs(4);
    node.write(&[3, 4].map(|id| store(id, retry(id, 5))));
    let shards = |ids: [i64; 2]| Shards::from_iter(ids.map(|id| shard_of(&key(id))));
    let mut search = visit(None, 1, 1);
    search.shards = shards([2, 3]);
    search.retries.shards = shards([1, 4]);
    let found = node.find_jobs(search);
    assert_eq!(
        [found.oldest, found.by_sender, found.retries].map(|list| ids(&list)),
        [[2], [2], [4]]
    );
}

fn large_body_is_left_out(join: Join) {
    let node = join().with_jobs(0);
    for (size, kept) in [(0, 0), (SMALL_BODY, SMALL_BODY), (SMALL_BODY + 1, 0)] {
        let sized = |id| {
            put(Message {
                body: vec![7; size].into(),
                ..job(id)
            })
        };
        node.write(&[sized(1), sized(2), store(2, retry(2, 5))]);
        let found = node.find_jobs(visit(None, 1, 1));
        for list in [found.oldest, found.by_sender, found.retries] {
            assert_eq!(list[0].bytes, size as u64);
            assert_eq!(*list[0].message.body, *vec![7; kept]);
        }
    }
}

fn senders_are_visited_downwards_and_once(join: Join) {
    let node = join().with_jobs(0);
    let jobs = [("a", 1), ("d", 2), ("d", 3), ("d", 4), ("d", 5), ("é", 6)];
    node.write(&jobs.map(|(sender, id)| put(job_of(sender, id))));
    node.write(&[
        failed(&job_of("d", 2)),
        due_at(NOW + 1, job_of("b", 7)),
        put(tell("K", "plain", "c", 8)),
        put(tell("J", &key(9), "c", 9)),
        put(tell("L", &key(10), "c", 10)),
        put(timer("K", &key(11), "c", 11, 0)),
    ]);
    for (below, senders, expected, last) in [
        (None, 9, vec![6, 3, 4, 1], "a"),
        (None, 3, vec![6, 3, 4], "b"),
        (Some("d"), 9, vec![1, 6, 3, 4], "d"),
        (Some("c"), 3, vec![1, 6], "é"),
        (Some("a"), 9, vec![6, 3, 4, 1], "a"),
        (Some("ü"), 9, vec![6, 3, 4, 1], "a"),
    ] {
        let found = node.find_jobs(visit(below, senders, 2));
        assert_eq!(ids(&found.by_sender), expected, "below {below:?}");
        assert_eq!(found.last_sender.as_deref(), Some(last));
    }
}

fn index_of_senders_follows_each_write(join: Join) {
    let node = join().with_jobs(1);
    node.write(&[Write::Message(job(1).message_key(), None), dead(job(1))]);
    assert_eq!(node.find_jobs(visit(Some("z"), 9, 9)).last_sender, None);
    node.write(&[Write::Revive(job(1))]);
    assert_eq!(ids(&node.find_jobs(visit(None, 9, 9)).by_sender), [1]);
}

fn search_passes_a_limited_number_of_rows(join: Join) {
    let last = PASSED as i64 + 10;
    let node = join().with_jobs(last + 1);
    let mut search = JobSearch {
        limit: 1,
        ..visit(None, 1, 1)
    };
    search.retries.others = vec![NodeSet(0b1100)];
    let deferred = (1..last).map(|id| {
        let mut record = retry(id, 5);
        record.set_failed_on(search.retries.own);
        store(id, record)
    });
    node.write(&Vec::from_iter(
        deferred.chain([store(last, retry(last, 6))]),
    ));
    let found = node.find_jobs(search.clone());
    assert!(found.oldest.is_empty() && found.retries.is_empty() && found.by_sender.is_empty());
    assert_eq!(found.last_sender, Some(job(1).lane.name));
    search.from = found.stopped_at.unwrap();
    let found = node.find_jobs(search);
    assert_eq!(ids(&found.oldest), [last + 1]);
    assert_eq!(ids(&found.by_sender), [last + 1]);
}

fn claims_are_listed_by_their_ids(join: Join) {
    let old = join().with_jobs(3);
    old.write(&[old.begin_job(3)]);
    let node = join().with_jobs(0);
    node.write(&[
        store(4, node.begun(4)),
        store(2, retry(2, 5)),
        store(1, node.parked(1)),
    ]);
    assert_eq!(
        node.claimed(),
        [(1, true, Some(0)), (3, false, Some(0)), (4, true, None)]
    );
    let claims = node.wait(node.backend.claims("K".into()));
    let records = Vec::from_iter(claims.into_iter().map(|claim| claim.record));
    assert_eq!(records, [node.parked(1), old.begun(3), node.begun(4)]);
}
