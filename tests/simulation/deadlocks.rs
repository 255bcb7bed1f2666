//! Deadlocks of asks and of tells that wait for room: each cycle is reported, and nothing else.

use std::sync::atomic::{AtomicU64, Ordering::SeqCst};
use std::sync::{Arc, Mutex};

use zctor::ActorId;
use zctor::prelude::*;
use zctor::sending::WaitCycle;
use zctor::sim::{Faults, SimSystem};

use super::subtasks::Subtasks;
use super::{MS, below, pause, promise, together};

#[actor(mailbox = 2)]
enum Node {
    /// Asks other nodes, which ask others, `hops` times. The reply ends the wait with this index.
    #[reply(())]
    Ask { hops: u32, wait: Option<usize> },
    /// Like `Ask`, but its sender waits only for room in the mailbox.
    #[method(tell_waiting)]
    Tell(u32),
}

#[derive(Debug, Clone, Copy)]
struct Wait {
    who: ActorId,
    whom: ActorId,
    from: u64,
    until: u64,
}

/// All waits, with the moments of their beginnings and ends, and the reported cycles.
#[derive(Clone, Default)]
struct Book {
    moment: Arc<AtomicU64>,
    waits: Arc<Mutex<Vec<Wait>>>,
    told: Arc<Mutex<Vec<Vec<ActorId>>>>,
}

impl Book {
    fn begin(&self, who: ActorId, whom: ActorId) -> usize {
        let from = self.moment.fetch_add(1, SeqCst);
        let mut waits = self.waits.lock().unwrap();
        let until = u64::MAX;
        waits.push(Wait {
            who,
            whom,
            from,
            until,
        });
        waits.len() - 1
    }

    /// The wait ends by its reply or by its error: the first one counts.
    fn over(&self, wait: usize) {
        let now = self.moment.fetch_add(1, SeqCst);
        let wait = &mut self.waits.lock().unwrap()[wait];
        wait.until = wait.until.min(now);
    }

    fn end(&self, wait: usize, cycle: Option<&WaitCycle>) {
        self.over(wait);
        if let Some(cycle) = cycle {
            let actors = cycle.actors().map(|actor| actor.id());
            self.told.lock().unwrap().push(actors.collect());
        }
    }

    /// Returns true if each actor waited for the next at one moment.
    fn was_one(&self, cycle: &[ActorId]) -> bool {
        let waits = self.waits.lock().unwrap();
        let waited = |who: ActorId, whom: ActorId, at: u64| {
            let mut waits = waits.iter();
            waits.any(|wait| {
                (wait.who, wait.whom) == (who, whom) && wait.from <= at && at < wait.until
            })
        };
        let next = cycle.iter().cycle().skip(1);
        let edges: Vec<_> = cycle.iter().copied().zip(next.copied()).collect();
        (0..self.moment.load(SeqCst))
            .any(|at| edges.iter().all(|(who, whom)| waited(*who, *whom, at)))
    }
}

/// Ends the wait when it is dropped, if it has not ended before.
struct Over<'a>(&'a Book, usize);

impl Drop for Over<'_> {
    fn drop(&mut self) {
        self.0.over(self.1);
    }
}

struct Knot {
    all: Vec<NodeHandle>,
    book: Book,
}

impl Knot {
    async fn go_on(&self, hops: u32, ctx: &mut Context<Node>) {
        if hops == 0 {
            return pause().await;
        }
        if ctx.random().is_multiple_of(4) {
            return self.ask_several(hops, ctx).await;
        }
        for _ in 0..=ctx.random() % 2 {
            let other = &self.all[(ctx.random() % self.all.len() as u64) as usize];
            let wait = self.book.begin(ctx.id(), other.id());
            if ctx.random().is_multiple_of(3) {
                match other.tell_waiting(hops - 1).await {
                    Ok(()) => self.book.end(wait, None),
                    Err(error) => self.book.end(wait, error.cycle()),
                }
            } else {
                match other.ask(hops - 1, Some(wait)).await {
                    Err(AskError::Deadlock { cycle, .. }) => self.book.end(wait, Some(&cycle)),
                    _ => self.book.end(wait, None),
                }
            }
        }
    }

    /// Sends the asks at the same time, each polled with its own waker.
    async fn ask_several(&self, hops: u32, ctx: &mut Context<Node>) {
        let mut asks = Vec::new();
        for _ in 0..=ctx.random() % 3 {
            let other = self.all[(ctx.random() % self.all.len() as u64) as usize].clone();
            let (book, id) = (self.book.clone(), ctx.id());
            asks.push(async move {
                let wait = book.begin(id, other.id());
                let _given_up = Over(&book, wait);
                match other.ask(hops - 1, Some(wait)).await {
                    Err(AskError::Deadlock { cycle, .. }) => book.end(wait, Some(&cycle)),
                    _ => book.end(wait, None),
                }
            });
        }
        let mut asks = Subtasks::new(asks);
        // The remaining asks are dropped.
        while asks.next().await.is_some() && !ctx.random().is_multiple_of(4) {}
    }
}

#[handlers]
impl NodeActor for Knot {
    async fn ask(&mut self, hops: u32, wait: Option<usize>, ctx: &mut Context<Node>) {
        self.go_on(hops, ctx).await;
        if let Some(wait) = wait {
            self.book.over(wait);
        }
    }
    async fn tell_waiting(&mut self, value: u32, ctx: &mut Context<Node>) {
        self.go_on(value, ctx).await;
    }
}

async fn scenario(system: SimSystem) {
    let book = Book::default();
    let seats: Vec<_> = (0..3).map(|_| Node::reserve(&system)).collect();
    let all: Vec<_> = seats.iter().map(|seat| seat.handle().clone()).collect();
    for seat in seats {
        let (all, book) = (all.clone(), book.clone());
        let _ = seat.spawn(Knot { all, book });
    }
    // Without timers, the simulation stalls if one of the asks never ends.
    let asks = (0..5).map(|_| all[below(&system, 3) as usize].ask(3, None));
    for outcome in together(asks.collect()).await {
        match outcome {
            Ok(()) | Err(AskError::Stopped { .. } | AskError::Crashed { .. }) => {}
            Err(other) => panic!("{other}"),
        }
    }
    for node in &all {
        node.stop();
    }
    for node in &all {
        node.stopped().await;
    }
    for cycle in book.told.lock().unwrap().iter() {
        assert!(book.was_one(cycle), "nobody waits in a circle: {cycle:?}");
    }
}

#[test]
fn deadlock_is_reported_if_and_only_if_it_exists() {
    promise(4_000, |explorer| explorer.fail_on_crash(), scenario);
}

#[test]
fn ended_actor_frees_the_actors_that_wait_for_it() {
    let faults = Faults::new()
        .panic::<Node>(15)
        .kill::<Node>(15)
        .hold::<Node>(20, MS);
    promise(
        4_000,
        move |explorer| explorer.faults(faults.clone()).fail_on_crash(),
        scenario,
    );
}
