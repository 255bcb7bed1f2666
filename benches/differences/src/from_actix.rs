//! The rows for actix.

use actix::fut::wrap_future;
use actix::prelude::*;
use tokio::time::{sleep, timeout};

use crate::compare::{Expected, assert_agrees, assert_restorable};
use crate::scenario::*;
use crate::{ports, programs};

struct Counter {
    log: Log,
    total: u32,
}

impl Actor for Counter {
    type Context = Context<Self>;

    fn stopped(&mut self, _: &mut Context<Self>) {
        self.log.note("stopped");
    }
}

impl Supervised for Counter {}

type Job = Box<dyn FnOnce(&mut Counter, &mut Context<Counter>) + Send>;

#[derive(Message)]
#[rtype(result = "()")]
struct Run(Job);

fn job(job: impl FnOnce(&mut Counter, &mut Context<Counter>) + Send + 'static) -> Run {
    Run(Box::new(job))
}

fn note(note: &'static str) -> Run {
    job(move |state, _| state.log.note(note))
}

impl Handler<Run> for Counter {
    type Result = ();

    fn handle(&mut self, Run(job): Run, ctx: &mut Context<Self>) {
        job(self, ctx);
    }
}

#[derive(Message)]
#[rtype(result = "()")]
struct Fetch;

impl Handler<Fetch> for Counter {
    type Result = ResponseFuture<()>;

    fn handle(&mut self, _: Fetch, _: &mut Context<Self>) -> Self::Result {
        Box::pin(self.log.clone().work(MINUTE))
    }
}

#[derive(Message)]
#[rtype(result = "Result<(), HostNotFound>")]
struct Resolve;

impl Handler<Resolve> for Counter {
    type Result = Result<(), HostNotFound>;

    fn handle(&mut self, _: Resolve, _: &mut Context<Self>) -> Self::Result {
        Err(HostNotFound)
    }
}

#[derive(Message)]
#[rtype(result = "Result<(), HostNotFound>")]
struct Order(u32);

impl Handler<Order> for Counter {
    type Result = ResponseFuture<Result<(), HostNotFound>>;

    fn handle(&mut self, Order(caller): Order, ctx: &mut Context<Self>) -> Self::Result {
        ctx.wait(wrap_future(self.log.clone().work(ORDER)));
        Box::pin(slow_result_of_order(caller))
    }
}

impl StreamHandler<&'static str> for Counter {
    fn handle(&mut self, item: &'static str, _: &mut Context<Self>) {
        self.log.note(item);
    }
}

impl StreamHandler<()> for Counter {
    fn handle(&mut self, (): (), ctx: &mut Context<Self>) {
        ctx.wait(wrap_future(self.log.clone().work(SECOND)));
    }

    fn finished(&mut self, _: &mut Context<Self>) {}
}

fn start() -> (Addr<Counter>, Log) {
    let log = Log::default();
    (
        Counter {
            log: log.clone(),
            total: 0,
        }
        .start(),
        log,
    )
}

/// Runs a test in a system of actix, with a paused clock.
fn in_actix(test: impl Future<Output = ()>) {
    System::with_tokio_rt(paused_runtime).block_on(test);
}

/// Row: an ask is made now, and awaited later
#[test]
fn send_queues_before_await() {
    in_actix(async {
        let (counter, log) = start();
        let reply = counter.send(note("asked"));
        counter.do_send(note("told"));
        reply.await.unwrap();
        let original = log.settled().await;
        let expected = Expected {
            original: "asked, told",
            ported: "told, asked",
        };
        assert_restorable(original, ports::ask_awaited_later, expected).await;
    });
}

/// Row: a caller leaves while its ask is queued
#[test]
fn abandoned_ask_is_skipped() {
    in_actix(async {
        let (counter, log) = start();
        counter.do_send(job(|state, ctx| {
            ctx.wait(wrap_future(state.log.clone().work(MINUTE)))
        }));
        timeout(SECOND, counter.send(note("asked")))
            .await
            .unwrap_err();
        let original = log.settled().await;
        let expected = Expected {
            original: "worked",
            ported: "worked, asked",
        };
        assert_restorable(original, ports::abandoned_ask, expected).await;
    });
}

