//! Snapshots: the tree, states, budgets and waits of all actors, without effect on them.

use std::thread;
use std::time::Duration;

use zctor::CircuitState;
use zctor::observe::{ActorState, Role, WaitKind};
use zctor::prelude::*;

use crate::crew::{Hand, HandHandle};
use crate::house::{BACKOFF, Caller, Phone, hand, house, look, quiet};
use crate::support::{Gate, rounds, within};

#[actor]
enum Node {
    #[reply(HandHandle)]
    Hire,
    Pass(Gate),
    #[reply((), error = String)]
    #[breaker(failures = 1, recovery = "1s")]
    Fetch,
}

/// Has a chain of this number of actors below it.
struct Chain(u64);

#[handlers]
impl NodeActor for Chain {
    fn on_start(&mut self, ctx: &mut Context<Node>) {
        if self.0 > 0 {
            ctx.spawn_child(Node::child(Chain(self.0 - 1))).unwrap();
        }
    }
    fn hire(&mut self, ctx: &mut Context<Node>) -> HandHandle {
        ctx.spawn_child(Hand::child(hand())).unwrap()
    }
    fn pass(&mut self, gate: Gate) {
        gate.pass();
    }
    fn fetch(&mut self) -> Result<(), String> {
        Err("down".to_owned())
    }
}

const TREE: &str = r#"House#1: running, 3 of 3 restarts left
├── Hand#2 "hall": running, 1 of 8 queued
├── Hand#3 "attic": running
└── Hand#4: running
ActorPool#5: running
└── Hand#6 "worker[0]": running
Node#7 "a\nb": running
├── Node#8: running
│   └── Node#9: running
└── Hand#10: running
"#;

#[test]
fn supervisors_pools_and_spawned_children_form_one_tree() {
    within(30, || {
        let (sim, house, _) = house(1);
        let guest = house.start_guest().wait().unwrap();
        let _pool = Hand::pool(sim.system(), 1, |_| hand());
        let node = Node::builder(Chain(2))
            .name("a\nb")
            .spawn(sim.system())
            .unwrap();
        sim.run_until_idle();
        node.hire().wait().unwrap();
        sim.run_until_idle();
        house.hall().note("queued".into()).unwrap();
        let snapshot = sim.system().snapshot();
        assert_eq!(snapshot.to_string(), TREE);
        let roles = Vec::from_iter(snapshot.roots().map(|actor| actor.role));
        assert_eq!(roles, [Role::Supervisor, Role::Pool, Role::Worker]);
        let guest = snapshot.get(guest.id()).unwrap();
        assert_eq!(guest.child_name, Some("guest#4".into()));
        assert_eq!(
            (guest.parent, guest.restarts_left),
            (Some(house.id()), None)
        );
    });
}

#[test]
fn state_follows_the_life_of_an_actor() {
    within(30, || {
        let sim = quiet(1);
        let seat = Caller::reserve(sim.system());
        let id = seat.handle().id();
        assert_eq!(look(&sim, id).state, ActorState::Starting);
        let caller = seat.spawn(Phone).unwrap();
        assert_eq!(look(&sim, id).state, ActorState::Running);
        caller.nap().wait().unwrap();
        caller.stop();
        assert_eq!(look(&sim, id).state, ActorState::Stopping);
        caller.stopped().wait().unwrap();
        let snapshot = sim.system().snapshot();
        assert!(snapshot.actors.is_empty());
        assert_eq!(snapshot.uptime, Duration::from_secs(60));
    });
}

#[test]
fn restarts_use_up_the_budget_and_time_refills_it() {
    within(30, || {
        let (sim, house, _) = house(1);
        let hall = house.hall();
        for (restarts, left) in [(1, 2), (2, 1), (3, 0), (4, 0)] {
            hall.fail().unwrap();
            let down = look(&sim, hall.id());
            assert_eq!(
                (down.state, down.restarts_left),
                (ActorState::Restarting, Some(left))
            );
            assert_eq!(down.waits_for[0].to_string(), "House#1 to start it");
            sim.advance(Duration::from_secs(25));
            let up = look(&sim, hall.id());
            assert_eq!((up.state, up.restarts), (ActorState::Running, restarts));
        }
        for left in [1, 2, 3] {
            assert_eq!(look(&sim, house.id()).restart_budget.unwrap().left, left);
            sim.advance(Duration::from_secs(25));
        }
    });
}

