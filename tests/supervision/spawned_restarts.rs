//! A child of `spawn_child` with a restart type is restarted like the only child of a supervisor.

use std::sync::atomic::AtomicU32;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use crate::crew::{Hand, HandHandle, Log, Worker};
use crate::executors;
use crate::support::{eventually, rounds, within};
use zctor::prelude::*;
use zctor::sim::{self, Sim};
use zctor::supervising::Restart::{self, Permanent, Temporary, Transient};
use zctor::{EventKind, EventKinds, Exit, ExitReason};

const SECOND: Duration = Duration::from_secs(1);
const MINUTE: Duration = Duration::from_secs(60);

#[derive(Debug, Clone, Copy)]
enum Tie {
    None,
    Monitor,
    Link,
}

#[actor]
enum Boss {
    #[reply(HandHandle, error = String)]
    Hire { child: Child<Hand>, tie: Tie },
    /// Asks the child in its handler.
    #[reply(u64)]
    Check(HandHandle),
    /// Ends the child, and waits for its exit.
    #[reply(())]
    Dismiss { hand: HandHandle, at_own_stop: bool },
    #[internal]
    Gone(Exit),
}

#[derive(Default)]
struct BossState(Log);

#[handlers]
impl BossActor for BossState {
    fn hire(
        &mut self,
        child: Child<Hand>,
        tie: Tie,
        ctx: &mut Context<Boss>,
    ) -> Result<HandHandle, String> {
        let hand = ctx.spawn_child(child).map_err(|error| error.to_string())?;
        match tie {
            Tie::None => {}
            Tie::Monitor => _ = ctx.monitor(&hand, Boss::Gone),
            Tie::Link => ctx.link(&hand),
        }
        Ok(hand)
    }
    async fn check(&mut self, hand: HandHandle) -> zctor::Result<u64> {
        hand.fail()?;
        Ok(hand.incarnation().await?)
    }
    async fn dismiss(&mut self, hand: HandHandle, at_own_stop: bool, ctx: &mut Context<Boss>) {
        if at_own_stop {
            ctx.stop();
            hand.leave().unwrap();
        } else {
            hand.stop();
        }
        assert!(hand.stopped().await.is_orderly());
    }
    fn gone(&mut self, exit: Exit) {
        self.0.say(format!("gone: {}", exit.reason()));
    }
}

#[derive(Clone, Default)]
struct Crew {
    log: Log,
    failures: Arc<Mutex<u32>>,
}

impl Crew {
    fn child(&self, restart: Restart) -> Child<Hand> {
        let crew = self.clone();
        Hand::child_with(move || Worker::new("hand", &crew.log).failing(&crew.failures))
            .restart(restart)
    }
}

struct Scene {
    sim: Sim,
    crew: Crew,
    boss: BossHandle,
    heard: Log,
}

impl Scene {
    fn new() -> Scene {
        let (sim, heard) = (Sim::builder(1).quiet().build(), Log::default());
        let boss = Boss::spawn(sim.system(), BossState(heard.clone()));
        Scene {
            sim,
            crew: Crew::default(),
            boss,
            heard,
        }
    }

    fn hire(&self, child: Child<Hand>, tie: Tie) -> HandHandle {
        let hand = self
            .sim
            .block_on(self.boss.hire(child, tie))
            .unwrap()
            .unwrap();
        self.sim.run_until_idle();
        hand
    }

    fn crash(&self, hand: &HandHandle, times: u32) {
        (0..times).for_each(|_| hand.fail().unwrap());
        self.sim.run_until_idle();
    }

    fn incarnation(&self, hand: &HandHandle) -> u64 {
        self.sim.block_on(hand.incarnation()).unwrap().unwrap()
    }
}

#[test]
fn child_is_restarted_with_its_queue_while_its_parent_awaits_it() {
    within(30, || {
        let (system, crew) = (
            executors::builder().quiet().build().unwrap(),
            Crew::default(),
        );
        let boss = Boss::spawn(&system, BossState::default());
        let hand = boss.hire(crew.child(Transient), Tie::None).wait().unwrap();
        assert_eq!(boss.check(hand.clone()).wait().unwrap(), 2);
        hand.kill();
        assert_eq!(hand.incarnation().wait().unwrap(), 3);
        system.shutdown().wait().unwrap();
        let lives =
            "start hand, drop hand, start hand, drop hand, start hand, stop hand, drop hand";
        assert_eq!(crew.log.take().join(", "), lives);
    });
}

