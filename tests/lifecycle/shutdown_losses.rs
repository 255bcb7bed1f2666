//! The losses that make a shutdown fail, the drops that do not, and the text of its error.

use std::error::Error;
use std::future::pending;
use std::sync::{Arc, OnceLock};

use futures_util::future::join;
use futures_util::{FutureExt, stream};
use zctor::ExitReason;
use zctor::prelude::*;
use zctor::supervising::Restart;

use crate::scripted::{
    Cache, HOUR, LIMIT, MS, Plan, QUIET, SECOND, Scene, Stage, Store, StoreHandle, Tree, act,
    assert_says, disk_is_full, hang, is_caused_by_the_disk, note, pass, simulate, step,
};

/// Returns an actor that stops first. All older ones then run for another second.
fn stopped_early(scene: &Scene) -> StoreHandle {
    let inner = scene.clone();
    let slow = scene.script("slow");
    scene.cache(slow.stopping(move || inner.work(SECOND, "saved")));
    scene.store(scene.script("store"))
}

#[test]
fn failed_last_save_is_an_error_with_its_source() {
    simulate(async |scene| {
        scene.store(scene.script("store"));
        let stage = scene.stage(scene.script("stage").stopping(disk_is_full));
        let error = scene.failed_shutdown().await;
        assert_says(&error, "the system `sim` did not shut down gracefully; ");
        assert_says(&error, &format!("actor {} has crashed", stage.label()));
        assert_says(&error, "on_stop");
        assert!(is_caused_by_the_disk(&error), "{error:?}");
        assert!(error.killed().is_empty());
        assert_eq!(scene.count("stop store"), 1);
    });
}

#[test]
fn crash_names_its_cause_and_the_tells_behind_it() {
    simulate(async |scene| {
        let stage = scene.stage(scene.script("stage"));
        stage.run(scene.work(MS, "row")).unwrap();
        stage.run(disk_is_full()).unwrap();
        (0..96).for_each(|_| stage.tell(note("row")).unwrap());
        let error = scene.failed_shutdown().await;
        assert_says(&error, "has crashed");
        assert_says(&error, "has dropped the message `Note` (and 95 like it)");
        assert!(is_caused_by_the_disk(&error), "{error:?}");
    });
}

#[test]
fn many_equal_crashes_do_not_hide_another() {
    simulate(async |scene| {
        let store = scene.store(scene.script("store").stopping(disk_is_full));
        let script = scene.script("stage");
        let script = script.stopping(|| step(async { Err("no route".into()) }));
        (0..20).for_each(|_| _ = scene.stage(script.clone()));
        let error = scene.failed_shutdown().await;
        assert_eq!(error.to_string().matches("no route").count(), 3, "{error}");
        assert_says(&error, "; other losses: 17");
        assert_says(&error, &format!("actor {} has crashed", store.label()));
        assert_eq!(error.source().unwrap().to_string(), "no route");
    });
}

#[test]
fn refusals_are_counted_together_only_for_the_same_sender_and_receiver() {
    simulate(async |scene| {
        let stores = ["first", "second"].map(|it| scene.store(scene.script(it)));
        let stages = ["one", "other"].map(|it| scene.stage(scene.script(it)));
        for store in &stores {
            store.stop();
            store.stopped().await;
        }
        for stage in &stages {
            stage.run(scene.work(MS, "row")).unwrap();
        }
        let refusals = [(0, 0, 4), (0, 1, 3), (1, 1, 2)];
        for (stage, store, count) in refusals {
            for _ in 0..count {
                let store = stores[store].clone();
                let flush = step(async move { Ok(store.note("row".to_owned())?) });
                stages[stage].run(flush).unwrap();
            }
        }
        let error = scene.failed_shutdown().await.to_string();
        for (stage, store, count) in refusals {
            let parts = [
                format!("actor {} was refused", stages[stage].label()),
                stores[store].label().to_string(),
                format!("(and {} like it)", count - 1),
            ];
            let is_named = |loss: &str| parts.iter().all(|it| loss.contains(it));
            assert!(error.split("; ").any(is_named), "no {parts:?} in: {error}");
        }
    });
}

