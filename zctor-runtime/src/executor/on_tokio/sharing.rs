//! Decides whether a runner shares the tasks that it cannot poll next, or keeps them as its *backlog*.
//!
//! A shared task gets another runner, which any worker of tokio can steal. That uses all cores, but
//! many short handlers around one broker then spend their time on the same locks and on waking
//! workers. We cannot pause tokio's thieves, so during a pause of the [`StealBackoff`] the runners
//! give them nothing to steal.

use std::sync::Mutex;
use std::time::Instant;

use crate::executor::load::handled;
use crate::executor::on_tokio::seat::{Local, Seats};
use crate::executor::steal_backoff::{StealBackoff, WINDOW};

/// The least messages a second of a thread that keeps tasks. It is lower than for our own workers,
/// because tokio's workers sleep without spinning first, so that a steal costs more.
const HIGH_RATE: f64 = 2e5;

pub(super) struct Sharing(Mutex<StealBackoff>);

impl Sharing {
    pub(super) fn new() -> Sharing {
        Sharing(Mutex::new(StealBackoff::new(Instant::now(), HIGH_RATE)))
    }

    /// Returns true if the runner on this thread is to keep its tasks for now.
    pub(super) fn is_paused(&self, seats: &Seats, local: &Local) -> bool {
        // The order of the tasks in a `#[tokio::test]` must not depend on the machine's speed.
        if seats.has_one_thread {
            return false;
        }
        let now = Instant::now();
        let (mut keeps, mut until) = local.decision.get();
        if now > until
            && let Ok(mut backoff) = self.0.try_lock()
        {
            local.seat.rate.set_handled(handled());
            let pause = backoff.pause_end(now, |passed| {
                let seats = seats.all().into_iter();
                seats.map(|seat| seat.rate.sample(passed, HIGH_RATE)).sum()
            });
            keeps = pause.is_some() && local.seat.rate.is_high();
            until = backoff.next_decision();
            local.decision.set((keeps, until));
        }
        // While another thread decides, the last decision holds for a moment longer.
        keeps && now < until + WINDOW
    }
}
