//! End of a tree of supervisors: the order, the time after a kill, and fairness to other actors.

use std::future::Future;
use std::pin::pin;
use std::task::Waker;
use std::time::Duration;

use crate::crew::{Hand, HandHandle, Log, Worker};
use crate::support::within;
use zctor::prelude::*;
use zctor::sim::{Schedule, Sim};
use zctor::supervising::StartChild;
use zctor::{Exit, ExitReason};

const SECOND: Duration = Duration::from_secs(1);

/// Has declared and dynamic children.
#[supervisor(strategy = one_for_all, max_restarts = 10)]
enum Shop {
    #[child]
    Store(Hand),
    #[child(dynamic, restart = permanent)]
    Packer(Hand, u32),
    #[child]
    Till(Hand),
    #[child(dynamic, restart = permanent)]
    Visit(Hand, u32),
}

#[supervisor(max_restarts = 10)]
enum Street {
    #[child]
    Shop(Shop),
}

#[derive(Clone, Default)]
struct Premises(Log);

impl Premises {
    fn hand(&self, name: String) -> Child<Hand> {
        Hand::child(Worker::new(name, &self.0))
    }
}

impl ShopChildren for Premises {
    fn store(&mut self, _: &ShopHandle) -> Child<Hand> {
        self.hand("store".into())
    }
    fn packer(&mut self, _: &ShopHandle, number: u32) -> Child<Hand> {
        self.hand(format!("packer {number}"))
    }
    fn till(&mut self, _: &ShopHandle) -> Child<Hand> {
        self.hand("till".into())
    }
    fn visit(&mut self, _: &ShopHandle, number: u32) -> Child<Hand> {
        self.hand(format!("visit {number}"))
    }
}

impl StreetChildren for Premises {
    fn shop(&mut self, _: &StreetHandle) -> Child<Shop> {
        Shop::child(self.clone())
    }
}

fn start(sim: &Sim, child: StartChild<Hand>) -> HandHandle {
    sim.block_on(child).unwrap().unwrap()
}

/// Starts a shop with two packers and two visits, which are started alternately.
fn shop(sim: &Sim, log: &Log) -> ShopHandle {
    let shop = Shop::start(sim.system(), Premises(log.clone()));
    let shop = sim.block_on(shop).unwrap().unwrap();
    for number in 1..3 {
        start(sim, shop.start_visit(number));
        start(sim, shop.start_packer(number));
    }
    let porch = Worker::new("porch", log);
    start(sim, shop.start_child("porch", Hand::child(porch)));
    log.take();
    shop
}

/// Returns the log without the drops.
fn told(log: &Log) -> Vec<String> {
    let mut told = log.take();
    told.retain(|line| !line.starts_with("drop"));
    told
}

const STOPS: [&str; 7] = [
    "stop porch",
    "stop visit 2",
    "stop visit 1",
    "stop till",
    "stop packer 2",
    "stop packer 1",
    "stop store",
];

#[test]
fn children_stop_in_reverse_order_of_declaration_and_start() {
    within(30, || {
        let sim = Sim::builder(1).schedule(Schedule::RoundRobin).build();
        let log = Log::default();
        let shop = shop(&sim, &log);
        let names: Vec<_> = shop
            .which_children()
            .iter()
            .map(|c| c.name().to_string())
            .collect();
        let ids = |all: Vec<HandHandle>| all.into_iter().map(|hand| hand.id().to_string());
        let (packers, visits) = (ids(shop.packers()), ids(shop.visits()));
        let mut expected = vec!["store".to_owned()];
        expected.extend(packers.map(|id| format!("packer{id}")));
        expected.push("till".into());
        expected.extend(visits.map(|id| format!("visit{id}")));
        expected.push("porch".into());
        assert_eq!(names, expected);
        shop.stop();
        sim.block_on(shop.stopped()).unwrap();
        assert_eq!(told(&log), STOPS);
    });
}

