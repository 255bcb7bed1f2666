//! Nodes that freeze in the middle of a transaction.

use std::thread;

use super::rig::{Frozen, SERVER, assert_says, eventually, join, new_store};
use crate::backend::batch::Batch;
use crate::backend::records::Write;
use crate::backend::roster::Change;
use crate::backend::tests::rig::{block_on, claim, receipt, state, tell};
use crate::backend::{Backend, Commit, Failed, FenceMove};
use crate::base::ids::{CommitNumber, NodeId};
use crate::base::time::WallTime;

fn lock_fence(schema: &str, node: NodeId) -> Frozen {
    let raise = format!(
        "UPDATE {schema}.zctor_nodes SET commit_number = 1 WHERE id = {}",
        node.0
    );
    Frozen::after(&SERVER, &raise)
}

#[test]
#[ignore = "needs PostgreSQL"]
fn revoke_ends_the_transaction_of_a_frozen_victim() {
    let (schema, url) = new_store();
    let (victim, other) = (join(&url, 1), join(&url, 2));
    let frozen = lock_fence(&schema, victim.session.node);
    other.change([victim.revoke(0)]);
    assert!(!victim.fence().is_revoked);
    eventually(|| {
        other.change([victim.revoke(0)]);
        victim.fence().is_revoked
    });
    assert!(!frozen.runs("COMMIT"));
    assert_eq!(victim.fence().number, CommitNumber(0));
}

#[test]
#[ignore = "needs PostgreSQL"]
fn revoke_skips_a_victim_whose_commit_is_at_work() {
    let (schema, url) = new_store();
    let (victim, other) = (join(&url, 1), join(&url, 2));
    let gate = Frozen::after(&SERVER, "SELECT pg_advisory_xact_lock(1)");
    let busy = lock_fence(&schema, victim.session.node);
    thread::scope(|scope| {
        let commit = scope.spawn(|| busy.runs("SELECT pg_advisory_xact_lock(1); COMMIT"));
        let waits = "SELECT count(*) FROM pg_stat_activity
            WHERE query LIKE 'SELECT pg_advisory_xact_lock(1)%' AND wait_event = 'advisory'
            AND xact_start < now() - interval '600 ms'";
        eventually(|| SERVER.sql(waits) == "1");
        other.change([victim.revoke(0)]);
        drop(gate);
        assert!(commit.join().unwrap());
    });
    other.change([victim.revoke(0)]);
    assert!(!victim.fence().is_revoked);
}

#[test]
#[ignore = "needs PostgreSQL"]
fn node_ends_its_own_attempt_that_was_cut_off() {
    let (schema, url) = new_store();
    let node = join(&url, 1);
    let frozen = lock_fence(&schema, node.session.node);
    let Err(Failed::Unavailable(error)) = block_on(node.send(0, 0, &[])) else {
        panic!("the commit has not failed");
    };
    assert_says(&error, &["holds a lock"]);
    assert_eq!(node.commit(0, 0, &[]), Commit::Applied);
    assert!(!frozen.runs("COMMIT"));
}

