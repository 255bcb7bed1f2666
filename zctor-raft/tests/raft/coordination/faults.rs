//! Random faults, while all nodes compete for a lease and a singleton.

use std::time::UNIX_EPOCH;

use zctor_raft::coordination::Lease;

use super::*;

/// The latest lease, and each breach of exclusion or of the order of tokens.
#[derive(Default)]
struct Grants {
    latest: Option<Lease>,
    breaches: Vec<String>,
}

fn compete(world: &World, node: &'static str, grants: &Arc<Mutex<Grants>>) {
    world.candidate(node);
    let (coordinator, grants) = (world.at[node].clone(), Arc::clone(grants));
    world.node(node).system().spawn(async move {
        while let Ok(lease) = coordinator.acquire("job", DURATION).await {
            let (token, lost) = (lease.token(), lease.lost());
            let former = grants.lock().unwrap().latest.replace(lease);
            if let Some(former) = former.filter(|it| it.is_held() || it.token() >= token) {
                grants
                    .lock()
                    .unwrap()
                    .breaches
                    .push(format!("{token} after {former:?}"));
            }
            lost.await.unwrap();
        }
    });
}

/// Returns the number of instances.
fn explore(seed: u64) -> zctor::Result<usize> {
    let (mut world, grants) = (World::new(seed), Arc::default());
    let system = world.sim.system().clone();
    let draw = |below: u64| (system.random() % below) as u32;
    NODES
        .into_iter()
        .for_each(|it| compete(&world, it, &grants));
    let mut token = 1;
    for round in 0..4 {
        for node in NODES.map(|it| world.node(it)) {
            node.set_clock_rate([0.8, 1.0][draw(2) as usize]);
            node.set_time(UNIX_EPOCH + SECOND * draw(4_000_000_000));
        }
        let host;
        (token, host) = world.instance_after(token - 1);
        let holder = world
            .until(|| world.at[host].holder("job").wait().ok()?)
            .node;
        let holder = NODES.into_iter().find(|it| *it == holder).unwrap();
        let targets = [host, holder, world.leader()];
        let (victim, time) = (targets[draw(3) as usize], SECOND * (20 + draw(70)) / 10);
        match (seed + round) % 4 {
            0 => {
                world.crash(victim);
                world.sim.advance(time);
                world.node(victim).restart();
                world.start(victim);
                compete(&world, victim, &grants);
            }
            1 => {
                world.history.lock().unwrap().frozen = Some(victim);
                world.node(victim).freeze();
                world.sim.advance(time);
                world.node(victim).thaw();
                world.sim.advance(SECOND / 100);
                world.history.lock().unwrap().frozen = None;
            }
            2 => {
                system.partition(&targets.map(|it| world.node(it)));
                world.sim.advance(time);
            }
            _ => {
                // Its renewals arrive, but no reply does.
                for other in NODES.into_iter().filter(|it| *it != victim) {
                    world.node(other).route_to(&world.node(victim)).silence();
                }
                world.sim.advance(time);
            }
        }
        system.heal();
    }
    for coordinator in world.at.values() {
        let ask = || {
            coordinator
                .wait_for::<Worker>("worker")
                .wait()
                .unwrap()
                .token()
                .wait()
                .ok()
        };
        assert!(world.until(ask) >= token);
    }
    assert_eq!(grants.lock().unwrap().breaches, [""; 0]);
    Ok(world.history.lock().unwrap().starts)
}

#[test]
fn faults_and_drifting_clocks_never_give_two_holders() -> zctor::Result<()> {
    let factor = std::env::var("ZCTOR_LONG_TESTS").map(|it| it.parse().unwrap_or(1).max(1));
    let (seeds, mut moves) = (factor.map_or(2, |it: u64| it * 3), 0);
    for seed in 0..seeds {
        println!("seed {seed}");
        moves += explore(seed)? - 1;
    }
    assert!(moves > 0, "no fault has moved the singleton");
    Ok(())
}