/// Row: a handler awaits
#[test]
fn response_future_lets_messages_pass() {
    in_actix(async {
        let (counter, log) = start();
        let reply = counter.send(Fetch);
        counter.do_send(note("next"));
        reply.await.unwrap();
        let original = log.settled().await;
        let expected = Expected {
            original: "next, worked",
            ported: "worked, next",
        };
        assert_restorable(original, ports::slow_ask, expected).await;
    });
}

/// Row: 16 messages are queued
#[test]
fn full_mailbox_fails_try_send() {
    in_actix(async {
        let (counter, _) = start();
        let original = fill(|| counter.try_send(note("added")).is_ok());
        let expected = Expected {
            original: "accepted 16",
            ported: "accepted 100",
        };
        assert_restorable(original, ports::sender_that_tries, expected).await;
    });
}

/// Row: an ask returns `Err`
#[test]
fn failed_ask_keeps_actor_running() {
    in_actix(async {
        let (counter, log) = start();
        counter.send(Resolve).await.unwrap().unwrap_err();
        counter.do_send(note("next"));
        let original = log.settled().await;
        let expected = Expected {
            original: "next",
            ported: "",
        };
        assert_restorable(original, ports::failing_ask, expected).await;
    });
}

/// Row: a handler panics while an address is left
#[test]
fn panic_runs_stopped() {
    in_actix(async {
        let (counter, log) = start();
        counter.do_send(job(|_, _| panic!("a bug in a handler")));
        let original = log.settled().await;
        let expected = Expected {
            original: "stopped",
            ported: "",
        };
        assert_restorable(original, ports::cleanup_after_panic, expected).await;
    });
}

/// Row: a supervised actor gives up after an error
#[test]
fn restart_keeps_state() {
    in_actix(async {
        let log = Log::default();
        let state = Counter {
            log: log.clone(),
            total: 0,
        };
        let counter = Supervisor::start(|_| state);
        counter.do_send(job(|state, _| state.total += 1));
        counter.do_send(job(|_, ctx| ctx.stop()));
        counter.do_send(job(|state, _| {
            state.log.note(format!("total {}", state.total))
        }));
        // The hook `stopped` also runs before a restart.
        let original = log.settled().await.replace("stopped, ", "");
        let expected = Expected {
            original: "total 1",
            ported: "total 0",
        };
        assert_restorable(original, ports::state_after_error, expected).await;
    });
}

/// Row: a handler calls `ctx.stop()`
#[test]
fn own_stop_drops_queue() {
    in_actix(async {
        let (counter, log) = start();
        counter.do_send(job(|_, ctx| ctx.stop()));
        counter.do_send(note("queued"));
        let original = log.settled().await;
        let expected = Expected {
            original: "stopped",
            ported: "queued, stopped",
        };
        assert_restorable(original, ports::stop_from_inside, expected).await;
    });
}

/// Row: the message that ends the program is behind a long backlog
#[test]
fn backlog_delays_stop_of_system() {
    let system = System::with_tokio_rt(paused_runtime);
    let (counter, log) = system.block_on(async { start() });
    for _ in 0..5 {
        counter.do_send(job(|state, ctx| {
            ctx.wait(wrap_future(state.log.clone().work(BACKLOG_STEP)))
        }));
    }
    counter.do_send(job(|_, _| System::current().stop()));
    let is_ok = system.run().is_ok();
    let original = format!("ok: {is_ok}, handled {}", log.count("worked"));
    let expected = Expected {
        original: "ok: true, handled 5",
        ported: "ok: false, handled 2",
    };
    in_actix(assert_restorable(
        original,
        ports::last_message_behind_backlog,
        expected,
    ));
}

/// Row: the last handle is dropped while an interval runs
#[test]
fn interval_keeps_actor_alive() {
    in_actix(async {
        let (counter, log) = start();
        counter.do_send(job(|_, ctx| {
            _ = ctx.run_interval(PERIOD, |state, _| state.log.note("tick"))
        }));
        drop(counter);
        let original = log.after(PERIOD + SECOND).await;
        let expected = Expected {
            original: "tick",
            ported: "stopped",
        };
        assert_restorable(original, ports::dropped_handle_with_interval, expected).await;
    });
}

