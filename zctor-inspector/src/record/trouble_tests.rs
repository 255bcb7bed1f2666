//! The troubles of the example `troubles`, in simulated time and with the default settings.

#[path = "../../examples/troubles/shop.rs"]
mod shop;
#[path = "../../examples/troubles/traffic.rs"]
mod traffic;
#[path = "../../examples/troubles/trouble.rs"]
mod trouble;

use std::panic::catch_unwind;
use std::sync::atomic::Ordering::Relaxed;

use zctor::observe::Observe;
use zctor::prelude::*;
use zctor::sim::Sim;

use self::shop::{Conn, ConnKind, Db, DbKind, POLL, Shop, State};
use self::trouble::{TROUBLES, Trouble};
use super::Recorder;
use super::process::Usage;
use crate::model::event::{Event, Kind};
use crate::model::frame::FRAMES;
use crate::model::health::{Health, Problem, Severity};
use crate::settings::Settings;
use crate::{Builder, Inspector};

struct Watched {
    recorder: Recorder,
    settings: Settings,
    state: State,
    check: Option<zctor_health::Registration>,
    sim: Sim,
}

impl Watched {
    fn start(seed: u64) -> Watched {
        let mut shop = Watched::idle(seed);
        shop.check = Some(traffic::start(shop.sim.system(), &shop.state));
        shop
    }

    fn idle(seed: u64) -> Watched {
        let sim = Sim::builder(seed).quiet().step_limit(u64::MAX).build();
        let settings = Inspector::builder()
            .long_poll::<Conn>(ConnKind::Poll, POLL)
            .0;
        let state = State::new(sim.system());
        let mut recorder = Recorder::new(sim.system());
        recorder.record(sim.system(), &settings, None);
        Watched {
            recorder,
            settings,
            check: None,
            state,
            sim,
        }
    }

    /// Lets a second pass, and takes a frame.
    fn next(&mut self) -> &Health {
        self.sim.advance(self.settings.interval);
        let actors = self.sim.system().actor_count() as u64;
        let usage = Usage {
            memory: (30 << 20) + (actors << 16) + self.state.leaked.load(Relaxed) as u64,
            memory_limit: Some(4 << 30),
            cpu_seconds: 0.0,
        };
        self.recorder
            .record(self.sim.system(), &self.settings, Some(usage));
        &self.recorder.frame.health
    }

    #[track_caller]
    fn assert_well(&mut self, seconds: u32, context: &str) {
        for second in 0..seconds {
            let health = self.next();
            assert_eq!(health.problems, [], "{context}, second {second}");
        }
    }
}

/// Returns the parts of the headline, the severity, and the seconds within which it must appear.
fn expected(trouble: Trouble) -> (&'static [&'static str], Severity, u32) {
    use Severity::{Critical, Warning};
    match trouble {
        Trouble::Slow => (
            &["Db is too slow", "time out", "longer than 1s"],
            Critical,
            15,
        ),
        Trouble::Impatient => (&["Db is too slow, and its callers give up"], Critical, 15),
        Trouble::Hang => (&["db holds up the Conn actors"], Critical, 15),
        Trouble::Errors => (
            &["Db answers `Query`", "too many connections"],
            Critical,
            15,
        ),
        Trouble::Breaker => (&["provider is down”, db refuses", "`Charge`"], Critical, 15),
        Trouble::Deadlock => (&["was in a deadlock"], Critical, 15),
        Trouble::Refusals => (&["Cache refuses requests", "stopped"], Critical, 15),
        Trouble::Panics => (
            &["Conn actors panic with “the session has no"],
            Critical,
            15,
        ),
        Trouble::Restarts => (&["cache panics with “the cache is corrupt”"], Warning, 15),
        Trouble::DeadTree => (&["cache panicked", "is corrupt", "gave up"], Critical, 15),
        Trouble::LongPolls => (&["Conn actors are stuck in `Watch`"], Critical, 15),
        Trouble::MailLeak => (&["the queued messages of Journal grow"], Warning, 60),
        Trouble::ActorLeak => (&["the number of Conn actors grows"], Warning, 60),
        Trouble::MemoryLeak => (&["memory grows", "Uploads"], Warning, 60),
        Trouble::Licence => (&["the licence expires soon"], Warning, 15),
    }
}

fn seeds() -> std::ops::Range<u64> {
    let factor = std::env::var("ZCTOR_LONG_TESTS").ok();
    0..factor.and_then(|factor| factor.parse().ok()).unwrap_or(1)
}

