//! Current-thread runtimes of tokio, as `#[tokio::test]` starts them, shared with a system: a wait
//! that could never end is refused, and all stop hooks run before the end.

use crate::support::{HANG, eventually, within};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering::SeqCst};
use std::time::Duration;
use tokio::runtime::{Builder, Handle, Runtime};
use zctor::prelude::*;
use zctor::sending::Undelivered;
use zctor::spawning::StartError;

#[actor(mailbox = 4)]
enum Egg {
    #[reply(u32)]
    Boil,
    Cool,
}

#[derive(Clone, Default)]
struct Pot {
    stops: Arc<AtomicUsize>,
}

const A_MOMENT: Duration = Duration::from_millis(5);

#[handlers]
impl EggActor for Pot {
    async fn boil(&mut self) -> u32 {
        tokio::time::sleep(A_MOMENT).await;
        1
    }
    async fn cool(&mut self) {
        tokio::time::sleep(A_MOMENT).await;
    }
    async fn on_stop(&mut self) {
        tokio::time::sleep(A_MOMENT).await;
        self.stops.fetch_add(1, SeqCst);
    }
}

fn one_thread() -> Runtime {
    Builder::new_current_thread().enable_all().build().unwrap()
}

fn sharing(handle: &Handle) -> System {
    let builder = System::builder().workers(2).tokio_handle(handle.clone());
    builder.build().unwrap()
}

#[test]
fn wait_inside_shared_runtime_is_refused_at_once() {
    within(30, || {
        one_thread().block_on(async {
            let system = sharing(&Handle::current());
            let egg = Egg::spawn(&system, Pot::default());
            let refused = egg.boil().wait().unwrap_err();
            assert!(matches!(
                refused,
                AskError::WaitInRuntime { message: "Boil", .. }
            ));
            assert_eq!(
                refused.to_string(),
                "`Boil` was not answered: `.wait()` was called in async code on the only thread of \
                 the tokio runtime that the handlers run in, which would stand still; `.await` instead"
            );
            assert_eq!(egg.queued(), 0, "it was not sent");
            let told = egg.cool().wait().unwrap_err();
            assert_eq!(told.reason(), Undelivered::WaitInRuntime);
            let started = egg.started().wait();
            assert!(matches!(started, Err(StartError::WaitInHandler(_))));
            let text = "`.await` instead";
            let ended = system.shutdown().wait().unwrap_err();
            assert!(ended.to_string().ends_with(text), "{ended}");
            // Refused in a spawned task, too; awaiting it works.
            let task = tokio::spawn(async move { (egg.boil().wait().is_err(), egg.boil().await) });
            assert!(matches!(task.await.unwrap(), (true, Ok(1))));
            system.shutdown().await.unwrap();
            // No handler needs the runtime's thread any more.
            assert_eq!(zctor::wait(async { 1 }), Ok(1));
        });
    });
}

#[test]
fn wait_inside_own_runtime_of_one_thread_is_refused() {
    within(30, || {
        let system = System::new().unwrap();
        let egg = Egg::spawn(&system, Pot::default());
        let own = system.spawn_blocking(Handle::current).wait().unwrap();
        let asked = egg.clone();
        let task = own.spawn(async move { asked.boil().wait() });
        let refused = zctor::wait(task).unwrap().unwrap();
        assert!(matches!(refused, Err(AskError::WaitInRuntime { .. })));
        let blocking = own.spawn_blocking(move || egg.boil().wait());
        assert!(matches!(zctor::wait(blocking), Ok(Ok(Ok(1)))));
        system.shutdown().wait().unwrap();
    });
}

