//! The scenarios on zctor. Rivals that behave alike share a function.

use std::time::Duration;

use tokio::sync::oneshot;
use tokio::time::{Instant, interval, interval_at, sleep, timeout};
use tokio_stream::wrappers::IntervalStream;
use zctor::prelude::*;
use zctor::supervising::Patience;

use crate::compare::Port;
use crate::counter::*;
use crate::scenario::*;

pub(crate) async fn spawn_child(
    parent: &CounterHandle,
    patience: Option<Patience>,
) -> CounterHandle {
    let (sender, child) = oneshot::channel();
    let spawn = job(move |state, ctx| {
        let child = match patience {
            Some(patience) => state.child().shutdown(patience),
            None => state.child(),
        };
        let _ = sender.send(ctx.spawn_child(child).unwrap());
    });
    parent.tell(spawn).unwrap();
    child.await.unwrap()
}

/// Spawns an actor. If the port is restored, the cleanup is in the `on_stop` of its first child.
fn spawn_with_cleanup(port: &Port) -> CounterHandle {
    let counter = port.spawn();
    if port.is_restored {
        let spawn = job(|state, ctx| {
            state.has_on_stop = false;
            let log = state.log.clone();
            ctx.spawn_child(Counter::child(CounterState::new(log)))
                .unwrap();
        });
        counter.tell(spawn).unwrap();
    }
    counter
}

pub async fn abandoned_ask(port: &Port) -> String {
    let counter = port.spawn();
    counter.work(MINUTE).unwrap();
    if port.is_restored {
        timeout(SECOND, counter.get_if_awaited()).await.unwrap_err();
    } else {
        timeout(SECOND, counter.get()).await.unwrap_err();
    }
    port.log.settled().await
}

pub async fn ask_awaited_later(port: &Port) -> String {
    let counter = port.spawn();
    if port.is_restored {
        let reply = counter.get().send();
        counter.note("told").unwrap();
        reply.await.unwrap();
    } else {
        let reply = counter.get();
        counter.note("told").unwrap();
        reply.await.unwrap();
    }
    port.log.settled().await
}

pub async fn slow_ask(port: &Port) -> String {
    let counter = port.spawn();
    if port.is_restored {
        let reply = counter.fetch_concurrently(MINUTE).send();
        counter.note("next").unwrap();
        reply.await.unwrap();
    } else {
        let reply = counter.fetch(MINUTE).send();
        counter.note("next").unwrap();
        reply.await.unwrap();
    }
    port.log.settled().await
}

pub async fn fast_sender(port: &Port) -> String {
    if port.is_restored {
        let counter = Waiting::spawn(&port.system, BoundedState);
        let mut accepted = 0;
        // The actor has no turn in between, because each send is polled only once.
        while accepted < 100 && is_ready(counter.add()).await {
            accepted += 1;
        }
        format!("accepted {accepted}")
    } else {
        let counter = port.spawn();
        fill(|| counter.note("added").is_ok())
    }
}

pub async fn sender_that_tries(port: &Port) -> String {
    let counter = port.spawn();
    fill(|| (!port.is_restored || counter.queued() < 16) && counter.note("added").is_ok())
}

pub async fn failing_ask(port: &Port) -> String {
    let counter = port.spawn();
    if port.is_restored {
        counter.declared().await.unwrap_err();
    } else {
        assert!(matches!(
            counter.undeclared().await,
            Err(AskError::Crashed { .. })
        ));
    }
    counter.note("next").or_drop();
    port.log.settled().await
}

pub async fn failing_tell(port: &Port) -> String {
    let counter = port.spawn();
    counter
        .tell(if port.is_restored {
            Counter::FailAndResume
        } else {
            Counter::Fail
        })
        .unwrap();
    counter.note("next").unwrap();
    port.log.settled().await
}

pub async fn printed_error(port: &Port) -> String {
    port.spawn().declared().await.unwrap_err().to_string()
}

pub async fn failed_start(port: &Port) -> String {
    let start = async || -> zctor::Result<CounterHandle> {
        let counter =
            Counter::spawn_from(&port.system, async { Err::<CounterState, _>(HostNotFound) });
        if port.is_restored {
            counter.started().await?;
        }
        Ok(counter)
    };
    format!("is an error: {}", start().await.is_err())
}