#[test]
fn group_restart_follows_the_order_of_declaration() {
    within(30, || {
        let sim = Sim::builder(1).schedule(Schedule::RoundRobin).build();
        let log = Log::default();
        let shop = shop(&sim, &log);
        shop.store().fail().unwrap();
        sim.run_until_idle();
        let told = told(&log);
        assert_eq!(told[..6], STOPS[..6]);
        let starts = [
            "store", "packer 1", "packer 2", "till", "visit 1", "visit 2",
        ];
        assert_eq!(told[6..], starts.map(|name| format!("start {name}")));
    });
}

#[test]
fn kill_of_supervisor_kills_its_tree_at_once() {
    within(30, || {
        let sim = Sim::new(1);
        let street = Street::start(sim.system(), Premises::default());
        let street = sim.block_on(street).unwrap().unwrap();
        let shop = street.shop();
        let visit = start(&sim, shop.start_visit(1));
        for hand in [&shop.till(), &shop.store(), &visit] {
            hand.hang().unwrap();
        }
        shop.store().note("kept".into()).unwrap();
        sim.run_until_idle();

        let began = sim.elapsed();
        shop.kill();
        // The queued messages are kept, as in every restart.
        assert_eq!(
            sim.block_on(shop.store().incarnation()).unwrap().unwrap(),
            2
        );
        assert!(!visit.is_alive());
        assert_eq!(sim.elapsed(), began);

        shop.till().hang().unwrap();
        sim.run_until_idle();
        street.kill();
        let reason = sim.block_on(street.stopped()).unwrap();
        assert!(matches!(reason, ExitReason::Killed), "{reason}");
        assert!(!shop.is_alive() && !shop.till().is_alive());
        assert_eq!(sim.elapsed(), began);
    });
}

#[test]
fn kill_of_supervisor_kills_stopping_children() {
    within(30, || {
        let sim = Sim::new(1);
        let street = Street::start(sim.system(), Premises::default());
        let street = sim.block_on(street).unwrap().unwrap();
        street.shop().till().hang().unwrap();
        sim.run_until_idle();
        let began = sim.elapsed();
        street.stop();
        sim.advance(SECOND);
        assert!(street.shop().till().is_alive(), "it has 5 s");
        street.kill();
        sim.block_on(street.stopped()).unwrap();
        assert!(!street.shop().till().is_alive());
        assert_eq!(sim.elapsed() - began, SECOND);
    });
}

#[actor]
enum Desk {
    #[reply(HandHandle)]
    Hire,
}

struct Clerk(Log);

#[handlers]
impl DeskActor for Clerk {
    fn hire(&mut self, ctx: &mut Context<Desk>) -> Result<HandHandle, Failure> {
        Ok(ctx.spawn_child(Hand::child(Worker::new("hired", &self.0)))?)
    }
}

/// An actor with a spawned child that hangs.
fn office(sim: &Sim, desk: &DeskHandle) -> HandHandle {
    let hired = sim.block_on(desk.hire()).unwrap().unwrap();
    hired.hang().unwrap();
    sim.run_until_idle();
    hired
}

#[test]
fn kill_of_supervisor_kills_spawned_children_of_actors() {
    within(30, || {
        let sim = Sim::new(1);
        let shop = shop(&sim, &Log::default());
        let desk = shop.start_child("desk", Desk::child(Clerk(Log::default())));
        let desk = sim.block_on(desk).unwrap().unwrap();
        let hired = office(&sim, &desk);
        let began = sim.elapsed();
        shop.kill();
        sim.block_on(shop.stopped()).unwrap();
        assert!(!hired.is_alive());
        assert_eq!(sim.elapsed(), began);
    });
}

/// As the docs of `spawn_child` say, the child may have work to finish.
#[test]
fn children_of_a_killed_actor_may_stop_within_their_limit() {
    within(30, || {
        let sim = Sim::new(1);
        let desk = Desk::spawn(sim.system(), Clerk(Log::default()));
        let hired = office(&sim, &desk);
        let began = sim.elapsed();
        desk.kill();
        sim.block_on(desk.stopped()).unwrap();
        assert!(!hired.is_alive());
        assert_eq!(sim.elapsed() - began, 5 * SECOND);
    });
}

/// Lists the children of a shop repeatedly.
#[actor]
enum Guard {
    Look(u32),
    #[reply(Vec<usize>)]
    Seen,
}

