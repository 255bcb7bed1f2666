//! The replicated actor, and the check that all of its states go through the same steps.

use std::cell::RefCell;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};

use serde::{Deserialize, Serialize};
use zctor::prelude::*;

pub const KEYS: usize = 2;

#[actor(replicated)]
pub enum Registers {
    /// Returns the previous value. No two commands have the same value.
    #[reply(u64)]
    Swap { key: usize, value: u64 },
    #[query]
    #[reply(u64)]
    Get { key: usize },
    #[query(stale)]
    #[reply(Step)]
    Latest,
}

/// A state after a command.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
pub struct Step {
    pub number: usize,
    pub value: u64,
    /// A hash of all states so far, with the times and random numbers of their commands.
    digest: u64,
}

#[derive(Default, Serialize, Deserialize)]
pub struct State {
    values: [u64; KEYS],
    latest: Step,
}

thread_local! {
    /// The unchecked steps of all replicas of this thread's simulation. A field of `State` would
    /// not survive a snapshot.
    static STEPS: RefCell<Vec<Step>> = const { RefCell::new(Vec::new()) };
}

#[handlers]
impl RegistersActor for State {
    fn swap(&mut self, key: usize, value: u64, ctx: &mut Context<Registers>) -> u64 {
        let inputs = (
            self.latest.digest,
            self.values,
            key,
            ctx.time(),
            ctx.random(),
        );
        let digest = BuildHasherDefault::<DefaultHasher>::new().hash_one(inputs);
        self.latest = Step {
            number: self.latest.number + 1,
            value,
            digest,
        };
        STEPS.with_borrow_mut(|steps| steps.push(self.latest));
        std::mem::replace(&mut self.values[key], value)
    }

    fn get(&self, key: usize) -> u64 {
        self.values[key]
    }

    fn latest(&self) -> Step {
        self.latest
    }
}

/// The sequence of states, as the first replica to reach each has reported it.
#[derive(Debug, PartialEq)]
pub struct Applied(pub Vec<Step>);

impl Applied {
    pub fn new() -> Self {
        STEPS.take();
        Self(vec![Step::default()])
    }

    pub fn check(&mut self) {
        for step in STEPS.take() {
            if step.number == self.0.len() {
                assert!(
                    !self.contains(step.value),
                    "command {} is applied twice",
                    step.value
                );
                self.0.push(step);
            }
            assert_eq!(self.0[step.number], step, "the state machines disagree");
        }
    }

    pub fn contains(&self, value: u64) -> bool {
        self.0.iter().any(|step| step.value == value)
    }
}
