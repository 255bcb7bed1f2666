//! The rows for a hand-written task with a channel.

use std::process::Command;

use tokio::sync::{mpsc, oneshot};
use tokio::time::{Instant, Interval, interval, interval_at, sleep, timeout};
use tokio_stream::StreamExt;

use crate::compare::{Expected, assert_agrees, assert_restorable};
use crate::scenario::*;
use crate::{ports, programs};

enum Message {
    Step(Step),
    Get(oneshot::Sender<()>),
    Resolve(oneshot::Sender<Result<(), HostNotFound>>),
    Fail,
    Spawn,
    SpawnBug,
    Order(oneshot::Sender<()>),
    /// Spawns a task that reports back.
    Fetch(mpsc::Sender<Message>),
}

async fn handle(message: Message, log: &Log) -> Result<(), HostNotFound> {
    match message {
        Message::Step(step) => step.run(log).await,
        Message::Get(reply) => {
            log.note("asked");
            let _ = reply.send(());
        }
        Message::Resolve(reply) => _ = reply.send(Err(HostNotFound)),
        Message::Fail => return Err(HostNotFound),
        Message::Spawn => _ = tokio::spawn(log.clone().work(2 * MINUTE)),
        Message::SpawnBug => _ = tokio::spawn(buggy_future()),
        Message::Order(reply) => {
            log.clone().work(ORDER).await;
            let _ = reply.send(());
        }
        Message::Fetch(own) => {
            tokio::spawn(async move {
                sleep(3 * MINUTE + SECOND).await;
                let _ = own.send(Message::Step(Step::Note("fetched"))).await;
            });
        }
    }
    Ok(())
}

fn start() -> (mpsc::Sender<Message>, Log) {
    let log = Log::default();
    let (sender, mut receiver) = mpsc::channel(64);
    let task_log = log.clone();
    tokio::spawn(async move {
        while let Some(message) = receiver.recv().await {
            if let Err(error) = handle(message, &task_log).await {
                eprintln!("{error}");
            }
        }
        task_log.note("stopped");
    });
    (sender, log)
}

async fn tick(mut ticks: Interval, log: Log) {
    loop {
        ticks.tick().await;
        log.note("tick");
    }
}

/// Runs a test in a process where no other test starts threads. Returns false in that process.
fn ran_in_child_process(test: &str) -> bool {
    const MARK: &str = "ZCTOR_TEST_IS_ALONE";
    if std::env::var_os(MARK).is_some() {
        return false;
    }
    let program = std::env::current_exe().unwrap();
    let output = Command::new(program)
        .args(["--exact", test])
        .env(MARK, "1")
        .output()
        .unwrap();
    let printed = String::from_utf8_lossy(&output.stdout);
    assert!(printed.contains(" 1 passed;"), "{printed}");
    true
}

/// Row: the messages fill an `mpsc::channel(64)`
#[tokio::test(start_paused = true)]
async fn full_channel_delays_sender() {
    let (counter, _) = start();
    let mut accepted = 0;
    while accepted < 100 && is_ready(counter.send(Message::Step(Step::Note("added")))).await {
        accepted += 1;
    }
    let original = format!("accepted {accepted}");
    let expected = Expected {
        original: "accepted 64",
        ported: "accepted 100",
    };
    assert_restorable(original, ports::fast_sender, expected).await;
}

/// Row: a handler returns `Err` to a loop that logs it
#[tokio::test(start_paused = true)]
async fn logged_error_keeps_loop_running() {
    let (counter, log) = start();
    counter.send(Message::Fail).await.unwrap();
    counter
        .send(Message::Step(Step::Note("next")))
        .await
        .unwrap();
    let original = log.settled().await;
    let expected = Expected {
        original: "next",
        ported: "",
    };
    assert_restorable(original, ports::failing_tell, expected).await;
}

/// Row: a cancellation ends the loop, in a `biased` `select!`
#[tokio::test(start_paused = true)]
async fn cancellation_drops_queue() {
    let log = Log::default();
    let (counter, mut steps) = mpsc::unbounded_channel::<Step>();
    let (cancel, mut cancelled) = oneshot::channel();
    let task_log = log.clone();
    tokio::spawn(async move {
        loop {
            tokio::select! {
                biased;
                _ = &mut cancelled => break,
                Some(step) = steps.recv() => step.run(&task_log).await,
            }
        }
        task_log.note("stopped");
    });
    counter.send(Step::Work(MINUTE)).unwrap();
    counter.send(Step::Note("queued")).unwrap();
    sleep(SECOND).await;
    cancel.send(()).unwrap();
    let original = log.settled().await;
    let expected = Expected {
        original: "worked, stopped",
        ported: "worked, queued, stopped",
    };
    assert_restorable(original, ports::stop_from_outside, expected).await;
}