#[test]
fn crash_or_kill_before_the_shutdown_is_no_loss() {
    simulate(async |scene| {
        let [crashed, killed] = ["crashed", "killed"].map(|it| scene.stage(scene.script(it)));
        let failing = crashed.ask(disk_is_full()).send();
        let _ = crashed.tell(note("dropped"));
        killed.run(hang()).unwrap();
        killed.tell(note("dropped")).unwrap();
        failing.await.unwrap_err();
        killed.kill();
        scene.shut_down().await;
        assert_eq!(scene.count("dropped"), 0);
    });
}

#[test]
fn kill_during_the_shutdown_is_a_loss() {
    simulate(async |scene| {
        let stage = scene.stage(scene.script("stage"));
        stage.run(hang()).unwrap();
        let kill = async {
            scene.system.sleep(SECOND).await;
            stage.kill();
        };
        let (error, ()) = join(scene.failed_shutdown(), kill).await;
        assert_says(&error, &format!("actor {} was killed", stage.label()));
        assert!(error.source().is_none());
        assert_eq!(scene.elapsed(), SECOND);
    });
}

#[test]
fn error_for_a_killed_backlog_recommends_idle() {
    for backlog in [0, 20] {
        simulate(async move |scene| {
            let stage = scene.stage(scene.script("stage"));
            for _ in 0..=backlog {
                stage.run(scene.work(HOUR, "row")).unwrap();
            }
            let error = scene.failed_shutdown().await;
            assert_eq!(error.killed(), [stage.label()]);
            assert_eq!(scene.elapsed(), LIMIT);
            let hint =
                "with 20 queued); to let queued messages finish, await `system.idle()` first";
            assert_eq!(error.to_string().contains(hint), backlog > 0, "{error}");
            assert_eq!(error.to_string().contains("idle"), backlog > 0, "{error}");
        });
    }
}

#[test]
fn kill_by_a_parent_is_a_loss_only_after_the_default_timeout() {
    for timeout in [None, Some(SECOND)] {
        simulate(async move |scene| {
            let tree = scene.tree(None, None).await;
            let child = Store::child(scene.script("store")).restart(Restart::Temporary);
            let child = timeout.into_iter().fold(child, Child::shutdown);
            let store = tree.start_child("store", child).await.unwrap();
            store.run(hang()).unwrap();
            store.note("dropped".to_owned()).unwrap();
            if timeout.is_some() {
                scene.shut_down().await;
            } else {
                let error = scene.failed_shutdown().await;
                assert_eq!(error.killed(), [store.label()]);
                assert_says(&error, "killed after the default timeout of 5s");
                assert_says(&error, "await `system.idle()` first");
            }
            assert_eq!(scene.elapsed(), QUIET + timeout.unwrap_or(5 * SECOND));
        });
    }
}

#[test]
fn held_tell_is_a_loss_and_a_held_timer_is_none() {
    simulate(async |scene| {
        let stage = scene.stage(scene.script("stage"));
        stage.held(act(|_| {})).unwrap();
        let error = scene.failed_shutdown().await;
        let loss = format!("actor {} has dropped the message `Held`", stage.label());
        assert_says(&error, &loss);
        assert!(error.source().is_none());
    });
    simulate(async |scene| {
        let script = scene.script("stage");
        scene.stage(script.first(|ctx| _ = ctx.send_after(MS, Stage::Held(act(|_| {})))));
        scene.system.sleep(SECOND).await;
        scene.shut_down().await;
    });
}

#[test]
fn held_output_item_or_message_to_itself_is_a_loss() {
    fn held() -> Stage {
        Stage::Held(act(|_| {}))
    }
    type Start = fn(&mut Context<Stage>);
    let cases: [(Start, _); 3] = [
        (|ctx| _ = ctx.pipe(async {}, |()| held()), "the futures"),
        (
            |ctx| _ = ctx.attach(stream::repeat(()), |()| held()),
            "the items",
        ),
        (
            |ctx| ctx.send(held()).unwrap(),
            "the messages that it has sent to itself",
        ),
    ];
    for (start, loss) in cases {
        simulate(async move |scene| {
            let stage = scene.stage(scene.script("stage"));
            stage.act(act(start)).unwrap();
            scene.system.sleep(SECOND).await;
            let error = scene.failed_shutdown().await;
            assert_says(&error, &format!("has dropped {loss}"));
            assert_eq!(scene.elapsed(), SECOND);
        });
    }
}

