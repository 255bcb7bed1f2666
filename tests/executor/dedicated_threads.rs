//! Actors with a dedicated thread, which may block it.

#[cfg(target_os = "linux")]
use crate::support::child_process;
#[cfg(target_os = "linux")]
use crate::support::threads_named;
use crate::support::{Gate, HANG, eventually, within};
use std::collections::HashSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering::SeqCst};
use std::thread;
use std::time::Duration;
use zctor::prelude::*;
use zctor::{ExitReason, ShutdownError};

#[actor(thread = dedicated)]
enum Own {
    Block(Gate),
    #[reply(String)]
    ThreadName,
    #[reply(thread::ThreadId)]
    ThreadId,
    #[reply(u32)]
    AskAndWait(OwnHandle),
    #[reply(u32)]
    Ping,
    #[reply(u32)]
    AwaitOther(OwnHandle),
    Panic,
    EndAll,
}

#[derive(Default)]
struct Desk {
    pings: u32,
    system: Option<System>,
    _dropped: Option<Counted>,
    _asks: Option<AsksAtDrop>,
}

struct Counted(Arc<AtomicUsize>);

/// Waits for an answer when it is dropped, which a worker would refuse.
struct AsksAtDrop(OwnHandle, Arc<AtomicUsize>);

impl Drop for AsksAtDrop {
    fn drop(&mut self) {
        if self.0.ping().wait().is_ok() {
            self.1.fetch_add(1, SeqCst);
        }
    }
}

impl Drop for Counted {
    fn drop(&mut self) {
        self.0.fetch_add(1, SeqCst);
    }
}

fn name() -> String {
    thread::current().name().unwrap_or_default().to_owned()
}

#[handlers]
impl OwnActor for Desk {
    fn block(&mut self, value: Gate) {
        value.pass();
    }
    fn thread_name(&self) -> String {
        name()
    }
    fn thread_id(&self) -> thread::ThreadId {
        thread::current().id()
    }
    fn ask_and_wait(&mut self, value: OwnHandle) -> Result<u32, Failure> {
        Ok(value.ping().wait()?)
    }
    fn ping(&mut self) -> u32 {
        self.pings += 1;
        self.pings
    }
    async fn await_other(&mut self, value: OwnHandle) -> Result<u32, Failure> {
        Ok(value.ping().await?)
    }
    fn panic(&mut self) {
        panic!("on purpose");
    }
    fn end_all(&mut self) {
        self.system = None;
    }
}

fn system() -> System {
    system_with_limit(HANG)
}

fn system_with_limit(shutdown_limit: Duration) -> System {
    System::builder()
        .name("own")
        .workers(1)
        .grace(Duration::from_millis(50))
        .shutdown_limit(shutdown_limit)
        .build()
        .unwrap()
}

#[test]
fn dedicated_actor_keeps_one_thread_with_its_name() {
    within(30, || {
        let system = system();
        let first = Own::spawn(&system, Desk::default());
        let second = Own::builder(Desk::default())
            .name("se\0cond")
            .spawn(&system)
            .unwrap();
        assert_eq!(first.thread_name().wait().unwrap(), "own-Own#1");
        assert_eq!(second.thread_name().wait().unwrap(), "own-se?cond");
        let ids: HashSet<_> = (0..20)
            .map(|n| {
                // The thread stays the same after an `await`.
                first.await_other(second.clone()).wait().unwrap();
                if n % 2 == 0 {
                    first.thread_id()
                } else {
                    second.thread_id()
                }
                .wait()
                .unwrap()
            })
            .collect();
        assert_eq!(ids.len(), 2);
        system.shutdown().wait().unwrap();
    });
}

#[test]
fn dedicated_actors_may_block_and_wait() {
    within(30, || {
        let system = system();
        let gate = Gate::default();
        let blocked: Vec<_> = (0..10)
            .map(|_| Own::spawn(&system, Desk::default()))
            .collect();
        blocked
            .iter()
            .for_each(|own| own.block(gate.clone()).unwrap());
        gate.await_arrival();
        let free = Own::spawn(&system, Desk::default());
        let asker = Own::spawn(&system, Desk::default());
        assert_eq!(asker.ask_and_wait(free.clone()).wait().unwrap(), 1);
        // Blocked for longer than `blocked_after`, which does not apply to dedicated threads.
        let waits = asker.ask_and_wait(blocked[0].clone()).send();
        thread::sleep(Duration::from_millis(100));
        gate.open();
        assert_eq!(waits.wait().unwrap(), 1);
        system.shutdown().wait().unwrap();
    });
}

