//! Tokens that go to random actors, for the cost of a message among many. `H` is a library's handle.

use std::sync::mpsc::{Sender, channel};
use std::sync::{Arc, OnceLock};

use super::{Trial, figure, random, share};

const TOKENS: u64 = 100;

/// The most actors of a library that needs some 6 KB for each.
#[cfg(feature = "rivals")]
pub const MOST_LARGE_ACTORS: usize = 100_000;

pub struct Token {
    hops: u64,
    limit: u64,
    seed: u64,
}

struct Shared<H> {
    active: OnceLock<Vec<H>>,
    done: Sender<u64>,
}

/// The state of an actor.
pub struct Relay<H>(Arc<Shared<H>>);

impl<H> Relay<H> {
    /// Returns the token with its next receiver, or reports its end.
    pub fn pass(&self, mut token: Token) -> Option<(&H, Token)> {
        if token.hops == token.limit {
            self.0.done.send(token.hops).expect("it is awaited");
            return None;
        }
        token.hops += 1;
        let active = self.0.active.get().expect("all are spawned");
        Some((&active[random(&mut token.seed, active.len())], token))
    }
}

/// Measures a hop. Each actor has handled a message before, and lives until the process ends.
pub fn measure<H: Clone>(
    trial: &Trial,
    active: usize,
    alive: usize,
    spawn: impl Fn(Relay<H>) -> H,
    send: impl Fn(&H, Token),
) -> f64 {
    let (done, finished) = channel();
    let shared = Arc::new(Shared {
        active: OnceLock::new(),
        done,
    });
    let mut seed = 0;
    let mut token = |limit| {
        seed += 1;
        Token {
            hops: 0,
            limit,
            seed,
        }
    };
    let all = Vec::from_iter((0..alive).map(|_| spawn(Relay(Arc::clone(&shared))))).leak();
    all.iter().for_each(|actor| send(actor, token(0)));
    assert_eq!(finished.iter().take(alive).sum::<u64>(), 0);
    let active = shared.active.get_or_init(|| all[..active].to_vec());
    figure(trial, |times| {
        for (index, actor) in (0..TOKENS).zip(active) {
            send(actor, token(share(times, TOKENS, index)));
        }
        assert_eq!(finished.iter().take(TOKENS as usize).sum::<u64>(), times);
    })
}