#[test]
fn tell_to_a_reserved_actor_is_a_loss_and_an_ask_is_none() {
    simulate(async |scene| {
        let seat = Stage::reserve(&scene.system);
        seat.handle().tell(note("row")).unwrap();
        let error = scene.failed_shutdown().await;
        assert_says(&error, "has dropped the message `Note`");
    });
    simulate(async |scene| {
        let seat = Stage::reserve(&scene.system);
        let ask = seat.handle().ask(hang()).send();
        scene.shut_down().await;
        assert!(ask.await.unwrap_err().is_stopped());
    });
}

#[test]
fn unanswered_caller_replaced_message_and_pending_timer_are_no_loss() {
    simulate(async |scene| {
        let stage = scene.stage(scene.script("stage"));
        let call = stage.call(act(|ctx| _ = ctx.send_after(HOUR, Stage::Answer)));
        let call = call.send();
        stage.run(scene.work(2 * MS, "work")).unwrap();
        let meanwhile = async {
            scene.system.sleep(MS).await;
            stage.newest(scene.work(MS, "old")).unwrap();
            stage.newest(scene.work(MS, "new")).unwrap();
        };
        join(scene.shut_down(), meanwhile).await;
        call.await.unwrap_err();
        assert_eq!(scene.lines(), ["work", "new", "stop stage"]);
    });
}

#[test]
fn endless_future_of_a_handler_is_a_loss_but_leaves_time_for_each_on_stop() {
    simulate(async |scene| {
        let store = scene.store(scene.script("store")).recipient(Store::Note);
        let stage = scene.stage(scene.script("stage").flushing(store, "flush"));
        stage.act(act(|ctx| _ = ctx.spawn(pending()))).unwrap();
        let error = scene.failed_shutdown().await;
        assert_says(&error, "dropped the futures that its handlers have started");
        assert!(error.killed().is_empty());
        assert_eq!(scene.lines(), ["stop stage", "flush", "stop store"]);
    });
}

#[test]
fn endless_future_or_output_after_on_stop_is_a_loss() {
    type Start = fn(&mut Context<Stage>);
    let cases: [(Start, _); 2] = [
        (|ctx| _ = ctx.spawn(pending()), "the futures"),
        (
            |ctx| _ = ctx.pipe(async {}, |()| Stage::Answer),
            "the outputs",
        ),
    ];
    for (start, loss) in cases {
        simulate(async move |scene| {
            scene.stage(scene.script("stage").last(start));
            let error = scene.failed_shutdown().await;
            assert_says(&error, &format!("has dropped {loss}"));
        });
    }
}

#[test]
fn dropped_ask_whose_caller_has_left_is_a_loss() {
    simulate(async |scene| {
        let stage = scene.stage(scene.script("stage"));
        stage.run(scene.work(SECOND, "work")).unwrap();
        stage.act(act(|ctx| ctx.fail("broken"))).unwrap();
        let waiting = stage.ask(scene.work(MS, "answered")).send();
        drop(stage.ask(scene.work(MS, "departed")).send());
        let error = scene.failed_shutdown().await;
        assert!(waiting.await.unwrap_err().is_stopped());
        assert_says(&error, "has dropped the message `Ask`");
    });
}

#[test]
fn flush_to_a_younger_enum_is_refused_and_a_loss() {
    simulate(async |scene| {
        let younger = Arc::new(OnceLock::new());
        let found = Arc::clone(&younger);
        let script = scene.script("stage");
        let stage = scene.stage(script.stopping(move || pass(found.get().unwrap(), "flush")));
        let store = scene.store(scene.script("store"));
        younger.get_or_init(|| store.recipient(Store::Note));
        let error = scene.failed_shutdown().await;
        assert_says(&error, &format!("actor {} was refused", stage.label()));
        let source = error.source().unwrap().to_string();
        assert!(source.contains(&store.label().to_string()), "{source}");
        assert!(matches!(stage.stopped().await, ExitReason::Shutdown));
    });
}