pub async fn cleanup_after_panic(port: &Port) -> String {
    let cleanup = port.is_restored.then(|| Cleanup(port.log.clone()));
    let counter = Counter::spawn(
        &port.system,
        CounterState {
            cleanup,
            ..port.state()
        },
    );
    counter.panic().unwrap();
    port.log.settled().await
}

pub async fn on_stop_after_panic(port: &Port) -> String {
    let counter = spawn_with_cleanup(port);
    counter.panic().unwrap();
    port.log.settled().await
}

pub async fn on_stop_after_kill(port: &Port) -> String {
    let counter = spawn_with_cleanup(port);
    sleep(SECOND).await;
    counter.kill();
    port.log.settled().await
}

pub async fn state_after_panic(port: &Port) -> String {
    let app = App::start(&port.system, AppState(port.log.clone()))
        .await
        .unwrap();
    let counter = app.counter();
    counter.tell(job(|state, _| state.total += 1)).unwrap();
    counter.panic().unwrap();
    counter
        .tell(job(|state, _| {
            state.log.note(format!("total {}", state.total))
        }))
        .unwrap();
    port.log.settled().await
}

pub async fn state_after_error(port: &Port) -> String {
    let app = App::start(&port.system, AppState(port.log.clone()))
        .await
        .unwrap();
    let counter = if port.is_restored {
        port.spawn()
    } else {
        app.counter()
    };
    counter.tell(job(|state, _| state.total += 1)).unwrap();
    counter
        .tell(if port.is_restored {
            Counter::FailAndResume
        } else {
            Counter::Fail
        })
        .unwrap();
    counter
        .tell(job(|state, _| {
            state.log.note(format!("total {}", state.total))
        }))
        .unwrap();
    port.log.settled().await
}

pub async fn stop_from_outside(port: &Port) -> String {
    let counter = port.spawn();
    counter.work(MINUTE).unwrap();
    counter.note("queued").unwrap();
    sleep(SECOND).await;
    if port.is_restored {
        counter.abort().unwrap();
    } else {
        counter.stop();
    }
    counter.stopped().await;
    port.system.shutdown().await.unwrap();
    port.log.settled().await
}

pub async fn stop_from_inside(port: &Port) -> String {
    let counter = port.spawn();
    let is_restored = port.is_restored;
    let stop = job(move |state, ctx| {
        state.is_aborted = is_restored;
        ctx.stop();
    });
    counter.tell(stop).unwrap();
    counter.note("queued").unwrap();
    port.log.settled().await
}

pub async fn dropped_handle(port: &Port) -> String {
    let counter = port.spawn();
    if port.is_restored {
        counter.detach();
    }
    drop(counter);
    port.log.settled().await
}

pub async fn dropped_handle_with_interval(port: &Port) -> String {
    let counter = port.spawn();
    counter
        .tell(job(|_, ctx| {
            _ = ctx.send_every(PERIOD, || Counter::Note("tick"))
        }))
        .unwrap();
    if port.is_restored {
        counter.detach();
    }
    drop(counter);
    port.log.after(PERIOD + SECOND).await
}

pub async fn dropped_handle_with_timer(port: &Port) -> String {
    let is_restored = port.is_restored;
    let set = job(move |_, ctx| {
        let message = if is_restored {
            Counter::Holding("timer", ctx.handle())
        } else {
            Counter::Note("timer")
        };
        ctx.send_after(MINUTE, message);
    });
    let counter = port.spawn();
    counter.tell(set).unwrap();
    sleep(SECOND / 10).await;
    drop(counter);
    port.log.settled().await
}

pub async fn dropped_handle_with_slow_pipe(port: &Port) -> String {
    let is_restored = port.is_restored;
    let pipe = job(move |_, ctx| {
        let message = if is_restored {
            Counter::Holding("piped", ctx.handle())
        } else {
            Counter::Note("piped")
        };
        ctx.pipe(sleep(2 * MINUTE), |()| message);
    });
    let counter = port.spawn();
    counter.tell(pipe).unwrap();
    sleep(SECOND / 10).await;
    drop(counter);
    assert_eq!(port.log.after(MINUTE - SECOND / 10).await, "");
    assert_eq!(port.log.after(SECOND / 5).await.is_empty(), is_restored);
    port.log.settled().await
}

