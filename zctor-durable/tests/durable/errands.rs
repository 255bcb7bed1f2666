//! Fillings, watches and decoders that end the process. `samples` has the sample.

use std::time::Duration;

use zctor_durable::prelude::*;

use crate::health::sample;
use crate::nodes::fleet::on_fleets;
use crate::notebook::Step::{Ballast, Write};
use crate::notebook::{ENDED_BY_BALLAST, Sight, lines, run, timer};
use crate::rig::{Rig, fails_with, in_memory_once, in_memory_with, on_file};
use crate::rows::shelf::{self, Bare, Edit, Shelf, ShelfState, is_complete, items};
use crate::{HOUR, MINUTE, MS, SECOND};

const PAUSED_VIEW: &str = "the process has ended repeatedly during the view `items` of Shelf[23]";

/// Stores shelves without a view. Each has its key as its item.
async fn stock(rig: &Rig, keys: u64) {
    let shelves = shelf::start::<Bare>(&rig.open().await).await;
    let add = |key: u64| shelves.get(key).edit(vec![Edit::Add(key)]).into_future();
    futures_util::future::try_join_all((0..keys).map(add))
        .await
        .unwrap();
    rig.stop().await;
}

/// Starts a release whose upgrade ends the process for some items.
async fn start(rig: &Rig, version: u32, is_fatal: fn(u64) -> bool) -> Durable<Shelf> {
    let node = rig.node.clone();
    let builder = Shelf::durable_builder().version(version, move |_, state| {
        if is_fatal(state["items"][0].as_u64().unwrap()) {
            node.kill();
        }
        Ok(state)
    });
    let store = rig.open().await;
    builder
        .build(&store, |_| ShelfState::default())
        .await
        .unwrap()
}

/// Starts a process, and restarts it during `time`. Returns the number of exits, and the last start's result.
pub async fn exits_in<T>(rig: &Rig, time: Duration, start: impl AsyncFn() -> T) -> (u32, T) {
    let end = rig.sim.elapsed() + time;
    let (mut exits, mut started) = (0, start().await);
    while rig.sim.elapsed() < end {
        rig.sleep(SECOND).await;
        if !rig.node.is_alive() {
            // A handle would keep the file open.
            drop(started);
            rig.node.restart();
            (exits, started) = (exits + 1, start().await);
        }
    }
    (exits, started)
}

async fn pause_one_key(rig: &Rig) -> Durable<Shelf> {
    stock(rig, 40).await;
    let (exits, shelves) = exits_in(rig, 20 * SECOND, || start(rig, 2, |item| item == 23)).await;
    assert_eq!((exits, items(&shelves).await.len()), (3, 39));
    assert!(!is_complete(&shelves).await);
    assert_eq!(rig.problems().await[0], PAUSED_VIEW);
    shelves
}

async fn assert_recovers(rig: &Rig, shelves: &Durable<Shelf>, time: Duration) {
    rig.sleep(time).await;
    assert!(is_complete(shelves).await);
    assert_eq!(rig.problems().await, [""; 0]);
}

#[test]
fn fatal_key_stays_paused_after_a_clean_restart_until_the_next_release() {
    in_memory_with(5, async |rig| {
        pause_one_key(&rig).await;
        rig.stop().await;
        start(&rig, 2, |item| item == 23).await;
        rig.sleep(5 * SECOND).await;
        assert_eq!(rig.problems().await[0], PAUSED_VIEW);
        rig.stop().await;
        assert_recovers(&rig, &start(&rig, 3, |_| false).await, 5 * SECOND).await;
    });
}

#[test]
fn healthy_key_that_was_blamed_is_filled_after_its_pause() {
    in_memory_once(async |rig| {
        pause_one_key(&rig).await;
        rig.stop().await;
        assert_recovers(&rig, &start(&rig, 2, |_| false).await, MINUTE).await;
    });
}

#[test]
fn pauses_grow_and_a_repaired_state_ends_them() {
    on_file(async |rig| {
        pause_one_key(&rig).await;
        rig.stop().await;
        let (exits, shelves) = exits_in(&rig, HOUR / 4, || start(&rig, 2, |item| item == 23)).await;
        assert_eq!(exits, 2);
        let repair = "UPDATE zctor_states SET state = replace(state, '23', '1') WHERE key = '23'";
        rig.sql().execute(repair, []).unwrap();
        assert_recovers(&rig, &shelves, 15 * SECOND).await;
    });
}

