//! A message that finds its actor idle, and has no other behind it: the actor goes idle after the
//! handler only if nothing else is to be done. A simulation yields after each message, and so never
//! takes this path.

use crate::executors;
use crate::support::{eventually, within};
use std::sync::mpsc::{Sender, channel};
use zctor::ExitReason;
use zctor::prelude::*;

type Step = fn(&mut Context<Target>);

#[actor]
enum Target {
    #[reply(())]
    Ping,
    Run(Step),
    Note,
}

struct Notes(Sender<()>);

#[handlers]
impl TargetActor for Notes {
    fn ping(&mut self) {}
    fn run(&mut self, value: Step, ctx: &mut Context<Target>) {
        value(ctx);
    }
    fn note(&mut self) {
        self.0.send(()).unwrap();
    }
}

#[actor]
enum Caller {
    TellIdle(TargetHandle, Step),
}

struct Stateless;

#[handlers]
impl CallerActor for Stateless {
    /// On a single worker the target is idle after the ask, and runs after the drop of `target`.
    async fn tell_idle(&mut self, target: TargetHandle, step: Step) {
        target.ping().await.unwrap();
        target.run(step).unwrap();
    }
}

fn one_worker() -> System {
    executors::builder_with(1).quiet().build().unwrap()
}

fn run_single(system: &System, target: TargetHandle, step: Step) {
    let caller = Caller::spawn(system, Stateless);
    caller.tell_idle(target, step).unwrap();
}

/// Returns the reason for which the target ends after `step`.
fn end_after(step: Step, keeps_handle: bool) -> ExitReason {
    let system = one_worker();
    let target = Target::spawn(&system, Notes(channel().0));
    let (stopped, _kept) = (target.stopped(), keeps_handle.then(|| target.clone()));
    run_single(&system, target, step);
    stopped.wait().unwrap()
}

#[test]
fn last_handle_dropped_with_the_message_stops_the_actor() {
    within(30, || assert!(end_after(|_| {}, false).is_orderly()));
}

#[test]
fn stop_in_the_handler_stops_the_actor() {
    within(30, || {
        assert!(end_after(|ctx| ctx.stop(), true).is_orderly())
    });
}

#[test]
fn failure_in_the_handler_crashes_the_actor() {
    within(30, || {
        let reason = end_after(|ctx| ctx.fail("on purpose"), true);
        assert!(matches!(reason, ExitReason::Crashed(_)), "{reason:?}");
    });
}

#[test]
fn message_from_the_handler_to_its_actor_is_handled_and_counted_out() {
    let by_context: Step = |ctx| ctx.send(Target::Note).unwrap();
    let by_handle: Step = |ctx| ctx.handle().note().unwrap();
    within(30, move || {
        for step in [by_context, by_handle] {
            let (system, (notes, noted)) = (one_worker(), channel());
            let target = Target::spawn(&system, Notes(notes));
            run_single(&system, target.clone(), step);
            noted.recv().unwrap();
            eventually("the mailbox is empty", || target.queued() == 0);
        }
    });
}