/// Turns a trouble on, and expects its cause to be the one problem until it is turned off.
fn plant(trouble: Trouble, seed: u64) {
    // Events are remembered for a minute, and a dead tree has no later ones.
    let lasts = if trouble == Trouble::DeadTree { 70 } else { 20 };
    let (parts, severity, limit) = expected(trouble);
    let context = format!("{trouble:?} with seed {seed}");
    let mut shop = Watched::start(seed);
    shop.assert_well(20, &context);

    shop.state.switch.set(Some(trouble));
    let is_named = |health: &Health| {
        let has_text = parts.iter().all(|part| health.text.contains(part));
        has_text && health.problem_count == 1 && health.severity >= severity
    };
    let mut named_after = 0;
    for second in 1..=limit + lasts {
        let health = shop.next();
        if !is_named(health) {
            named_after = second;
            assert!(
                second < limit,
                "{context}, second {second}: {:#?}",
                health.problems
            );
        }
    }
    let health = &shop.recorder.frame.health;
    assert_eq!(health.live, trouble != Trouble::DeadTree, "{context}");
    let cause = health.problems[0].check;
    let problem = format!("{}\n    {}", health.text, health.problems[0].detail);

    shop.state.switch.set(None);
    let well_after = (1..=30).find(|second| {
        let health = shop.next();
        // No symptom may outlast the cause, and take over the headline.
        let is_well = health.problems.is_empty();
        let check = health.problems.first().map(|problem| problem.check);
        assert!(
            is_well || check == Some(cause),
            "{context}, {second} s after: {}",
            health.text
        );
        is_well
    });
    let health = &shop.recorder.frame.health;
    let well_after = well_after.unwrap_or_else(|| panic!("{context}: {:#?}", health.problems));
    shop.assert_well(10, &context);
    assert!(shop.recorder.frame.health.live, "{context}");
    println!(
        "{context}: named after {} s, well after {well_after} s\n    {problem}",
        named_after + 1
    );
}

#[test]
fn each_trouble_is_named_by_its_cause_until_it_ends() {
    let cases = seeds().flat_map(|seed| TROUBLES.map(|(trouble, ..)| (trouble, seed)));
    // Each case runs even if an earlier one fails, because a change of a rule affects several.
    let failed = cases.filter(|&(trouble, seed)| catch_unwind(|| plant(trouble, seed)).is_err());
    assert_eq!(failed.collect::<Vec<_>>(), []);
}

impl Watched {
    /// Runs the shop with a trouble, and returns the first problem after so many seconds.
    fn problem_after(&mut self, trouble: Trouble, seconds: u32) -> Problem {
        self.assert_well(20, "before");
        self.state.switch.set(Some(trouble));
        (1..seconds).for_each(|_| _ = self.next());
        self.next().problems[0].clone()
    }

    fn event(&self, n: Option<u64>) -> Option<&Event> {
        self.recorder.history.events().find(|it| Some(it.n) == n)
    }
}

#[test]
fn dead_tree_leads_to_its_crash_for_as_long_as_it_stands() {
    let mut shop = Watched::start(0);
    shop.problem_after(Trouble::DeadTree, 10);
    // The tree stays dead, and later panics push its frame and its backtrace out.
    shop.state.switch.set(Some(Trouble::Panics));
    (0..100).for_each(|_| _ = shop.next());
    shop.state.switch.set(Some(Trouble::DeadTree));
    (100..FRAMES).for_each(|_| _ = shop.next());
    let problem = shop.next().problems[0].clone();
    assert_eq!(&*problem.who.unwrap().name, "cache");
    assert!(problem.hurts[0].name.starts_with("Shop"));
    let crash = shop.event(problem.event).unwrap();
    assert!(crash.text.contains("the cache is corrupt") && crash.kind == Kind::Crashed);
    assert!(shop.recorder.history.since(0).next().unwrap().point.n > crash.frame);
    assert!(crash.has_backtrace);
    assert_eq!(shop.recorder.panics().count(), 64 + 1);

    shop.state.switch.set(None);
    assert!((0..30).any(|_| shop.next().problems.is_empty()));
    assert_eq!(shop.event(problem.event), None);
}

#[actor]
enum Till {
    Jam,
    Fail,
}

#[supervisor(max_restarts = 2, within = "5s")]
enum Kiosk {
    #[child]
    Till(Till),
}

struct Worn;

impl KioskChildren for Worn {
    fn till(&mut self, _: &KioskHandle) -> Child<Till> {
        Till::child(Worn)
    }
}

#[handlers]
impl TillActor for Worn {
    fn jam(&mut self) {
        panic!("the drawer is jammed");
    }

