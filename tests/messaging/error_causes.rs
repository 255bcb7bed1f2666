//! An error names its cause, and offers it by `source()`: also the error of a forwarded ask.

use std::collections::HashSet;
use std::error::Error;
use std::mem::discriminant;
use std::num::ParseIntError;
use std::panic::{RefUnwindSafe, UnwindSafe};
use std::time::Duration;

use zctor::prelude::*;
use zctor::spawning::{ActorLabel, StartError};
use zctor::{BreakerSettings, CircuitBreaker, ExitReason, GuardedError};

use crate::executors;
use crate::support::{Gate, with_causes, within};

#[actor(mailbox = 1, overflow = reject)]
enum Archive {
    #[reply(u32)]
    Find,
    #[reply(u32)]
    Burn,
    #[reply(u32)]
    Parse,
    #[reply(u32, deferred)]
    Keep,
    Block(Gate),
    Note(u32),
}

#[derive(Default)]
struct ArchiveState(Vec<Reply<u32>>);

#[handlers]
impl ArchiveActor for ArchiveState {
    fn find(&self) -> u32 {
        7
    }
    fn burn(&mut self) -> u32 {
        panic!("fire")
    }
    fn parse(&mut self) -> Result<u32, Failure> {
        Ok("x".parse()?)
    }
    fn keep(&mut self, reply: Reply<u32>) {
        self.0.push(reply);
    }
    fn block(&mut self, gate: Gate) {
        gate.pass();
    }
    fn note(&mut self, _value: u32) {}
}

/// Forwards a reply.
type Forward = Box<dyn FnOnce(Reply<u32>) + Send>;

#[actor]
enum Desk {
    #[reply(u32, deferred)]
    Order(Forward),
}

struct DeskState;

#[handlers]
impl DeskActor for DeskState {
    fn order(&mut self, forward: Forward, reply: Reply<u32>) {
        forward(reply);
    }
}

/// Runs `test` with `Archive#1` and `Desk#2`.
fn with_actors(test: fn(&System, ArchiveHandle, DeskHandle)) {
    within(10, move || {
        let system = executors::builder().quiet().build().unwrap();
        let archive = Archive::spawn(&system, ArchiveState::default());
        test(&system, archive, Desk::spawn(&system, DeskState));
    });
}

fn stop(archive: &ArchiveHandle) {
    archive.stop();
    archive.stopped().wait().unwrap();
}

/// Returns the error of an order that `desk` forwards as `ask`.
fn forwarded(desk: &DeskHandle, ask: zctor::Ask<Archive, u32>) -> AskError {
    let order = desk.order(Box::new(|reply| ask.forward(reply)));
    let error = order.wait().unwrap_err();
    assert_eq!(
        discriminant(&error),
        discriminant(cause(&error)),
        "{error:?}"
    );
    assert!(
        error
            .to_string()
            .starts_with(&format!("`Order` was not answered: {}", desk.label()))
    );
    assert!(error.may_have_been_handled(), "the handler of the desk ran");
    error
}

fn cause(error: &AskError) -> &AskError {
    error.source().unwrap().downcast_ref().unwrap()
}

fn source_text(error: &dyn Error) -> Option<String> {
    error.source().map(ToString::to_string)
}

/// Checks that `main` would print the error as its message, without a repeated cause.
#[track_caller]
fn assert_shown_once(error: impl Error + Send + Sync + 'static) {
    assert!(error.source().is_some(), "{error}");
    let text = error.to_string();
    let causes = std::iter::successors(error.source(), |&it| it.source());
    let root = causes.last().unwrap().to_string();
    let whole = format!("{:?}", Failure::from(error));
    assert!(
        whole.starts_with(&text) && !whole.contains("caused by"),
        "{whole}"
    );
    assert!(
        whole == text || whole.matches(&root).count() == 1,
        "{whole}"
    );
}

#[test]
fn forward_to_stopped_actor_names_that_actor() {
    with_actors(|_, archive, desk| {
        stop(&archive);
        let error = forwarded(&desk, archive.find());
        assert_eq!(
            error.to_string(),
            "`Order` was not answered: Desk#2 forwarded it, and `Find` was not answered: \
             the actor Archive#1 has stopped"
        );
        assert!(
            matches!(cause(&error), AskError::Stopped { actor, .. } if *actor == archive.label())
        );
        assert!(!cause(&error).may_have_been_handled());
        assert_shown_once(error);
    });
}

#[test]
fn forward_to_full_mailbox_names_that_mailbox() {
    with_actors(|system, _, desk| {
        let builder = Archive::builder(ArchiveState::default()).dedicated();
        let (archive, gate) = (builder.spawn(system).unwrap(), Gate::default());
        archive.block(gate.clone()).unwrap();
        gate.await_arrival();
        archive.note(1).unwrap();
        let error = forwarded(&desk, archive.find());
        gate.open();
        assert!(
            error
                .to_string()
                .ends_with("the mailbox of Archive#3 is full")
        );
        assert!(matches!(cause(&error), AskError::Full { .. }));
    });
}

#[test]
fn forward_that_times_out_or_crashes_names_the_failure() {
    with_actors(|system, archive, desk| {
        let error = forwarded(&desk, archive.keep().timeout(Duration::from_millis(1)));
        assert!(
            error
                .to_string()
                .ends_with("Archive#1 took longer than 1ms")
        );
        assert!(cause(&error).is_timeout());

        let archive = Archive::spawn(system, ArchiveState::default());
        let error = forwarded(&desk, archive.parse());
        assert!(error.to_string().contains("Archive#3 crashed"), "{error}");
        assert!(matches!(cause(&error), AskError::Crashed { .. }));
        assert_shown_once(error);
    });
}

