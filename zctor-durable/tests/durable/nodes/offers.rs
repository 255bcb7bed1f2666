//! Tells that travel with their notice, and need no read.

use super::fleet::on_fleet;
use crate::notebook::Step::*;
use crate::notebook::{lines, run, tell};
use crate::{MINUTE, SECOND};

#[test]
fn chain_of_tells_between_nodes_needs_no_read() {
    on_fleet(async |fleet| {
        let [a, b] = fleet.hosts(["a", "b"]).await;
        let pairs = a.keys::<5>().await.into_iter().zip(b.keys::<5>().await);
        let keys = Vec::from_iter(pairs.flat_map(<[_; 2]>::from));
        let chain = keys.iter().fold(Write(1), |rest, key| tell(key, &[rest]));
        let reads = async |step| {
            let before = fleet.database.lane_reads();
            run(&a.notebooks, "start", &[step]).await;
            fleet.sleep(2 * SECOND).await;
            fleet.database.lane_reads() - before
        };
        // The first notice after a move brings no tells, and causes a sweep.
        reads(chain.clone()).await;
        for _ in 0..3 {
            fleet.dawdle().await;
            assert_eq!(reads(chain.clone()).await, 0);
        }
        assert_eq!(reads(Later(SECOND, vec![])).await, 1, "a timer is read");
        assert_eq!(lines(&b.notebooks, &keys[0]).await, [1; 4]);
    });
}

#[test]
fn late_notice_does_not_repeat_a_tell_that_a_sweep_has_found() {
    on_fleet(async |fleet| {
        let [a, b] = fleet.hosts(["a", "b"]).await;
        let keys = [a.keys::<1>().await, b.keys().await].concat();
        for (from, to) in [(0, 1), (1, 0)] {
            let route = [&a, &b][from].node.route_to(&[&a, &b][to].node);
            let (from, to) = (&keys[from], &keys[to]);
            drop((a.world.take(), b.world.take()));
            // The first notice after a move brings no tells.
            run(&a.notebooks, from, &[tell(to, &[])]).await;
            run(
                &a.notebooks,
                from,
                &[Later(SECOND, vec![tell(to, &[NoteId])])],
            )
            .await;
            route.silence();
            fleet.sleep(3 * SECOND).await;
            route.heal();
            fleet.sleep(SECOND).await;
            assert_eq!(a.world.take().len() + b.world.take().len(), 1);
        }
    });
}

#[test]
fn new_tell_waits_behind_one_that_fails_on_any_node() {
    on_fleet(async |fleet| {
        let [a, b] = fleet.hosts(["a", "b"]).await;
        let keys = [a.keys::<1>().await, b.keys().await].concat();
        for (line, to) in (0..).step_by(2).zip(&keys) {
            let set_broken = |is_broken| [&a, &b].map(|host| host.world.set_broken(is_broken));
            set_broken(true);
            for steps in [&[FailIfBroken, Write(line)][..], &[Write(line + 1)]] {
                run(&a.notebooks, "sender", &[tell(to, steps)]).await;
                fleet.sleep(10 * SECOND).await;
            }
            set_broken(false);
            fleet.sleep(MINUTE).await;
            assert_eq!(lines(&b.notebooks, to).await, [line, line + 1]);
        }
    });
}

#[test]
fn new_tell_waits_behind_one_that_has_failed_on_the_former_owner() {
    on_fleet(async |fleet| {
        let [a, b] = fleet.hosts(["a", "b"]).await;
        let [to] = &b.keys().await;
        b.world.set_broken(true);
        run(
            &a.notebooks,
            "sender",
            &[tell(to, &[FailIfBroken, Write(1)])],
        )
        .await;
        // The next attempt is then about 20 s away.
        fleet.sleep(30 * SECOND).await;
        fleet.shut_down("b").await;
        fleet.until_even("Notebook", &["a"]).await;
        run(&a.notebooks, "sender", &[tell(to, &[Write(2)])]).await;
        fleet.sleep(MINUTE).await;
        assert_eq!(lines(&a.notebooks, to).await, [1, 2]);
    });
}