struct Patrol {
    shop: ShopHandle,
    seen: Vec<usize>,
}

#[handlers]
impl GuardActor for Patrol {
    fn look(&mut self, value: u32, ctx: &mut Context<Guard>) -> Result<(), Failure> {
        self.seen.push(self.shop.count_children().specs());
        if value > 0 {
            ctx.handle().look(value - 1)?;
        }
        Ok(())
    }
    fn seen(&self) -> Vec<usize> {
        self.seen.clone()
    }
}

#[test]
fn busy_supervisor_yields_to_other_actors() {
    const CROWD: u32 = 1_000;
    within(30, || {
        let sim = Sim::builder(1).schedule(Schedule::RoundRobin).build();
        let shop = Shop::start(sim.system(), Premises::default());
        let shop = sim.block_on(shop).unwrap().unwrap();
        let visits: Vec<_> = (0..CROWD)
            .map(|number| start(&sim, shop.start_visit(number)))
            .collect();
        let names: Vec<_> = visits
            .iter()
            .map(|visit| ShopChild::Visit(visit.id()))
            .collect();
        for name in &names {
            sim.block_on(shop.terminate_child(*name)).unwrap().unwrap();
        }
        let patrol = Patrol {
            shop: shop.clone(),
            seen: Vec::new(),
        };
        let guard = Guard::spawn(sim.system(), patrol);
        // All messages are queued before the supervisor gets a turn.
        let mut cx = std::task::Context::from_waker(Waker::noop());
        for name in &names {
            assert!(pin!(shop.delete_child(*name)).poll(&mut cx).is_pending());
        }
        guard.look(100).unwrap();
        sim.run_until_idle();
        assert_eq!(shop.count_children().specs(), 2);
        let mut seen = sim.block_on(guard.seen()).unwrap().unwrap();
        seen.dedup();
        let steps: Vec<_> = seen.windows(2).map(|pair| pair[0] - pair[1]).collect();
        assert!(
            steps.len() > 4 && steps.iter().all(|step| *step <= 128),
            "{seen:?}"
        );
    });
}

#[test]
fn monitors_report_a_kill_by_the_supervisor() {
    #[actor]
    enum Board {
        Gone(Exit),
        Watch(HandHandle),
        #[reply(Vec<String>)]
        List,
    }
    #[derive(Default)]
    struct Wall(Vec<String>);
    #[handlers]
    impl BoardActor for Wall {
        fn gone(&mut self, value: Exit) {
            self.0.push(value.reason().to_string());
        }
        fn watch(&mut self, value: HandHandle, ctx: &mut Context<Board>) {
            ctx.monitor(&value, Board::Gone);
        }
        fn list(&self) -> Vec<String> {
            self.0.clone()
        }
    }
    within(30, || {
        let sim = Sim::new(1);
        let shop = shop(&sim, &Log::default());
        let board = Board::spawn(sim.system(), Wall::default());
        board.watch(shop.till()).unwrap();
        sim.run_until_idle();
        shop.kill();
        sim.run_until_idle();
        let told = sim.block_on(board.list()).unwrap().unwrap();
        assert_eq!(told, [ExitReason::Killed.to_string()]);
    });
}

#[test]
fn error_names_the_dropped_last_handle_of_the_supervisor() {
    within(30, || {
        let sim = Sim::new(1);
        let street = Street::start(sim.system(), Premises::default());
        let till = sim.block_on(street).unwrap().unwrap().shop().till();
        sim.run_until_idle();
        let why = "was shut down: the last handle of its supervisor Street#1 was dropped; keep one, or call `detach` on it";
        let error = sim.block_on(till.ping()).unwrap().unwrap_err();
        let text = format!("`Ping` was not answered: the actor {} {why}", till.label());
        assert_eq!(error.to_string(), text);
        let error = till.panic().unwrap_err();
        assert!(error.to_string().ends_with(why), "{error}");
        let reason = sim.block_on(till.stopped()).unwrap();
        assert!(matches!(reason, ExitReason::Shutdown), "{reason}");
    });
}