/// Protocol without `thread = dedicated`; the builder decides.
#[actor]
enum Plain {
    #[reply(bool)]
    MayWait,
}

struct Tries(OwnHandle);

#[handlers]
impl PlainActor for Tries {
    fn may_wait(&self) -> bool {
        self.0.ping().wait().is_ok()
    }
}

#[test]
fn builder_option_gives_any_actor_a_dedicated_thread() {
    within(30, || {
        let system = system();
        let own = Own::spawn(&system, Desk::default());
        let common = Plain::spawn(&system, Tries(own.clone()));
        let dedicated = Plain::builder(Tries(own))
            .dedicated()
            .spawn(&system)
            .unwrap();
        assert!(!common.may_wait().wait().unwrap());
        assert!(dedicated.may_wait().wait().unwrap());
        system.shutdown().wait().unwrap();
    });
}

#[cfg(target_os = "linux")]
#[test]
fn dedicated_thread_ends_with_its_actor() {
    within(30, || {
        let system = System::builder().name("ends").workers(1).build().unwrap();
        let ways: [fn(OwnHandle); 4] = [
            drop,
            |own| own.stop(),
            |own| own.kill(),
            |own| own.panic().unwrap(),
        ];
        for way in ways {
            let actors: Vec<_> = (0..5)
                .map(|_| Own::spawn(&system, Desk::default()))
                .collect();
            for own in &actors {
                own.ping().wait().unwrap();
            }
            eventually("each has a thread", || threads_named("ends-Own") == 5);
            let ends: Vec<_> = actors.iter().map(|own| own.stopped()).collect();
            actors.into_iter().for_each(way);
            for end in ends {
                end.wait().unwrap();
            }
            eventually("the threads have ended", || threads_named("ends-Own") == 0);
        }
        system.shutdown().wait().unwrap();
    });
}

#[test]
fn killed_blocked_dedicated_actor_ends_after_grace() {
    within(30, || {
        let system = system();
        let (gate, drops) = (Gate::default(), Arc::<AtomicUsize>::default());
        let desk = Desk {
            _dropped: Some(Counted(Arc::clone(&drops))),
            ..Desk::default()
        };
        let own = Own::builder(desk).name("bob").spawn(&system).unwrap();
        own.block(gate.clone()).unwrap();
        gate.await_arrival();
        let queued = own.ping().send();
        // The timer thread is asleep by now.
        thread::sleep(Duration::from_millis(300));
        own.kill();
        assert!(matches!(own.stopped().wait().unwrap(), ExitReason::Killed));
        assert!(queued.wait().unwrap_err().is_stopped());
        let next = Own::builder(Desk::default())
            .name("bob")
            .spawn(&system)
            .unwrap();
        assert_eq!(next.ping().wait().unwrap(), 1);
        assert_eq!(drops.load(SeqCst), 0);
        gate.open();
        eventually("its state is dropped", || drops.load(SeqCst) == 1);
        assert_eq!(next.ping().wait().unwrap(), 2);
        system.shutdown().wait().unwrap();
    });
}

#[test]
fn shutdown_reports_blocked_dedicated_actor_as_stuck() {
    within(30, || {
        let system = system_with_limit(Duration::from_secs(1));
        let gate = Gate::default();
        let own = Own::spawn(&system, Desk::default());
        own.block(gate.clone()).unwrap();
        gate.await_arrival();
        let failure = system.shutdown().wait().unwrap_err();
        let error = failure.downcast_ref::<ShutdownError>().unwrap();
        assert_eq!(error.stuck(), [own.label()]);
        gate.open();
    });
}

