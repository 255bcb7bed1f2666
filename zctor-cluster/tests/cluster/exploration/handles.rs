//! Handles that travel from node to node, and a pool that spans the nodes.

use std::sync::{Arc, Mutex};

use fastrand::Rng;
use zctor::prelude::*;
use zctor::sim::SimSystem;

use super::faults::{self, Fault};
use super::world::{NAMES, Process, World};
use super::{MS, explore, explore_with, generator};

#[actor(remote)]
enum Token {
    #[reply(u32)]
    Value,
}

struct Coin(u32);

#[handlers]
impl TokenActor for Coin {
    fn value(&self) -> u32 {
        self.0
    }
}

#[actor(remote)]
enum Relay {
    Pass {
        token: TokenHandle,
        value: u32,
        hops: u8,
    },
}

#[derive(Clone)]
struct Station {
    process: Process,
    /// The errors of asks to tokens, on all nodes.
    errors: Arc<Mutex<Vec<String>>>,
}

#[handlers]
impl RelayActor for Station {
    fn pass(&mut self, token: TokenHandle, value: u32, hops: u8) {
        self.process.spawn(self.clone().carry(token, value, hops));
    }
}

impl Station {
    /// Passes a token on, or uses it. Then waits, without a handle, for the end of its actor.
    async fn carry(self, token: TokenHandle, value: u32, hops: u8) {
        let cluster = &self.process.cluster;
        let mut random = generator(cluster.system());
        if hops == 0 || random.u8(..4) == 0 {
            match token.value().await {
                Ok(found) => assert_eq!(found, value, "a handle leads to another actor"),
                Err(error) => self.errors.lock().unwrap().push(error.to_string()),
            }
        }
        // A second copy crosses the release of the first.
        for _ in 0..random.u8(1..=2).min(hops) {
            let name = random.choice(NAMES).unwrap();
            if let Ok(relay) = cluster.lookup_on::<Relay>(name, name).await {
                let _ = relay.pass(token.clone(), value, random.u8(..hops));
            }
        }
        let stopped = token.stopped();
        drop(token);
        stopped.await;
    }

    async fn mint(self, mut random: Rng) {
        let cluster = self.process.cluster.clone();
        while self.process.is_working() {
            let (node, value) = (random.choice(NAMES).unwrap(), random.u32(..));
            if let Ok(token) = cluster.spawn_on::<Token>(node, "token", value).await {
                self.process.spawn(self.clone().carry(token, value, 4));
            }
            cluster.system().sleep(random.u32(..50) * 25 * MS).await;
        }
    }
}

fn register_kind(process: &Process) {
    let spawn = |system: &System, value| Token::spawn(system, Coin(value));
    process
        .cluster
        .register_kind::<Token, u32>("token", spawn)
        .unwrap();
}

fn assert_no_token_is_alive(world: &World) {
    for node in &world.nodes {
        let actors = node.system().actors().to_string();
        assert!(
            !actors.contains("Token"),
            "an actor without handles is alive:\n{actors}"
        );
    }
}

/// Returns the errors of the asks to tokens.
async fn pass_tokens(system: &SimSystem, faults: &[Fault]) -> Vec<String> {
    let errors = Arc::<Mutex<_>>::default();
    let shared = Arc::clone(&errors);
    let world = World::start(system, move |process| {
        let station = Station {
            process: process.clone(),
            errors: Arc::clone(&shared),
        };
        let cluster = &process.cluster;
        register_kind(process);
        cluster
            .register(
                cluster.name(),
                &Relay::spawn(cluster.system(), station.clone()),
            )
            .unwrap();
        process.spawn(station.mint(generator(cluster.system())));
    });
    world.suffer(faults, 8).await;
    assert_no_token_is_alive(&world);
    errors.lock().unwrap().clone()
}

#[test]
fn handle_that_is_passed_around_keeps_its_actor_alive() {
    explore(100, |system| async move {
        assert_eq!(pass_tokens(&system, &[Fault::Jitter]).await, [""; 0]);
    });
}

#[test]
fn under_all_faults_actors_without_handles_end_on_all_nodes() {
    explore(200, |system| async move {
        pass_tokens(&system, faults::ALL).await;
    });
}

#[test]
fn under_all_faults_a_pool_serves_again_and_leaves_no_worker_behind() {
    // A worker whose start fails crashes, and is restarted.
    explore_with(100, std::convert::identity, |system| async move {
        let world = World::start(&system, |process| {
            register_kind(process);
            process.spawn(use_pool(process.clone()));
        });
        world.suffer(faults::ALL, 8).await;
        assert_no_token_is_alive(&world);
    });
}

async fn use_pool(process: Process) {
    let system = process.cluster.system();
    system.sleep(25 * MS).await;
    let pool = process
        .cluster
        .pool::<Token>("token", 7_u32)
        .size(3)
        .max_restarts(1000)
        .spawn(system)
        .unwrap();
    let mut answers_in_a_row = 0;
    while process.is_working() || answers_in_a_row < 3 {
        let answer = pool.next().value().await;
        answers_in_a_row = if matches!(answer, Ok(7)) {
            answers_in_a_row + 1
        } else {
            0
        };
        system.sleep(150 * MS).await;
    }
    pool.stop();
    pool.stopped().await;
}