    fn fail(&mut self) -> Result<(), std::io::Error> {
        Err(std::io::Error::other("out of paper"))
    }
}

#[test]
fn tree_that_dies_of_errors_leads_to_an_error_and_not_to_an_earlier_panic() {
    // Without a pause, the tree dies before its child has a row.
    for (pause, backtraces) in [(0, 0), (20, 1), (FRAMES + 1, 0)] {
        let mut shop = Watched::idle(0);
        let kiosk = shop.sim.block_on(Kiosk::start(shop.sim.system(), Worn));
        let kiosk = kiosk.unwrap().unwrap();
        kiosk.till().jam().unwrap();
        (0..pause).for_each(|_| _ = shop.next());
        assert_eq!(shop.recorder.panics().count(), backtraces);
        (0..3).for_each(|_| kiosk.till().fail().unwrap());
        (0..FRAMES + 10).for_each(|_| _ = shop.next());
        let cited = shop.next().problems[0].event;
        let crash = shop.event(cited).unwrap();
        assert!(crash.text.contains("out of paper") && crash.kind == Kind::Crashed);
    }
}

#[test]
fn refusals_lead_to_the_stop_of_their_actor() {
    let mut shop = Watched::start(0);
    let problem = shop.problem_after(Trouble::Refusals, 30);
    let stop = shop.event(problem.event).unwrap();
    assert_eq!(stop.actor, problem.who);
    assert_eq!(
        stop.text,
        "stopped, and its supervisor has not restarted it"
    );
    let events = shop.recorder.history.events();
    assert_eq!(events.filter(|it| it.text == stop.text).count(), 1);
}

#[test]
fn memory_leak_leads_to_the_kind_that_it_names() {
    let problem = Watched::start(0).problem_after(Trouble::MemoryLeak, 120);
    assert_eq!(problem.protocol, Some("Uploads"), "{problem:?}");
}

#[test]
fn declared_errors_are_the_same_number_at_each_level() {
    let mut shop = Watched::start(0);
    shop.problem_after(Trouble::Errors, 20);
    let frame = &shop.recorder.frame;
    let db = frame.protocols.iter().find(|it| it.name == "Db").unwrap();
    let query = db.messages.iter().find(|it| it.name == "Query").unwrap();
    let row = shop.recorder.actors.iter().find(|it| it.protocol == "Db");
    let counts = [&frame.totals.requests, &db.requests, &query.requests].map(|it| it.errors);
    assert!(query.failed > 20);
    assert_eq!(
        (counts, row.unwrap().failed),
        ([query.failed; 3], query.failed)
    );
}

#[test]
fn paused_or_stuck_actor_among_many_is_the_one_problem_of_its_callers() {
    for is_paused in [true, false] {
        let mut shop = Watched::idle(0);
        let system = shop.sim.system().unowned();
        let spawn = |_| Db::spawn(&system, shop.state.clone());
        let all: Vec<_> = (0..1000).map(spawn).collect();
        shop.assert_well(2, "before");
        let (predicate, from) = if is_paused {
            system.pause_actor(all[7].id());
            ("is paused", 0)
        } else {
            shop.state.switch.set(Some(Trouble::Hang));
            // A handler is stuck only after 5 s.
            ("is stuck in a handler", 5)
        };
        for second in 0..40 {
            for db in std::iter::repeat_n(all[7].clone(), 5) {
                system.spawn(async move { _ = db.query().await });
            }
            match &shop.next().problems[..] {
                [] => assert!(second < 5),
                _ if second < from => {}
                [only] if only.text.ends_with(predicate) => {
                    assert_eq!(only.who.as_ref().unwrap().id, all[7].id().get());
                    assert_eq!(only.severity, Severity::Critical);
                    assert!(only.detail.contains("time out"), "{}", only.detail);
                }
                other => panic!("second {second}: {other:#?}"),
            }
        }
    }
}

#[test]
fn mass_crash_beyond_the_event_limit_lasts_until_an_actor_is_back() {
    let mut shop = Watched::idle(0);
    let handle = shop
        .sim
        .block_on(Shop::start(shop.sim.system(), shop.state.clone()));
    let handle = handle.unwrap().unwrap();
    let spawn = |shop: &Watched| Conn::spawn(shop.sim.system(), shop.state.clone());
    let all: Vec<_> = (0..5000).map(|_| spawn(&shop)).collect();
    shop.assert_well(2, "before");
    shop.state.switch.set(Some(Trouble::Panics));
    let _asks: Vec<_> = all
        .iter()
        .map(|conn| conn.request(handle.clone()).send())
        .collect();
    for second in 0..90 {
        let health = shop.next();
        assert!(
            health.text.starts_with("Conn actors panic"),
            "{second}: {}",
            health.text
        );
        assert!(
            second >= 60 || health.severity == Severity::Critical,
            "{second}"
        );
    }
    let _conn = spawn(&shop);
    assert!((0..10).any(|_| shop.next().problems.is_empty()));
}

