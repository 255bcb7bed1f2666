//! How far an attached stream reads ahead, what a stop does with it, and what its items cost.

use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::SeqCst;
use std::time::Duration;

use futures_util::{Stream, StreamExt, stream};
use tokio::sync::mpsc::unbounded_channel;
use zctor::prelude::*;
use zctor::sim::Sim;
use zctor::supervising::Restart;

use crate::executors;
use crate::scripted::{
    Act, MS, NOW, QUIET, SECOND, Scene, Script, Stage, StageHandle, act, items, note, simulate,
    simulate_seeds, step,
};
use crate::support::{child_process, rounds, within};

/// An endless queue of numbers that several consumers share.
#[derive(Clone, Default)]
struct Queue(Arc<AtomicUsize>);

impl Queue {
    fn stream(&self) -> impl Stream<Item = usize> + use<> {
        let taken = Arc::clone(&self.0);
        stream::repeat_with(move || taken.fetch_add(1, SeqCst) + 1)
    }

    fn taken(&self) -> usize {
        self.0.load(SeqCst)
    }
}

/// Returns a consumer that logs `item` at the end of each handler, which takes `time`.
fn consumer(scene: &Scene, queue: &Queue, time: Duration, is_one_at_a_time: bool) -> Script {
    let (inner, queue) = (scene.clone(), queue.clone());
    scene.script("consumer").first(move |ctx| {
        let scene = inner.clone();
        let key = ctx.attach(queue.stream(), move |_| {
            Stage::Run(scene.work(time, "item"))
        });
        if is_one_at_a_time {
            ctx.one_at_a_time(key);
        }
    })
}

#[test]
fn stop_of_a_slow_consumer_loses_nothing() {
    for millis in [50, 500, 1_500] {
        for is_shutdown in [false, true] {
            simulate_seeds(3, async move |scene| {
                let queue = Queue::default();
                let script = consumer(&scene, &queue, millis * MS, false);
                let tree = scene.tree(None, Some(script)).await;
                scene.system.sleep(40 * millis * MS + MS).await;
                let ahead = queue.taken() - scene.count("item") - 1;
                assert!(
                    (1..=(1_000 / millis as usize).max(1)).contains(&ahead),
                    "{ahead}"
                );
                if is_shutdown {
                    scene.shut_down().await;
                } else {
                    tree.stop();
                }
                tree.stopped().await;
                assert_eq!(scene.count("item"), queue.taken());
                assert_eq!(scene.count("stop consumer"), 1);
            });
        }
    }
}

#[test]
fn items_that_a_stop_has_no_time_for_make_the_shutdown_fail() {
    simulate(async |scene| {
        let queue = Queue::default();
        scene.stage(consumer(&scene, &queue, 2 * SECOND, false));
        scene.system.sleep(MS).await;
        let result = scene.system.shutdown().await;
        let lost = queue.taken() - scene.count("item");
        assert!(
            lost > 0,
            "the first window is read before the pace is known"
        );
        let error = result.unwrap_err().to_string();
        let loss = format!("streams have read ahead (and {} like it)", lost - 1);
        assert!(error.contains(&loss), "{error}");
        assert_eq!(scene.count("stop consumer"), 1);
    });
}

#[test]
fn one_at_a_time_reads_an_item_when_the_last_handler_has_returned() {
    simulate(async |scene| {
        let queue = Queue::default();
        let stage = scene.stage(consumer(&scene, &queue, 10 * MS, true));
        scene.system.sleep(5 * MS).await;
        for handled in 0..20 {
            assert_eq!((scene.count("item"), queue.taken()), (handled, handled + 1));
            stage.tell(note("mail")).unwrap();
            scene.system.sleep(10 * MS).await;
        }
        stage.stop();
        stage.stopped().await;
        assert_eq!((scene.count("item"), queue.taken()), (21, 21));
    });
}

/// Returns a consumer that crashes at every third item. It logs `ahead` if it finds more than its own item taken.
fn fragile_consumer(scene: &Scene, queue: &Queue, before_the_call: fn()) -> Script {
    let (inner, queue) = (scene.clone(), queue.clone());
    scene.script("consumer").first(move |ctx| {
        let (scene, shared) = (inner.clone(), queue.clone());
        let rest = queue.stream().take(30 - queue.taken().min(30));
        let handle = move |number| {
            let (scene, queue) = (scene.clone(), shared.clone());
            Stage::Run(step(async move {
                scene.system.sleep(MS).await;
                scene.say(if queue.taken() == number {
                    "item"
                } else {
                    "ahead"
                });
                if number % 3 == 0 {
                    Err("bad item".into())
                } else {
                    Ok(())
                }
            }))
        };
        let key = ctx.attach_then(rest, handle, Stage::Act(act(|ctx| ctx.shut_down("done"))));
        before_the_call();
        ctx.one_at_a_time(key);
    })
}

