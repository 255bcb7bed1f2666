//! Shards that move because nodes come and go in order.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};

use serde::{Deserialize, Serialize};
use zctor::prelude::*;
use zctor_durable::prelude::*;

use super::fleet::{SHARDS, on_fleet, on_fleet_once};
use super::load::Load;
use crate::notebook::Step::*;
use crate::notebook::{lines, run, timer};
use crate::{MS, SECOND};

#[test]
fn new_node_gains_its_share_a_few_shards_at_a_time() {
    on_fleet(async |fleet| {
        fleet.hosts(["a"]).await;
        fleet.host("b").await;
        let (begun, mut before) = (fleet.sim.elapsed(), 0);
        while before < SHARDS / 2 {
            assert!(fleet.sim.elapsed() < begun + 30 * SECOND, "b has {before}");
            let shards = fleet.shards("Notebook", &["a", "b"]);
            let on_their_way = SHARDS - shards[0] - shards[1];
            assert!(on_their_way <= 16 && shards[1] >= before, "{shards:?}");
            before = shards[1];
            fleet.sleep(20 * MS).await;
        }
        fleet.sleep(3 * SECOND).await;
        assert_eq!(fleet.shards("Notebook", &["a", "b"]), [128, 128]);
        assert_eq!(fleet.series("b", "shard_moves_total"), 128);
    });
}

#[test]
fn shards_spread_evenly_as_nodes_come_and_go_and_then_rest() {
    on_fleet(async |fleet| {
        fleet.hosts(["a", "b", "c", "d", "e"]).await;
        fleet.shut_down("b").await;
        fleet.sim.node("d").kill();
        let left = ["a", "c", "e"];
        fleet.until_even("Notebook", &left).await;
        let moves = || left.map(|name| fleet.series(name, "shard_moves_total"));
        let before = moves();
        fleet.sleep(6 * SECOND).await;
        assert_eq!(moves(), before);
    });
}

#[test]
fn rolling_restart_fails_no_call_and_delays_none_by_a_second() {
    on_fleet(async |fleet| {
        let names = ["a", "b", "c"];
        let hosts = fleet.hosts(names).await;
        let outside = Load::start(&fleet, "web", &fleet.caller("web").await);
        for (name, host) in names.into_iter().zip(&hosts) {
            fleet.dawdle().await;
            // A web server finishes its requests during the shutdown.
            let append = |key| host.notebooks.get(format!("{name}{key}")).append(1).send();
            let open = Vec::from_iter((0..8).map(append));
            fleet.shut_down(name).await;
            for call in open {
                call.await.unwrap();
            }
            let new = fleet.host(name).await;
            let inside = Load::start(&fleet, name, &new.notebooks);
            fleet.sleep(2 * SECOND).await;
            let longest = inside.stop().await;
            assert!(longest < SECOND, "a call on {name} took {longest:?}");
            for key in 0..8 {
                assert_eq!(lines(&new.notebooks, &format!("{name}{key}")).await, [1]);
            }
        }
        let longest = outside.stop().await;
        assert!(longest < SECOND, "a call took {longest:?}");
        for name in names {
            assert_eq!(fleet.series(name, "takeovers_total"), 0);
        }
    });
}

#[test]
fn shard_that_comes_back_has_the_changes_of_its_other_owner() {
    on_fleet(async |fleet| {
        let [a] = fleet.hosts(["a"]).await;
        let keys = Vec::from_iter((0..12).map(|key| key.to_string()));
        for key in &keys {
            run(&a.notebooks, key, &[Write(1), timer("t", 60 * SECOND, &[])]).await;
        }
        let b = fleet.host("b").await;
        fleet.until_even("Notebook", &["a", "b"]).await;
        for key in &keys {
            let steps = [Write(2), NoteId, timer("t", 2 * SECOND, &[Write(4)])];
            run(&b.notebooks, key, &steps).await;
        }
        assert!(!b.world.take().is_empty());
        fleet.shut_down("b").await;
        for key in &keys {
            assert_eq!(run(&a.notebooks, key, &[Write(3)]).await, [1, 2, 3]);
        }
        fleet.sleep(3 * SECOND).await;
        for key in &keys {
            assert_eq!(lines(&a.notebooks, key).await, [1, 2, 3, 4]);
        }
    });
}

#[actor(durable, key = u32)]
enum Shift {
    #[reply(u32)]
    Work,
}

#[derive(Default, Serialize, Deserialize)]
struct ShiftState {
    done: u32,
}

/// The notes of the handlers of all nodes.
#[derive(Default)]
struct Floor {
    running: BTreeSet<u32>,
    overlaps: u32,
    starts: u32,
    nodes: BTreeMap<u32, BTreeSet<String>>,
}

#[handlers]
impl ShiftActor for ShiftState {
    async fn work(&mut self, ctx: &mut Context<Shift>) -> u32 {
        let (floor, key) = (ctx.resource::<Arc<Mutex<Floor>>>(), *ctx.key());
        {
            let floor = &mut *floor.lock().unwrap();
            floor.starts += 1;
            floor.overlaps += u32::from(!floor.running.insert(key));
            let node = ctx.system().name().to_owned();
            floor.nodes.entry(key).or_default().insert(node);
        }
        ctx.system().sleep((1_000 + key) * MS).await;
        floor.lock().unwrap().running.remove(&key);
        self.done += 1;
        self.done
    }
}

#[test]
fn async_handlers_of_a_key_never_overlap_while_its_shard_moves() {
    // Idle shards move first, so more than half of the shards must be busy.
    const KEYS: u32 = 256;
    const CALLS: u32 = 6;
    on_fleet_once(async |fleet| {
        let floor = Arc::<Mutex<Floor>>::default();
        let start = async |name| {
            let builder = Shift::durable_builder().resource(Arc::clone(&floor));
            let shifts = builder.build(&fleet.join(name).await, |_| ShiftState::default());
            shifts.await.unwrap()
        };
        let shifts = start("a").await;
        fleet.until_even("Shift", &["a"]).await;
        // Two clients for each key, so that its mailbox is never empty.
        let client = |client| {
            let shift = shifts.get(client % KEYS);
            fleet.sim.node("a").spawn(async move {
                for _ in 0..CALLS / 2 {
                    shift.work().timeout(30 * SECOND).await.unwrap();
                }
            })
        };
        let clients = Vec::from_iter((0..2 * KEYS).map(client));
        start("b").await;
        fleet.sleep(5 * SECOND).await;
        let nodes = floor.lock().unwrap().nodes.clone();
        assert!(nodes.values().any(|it| it.len() == 2), "no key has moved");
        fleet.shut_down("b").await;
        for client in clients {
            client.await.unwrap();
        }
        for key in 0..KEYS {
            assert_eq!(shifts.get(key).work().await.unwrap(), CALLS + 1);
        }
        let floor = floor.lock().unwrap();
        assert_eq!((floor.overlaps, floor.starts), (0, KEYS * (CALLS + 1)));
    });
}