#[test]
fn used_up_budget_ends_only_that_child_and_tells_the_monitor_once() {
    let scene = Scene::new();
    let hand = scene.hire(scene.crew.child(Transient), Tie::Monitor);
    let other = scene.hire(
        scene.crew.child(Transient).max_restarts(10, MINUTE),
        Tie::None,
    );
    scene.crash(&hand, 3);
    scene.sim.advance(MINUTE + SECOND);
    scene.crash(&hand, 3);
    scene.crash(&other, 10);
    assert_eq!(
        (scene.incarnation(&hand), scene.incarnation(&other)),
        (7, 11)
    );
    assert!(scene.heard.take().is_empty());

    scene.crash(&hand, 1);
    let heard = scene.heard.take();
    assert!(
        matches!(&heard[..], [one] if one.contains("crashed") && one.contains("cannot")),
        "{heard:?}"
    );
    assert!(!hand.is_alive() && other.is_alive() && scene.boss.is_alive());
}

#[test]
fn link_ends_the_parent_only_when_the_budget_is_used_up() {
    for leave in [HandHandle::fail, HandHandle::leave] {
        let scene = Scene::new();
        let hand = scene.hire(scene.crew.child(Permanent), Tie::Link);
        for _ in 0..4 {
            assert!(scene.boss.is_alive());
            leave(&hand).unwrap();
            scene.sim.run_until_idle();
        }
        let reason = scene.sim.block_on(scene.boss.stopped()).unwrap();
        assert!(matches!(reason, ExitReason::Linked(_)), "{reason}");
    }
}

#[test]
fn backoff_grows_and_the_queue_waits_for_it() {
    let scene = Scene::new();
    let child = scene.crew.child(Transient).max_restarts(u32::MAX, MINUTE);
    let hand = scene.hire(child.backoff(SECOND, 4 * SECOND), Tie::None);
    for whole in [1, 2, 4, 4].map(|seconds| seconds * SECOND) {
        let before = scene.sim.elapsed();
        scene.crash(&hand, 1);
        scene.incarnation(&hand);
        let waited = scene.sim.elapsed() - before;
        assert!(
            (whole / 2..=whole).contains(&waited),
            "{waited:?} of {whole:?}"
        );
    }
}

#[test]
fn failed_starts_and_panics_of_the_factory_are_charged() {
    let scene = Scene::new();
    *scene.crew.failures.lock().unwrap() = 3;
    let hand = scene.hire(scene.crew.child(Transient), Tie::None);
    scene.sim.block_on(hand.started()).unwrap().unwrap();
    assert_eq!(scene.incarnation(&hand), 4);

    let calls = Arc::new(AtomicU32::new(0));
    let counted = Arc::clone(&calls);
    let fragile = Hand::child_with(move || {
        assert!(counted.fetch_add(1, SeqCst) == 0, "no paint");
        Worker::new("fragile", &Log::default())
    });
    let hand = scene.hire(fragile.restart(Transient), Tie::Monitor);
    scene.crash(&hand, 1);
    assert_eq!((calls.load(SeqCst), Arc::strong_count(&calls)), (4, 1));
    assert!(scene.heard.take()[0].contains("no paint"));
}

#[test]
fn start_that_always_fails_does_not_keep_the_only_thread() {
    within(30, || {
        let (system, crew) = (
            executors::builder_with(1).quiet().build().unwrap(),
            Crew::default(),
        );
        *crew.failures.lock().unwrap() = u32::MAX;
        let boss = Boss::spawn(&system, BossState::default());
        let child = crew.child(Transient).max_restarts(u32::MAX, SECOND);
        let hand = boss.hire(child, Tie::None).wait().unwrap();
        eventually("it has tried", || {
            *crew.failures.lock().unwrap() < u32::MAX - 100
        });
        boss.stop();
        boss.stopped().wait().unwrap();
        assert!(!hand.is_alive());
    });
}

