//! `AnyHandle` does what the typed handle does.

use std::future::pending;

use static_assertions::assert_impl_all;
use zctor::prelude::*;
use zctor::sim::Sim;
use zctor::stopping::{AnyHandle, ExitReason, Stopped};

assert_impl_all!(AnyHandle: Clone, Send, Sync, Unpin, std::fmt::Debug);
assert_impl_all!(Stopped<AnyHandle>: Send, Sync, Unpin);

#[actor]
enum Worker {
    #[reply(())]
    Ping,
    Hang,
    #[reply(ExitReason, deferred)]
    Watch(AnyHandle),
    Exited(ExitReason, Reply<ExitReason>),
}

struct WorkerState;

#[handlers]
impl WorkerActor for WorkerState {
    fn ping(&self) {}
    async fn hang(&mut self) {
        pending().await
    }
    fn watch(&mut self, other: AnyHandle, reply: Reply<ExitReason>, ctx: &mut Context<Worker>) {
        ctx.pipe(other.stopped(), |reason| Worker::Exited(reason, reply));
    }
    fn exited(&mut self, reason: ExitReason, reply: Reply<ExitReason>) {
        reply.send(reason);
    }
}

#[supervisor]
enum App {
    #[child]
    Worker(Worker),
}

impl AppChildren for WorkerState {
    fn worker(&mut self, _: &AppHandle) -> Child<Worker> {
        Worker::child(WorkerState)
    }
}

#[test]
fn stop_handles_queued_messages_of_any_kind_of_actor() {
    let sim = Sim::new(0);
    let system = sim.system();
    let named = Worker::builder(WorkerState)
        .name("first")
        .spawn(system)
        .unwrap();
    let app = App::start(system, WorkerState).wait().unwrap();
    let pool = Worker::pool(system, 2, |_| WorkerState);
    let all = [
        AnyHandle::from(&named),
        AnyHandle::from(&app),
        AnyHandle::from(pool.actor()),
    ];
    assert_eq!(
        (all[0].id(), all[0].name(), all[1].name()),
        (named.id(), Some("first"), None)
    );
    assert_eq!(
        format!("{:?}", all[0]),
        format!("AnyHandle({})", named.label())
    );
    let asks = [named, app.worker(), pool.next()].map(|worker| worker.ping().send());
    for (any, ask) in all.iter().zip(asks) {
        assert!(any.is_alive());
        any.stop();
        assert!(any.stopped().wait().unwrap().is_orderly());
        assert!(!any.is_alive() && ask.wait().is_ok());
    }
    assert_eq!(system.actor_count(), 0);
}

#[test]
fn each_clone_keeps_the_actor_alive_and_the_future_does_not() {
    let sim = Sim::new(0);
    let first = AnyHandle::from(&Worker::spawn(sim.system(), WorkerState));
    let (second, stopped) = (first.clone(), first.stopped());
    drop(first);
    sim.run_until_idle();
    assert!(second.is_alive());
    drop(second);
    assert!(stopped.wait().unwrap().is_orderly());
}

#[test]
fn pipe_tells_of_a_kill() {
    let sim = Sim::builder(0).quiet().build();
    let [hung, watcher] = [(); 2].map(|()| Worker::spawn(sim.system(), WorkerState));
    hung.hang().unwrap();
    let exit = watcher.watch(AnyHandle::from(&hung)).send();
    sim.run_until_idle();
    AnyHandle::from(&hung).kill();
    assert!(matches!(exit.wait().unwrap(), ExitReason::Killed));
}

#[test]
fn restart_is_no_exit() {
    let sim = Sim::builder(0).quiet().build();
    let app = App::start(sim.system(), WorkerState).wait().unwrap();
    let any = AnyHandle::from(&app.worker());
    any.kill();
    sim.run_until_idle();
    assert!(any.is_alive() && app.which_children()[0].restarts() == 1);
}
