//! The rows for ractor.

use ractor::{Actor, ActorProcessingErr, ActorRef, RpcReplyPort, SupervisionEvent};
use tokio::time::{Instant, sleep, timeout};

use crate::compare::{Expected, assert_restorable};
use crate::ports;
use crate::scenario::*;

type Handled<T = ()> = Result<T, ActorProcessingErr>;

enum Message {
    Step(Step),
    Get(RpcReplyPort<()>),
    Resolve(RpcReplyPort<Result<(), HostNotFound>>),
}

struct Counter;

impl Actor for Counter {
    type Msg = Message;
    type State = Log;
    type Arguments = Result<Log, HostNotFound>;

    async fn pre_start(&self, _: ActorRef<Message>, log: Self::Arguments) -> Handled<Log> {
        Ok(log?)
    }

    async fn handle(&self, _: ActorRef<Message>, message: Message, log: &mut Log) -> Handled {
        match message {
            Message::Step(step) => step.run(log).await,
            Message::Get(reply) => {
                log.note("asked");
                let _ = reply.send(());
            }
            Message::Resolve(reply) => _ = reply.send(Err(HostNotFound)),
        }
        Ok(())
    }

    async fn post_stop(&self, _: ActorRef<Message>, log: &mut Log) -> Handled {
        log.note("stopped");
        Ok(())
    }
}

/// A parent that replaces a crashed child.
struct Respawner;

impl Actor for Respawner {
    type Msg = Message;
    type State = Log;
    type Arguments = Log;

    async fn pre_start(&self, _: ActorRef<Message>, log: Log) -> Handled<Log> {
        Ok(log)
    }

    async fn handle_supervisor_evt(
        &self,
        myself: ActorRef<Message>,
        event: SupervisionEvent,
        log: &mut Log,
    ) -> Handled {
        if let SupervisionEvent::ActorFailed(..) = event {
            spawn_child(&myself, log)
                .await
                .cast(Message::Step(Step::Note("new")))
                .unwrap();
        }
        Ok(())
    }
}

async fn start() -> (ActorRef<Message>, Log) {
    let log = Log::default();
    (
        Actor::spawn(None, Counter, Ok(log.clone()))
            .await
            .unwrap()
            .0,
        log,
    )
}

async fn spawn_child(parent: &ActorRef<Message>, log: &Log) -> ActorRef<Message> {
    Actor::spawn_linked(None, Counter, Ok(log.of_child()), parent.get_cell())
        .await
        .unwrap()
        .0
}

/// Row: a parent stops while its child awaits, for example in `accept` or `read`
#[tokio::test(start_paused = true)]
async fn stop_kills_waiting_child() {
    let (parent, log) = start().await;
    let mut children = Vec::new();
    for _ in 0..2 {
        let child = spawn_child(&parent, &log).await;
        child.cast(Message::Step(Step::Work(100 * MINUTE))).unwrap();
        children.push(child);
    }
    sleep(SECOND).await;
    let start = Instant::now();
    parent.stop_and_wait(None, None).await.unwrap();
    for child in children {
        child.wait(None).await.unwrap();
    }
    let original = format!("took {} s", start.elapsed().as_secs());
    let expected = Expected {
        original: "took 0 s",
        ported: "took 10 s",
    };
    assert_restorable(original, ports::stop_with_waiting_child, expected).await;
}

/// Row: the program shuts down while such a child awaits
#[tokio::test(start_paused = true)]
async fn stop_of_root_succeeds() {
    let (parent, log) = start().await;
    let child = spawn_child(&parent, &log).await;
    child.cast(Message::Step(Step::Work(100 * MINUTE))).unwrap();
    sleep(SECOND).await;
    let start = Instant::now();
    let is_ok = parent.stop_and_wait(None, None).await.is_ok();
    child.wait(None).await.unwrap();
    let original = format!("ok: {is_ok}, took {:.1} s", start.elapsed().as_secs_f64());
    let expected = Expected {
        original: "ok: true, took 0.0 s",
        ported: "ok: false, took 7.5 s",
    };
    assert_restorable(original, ports::shutdown_with_waiting_child, expected).await;
}

