//! The cases that each backend for many nodes must pass.

use std::time::Duration;

use super::rig::{
    JoinAs, applicant, claim, contact, failed, ids, new_node, put, scan, state, tell, timer,
};
use crate::backend::batch::Batch;
use crate::backend::delivery::{Position, Scan, ScanIndex};
use crate::backend::records::Write;
use crate::backend::roster::{Applicant, Change, Member, SHARDS, ShardRow, Shards, Timeline};
use crate::backend::seen::Watermark;
use crate::backend::{Commit, Fence, FenceMove, first_clock};
use crate::base::ids::{CommitNumber, Epoch, IdClock, NodeId, ProcessId};
use crate::base::time::WallTime;
use crate::format::json::shard_of;

suite!(on_memory, shared_on_postgres:
    join_takes_the_lowest_free_slot_and_revokes_only_its_own_process,
    join_begins_above_the_clock_of_each_node,
    join_revokes_nodes_without_shards_that_an_earlier_join_saw_at_the_same_number,
    join_refuses_another_store_than_before,
    join_refuses_an_earlier_timeline_that_lacks_a_commit,
    links_are_those_that_live_nodes_have_stored,
    roster_shows_the_live_nodes_in_order,
    claim_needs_the_epoch_and_a_shard_without_a_live_holder,
    revoke_needs_the_number_and_shuts_the_victim_out,
    node_that_leaves_stores_its_last_batch,
    fenced_commit_makes_no_change,
    scan_passes_over_other_shards,
    heartbeats_move_the_fence_only_within_the_slack_of_a_commit,
);

fn release(shard: u8) -> Change {
    let kind = "K".into();
    Change::Release { kind, shard }
}

fn join_takes_the_lowest_free_slot_and_revokes_only_its_own_process(join: JoinAs) {
    let nodes = [1, 2, 3].map(join);
    assert_eq!(nodes.each_ref().map(|node| node.session.slot), [0, 1, 2]);
    nodes[0].change([Change::Leave]);
    assert_eq!(
        [3, 4, 5].map(|process| join(process).session.slot),
        [0, 2, 3]
    );
    assert_eq!(
        nodes.map(|node| node.fence().is_revoked),
        [true, false, true]
    );
}

fn join_begins_above_the_clock_of_each_node(join: JoinAs) {
    let old = join(1);
    old.change([Change::Leave]);
    assert_eq!(old.roster().clock, IdClock(old.session.clock.0 + 1_000));
    let (ahead, clock) = (
        join(2),
        first_clock(IdClock(0), WallTime(4_000_000_000_000)),
    );
    assert!(ahead.session.clock > IdClock(old.session.clock.0 + 1_000));
    let step = FenceMove {
        node: ahead.session.node,
        from: CommitNumber(0),
        slack: 0,
        to: CommitNumber(1),
        clock,
        follows: false,
    };
    ahead.wait(ahead.backend.commit(step, Default::default()));
    assert_eq!(join(3).session.clock, clock.next());
    assert_eq!(ahead.session.store_id, old.session.store_id);
}

fn join_revokes_nodes_without_shards_that_an_earlier_join_saw_at_the_same_number(join: JoinAs) {
    let nodes = [1, 2, 3].map(join);
    let [_silent, busy, owner] = &nodes;
    owner.change([claim(0, 0)]);
    let last = join(4);
    busy.change([Change::Beat]);
    let patience = Duration::ZERO;
    last.wait(last.backend.join(Applicant {
        patience,
        ..applicant(5)
    }));
    assert_eq!(
        nodes.map(|node| node.fence().is_revoked),
        [true, false, false]
    );
}

fn join_refuses_another_store_than_before(join: JoinAs) {
    let node = join(1);
    let again = |id: &str| Applicant {
        store_id: Some(id.to_owned()),
        ..applicant(1)
    };
    let refused = node.backend.join(again("other"));
    let error = node.wait(Box::pin(async { refused.await.err().ok_or(()) }));
    assert!(error.to_string().contains("another store"), "{error}");
    assert!(!node.fence().is_revoked);
    assert!(
        node.wait(node.backend.join(again(&node.session.store_id)))
            .is_some()
    );
}

