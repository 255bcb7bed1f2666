//! The root supervisors that a snapshot lists as failed, and the beginning of a shutdown.

use std::time::Duration;

use zctor::observe::FailedRoot;
use zctor::prelude::*;
use zctor::sim::Sim;

use crate::crew::{Hand, HandHandle};
use crate::house::{House, Plan, hand, quiet};
use crate::support::within;

#[supervisor(max_restarts = 0, auto_shutdown = any_significant)]
enum Site {
    #[child]
    Guard(Hand),
    #[child(restart = temporary, significant)]
    Task(Hand),
    #[child(dynamic, restart = permanent)]
    Annex(Site),
    /// Starts a site with `spawn_child`, and crashes it.
    Hire,
    Link(HandHandle),
}

struct SiteState;

impl SiteChildren for SiteState {
    fn guard(&mut self, _: &SiteHandle) -> Child<Hand> {
        Hand::child(hand())
    }
    fn task(&mut self, _: &SiteHandle) -> Child<Hand> {
        Hand::child(hand())
    }
    fn annex(&mut self, _: &SiteHandle) -> Child<Site> {
        Site::child(SiteState)
    }
}

#[handlers]
impl SiteActor for SiteState {
    fn hire(&mut self, ctx: &mut Context<Site>) -> Result<(), Failure> {
        Ok(ctx.spawn_child(Site::child(SiteState))?.guard().panic()?)
    }
    fn link(&mut self, other: HandHandle, ctx: &mut Context<Site>) {
        ctx.link(&other);
    }
}

fn site(sim: &Sim) -> SiteHandle {
    Site::start(sim.system(), SiteState).wait().unwrap()
}

fn named(sim: &Sim, name: &str) -> SiteHandle {
    let site = Site::builder(SiteState).name(name).spawn(sim.system());
    sim.run_until_idle();
    site.unwrap()
}

fn failed(sim: &Sim) -> Vec<FailedRoot> {
    sim.run_until_idle();
    sim.system().snapshot().failed_roots
}

/// Returns `gave_up`, `is_panic` and `cause` of the only failed root.
fn only(sim: &Sim) -> (bool, bool, String) {
    let [root] = failed(sim).try_into().unwrap();
    (root.gave_up, root.is_panic, root.cause)
}

#[test]
fn root_that_gives_up_is_listed_with_the_first_crash_until_another_starts() {
    let sim = quiet(1);
    let root = site(&sim);
    let guard = root.start_annex().wait().unwrap().guard();
    sim.advance(Duration::from_secs(5));
    guard.panic().unwrap();
    assert_eq!(only(&sim), (true, true, "ouch".to_owned()));
    let listed = failed(&sim).remove(0);
    assert_eq!(
        (listed.label, listed.at),
        (root.label(), Duration::from_secs(5))
    );
    assert_eq!(listed.crashed, Some(guard.label()));

    let next = site(&sim);
    assert!(failed(&sim).is_empty());
    next.kill();
    assert!(failed(&sim).is_empty());
    site(&sim).detach();
    assert!(failed(&sim).is_empty());
}

#[test]
fn each_way_to_fail_has_its_cause() {
    let sim = quiet(1);
    let root = site(&sim);
    root.guard().kill();
    assert_eq!(only(&sim), (true, false, "`guard` was killed".to_owned()));
    assert_eq!(failed(&sim)[0].crashed, None);

    let root = site(&sim);
    root.task().fail().unwrap();
    assert_eq!(only(&sim), (false, false, "cannot".to_owned()));

    let (root, other) = (site(&sim), Hand::spawn(sim.system(), hand()));
    root.link(other.clone()).unwrap();
    sim.run_until_idle();
    other.panic().unwrap();
    assert_eq!(only(&sim), (false, true, "ouch".to_owned()));

    let (sim, plan) = (quiet(1), Plan::default());
    *plan.failures.lock().unwrap() = 1;
    assert!(House::start(sim.system(), plan).wait().is_err());
    assert_eq!(only(&sim), (false, false, "not today".to_owned()));
    assert_eq!(failed(&sim)[0].crashed.as_ref().unwrap().protocol(), "Hand");
}

