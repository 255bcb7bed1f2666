//! States, inputs and checks of four programs of the Savina suite, with its numbers of actors.
//! A library adds the actors and their messages. `H` is its handle.
//!
//! The handle that `start` returns is kept for the round: an actor without one may begin to stop
//! while its last message arrives.

use std::ops::Range;
use std::sync::Arc;
use std::sync::mpsc::{Sender, channel};

use super::{Trial, figure, random, share};

/// A call in `fib`.
pub struct Call<H> {
    parent: Parent<H>,
    first: Option<u64>,
}

enum Parent<H> {
    Actor(H),
    Thread(Sender<u64>),
}

impl<H> Call<H> {
    pub fn below(parent: H) -> Self {
        Call {
            parent: Parent::Actor(parent),
            first: None,
        }
    }

    /// Takes the result of a child, and returns the sum after the second.
    pub fn add(&mut self, value: u64) -> Option<u64> {
        Some(self.first.replace(value)? + value)
    }

    /// Returns the actor that gets the result. The root reports it instead.
    pub fn finish(&self, result: u64) -> Option<&H> {
        match &self.parent {
            Parent::Actor(parent) => Some(parent),
            Parent::Thread(done) => {
                done.send(result).expect("it is awaited");
                None
            }
        }
    }
}

/// Computes Fibonacci numbers with an actor for each recursive call. The largest that fit, up to
/// fib(25), are computed in turn until the trial's number of actors is reached.
pub fn fib<H>(trial: &Trial, start: impl Fn(Call<H>, u32)) -> f64 {
    figure(trial, |mut left| {
        for n in (1..=25).rev() {
            let (value, _) = (0..n).fold((0, 1), |(a, b), _| (b, a + b));
            while let Some(rest) = left.checked_sub(2 * value - 1) {
                left = rest;
                let (done, finished) = channel();
                start(
                    Call {
                        parent: Parent::Thread(done),
                        first: None,
                    },
                    n,
                );
                assert_eq!(finished.recv(), Ok(value));
            }
        }
    })
}

/// A creature that wants to meet another, and its colour: 0, 1 or 2.
pub struct Visit<H>(pub H, pub u8);

/// The place that pairs creatures.
pub struct Mall<H> {
    left: u64,
    waiting: Option<H>,
}

pub enum Pairing<H> {
    Wait,
    Meet(H, Visit<H>),
    Fade(H),
}

impl<H> Mall<H> {
    pub fn pair(&mut self, visit: Visit<H>) -> Pairing<H> {
        match self.waiting.take() {
            Some(first) => {
                self.left -= 1;
                Pairing::Meet(first, visit)
            }
            None if self.left == 0 => Pairing::Fade(visit.0),
            None => {
                self.waiting = Some(visit.0);
                Pairing::Wait
            }
        }
    }
}

pub struct Creature<H> {
    pub mall: H,
    pub colour: u8,
    meetings: u64,
    done: Sender<u64>,
}

impl<H> Creature<H> {
    /// Returns the colour of both after a meeting: the third, if theirs differ.
    pub fn complement(&self, other: u8) -> u8 {
        (6 - self.colour - other) % 3
    }

    pub fn met(&mut self, colour: u8) {
        self.colour = colour;
        self.meetings += 1;
    }

    pub fn report(&self) {
        self.done.send(self.meetings).expect("it is awaited");
    }
}

/// Lets 100 creatures meet in pairs at one mall. `start` spawns a creature and sends it there.
pub fn chameneos<C, M: Clone>(
    trial: &Trial,
    open: impl Fn(Mall<C>) -> M,
    start: impl Fn(&M, Creature<M>) -> C,
) -> f64 {
    const CREATURES: u8 = 100;
    figure(trial, |times| {
        let (done, finished) = channel();
        let mall = open(Mall {
            left: times,
            waiting: None,
        });
        let mut kept = Vec::new();
        for number in 0..CREATURES {
            let creature = Creature {
                mall: mall.clone(),
                colour: number % 3,
                meetings: 0,
                done: done.clone(),
            };
            kept.push(start(&mall, creature));
        }
        let meetings: u64 = finished.iter().take(CREATURES.into()).sum();
        assert_eq!(meetings, 2 * times);
    })
}