fn join_refuses_an_earlier_timeline_that_lacks_a_commit(join: JoinAs) {
    let node = join(1);
    let (present, id) = (node.roster().timeline.unwrap(), node.session.node);
    let refusal = |timeline, number| {
        let mark = Watermark { node: id, number };
        let timeline = Some(Timeline {
            number: timeline,
            system: None,
            mark,
        });
        let joined = node.backend.join(Applicant {
            timeline,
            ..applicant(2)
        });
        node.wait(Box::pin(async { Ok::<_, ()>(joined.await.err()) }))
    };
    assert!(
        refusal(present, CommitNumber(1)).is_none()
            && refusal(present + 1, CommitNumber(0)).is_none()
    );
    let error = refusal(present + 1, CommitNumber(1)).unwrap();
    assert!(error.to_string().contains("former primary"), "{error}");
}

fn links_are_those_that_live_nodes_have_stored(join: JoinAs) {
    let [first, second, gone] = [1, 2, 3].map(join);
    first.wait(
        first
            .backend
            .exchange_links(first.session.node, vec![ProcessId(2), ProcessId(3)]),
    );
    gone.change([Change::Leave]);
    let lists = second.wait(second.backend.exchange_links(second.session.node, vec![]));
    let expected = [
        (first.session.node, vec![ProcessId(2), ProcessId(3)]),
        (second.session.node, vec![]),
    ];
    assert_eq!(lists, expected.into());
}

fn roster_shows_the_live_nodes_in_order(join: JoinAs) {
    let [first, gone, last] = [1, 2, 3].map(join);
    gone.change([Change::Leave]);
    first.change([Change::Host(vec!["J".into()])]);
    first.change([
        Change::Host(vec!["K".into(), "{L,\"".into()]),
        claim(255, 0),
    ]);
    first.change([Change::Beat]);
    let members = [
        Member {
            node: last.session.node,
            contact: contact(3),
            number: CommitNumber(0),
            moved_at: CommitNumber(0),
            clock: last.session.clock,
            kinds: vec![],
        },
        Member {
            node: first.session.node,
            contact: contact(1),
            number: CommitNumber(3),
            moved_at: CommitNumber(2),
            clock: IdClock(first.session.clock.0 + 1_000),
            kinds: vec!["K".into(), "{L,\"".into()],
        },
    ];
    let (roster, mut holders) = (last.roster(), vec![ShardRow::default(); SHARDS]);
    holders[255].node = first.session.node;
    holders[255].epoch = Epoch(1);
    assert_eq!(roster.members, members);
    assert_eq!(roster.shards, [("K".into(), holders)].into());
    assert!(last.wait(last.backend.roster(false)).shards.is_empty());

    first.change([Change::Host(vec![]), release(255)]);
    let member = last.roster().members.remove(1);
    assert_eq!((member.moved_at, member.kinds), (CommitNumber(4), vec![]));
}

fn claim_needs_the_epoch_and_a_shard_without_a_live_holder(join: JoinAs) {
    let [a, b] = [1, 2].map(join);
    a.change([claim(0, 1)]);
    assert_eq!(a.holder(0), (NodeId::NONE, 0));
    a.change([claim(0, 0), claim(1, 0)]);
    b.change([claim(0, 0), claim(1, 1), claim(2, 0)]);
    b.change([release(0)]);
    a.change([claim(0, 1)]);
    let (of_a, of_b) = (a.session.node, b.session.node);
    assert_eq!(
        [0, 1, 2].map(|shard| a.holder(shard)),
        [(of_a, 1), (of_a, 1), (of_b, 1)]
    );

    a.change([release(0)]);
    b.change([claim(0, 0)]);
    assert_eq!(a.holder(0), (NodeId::NONE, 1));
    a.change([Change::Leave]);
    b.change([claim(0, 1), claim(1, 1)]);
    assert_eq!([0, 1].map(|shard| b.holder(shard)), [(of_b, 2); 2]);
}

fn revoke_needs_the_number_and_shuts_the_victim_out(join: JoinAs) {
    let [victim, other] = [1, 2].map(join);
    victim.change([claim(7, 0)]);
    other.change([victim.revoke(0), claim(7, 1)]);
    assert!(!victim.fence().is_revoked);
    assert_eq!(other.holder(7), (victim.session.node, 1));

    other.change([victim.revoke(1), claim(7, 1)]);
    assert_eq!(other.holder(7), (other.session.node, 2));
    let (number, is_revoked) = (1, true);
    let commit = victim.commit(1, 0, &[state("K", "a", "1")]);
    assert_eq!(
        commit,
        Commit::Fenced(Fence {
            number: CommitNumber(number),
            is_revoked
        })
    );
    assert_eq!(other.keys(None, 9), "");
}

