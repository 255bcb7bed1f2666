//! A graceful stop waits for the futures that are work, and drops the others.

use std::future::pending;

use futures_util::stream;
use zctor::prelude::*;

use crate::scripted::{
    MS, NOW, SECOND, Scene, Script, Stage, StageHandle, act, note, simulate, step,
};

#[derive(Clone, Copy)]
enum End {
    Stop,
    LastHandle,
    Shutdown,
}

const ENDS: [End; 3] = [End::Stop, End::LastHandle, End::Shutdown];

impl End {
    async fn of(self, scene: &Scene, stage: StageHandle) {
        let exit = stage.stopped();
        match self {
            End::Stop => stage.stop(),
            End::LastHandle => drop(stage),
            End::Shutdown => scene.shut_down().await,
        }
        assert!(exit.await.is_orderly());
    }
}

fn spawn(scene: &Scene, script: Script) -> StageHandle {
    Stage::spawn(&scene.system, script)
}

#[test]
fn writes_of_handlers_finish_and_an_accept_loop_delays_nothing() {
    for end in ENDS {
        simulate(async move |scene| {
            let script = scene.script("stage").first(|ctx| _ = ctx.spawn(pending()));
            let stage = spawn(&scene, script);
            for _ in 0..10 {
                let piped = scene.work(20 * MS, "write");
                let spawned = scene.work(20 * MS, "write");
                let start = act(|ctx| {
                    ctx.pipe(piped, |_| note("output"));
                    ctx.spawn(async { spawned.await.unwrap() });
                });
                stage.act(start).unwrap();
            }
            end.of(&scene, stage).await;
            assert_eq!((scene.count("write"), scene.count("output")), (20, 10));
            assert_eq!(scene.lines().last().unwrap(), "stop stage");
            assert_eq!(scene.elapsed(), 20 * MS);
        });
    }
}

#[test]
fn future_of_a_timer_handler_is_work() {
    for end in ENDS {
        simulate(async move |scene| {
            let script = scene.script("stage").first(|ctx| {
                let save = act(|ctx| _ = ctx.pipe(ctx.system().sleep(SECOND), |()| note("saved")));
                ctx.send_after(MS, Stage::Act(save));
            });
            let stage = spawn(&scene, script);
            scene.system.sleep(2 * MS).await;
            end.of(&scene, stage).await;
            assert_eq!(scene.lines(), ["saved", "stop stage"]);
        });
    }
}

#[test]
fn mail_after_the_output_of_a_read_starts_work_again() {
    for end in ENDS {
        simulate(async move |scene| {
            let script = scene.script("stage").first(|ctx| {
                let read_on = act(|ctx| _ = ctx.spawn(pending()));
                ctx.pipe(async {}, |()| Stage::Act(read_on));
            });
            let stage = spawn(&scene, script);
            scene.system.sleep(SECOND).await;
            let save = act(|ctx| _ = ctx.pipe(ctx.system().sleep(SECOND), |()| note("saved")));
            stage.act(save).unwrap();
            end.of(&scene, stage).await;
            assert_eq!(scene.lines(), ["saved", "stop stage"]);
            assert_eq!(scene.elapsed(), 2 * SECOND);
        });
    }
}

#[test]
fn stop_waits_five_seconds_for_an_endless_future() {
    simulate(async |scene| {
        let stage = spawn(&scene, scene.script("stage"));
        stage.act(act(|ctx| _ = ctx.spawn(pending()))).unwrap();
        End::Stop.of(&scene, stage).await;
        assert_eq!(scene.times("stop stage"), [5 * SECOND]);
        scene.shut_down().await;
    });
}

#[test]
fn abort_at_stop_drops_a_future_and_those_that_its_output_starts() {
    for end in ENDS {
        simulate(async move |scene| {
            let stage = spawn(&scene, scene.script("stage"));
            let poll = act(|ctx| {
                let again = act(|ctx| _ = ctx.spawn(pending()));
                let answered = ctx.pipe(async {}, |()| Stage::Act(again));
                let unanswered = ctx.pipe(ctx.system().sleep(2 * SECOND), |()| note("late"));
                ctx.abort_at_stop(answered);
                ctx.abort_at_stop(unanswered);
            });
            stage.act(poll).unwrap();
            scene.system.sleep(SECOND).await;
            end.of(&scene, stage).await;
            assert_eq!(scene.lines(), ["stop stage"]);
            assert_eq!(scene.elapsed(), SECOND);
        });
    }
}

