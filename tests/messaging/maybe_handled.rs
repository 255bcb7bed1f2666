//! `may_have_been_handled` is false only if no handler got the message, and none ever will. The
//! variants that only other nodes cause are tested in `zctor-cluster` and `zctor-raft`.

use std::sync::mpsc::{Sender, channel};
use std::time::Duration;

use zctor::prelude::*;
use zctor::{BreakerSettings, CircuitBreaker, Retry};

use crate::executors;
use crate::support::{Gate, within};

const MOMENT: Duration = Duration::from_millis(5);

#[actor(mailbox = 1, overflow = wait)]
enum Worker {
    #[reply(u32)]
    Get,
    #[reply(u32, error = String)]
    Refuse,
    #[reply(u32)]
    Panic,
    #[reply(u32, deferred)]
    Forget,
    #[reply(u32)]
    Hang(Gate),
    #[limit(1, per = "1h")]
    #[reply(u32)]
    Rare,
    #[idempotent]
    #[breaker(failures = 1, recovery = "1h")]
    #[reply(u32, deferred)]
    Flaky,
    /// Makes asks that cannot end in a handler, and sends their errors.
    Misuse(WorkerHandle, Sender<AskError>),
    Block(Gate),
    Note(u32),
}

struct WorkerState;

#[handlers]
impl WorkerActor for WorkerState {
    fn get(&self) -> u32 {
        7
    }
    fn refuse(&self) -> Result<u32, String> {
        Err("no".to_owned())
    }
    fn panic(&mut self) -> u32 {
        panic!("as asked")
    }
    fn forget(&mut self, _reply: Reply<u32>) {}
    async fn hang(&mut self, gate: Gate) -> u32 {
        gate.arrive();
        std::future::pending().await
    }
    fn rare(&self) -> u32 {
        7
    }
    fn flaky(&mut self, _reply: Reply<u32>) {}
    async fn misuse(
        &mut self,
        other: WorkerHandle,
        errors: Sender<AskError>,
        ctx: &mut Context<Worker>,
    ) {
        let results = [
            other.get().wait(),
            other.get().send().wait(),
            // The first ask is queued and fills the mailbox, so the second waits for a slot.
            ctx.handle().get().await,
            ctx.handle().get().await,
        ];
        for result in results {
            errors.send(result.unwrap_err()).unwrap();
        }
    }
    fn block(&mut self, gate: Gate) {
        gate.pass();
    }
    fn note(&mut self, _value: u32) {}
}

fn with_worker(test: fn(&System, WorkerHandle)) {
    within(10, move || {
        let system = executors::builder().quiet().build().unwrap();
        test(&system, Worker::spawn(&system, WorkerState));
    });
}

/// Returns a worker with an empty mailbox, whose handler waits for the gate.
fn blocked(system: &System) -> (WorkerHandle, Gate) {
    let builder = Worker::builder(WorkerState).dedicated();
    let (worker, gate) = (builder.spawn(system).unwrap(), Gate::default());
    worker.block(gate.clone()).wait().unwrap();
    gate.await_arrival();
    (worker, gate)
}

macro_rules! assert_error {
    ($result:expr, $variant:ident, $maybe:expr) => {
        let error = $result.unwrap_err();
        assert!(matches!(error, AskError::$variant { .. }), "{error:?}");
        assert_eq!(error.may_have_been_handled(), $maybe, "{error:?}");
    };
}

#[test]
fn ask_that_reached_its_handler_may_have_been_handled() {
    with_worker(|_, worker| {
        assert_error!(worker.refuse().wait(), Failed, true);
        assert_error!(worker.forget().wait(), NoReply, true);
        assert_error!(worker.panic().wait(), Crashed, true);
    });
}

#[test]
fn ask_refused_by_limit_or_breaker_was_not_handled() {
    with_worker(|_, worker| {
        worker.rare().wait().unwrap();
        assert_error!(worker.rare().wait(), Limited, false);
        assert_error!(worker.flaky().wait(), NoReply, true);
        assert_error!(worker.flaky().wait(), CircuitOpen, false);
    });
}

#[test]
fn kill_leaves_only_the_running_ask_in_doubt() {
    with_worker(|_, worker| {
        let gate = Gate::default();
        let running = worker.hang(gate.clone()).send();
        gate.await_arrival();
        let queued = worker.get().send();
        worker.kill();
        worker.stopped().wait().unwrap();
        assert_error!(running.wait(), Stopped, true);
        assert_error!(queued.wait(), Stopped, false);
        assert_error!(worker.get().wait(), Stopped, false);
        assert_error!(worker.get().send().wait(), Stopped, false);
    });
}

#[test]
fn timeout_is_in_doubt_only_if_the_ask_was_queued() {
    with_worker(|system, _| {
        let (worker, gate) = blocked(system);
        assert_error!(worker.get().timeout(Duration::ZERO).wait(), Timeout, false);
        assert_error!(worker.get().timeout(MOMENT).wait(), Timeout, true);
        // That ask still fills the mailbox.
        assert_error!(worker.get().timeout(MOMENT).wait(), Timeout, false);
        assert_error!(worker.get().send().wait(), Full, false);
        gate.open();
    });
}

#[test]
fn refused_wait_and_deadlock_are_in_doubt_only_if_the_ask_was_queued() {
    with_worker(|system, worker| {
        let (errors, received) = channel();
        worker
            .misuse(Worker::spawn(system, WorkerState), errors)
            .wait()
            .unwrap();
        let next = || Err::<(), _>(received.recv().unwrap());
        assert_error!(next(), WaitInHandler, false);
        assert_error!(next(), WaitInHandler, true);
        assert_error!(next(), Deadlock, true);
        assert_error!(next(), Deadlock, false);
    });
}

#[test]
fn retried_ask_answers_for_all_tries() {
    with_worker(|_, worker| {
        let retried = || {
            worker
                .flaky()
                .retry(Retry::times(2))
                .when(|error| !error.is_circuit_open())
        };
        // The first try is handled, and opens the breaker.
        assert_error!(retried().wait(), CircuitOpen, true);
        assert_error!(retried().wait(), CircuitOpen, false);
    });
}

#[test]
fn returned_message_was_not_handled() {
    with_worker(|system, worker| {
        worker.stop();
        worker.stopped().wait().unwrap();
        assert!(!worker.note(1).wait().unwrap_err().may_have_been_handled());
        let recipient = worker.recipient(Worker::Note);
        assert!(!recipient.tell(1).unwrap_err().may_have_been_handled());
        let error = system.send(Worker::Note(1)).unwrap_err();
        assert!(!error.may_have_been_handled());
    });
}

#[test]
fn guarded_call_was_made_unless_the_breaker_is_open() {
    with_worker(|system, _| {
        let breaker = CircuitBreaker::new(BreakerSettings::new().failures(1), system).unwrap();
        let call = || breaker.call(|| "x".parse::<u8>()).unwrap_err();
        assert!(call().may_have_been_handled());
        assert!(!call().may_have_been_handled());
    });
}