#[test]
fn flush_to_a_parent_is_a_loss_unless_the_child_drops_it() {
    for is_dropped in [false, true] {
        simulate(async move |scene| {
            let inner = scene.clone();
            scene.stage(scene.script("parent").first(move |ctx| {
                let parent = ctx.handle();
                let child = inner.script("child").stopping(move || {
                    let sent = parent.note("goodbye".to_owned());
                    if is_dropped {
                        sent.or_drop();
                        return step(async { Ok(()) });
                    }
                    step(async { Ok(sent?) })
                });
                ctx.spawn_child(Cache::child(child)).unwrap();
            }));
            assert_eq!(scene.system.shutdown().await.is_ok(), is_dropped);
            assert_eq!(scene.lines(), ["stop parent", "stop child"]);
        });
    }
}

#[test]
fn refusal_in_a_handler_is_a_loss_but_no_crash_unless_it_becomes_a_string() {
    for is_string in [false, true] {
        simulate(async move |scene| {
            let stage = scene.stage(scene.script("stage"));
            let store = stopped_early(&scene);
            let meanwhile = async {
                store.stopped().await;
                let refused = pass(&store.recipient(Store::Note), "row");
                let handler = step(async move {
                    match refused.await {
                        Err(refusal) if is_string => Err(refusal.to_string().into()),
                        other => other,
                    }
                });
                stage.run(handler).unwrap();
                stage.tell(note("next")).unwrap();
            };
            let (error, ()) = join(scene.failed_shutdown(), meanwhile).await;
            let (words, handled) = if is_string {
                ("has crashed", 0)
            } else {
                ("was refused", 1)
            };
            assert_says(&error, words);
            assert_eq!(
                [scene.count("next"), scene.count("stop stage")],
                [handled; 2]
            );
        });
    }
}

#[test]
fn refusal_in_the_handler_of_a_timer_or_a_monitor_is_no_loss() {
    simulate(async |scene| {
        let stage = scene.stage(scene.script("stage"));
        let (store, inner) = (stopped_early(&scene), scene.clone());
        let watch = act(move |ctx| {
            let to = store.recipient(Store::Note);
            let ping = move || {
                let (scene, ping) = (inner.clone(), pass(&to, "ping"));
                Stage::Run(step(async move {
                    ping.await.inspect_err(|_| scene.say("refused"))
                }))
            };
            ctx.send_after(500 * MS, ping());
            ctx.monitor(&store, move |_| ping());
        });
        stage.act(watch).unwrap();
        scene.shut_down().await;
        assert_eq!((scene.count("refused"), scene.count("stop stage")), (2, 1));
    });
}

#[test]
fn start_that_is_refused_is_no_crash_but_a_loss() {
    for is_supervised in [false, true] {
        simulate(async move |scene| {
            let store = stopped_early(&scene);
            let late = async {
                store.stopped().await;
                let to = store.recipient(Store::Note);
                let script = scene.script("late").starting(move || pass(&to, "hello"));
                if is_supervised {
                    let plan = Plan {
                        top: Some(script),
                        ..Plan::default()
                    };
                    let tree = Tree::spawn(&scene.system, plan);
                    tree.stopped().await
                } else {
                    scene.stage(script).stopped().await
                }
            };
            let (error, reason) = join(scene.failed_shutdown(), late).await;
            assert!(matches!(reason, ExitReason::Shutdown), "{reason}");
            assert_says(&error, "was refused");
            assert!(!error.to_string().contains("crashed"), "{error}");
        });
    }
}

#[test]
fn batch_of_items_starts_work_and_the_read_that_has_closed_it_does_not() {
    #[actor]
    enum Packer {
        #[batch(max = 100, within = "1h")]
        Row(u32),
        Tick,
    }

    #[handlers]
    impl PackerActor for Scene {
        fn on_start(&mut self, ctx: &mut Context<Packer>) {
            ctx.attach(stream::iter(0..3), Packer::Row);
            let pause = self.system.sleep(MS);
            ctx.pipe(pause, |()| Packer::Tick);
        }
        fn row(&mut self, _: Batch<u32>, ctx: &mut Context<Packer>) {
            ctx.spawn(self.work(SECOND, "written").map(drop));
        }
        fn tick(&mut self, ctx: &mut Context<Packer>) {
            ctx.spawn(pending());
        }
    }

    simulate(async |scene| {
        let _packer = Packer::spawn(&scene.system, scene.clone());
        scene.system.sleep(2 * MS).await;
        scene.shut_down().await;
        assert_eq!(scene.times("written"), [MS + SECOND]);
    });
}