/// Row: the program awaits a task with a long backlog
#[tokio::test(start_paused = true)]
async fn awaited_task_drains_backlog() {
    let log = Log::default();
    let (counter, mut steps) = mpsc::unbounded_channel::<Step>();
    let task_log = log.clone();
    let task = tokio::spawn(async move {
        while let Some(step) = steps.recv().await {
            step.run(&task_log).await;
        }
    });
    for _ in 0..5 {
        counter.send(Step::Work(BACKLOG_STEP)).unwrap();
    }
    drop(counter);
    let is_ok = task.await.is_ok();
    let original = format!("ok: {is_ok}, handled {}", log.count("worked"));
    let expected = Expected {
        original: "ok: true, handled 5",
        ported: "ok: false, handled 2",
    };
    assert_restorable(original, ports::shutdown_with_backlog, expected).await;
}

/// Row: the loop ends while a task that it has spawned runs
#[tokio::test(start_paused = true)]
async fn spawned_task_outlives_loop() {
    let (counter, log) = start();
    counter.send(Message::Spawn).await.unwrap();
    drop(counter);
    let original = log.settled().await;
    let expected = Expected {
        original: "stopped, worked",
        ported: "stopped",
    };
    assert_restorable(original, ports::stop_with_background_work, expected).await;
}

/// Row: a task that the loop has spawned panics
#[tokio::test(start_paused = true)]
async fn spawned_task_panics_alone() {
    let (counter, log) = start();
    counter.send(Message::SpawnBug).await.unwrap();
    sleep(SECOND).await;
    counter
        .send(Message::Step(Step::Note("next")))
        .await
        .unwrap();
    let original = log.settled().await;
    let expected = Expected {
        original: "next",
        ported: "",
    };
    assert_restorable(original, ports::panic_in_background, expected).await;
}

/// Row: the last sender is dropped while the loop also reads a stream
#[tokio::test(start_paused = true)]
async fn stream_keeps_loop_running() {
    let log = Log::default();
    let (_, mut steps) = mpsc::unbounded_channel::<Step>();
    let mut items = late_item().chain(tokio_stream::once("end"));
    loop {
        tokio::select! {
            Some(step) = steps.recv() => step.run(&log).await,
            Some(item) = items.next() => log.note(item),
            else => break,
        }
    }
    log.note("stopped");
    let original = log.settled().await;
    let expected = Expected {
        original: "item, end, stopped",
        ported: "stopped",
    };
    assert_restorable(original, ports::dropped_handle_with_stream, expected).await;
}

/// Row: an interval starts
#[tokio::test(start_paused = true)]
async fn interval_ticks_immediately() {
    let log = Log::default();
    tokio::spawn(tick(interval(PERIOD), log.clone()));
    let original = log.after(SECOND).await;
    let expected = Expected {
        original: "tick",
        ported: "",
    };
    assert_restorable(original, ports::first_tick, expected).await;
}

/// Row: a slow handler misses ticks
#[tokio::test(start_paused = true)]
async fn missed_ticks_follow() {
    let log = Log::default();
    let ticks = interval_at(Instant::now() + PERIOD, PERIOD);
    let task_log = log.clone();
    tokio::spawn(async move {
        Step::Work(THREE_TICKS).run(&task_log).await;
        tick(ticks, task_log).await;
    });
    let original = log.after(THREE_TICKS + SECOND).await;
    let expected = Expected {
        original: "worked, tick, tick, tick",
        ported: "worked, tick",
    };
    assert_restorable(original, ports::missed_ticks_of_interval, expected).await;
}

/// Row: a stream is faster than its handler
#[tokio::test(start_paused = true)]
async fn stream_waits_for_handler() {
    let log = Log::default();
    let (mut items, task_log) = (noted_items(&log), log.clone());
    tokio::spawn(async move {
        while let Some(()) = items.next().await {
            Step::Work(SECOND).run(&task_log).await;
        }
    });
    let original = log.settled().await;
    let expected = Expected {
        original: "read, worked, read, worked, read, worked",
        ported: "read, read, read, worked, worked, worked",
    };
    assert_restorable(original, ports::stream_of_busy_actor, expected).await;
}

