//! Mistakes with the runtime give a clear error, do not hang, and lose no message silently.

use std::sync::atomic::Ordering::SeqCst;
use std::time::Duration;

use zctor::prelude::*;
use zctor::test::TestClock;

use super::{Clerk, ClerkState, clerk, current_thread, multi_thread, on_each_runtime};
use crate::support::{HANG, child_process, eventually, rounds, within};

/// A drop waits for the grace at most, which a busy machine must not use up.
fn patient_system() -> System {
    let builder = System::builder().on_tokio().quiet();
    builder.grace(HANG).build().unwrap()
}

#[test]
fn start_without_a_usable_runtime_is_an_error() {
    let outside = System::on_tokio().unwrap_err().to_string();
    assert!(outside.contains("outside a tokio runtime"), "{outside}");
    let builder = System::builder().on_tokio();
    for runtime in [current_thread(), multi_thread(1)] {
        let builder = builder.clone().tokio_handle(runtime.handle().clone());
        let with_clock = builder.clone().clock(&TestClock::new()).build();
        assert!(with_clock.unwrap_err().to_string().contains("start_paused"));
        drop(runtime);
        let dropped = builder.build().unwrap_err().to_string();
        assert_eq!(
            dropped,
            "the tokio runtime for the system `zctor` has shut down"
        );
    }
}

#[test]
fn wait_on_a_worker_is_refused_and_sends_nothing() {
    on_each_runtime(|runtime| {
        runtime.block_on(async {
            let system = System::on_tokio().unwrap();
            let (asked, other) = (clerk(&system), clerk(&system));
            let in_handler = other.wait_for(asked.clone()).await.unwrap();
            let of_task = asked.clone();
            let in_task = tokio::spawn(async move { of_task.total().wait().unwrap_err() });
            let plain = tokio::spawn(async { zctor::wait(async {}).unwrap_err() });
            let (in_task, plain) = (in_task.await.unwrap(), plain.await.unwrap());
            for text in [in_handler, in_task.to_string(), plain.to_string()] {
                assert!(text.contains("`.await` instead"), "{text}");
            }
            assert_eq!(asked.stats().handled() + asked.queued() as u64, 0);
            let blocking = tokio::task::spawn_blocking(move || asked.total().wait());
            assert_eq!(blocking.await.unwrap().unwrap(), 0);
            system.shutdown().await.unwrap();
        });
    });
}

#[test]
fn wait_after_block_on_has_returned_is_refused() {
    within(30, || {
        let (runtime, state) = (current_thread(), ClerkState::default());
        let system = runtime.block_on(async { patient_system() });
        let clerk = Clerk::spawn(&system, state.clone());
        clerk.add().unwrap();
        assert!(matches!(
            clerk.total().wait(),
            Err(AskError::WaitInRuntime { .. })
        ));
        let text = zctor::wait(clerk.total()).unwrap_err().to_string();
        assert!(
            text.contains("no thread drives the tokio runtime"),
            "{text}"
        );
        std::thread::scope(|scope| {
            let other = scope.spawn(|| runtime.block_on(clerk.total()).unwrap());
            assert_eq!(other.join().unwrap(), 1);
        });
        assert!(clerk.total().wait().is_err(), "that thread has ended");
        drop(system);
        assert_eq!(state.stops.load(SeqCst), 1);
    });
}

#[test]
fn drop_of_the_system_in_a_task_handles_queued_messages_and_stops_actors() {
    on_each_runtime(|runtime| {
        let task = runtime.spawn(async {
            let (system, state) = (patient_system(), ClerkState::default());
            let clerk = Clerk::spawn(&system, state.clone());
            (0..1_000).for_each(|_| clerk.add().unwrap());
            drop(system);
            (state.total.load(SeqCst), state.stops.load(SeqCst))
        });
        assert_eq!(runtime.block_on(task).unwrap(), (1_000, 1));
    });
}

#[track_caller]
fn assert_lost_only_its_runtime(system: &System) {
    let error = system.shutdown().wait().unwrap_err().to_string();
    let ending = "gracefully; its tokio runtime was dropped while it had actors";
    assert!(error.ends_with(ending), "{error}");
}

#[test]
fn drop_of_the_runtime_handles_queued_messages_and_refuses_later_ones() {
    on_each_runtime(|runtime| {
        let system = runtime.block_on(async { patient_system() });
        let state = ClerkState::default();
        let clerks = [(); 100].map(|()| Clerk::spawn(&system, state.clone()));
        clerks
            .iter()
            .cycle()
            .take(10_000)
            .for_each(|it| it.add().unwrap());
        drop(runtime);
        assert_eq!(state.total.load(SeqCst), 10_000);
        assert_lost_only_its_runtime(&system);
        let told = clerks[0].add().unwrap_err().to_string();
        let asked = clerks[0].total().wait().unwrap_err().to_string();
        let new = clerk(&system).total().wait().unwrap_err().to_string();
        for text in [told, asked, new] {
            assert!(
                text.contains("the tokio runtime of its system was dropped"),
                "{text}"
            );
        }
    });
}

