//! Spreads actors over threads.

use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::Relaxed;

use actix::prelude::*;

pub struct Arbiters {
    handles: Vec<ArbiterHandle>,
    started: AtomicUsize,
}

impl Arbiters {
    /// Adds arbiters to the current one, up to `threads`. They end with the process.
    pub fn new(threads: usize) -> &'static Arbiters {
        let mut handles = vec![Arbiter::current()];
        handles.resize_with(threads, || Arbiter::new().handle());
        Box::leak(Box::new(Arbiters {
            handles,
            started: AtomicUsize::new(0),
        }))
    }

    /// Starts `actor` on the next arbiter in turn.
    pub fn start<A: Actor<Context = Context<A>> + Send>(&self, actor: A) -> Addr<A> {
        let index = self.started.fetch_add(1, Relaxed) % self.handles.len();
        A::start_in_arbiter(&self.handles[index], |_| actor)
    }
}
