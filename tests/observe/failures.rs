//! Failed requests: each is counted once, under its variant and kind, with the text of an error.

use std::fmt;
use std::sync::Arc;
use std::sync::atomic::AtomicU32;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use zctor::observe::FailureKind::{self, Cancelled, Crashed, Refused, TimedOut};
use zctor::observe::MessageMetrics;
use zctor::prelude::*;
use zctor::sending::OrDrop;
use zctor::sim::Sim;
use zctor::{Retry, Topic};

use crate::crew::Hand;
use crate::house::{hand, quiet};
use crate::support::with_causes;

const SECOND: Duration = Duration::from_secs(1);

/// An error that counts how often it is displayed, and panics then if it has no text.
#[derive(Debug)]
struct Loud(Option<String>, Arc<AtomicU32>);

impl fmt::Display for Loud {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.1.fetch_add(1, Relaxed);
        f.write_str(self.0.as_ref().expect("on purpose"))
    }
}

#[actor(mailbox = 2, overflow = wait)]
enum Desk {
    /// Sleeps a minute.
    Nap,
    Note(u32),
    #[reply(())]
    #[idempotent]
    Get,
    #[reply(())]
    #[limit(1, per = "1m", overflow = wait)]
    Rare,
    #[reply(())]
    #[breaker(failures = 1)]
    Panic,
    #[reply((), error = Loud)]
    Deny(Loud),
    #[reply((), deferred)]
    Forward(DeskHandle),
    Pipe(DeskHandle),
    #[batch(max = 2, within = "1s")]
    Spoil(u32),
}

#[actor(mailbox = 1, overflow = drop_newest)]
enum Gauge {
    Set(u32),
    #[reply(())]
    Read,
}

struct State;

#[handlers]
impl DeskActor for State {
    async fn nap(&mut self, ctx: &mut Context<Desk>) {
        ctx.system().sleep(60 * SECOND).await;
    }
    fn note(&mut self, _: u32) {}
    fn get(&self) {}
    fn rare(&self) {}
    fn panic(&self) {
        panic!("ouch");
    }
    fn deny(&self, error: Loud) -> Result<(), Loud> {
        Err(error)
    }
    fn forward(&self, other: DeskHandle, reply: Reply<()>) {
        other.get().timeout(SECOND).forward(reply);
    }
    fn pipe(&self, other: DeskHandle, ctx: &mut Context<Desk>) {
        ctx.pipe(other.get().timeout(SECOND), |_| Desk::Note(0));
    }
    fn spoil(&mut self, _: Batch<u32>) -> Result<(), Failure> {
        Err(Failure::msg("spoilt"))
    }
}

#[handlers]
impl GaugeActor for State {
    fn set(&mut self, _: u32) {}
    fn read(&self) {}
}

fn of(sim: &Sim, message: &str) -> MessageMetrics {
    let protocols = sim.system().metrics().unwrap().protocols;
    let mut messages = protocols.into_iter().flat_map(|protocol| protocol.messages);
    messages.find(|found| found.name == message).unwrap()
}

/// Returns the counts of a variant's failures that are not zero.
fn failures(sim: &Sim, message: &str) -> Vec<(FailureKind, u64)> {
    let failures = of(sim, message).failures;
    let counts = FailureKind::ALL.map(|kind| (kind, failures.of(kind)));
    counts.into_iter().filter(|(_, count)| *count > 0).collect()
}

fn texts(sim: &Sim, message: &str) -> Vec<String> {
    let errors = of(sim, message).last_errors;
    errors.into_iter().map(|error| error.text).collect()
}

/// Returns a desk whose handler is busy for a minute.
fn napping(sim: &Sim) -> DeskHandle {
    let desk = Desk::spawn(sim.system(), State);
    desk.nap().try_now().unwrap();
    sim.run_until_idle();
    desk
}

/// Awaits `ask` for a second, and then drops it.
fn give_up(sim: &Sim, ask: impl Future + Send + 'static) {
    let waited = sim.block_on(sim.system().timeout(SECOND, ask));
    assert!(waited.unwrap().is_err());
}