#[test]
fn system_dropped_on_dedicated_thread_shuts_down() {
    within(30, || {
        let system = system();
        let other = Own::spawn(&system, Desk::default());
        let desk = Desk {
            system: Some(system.clone()),
            ..Desk::default()
        };
        let own = Own::spawn(&system, desk);
        drop(system);
        own.end_all().unwrap();
        assert!(matches!(
            other.stopped().wait().unwrap(),
            ExitReason::Shutdown
        ));
        assert!(matches!(
            own.stopped().wait().unwrap(),
            ExitReason::Shutdown
        ));
    });
}

#[cfg(target_os = "linux")]
const HUGE_STACK: usize = 512 << 20;

/// Runs in a process of its own, which can start few threads, for the next test.
#[cfg(target_os = "linux")]
fn runs_out_of_threads() {
    let builder = System::builder().workers(1).stack_size(HUGE_STACK);
    let system = builder.build().unwrap();
    let mut actors = Vec::new();
    let refused = loop {
        match Own::builder(Desk::default())
            .name(format!("{}", actors.len()))
            .spawn(&system)
        {
            Ok(own) => actors.push(own),
            Err(error) => break error,
        }
        assert!(actors.len() < 5_000, "the limit holds");
    };
    assert!(
        matches!(refused.reason(), zctor::NotSpawned::NoThread(_)),
        "{refused}"
    );
    println!("{refused}");
    assert!(std::error::Error::source(&refused).is_some());
    assert_eq!(refused.into_state().pings, 0);
    assert_eq!(system.actor_count(), actors.len());
    // `spawn` cannot return an error: the actor is dead from the start.
    let dead = Own::spawn(&system, Desk::default());
    let error = dead.started().wait().unwrap_err();
    println!("{error}");
    assert!(error.to_string().contains("at the start of its thread"));
    assert!(!dead.is_alive() && dead.ping().wait().unwrap_err().is_stopped());
    assert!(matches!(
        dead.stopped().wait().unwrap(),
        ExitReason::Crashed(_)
    ));
    // Actors with a thread continue, and each one that ends makes room for another.
    assert_eq!(actors[0].ping().wait().unwrap(), 1);
    for own in actors.drain(..) {
        own.stop();
        own.stopped().wait().unwrap();
    }
    eventually("there are threads again", || {
        Own::spawn(&system, Desk::default()).ping().wait().is_ok()
    });
    system.shutdown().wait().unwrap();
}

#[cfg(target_os = "linux")]
#[test]
fn spawn_without_a_free_thread_returns_error() {
    within(60, || {
        let child = child_process(runs_out_of_threads);
        // The standard library aborts if a thread gets its stack, but not the few kilobytes that it
        // needs next. So the limit is far from a multiple of the stack, whatever else is mapped.
        let kibibytes = (5 * HUGE_STACK + HUGE_STACK * 3 / 4) >> 10;
        let output = std::process::Command::new("sh")
            .arg("-c")
            .arg(format!("ulimit -v {kibibytes}; exec \"$0\" \"$@\""))
            .arg(child.get_program())
            .args(child.get_args())
            .envs(
                child
                    .get_envs()
                    .filter_map(|(name, value)| Some((name, value?))),
            )
            .env("MALLOC_ARENA_MAX", "1")
            .output()
            .unwrap();
        let text = String::from_utf8_lossy(&output.stdout);
        let errors = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.success(), "{text}{errors}");
        assert!(
            text.contains("it cannot have a thread of its own"),
            "{text}"
        );
    });
}

#[test]
fn state_of_killed_blocked_actor_is_dropped_on_its_own_thread() {
    within(30, || {
        let system = system();
        let other = Own::spawn(&system, Desk::default());
        let answers = Arc::<AtomicUsize>::default();
        let own = Own::spawn(
            &system,
            Desk {
                _asks: Some(AsksAtDrop(other, Arc::clone(&answers))),
                ..Desk::default()
            },
        );
        let gate = Gate::default();
        own.block(gate.clone()).unwrap();
        gate.await_arrival();
        own.kill();
        assert!(matches!(own.stopped().wait().unwrap(), ExitReason::Killed));
        gate.open();
        eventually("the state got its answer", || answers.load(SeqCst) == 1);
        system.shutdown().wait().unwrap();
    });
}