#[test]
fn declarations_excuse_a_ramp_of_actors_and_report_fewer_errors() {
    let mut shop = Watched::start(0);
    let builder = Builder(shop.settings.clone()).expect_actors::<Conn>(10_000);
    shop.settings = builder.strict_errors::<Db>(DbKind::Query).0;
    shop.state.switch.set(Some(Trouble::ActorLeak));
    shop.assert_well(70, "a ramp");
    // Errors in every third second are far below the default limit.
    for second in 0..12 {
        shop.state
            .switch
            .set((second % 3 == 0).then_some(Trouble::Errors));
        shop.next();
    }
    assert!(shop.next().text.starts_with("Db answers `Query` with"));
}

#[test]
fn refusals_are_not_excused_once_all_actors_of_a_kind_are_gone() {
    let mut shop = Watched::idle(0);
    let spawn = |_| Conn::spawn(shop.sim.system(), shop.state.clone());
    let all: Vec<_> = (0..500).map(spawn).collect();
    shop.assert_well(2, "before");
    all.iter().for_each(|conn| conn.kill());
    let is_named = (0..15).any(|_| {
        all[..10].iter().for_each(|conn| drop(conn.watch().wait()));
        shop.next().text.starts_with("Conn refuses requests")
    });
    assert!(is_named);
}

#[test]
fn ten_minutes_of_bursty_traffic_raise_no_alarm() {
    for seed in seeds() {
        let mut shop = Watched::start(seed);
        shop.assert_well(600, &format!("seed {seed}"));
        let totals = &shop.recorder.frame.totals;
        let failures = totals.requests.failures.unwrap().total();
        // The traffic did have drops, and requests that failed with their connections.
        assert!(
            totals.handled > 10_000 && totals.lost > 1000 && failures > 100,
            "{failures} failures, {totals:?}"
        );
    }
}

#[test]
fn declaration_without_an_effect_is_refused() {
    let both = Inspector::builder().strict_errors::<Db>(DbKind::Query);
    let cases = [
        (both.expect_failures::<Db>(DbKind::Query), "strict_errors"),
        (Inspector::builder().optional_root::<Db>(), "optional_root"),
    ];
    for (builder, setting) in cases {
        assert!(
            builder
                .0
                .validate()
                .unwrap_err()
                .to_string()
                .contains(setting)
        );
    }
    Inspector::builder()
        .optional_root::<Shop>()
        .0
        .validate()
        .unwrap();
}

mod spawned_child {
    use zctor::prelude::*;
    use zctor::supervising::Restart;

    use super::Watched;

    #[actor]
    enum Pump {
        Jam,
    }

    #[actor]
    enum Well {
        #[reply(PumpHandle)]
        Install,
    }

    struct Ground;

    #[handlers]
    impl PumpActor for Ground {
        fn jam(&mut self) -> zctor::Result<()> {
            Err("jammed".into())
        }
    }

    #[handlers]
    impl WellActor for Ground {
        fn install(&mut self, ctx: &mut Context<Well>) -> zctor::Result<PumpHandle> {
            let pump = Pump::child_with(|| Ground).name("pump");
            Ok(ctx.spawn_child(pump.restart(Restart::Transient))?)
        }
    }

    #[test]
    fn last_restart_and_exit_are_named_without_blame_for_the_parent() {
        let mut shop = Watched::idle(0);
        let well = Well::spawn(shop.sim.system(), Ground);
        let pump = shop.sim.block_on(well.install()).unwrap().unwrap();
        shop.assert_well(3, "before the crashes");
        let mut crash = |times, frames| {
            (0..times).for_each(|_| pump.jam().unwrap());
            (1..frames).for_each(|_| _ = shop.next());
            let health = shop.next();
            assert!(health.problems.iter().all(|it| it.hurts.is_empty()));
            health.text.clone()
        };
        let text = crash(3, 1);
        assert!(
            text.contains("exits permanently with one more crash"),
            "{text}"
        );
        let text = crash(1, 10);
        assert!(
            text.contains("“jammed”, so pump used up its restarts"),
            "{text}"
        );
    }
}