#[test]
fn stop_skips_the_backoff_and_restarts_only_for_the_queue() {
    for by_parent in [false, true] {
        for (notes, failures, lives) in [
            (0, 0, ""),
            (
                2,
                0,
                "start hand, note, drop hand, start hand, note, stop hand, drop hand",
            ),
            (2, 100, "failed hand, drop hand"),
        ] {
            let scene = Scene::new();
            let child = scene.crew.child(Transient).max_restarts(u32::MAX, MINUTE);
            let hand = scene.hire(child.backoff(MINUTE, MINUTE), Tie::Link);
            scene.crash(&hand, 1);
            scene.crew.log.take();
            *scene.crew.failures.lock().unwrap() = failures;
            for left in (0..notes).rev() {
                hand.note("note".to_owned()).unwrap();
                (0..left).for_each(|_| hand.fail().unwrap());
            }
            if by_parent {
                scene.boss.stop()
            } else {
                hand.stop()
            }
            scene.sim.run_until_idle();
            assert!(scene.sim.block_on(hand.stopped()).unwrap().is_orderly());
            assert_eq!(scene.crew.log.take().join(", "), lives);
            assert_eq!(
                (scene.boss.is_alive(), scene.sim.elapsed()),
                (!by_parent, Duration::ZERO)
            );
        }
    }
}

#[test]
fn kill_after_a_stop_is_final_and_a_permanent_child_ignores_a_stop_in_its_backoff() {
    let scene = Scene::new();
    let hand = scene.hire(scene.crew.child(Transient), Tie::None);
    (0..2).for_each(|_| hand.hang().unwrap());
    hand.stop();
    scene.sim.run_until_idle();
    hand.kill();
    assert!(matches!(
        scene.sim.block_on(hand.stopped()).unwrap(),
        ExitReason::Killed
    ));

    let hand = scene.hire(
        scene.crew.child(Permanent).backoff(SECOND, SECOND),
        Tie::None,
    );
    scene.crash(&hand, 1);
    hand.stop();
    assert_eq!(scene.incarnation(&hand), 2);
}

#[test]
fn parent_can_end_its_permanent_child_and_wait_for_it() {
    for at_own_stop in [false, true] {
        let scene = Scene::new();
        let hand = scene.hire(scene.crew.child(Permanent), Tie::Link);
        scene
            .sim
            .block_on(scene.boss.dismiss(hand, at_own_stop))
            .unwrap()
            .unwrap();
        assert_eq!(
            scene.crew.log.take().join(", "),
            "start hand, stop hand, drop hand"
        );
    }
}

#[test]
fn child_that_cannot_start_ends_with_its_last_handle() {
    let scene = Scene::new();
    *scene.crew.failures.lock().unwrap() = u32::MAX;
    let child = scene
        .crew
        .child(Transient)
        .max_restarts(u32::MAX, MINUTE)
        .backoff(SECOND, SECOND);
    let stopped = scene
        .hire(child.ends_with_last_handle(), Tie::None)
        .stopped();
    assert!(scene.sim.block_on(stopped).unwrap().is_orderly());
}

#[test]
fn shutdown_succeeds_while_a_linked_child_waits_for_its_restart() {
    let scene = Scene::new();
    let hand = scene.hire(
        scene.crew.child(Transient).backoff(MINUTE, MINUTE),
        Tie::Link,
    );
    scene.crash(&hand, 1);
    hand.note("queued".to_owned()).unwrap();
    scene
        .sim
        .block_on(scene.sim.system().shutdown())
        .unwrap()
        .unwrap();
    assert!(scene.crew.log.take().contains(&"queued".to_owned()));
}

#[test]
fn permanent_child_ends_with_its_last_handle_and_in_its_backoff_with_its_parent() {
    let scene = Scene::new();
    let hand = scene.hire(
        scene.crew.child(Permanent).ends_with_last_handle(),
        Tie::None,
    );
    scene.crash(&hand, 1);
    let stopped = hand.stopped();
    drop(hand);
    assert!(scene.sim.block_on(stopped).unwrap().is_orderly());

    let hand = scene.hire(
        scene.crew.child(Permanent).backoff(MINUTE, MINUTE),
        Tie::None,
    );
    scene.crash(&hand, 1);
    scene.boss.stop();
    scene.sim.block_on(scene.boss.stopped()).unwrap();
    assert!(!hand.is_alive() && scene.sim.elapsed() < SECOND);
}

