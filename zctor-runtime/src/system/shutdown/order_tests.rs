use std::collections::BTreeMap;

use std::collections::BTreeSet;

use super::Bond::{SpawnedBy, StoppedBy, SupervisedBy};
use super::*;

/// An order of actors with names such as `Store` or `Store 2`, whose first word is their enum.
struct Program {
    order: Order<&'static str, &'static str>,
    actors: u64,
    key_sets: u64,
    exited: BTreeSet<&'static str>,
    held: BTreeSet<&'static str>,
}

impl Program {
    fn new() -> Program {
        Program {
            order: Order::new(),
            actors: 0,
            key_sets: 0,
            exited: BTreeSet::new(),
            held: BTreeSet::new(),
        }
    }

    fn spawn(&mut self, name: &'static str) -> u64 {
        self.bound(name, Bond::None)
    }

    fn bound(&mut self, name: &'static str, bond: Bond) -> u64 {
        let birth = Birth {
            actors: self.actors + 1,
            key_sets: 0,
        };
        self.born(name, bond, birth)
    }

    fn keyed(&mut self) -> Birth {
        self.key_sets += 1;
        Birth {
            actors: self.actors,
            key_sets: self.key_sets,
        }
    }

    fn born(&mut self, name: &'static str, bond: Bond, birth: Birth) -> u64 {
        self.actors += 1;
        let of_enum = name.split(' ').next().unwrap();
        let member = Member {
            number: self.actors,
            of_enum,
            birth,
            bond,
            is_task: of_enum == "Task",
        };
        self.order.add(member, name);
        self.actors
    }

    fn next(&mut self) -> Option<Turn<&'static str>> {
        let is_alive = |name: &&str| !self.exited.contains(name);
        self.order.next(is_alive, |name| self.held.contains(name))
    }

    /// Returns the remaining turns. Each actor exits in its turn.
    fn turns(&mut self) -> Vec<String> {
        std::iter::from_fn(|| {
            let actors = self.next()?.actors;
            self.exited.extend(&actors);
            Some(actors.join(", "))
        })
        .collect()
    }
}

#[test]
fn youngest_enum_stops_first_and_is_as_old_as_its_oldest_actor() {
    let mut program = Program::new();
    for name in ["Store", "Stage 1", "Cache", "Stage 2"] {
        program.spawn(name);
    }
    assert_eq!(program.turns(), ["Cache", "Stage 1, Stage 2", "Store"]);
}

#[test]
fn exited_actor_does_not_age_its_enum() {
    let mut program = Program::new();
    for name in ["Stage 1", "Store", "Stage 2"] {
        program.spawn(name);
    }
    program.exited.insert("Stage 1");
    assert_eq!(program.turns(), ["Stage 1, Stage 2", "Store"]);
}

#[test]
fn keys_are_as_old_as_their_keyed_call() {
    let mut program = Program::new();
    program.spawn("Store");
    let carts = program.keyed();
    let orders = program.keyed();
    program.spawn("Session");
    program.born("Order", Bond::None, orders);
    program.born("Cart", Bond::None, carts);
    assert_eq!(program.turns(), ["Session", "Order", "Cart", "Store"]);
}

#[test]
fn spawned_actors_follow_the_whole_enum_of_their_spawner() {
    let mut program = Program::new();
    program.spawn("Store");
    program.spawn("Buffer 1");
    program.spawn("Cache");
    let buffer = program.spawn("Buffer 2");
    let file = program.bound("File", SpawnedBy(buffer));
    program.bound("Zip", SpawnedBy(buffer));
    program.bound("Lock", SpawnedBy(file));
    let buffers = "Buffer 1, Buffer 2";
    assert_eq!(
        program.turns(),
        ["Cache", buffers, "Zip", "File", "Lock", "Store"]
    );
}

#[test]
fn actor_whose_spawner_is_unknown_has_its_own_age() {
    let mut program = Program::new();
    program.spawn("Store");
    program.bound("Stage", SpawnedBy(99));
    assert_eq!(program.turns(), ["Stage", "Store"]);
}

#[test]
fn children_of_an_actor_have_no_turn_and_their_helpers_follow_that_actor() {
    let mut program = Program::new();
    program.spawn("Store");
    let session = program.spawn("Session");
    program.spawn("Cache");
    let keeper = program.bound("Keeper", StoppedBy(session));
    let link = program.bound("Link", SupervisedBy(keeper));
    program.bound("Helper", SpawnedBy(link));
    assert_eq!(program.turns(), ["Cache", "Session", "Helper", "Store"]);
}

