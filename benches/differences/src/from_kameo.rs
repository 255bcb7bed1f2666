//! The rows for kameo.

use std::ops::ControlFlow;

use kameo::error::Infallible;
use kameo::message::StreamMessage;
use kameo::prelude::*;
use kameo_actors::pubsub::{PubSub, Publish, Subscribe};
use tokio::time::{sleep, timeout};

use crate::compare::{Expected, assert_agrees, assert_differs, assert_restorable};
use crate::programs::Ending;
use crate::scenario::*;
use crate::{ports, programs};

#[derive(Clone)]
struct Counter {
    log: Log,
    total: u32,
    survives_panics: bool,
}

impl Counter {
    fn new(log: &Log) -> Self {
        Counter {
            log: log.clone(),
            total: 0,
            survives_panics: false,
        }
    }
}

impl Actor for Counter {
    type Args = Self;
    type Error = Infallible;

    async fn on_start(state: Self, _: ActorRef<Self>) -> Result<Self, Infallible> {
        Ok(state)
    }

    async fn on_panic(
        &mut self,
        _: WeakActorRef<Self>,
        error: PanicError,
    ) -> Result<ControlFlow<ActorStopReason>, Infallible> {
        Ok(if self.survives_panics {
            ControlFlow::Continue(())
        } else {
            ControlFlow::Break(ActorStopReason::Panicked(error))
        })
    }

    async fn on_stop(
        &mut self,
        _: WeakActorRef<Self>,
        _: ActorStopReason,
    ) -> Result<(), Infallible> {
        self.log.note("stopped");
        Ok(())
    }
}

impl Message<Step> for Counter {
    type Reply = ();

    async fn handle(&mut self, step: Step, _: &mut Context<Self, ()>) {
        step.run(&self.log).await;
    }
}

enum Action {
    Add,
    NoteTotal,
    SlowPipe,
    Stop,
}

impl Message<Action> for Counter {
    type Reply = ();

    async fn handle(&mut self, action: Action, ctx: &mut Context<Self, ()>) {
        match action {
            Action::Add => self.total += 1,
            Action::NoteTotal => self.log.note(format!("total {}", self.total)),
            Action::SlowPipe => ctx.pipe(async {
                sleep(2 * MINUTE).await;
                Step::Note("piped")
            }),
            Action::Stop => ctx.stop(),
        }
    }
}

#[derive(Clone)]
struct News;

impl Message<News> for Counter {
    type Reply = ();

    async fn handle(&mut self, _: News, _: &mut Context<Self, ()>) {
        self.log.note("news");
    }
}

struct Resolve;

impl Message<Resolve> for Counter {
    type Reply = Result<(), HostNotFound>;

    async fn handle(&mut self, _: Resolve, _: &mut Context<Self, Self::Reply>) -> Self::Reply {
        Err(HostNotFound)
    }
}

struct Background;

impl Message<Background> for Counter {
    type Reply = DelegatedReply<()>;

    async fn handle(&mut self, _: Background, ctx: &mut Context<Self, Self::Reply>) -> Self::Reply {
        ctx.spawn(self.log.clone().work(2 * MINUTE))
    }
}

struct Bug;

impl Message<Bug> for Counter {
    type Reply = DelegatedReply<()>;

    async fn handle(&mut self, _: Bug, ctx: &mut Context<Self, Self::Reply>) -> Self::Reply {
        ctx.spawn(buggy_future())
    }
}

struct Order(u32);

impl Message<Order> for Counter {
    type Reply = Result<(), HostNotFound>;

    async fn handle(&mut self, order: Order, _: &mut Context<Self, Self::Reply>) -> Self::Reply {
        self.log.clone().work(ORDER).await;
        result_of_order(order.0)
    }
}

impl Message<StreamMessage<&'static str, (), ()>> for Counter {
    type Reply = ();

    async fn handle(
        &mut self,
        message: StreamMessage<&'static str, (), ()>,
        _: &mut Context<Self, ()>,
    ) {
        match message {
            StreamMessage::Started(()) => {}
            StreamMessage::Next(item) => self.log.note(item),
            StreamMessage::Finished(()) => self.log.note("end"),
        }
    }
}

/// Waits for the start, because kameo keeps earlier messages in a buffer with different rules.
async fn spawn(state: Counter) -> ActorRef<Counter> {
    let counter = Counter::spawn(state);
    counter.wait_for_startup().await;
    counter
}