#[test]
fn ask_that_times_out_in_the_mailbox_or_before_it_is_counted_once() {
    let sim = quiet(1);
    let desk = napping(&sim);
    let error = desk.get().timeout(SECOND).wait().unwrap_err();
    assert!(desk.get().timeout(SECOND).send().wait().is_err());
    // The mailbox is full now.
    assert!(desk.get().timeout(SECOND / 2).wait().is_err());
    assert!(desk.get().timeout(Duration::ZERO).wait().is_err());
    sim.advance(60 * SECOND);

    assert_eq!(failures(&sim, "Get"), [(TimedOut, 4)]);
    let get = of(&sim, "Get");
    assert_eq!((get.handled, get.skipped, get.failures.total()), (2, 2, 4));
    let last = &get.last_errors[0];
    assert_eq!((last.kind, last.at), (Some(TimedOut), 2 * SECOND));
    assert_eq!(
        (&last.actor, &last.text),
        (&desk.label(), &error.to_string())
    );
}

#[test]
fn ask_dropped_while_it_waits_is_cancelled() {
    let sim = quiet(1);
    let desk = napping(&sim);
    give_up(&sim, desk.get());
    drop(desk.get().send());
    // This one waits for a slot.
    give_up(&sim, desk.get());
    assert_eq!(failures(&sim, "Get"), [(Cancelled, 3)]);
    let text = "`Get` was not answered: its caller stopped waiting for Desk#1";
    assert_eq!(texts(&sim, "Get"), [text]);

    let idle = Desk::spawn(sim.system(), State);
    idle.rare().wait().unwrap();
    // This one waits for a permit.
    give_up(&sim, idle.rare());
    assert_eq!(failures(&sim, "Rare"), [(Cancelled, 1)]);
}

#[test]
fn ask_dropped_unsent_or_answered_has_not_failed() {
    let sim = quiet(1);
    let desk = Desk::spawn(sim.system(), State);
    drop(desk.get().once());
    let answered = desk.get().send();
    sim.run_until_idle();
    drop(answered);
    desk.get().timeout(SECOND).wait().unwrap();
    desk.tell(Desk::Get).unwrap();
    sim.run_until_idle();
    assert_eq!(of(&sim, "Get").handled, 3);
    assert_eq!(
        (failures(&sim, "Get"), texts(&sim, "Get")),
        (vec![], vec![])
    );
}

#[test]
fn returned_messages_are_refused_unless_the_sender_discards_them() {
    let sim = quiet(1);
    let desk = napping(&sim);
    (0..2).for_each(|note| desk.note(note).try_now().unwrap());
    desk.note(2).or_drop();
    desk.recipient(Desk::Note).tell(3).or_drop();
    assert_eq!(
        (failures(&sim, "Note"), texts(&sim, "Note")),
        (vec![], vec![])
    );

    let text = desk.note(4).try_now().unwrap_err().to_string();
    assert!(sim.system().send(Desk::Note(5)).is_err());
    drop(desk.get().send());
    assert!(desk.recipient(Desk::Note).tell(6).is_err());
    assert_eq!(failures(&sim, "Note"), [(Refused, 2)]);
    assert_eq!(texts(&sim, "Note"), [text]);
    assert_eq!(failures(&sim, "Get"), [(Refused, 1)]);
    // The value of the recipient has no variant.
    let protocol = &sim.system().metrics().unwrap().protocols[0];
    assert_eq!((protocol.failures.total(), protocol.returned), (4, 5));

    desk.kill();
    sim.run_until_idle();
    assert!(sim.system().send(Desk::Note(7)).is_err());
    assert_eq!(failures(&sim, "Note"), [(Refused, 3)]);
}

#[test]
fn pool_counts_a_tell_only_if_all_workers_refuse_it() {
    let sim = quiet(1);
    let pool = Desk::pool(sim.system(), 2, |_| State);
    let first = pool.workers().next().unwrap();
    (0..2).for_each(|note| first.note(note).try_now().unwrap());
    (0..2).for_each(|note| pool.tell(Desk::Note(note)).unwrap());
    assert_eq!(failures(&sim, "Note"), []);
    assert!(pool.tell(Desk::Note(2)).is_err());
    assert_eq!(failures(&sim, "Note"), [(Refused, 1)]);
}

