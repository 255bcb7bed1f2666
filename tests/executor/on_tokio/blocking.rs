//! Handlers that block a worker of tokio, which is not ours to replace.

use std::future::poll_fn;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::SeqCst};
use std::task::Poll;
use std::time::Duration;

use zctor::prelude::*;
use zctor::{EventKind, EventKinds, ExitReason, ShutdownError, SystemBuilder};

use super::{clerk, current_thread, multi_thread};
use crate::support::{Gate, child_process, eventually, within};

const MOMENT: Duration = Duration::from_millis(40);

fn impatient() -> SystemBuilder {
    let builder = System::builder().on_tokio();
    builder.blocked_after(MOMENT).grace(MOMENT)
}

#[test]
fn blocked_worker_is_reported_with_the_remedy() {
    within(60, || {
        let output = child_process(|| {
            multi_thread(2).block_on(async {
                let system = impatient().build().unwrap();
                let mut events = system.events_of(EventKinds::BLOCKED);
                let gate = Gate::default();
                let blocked = clerk(&system).block(gate.clone()).send();
                let event = events.next().await.unwrap();
                assert!(matches!(event.kind(), EventKind::Blocked { .. }));
                gate.open();
                blocked.await.unwrap();
                system.shutdown().await.unwrap();
            });
        })
        .output();
        let text = String::from_utf8(output.unwrap().stderr).unwrap();
        let report = "by actor Clerk#1 in the handler of `Block`; it belongs to tokio";
        assert!(
            text.contains(report) && text.contains("spawn_blocking"),
            "{text}"
        );
    });
}

#[test]
fn other_worker_runs_actors_and_tokio_timers_while_one_is_blocked() {
    within(60, || {
        let runtime = multi_thread(2);
        let system = runtime.block_on(async { System::builder().on_tokio().quiet().build() });
        let system = system.unwrap();
        let (blocker, other) = (clerk(&system), clerk(&system));
        for _ in 0..5 {
            // The worker that a timer of tokio wakes is the one that has watched the timers.
            let gate = Gate::default();
            let _nap = blocker.nap(Duration::from_millis(5)).send();
            let blocked = blocker.block(gate.clone()).send();
            gate.await_arrival();
            other.nap(Duration::from_millis(1)).wait().unwrap();
            gate.open();
            blocked.wait().unwrap();
        }
    });
}

#[test]
fn timer_fires_although_the_task_of_the_timers_waits_for_a_blocked_worker() {
    within(60, || {
        let runtime = multi_thread(2);
        let system = runtime.block_on(async { impatient().quiet().build().unwrap() });
        for count in 1..=5 {
            let (system, gate) = (system.clone(), Gate::default());
            let (blocking, (sender, sleeps)) = (gate.clone(), std::sync::mpsc::channel());
            runtime.spawn(async move {
                // The first poll sets the earliest timer, which wakes that task into this worker's slot.
                let mut sleep = system.sleep(count * MOMENT);
                let _ = poll_fn(|cx| Poll::Ready(Pin::new(&mut sleep).poll(cx))).await;
                sender.send(sleep).unwrap();
                blocking.pass();
            });
            zctor::wait(sleeps.recv().unwrap()).unwrap();
            gate.open();
        }
    });
}

#[actor]
enum Racer {
    Run,
}

/// The first of the racers to run blocks its worker.
#[derive(Clone, Default)]
struct RacerState {
    has_winner: Arc<AtomicBool>,
    gate: Gate,
}

#[handlers]
impl RacerActor for RacerState {
    fn run(&mut self) {
        if !self.has_winner.swap(true, SeqCst) {
            self.gate.pass();
        }
    }
}

#[test]
fn thread_reaches_actors_while_one_worker_is_blocked_and_the_other_is_busy() {
    within(60, || {
        let runtime = multi_thread(2);
        let system = runtime.block_on(async { impatient().quiet().build().unwrap() });
        let (state, asked) = (RacerState::default(), clerk(&system));
        let racers = [(); 300].map(|()| Racer::spawn(&system, state.clone()));
        for racer in &racers {
            racer.started().wait().unwrap();
        }
        // Both workers are held, so that the woken racers pile up in the global queue.
        let [first, second] = [Gate::default(), Gate::default()].map(|gate| {
            let for_task = gate.clone();
            runtime.spawn(async move {
                for_task.pass();
                // A worker with a task of its own steals nothing.
                poll_fn(|cx| {
                    cx.waker().wake_by_ref();
                    Poll::<()>::Pending
                })
                .await;
            });
            gate.await_arrival();
            gate
        });
        racers.iter().for_each(|it| it.run().unwrap());
        first.open();
        state.gate.await_arrival();
        second.open();
        assert_eq!(asked.total().wait().unwrap(), 0);
        state.gate.open();
    });
}

#[test]
fn task_that_asks_a_killed_and_blocked_actor_gets_an_error() {
    within(60, || {
        let runtime = multi_thread(2);
        let system = runtime.block_on(async { impatient().quiet().build().unwrap() });
        let (clerk, gate) = (clerk(&system), Gate::default());
        let asked = runtime.spawn(clerk.block(gate.clone()).into_future());
        gate.await_arrival();
        clerk.kill();
        let answer = runtime.block_on(asked).unwrap();
        assert!(matches!(answer, Err(AskError::Stopped { .. })));
        assert!(matches!(
            clerk.stopped().wait().unwrap(),
            ExitReason::Killed
        ));
        gate.open();
    });
}

#[test]
fn task_times_out_if_the_first_handler_of_a_new_actor_blocks() {
    within(60, || {
        let runtime = multi_thread(2);
        let system = runtime.block_on(async { impatient().quiet().build().unwrap() });
        for _ in 0..5 {
            let (system, gate) = (system.clone(), Gate::default());
            let blocking = gate.clone();
            let ask = async move { clerk(&system).block(blocking).timeout(MOMENT).await };
            let answer = runtime.block_on(runtime.spawn(ask)).unwrap();
            assert!(matches!(answer, Err(AskError::Timeout { .. })));
            gate.open();
        }
    });
}

#[test]
fn timeouts_and_the_shutdown_keep_their_time_while_every_worker_is_blocked() {
    within(60, || {
        for runtime in [current_thread(), multi_thread(1)] {
            let builder = impatient().tokio_handle(runtime.handle().clone());
            let system = builder.quiet().shutdown_limit(MOMENT).build().unwrap();
            let (end, ended) = tokio::sync::oneshot::channel::<()>();
            let driver = std::thread::spawn(move || runtime.block_on(ended));
            let (blocker, bystander, gate) = (clerk(&system), clerk(&system), Gate::default());
            let _blocked = blocker.block(gate.clone()).send();
            gate.await_arrival();
            let late = bystander.total().timeout(MOMENT).wait();
            assert!(matches!(late, Err(AskError::Timeout { .. })), "{late:?}");
            let failure = system.shutdown().wait().unwrap_err();
            let error = failure.downcast_ref::<ShutdownError>().unwrap();
            assert!(error.stuck().contains(&blocker.label()));
            eventually("both have ended", || {
                !blocker.is_alive() && !bystander.is_alive()
            });
            gate.open();
            drop(end);
            driver.join().unwrap().unwrap_err();
        }
    });
}