#[test]
fn future_with_abort_at_stop_still_runs_while_a_caller_waits() {
    for end in [End::Stop, End::Shutdown] {
        simulate(async move |scene| {
            let stage = spawn(&scene, scene.script("stage"));
            let fetch = act(|ctx| {
                let answer = ctx.pipe(ctx.system().sleep(SECOND), |()| Stage::Answer);
                ctx.abort_at_stop(answer);
            });
            let call = stage.call(fetch).send();
            end.of(&scene, stage).await;
            call.await.unwrap();
            assert_eq!(scene.elapsed(), SECOND);
        });
    }
}

#[test]
fn finish_before_stop_keeps_a_future_from_on_start() {
    for end in ENDS {
        simulate(async move |scene| {
            let script = scene.script("stage").first(|ctx| {
                ctx.pipe(ctx.system().sleep(2 * SECOND), |()| note("unmarked"));
                let marked = ctx.pipe(ctx.system().sleep(SECOND), |()| note("marked"));
                ctx.finish_before_stop(marked);
            });
            end.of(&scene, spawn(&scene, script)).await;
            assert_eq!(scene.lines(), ["marked", "stop stage"]);
            assert_eq!(scene.elapsed(), SECOND);
        });
    }
}

#[test]
fn later_mark_replaces_an_earlier_one() {
    simulate(async |scene| {
        let stage = spawn(&scene, scene.script("stage"));
        let start = act(|ctx| {
            let kept = ctx.pipe(ctx.system().sleep(SECOND), |()| note("kept"));
            ctx.abort_at_stop(kept);
            ctx.finish_before_stop(kept);
            let endless = ctx.spawn(pending());
            ctx.finish_before_stop(endless);
            let give_up = act(move |ctx| ctx.abort_at_stop(endless));
            ctx.pipe(ctx.system().sleep(MS), |()| Stage::Act(give_up));
        });
        stage.act(start).unwrap();
        End::Stop.of(&scene, stage).await;
        assert_eq!(scene.lines(), ["kept", "stop stage"]);
        assert_eq!(scene.elapsed(), SECOND);
    });
}

#[test]
fn crash_and_kill_wait_for_no_future() {
    simulate(async |scene| {
        let [crashed, killed] = ["crashed", "killed"].map(|it| spawn(&scene, scene.script(it)));
        for stage in [&crashed, &killed] {
            stage.act(act(|ctx| _ = ctx.spawn(pending()))).unwrap();
            stage.ask(step(async { Ok(()) })).await.unwrap();
        }
        crashed.run(step(async { Err("broken".into()) })).unwrap();
        killed.kill();
        assert!(!crashed.stopped().await.is_orderly());
        assert!(!killed.stopped().await.is_orderly());
        assert_eq!(scene.elapsed(), NOW);
    });
}

#[test]
fn timer_or_stream_that_outruns_its_handler_keeps_no_actor_alive() {
    for has_timer in [true, false] {
        simulate(async move |scene| {
            let inner = scene.clone();
            let script = scene.script("stage").first(move |ctx| {
                let scene = inner.clone();
                let work = move || Stage::Run(scene.work(100 * MS, "work"));
                if has_timer {
                    ctx.send_every(90 * MS, work);
                } else {
                    ctx.attach(stream::repeat(()), move |()| work());
                }
            });
            let stage = spawn(&scene, script);
            scene.system.sleep(3 * SECOND).await;
            End::LastHandle.of(&scene, stage).await;
            assert!(scene.elapsed() <= 4_200 * MS, "{:?}", scene.elapsed());
        });
    }
}

#[test]
fn drop_of_the_last_handle_gives_work_a_minute() {
    simulate(async |scene| {
        let (stage, upload) = (
            spawn(&scene, scene.script("stage")),
            scene.work(45 * SECOND, "upload"),
        );
        let start = act(|ctx| {
            ctx.pipe(upload, |_| note("output"));
            ctx.spawn(pending());
        });
        stage.act(start).unwrap();
        End::LastHandle.of(&scene, stage).await;
        assert_eq!(scene.lines(), ["upload", "output", "stop stage"]);
        assert_eq!(scene.elapsed(), 60 * SECOND);
    });
}

#[test]
fn future_that_on_stop_starts_finishes_before_the_exit() {
    for end in ENDS {
        simulate(async move |scene| {
            let log = scene.clone();
            let script = scene.script("stage").last(move |ctx| {
                let save = log.work(SECOND, "saved");
                ctx.spawn(async { save.await.unwrap() });
            });
            end.of(&scene, spawn(&scene, script)).await;
            assert_eq!(scene.lines(), ["stop stage", "saved"]);
        });
    }
}