pub async fn dropped_handle_with_stream(port: &Port) -> String {
    let is_restored = port.is_restored;
    let attach = job(move |_, ctx| {
        let end = if is_restored {
            Counter::Holding("end", ctx.handle())
        } else {
            Counter::Note("end")
        };
        ctx.attach_then(late_item(), Counter::Note, end);
    });
    let counter = port.spawn();
    counter.tell(attach).unwrap();
    sleep(SECOND / 10).await;
    drop(counter);
    port.log.settled().await
}

pub async fn stop_with_background_work(port: &Port) -> String {
    let is_restored = port.is_restored;
    let end = async |log: &Log, end: fn(CounterHandle), seconds| {
        let spawn = job(move |state, ctx| {
            let work = state.log.clone().work(2 * MINUTE);
            if is_restored {
                tokio::spawn(work);
            } else {
                ctx.spawn(work);
            }
        });
        let counter = Counter::spawn(&port.system, CounterState::new(log.clone()));
        counter.tell(spawn).unwrap();
        let (start, stopped) = (Instant::now(), counter.stopped());
        end(counter);
        stopped.await;
        assert_eq!(
            start.elapsed().as_secs(),
            if is_restored { 0 } else { seconds }
        );
        log.settled().await
    };
    let outcome = end(&port.log, |counter| counter.stop(), 5).await;
    assert_eq!(end(&Log::default(), drop, 60).await, outcome);
    outcome
}

pub async fn panic_in_background(port: &Port) -> String {
    let is_restored = port.is_restored;
    let spawn = job(move |_, ctx| {
        if is_restored {
            tokio::spawn(buggy_future());
        } else {
            ctx.spawn(buggy_future());
        }
    });
    let counter = port.spawn();
    counter.tell(spawn).unwrap();
    sleep(SECOND).await;
    counter.note("next").or_drop();
    port.log.settled().await
}

pub async fn first_tick(port: &Port) -> String {
    let is_restored = port.is_restored;
    let set = job(move |_, ctx| {
        if is_restored {
            let ticks = IntervalStream::new(interval(PERIOD));
            ctx.attach(ticks, |_| Counter::Note("tick"));
        } else {
            ctx.send_every(PERIOD, || Counter::Note("tick"));
        }
    });
    let counter = port.spawn();
    counter.tell(set).unwrap();
    port.log.after(SECOND).await
}

pub async fn missed_ticks(port: &Port) -> String {
    let is_restored = port.is_restored;
    let set = job(move |_, ctx| {
        if is_restored {
            let ticks = IntervalStream::new(interval_at(Instant::now() + PERIOD, PERIOD));
            ctx.attach(ticks, |_| Counter::Note("tick"));
        } else {
            ctx.send_every(PERIOD, || Counter::Note("tick"));
        }
    });
    let counter = port.spawn();
    counter.tell(set).unwrap();
    counter.work(THREE_TICKS).unwrap();
    port.log.after(THREE_TICKS + SECOND).await
}

pub async fn missed_ticks_of_interval(port: &Port) -> String {
    let is_restored = port.is_restored;
    let set = job(move |_, ctx| {
        if is_restored {
            let ticks = IntervalStream::new(interval(PERIOD));
            ctx.attach(ticks, |_| Counter::Note("tick"));
        } else {
            ctx.send_every(PERIOD, || Counter::Note("tick"));
        }
    });
    let counter = port.spawn();
    counter.tell(set).unwrap();
    // The first tick has its own row.
    sleep(SECOND).await;
    port.log.take_counts();
    counter.work(THREE_TICKS).unwrap();
    port.log.after(THREE_TICKS + SECOND).await
}

pub async fn ended_stream(port: &Port) -> String {
    let is_restored = port.is_restored;
    let attach = job(move |_, ctx| {
        if is_restored {
            let stop = job(|state, ctx| {
                state.is_aborted = true;
                ctx.stop();
            });
            ctx.attach_then(late_item(), Counter::Note, stop);
        } else {
            ctx.attach(late_item(), Counter::Note);
        }
    });
    let counter = port.spawn();
    counter.tell(attach).unwrap();
    port.log.settled().await
}

