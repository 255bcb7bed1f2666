//! The rows for ractor.

use ractor::{Actor, ActorProcessingErr, ActorRef, RpcReplyPort, SupervisionEvent};
use tokio::time::{Instant, sleep, timeout};

use crate::compare::{Expected, assert_agrees, assert_restorable};
use crate::scenario::*;
use crate::{ports, programs};

type Handled<T = ()> = Result<T, ActorProcessingErr>;

enum Message {
    Step(Step),
    Get(RpcReplyPort<()>),
    Order(RpcReplyPort<()>),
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
            Message::Order(reply) => {
                log.clone().work(ORDER).await;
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
struct Respawner {
    can_start: bool,
}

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
            let start = self.can_start.then(|| log.of_child()).ok_or(HostNotFound);
            match Actor::spawn_linked(None, Counter, start, myself.get_cell()).await {
                Ok((child, _)) => child.cast(Message::Step(Step::Note("new"))).unwrap(),
                Err(_) => log.note("no start"),
            }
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
    let (parent, _) = Actor::spawn(None, Respawner { can_start: true }, log.clone())
        .await
        .unwrap();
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

// The remaining tests belong to no single row.

#[tokio::test(start_paused = true)]
async fn abandoned_ask_is_handled() {
    let (counter, log) = start().await;
    counter.cast(Message::Step(Step::Work(MINUTE))).unwrap();
    timeout(SECOND, counter.call(Message::Get, None))
        .await
        .unwrap_err();
    let original = log.settled().await;
    assert_agrees(original, ports::abandoned_ask, "worked, asked").await;
}

#[tokio::test(start_paused = true)]
async fn printed_error_is_its_display() {
    let (counter, _) = start().await;
    let original = ractor::call!(counter, Message::Resolve)
        .unwrap()
        .unwrap_err()
        .to_string();
    assert_agrees(original, ports::printed_error, "no such host").await;
}

/// Returns the counts of a first load, and of a second one that a stop or the crash of a child ends.
async fn program(child_crashes: bool) -> [Counts; 2] {
    let (shop, log) = start().await;
    shop.send_interval(PERIOD, || Message::Step(Step::Note("tick")));
    let listener = spawn_child(&shop, &log).await;
    listener
        .cast(Message::Step(Step::Work(100 * MINUTE)))
        .unwrap();
    let clerk = spawn_child(&shop, &log).await;
    for can_start in [true, false] {
        let parent = Respawner { can_start };
        let (parent, _) = Actor::spawn_linked(None, parent, log.clone(), shop.get_cell())
            .await
            .unwrap();
        let child = spawn_child(&parent, &log).await;
        child.cast(Message::Step(Step::Panic)).unwrap();
        child.cast(Message::Step(Step::Note("queued"))).unwrap();
    }
    let order = |_| {
        let shop = shop.clone();
        async move { ractor::call!(shop, Message::Order).is_ok() }
    };
    hundred_callers(&log, order);
    sleep(10 * MINUTE + SECOND).await;
    let first = log.take_counts();

    hundred_callers(&log, order);
    sleep(MIDWAY).await;
    shop.cast(Message::Step(Step::Note("told"))).unwrap();
    if child_crashes {
        clerk.cast(Message::Step(Step::Panic)).unwrap();
    } else {
        shop.stop(None);
    }
    let start = Instant::now();
    shop.wait(None).await.unwrap();
    log.note(format!("took {} s", start.elapsed().as_secs()));
    sleep(MINUTE).await;
    [first, log.take_counts()]
}

#[tokio::test(start_paused = true)]
async fn all_lines_work_together() {
    for child_crashes in [false, true] {
        let original = program(child_crashes).await;
        assert_eq!((original[0]["worked"], original[1]["worked"]), (100, 24));
        assert_eq!(programs::from_ractor(child_crashes).await, original);
    }
}
