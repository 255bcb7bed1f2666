//! Children that their factory leaves out with `Child::ignore`.

use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::SeqCst;

use crate::crew::{Hand, HandHandle, Log, Worker};
use zctor::prelude::*;
use zctor::sim::Sim;
use zctor::supervising::ChildState;

#[supervisor(strategy = one_for_all)]
enum Shop {
    #[child]
    Audit(Hand),
    #[child]
    Till(Hand),
    #[child(dynamic)]
    Visit(Hand),
    #[reply(HandHandle)]
    Hire,
}

#[derive(Clone, Default)]
struct Plan {
    log: Log,
    has_audit: Arc<AtomicBool>,
}

impl ShopChildren for Plan {
    fn audit(&mut self, _: &ShopHandle) -> Child<Hand> {
        match self.has_audit.load(SeqCst) {
            true => Hand::child(Worker::new("audit", &self.log)),
            false => Child::ignore(),
        }
    }
    fn till(&mut self, _: &ShopHandle) -> Child<Hand> {
        Hand::child(Worker::new("till", &self.log))
    }
    fn visit(&mut self, _: &ShopHandle) -> Child<Hand> {
        Child::ignore()
    }
}

#[handlers]
impl ShopActor for Plan {
    fn hire(&mut self, ctx: &mut Context<Shop>) -> HandHandle {
        ctx.spawn_child(Child::<Hand>::ignore()).unwrap()
    }
}

fn start(sim: &Sim, plan: &Plan) -> ShopHandle {
    let shop = sim.block_on(Shop::start(sim.system(), plan.clone()));
    shop.unwrap().unwrap()
}

/// Returns the text of the refusal.
fn assert_refuses(sim: &Sim, hand: &HandHandle) -> String {
    assert!(hand.note("lost".into()).is_err());
    let error = sim.block_on(hand.ping()).unwrap().unwrap_err();
    assert!(matches!(error, AskError::Stopped { .. }), "{error}");
    assert!(!error.may_have_been_handled());
    error.to_string()
}

#[test]
fn siblings_start_and_its_handle_refuses_messages() {
    for seed in 0..20 {
        let (sim, plan) = (Sim::new(seed), Plan::default());
        let shop = start(&sim, &plan);
        assert_eq!(plan.log.take(), ["start till"]);
        let refusal = assert_refuses(&sim, &shop.audit());
        assert!(refusal.ends_with("has left it out"), "{refusal}");
        assert_eq!(shop.which_children()[0].state(), ChildState::Stopped);
        sim.block_on(sim.system().shutdown()).unwrap().unwrap();
    }
}

#[test]
fn restart_child_calls_the_factory_again() {
    let (sim, plan) = (Sim::new(1), Plan::default());
    let shop = start(&sim, &plan);
    sim.block_on(shop.restart_child("audit")).unwrap().unwrap();
    assert_refuses(&sim, &shop.audit());

    plan.has_audit.store(true, SeqCst);
    sim.block_on(shop.restart_child("audit")).unwrap().unwrap();
    sim.block_on(shop.audit().ping()).unwrap().unwrap();
}

#[test]
fn restart_of_the_group_can_add_and_remove_it() {
    for seed in 0..20 {
        let (sim, plan) = (Sim::new(seed), Plan::default());
        let shop = start(&sim, &plan);
        for has_audit in [true, false, true] {
            plan.has_audit.store(has_audit, SeqCst);
            shop.till().fail().unwrap();
            sim.run_until_idle();
            sim.block_on(shop.till().ping()).unwrap().unwrap();
            match has_audit {
                true => sim.block_on(shop.audit().ping()).unwrap().unwrap(),
                false => _ = assert_refuses(&sim, &shop.audit()),
            }
        }
    }
}

#[test]
fn dynamic_and_spawned_children_can_be_left_out() {
    let (sim, plan) = (Sim::new(1), Plan::default());
    let shop = start(&sim, &plan);
    assert_refuses(&sim, &sim.block_on(shop.start_visit()).unwrap().unwrap());
    assert!(shop.visits().is_empty());
    assert_refuses(&sim, &sim.block_on(shop.hire()).unwrap().unwrap());
    assert!(shop.is_alive());
}