pub async fn stream_of_busy_actor(port: &Port) -> String {
    let is_restored = port.is_restored;
    let consume = async |log: &Log, message: fn(()) -> Counter| {
        let attach = job(move |state, ctx| {
            let key = ctx.attach(noted_items(&state.log), message);
            if is_restored {
                ctx.one_at_a_time(key);
            }
        });
        let counter = Counter::spawn(&port.system, CounterState::new(log.clone()));
        counter.tell(attach).unwrap();
        log.settled().await
    };

    // The handler of the first item ends the actor, so each further item that was read is lost.
    let reads = if is_restored {
        "read"
    } else {
        "read, read, read"
    };
    assert_eq!(consume(&Log::default(), |()| Counter::Panic).await, reads);
    let stop = |()| {
        job(|state, ctx| {
            state.log.note("handled");
            ctx.stop();
        })
    };
    assert_eq!(
        consume(&Log::default(), stop).await,
        format!("{reads}, handled, stopped")
    );

    consume(&port.log, |()| Counter::Work(SECOND)).await
}

pub async fn stop_with_waiting_child(port: &Port) -> String {
    let parent = port.spawn();
    let mut children = Vec::new();
    for _ in 0..2 {
        let child = spawn_child(&parent, port.is_restored.then_some(Patience::Brutal)).await;
        child.work(100 * MINUTE).unwrap();
        children.push(child);
    }
    sleep(SECOND).await;
    let start = Instant::now();
    parent.stop();
    parent.stopped().await;
    for child in children {
        child.stopped().await;
    }
    format!("took {} s", start.elapsed().as_secs())
}

pub async fn shutdown_with_waiting_child(port: &Port) -> String {
    let parent = port.spawn();
    let child = spawn_child(&parent, port.is_restored.then_some(Patience::Brutal)).await;
    child.work(100 * MINUTE).unwrap();
    sleep(SECOND).await;
    let start = Instant::now();
    let is_ok = port.system.shutdown().await.is_ok();
    format!("ok: {is_ok}, took {:.1} s", start.elapsed().as_secs_f64())
}

pub async fn stop_with_slow_child(port: &Port) -> String {
    let parent = port.spawn();
    let child = spawn_child(&parent, port.is_restored.then_some(Patience::Infinity)).await;
    child.work(MINUTE).unwrap();
    parent.stop();
    format!(
        "finished: {}",
        port.log.settled().await.contains("child worked")
    )
}

pub async fn order_of_stops(port: &Port) -> String {
    let parent = spawn_with_cleanup(port);
    let child = Counter::child(CounterState::new(port.log.of_child()));
    let spawn = job(|_, ctx| ctx.spawn_child(child).unwrap().work(SECOND).unwrap());
    parent.tell(spawn).unwrap();
    sleep(SECOND / 10).await;
    parent.stop();
    port.log.settled().await
}

pub async fn crashed_child(port: &Port) -> String {
    let parent = port.spawn();
    let child = spawn_child(&parent, None).await;
    child.panic().unwrap();
    if port.is_restored {
        parent
            .tell(job(move |_, ctx| watch(ctx, &child, Counter::Abort)))
            .unwrap();
    }
    port.log.settled().await
}

pub async fn queue_at_restart(port: &Port) -> String {
    let crash = |child: &CounterHandle| {
        child.panic().unwrap();
        child.note("queued").unwrap();
    };
    if port.is_restored {
        let parent = port.spawn();
        let child = spawn_child(&parent, None).await;
        crash(&child);
        parent
            .tell(job(move |_, ctx| {
                watch(ctx, &child, Counter::Respawn(Ok(())))
            }))
            .unwrap();
        port.log.settled().await
    } else {
        let app = App::start(&port.system, AppState(port.log.of_child()))
            .await
            .unwrap();
        crash(&app.counter());
        app.counter().note("new").unwrap();
        port.log.settled().await
    }
}