/// Row: a child crashes
#[tokio::test(start_paused = true)]
async fn crashed_child_stops_parent() {
    let (parent, log) = start().await;
    let child = spawn_child(&parent, &log).await;
    child.cast(Message::Step(Step::Panic)).unwrap();
    let original = log.settled().await;
    let expected = Expected {
        original: "stopped",
        ported: "",
    };
    assert_restorable(original, ports::crashed_child, expected).await;
}

/// Row: a crashed child is started again
#[tokio::test(start_paused = true)]
async fn respawned_child_has_empty_queue() {
    let log = Log::default();
    let (parent, _) = Actor::spawn(None, Respawner, log.clone()).await.unwrap();
    let child = spawn_child(&parent, &log).await;
    child.cast(Message::Step(Step::Panic)).unwrap();
    child.cast(Message::Step(Step::Note("queued"))).unwrap();
    let original = log.settled().await;
    let expected = Expected {
        original: "child new",
        ported: "child queued, child new",
    };
    assert_restorable(original, ports::queue_at_restart, expected).await;
}

/// Row: `stop` is called
#[tokio::test(start_paused = true)]
async fn stop_drops_queue() {
    let (counter, log) = start().await;
    counter.cast(Message::Step(Step::Work(MINUTE))).unwrap();
    counter.cast(Message::Step(Step::Note("queued"))).unwrap();
    sleep(SECOND).await;
    counter.stop(None);
    let original = log.settled().await;
    let expected = Expected {
        original: "worked, stopped",
        ported: "worked, queued, stopped",
    };
    assert_restorable(original, ports::stop_from_outside, expected).await;
}

/// Row: the last handle is dropped
#[tokio::test(start_paused = true)]
async fn actor_outlives_its_handles() {
    let (counter, log) = start().await;
    drop(counter);
    let original = log.settled().await;
    let expected = Expected {
        original: "",
        ported: "stopped",
    };
    assert_restorable(original, ports::dropped_handle, expected).await;
}

/// Row: making the state fails
#[tokio::test(start_paused = true)]
async fn failed_pre_start_fails_spawn() {
    let original = format!(
        "is an error: {}",
        Actor::spawn(None, Counter, Err(HostNotFound))
            .await
            .is_err()
    );
    let expected = Expected {
        original: "is an error: true",
        ported: "is an error: false",
    };
    assert_restorable(original, ports::failed_start, expected).await;
}

/// Row: a caller leaves while its ask is queued
#[tokio::test(start_paused = true)]
async fn abandoned_ask_is_handled() {
    let (counter, log) = start().await;
    counter.cast(Message::Step(Step::Work(MINUTE))).unwrap();
    timeout(SECOND, counter.call(Message::Get, None))
        .await
        .unwrap_err();
    let original = log.settled().await;
    let expected = Expected {
        original: "worked, asked",
        ported: "worked",
    };
    assert_restorable(original, ports::abandoned_ask, expected).await;
}

/// Row: the caller prints the error of a handler
#[tokio::test(start_paused = true)]
async fn printed_error_is_its_display() {
    let (counter, _) = start().await;
    let original = ractor::call!(counter, Message::Resolve)
        .unwrap()
        .unwrap_err()
        .to_string();
    let expected = Expected {
        original: "no such host",
        ported: "the handler answered with an error: HostNotFound",
    };
    assert_restorable(original, ports::printed_error, expected).await;
}

/// Row: a slow handler misses ticks
#[tokio::test(start_paused = true)]
async fn missed_ticks_follow() {
    let (counter, log) = start().await;
    counter.send_interval(PERIOD, || Message::Step(Step::Note("tick")));
    counter
        .cast(Message::Step(Step::Work(THREE_TICKS)))
        .unwrap();
    let original = log.after(THREE_TICKS + SECOND).await;
    let expected = Expected {
        original: "worked, tick, tick, tick",
        ported: "worked, tick",
    };
    assert_restorable(original, ports::missed_ticks, expected).await;
}