/// Row: a slow handler misses ticks
#[test]
fn missed_ticks_follow() {
    in_actix(async {
        let (counter, log) = start();
        counter.do_send(job(|_, ctx| {
            _ = ctx.run_interval(PERIOD, |state, _| state.log.note("tick"))
        }));
        counter.do_send(job(|state, ctx| {
            ctx.wait(wrap_future(state.log.clone().work(THREE_TICKS)))
        }));
        let original = log.after(THREE_TICKS + SECOND).await;
        let expected = Expected {
            original: "worked, tick, tick, tick",
            ported: "worked, tick",
        };
        assert_restorable(original, ports::missed_ticks, expected).await;
    });
}

/// Row: a stream ends
#[test]
fn ended_stream_stops_actor() {
    in_actix(async {
        let (counter, log) = start();
        counter.do_send(job(|_, ctx| _ = ctx.add_stream(late_item())));
        let original = log.settled().await;
        let expected = Expected {
            original: "item, stopped",
            ported: "item",
        };
        assert_restorable(original, ports::ended_stream, expected).await;
    });
}

/// Row: a stream is faster than its handler
#[test]
fn stream_waits_for_handler() {
    in_actix(async {
        let (counter, log) = start();
        counter.do_send(job(|state, ctx| {
            _ = ctx.add_stream(noted_items(&state.log))
        }));
        let original = log.settled().await;
        let expected = Expected {
            original: "read, worked, read, worked, read, worked",
            ported: "read, read, read, worked, worked, worked",
        };
        assert_restorable(original, ports::stream_of_busy_actor, expected).await;
    });
}

/// Row: a handler uses a thread-local value
#[test]
fn handler_runs_on_starting_thread() {
    in_actix(async {
        let (counter, log) = start();
        let starter = std::thread::current().id();
        counter.do_send(job(move |state, _| {
            state.log.note(format!(
                "same thread: {}",
                std::thread::current().id() == starter
            ))
        }));
        let original = log.settled().await;
        let expected = Expected {
            original: "same thread: true",
            ported: "same thread: false",
        };
        assert_restorable(original, ports::thread_of_handler, expected).await;
    });
}

// The remaining tests belong to no single row.

#[test]
fn printed_error_is_its_display() {
    in_actix(async {
        let (counter, _) = start();
        let original = counter
            .send(Resolve)
            .await
            .unwrap()
            .unwrap_err()
            .to_string();
        assert_agrees(original, ports::printed_error, "no such host").await;
    });
}

/// Returns the counts of the load, and the number of messages of the last backlog that were handled.
fn program() -> (Counts, usize) {
    let tick = || job(|_, ctx| _ = ctx.run_interval(PERIOD, |state, _| state.log.note("tick")));
    let system = System::with_tokio_rt(paused_runtime);
    let (shop, log, counts) = system.block_on(async {
        let (reader, log) = start();
        let state = Counter {
            log: log.clone(),
            total: 0,
        };
        let shop = Supervisor::start(|_| state);
        shop.do_send(job(|state, _| state.total += 1));
        shop.do_send(job(|_, ctx| ctx.stop()));
        sleep(SECOND).await;
        // The hook `stopped` also runs before a restart.
        log.take_counts();

        reader.do_send(tick());
        reader.do_send(job(|state, ctx| _ = ctx.add_stream(feed(&state.log))));
        drop(reader);
        log.note(fill(|| shop.try_send(note("tried")).is_ok()));
        for _ in 0..20 {
            shop.do_send(note("told"));
        }
        shop.do_send(tick());
        shop.do_send(job(|state, _| {
            state.log.note(format!("total {}", state.total))
        }));
        hundred_callers(&log, |caller| {
            let shop = shop.clone();
            async move { matches!(shop.send(Order(caller)).await, Ok(Ok(()))) }
        });
        sleep(10 * MINUTE + SECOND).await;
        let counts = log.take_counts();
        (shop, log, counts)
    });
    for _ in 0..5 {
        shop.do_send(job(|state, ctx| {
            ctx.wait(wrap_future(state.log.clone().work(BACKLOG_STEP)))
        }));
    }
    shop.do_send(job(|_, _| System::current().stop()));
    system.run().unwrap();
    (counts, log.count("worked"))
}

#[test]
fn all_lines_work_together() {
    let original = program();
    assert_eq!(
        (original.0["worked"], original.0["tried"], original.1),
        (67, 16, 5)
    );
    assert_eq!(paused_runtime().block_on(programs::from_actix()), original);
}
