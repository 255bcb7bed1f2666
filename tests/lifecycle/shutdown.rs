//! A system shuts down within its time limit, and names the actors that did not stop.

use crate::actors::{Idler, IdlerActor};
use crate::executors;
#[cfg(target_os = "linux")]
use crate::support::eventually;
use crate::support::{Gate, child_process, within};
use std::future::{Future, poll_fn};
use std::sync::Arc;
use std::task::{self, Poll, Wake};
use std::thread;
use std::time::{Duration, Instant};
use zctor::prelude::*;
use zctor::spawning::ActorLabel;
use zctor::{EventKinds, ExitReason, NotSpawned, ShutdownError};

#[actor]
enum Guest {
    Stay,
    Block,
    Nap,
    EndAll,
    #[reply(())]
    Ping,
}

#[derive(Default)]
struct Room {
    gate: Gate,
    system: Option<System>,
}

#[handlers]
impl GuestActor for Room {
    async fn stay(&mut self) {
        std::future::pending().await
    }
    fn block(&mut self) {
        self.gate.pass();
    }
    fn nap(&mut self) {
        thread::sleep(Duration::from_millis(30));
    }
    fn end_all(&mut self) {
        self.system = None;
    }
    fn ping(&self) {}
}

fn inn(limit: u64) -> System {
    let limit = Duration::from_millis(limit);
    executors::builder_with(2)
        .name("inn")
        .shutdown_limit(limit)
        .build()
        .unwrap()
}

#[test]
fn shutdown_handles_queued_messages_first() {
    within(20, || {
        let system = inn(10_000);
        let guest = Guest::spawn(&system, Room::default());
        for _ in 0..3 {
            guest.nap().unwrap();
        }
        let ping = guest.ping().send();
        system.shutdown().wait().unwrap();
        ping.wait().unwrap();
        assert!(matches!(
            guest.stopped().wait().unwrap(),
            ExitReason::Shutdown
        ));
        assert_eq!(system.actor_count(), 0);
        // A second shutdown does nothing.
        system.shutdown().wait().unwrap();
    });
}

#[test]
fn shutdown_kills_and_names_an_actor_that_never_stops() {
    within(20, || {
        let system = inn(50);
        let guest = Guest::builder(Room::default())
            .name("dozer")
            .spawn(&system)
            .unwrap();
        let other = Guest::spawn(&system, Room::default());
        guest.stay().unwrap();
        let begun = Instant::now();
        // Only a poll enforces the timeout, so `other` has as long as it needs.
        let mut shutdown = system.shutdown();
        let mut cx = task::Context::from_waker(task::Waker::noop());
        assert!(std::pin::Pin::new(&mut shutdown).poll(&mut cx).is_pending());
        other.stopped().wait().unwrap();
        let failure = shutdown.wait().unwrap_err();
        assert!(begun.elapsed() >= Duration::from_millis(50));
        let error = failure.downcast_ref::<ShutdownError>().unwrap();
        assert_eq!(error.killed(), [guest.label()]);
        assert_eq!(error.stuck(), []);
        assert_eq!(
            error.to_string(),
            "the system `inn` did not shut down within 50ms; killed: Guest#1 \"dozer\" (in the handler of `Stay`)"
        );
        assert!(matches!(
            guest.stopped().wait().unwrap(),
            ExitReason::Killed
        ));
        assert!(matches!(
            other.stopped().wait().unwrap(),
            ExitReason::Shutdown
        ));
    });
}

/// A linear search for each actor would take minutes.
#[test]
fn shutdown_kills_thousands_of_late_actors_at_once() {
    within(60, || {
        let system = inn(10);
        let crowd = 100_000;
        let guests: Vec<_> = (0..crowd)
            .map(|_| Guest::spawn(&system, Room::default()))
            .collect();
        guests.iter().for_each(|guest| guest.stay().unwrap());
        let failure = system.shutdown().wait().unwrap_err();
        let error = failure.downcast_ref::<ShutdownError>().unwrap();
        assert_eq!(error.killed().len(), crowd);
    });
}

#[test]
fn all_callers_of_shutdown_get_the_same_report() {
    within(20, || {
        let system = inn(200);
        let guest = Guest::spawn(&system, Room::default());
        guest.stay().unwrap();
        // A shutdown that is polled once and then no more.
        let mut forgotten = Box::pin(system.shutdown());
        let polled = poll_fn(|cx| Poll::Ready(forgotten.as_mut().poll(cx)));
        assert!(zctor::wait(polled).unwrap().is_pending());
        let callers: Vec<_> = (0..4)
            .map(|n| {
                let system = system.clone();
                thread::spawn(move || {
                    // Later callers still have a part of their own limit when the first one is
                    // over.
                    thread::sleep(Duration::from_millis(30 * n));
                    system.shutdown().wait()
                })
            })
            .collect();
        let mut reports: Vec<_> = callers.into_iter().map(|one| one.join().unwrap()).collect();
        // The report stays after the end.
        reports.push(system.shutdown().wait());
        reports.push(zctor::wait(forgotten).unwrap());
        for report in reports {
            let failure = report.unwrap_err();
            let error = failure.downcast_ref::<ShutdownError>().unwrap();
            assert_eq!(error.killed(), [guest.label()]);
        }
    });
}