#[test]
#[ignore = "needs PostgreSQL"]
fn follower_whose_base_lands_during_its_statement_skips_no_check() {
    let (schema, url) = new_store();
    let node = join(&url, 1);
    // The lock lets the checks run, and stops the follower before it raises the fence.
    let raise = format!(
        "LOCK {schema}.zctor_nodes IN SHARE MODE; UPDATE {schema}.zctor_nodes SET commit_number = 1"
    );
    let base = Frozen::after(&SERVER, &raise);
    let step = FenceMove {
        node: node.session.node,
        from: CommitNumber(1),
        slack: 0,
        to: CommitNumber(2),
        clock: node.session.clock,
        follows: true,
    };
    let missing = [Write::Handled(tell("K", "a", "", 1).message_key())];
    let answer = node
        .backend
        .commit(step, Batch::new(missing.iter(), WallTime(0)).into());
    let follower = thread::spawn(|| block_on(answer));
    let waits = format!(
        "SELECT count(*) FROM pg_locks WHERE NOT granted AND relation = '{schema}.zctor_nodes'::regclass"
    );
    eventually(|| follower.is_finished() || SERVER.sql(&waits) == "1");
    assert!(base.runs("COMMIT"));
    let answer = follower.join().unwrap();
    assert!(matches!(answer, Ok((Commit::Fenced(_), _))), "{answer:?}");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn join_ends_a_frozen_join() {
    let (schema, url) = new_store();
    join(&url, 1);
    let lock = format!("SELECT FROM {schema}.zctor_store FOR UPDATE; SELECT pg_sleep(0.6)");
    let frozen = Frozen::after(&SERVER, &lock);
    assert_eq!(join(&url, 2).session.slot, 1);
    assert!(!frozen.runs("COMMIT"));
}

#[test]
#[ignore = "needs PostgreSQL"]
fn claim_skips_what_a_frozen_node_is_claiming() {
    let (schema, url) = new_store();
    let node = join(&url, 1);
    let freeze = |shard| {
        let arguments = format!("1, NULL, NULL, NULL, NULL, '{{K}}', '{{{shard}}}', '{{0}}'");
        Frozen::after(
            &SERVER,
            &format!("SELECT {schema}.zctor_move_1({arguments})"),
        )
    };
    let first_of_its_kind = freeze(0);
    node.change([claim(1, 0)]);
    assert_eq!(node.holder(1), (NodeId::NONE, 0));
    assert!(first_of_its_kind.runs("COMMIT"));
    let _later = freeze(1);
    node.change([claim(1, 0), claim(2, 0), Change::Beat]);
    assert_eq!(
        [node.holder(1), node.holder(2)],
        [(NodeId::NONE, 0), (node.session.node, 1)]
    );
}

#[test]
#[ignore = "needs PostgreSQL"]
fn purge_skips_locked_receipts_and_finds_them_in_its_next_round() {
    let (schema, url) = new_store();
    let node = join(&url, 1);
    node.write(&[receipt("a", "locked", 1), receipt("a", "free", 2)]);
    let purge = format!("DELETE FROM {schema}.zctor_receipts WHERE id = 'locked'");
    let frozen = Frozen::after(&SERVER, &purge);
    node.commit(1, 500, &[receipt("a", "new", i64::MAX)]);
    assert!(frozen.runs("ROLLBACK"));
    node.commit(2, 1_000, &[receipt("a", "new", i64::MAX)]);
    assert!(node.has_receipt("a", "locked") && !node.has_receipt("a", "free"));
    node.commit(3, 60_000, &[receipt("a", "new", i64::MAX)]);
    assert!(!node.has_receipt("a", "locked"));
}

#[test]
#[ignore = "needs PostgreSQL"]
fn commit_without_receipts_does_not_wait_for_a_postponed_purge() {
    let (schema, url) = new_store();
    let node = join(&url, 1);
    node.write(&[receipt("a", "first", i64::MAX)]);
    node.write(&[receipt("a", "second", i64::MAX)]);
    let _frozen = Frozen::after(
        &SERVER,
        &format!("LOCK {schema}.zctor_receipts IN EXCLUSIVE MODE"),
    );
    assert_eq!(
        node.commit(2, 500, &[state("K", "a", "1")]),
        Commit::Applied
    );
}

#[test]
#[ignore = "needs PostgreSQL"]
fn nodes_that_replace_what_others_purge_all_commit() {
    let (schema, url) = &new_store();
    thread::scope(|scope| {
        for process in 0..3 {
            scope.spawn(move || {
                let (node, key) = (join(url, process), &process.to_string());
                // The receipts outlive their own commit, and expire for any node that is ahead.
                for now in 0..40 {
                    let brief = |id: u32| receipt(key, &id.to_string(), now + 1);
                    let writes = Vec::from_iter((0..50).map(brief));
                    assert_eq!(node.commit(now, now, &writes), Commit::Applied);
                }
            });
        }
    });
    let latest = format!("SELECT count(*) FROM {schema}.zctor_receipts WHERE expires = 40");
    assert_eq!(SERVER.sql(&latest), "150");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn lock_behind_a_short_statement_timeout_is_no_fault_of_the_batch() {
    let (schema, url) = new_store();
    join(&url, 1).write(&[state("K", "a", "1")]);
    let node = join(&format!("{url}&options=-cstatement_timeout%3D2000"), 2);
    let states = format!("{schema}.zctor_states");
    for (lock, is_on_row) in [
        (format!("LOCK {states} IN SHARE MODE"), false),
        (format!("SELECT FROM {states} FOR UPDATE"), true),
    ] {
        let _holder = Frozen::after(&SERVER, &lock);
        let failed = block_on(node.send(0, 0, &[state("K", "a", "2")]));
        let ((Err(Failed::Unavailable(error)), false) | (Err(Failed::Locked(_, error)), true)) =
            (failed.clone(), is_on_row)
        else {
            panic!("{lock}: {failed:?}");
        };
        assert_says(&error, &["holds a lock"]);
    }
}