#[test]
fn wait_is_allowed_where_handlers_have_another_thread() {
    within(30, || {
        // A system with its own runtime, on the thread of another runtime.
        one_thread().block_on(async {
            let system = System::new().unwrap();
            let egg = Egg::spawn(&system, Pot::default());
            assert_eq!(egg.boil().wait().unwrap(), 1);
            system.shutdown().wait().unwrap();
        });
        // A thread that has entered a runtime which another thread drives.
        let runtime = Arc::new(one_thread());
        let (stop, stopped) = tokio::sync::oneshot::channel::<()>();
        let driven = Arc::clone(&runtime);
        let driver = std::thread::spawn(move || driven.block_on(stopped));
        let entered = runtime.enter();
        let system = sharing(runtime.handle());
        let egg = Egg::spawn(&system, Pot::default());
        assert_eq!(egg.boil().wait().unwrap(), 1);
        system.shutdown().wait().unwrap();
        drop((entered, stop));
        assert!(driver.join().unwrap().is_err());
    });
}

#[test]
fn drop_inside_shared_runtime_runs_all_stop_hooks_first() {
    within(30, || {
        let pot = Pot::default();
        one_thread().block_on(async {
            let builder = System::builder().workers(2).shutdown_limit(HANG);
            let system = builder.tokio_handle(Handle::current()).build().unwrap();
            let eggs: Vec<_> = (0..20).map(|_| Egg::spawn(&system, pot.clone())).collect();
            assert_eq!(eggs[0].boil().await.unwrap(), 1);
            let own = Egg::builder(pot.clone())
                .dedicated()
                .spawn(&system)
                .unwrap();
            assert_eq!(own.boil().await.unwrap(), 1);
            drop(system);
            assert_eq!(pot.stops.load(SeqCst), 21);
        });
    });
}

/// As at the end of a test function: handles are dropped first, then the system, then the runtime.
#[test]
fn end_of_a_scope_runs_all_stop_hooks() {
    within(60, || {
        for _ in 0..20 {
            let pot = Pot::default();
            one_thread().block_on(async {
                let system = sharing(&Handle::current());
                let egg = Egg::spawn(&system, pot.clone());
                let _other = Egg::spawn(&system, pot.clone());
                assert_eq!(egg.boil().await.unwrap(), 1);
            });
            assert_eq!(pot.stops.load(SeqCst), 2);
        }
    });
}

#[test]
fn handler_that_waits_for_shared_runtime_ends_after_the_drop() {
    within(30, || {
        let pot = Pot::default();
        one_thread().block_on(async {
            let system = sharing(&Handle::current());
            let egg = Egg::spawn(&system, pot.clone());
            let boiling = egg.boil().send();
            eventually("it boils", || egg.queued() == 0);
            egg.cool().await.unwrap();
            drop(system);
            // The drop has returned although the handler needs this thread.
            assert_eq!(boiling.await.unwrap(), 1);
            assert!(egg.stopped().await.is_orderly());
        });
        assert_eq!(pot.stops.load(SeqCst), 1);
    });
}

#[test]
fn leak_check_inside_shared_runtime_waits_for_the_end() {
    within(30, || {
        let pot = Pot::default();
        one_thread().block_on(async {
            let system = sharing(&Handle::current());
            let egg = Egg::spawn(&system, pot.clone());
            assert_eq!(egg.boil().await.unwrap(), 1);
            drop(egg);
            zctor::test::assert_no_leaks(system);
            assert_eq!(pot.stops.load(SeqCst), 1);
        });
    });
}

/// A task on the system's own runtime drops the last owner.
#[test]
fn drop_inside_own_runtime_runs_all_stop_hooks() {
    within(30, || {
        let pot = Pot::default();
        let system = System::new().unwrap();
        let egg = Egg::spawn(&system, pot.clone());
        let own = system.spawn_blocking(Handle::current).wait().unwrap();
        let ended = egg.stopped();
        own.spawn(async move { drop(system) });
        assert!(ended.wait().unwrap().is_orderly());
        assert_eq!(pot.stops.load(SeqCst), 1);
    });
}

#[tokio::test]
async fn size_of_an_own_runtime_is_refused_for_a_borrowed_one() {
    let builders = [
        System::builder().on_tokio().tokio(),
        System::builder().tokio().tokio_handle(Handle::current()),
    ];
    for builder in builders {
        let error = builder.build().unwrap_err().to_string();
        assert!(error.contains("remove `tokio()`"), "{error}");
    }
}