/// Runs in a process of its own, for the next test.
fn drops_while_it_shuts_down() {
    let system = inn(100);
    let guest = Guest::spawn(&system, Room::default());
    guest.stay().unwrap();
    let mut first = Box::pin(system.shutdown());
    let polled = poll_fn(|cx| Poll::Ready(first.as_mut().poll(cx)));
    assert!(zctor::wait(polled).unwrap().is_pending());
    drop(system);
}

#[test]
fn drop_during_a_shutdown_reports_killed_actors() {
    let output = child_process(drops_while_it_shuts_down).output().unwrap();
    let text = String::from_utf8_lossy(&output.stderr).into_owned();
    let report = "the system `inn` did not shut down within 100ms; killed: Guest#1";
    assert_eq!(text.matches(report).count(), 1, "{text}");
}

#[test]
fn shutdown_in_a_handler_of_another_system_returns_the_report() {
    #[actor]
    enum Neighbor {
        #[reply(Vec<ActorLabel>)]
        End(System),
    }
    struct Next;
    #[handlers]
    impl NeighborActor for Next {
        async fn end(&mut self, value: System) -> Result<Vec<ActorLabel>, Failure> {
            match value.shutdown().await {
                Ok(()) => Ok(Vec::new()),
                Err(failure) => Ok(failure.downcast::<ShutdownError>()?.killed().into()),
            }
        }
    }
    within(60, || {
        let others = inn(10_000);
        let neighbor = Neighbor::spawn(&others, Next);
        for _ in 0..20 {
            let system = inn(10);
            let guest = Guest::spawn(&system, Room::default());
            guest.stay().unwrap();
            let early = neighbor.end(system.clone()).send();
            assert!(system.shutdown().wait().is_err());
            assert_eq!(early.wait().unwrap(), [guest.label()]);
            let late = neighbor.end(system);
            assert_eq!(late.wait().unwrap(), [guest.label()]);
        }
        others.shutdown().wait().unwrap();
    });
}

#[test]
fn shutdown_names_an_actor_that_blocks_its_thread_as_stuck() {
    within(20, || {
        let system = inn(50);
        let gate = Gate::default();
        let guest = Guest::spawn(
            &system,
            Room {
                gate: gate.clone(),
                system: None,
            },
        );
        guest.block().unwrap();
        gate.await_arrival();
        let queued = guest.ping().send();
        let failure = system.shutdown().wait().unwrap_err();
        let error = failure.downcast_ref::<ShutdownError>().unwrap();
        assert_eq!(error.stuck(), [guest.label()]);
        // It counts as ended although it still blocks its thread.
        assert!(matches!(
            guest.stopped().wait().unwrap(),
            ExitReason::Killed
        ));
        assert!(queued.wait().unwrap_err().is_stopped());
        // Time limits still expire after the system's timer thread has ended.
        let limited = guest.ping().timeout(Duration::from_secs(1)).wait();
        assert!(limited.unwrap_err().is_stopped());
        gate.open();
    });
}

#[test]
fn shutdown_ends_actors_queued_behind_a_blocked_worker() {
    within(20, || {
        let limit = Duration::from_millis(50);
        let system = executors::builder_with(1)
            .shutdown_limit(limit)
            .build()
            .unwrap();
        let gate = Gate::default();
        let blocker = Guest::spawn(
            &system,
            Room {
                gate: gate.clone(),
                system: None,
            },
        );
        let innocent: Vec<_> = (0..8)
            .map(|_| Guest::spawn(&system, Room::default()))
            .collect();
        blocker.block().unwrap();
        gate.await_arrival();
        let pings: Vec<_> = innocent.iter().map(|guest| guest.ping().send()).collect();
        let failure = system.shutdown().wait().unwrap_err();
        let error = failure.downcast_ref::<ShutdownError>().unwrap();
        assert_eq!(error.stuck(), [blocker.label()]);
        assert_eq!(error.killed().len(), 9);
        for (guest, ping) in innocent.iter().zip(pings) {
            assert!(matches!(
                guest.stopped().wait().unwrap(),
                ExitReason::Killed
            ));
            assert!(ping.wait().unwrap_err().is_stopped());
        }
        gate.open();
    });
}

/// Takes its time to drop.
struct Trunk;

#[handlers]
impl IdlerActor for Trunk {
    fn nothing(&mut self) {}
}

impl Drop for Trunk {
    fn drop(&mut self) {
        thread::sleep(Duration::from_millis(5));
    }
}