async fn consume_with_crashes(scene: &Scene, before_the_call: fn()) {
    let (tree, queue) = (scene.tree(None, None).await, Queue::default());
    let script = fragile_consumer(scene, &queue, before_the_call);
    let child = Stage::child_with(move || script.clone()).backoff(MS, MS);
    let child = child.restart(Restart::Transient);
    let _consumer = tree.start_child("consumer", child).await.unwrap();
    while scene.count("stop consumer") == 0 {
        scene.system.sleep(MS).await;
    }
    assert_eq!((scene.count("item"), scene.count("ahead")), (30, 0));
    scene.shut_down().await;
}

#[test]
fn one_at_a_time_leaves_the_next_item_to_the_state_after_a_crash() {
    simulate(async |scene| consume_with_crashes(&scene, || {}).await);
}

#[test]
fn one_at_a_time_holds_although_another_thread_reads_the_stream_before_the_call() {
    within(20, || {
        for _ in 0..rounds(20) {
            let system = executors::builder_with(3).quiet().build().unwrap();
            let scene = Scene::new(&system);
            let test = consume_with_crashes(&scene, || std::thread::sleep(2 * MS));
            zctor::wait(test).unwrap();
        }
    });
}

#[test]
fn one_at_a_time_reads_nothing_behind_an_item_that_ready_holds() {
    simulate(async |scene| {
        let (stage, queue) = (scene.stage(scene.script("stage")), Queue::default());
        let numbers = queue.stream();
        let attach = act(|ctx| {
            let key = ctx.attach(numbers, |_| Stage::Held(act(|_| {})));
            ctx.one_at_a_time(key);
        });
        stage.act(attach).unwrap();
        scene.system.sleep(SECOND).await;
        assert_eq!(queue.taken(), 1);
        stage.permit(3).unwrap();
        scene.system.sleep(SECOND).await;
        assert_eq!(queue.taken(), 4);
    });
}

#[test]
fn end_of_a_stream_follows_the_items_that_ready_holds_also_in_a_stop() {
    for is_stopping in [false, true] {
        simulate(async move |scene| {
            let (stage, inner) = (scene.stage(scene.script("stage")), scene.clone());
            let attach = act(move |ctx| {
                let lines = stream::iter(["first", "second"]);
                let hold = move |line| {
                    let scene = inner.clone();
                    Stage::Held(act(move |_| scene.say(line)))
                };
                ctx.attach_then(lines, hold, note("end"));
            });
            stage.act(attach).unwrap();
            scene.system.sleep(SECOND).await;
            stage.permit(1).unwrap();
            scene.system.sleep(SECOND).await;
            assert_eq!(scene.lines(), ["first"]);
            stage.permit(1).unwrap();
            if is_stopping {
                stage.stop();
            }
            scene.shut_down().await;
            assert_eq!(scene.lines(), ["first", "second", "end", "stop stage"]);
        });
    }
}

/// Spawns a client whose answers come through a stream, 10 ms apart. Also returns a maker of requests.
fn client(scene: &Scene, is_marked: bool) -> (StageHandle, impl Fn() -> Act + use<>) {
    let (wire, requests) = unbounded_channel::<()>();
    let (stage, system) = (scene.stage(scene.script("client")), scene.system.clone());
    let answers = items(requests).then(move |()| system.sleep(10 * MS));
    let attach = act(move |ctx| {
        let key = ctx.attach(answers, |()| Stage::Answer);
        if is_marked {
            ctx.finish_before_stop(key);
        }
    });
    stage.act(attach).unwrap();
    let request = move || {
        let wire = wire.clone();
        act(move |_| _ = wire.send(()))
    };
    (stage, request)
}

#[test]
fn stream_of_answers_is_polled_in_a_stop_while_callers_wait() {
    for is_shutdown in [false, true] {
        simulate(async move |scene| {
            let (client, request) = client(&scene, true);
            let calls = [(); 3].map(|()| client.call(request()).send());
            if is_shutdown {
                scene.shut_down().await;
            } else {
                client.stop();
            }
            for call in calls {
                call.await.unwrap();
            }
            client.stopped().await;
            assert_eq!(scene.elapsed(), 30 * MS);
        });
    }
}

#[test]
fn stream_of_answers_delays_no_stop_without_a_caller() {
    simulate(async |scene| {
        let (_client, _request) = client(&scene, true);
        scene.shut_down().await;
        assert_eq!(scene.elapsed(), NOW);
    });
}

#[test]
fn other_stream_is_not_read_while_a_stop_waits_for_answers() {
    simulate(async |scene| {
        let ((client, request), (lines, unread)) = (client(&scene, true), unbounded_channel());
        let attach = act(|ctx| _ = ctx.attach(items(unread), note));
        client.act(attach).unwrap();
        let call = client.call(request()).send();
        client.stop();
        scene.system.sleep(MS).await;
        let _ = lines.send("late");
        call.await.unwrap();
        client.stopped().await;
        assert_eq!(scene.lines(), ["stop client"]);
    });
}