/// Ends a parent while its child crashes again and again. No state may be left, or begin afterwards.
async fn end_during_restarts(system: System, way: u64) {
    let crew = Crew::default();
    let boss = Boss::spawn(&system, BossState::default());
    let child = crew.child(Permanent).max_restarts(u32::MAX, MINUTE);
    let hand = boss
        .hire(child.shutdown(10 * MINUTE), Tie::None)
        .await
        .unwrap();
    (0..20).for_each(|_| hand.fail().unwrap());
    match way % 3 {
        0 => boss.stop(),
        1 => boss.kill(),
        // It fails if the child loses messages.
        _ => _ = system.shutdown().await,
    }
    boss.stopped().await;
    assert!(!hand.is_alive());
    let log = crew.log.take();
    let count = |what| log.iter().filter(|line| *line == what).count();
    assert_eq!(count("start hand"), count("drop hand"));
    assert_eq!(
        Arc::strong_count(&crew.failures),
        1,
        "the factory is dropped"
    );
}

#[test]
fn end_of_the_parent_overtakes_any_restart() {
    for way in 0..3 {
        sim::explore(0..rounds(300), move |system| {
            end_during_restarts((*system).clone(), way)
        });
    }
    within(120, || {
        for way in 0..rounds(300) {
            let system = executors::builder_with(3).quiet().build().unwrap();
            zctor::wait(end_during_restarts(system, way)).unwrap();
        }
    });
}

#[supervisor(max_restarts = 3, within = "60s")]
enum Keeper {
    #[child(restart = transient)]
    Hand(Hand),
    #[child]
    Boss(Boss),
}

impl KeeperChildren for Crew {
    fn hand(&mut self, _: &KeeperHandle) -> Child<Hand> {
        self.child(Transient)
    }
    fn boss(&mut self, _: &KeeperHandle) -> Child<Boss> {
        Boss::child(BossState::default())
    }
}

#[test]
fn child_lives_like_the_child_of_a_supervisor_in_random_schedules() {
    for seed in 0..rounds(300) {
        let (scene, supervised) = (Scene::new(), Crew::default());
        let sim = &scene.sim;
        let keeper = sim
            .block_on(Keeper::start(sim.system(), supervised.clone()))
            .unwrap()
            .unwrap();
        let hands = [
            scene.hire(scene.crew.child(Transient), Tie::None),
            keeper.hand(),
        ];
        let mut random = fastrand::Rng::with_seed(seed);
        for _ in 0..20 {
            let (step, times) = (random.u8(..16), random.u32(1..3));
            for (hand, crew) in hands.iter().zip([&scene.crew, &supervised]) {
                match step {
                    0 => _ = hand.leave(),
                    1 | 2 => *crew.failures.lock().unwrap() = times,
                    3 | 4 => hand.kill(),
                    5..=8 => _ = hand.fail(),
                    _ => {}
                }
                _ = hand.note("mail".to_owned());
            }
            sim.advance(if step > 8 { 25 * SECOND } else { SECOND });
            assert_eq!(scene.crew.log.take(), supervised.log.take(), "seed {seed}");
            assert_eq!(hands[0].is_alive(), hands[1].is_alive(), "seed {seed}");
        }
    }
}

#[test]
fn child_shows_in_the_tree_the_snapshot_and_the_events() {
    let Scene { sim, crew, .. } = Scene::new();
    let system = sim.system();
    let keeper = sim
        .block_on(Keeper::start(system, Crew::default()))
        .unwrap()
        .unwrap();
    let child = crew.child(Transient).name("pump").max_restarts(5, MINUTE);
    let hand = sim
        .block_on(keeper.boss().hire(child, Tie::None))
        .unwrap()
        .unwrap();
    sim.run_until_idle();
    let mut events = system.events_of(EventKinds::RESTARTS);
    hand.fail().unwrap();
    sim.run_until_idle();

    let tree = keeper.running_tree().to_string();
    let line = format!(
        "    └── pump: Hand{}, running, incarnation 2, restarts 1, dynamic, transient, shutdown 5s",
        hand.id()
    );
    assert_eq!(tree.lines().last(), Some(&*line), "{tree}");
    let snapshot = system.snapshot();
    let seen = snapshot.get(hand.id()).unwrap();
    assert_eq!(
        (seen.parent, seen.restarts, seen.restarts_left),
        (Some(keeper.boss().id()), 1, Some(4))
    );
    let mut next = || {
        let event = events.try_next().unwrap();
        (event.actor().unwrap().id(), event.kind().clone())
    };
    let boss = keeper.boss().id();
    assert!(matches!(next(), (id, EventKind::Exited(_)) if id == hand.id()));
    assert!(matches!(next(), (id, EventKind::ChildExited { .. }) if id == boss));
    assert!(matches!(next(), (id, EventKind::ChildStarted { .. }) if id == boss));
}

