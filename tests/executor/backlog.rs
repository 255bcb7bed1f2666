//! A backlog of slow messages delays other actors by a short turn, and an idle system hardly wakes.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering::SeqCst};
use std::time::Duration;

use zctor::prelude::*;

use crate::executors;
#[cfg(target_os = "linux")]
use crate::support::alone;
use crate::support::{Gate, within};

#[actor]
enum Worker {
    Block(Gate),
    /// Blocks for this long.
    Job(Duration),
    #[reply(())]
    Done,
}

/// The changes from one actor to another, and the actor that had the last job.
#[derive(Clone, Default)]
struct WorkerState(Arc<(AtomicUsize, AtomicUsize)>);

#[handlers]
impl WorkerActor for WorkerState {
    fn block(&mut self, value: Gate) {
        value.pass();
    }
    fn job(&mut self, value: Duration, ctx: &mut Context<Worker>) {
        if !value.is_zero() {
            std::thread::sleep(value);
            let (id, (changes, last)) = (ctx.handle().id().get() as usize, &*self.0);
            changes.fetch_add(usize::from(last.swap(id, SeqCst) != id), SeqCst);
        }
    }
    fn done(&self) {}
}

#[test]
fn slow_messages_end_a_turn_early_even_after_fast_ones() {
    within(60, || {
        let system = executors::builder_with(1).quiet().build().unwrap();
        let (state, gate) = (WorkerState::default(), Gate::default());
        let workers = [(); 2].map(|()| Worker::spawn(&system, state.clone()));
        workers[0].block(gate.clone()).unwrap();
        for worker in &workers {
            (0..10).for_each(|_| worker.job(Duration::ZERO).unwrap());
            (0..100).for_each(|_| worker.job(Duration::from_millis(3)).unwrap());
        }
        gate.open();
        workers
            .iter()
            .for_each(|worker| worker.done().wait().unwrap());
        // Turns of 128 messages would give 2. It is 200 unless the driver thread is short of time.
        let changes = state.0.0.load(SeqCst);
        assert!(changes > 10, "{changes}");
    });
}

/// Returns the status of each thread of this process.
#[cfg(target_os = "linux")]
fn threads() -> impl Iterator<Item = String> {
    let threads = std::fs::read_dir("/proc/self/task").unwrap();
    threads.filter_map(|it| std::fs::read_to_string(it.ok()?.path().join("status")).ok())
}

/// Returns the number of times that the driver thread has gone to sleep.
#[cfg(target_os = "linux")]
fn sleeps_of_the_driver() -> u128 {
    let status = threads().find(|it| it.contains("zctor-driver")).unwrap();
    let count = status
        .lines()
        .find_map(|it| it.strip_prefix("voluntary_ctxt_switches:"));
    count.unwrap().trim().parse().unwrap()
}

#[test]
#[cfg(target_os = "linux")]
fn driver_thread_does_not_tick_for_ten_messages_a_second() {
    alone(30, || {
        let system = executors::system();
        let worker = Worker::spawn(&system, WorkerState::default());
        for _ in 0..10 {
            worker.done().wait().unwrap();
            // A worker that loses its processor in a task is rightly watched.
            crate::support::eventually("only this thread is awake", || {
                threads().filter(|it| !it.contains("(sleeping)")).count() == 1
            });
            let before = sleeps_of_the_driver();
            std::thread::sleep(Duration::from_millis(100));
            // Ticks would be 50. However long this thread sleeps, the driver thread only finishes
            // its tick and takes the four steps to its deep sleep. `pace.rs` tests the exact counts.
            let sleeps = sleeps_of_the_driver() - before;
            assert!(sleeps <= 5, "{sleeps}");
        }
    });
}