fn node_that_leaves_stores_its_last_batch(join: JoinAs) {
    let node = join(1);
    node.write(&[state("K", "a", "1"), Write::Change(Change::Leave)]);
    let (number, is_revoked) = (1, true);
    assert_eq!(
        node.fence(),
        Fence {
            number: CommitNumber(number),
            is_revoked
        }
    );
    assert_eq!(node.keys(None, 9), "a");
    assert_eq!(node.roster().members, []);
}

fn fenced_commit_makes_no_change(join: JoinAs) {
    let [mut node, other] = [1, 2].map(join);
    let before = node.roster().members;
    let hosted = Change::Host(vec!["K".into()]);
    let changes = [hosted, claim(0, 0), other.revoke(0), Change::Leave].map(Write::Change);
    assert_eq!(node.commit(1, 0, &changes), Commit::Fenced(node.fence()));
    node.session.node = new_node();
    assert_eq!(node.fence(), Fence::MISSING);
    assert_eq!(node.commit(0, 0, &changes), Commit::Fenced(Fence::MISSING));
    assert_eq!(
        (node.roster().members, node.holder(0)),
        (before, (NodeId::NONE, 0))
    );
}

fn scan_passes_over_other_shards(join: JoinAs) {
    let node = join(1);
    for (key, id) in ["a", "b", "c", "d", "e"].into_iter().zip(1..) {
        node.write(&[tell("K", key, "s", id), timer("K", key, "t", 10 + id, id)].map(put));
        node.write(&[failed(&timer("K", key, "t", 10 + id, id))]);
    }
    // A page may be empty, because PostgreSQL counts the tells of other shards against its limit.
    let (mut from, mut found) = (Some(Position::start()), Vec::new());
    while let Some(next) = from {
        let page = node.scan(Scan {
            shards: Shards::from_iter(["b", "d"].map(shard_of)),
            from: next,
            limit: 1,
            ..scan(ScanIndex::Tells, 0)
        });
        assert!(page.entries.len() <= 1);
        found.extend(ids(&page));
        from = page.next;
    }
    assert_eq!(found, [2, 4]);
    let scan = |keys: &[&str], index, now| {
        let shards = Shards::from_iter(keys.iter().map(|key| shard_of(key)));
        let page = node.scan(Scan {
            shards,
            ..scan(index, now)
        });
        (ids(&page), page.next_due)
    };
    assert_eq!(scan(&["b", "d"], ScanIndex::Tells, 0), (vec![2, 4], None));
    for index in [ScanIndex::Timers, ScanIndex::Retries] {
        assert_eq!(scan(&["b", "d"], index, 2), (vec![12], Some(WallTime(4))));
        assert_eq!(scan(&["b", "d"], index, 4), (vec![12, 14], None));
        assert_eq!(scan(&[], index, 4), (vec![], None));
    }
}

fn heartbeats_move_the_fence_only_within_the_slack_of_a_commit(join: JoinAs) {
    let (node, other, first) = (join(1), join(2), tell("K", "a", "s", 1));
    node.write(&[put(first.clone())]);
    let step = FenceMove {
        node: node.session.node,
        from: CommitNumber(1),
        slack: 2,
        to: CommitNumber(4),
        clock: node.session.clock,
        follows: false,
    };
    let beats = [(); 3].map(|()| node.wait(node.backend.beat(step)));
    assert_eq!(
        (beats, node.fence().number),
        ([true, true, false], CommitNumber(3))
    );
    other.change([node.revoke(1)]);
    let commit = |step, writes: &[Write]| {
        node.wait(
            node.backend
                .commit(step, Batch::new(writes.iter(), WallTime(0)).into()),
        )
        .0
    };
    let handle = [
        Write::Handled(first.message_key()),
        Write::Message(first.message_key(), None),
        failed(&first),
    ];
    assert_eq!(commit(step, &handle), Commit::Applied);
    assert!(!node.wait(node.backend.beat(step)), "it was delayed");
    let again = [failed(&tell("K", "a", "s", 2))];
    assert_eq!(commit(step, &again), Commit::Fenced(node.fence()));
    other.change([node.revoke(4)]);
    let step = FenceMove {
        from: CommitNumber(4),
        to: CommitNumber(7),
        ..step
    };
    assert!(!node.wait(node.backend.beat(step)), "it is revoked");
    assert_eq!(
        commit(step, &again),
        Commit::Fenced(Fence {
            number: CommitNumber(4),
            is_revoked: true
        })
    );
    assert_eq!(ids(&other.scan(scan(ScanIndex::Retries, 0))), [1]);
}