async fn start() -> (ActorRef<Counter>, Log) {
    let log = Log::default();
    (spawn(Counter::new(&log)).await, log)
}

/// Row: 64 messages are queued
#[tokio::test(start_paused = true)]
async fn full_mailbox_delays_sender() {
    let (counter, _) = start().await;
    let mut accepted = 0;
    while accepted < 100 && is_ready(counter.tell(Step::Note("added"))).await {
        accepted += 1;
    }
    let original = format!("accepted {accepted}");
    let expected = Expected {
        original: "accepted 64",
        ported: "accepted 100",
    };
    assert_restorable(original, ports::fast_sender, expected).await;
}

/// Row: an ask returns `Err`
#[tokio::test(start_paused = true)]
async fn failed_ask_keeps_actor_running() {
    let (counter, log) = start().await;
    counter.ask(Resolve).await.unwrap_err();
    counter.tell(Step::Note("next")).await.unwrap();
    let original = log.settled().await;
    let expected = Expected {
        original: "next",
        ported: "",
    };
    assert_restorable(original, ports::failing_ask, expected).await;
}

/// Row: a handler panics
#[tokio::test(start_paused = true)]
async fn panic_runs_on_stop() {
    let (counter, log) = start().await;
    counter.tell(Step::Panic).await.unwrap();
    let original = log.settled().await;
    let expected = Expected {
        original: "stopped",
        ported: "",
    };
    assert_restorable(original, ports::on_stop_after_panic, expected).await;
}

/// Row: the actor is killed
#[tokio::test(start_paused = true)]
async fn kill_runs_on_stop() {
    let (counter, log) = start().await;
    counter.kill();
    let original = log.settled().await;
    let expected = Expected {
        original: "stopped",
        ported: "",
    };
    assert_restorable(original, ports::on_stop_after_kill, expected).await;
}

/// Row: `on_panic` continues
#[tokio::test(start_paused = true)]
async fn continued_panic_keeps_state() {
    let log = Log::default();
    let counter = spawn(Counter {
        survives_panics: true,
        ..Counter::new(&log)
    })
    .await;
    counter.tell(Action::Add).await.unwrap();
    counter.tell(Step::Panic).await.unwrap();
    counter.tell(Action::NoteTotal).await.unwrap();
    let original = log.settled().await;
    let expected = Expected {
        original: "total 1",
        ported: "total 0",
    };
    assert_differs(original, ports::state_after_panic, expected).await;
}

/// Row: a handler calls `ctx.stop()`
#[tokio::test(start_paused = true)]
async fn own_stop_drops_queue() {
    let (counter, log) = start().await;
    counter.tell(Action::Stop).await.unwrap();
    counter.tell(Step::Note("queued")).await.unwrap();
    let original = log.settled().await;
    let expected = Expected {
        original: "stopped",
        ported: "queued, stopped",
    };
    assert_restorable(original, ports::stop_from_inside, expected).await;
}

/// Row: the actor stops while a future of `ctx.spawn` runs
#[tokio::test(start_paused = true)]
async fn spawned_future_outlives_actor() {
    let (counter, log) = start().await;
    counter.tell(Background).await.unwrap();
    counter.stop_gracefully().await.unwrap();
    let original = log.settled().await;
    let expected = Expected {
        original: "stopped, worked",
        ported: "stopped",
    };
    assert_restorable(original, ports::stop_with_background_work, expected).await;
}

/// Row: a future of `ctx.spawn` panics
#[tokio::test(start_paused = true)]
async fn spawned_future_panics_alone() {
    let (counter, log) = start().await;
    counter.tell(Bug).await.unwrap();
    sleep(SECOND).await;
    counter.tell(Step::Note("next")).await.unwrap();
    let original = log.settled().await;
    let expected = Expected {
        original: "next",
        ported: "",
    };
    assert_restorable(original, ports::panic_in_background, expected).await;
}

/// Row: the last handle is dropped during a slow `ctx.pipe`
#[tokio::test(start_paused = true)]
async fn slow_pipe_keeps_actor_alive() {
    let (counter, log) = start().await;
    counter.tell(Action::SlowPipe).await.unwrap();
    drop(counter);
    let original = log.settled().await;
    let expected = Expected {
        original: "piped, stopped",
        ported: "stopped",
    };
    assert_restorable(original, ports::dropped_handle_with_slow_pipe, expected).await;
}