#[test]
fn actors_with_slow_drops_are_not_reported_as_stuck() {
    within(60, || {
        let system = executors::builder_with(4)
            .shutdown_limit(Duration::ZERO)
            .grace(Duration::from_millis(200))
            .build()
            .unwrap();
        // All of them together take much longer than twice the grace period, when each worker is in
        // the middle of one. A single one takes much less than the grace period.
        let idlers: Vec<_> = (0..600).map(|_| Idler::spawn(&system, Trunk)).collect();
        let failure = system.shutdown().wait().unwrap_err();
        let error = failure.downcast_ref::<ShutdownError>().unwrap();
        assert_eq!(error.stuck(), []);
        assert!(idlers.iter().all(|idler| !idler.is_alive()));
    });
}

#[test]
fn shutdown_waits_for_an_actor_in_the_middle_of_its_end() {
    /// Delays the worker that reports the end, as if it had lost its processor.
    struct Slow;
    impl Wake for Slow {
        fn wake(self: Arc<Self>) {
            thread::sleep(Duration::from_millis(100));
        }
    }
    within(20, || {
        let builder = executors::builder_with(2).grace(Duration::from_secs(60));
        let system = builder.build().unwrap();
        let guest = Guest::spawn(&system, Room::default());
        guest.ping().wait().unwrap();
        let (mut ends, waker) = (system.events_of(EventKinds::STOPS), Arc::new(Slow).into());
        assert!(
            ends.poll_next(&mut task::Context::from_waker(&waker))
                .is_pending()
        );
        system.shutdown().wait().unwrap();
        assert!(!guest.is_alive());
    });
}

#[test]
fn spawn_after_shutdown_is_refused() {
    within(20, || {
        let system = inn(1_000);
        system.shutdown().wait().unwrap();
        let guest = Guest::spawn(&system, Room::default());
        assert!(!guest.is_alive());
        assert!(guest.nap().is_err());
        assert!(guest.ping().wait().unwrap_err().is_stopped());
        assert!(matches!(
            guest.stopped().wait().unwrap(),
            ExitReason::Shutdown
        ));
        let error = guest.started().wait().unwrap_err();
        let text = "the actor Guest#1 did not start: was shut down";
        assert_eq!(error.to_string(), text);
        let error = Guest::builder(Room::default())
            .name("late")
            .spawn(&system)
            .unwrap_err();
        assert_eq!(error.reason(), NotSpawned::ShuttingDown);
        let text = "cannot spawn the `Guest` \"late\": the system is shutting down";
        assert_eq!(error.to_string(), text);
        let Room { .. } = error.into_state();
    });
}

#[test]
fn drop_of_the_last_owner_shuts_the_system_down() {
    within(20, || {
        let system = inn(1_000);
        let guest = Guest::spawn(&system, Room::default());
        let clone = system.clone();
        drop(system);
        guest.ping().wait().unwrap();
        drop(clone);
        assert!(matches!(
            guest.stopped().wait().unwrap(),
            ExitReason::Shutdown
        ));
    });
}

#[test]
fn drop_of_the_last_owner_in_a_handler_shuts_the_system_down() {
    within(20, || {
        let system = inn(1_000);
        let other = Guest::spawn(&system, Room::default());
        let room = Room {
            system: Some(system.clone()),
            ..Room::default()
        };
        let guest = Guest::spawn(&system, room);
        drop(system);
        guest.end_all().unwrap();
        assert!(matches!(
            other.stopped().wait().unwrap(),
            ExitReason::Shutdown
        ));
        assert!(matches!(
            guest.stopped().wait().unwrap(),
            ExitReason::Shutdown
        ));
    });
}

/// Counts the threads of the process, except those of the tokio runtimes that the tests keep.
#[cfg(target_os = "linux")]
fn threads() -> usize {
    let threads = std::fs::read_dir("/proc/self/task").unwrap();
    let names = threads.filter_map(|it| std::fs::read_to_string(it.ok()?.path().join("comm")).ok());
    names.filter(|name| !name.starts_with("tokio")).count()
}

#[cfg(target_os = "linux")]
#[test]
fn ended_systems_leave_no_threads() {
    within(60, || {
        let room = || Guest::spawn(&inn(1_000), Room::default());
        // The system is dropped at once.
        assert!(!room().is_alive());
        for _ in 0..200 {
            let system = inn(1_000);
            let guest = Guest::spawn(&system, Room::default());
            guest.ping().wait().unwrap();
            system.shutdown().wait().unwrap();
        }
        // Other tests of this program run their own systems meanwhile.
        eventually("the threads have ended", || threads() < 60);
    });
}

#[test]
fn reply_that_came_in_time_outlasts_the_shutdown() {
    #[actor(timeout = "1h")]
    enum Oracle {
        #[reply(u32)]
        Answer,
    }
    struct OracleState;
    #[handlers]
    impl OracleActor for OracleState {
        fn answer(&self) -> u32 {
            42
        }
    }

    let system = System::new().unwrap();
    let answer = Oracle::spawn(&system, OracleState).answer().send();
    system.shutdown().wait().unwrap();
    assert_eq!(answer.wait().unwrap(), 42);
}