#[test]
fn supervisor_that_is_one_of_many_is_not_listed() {
    type Scenario = fn(&Sim);
    let scenarios: [(u32, Scenario); 5] = [
        (3, |sim| site(sim).stop()),
        (3, |sim| drop(site(sim))),
        (3, |sim| named(sim, "job").task().leave().unwrap()),
        (1, |sim| {
            [site(sim), site(sim)].iter().for_each(|site| site.kill())
        }),
        (1, |sim| {
            (0..17).for_each(|job| drop(named(sim, &job.to_string())))
        }),
    ];
    for (times, earlier) in scenarios {
        let sim = quiet(1);
        for _ in 0..times {
            earlier(&sim);
            sim.run_until_idle();
        }
        let root = site(&sim);
        root.guard().panic().unwrap();
        assert!(failed(&sim).is_empty());
        assert!(!root.is_alive());
    }
}

#[test]
fn root_that_was_once_stopped_and_started_again_is_listed() {
    let sim = quiet(1);
    site(&sim).stop();
    sim.run_until_idle();
    let root = site(&sim);
    root.guard().panic().unwrap();
    assert_eq!(failed(&sim).len(), 1);
}

#[test]
fn command_to_a_killed_root_is_refused_after_its_exit() {
    let sim = quiet(1);
    let root = site(&sim);
    root.kill();
    sim.run_until_idle();
    root.restart_child("guard").wait().unwrap_err();
    let metrics = sim.system().metrics().unwrap();
    let site = metrics
        .protocols
        .iter()
        .find(|protocol| protocol.name == "Site");
    let failures = site.unwrap().failures;
    assert_eq!((failures.total(), failures.after_exit()), (1, 1));
}

#[test]
fn spawned_child_and_plain_actor_are_no_roots() {
    let sim = quiet(1);
    let root = site(&sim);
    root.hire().unwrap();
    Hand::spawn(sim.system(), hand()).panic().unwrap();
    assert!(failed(&sim).is_empty());
    root.guard().fail().unwrap();
    assert_eq!(only(&sim), (true, false, "cannot".to_owned()));
}

#[test]
fn named_roots_are_listed_by_name_and_their_number_is_bounded() {
    let sim = quiet(1);
    for number in 0..20 {
        named(&sim, &number.to_string()).guard().panic().unwrap();
    }
    sim.run_until_idle();
    named(&sim, "19");
    let refused = Site::builder(SiteState).name("19").spawn(sim.system());
    assert!(refused.is_err());
    let failed = failed(&sim);
    let names = failed.iter().map(|root| root.label.name().unwrap());
    assert!(names.eq((4..19).map(|number| number.to_string())));
}

#[test]
fn failed_pool_is_listed_without_metrics_and_a_shutdown_fails_no_root() {
    within(5, || {
        let system = System::builder().quiet().build().unwrap();
        let pool = Hand::pool_builder(|_| hand()).size(1).max_restarts(0);
        let pool = pool.spawn(&system).unwrap();
        let root = Site::start(&system, SiteState).wait().unwrap();
        pool.next().panic().unwrap();
        pool.stopped().wait().unwrap();
        assert!(!system.is_shutting_down());
        system.shutdown().wait().unwrap();

        assert!(system.is_shutting_down() && !root.is_alive());
        let [failed] = system.snapshot().failed_roots.try_into().unwrap();
        assert_eq!((failed.label, failed.gave_up), (pool.actor().label(), true));
    });
}

#[test]
fn system_is_shutting_down_while_its_actors_still_run() {
    let sim = quiet(1);
    let hand = Hand::spawn(sim.system(), hand());
    hand.hang().unwrap();
    let shutdown = sim.system().shutdown();
    assert!(!sim.system().is_shutting_down());
    let begun = sim.system().timeout(Duration::from_millis(1), shutdown);
    assert!(sim.block_on(begun).unwrap().is_err());
    assert!(sim.system().is_shutting_down() && hand.is_alive());
    assert!(!sim.system().has_ended());
}