/// Row: the last handle is dropped before a `send_after` is due
#[tokio::test(start_paused = true)]
async fn timer_keeps_actor_alive() {
    let (counter, log) = start().await;
    counter.tell(Step::Note("timer")).send_after(MINUTE);
    drop(counter);
    let original = log.settled().await;
    let expected = Expected {
        original: "timer, stopped",
        ported: "stopped",
    };
    assert_restorable(original, ports::dropped_handle_with_timer, expected).await;
}

/// Row: the last handle is dropped while a stream is attached
#[tokio::test(start_paused = true)]
async fn stream_keeps_actor_alive() {
    let (counter, log) = start().await;
    counter.attach_stream(late_item(), (), ());
    drop(counter);
    let original = log.settled().await;
    let expected = Expected {
        original: "item, end, stopped",
        ported: "stopped",
    };
    assert_restorable(original, ports::dropped_handle_with_stream, expected).await;
}

/// Row: the last handle of a subscriber is dropped
#[tokio::test(start_paused = true)]
async fn subscription_keeps_actor_alive() {
    let (counter, log) = start().await;
    let topic = PubSub::spawn(PubSub::<News>::default());
    topic.ask(Subscribe(counter)).await.unwrap();
    sleep(SECOND).await;
    topic.ask(Publish(News)).await.unwrap();
    let original = log.settled().await;
    let expected = Expected {
        original: "news",
        ported: "stopped",
    };
    assert_restorable(original, ports::dropped_handle_of_subscriber, expected).await;
}

/// Row: `main` returns while messages are queued
#[test]
fn end_of_main_drops_queue() {
    // As with `#[tokio::main]`, the runtime is dropped when its future has returned.
    let log = paused_runtime().block_on(async {
        let (counter, log) = start().await;
        counter.tell(Step::Work(2 * SECOND)).await.unwrap();
        counter.tell(Step::Note("queued")).await.unwrap();
        sleep(SECOND).await;
        log
    });
    paused_runtime().block_on(async {
        let original = log.settled().await;
        let expected = Expected {
            original: "",
            ported: "worked, queued, stopped",
        };
        assert_restorable(original, ports::end_of_main, expected).await;
    });
}

/// Row: a parent stops while its child is busy
#[tokio::test(start_paused = true)]
async fn slow_child_finishes() {
    let (parent, log) = start().await;
    let child = Counter::supervise(&parent, Counter::new(&log.of_child()))
        .spawn()
        .await;
    child.tell(Step::Work(MINUTE)).await.unwrap();
    parent.stop_gracefully().await.unwrap();
    let original = format!("finished: {}", log.settled().await.contains("child worked"));
    let expected = Expected {
        original: "finished: true",
        ported: "finished: false",
    };
    assert_restorable(original, ports::stop_with_slow_child, expected).await;
}

/// Row: a parent's `on_stop` runs
#[tokio::test(start_paused = true)]
async fn children_stop_before_parent() {
    let (parent, log) = start().await;
    let child = Counter::supervise(&parent, Counter::new(&log.of_child()))
        .spawn()
        .await;
    child.tell(Step::Work(SECOND)).await.unwrap();
    parent.stop_gracefully().await.unwrap();
    let original = log.settled().await;
    let expected = Expected {
        original: "child worked, child stopped, stopped",
        ported: "stopped, child worked, child stopped",
    };
    assert_restorable(original, ports::order_of_stops, expected).await;
}

/// Row: a supervised actor crashes while its child is busy
#[tokio::test(start_paused = true)]
async fn restart_with_busy_child_fails_queued_ask() {
    let (supervisor, log) = start().await;
    let counter = Counter::supervise(&supervisor, Counter::new(&log))
        .spawn()
        .await;
    let child = Counter::supervise(&counter, Counter::new(&log.of_child()))
        .spawn()
        .await;
    counter.wait_for_startup().await;
    child.wait_for_startup().await;
    child.tell(Step::Work(SECOND)).await.unwrap();
    counter.tell(Step::Panic).await.unwrap();
    counter.tell(Step::Note("told")).await.unwrap();
    let reply = counter.ask(Step::Note("asked")).await;
    assert!(matches!(reply, Err(SendError::ActorRestarting(_))));
    log.settled().await;
    let original = format!("told {}, asked {}", log.count("told"), log.count("asked"));
    let expected = Expected {
        original: "told 1, asked 0",
        ported: "told 1, asked 1",
    };
    assert_differs(original, ports::crash_with_busy_child, expected).await;
}