#[test]
fn callers_that_a_stop_cuts_off_are_reported() {
    within(20, || {
        let mut process = child_process(|| {
            let sim = Sim::new(0);
            let scene = Scene::new(sim.system());
            let (client, request) = client(&scene, false);
            let calls = [(); 3].map(|()| client.call(request()).send());
            // Their callers have an error, so they are no loss.
            sim.block_on(scene.shut_down()).unwrap();
            assert!(client.stopped().wait().unwrap().is_orderly());
            for call in calls {
                sim.block_on(call).unwrap().unwrap_err();
            }
        });
        let output = process.output().unwrap();
        let stderr = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.success(), "{stderr}");
        assert_eq!(
            stderr.matches("callers still wait: 3").count(),
            1,
            "{stderr}"
        );
        assert!(stderr.contains("`ctx.finish_before_stop`"), "{stderr}");
    });
}

#[test]
fn stream_that_is_always_ready_delays_a_shutdown_only_by_the_wait_for_quiet_and_its_window() {
    simulate(async |scene| {
        let queue = Queue::default();
        scene.stage(consumer(&scene, &queue, 30 * MS, false));
        scene.system.sleep(MS).await;
        scene.shut_down().await;
        assert_eq!(scene.count("item"), queue.taken());
        assert!(scene.elapsed() <= QUIET + 18 * 30 * MS);
    });
}

#[test]
fn tick_waits_for_at_most_two_items_that_were_read_ahead() {
    simulate(async |scene| {
        let stage = scene.stage(consumer(&scene, &Queue::default(), 30 * MS, false));
        let tick = act(|ctx| _ = ctx.send_every(100 * MS, || note("tick")));
        scene.system.sleep(MS).await;
        stage.act(tick).unwrap();
        scene.system.sleep(2 * SECOND).await;
        let ticks = scene.times("tick");
        assert!(ticks.len() >= 19, "{ticks:?}");
        for (number, time) in (1..).zip(ticks) {
            // The first handler has delayed the start of the timer.
            assert!(time <= (30 + number * 100 + 2 * 30) * MS, "{time:?}");
        }
    });
}

#[test]
fn timers_that_outrun_their_handlers_starve_no_stream() {
    simulate(async |scene| {
        let stage = scene.stage(consumer(&scene, &Queue::default(), 10 * MS, false));
        for _ in 0..3 {
            let scene = scene.clone();
            let tick = move || Stage::Run(scene.work(10 * MS, "tick"));
            stage.act(act(|ctx| _ = ctx.send_every(MS, tick))).unwrap();
        }
        scene.system.sleep(SECOND).await;
        let counts = ["item", "tick"].map(|it| scene.count(it));
        assert!(counts.iter().all(|it| *it >= 45), "{counts:?}");
    });
}

#[test]
fn timer_does_not_overtake_the_earlier_output_of_a_future() {
    simulate(async |scene| {
        let stage = scene.stage(consumer(&scene, &Queue::default(), 30 * MS, false));
        let request = act(|ctx| {
            ctx.pipe(ctx.system().sleep(MS), |()| note("answer"));
            ctx.send_after(2 * MS, note("timeout"));
        });
        scene.system.sleep(MS).await;
        stage.act(request).unwrap();
        scene.system.sleep(SECOND).await;
        let mut lines = scene.lines();
        lines.retain(|it| it != "item");
        assert_eq!(lines, ["answer", "timeout"]);
    });
}

/// Returns the calls of `ready` for each line of a hub that writes 8 lines at a time.
async fn calls_for_a_line(scene: &Scene, streams: usize, stops: bool) -> usize {
    const LINES: usize = 1_600;
    let script = scene.script("hub");
    let (calls, written) = (Arc::clone(&script.calls_of_ready), Queue::default());
    let (hub, counter) = (scene.stage(script), Arc::clone(&written.0));
    let line = move |()| {
        let counter = Arc::clone(&counter);
        let done = move |()| {
            counter.fetch_add(1, SeqCst);
            Stage::Permit(1)
        };
        Stage::Held(act(|ctx| _ = ctx.pipe(ctx.system().sleep(MS), done)))
    };
    let connect = act(move |ctx| {
        for _ in 0..streams {
            let lines = stream::repeat(()).take(LINES / streams);
            ctx.attach(lines.chain(stream::pending()), line.clone());
        }
    });
    hub.act(connect).unwrap();
    scene.system.sleep(SECOND).await;
    hub.permit(8).unwrap();
    if stops {
        hub.stop();
    }
    scene.system.sleep(SECOND).await;
    assert_eq!(written.taken(), LINES);
    calls.load(SeqCst) / LINES
}

#[test]
fn item_costs_the_same_with_200_streams_as_with_one_also_in_a_stop() {
    simulate_seeds(1, async |scene| {
        let with_one = calls_for_a_line(&scene, 1, false).await;
        for stops in [false, true] {
            let with_many = calls_for_a_line(&scene, 200, stops).await;
            assert!(with_many <= 2 * with_one, "{with_many} and {with_one}");
        }
    });
}