#[test]
fn service_stops_as_server_connections_keys_store() {
    let mut program = Program::new();
    let app = program.spawn("App");
    program.bound("Store", SupervisedBy(app));
    let connections = program.bound("Connections", SupervisedBy(app));
    let web = program.bound("Web", SupervisedBy(app));
    program.bound("Task", SupervisedBy(web));
    let carts = program.keyed();
    program.bound("Connection", SupervisedBy(connections));
    program.born("Cart", Bond::None, carts);

    assert_eq!(program.order.take_tasks(), ["Web", "Task"]);
    assert_eq!(
        program.turns(),
        ["App", "Connections", "Connection", "Cart", "Store"]
    );
}

#[test]
fn supervisor_without_a_task_runs_until_its_youngest_child_is_due() {
    let mut program = Program::new();
    let app = program.spawn("App");
    program.bound("Store", SupervisedBy(app));
    program.spawn("Stage");
    assert!(program.order.take_tasks().is_empty());
    assert_eq!(program.turns(), ["Stage", "App", "Store"]);
}

#[test]
fn supervised_child_waits_for_a_younger_actor_of_its_own_enum() {
    let mut program = Program::new();
    let app = program.spawn("App");
    program.bound("Relay 1", SupervisedBy(app));
    program.spawn("Relay 2");
    assert_eq!(program.turns(), ["Relay 2", "App", "Relay 1"]);
}

#[test]
fn helper_waits_while_its_spawner_waits_behind_an_older_sibling() {
    let mut program = Program::new();
    let app = program.spawn("App");
    program.bound("Store", SupervisedBy(app));
    program.bound("Cache", SupervisedBy(app));
    let session = program.bound("Session", SupervisedBy(app));
    program.bound("Helper", SpawnedBy(session));

    let first = [(); 3].map(|()| program.next().unwrap().actors);
    assert_eq!(first, [["App"], ["Session"], ["Cache"]]);
    program.exited.extend(["Cache", "Session"]);
    assert_eq!(program.turns(), ["Helper", "Store"]);
}

#[test]
fn held_group_is_passed_over_until_it_is_free_or_the_last() {
    let mut program = Program::new();
    for name in ["Log", "Store", "Wallet", "Ledger"] {
        program.spawn(name);
    }
    program.held.extend(["Wallet", "Ledger"]);
    assert_eq!(program.next().unwrap().actors, ["Store"]);
    program.held.remove("Wallet");
    assert_eq!(program.turns(), ["Wallet", "Log", "Ledger"]);
}

#[test]
fn actor_that_is_spawned_late_gets_a_repeated_turn() {
    let mut program = Program::new();
    program.spawn("Store");
    program.spawn("Request 1");
    assert!(!program.next().unwrap().is_repeated);
    program.spawn("Request 2");
    let late = program.next().unwrap();
    assert_eq!((late.actors, late.is_repeated), (vec!["Request 2"], true));
    assert_eq!(program.turns(), ["Store"]);
}

#[test]
fn long_chain_of_spawns_takes_a_bounded_number_of_turns() {
    let mut program = Program::new();
    let mut last = program.spawn("Link");
    for _ in 0..1_000 {
        last = program.bound("Link", SpawnedBy(last));
    }
    assert_eq!(program.turns().len(), MAX_DEPTH + 1);
}

#[test]
fn each_actor_of_a_random_program_has_one_turn_after_its_spawner() {
    for seed in 0..300 {
        let mut random = fastrand::Rng::with_seed(seed);
        let mut order = Order::new();
        let mut bonds = BTreeMap::new();
        for number in 1..=random.u64(1..40) {
            let bond = match random.u64(0..number) {
                0 => Bond::None,
                other => [Bond::None, SpawnedBy(other)][random.usize(..2)],
            };
            let member = Member {
                number,
                of_enum: random.u8(..5),
                birth: Birth {
                    actors: number,
                    key_sets: 0,
                },
                bond,
                is_task: false,
            };
            order.add(member, number);
            bonds.insert(number, bond);
        }
        let mut exited = BTreeSet::new();
        while let Some(turn) = order.next(|it| !exited.contains(it), |_| false) {
            for number in &turn.actors {
                if let SpawnedBy(spawner) = bonds[number] {
                    assert!(exited.contains(&spawner), "seed {seed}, actor {number}");
                }
            }
            assert!(turn.actors.into_iter().all(|it| exited.insert(it)));
        }
        assert_eq!(exited.len(), bonds.len(), "seed {seed}");
    }
}