#[test]
fn system_that_a_task_owns_stops_in_order_when_the_runtime_is_dropped() {
    within(120, || {
        // Tokio drops its tasks in a random order.
        for _ in 0..rounds(200) {
            let (runtime, state) = (multi_thread(1), ClerkState::default());
            let system = runtime.block_on(async { patient_system() });
            let clerk = Clerk::spawn(&system, state.clone());
            clerk.total().wait().unwrap();
            runtime.spawn(async move {
                let _system = system;
                std::future::pending::<()>().await;
            });
            drop(runtime);
            assert_eq!(state.stops.load(SeqCst), 1);
        }
    });
}

#[test]
fn drop_of_the_runtime_does_not_wait_for_a_handler_that_awaits_its_timer() {
    within(120, || {
        for _ in 0..rounds(100) {
            let runtime = multi_thread(1);
            let builder = System::builder()
                .on_tokio()
                .quiet()
                .grace(Duration::from_millis(5));
            let system = runtime.block_on(async { builder.shutdown_limit(10 * HANG).build() });
            let system = system.unwrap();
            let clerk = clerk(&system);
            let nap = clerk.nap(10 * HANG).send();
            eventually("it naps", || clerk.stats().handled() == 1);
            runtime.spawn(async move {
                let _system = system;
                std::future::pending::<()>().await;
            });
            drop(runtime);
            clerk.kill();
            assert!(nap.wait().is_err());
        }
    });
}

#[test]
fn handler_that_awaits_a_timer_of_the_dropped_runtime_crashes_and_the_shutdown_names_each_loss() {
    on_each_runtime(|runtime| {
        let builder = System::builder().on_tokio().quiet();
        let builder = builder.grace(Duration::from_millis(5));
        let system = runtime.block_on(async { builder.shutdown_limit(10 * HANG).build() });
        let system = system.unwrap();
        let clerk = clerk(&system);
        let (asleep, is_asleep) = tokio::sync::oneshot::channel();
        let nap = clerk.doze(asleep).send();
        runtime.block_on(is_asleep).unwrap();
        (0..3).for_each(|_| clerk.add().unwrap());
        drop(runtime);
        assert!(matches!(nap.wait(), Err(AskError::Crashed { .. })));
        let error = system.shutdown().wait().unwrap_err().to_string();
        for part in [
            "its tokio runtime was dropped",
            "actor Clerk#1 has crashed in the handler of `Doze`",
            "has dropped the message `Add` (and 2 like it)",
        ] {
            assert!(error.contains(part), "{error}");
        }
    });
}

#[test]
fn each_accepted_message_is_handled_while_the_runtime_is_dropped_under_load() {
    within(120, || {
        for _ in 0..rounds(200) {
            let (runtime, state) = (multi_thread(2), ClerkState::default());
            let system = runtime.block_on(async { patient_system() });
            let clerks = [(); 16].map(|()| Clerk::spawn(&system, state.clone()));
            // If the sender finished early and dropped the last handles, `on_stop` would wait for a timer of the
            // runtime that is dropped next.
            let _keep_alive = clerks.clone();
            let sender = std::thread::spawn(move || {
                let accepted = clerks
                    .iter()
                    .cycle()
                    .take(50_000)
                    .take_while(|it| it.add().is_ok());
                accepted.count()
            });
            eventually("messages flow", || state.total.load(SeqCst) > 0);
            drop(runtime);
            assert_lost_only_its_runtime(&system);
            assert_eq!(sender.join().unwrap(), state.total.load(SeqCst));
        }
    });
}

#[test]
fn exit_after_the_drop_of_the_runtime_reports_the_unhandled_messages() {
    within(60, || {
        let output = child_process(|| {
            let runtime = current_thread();
            let builder = System::builder()
                .on_tokio()
                .grace(Duration::from_millis(20));
            let system = runtime.block_on(async { builder.build().unwrap() });
            let clerk = clerk(&system);
            let _hung = clerk.hang().send();
            runtime.block_on(async {
                while clerk.stats().handled() == 0 {
                    tokio::task::yield_now().await;
                }
            });
            (0..3).for_each(|_| clerk.add().unwrap());
            drop(runtime);
            std::process::exit(0);
        })
        .output();
        let text = String::from_utf8(output.unwrap().stderr).unwrap();
        assert!(text.contains("its tokio runtime was dropped"), "{text}");
        assert!(
            text.contains("Clerk#1") && text.contains("queued messages are lost"),
            "{text}"
        );
    });
}