#[test]
fn restart_by_id_is_free_and_kills_a_child_that_hangs() {
    let scene = Scene::new();
    let hand = scene.hire(
        scene.crew.child(Transient).max_restarts(0, MINUTE),
        Tie::Link,
    );
    scene.sim.system().restart_actor(hand.id()).unwrap();
    assert_eq!(scene.incarnation(&hand), 2);
    scene.sim.advance(MINUTE);
    hand.hang().unwrap();
    scene.sim.run_until_idle();
    scene.sim.system().restart_actor(hand.id()).unwrap();
    assert_eq!(scene.incarnation(&hand), 3);
    assert_eq!(scene.sim.elapsed(), MINUTE + 5 * SECOND);

    scene.sim.system().restart_actor(hand.id()).unwrap();
    hand.note("queued".to_owned()).unwrap();
    scene.boss.stop();
    scene.sim.run_until_idle();
    assert!(scene.crew.log.take().contains(&"queued".to_owned()));
}

#[test]
fn setting_without_an_effect_fails_spawn_child_and_says_where_it_belongs() {
    let scene = Scene::new();
    let once = || Hand::child(Worker::new("once", &Log::default()));
    let cases = [
        (once().restart(Transient), "make it with `child_with`"),
        (
            once().backoff(SECOND, SECOND),
            "`.backoff(…)` is for a child that is restarted",
        ),
        (
            scene.crew.child(Temporary).max_restarts(1, MINUTE),
            "add `.restart(Restart::Transient)`",
        ),
        (
            scene.crew.child(Transient).significant(),
            "is for the child of a supervisor",
        ),
    ];
    for (child, advice) in cases {
        let error = scene
            .sim
            .block_on(scene.boss.hire(child, Tie::None))
            .unwrap()
            .unwrap_err();
        assert!(error.to_string().contains(advice), "{error}");
    }
    let hand = scene.hire(scene.crew.child(Temporary), Tie::None);
    scene.crash(&hand, 1);
    assert!(!hand.is_alive());
}

#[supervisor]
enum Strict {
    #[child(restart = temporary)]
    Hand(Hand),
}

struct StrictState(fn(Child<Hand>) -> Child<Hand>);

impl StrictChildren for StrictState {
    fn hand(&mut self, _: &StrictHandle) -> Child<Hand> {
        self.0(Hand::child(Worker::new("hand", &Log::default())))
    }
}

#[test]
fn factory_may_repeat_its_declaration_but_not_contradict_it() {
    let sim = Sim::builder(1).quiet().build();
    let start = |state| sim.block_on(Strict::start(sim.system(), state)).unwrap();
    let cases = [
        (
            StrictState(|it| it.restart(Transient)),
            "`#[child(restart = transient)]`",
        ),
        (StrictState(Child::significant), "`#[child(significant)]`"),
        (
            StrictState(|it| it.max_restarts(1, MINUTE)),
            "`#[supervisor(…)]`",
        ),
        (
            StrictState(|it| it.backoff(SECOND, SECOND)),
            "a temporary child",
        ),
    ];
    for (state, advice) in cases {
        let error = crate::support::with_causes(start(state).unwrap_err());
        assert!(error.contains(advice), "{error}");
    }
    let strict = start(StrictState(|it| it.restart(Temporary))).unwrap();
    let added = strict.start_child(
        "extra",
        Crew::default().child(Transient).max_restarts(1, MINUTE),
    );
    let error = crate::support::with_causes(sim.block_on(added).unwrap().unwrap_err());
    assert!(error.contains("is for `ctx.spawn_child`"), "{error}");
}