#[test]
fn forward_to_stopped_pool_names_the_worker() {
    with_actors(|system, _, desk| {
        let pool = Archive::pool(system, 1, |_| ArchiveState::default());
        let worker = pool.next();
        pool.stop();
        pool.stopped().wait().unwrap();
        let error = forwarded(&desk, worker.find());
        assert!(
            matches!(cause(&error), AskError::Stopped { actor, .. } if actor.id() == worker.id())
        );
    });
}

#[test]
fn chain_of_forwards_names_the_last_failure() {
    with_actors(|_, archive, desk| {
        stop(&archive);
        let mut forward: Forward = Box::new(move |reply| archive.find().forward(reply));
        for _ in 0..100 {
            let desk = desk.clone();
            forward = Box::new(move |reply| desk.order(forward).forward(reply));
        }
        let error = desk.order(forward).wait().unwrap_err();
        assert_eq!(error.to_string().matches("forwarded").count(), 1);
        assert!(cause(&error).is_stopped());
    });
}

#[test]
fn exited_forwarder_keeps_the_variant_and_names_the_cause() {
    with_actors(|_, archive, desk| {
        let (keep, (sent, queued)) = (archive.keep(), std::sync::mpsc::channel());
        let order = desk.order(Box::new(move |reply| {
            keep.forward(reply);
            sent.send(()).unwrap();
        }));
        let order = order.send();
        queued.recv().unwrap();
        desk.stop();
        desk.stopped().wait().unwrap();
        archive.kill();
        let error = order.wait().unwrap_err();
        assert!(error.is_stopped() && error.may_have_been_handled());
        assert!(error.to_string().contains("the actor Archive#1"), "{error}");
    });
}

#[test]
fn label_in_an_error_is_an_ordinary_label() {
    fn has_auto_traits<T: Send + Sync + Unpin + UnwindSafe + RefUnwindSafe>() {}
    has_auto_traits::<ActorLabel>();
    assert_eq!(size_of::<ActorLabel>(), 8 + 4 * size_of::<usize>());

    with_actors(|system, archive, _| {
        stop(&archive);
        let desk = Desk::builder(DeskState)
            .name("front")
            .spawn(system)
            .unwrap();
        let AskError::Stopped { actor, .. } = forwarded(&desk, archive.find()) else {
            unreachable!()
        };
        assert_eq!(actor.to_string(), "Desk#3 \"front\"");
        assert!(HashSet::from([desk.label()]).contains(&actor));
    });
}

#[test]
fn crash_is_the_source_of_asks_and_tells() {
    with_actors(|_, archive, _| {
        let crashed = archive.burn().wait().unwrap_err();
        archive.stopped().wait().unwrap();
        let stopped = archive.find().wait().unwrap_err();
        let told = archive.note(1).unwrap_err();
        let refused = archive.recipient(Archive::Note).tell(1).unwrap_err();
        for error in [&crashed as &dyn Error, &stopped, &told, &refused] {
            assert_eq!(source_text(error).unwrap(), "panicked: fire");
        }
        assert_shown_once(crashed);
        assert_shown_once(stopped);
        assert_shown_once(told);
        assert_shown_once(refused);
    });
}

#[test]
fn stop_and_kill_are_sources() {
    with_actors(|system, archive, _| {
        stop(&archive);
        assert_shown_once(archive.find().wait().unwrap_err());
        let archive = Archive::spawn(system, ArchiveState::default());
        archive.kill();
        archive.stopped().wait().unwrap();
        let error = archive.find().wait().unwrap_err();
        let reason = error.source().unwrap().downcast_ref();
        assert!(matches!(reason, Some(ExitReason::Killed)));
        assert_shown_once(error);
    });
}

#[test]
fn error_of_a_handler_is_the_source_of_the_exit_reason() {
    with_actors(|_, archive, _| {
        archive.parse().wait().unwrap_err();
        let reason = archive.stopped().wait().unwrap();
        assert!(reason.source().unwrap().is::<ParseIntError>());
        assert_shown_once(reason);
    });
}

#[test]
fn failed_start_offers_all_causes_and_shows_each_once() {
    with_actors(|system, _, _| {
        let state = async {
            let number = anyhow::Context::context("x".parse::<u32>(), "no archive");
            number.map(|_| ArchiveState::default())
        };
        let archive = Archive::spawn_from(system, state);
        let error: StartError = archive.started().wait().unwrap_err();
        assert!(with_causes(error.clone()).ends_with("no archive: invalid digit found in string"));
        assert_eq!(source_text(&error).unwrap(), "no archive");
        assert!(
            error
                .source()
                .unwrap()
                .source()
                .unwrap()
                .is::<ParseIntError>()
        );
        assert_shown_once(error);
    });
}

#[test]
fn nested_error_is_the_source() {
    with_actors(|system, _, _| {
        let breaker = CircuitBreaker::new(BreakerSettings::new(), system).unwrap();
        breaker.force_open();
        let error: GuardedError<()> = breaker.call(|| Ok(())).unwrap_err();
        assert!(
            error
                .source()
                .unwrap()
                .is::<zctor::flow_control::CircuitOpen>()
        );
        assert_shown_once(error);
    });
}
