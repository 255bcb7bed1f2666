//! Outside a shutdown, the default timeout of a child kills a child that hangs, and not one that works off its queue.

use std::time::Duration;

use zctor::ActorPool;
use zctor::prelude::*;

use crate::scripted::{
    LIMIT, MS, SECOND, Scene, Script, Stage, StageHandle, act, hang, simulate_seeds,
};
use crate::support::rounds;

const JOBS: usize = 60;

fn simulate(test: impl AsyncFn(Scene) + Send + 'static) {
    simulate_seeds(rounds(10), test);
}

/// Queues 18 s of work.
fn fill(scene: &Scene, stage: &StageHandle) {
    (0..JOBS).for_each(|_| stage.run(scene.work(300 * MS, "job")).unwrap());
}

fn pool(scene: &Scene) -> ActorPool<Stage> {
    let script = scene.script("worker");
    Stage::pool(&scene.system, 2, move |_| script.clone())
}

async fn child_of(parent: &StageHandle, child: Child<Stage>) -> StageHandle {
    let (sender, spawned) = oneshot::async_channel();
    let spawn = act(|ctx| sender.send(ctx.spawn_child(child).unwrap()).unwrap());
    parent.act(spawn).unwrap();
    spawned.await.unwrap()
}

#[test]
fn dropped_pool_handles_all_its_queues() {
    simulate(async |scene| {
        let pool = pool(&scene);
        pool.workers().for_each(|it| fill(&scene, &it));
        drop(pool);
        scene.system.idle().await.unwrap();
        scene.shut_down().await;
        assert_eq!(scene.count("job"), 2 * JOBS);
        assert_eq!(scene.times("stop worker"), [18 * SECOND; 2]);
    });
}

#[test]
fn removed_worker_handles_its_queue_and_the_future_of_its_last_message() {
    simulate(async |scene| {
        let pool = pool(&scene);
        let (last, write) = (
            pool.workers().last().unwrap(),
            scene.work(3 * SECOND, "write"),
        );
        fill(&scene, &last);
        let write = act(|ctx| _ = ctx.spawn(async { write.await.unwrap() }));
        last.act(write).unwrap();
        pool.resize(1).await.unwrap();
        assert_eq!((scene.count("job"), scene.count("write")), (JOBS, 1));
        assert_eq!(scene.times("stop worker"), [21 * SECOND]);
    });
}

#[test]
fn removed_worker_finishes_long_jobs() {
    simulate(async |scene| {
        let pool = pool(&scene);
        let last = pool.workers().last().unwrap();
        (0..3).for_each(|_| last.run(scene.work(50 * SECOND, "job")).unwrap());
        pool.resize(1).await.unwrap();
        assert_eq!(scene.times("stop worker"), [150 * SECOND]);
    });
}

#[test]
fn shutdown_during_a_resize_kills_a_hung_worker_in_time_for_the_others() {
    simulate(async |scene| {
        let pool = pool(&scene);
        pool.workers().last().unwrap().run(hang()).unwrap();
        let _ = scene.system.timeout(10 * SECOND, pool.resize(1)).await;
        scene.failed_shutdown().await;
        assert_eq!(scene.count("stop worker"), 1);
        assert!(scene.elapsed() < 10 * SECOND + LIMIT);
    });
}

#[test]
fn stopped_parent_waits_for_the_queue_of_its_grandchild() {
    simulate(async |scene| {
        let parent = scene.stage(scene.script("parent"));
        let child = child_of(&parent, Stage::child(scene.script("child"))).await;
        let grandchild = child_of(&child, Stage::child(scene.script("grandchild"))).await;
        fill(&scene, &grandchild);
        parent.stop();
        parent.stopped().await;
        assert_eq!(scene.count("job"), JOBS);
        assert!(child.stopped().await.is_orderly());
    });
}

#[test]
fn worker_that_hangs_behind_its_queue_is_killed() {
    simulate(async |scene| {
        let pool = pool(&scene);
        let worker = pool.workers().last().unwrap();
        fill(&scene, &worker);
        worker.run(hang()).unwrap();
        pool.resize(1).await.unwrap();
        assert_eq!((scene.count("job"), scene.count("stop worker")), (JOBS, 0));
        assert!((77 * SECOND..=78 * SECOND).contains(&scene.elapsed()));
    });
}

/// Ends a parent whose child has a backlog, and returns the time until it has exited.
async fn time_of_end(
    scene: &Scene,
    child: Child<Stage>,
    end: impl FnOnce(&StageHandle),
) -> Duration {
    let parent = scene.stage(scene.script("parent"));
    fill(scene, &child_of(&parent, child).await);
    end(&parent);
    parent.stopped().await;
    scene.elapsed()
}

#[test]
fn timeout_that_the_program_has_chosen_stays() {
    simulate(async |scene| {
        let child = Stage::child(scene.script("child")).shutdown(5 * SECOND);
        assert_eq!(time_of_end(&scene, child, |it| it.stop()).await, 5 * SECOND);
    });
}

#[supervisor(strategy = one_for_all)]
enum Group {
    #[child]
    Base(Stage),
    #[child(restart = temporary)]
    Import(Stage),
}

impl GroupChildren for Script {
    fn base(&mut self, _: &GroupHandle) -> Child<Stage> {
        Stage::child(self.clone())
    }
    fn import(&mut self, _: &GroupHandle) -> Child<Stage> {
        Stage::child(self.clone())
    }
}

#[test]
fn restart_of_a_group_does_not_wait_for_the_backlog_of_a_temporary_child() {
    simulate(async |scene| {
        let group = Group::start(&scene.system, scene.script("child"))
            .await
            .unwrap();
        fill(&scene, &group.import());
        group.base().act(act(|ctx| ctx.fail("broken"))).unwrap();
        group.base().ask(scene.work(MS, "answer")).await.unwrap();
        assert_eq!(scene.elapsed(), 5 * SECOND + MS);
    });
}

#[test]
fn crash_of_a_parent_does_not_wait_for_a_backlog() {
    simulate(async |scene| {
        let child = Stage::child(scene.script("child"));
        let crash = |parent: &StageHandle| parent.act(act(|ctx| ctx.fail("broken"))).unwrap();
        assert_eq!(time_of_end(&scene, child, crash).await, 5 * SECOND);
    });
}