pub async fn four_crashes(port: &Port) -> String {
    let state = AppState(port.log.clone());
    let counter = if port.is_restored {
        let app = Tolerant::start(&port.system, state).await.unwrap();
        app.detach();
        app.counter()
    } else {
        let app = App::start(&port.system, state).await.unwrap();
        app.detach();
        app.counter()
    };
    for _ in 0..4 {
        counter.panic().unwrap();
        sleep(Duration::from_millis(10)).await;
    }
    format!("answers: {}", counter.get().await.is_ok())
}

pub async fn thread_of_handler(port: &Port) -> String {
    let system = if port.is_restored {
        System::on_tokio()
    } else {
        System::new()
    }
    .unwrap();
    let name = Counter::spawn(&system, port.state())
        .thread_name()
        .await
        .unwrap();
    system.shutdown().await.unwrap();
    format!(
        "same thread: {}",
        std::thread::current().name() == Some(&name)
    )
}

pub async fn three_constructors(port: &Port) -> String {
    let before = threads();
    let mut actors = Vec::new();
    for _ in 0..3 {
        let system = if port.is_restored {
            port.system.clone()
        } else {
            System::on_tokio().unwrap()
        };
        let counter = Counter::spawn(&system, port.state());
        counter.get().await.unwrap();
        actors.push((system, counter));
    }
    let started = threads().difference(&before).count();
    for (system, _) in actors {
        system.shutdown().await.unwrap();
    }
    format!("{started} new threads")
}

pub async fn constructor_that_returns_handle(port: &Port) -> String {
    let counter = {
        let system = if port.is_restored {
            port.system.clone()
        } else {
            // The drop waits for the stop only for this much real time.
            System::builder()
                .on_tokio()
                .grace(10 * MINUTE)
                .build()
                .unwrap()
        };
        Counter::spawn(&system, port.state())
    };
    format!("answers: {}", counter.get().await.is_ok())
}

pub async fn shutdown_with_backlog(port: &Port) -> String {
    let counter = port.spawn();
    for _ in 0..5 {
        counter.work(BACKLOG_STEP).unwrap();
    }
    if port.is_restored {
        let stopped = counter.stopped();
        drop(counter);
        stopped.await;
    }
    timed_shutdown(port).await
}

pub async fn last_message_behind_backlog(port: &Port) -> String {
    let counter = port.spawn();
    for _ in 0..5 {
        counter.work(BACKLOG_STEP).unwrap();
    }
    if port.is_restored {
        counter.tell(job(|_, ctx| ctx.stop())).unwrap();
        counter.stopped().await;
    }
    timed_shutdown(port).await
}

async fn timed_shutdown(port: &Port) -> String {
    let start = Instant::now();
    let is_ok = port.system.shutdown().await.is_ok();
    assert_eq!(start.elapsed().as_secs(), if is_ok { 0 } else { 10 });
    format!("ok: {is_ok}, handled {}", port.log.count("worked"))
}

pub async fn end_of_main(port: &Port) -> String {
    let mut builder = System::builder().on_tokio().quiet();
    if port.is_restored {
        builder = builder.shutdown_limit(Duration::ZERO);
    }
    let system = builder.build().unwrap();
    let counter = Counter::spawn(&system, port.state());
    counter.work(2 * SECOND).unwrap();
    counter.note("queued").unwrap();
    sleep(SECOND).await;
    assert_eq!(system.shutdown().await.is_err(), port.is_restored);
    port.log.settled().await
}

pub async fn dropped_handle_of_subscriber(port: &Port) -> String {
    let topic = port.system.topic::<&'static str>("news").unwrap();
    let counter = port.spawn();
    let _subscription = topic.subscribe(counter.recipient(Counter::Note));
    if port.is_restored {
        counter.detach();
    }
    drop(counter);
    sleep(SECOND).await;
    assert_eq!(
        topic.publish("news").delivered(),
        usize::from(port.is_restored)
    );
    port.log.settled().await
}

pub async fn crash_with_busy_child(port: &Port) -> String {
    let app = App::start(&port.system, AppState(port.log.clone()))
        .await
        .unwrap();
    let counter = app.counter();
    let child = spawn_child(&counter, None).await;
    child.work(SECOND).unwrap();
    counter.panic().unwrap();
    counter.note("told").unwrap();
    counter.get().await.unwrap();
    format!(
        "told {}, asked {}",
        port.log.count("told"),
        port.log.count("asked")
    )
}
