//! Snapshots of states, and the check of determinism.

use std::cell::Cell;
use std::collections::HashSet;
use std::io::{self, Read, Write};

use zctor_raft::{HaltKind, Snapshot};

use super::*;
use crate::support::with_causes;

#[actor(replicated)]
enum Stepper {
    #[reply(u8)]
    Step,
}

#[derive(PartialEq, Serialize, Deserialize)]
struct Unordered(HashSet<u8>, Vec<u8>);

#[handlers]
impl StepperActor for Unordered {
    fn step(&mut self) -> u8 {
        self.1.extend(&self.0);
        0
    }
}

#[test]
fn checked_replica_finds_dependence_on_hash_order() {
    let world = World::new();
    let state = Unordered((0..200).collect(), Vec::new());
    let replica = world
        .start(ALONE, Stepper::replicate_checked, state)
        .unwrap();
    let _ask = replica.handle().step().send();
    let halt = world.halt_of(&replica);
    assert_eq!(halt.kind(), HaltKind::Nondeterministic);
    assert_says(&halt, "`Step` has made two equal states differ");
}

#[test]
fn first_voters_whose_states_differ_in_order_all_get_the_first_one() {
    let world = World::new();
    let replicas = [0, 1, 2].map(|node| {
        let mut pages = Pages {
            notes: vec![1, 2, 3],
            ..Pages::default()
        };
        pages.notes.rotate_left(node);
        world.start((node, 3), Journal::replicate, pages).unwrap()
    });
    for replica in &replicas {
        world.lead(replica);
        assert_eq!(world.run(replica.handle().notes()).unwrap(), [1, 2, 3]);
    }
}

#[derive(PartialEq, Serialize, Deserialize)]
struct Forgetful {
    #[serde(skip)]
    steps: u8,
}

#[handlers]
impl StepperActor for Forgetful {
    fn step(&mut self) -> u8 {
        self.steps += 1;
        self.steps
    }
}

#[test]
fn no_first_voter_keeps_a_field_that_is_not_saved() {
    for leader in 0..3 {
        let world = World::new();
        let start = |node| world.start((node, 3), Stepper::replicate, Forgetful { steps: 100 });
        let replicas = [0, 1, 2].map(|node| start(node).unwrap());
        world.lead(&replicas[leader]);
        assert_eq!(world.run(replicas[leader].handle().step()).unwrap(), 1);
    }
}

#[test]
fn checked_replica_finds_a_field_that_is_not_saved() {
    let world = World::new();
    let replica = world
        .start(ALONE, Stepper::replicate_checked, Forgetful { steps: 0 })
        .unwrap();
    let _asks = [(); 2].map(|()| replica.handle().step().send());
    assert_says(&world.halt_of(&replica), "saved and loaded");
}

#[derive(Default, Serialize, Deserialize)]
struct Nested(Vec<Nested>);

#[handlers]
impl StepperActor for Nested {
    fn step(&mut self) -> u8 {
        for _ in 0..70 {
            *self = Nested(vec![std::mem::take(self)]);
        }
        0
    }
}

#[test]
fn unreadable_snapshot_does_not_cut_the_log() {
    let world = World::new();
    let replica = world
        .start(ALONE, Stepper::replicate, Nested::default())
        .unwrap();
    world.run(replica.handle().step()).unwrap();
    assert_says(
        &world.run(replica.snapshot()).unwrap_err(),
        "nested more than",
    );
    world.run(replica.handle().step()).unwrap();
    assert_eq!((replica.status().snapshot, replica.status().purged), (0, 0));
}

/// A number that is saved as a string, and parsed without a copy of that string.
#[derive(Clone, Serialize)]
#[serde(into = "String")]
struct Borrowing(u8);

impl From<Borrowing> for String {
    fn from(number: Borrowing) -> String {
        number.0.to_string()
    }
}

impl<'de> Deserialize<'de> for Borrowing {
    fn deserialize<D: serde::Deserializer<'de>>(input: D) -> Result<Borrowing, D::Error> {
        let number = <&str>::deserialize(input)?.parse();
        number.map(Borrowing).map_err(serde::de::Error::custom)
    }
}

#[handlers]
impl StepperActor for Borrowing {
    fn step(&mut self) -> u8 {
        self.0 += 1;
        self.0
    }
}

#[test]
fn state_that_borrows_from_its_snapshot_is_loaded_after_a_restart() {
    let world = World::new();
    let start = |steps| world.start(ALONE, Stepper::replicate, Borrowing(steps));
    let replica = start(0).unwrap();
    world.run(replica.handle().step()).unwrap();
    world.run(replica.snapshot()).unwrap();
    world.run(replica.stop()).unwrap();
    let replica = start(100).unwrap();
    assert_eq!(world.run(replica.handle().step()).unwrap(), 2);
}

/// A state without serde. Only its forks can be saved.
struct Forked {
    steps: u8,
    is_fork: bool,
}

impl Snapshot for Forked {
    fn save(&self, out: &mut dyn Write) -> io::Result<()> {
        assert!(self.is_fork);
        out.write_all(&[self.steps])
    }

    fn load(input: &mut dyn Read) -> io::Result<Forked> {
        let mut steps = [0];
        input.read_exact(&mut steps)?;
        Ok(Forked {
            steps: steps[0],
            is_fork: false,
        })
    }

    fn fork(&self) -> Option<Forked> {
        Some(Forked {
            is_fork: true,
            ..*self
        })
    }
}

#[handlers]
impl StepperActor for Forked {
    fn step(&mut self) -> u8 {
        self.steps += 1;
        self.steps
    }
}

#[test]
fn own_snapshot_replaces_the_first_state_after_a_restart() {
    let world = World::new();
    let start = |steps| {
        world
            .start(
                ALONE,
                Stepper::replicate,
                Forked {
                    steps,
                    is_fork: false,
                },
            )
            .unwrap()
    };
    let replica = start(0);
    world.run(replica.handle().step()).unwrap();
    world.run(replica.snapshot()).unwrap();
    world.run(replica.stop()).unwrap();
    start(100);
    assert_eq!(world.run(replica.handle().step()).unwrap(), 2);
}

#[derive(Serialize, Deserialize)]
struct Waiting;

impl StepperActor for Waiting {
    fn step(
        &mut self,
        _: &mut Context<Stepper>,
    ) -> impl Future<Output: zctor::protocols::Output<u8>> + Send {
        std::future::pending::<u8>()
    }
}

#[test]
fn handwritten_handler_that_awaits_stops_the_replica() {
    let world = World::new();
    let replica = world.start(ALONE, Stepper::replicate, Waiting).unwrap();
    let _ask = replica.handle().step().send();
    assert_says(&world.halt_of(&replica), "`Step` awaits");
}

#[actor(replicated)]
enum Swapper {
    #[query]
    #[reply(u8)]
    Swap(u8),
}

#[handlers]
impl SwapperActor for Cell<u8> {
    fn swap(&self, value: u8) -> u8 {
        self.replace(value)
    }
}

#[test]
fn checked_replica_undoes_a_query_that_writes() {
    let world = World::new();
    let replica = world.start(ALONE, Swapper::replicate_checked, Cell::new(0));
    let swapper = replica.unwrap().handle();
    assert_says(
        &with_causes(world.run(swapper.swap(1)).unwrap_err()),
        "changed the state",
    );
    assert_eq!(world.run(swapper.swap(0)).unwrap(), 0);
}