#[test]
fn overflow_policy_and_topic_fail_no_tell() {
    let sim = quiet(1);
    let (gauge, topic) = (Gauge::spawn(sim.system(), State), Topic::new());
    let _subscription = topic.subscribe(gauge.recipient(Gauge::Set));
    (0..3).for_each(|value| gauge.set(value).unwrap());
    let _ = topic.publish(3);
    let read = gauge.read().send();
    gauge.kill();
    let _ = topic.publish(4);
    assert!(read.wait().is_err());
    sim.run_until_idle();

    let set = of(&sim, "Set");
    assert_eq!((set.dropped, set.overflowed), (3, 2));
    assert_eq!(failures(&sim, "Read"), [(Refused, 1)]);
    let protocol = &sim.system().metrics().unwrap().protocols[0];
    assert_eq!(protocol.failures.total(), 1);
}

#[test]
fn crash_fails_its_ask_or_its_tells_once() {
    let sim = quiet(1);
    let desk = Desk::spawn(sim.system(), State);
    let crashed = desk.panic().wait().unwrap_err();
    let refused = desk.panic().wait().unwrap_err();
    assert_eq!(failures(&sim, "Panic"), [(Refused, 1), (Crashed, 1)]);
    assert_eq!(texts(&sim, "Panic"), [refused, crashed].map(with_causes));
    assert_eq!((of(&sim, "Panic").failed, of(&sim, "Panic").errors), (1, 0));

    let desk = Desk::spawn(sim.system(), State);
    (0..2).for_each(|item| desk.spoil(item).try_now().unwrap());
    Hand::spawn(sim.system(), hand()).fail().unwrap();
    sim.run_until_idle();
    assert_eq!(failures(&sim, "Spoil"), [(Crashed, 2)]);
    assert_eq!(failures(&sim, "Fail"), [(Crashed, 1)]);
    let text = "the actor Hand#3 crashed in the handler of `Fail`: cannot";
    assert_eq!(texts(&sim, "Fail"), [text]);
}

#[test]
fn each_attempt_pipe_and_forward_is_a_request() {
    let sim = quiet(1);
    let (slow, desk) = (napping(&sim), Desk::spawn(sim.system(), State));
    let attempts = Retry::times(2).backoff(SECOND, SECOND);
    assert!(slow.get().timeout(SECOND).retry(attempts).wait().is_err());
    assert_eq!(failures(&sim, "Get"), [(TimedOut, 3)]);

    desk.pipe(slow.clone()).wait().unwrap();
    assert!(desk.forward(slow).wait().is_err());
    sim.run_until_idle();
    assert_eq!(failures(&sim, "Get"), [(TimedOut, 5)]);
    assert_eq!(failures(&sim, "Forward"), [(TimedOut, 1)]);
    assert!(texts(&sim, "Forward")[0].ends_with("Desk#1 took longer than 1s"));
}

#[test]
fn declared_error_is_no_failure_and_is_displayed_once_a_second() {
    let sim = quiet(1);
    let (desk, displays) = (Desk::spawn(sim.system(), State), Arc::default());
    let deny = |text: Option<&str>| {
        let error = Loud(text.map(str::to_owned), Arc::clone(&displays));
        assert!(matches!(desk.deny(error).wait(), Err(AskError::Failed(_))));
    };
    (0..10).for_each(|_| deny(Some("no such customer")));
    assert_eq!(texts(&sim, "Deny"), ["no such customer"]);
    assert_eq!(displays.load(Relaxed), 1);

    sim.advance(SECOND);
    deny(None);
    assert_eq!(texts(&sim, "Deny"), ["no such customer"]);
    sim.advance(SECOND);
    deny(Some(&"ü".repeat(10_000)));

    let denied = of(&sim, "Deny");
    assert_eq!((denied.errors, denied.failed), (12, 12));
    assert_eq!(denied.failures.total(), 0);
    let last = &denied.last_errors[0];
    assert!(last.kind.is_none() && last.text.starts_with('ü') && last.text.len() <= 500);
    assert_eq!(Arc::strong_count(&displays), 1);
}
