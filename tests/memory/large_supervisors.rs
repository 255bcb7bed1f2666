//! A supervisor yields between its actions, and a large pool costs its senders no more for each worker.

use std::future::poll_fn;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering::SeqCst};
use std::task::Poll;

use zctor::prelude::*;
use zctor::sim::{Schedule, Sim};

use crate::heap;
use crate::support::alone;

#[actor]
enum Member {
    Crash,
}

struct MemberState;

#[handlers]
impl MemberActor for MemberState {
    fn crash(&mut self) -> Result<(), Failure> {
        Err(Failure::msg("on purpose"))
    }
}

#[supervisor(max_restarts = 1_000_000, within = "1h")]
enum Hopeless {
    #[child]
    Member(Member),
}

/// Counts the calls of a factory that fails from its second call on.
struct HopelessState(Arc<AtomicUsize>);

impl HopelessChildren for HopelessState {
    fn member(&mut self, _: &HopelessHandle) -> Child<Member> {
        if self.0.fetch_add(1, SeqCst) > 0 {
            // Unlike `panic!`, it prints nothing.
            std::panic::resume_unwind(Box::new("on purpose"));
        }
        Member::child(MemberState)
    }
}

/// Returns a simulation whose tasks take turns. A real worker has no fixed order: if a busy machine
/// delays it, the driver thread moves its next task to another queue.
fn in_fixed_order() -> Sim {
    let builder = Sim::builder(0).schedule(Schedule::RoundRobin);
    builder.trace(false).quiet().build()
}

#[test]
fn factory_that_panics_without_end_lets_other_tasks_run() {
    alone(60, || {
        let (sim, calls) = (in_fixed_order(), Arc::new(AtomicUsize::new(0)));
        let started = Hopeless::start(sim.system(), HopelessState(Arc::clone(&calls)));
        let supervisor = started.wait().unwrap();
        supervisor.member().crash().unwrap();
        let (mut before, mut most) = (0, 0);
        sim.block_on(poll_fn(|cx| {
            let now = calls.load(SeqCst);
            most = most.max(now - std::mem::replace(&mut before, now));
            cx.waker().wake_by_ref();
            match now < 2_000 {
                true => Poll::Pending,
                false => Poll::Ready(()),
            }
        }))
        .unwrap();
        assert!(most <= 128, "{most} calls of the factory in one turn");
        supervisor.kill();
    });
}

/// Returns the bytes that a sender allocates for each worker while a pool grows to `size`, and while it shrinks.
fn bytes_in_resizes(size: usize) -> [usize; 2] {
    let sim = in_fixed_order();
    let pool = Member::pool(sim.system(), 1, |_| MemberState);
    [size, size / 2].map(|size| {
        let (mut resize, mut bytes) = (pin!(pool.resize(size)), 0);
        let traffic = poll_fn(|cx| {
            let before = heap::bytes_allocated();
            drop(pool.next());
            bytes += heap::bytes_allocated() - before;
            cx.waker().wake_by_ref();
            resize.as_mut().poll(cx)
        });
        sim.block_on(traffic).unwrap().unwrap();
        bytes / size
    })
}

#[test]
fn resize_of_a_larger_pool_brings_senders_no_more_work_for_each_worker() {
    alone(30, || {
        let [few, many] = [300, 4_000].map(bytes_in_resizes);
        let is_level = |phase: usize| many[phase] <= 2 * few[phase] + 100;
        assert!(is_level(0) && is_level(1), "{few:?} and {many:?}");
    });
}