#[test]
fn purge_erases_the_record_of_a_fatal_key() {
    on_file(async |rig| {
        let shelves = pause_one_key(&rig).await;
        let count = "SELECT count(*) FROM zctor_receipts WHERE kind LIKE '%/errands' AND id NOT LIKE 'chunk %'";
        let records = || rig.sql().query_row(count, [], |row| row.get::<_, i64>(0));
        assert_eq!(records(), Ok(1));
        shelves.purge(23).await.unwrap();
        assert_eq!(records(), Ok(0));
        assert_recovers(&rig, &shelves, 15 * SECOND).await;
    });
}

#[test]
fn upgrade_that_is_fatal_for_all_keys_is_halted_until_the_next_release() {
    in_memory_once(async |rig| {
        stock(&rig, 40).await;
        let exits = exits_in(&rig, 9 * MINUTE, || start(&rig, 2, |_| true))
            .await
            .0;
        assert_eq!(exits, 5);
        assert!(rig.problems().await[0].contains("of Shelf["));
        rig.stop().await;
        assert_recovers(&rig, &start(&rig, 3, |_| false).await, 5 * SECOND).await;
    });
}

#[test]
fn filling_is_recorded_only_after_a_kill_and_by_the_chunk() {
    in_memory_once(async |rig| {
        stock(&rig, 1_000).await;
        let mut commits = Vec::new();
        for version in [2, 3] {
            assert_recovers(&rig, &start(&rig, version, |_| false).await, 2 * SECOND).await;
            commits.push(sample(&rig.report().await, "zctor_durable_commits_total"));
            rig.node.kill();
            rig.node.restart();
        }
        // The first start has also recorded the enum's new variant.
        commits[0] -= 1.0;
        assert!(
            commits[0] < commits[1] && commits[1] <= 3.0 * commits[0],
            "{commits:?}"
        );
    });
}

#[test]
fn filling_that_many_kills_interrupt_becomes_complete() {
    in_memory_with(5, async |rig| {
        stock(&rig, 100).await;
        for version in 2..30 {
            start(&rig, version, |_| false).await;
            let longest = [50, 1_500][version as usize % 2];
            rig.sleep(rig.sim.random() as u32 % longest * MS).await;
            rig.node.kill();
            rig.node.restart();
        }
        assert_recovers(&rig, &start(&rig, 29, |_| false).await, 2 * MINUTE).await;
    });
}

#[test]
fn fatal_watch_ends_three_owners_and_resumes_after_a_repair() {
    on_fleets(5, async |fleet| {
        let start = async |name| {
            let host = fleet.host(name).await;
            (host.world.kill).get_or_init(|| Box::new(move |_| host.node.kill()));
        };
        let names = ["a", "b", "c"];
        for name in names {
            start(name).await;
        }
        let notebooks = fleet.caller("web").await;
        run(&notebooks, "bad", &[Write(1)]).await;
        let mut watch = notebooks.watch("bad").look(Sight::CrashIfOdd);
        drop(fleet.sim.timeout(MS, watch.next()).await);
        let mut exits = 0;
        for _ in 0..45 {
            fleet.sleep(SECOND).await;
            for name in names {
                if !fleet.sim.node(name).is_alive() {
                    exits += 1;
                    start(name).await;
                }
            }
        }
        assert_eq!(exits, 3);
        let named = "ended repeatedly during the watch `Look` of Notebook[\"bad\"]";
        fails_with(watch.next().await.unwrap(), &[named]);
        let problems = zctor_health::collect(&fleet.system("web")).problems;
        let mut causes = problems.iter().filter_map(|(_, it)| it.cause.as_ref());
        assert!(causes.any(|cause| cause.contains(named)), "{problems:?}");
        let mut other = notebooks.watch("bad").look(Sight::Line(0));
        assert_eq!(other.next().await.unwrap().unwrap(), "1");
        run(&notebooks, "bad", &[Write(2)]).await;
        assert_eq!(watch.next().await.unwrap().unwrap(), "2");
    });
}

#[test]
fn message_whose_decoder_is_fatal_is_a_dead_letter() {
    in_memory_once(async |rig| {
        let steps = [
            timer("fatal", SECOND, &[Ballast(String::new())]),
            timer("healthy", 2 * SECOND, &[Write(1)]),
        ];
        run(&rig.start().await, "a", &steps).await;
        rig.stop().await;
        ENDED_BY_BALLAST.set(Some(rig.node.clone()));
        let (exits, (store, notebooks)) = exits_in(&rig, MINUTE, || rig.start_with(|it| it)).await;
        ENDED_BY_BALLAST.set(None);
        assert_eq!(exits, 5);
        assert_eq!(store.dead_letters(None, 9).await.unwrap().len(), 1);
        assert_eq!(lines(&notebooks, "a").await, [1]);
    });
}