const ACCOUNTS: usize = 1000;

/// Returns sources, destinations and amounts. Money moves to later accounts, so asks form no cycle.
fn transfers(times: u64) -> impl Iterator<Item = (usize, usize, i64)> {
    let mut seed = 1;
    (0..times).map(move |_| {
        let from = random(&mut seed, ACCOUNTS * 8 / 10);
        let to = from + 1 + random(&mut seed, ACCOUNTS - from - 1);
        (from, to, random(&mut seed, 1000) as i64)
    })
}

pub struct Teller<H> {
    accounts: Arc<[H]>,
    open: u64,
    done: Sender<()>,
}

impl<H: Clone> Teller<H> {
    /// Returns the source, destination and amount of each transaction.
    pub fn orders(&self) -> impl Iterator<Item = (&H, H, i64)> {
        transfers(self.open)
            .map(|(from, to, amount)| (&self.accounts[from], self.accounts[to].clone(), amount))
    }

    pub fn count(&mut self) {
        self.open -= 1;
        if self.open == 0 {
            self.done.send(()).expect("it is awaited");
        }
    }
}

/// Lets a teller order all transactions at once. The source asks the destination, handles no other
/// message meanwhile, and then tells the teller.
pub fn bank<H, T>(
    trial: &Trial,
    open: impl Fn() -> H,
    start: impl Fn(Teller<H>) -> T,
    balance: impl Fn(&H) -> i64,
) -> f64 {
    let accounts: Arc<[H]> = (0..ACCOUNTS).map(|_| open()).collect();
    let mut rounds = Vec::new();
    let figure = figure(trial, |times| {
        let (done, finished) = channel();
        let _kept = start(Teller {
            accounts: Arc::clone(&accounts),
            open: times,
            done,
        });
        finished.recv().expect("all transactions end");
        rounds.push(times);
    });
    let mut expected = [0; ACCOUNTS];
    for (from, to, amount) in rounds.into_iter().flat_map(transfers) {
        expected[from] -= amount;
        expected[to] += amount;
    }
    assert_eq!(Vec::from_iter(accounts.iter().map(balance)), expected);
    figure
}

/// The part of the integral for one actor.
pub struct Slice {
    pieces: Range<u64>,
    of: u64,
    done: Sender<f64>,
}

impl Slice {
    pub fn report(self) {
        self.done
            .send(area(self.pieces, self.of))
            .expect("it is awaited");
    }
}

// Not inlined, so that all libraries run the same machine code.
#[inline(never)]
fn area(pieces: Range<u64>, of: u64) -> f64 {
    let width = 4.0 / of as f64;
    let height = |piece| {
        let x = 1.0 + piece as f64 * width;
        (x.powi(3) - 1.0).sin() / (x + 1.0) * (1.0 + (2.0 * x).sqrt().exp()).sqrt()
    };
    pieces
        .map(|piece| (height(piece) + height(piece + 1)) * width / 2.0)
        .sum()
}

/// Integrates a function from 1 to 5 with 100 actors. `start` spawns one and sends it its slice.
/// Unlike in Savina, the calling thread is the master.
pub fn trapezoid<H>(trial: &Trial, start: impl Fn(Slice) -> H) -> f64 {
    const ACTORS: u64 = 100;
    let expected = area(0..20_000, 20_000);
    figure(trial, |times| {
        let (done, finished) = channel();
        let (mut next, mut kept) = (0, Vec::new());
        for index in 0..ACTORS {
            let pieces = next..next + share(times, ACTORS, index);
            next = pieces.end;
            kept.push(start(Slice {
                pieces,
                of: times,
                done: done.clone(),
            }));
        }
        let sum: f64 = finished.iter().take(ACTORS as usize).sum();
        // The error of the rule falls with the square of the number of pieces.
        assert!((sum - expected).abs() < 1e-6 + 3e4 / (times as f64).powi(2));
    })
}
