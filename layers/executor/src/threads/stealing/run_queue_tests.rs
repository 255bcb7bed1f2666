//! Tests of pauses and yields. They begin the pauses themselves, as those of a system depend on the
//! speed of the machine.

use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::mpsc::{Receiver, channel};
use std::thread;
use std::time::{Duration, Instant};

use crossbeam_utils::sync::Parker;

use super::{ASLEEP, LocalQueue, RunQueue, SEARCHING};
use crate::load::Measuring;
use crate::task::Owner;
use crate::task::{Runnable, TaskTag};
use crate::threads::scheduler::{Common, Scheduler};
use crate::threads::stealing::search::{Found, steal};
use crate::threads::stealing::worker::next;
use crate::threads::thread_set::ThreadSet;
use crate::tokio_context::TokioContext;

const LIMIT: Duration = Duration::from_secs(60);
const HOUR: Duration = Duration::from_secs(3600);

fn queue<const WORKERS: usize>() -> (Arc<RunQueue>, [LocalQueue; WORKERS]) {
    let threads = ThreadSet::new("test", None, TokioContext::default());
    let measuring = Measuring {
        load: false,
        coarse_clock: false,
    };
    let driver = Parker::new().unparker().clone();
    let (queue, locals) = RunQueue::new(Common::new(driver, threads, None, measuring), WORKERS);
    (queue, locals.try_into().ok().unwrap())
}

fn task(number: u64) -> Runnable {
    let builder = async_task::Builder::new().metadata(TaskTag::of(Owner(number), false));
    builder.spawn(|_| async {}, |_| {}).0
}

fn set_high_rate(local: &LocalQueue) {
    local.worker.rate.set_handled(1_000_000);
    local.worker.rate.sample(Duration::from_millis(1));
}

/// Lets a worker pause on another thread, which sends it back afterwards.
fn pause(local: LocalQueue, time: Duration) -> Receiver<LocalQueue> {
    let (back, returned) = channel();
    thread::spawn(move || {
        local.queue.start_searching();
        local.queue.pause(&local, Instant::now() + time);
        drop(back.send(local));
    });
    returned
}

fn wait_until(condition: impl Fn() -> bool) {
    let end = Instant::now() + LIMIT;
    while !condition() {
        assert!(Instant::now() < end);
        thread::yield_now();
    }
}

#[test]
fn pause_is_ended_by_a_shared_task_and_not_by_a_local_one() {
    let (queue, [busy, thief]) = queue();
    set_high_rate(&busy);
    let thief = pause(thief, HOUR);
    wait_until(|| queue.paused.load(SeqCst));
    (1..=3).for_each(|number| busy.push(task(number), false));
    assert_eq!(queue.idle.load(SeqCst), ASLEEP);
    queue.schedule(task(4), false);
    assert!(thief.recv_timeout(LIMIT).unwrap().take_shared().is_some());
    assert!(!queue.paused.load(SeqCst));
}

#[test]
fn pause_ends_by_its_time_and_by_the_end_of_the_system() {
    let (queue, [thief]) = queue();
    let thief = pause(thief, Duration::from_millis(1)).recv_timeout(LIMIT);
    assert_eq!(queue.idle.load(SeqCst), SEARCHING);
    let thief = pause(thief.unwrap(), HOUR);
    wait_until(|| queue.paused.load(SeqCst));
    queue.close();
    assert!(thief.recv_timeout(LIMIT).is_ok());
}

#[test]
fn worker_that_ends_its_pause_wakes_another_for_further_tasks() {
    let (queue, [busy, first, second]) = queue();
    set_high_rate(&busy);
    let timer = first.worker.unparker.clone();
    let first = pause(first, HOUR);
    wait_until(|| queue.paused.load(SeqCst));
    let second = pause(second, HOUR);
    wait_until(|| queue.idle.load(SeqCst) == 2 * ASLEEP);
    (1..=3).for_each(|number| busy.push(task(number), false));
    // The busy worker is in a long handler now.
    busy.worker.rate.sample(HOUR);
    timer.unpark();
    assert!(first.recv_timeout(LIMIT).is_ok());
    queue.stop_searching();
    assert!(second.recv_timeout(LIMIT).is_ok());
}

#[test]
fn pauses_that_end_during_wakes_lose_no_task_and_no_worker() {
    let (queue, [blocked, thieves @ ..]) = queue::<4>();
    set_high_rate(&blocked);
    let taken = &AtomicUsize::new(0);
    let search = |local: LocalQueue| {
        queue.start_searching();
        while !queue.is_closed() {
            let steal = || queue.workers.find_map(0, |it| it.stealer.steal().success());
            if local.take_shared().or_else(steal).is_none() {
                queue.sleep(&local);
                continue;
            }
            queue.stop_searching();
            let micros = taken.fetch_add(1, SeqCst) as u64 % 50;
            queue.start_searching();
            queue.pause(&local, Instant::now() + Duration::from_micros(micros));
        }
    };
    thread::scope(|scope| {
        let _close = scopeguard::guard((), |()| queue.close());
        for thief in thieves {
            scope.spawn(move || search(thief));
        }
        for round in 1..=300 {
            blocked.push_back(task(1), false);
            queue.schedule(task(2), false);
            blocked.push_back(task(3), false);
            // As the driver does, but only once.
            queue.rescue(&blocked.worker);
            wait_until(|| taken.load(SeqCst) == 3 * round);
        }
    });
    assert_eq!(queue.idle.load(SeqCst), 3 * SEARCHING);
}

#[test]
fn pause_does_not_cover_a_worker_with_a_low_rate() {
    let (queue, [thief, fast, slow]) = queue();
    set_high_rate(&fast);
    for hours in 1..=2 {
        let mut backoff = queue.steal_backoff.lock().unwrap();
        backoff.pause_end(Instant::now() + HOUR * hours, |_| 1e9);
    }
    fast.push_back(task(1), false);
    assert!(matches!(steal(&thief), Found::PauseUntil(_)));
    let thief = pause(thief, HOUR);
    wait_until(|| queue.paused.load(SeqCst));
    slow.push_back(task(2), false);
    let found = steal(&thief.recv_timeout(LIMIT).unwrap());
    assert!(matches!(found, Found::Task(task) if task.metadata().number() == 2));
}

#[test]
fn task_of_another_thread_is_the_next_after_a_yield() {
    let (queue, [worker]) = queue();
    (1..=500).for_each(|number| worker.push_back(task(number), false));
    let running = next(&worker).unwrap();
    queue.schedule(task(1000), false);
    worker.push(running, true);
    let order = std::iter::from_fn(|| Some(next(&worker)?.metadata().number()));
    assert!(order.eq([1000].into_iter().chain(2..=500).chain([1])));
}

#[test]
fn shared_tasks_that_yield_leave_turns_to_local_ones() {
    let (queue, [worker]) = queue();
    (0..100).for_each(|_| worker.push_back(task(1), false));
    let is_local = |_: &u32| {
        queue.schedule(task(2), false);
        let running = next(&worker).unwrap();
        let number = running.metadata().number();
        worker.push(running, true);
        number == 1
    };
    assert_eq!((0..100).filter(is_local).count(), 50);
}

#[test]
fn services_go_ahead_of_actors_in_every_second_tick() {
    let (queue, [local]) = queue();
    for _ in 0..4 {
        local.deque.push(task(1));
        queue.services.push(task(2));
    }
    for expected in [2, 1, 2, 1] {
        let taken = next(&local).unwrap();
        assert_eq!(taken.metadata().actor(), Some(Owner(expected)));
        queue.ticker.tick();
    }
}
