//! Nodes with different versions of one state.

use super::fleet::{Fleet, SHARDS, on_fleets};
use crate::SECOND;
use crate::notebook::{Step, run};

/// The digit in the name is the version.
async fn start(fleet: &Fleet, name: &str) {
    match &name[1..] {
        "1" => fleet.host(name).await,
        "2" => {
            fleet
                .host_with(name, |builder| builder.version(2, |_, state| Ok(state)))
                .await
        }
        _ => {
            fleet
                .host_with(name, |builder| builder.version(3, |_, state| Ok(state)))
                .await
        }
    };
}

/// Returns the shares, after checking that all shards have an owner and stay there.
async fn settled(fleet: &Fleet, names: &[&str]) -> Vec<u32> {
    let moves = || {
        Vec::from_iter(
            names
                .iter()
                .map(|name| fleet.series(name, "shard_moves_total")),
        )
    };
    fleet.sleep(4 * SECOND).await;
    let before = moves();
    fleet.sleep(SECOND).await;
    assert_eq!(moves(), before, "{names:?}");
    let shares = fleet.shards("Notebook", names);
    assert_eq!(shares.iter().sum::<u32>(), SHARDS, "{names:?}");
    for name in names {
        assert_eq!(fleet.shard_problems(name), [""; 0]);
    }
    shares
}

#[test]
fn older_nodes_have_newer_shards_only_while_no_newer_node_lives() {
    on_fleets(1, async |fleet| {
        start(&fleet, "a1").await;
        start(&fleet, "x2").await;
        fleet.until_even("Notebook", &["a1", "x2"]).await;
        start(&fleet, "b1").await;
        assert_eq!(settled(&fleet, &["a1", "b1", "x2"]).await, [64, 64, 128]);
        fleet.sim.node("x2").kill();
        assert_eq!(settled(&fleet, &["a1", "b1"]).await, [128, 128]);
        start(&fleet, "x2").await;
        assert_eq!(settled(&fleet, &["a1", "b1", "x2"]).await, [64, 64, 128]);
    });
}

#[test]
fn second_rollout_is_even_from_its_second_node() {
    on_fleets(1, async |fleet| {
        start(&fleet, "x2").await;
        start(&fleet, "a1").await;
        fleet.shut_down("x2").await;
        start(&fleet, "x2").await;
        assert_eq!(settled(&fleet, &["a1", "x2"]).await, [0, 256]);
        start(&fleet, "y2").await;
        assert_eq!(settled(&fleet, &["a1", "x2", "y2"]).await, [0, 128, 128]);
    });
}

#[test]
fn each_key_answers_whenever_a_node_has_the_highest_version() {
    on_fleets(2, async |fleet| {
        let mut live = vec!["a1"];
        start(&fleet, "a1").await;
        let notebooks = fleet.caller("web").await;
        let mut highest = "1";
        for step in 0..6 {
            fleet.dawdle().await;
            let name = ["a1", "b1", "x2", "y2", "z3"][fleet.sim.random() as usize % 5];
            if !live.contains(&name) {
                start(&fleet, name).await;
                live.push(name);
                highest = highest.max(&name[1..]);
            } else if live.len() > 1 {
                live.retain(|other| *other != name);
                if step % 2 == 0 {
                    fleet.sim.node(name).kill();
                } else {
                    fleet.shut_down(name).await;
                }
            }
            settled(&fleet, &live).await;
            if live.iter().any(|name| name.ends_with(highest)) {
                for key in 0..20 {
                    run(&notebooks, &key.to_string(), &[Step::Write(step)]).await;
                }
            }
        }
    });
}