/// Row: a supervised child crashes four times in a row
#[tokio::test(start_paused = true)]
async fn fourth_crash_is_restarted() {
    let (parent, log) = start().await;
    let child = Counter::supervise(&parent, Counter::new(&log.of_child()))
        .spawn()
        .await;
    for _ in 0..4 {
        child.tell(Step::Panic).await.unwrap();
        sleep(SECOND / 100).await;
    }
    let original = format!("answers: {}", child.ask(Step::Note("asked")).await.is_ok());
    let expected = Expected {
        original: "answers: true",
        ported: "answers: false",
    };
    assert_restorable(original, ports::four_crashes, expected).await;
}

// The remaining tests belong to no single row.

#[tokio::test(start_paused = true)]
async fn abandoned_ask_is_handled() {
    let (counter, log) = start().await;
    counter.tell(Step::Work(MINUTE)).await.unwrap();
    timeout(SECOND, counter.ask(Step::Note("asked")))
        .await
        .unwrap_err();
    let original = log.settled().await;
    assert_agrees(original, ports::abandoned_ask, "worked, asked").await;
}

#[tokio::test(start_paused = true)]
async fn printed_error_is_its_display() {
    let (counter, _) = start().await;
    let original = counter.ask(Resolve).await.unwrap_err().to_string();
    assert_agrees(original, ports::printed_error, "no such host").await;
}

/// Returns the counts of the load, and the log of the ending.
async fn program(ending: Ending) -> (Counts, Log) {
    let log = Log::default();
    let helper = spawn(Counter::new(&log)).await;
    helper.tell(Action::SlowPipe).await.unwrap();
    helper.tell(Step::Note("timer")).send_after(3 * MINUTE);
    helper.attach_stream(feed(&log), (), ());
    drop(helper);
    let topic = PubSub::spawn(PubSub::<News>::default());
    topic
        .ask(Subscribe(spawn(Counter::new(&log)).await))
        .await
        .unwrap();

    let root = spawn(Counter::new(&Log::default())).await;
    let shop = Counter::supervise(&root, Counter::new(&log)).spawn().await;
    let clerk = Counter::supervise(&shop, Counter::new(&log.of_child()))
        .spawn()
        .await;
    shop.tell(Bug).await.unwrap();
    sleep(SECOND).await;
    hundred_callers(&log, |caller| {
        let shop = shop.clone();
        async move { shop.ask(Order(caller)).await.is_ok() }
    });
    sleep(MINUTE).await;
    for _ in 0..4 {
        clerk.tell(Step::Panic).await.unwrap();
        sleep(SECOND / 100).await;
    }
    topic.ask(Publish(News)).await.unwrap();
    sleep(10 * MINUTE).await;
    let counts = log.take_counts();

    shop.tell(Background).await.unwrap();
    clerk.tell(Step::Work(MINUTE)).await.unwrap();
    clerk.tell(Step::Note("queued")).await.unwrap();
    sleep(SECOND).await;
    match ending {
        Ending::StopOfRoot => root.stop_gracefully().await.unwrap(),
        Ending::OwnStop => shop.tell(Action::Stop).await.unwrap(),
        Ending::Panic => shop.tell(Step::Panic).await.unwrap(),
        Ending::Kill => shop.kill(),
        Ending::EndOfMain => return (counts, log),
    }
    sleep(10 * MINUTE).await;
    (counts, log)
}

#[test]
fn all_lines_work_together() {
    use Ending::*;
    for ending in [StopOfRoot, OwnStop, Panic, Kill, EndOfMain] {
        let outcome =
            |(counts, log): (Counts, Log)| (counts, paused_runtime().block_on(log.settled()));
        // Each runtime is dropped at the end of its statement, as at the end of `main`.
        let original = paused_runtime().block_on(program(ending));
        let ported = paused_runtime().block_on(programs::from_kameo(ending));
        assert_eq!((original.0["worked"], original.0["left"]), (88, 34));
        assert_eq!(outcome(ported), outcome(original), "{ending:?}");
    }
}