/// Row: a constructor spawns the task
#[tokio::test(start_paused = true)]
#[cfg_attr(not(target_os = "linux"), ignore = "counts threads in /proc")]
async fn constructor_starts_no_thread() {
    if ran_in_child_process("from_tasks::constructor_starts_no_thread") {
        return;
    }
    let before = threads();
    let _counters = [start(), start(), start()];
    sleep(SECOND).await;
    let original = format!("{} new threads", threads().difference(&before).count());
    let expected = Expected {
        original: "0 new threads",
        ported: "3 new threads",
    };
    assert_restorable(original, ports::three_constructors, expected).await;
}

/// Row: a constructor returns only the handle
#[tokio::test(start_paused = true)]
async fn task_outlives_constructor() {
    let (counter, _) = start();
    let (sender, reply) = oneshot::channel();
    counter.send(Message::Get(sender)).await.unwrap();
    let original = format!("answers: {}", reply.await.is_ok());
    let expected = Expected {
        original: "answers: true",
        ported: "answers: false",
    };
    assert_restorable(original, ports::constructor_that_returns_handle, expected).await;
}

// The remaining tests belong to no single row.

#[tokio::test(start_paused = true)]
async fn abandoned_ask_is_handled() {
    let (counter, log) = start();
    counter
        .send(Message::Step(Step::Work(MINUTE)))
        .await
        .unwrap();
    let (sender, reply) = oneshot::channel();
    counter.send(Message::Get(sender)).await.unwrap();
    timeout(SECOND, reply).await.unwrap_err();
    let original = log.settled().await;
    assert_agrees(original, ports::abandoned_ask, "worked, asked").await;
}

#[tokio::test(start_paused = true)]
async fn printed_error_is_its_display() {
    let (counter, _) = start();
    let (sender, reply) = oneshot::channel();
    counter.send(Message::Resolve(sender)).await.unwrap();
    let original = reply.await.unwrap().unwrap_err().to_string();
    assert_agrees(original, ports::printed_error, "no such host").await;
}

async fn program(is_cancelled: bool) -> Counts {
    let log = Log::default();
    let (shop, mut messages) = mpsc::channel(64);
    let (cancel, mut cancelled) = mpsc::channel(1);
    let (mut ticks, mut items, task_log) = (interval(PERIOD), feed(&log), log.clone());
    let task = tokio::spawn(async move {
        let (mut has_senders, mut has_items) = (true, true);
        while has_senders || has_items {
            tokio::select! {
                biased;
                Some(()) = cancelled.recv() => break,
                _ = ticks.tick() => task_log.note("tick"),
                item = items.next(), if has_items => match item {
                    Some(item) => task_log.note(item),
                    None => has_items = false,
                },
                message = messages.recv(), if has_senders => match message {
                    Some(message) => _ = handle(message, &task_log).await,
                    None => has_senders = false,
                },
            }
        }
    });
    for message in [
        Message::Fail,
        Message::SpawnBug,
        Message::Fetch(shop.clone()),
    ] {
        shop.send(message).await.unwrap();
    }
    hundred_callers(&log, |_| {
        let (shop, (sender, reply)) = (shop.clone(), oneshot::channel());
        async move { shop.send(Message::Order(sender)).await.is_ok() && reply.await.is_ok() }
    });
    sleep(ORDER / 10).await;
    shop.send(Message::Step(Step::Note("told"))).await.unwrap();
    sleep(MIDWAY - ORDER / 10).await;
    if is_cancelled {
        cancel.send(()).await.unwrap();
    }
    drop(shop);
    task.await.unwrap();
    sleep(SECOND).await;
    log.take_counts()
}

#[tokio::test(start_paused = true)]
async fn all_lines_work_together() {
    let original = program(false).await;
    assert_eq!(
        (original["worked"], original["item"], original["fetched"]),
        (88, 20, 1)
    );
    assert_eq!(programs::from_tasks(false).await, original);

    let (mut original, mut ported) = (program(true).await, programs::from_tasks(true).await);
    assert_eq!((original["worked"], original.get("told")), (24, None));
    // The port reads one more item during the last handler, and must not lose it.
    for (counts, items) in [(&mut original, Some(1)), (&mut ported, Some(2))] {
        assert_eq!([counts.remove("read"), counts.remove("item")], [items; 2]);
    }
    assert_eq!(ported, original);
}