#[test]
fn waiting_handlers_name_the_actor_and_the_event() {
    within(30, || {
        let sim = quiet(1);
        let [slow, asker, sender, heir] = [(); 4].map(|()| Caller::spawn(sim.system(), Phone));
        slow.nap().wait().unwrap();
        asker.call(slow.clone()).wait().unwrap();
        sim.advance(BACKOFF);
        sender.flood(slow.clone()).wait().unwrap();
        heir.outlive(slow.clone()).wait().unwrap();
        let expected = [
            (&asker, WaitKind::Answer, "Caller#1 to answer `Ping`"),
            (
                &sender,
                WaitKind::Capacity,
                "Caller#1 to have room for `Nap`",
            ),
            (&heir, WaitKind::End, "Caller#1 to stop"),
        ];
        for (actor, kind, text) in expected {
            let waits = look(&sim, actor.id()).waits_for;
            assert_eq!((waits.len(), waits[0].kind), (1, kind));
            assert_eq!(waits[0].to_string(), text);
        }
        sim.advance(Duration::from_secs(600));
        let actors = sim.system().snapshot().actors;
        assert!(actors.iter().all(|actor| actor.waits_for.is_empty()));
    });
}

#[test]
fn child_keeps_its_parent_while_the_parent_stops_it() {
    within(30, || {
        let sim = quiet(1);
        let node = Node::spawn(sim.system(), Chain(0));
        let child = node.hire().wait().unwrap();
        child.hang().unwrap();
        node.stop();
        let child = look(&sim, child.id());
        assert_eq!(
            (child.parent, child.state),
            (Some(node.id()), ActorState::Stopping)
        );
    });
}

#[test]
fn snapshot_changes_no_breaker_and_wakes_no_actor() {
    within(30, || {
        let sim = quiet(1);
        let node = Node::spawn(sim.system(), Chain(0));
        assert_eq!(
            look(&sim, node.id()).breakers,
            [("Fetch", CircuitState::Closed)]
        );
        node.fetch().wait().unwrap_err();
        assert_eq!(
            look(&sim, node.id()).breakers,
            [("Fetch", CircuitState::Open)]
        );
        sim.advance(Duration::from_secs(5));
        let (steps, mut events) = (sim.steps(), sim.system().events());
        for _ in 0..3 {
            assert_eq!(
                look(&sim, node.id()).breakers,
                [("Fetch", CircuitState::HalfOpen)]
            );
        }
        assert_eq!((sim.steps(), events.try_iter().count()), (steps, 0));
    });
}

#[test]
fn deep_tree_is_read_and_printed_on_a_small_stack() {
    within(30, || {
        let (sim, depth) = (quiet(1), rounds(100_000));
        let _root = Node::spawn(sim.system(), Chain(depth));
        sim.run_until_idle();
        let system = sim.system().unowned();
        let small = thread::Builder::new().stack_size(128 << 10);
        let printer = small.spawn(move || system.snapshot().to_string());
        let text = printer.unwrap().join().unwrap();
        assert!(text.ends_with(&format!("(level {depth}) Node#{}: running\n", depth + 1)));
        assert!((text.len() as u64) < 200 * depth);
    });
}

#[test]
fn lasting_actors_are_in_each_snapshot_while_others_block_come_and_go() {
    within(30, || {
        let system = System::builder().workers(2).quiet().build().unwrap();
        let spawn = |count| Vec::from_iter((0..count).map(|_| Node::spawn(&system, Chain(0))));
        let (lasting, gate) = (spawn(3_000), Gate::default());
        lasting[0].pass(gate.clone()).unwrap();
        gate.await_arrival();
        thread::scope(|scope| {
            let churn = scope.spawn(|| (0..rounds(100)).for_each(|_| drop(spawn(2_000))));
            loop {
                let snapshot = system.snapshot();
                assert!(
                    snapshot
                        .actors
                        .is_sorted_by(|a, b| a.label.id() < b.label.id())
                );
                assert!(
                    lasting
                        .iter()
                        .all(|actor| snapshot.get(actor.id()).is_some())
                );
                if churn.is_finished() {
                    break;
                }
            }
        });
        gate.open();
    });
}

#[test]
fn ended_system_has_an_empty_snapshot() {
    within(30, || {
        let system = System::builder().name("town").build().unwrap();
        let (observer, node) = (system.unowned(), Node::spawn(&system, Chain(0)));
        assert!(!observer.has_ended());
        drop(system);
        assert!(observer.has_ended() && !observer.stop_actor(node.id()));
        let snapshot = observer.snapshot();
        assert_eq!((&*snapshot.name, snapshot.actors.len()), ("town", 0));
    });
}

#[test]
fn busy_actor_shows_its_message_in_hand() {
    within(30, || {
        let sim = quiet(1);
        let caller = Caller::spawn(sim.system(), Phone);
        sim.advance(Duration::from_secs(5));
        caller.nap().wait().unwrap();
        sim.advance(Duration::from_secs(5));
        let seen = look(&sim, caller.id());
        assert_eq!(seen.to_string(), "Caller#1: running, handles `Nap`");
        let in_hand = seen.metrics.unwrap().in_hand.unwrap();
        assert_eq!(in_hand.since, Duration::from_secs(5));
    });
}
