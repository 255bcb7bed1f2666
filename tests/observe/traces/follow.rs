//! Followed messages.

use zctor::observe::{Follow, Followed};
use zctor::prelude::*;
use zctor::sim::Sim;

use super::nodes::{Greeter, Items, Narrow, Node, SECOND, nodes, run, threads};
use crate::support::{eventually, within};

/// Returns the steps of a record that is done.
#[track_caller]
fn steps(follow: &Follow) -> Vec<(Option<usize>, &'static str)> {
    let followed = follow.read();
    assert!(followed.done && !followed.cut, "{followed:?}");
    followed
        .steps
        .iter()
        .map(|step| (step.parent, step.message))
        .collect()
}

#[test]
fn one_of_many_requests_is_followed_through_five_actors() {
    within(5, || {
        let system = threads();
        let all = nodes::<5>(&system);
        let follow = system.follow("Node", "Chain").unwrap();
        all[0].note().unwrap();
        let _asks = [(); 20].map(|()| all[0].chain(all[1..].to_vec()).send());
        eventually("the request is done", || follow.read().done);
        let steps = follow.read().steps;
        assert_eq!(steps.len(), 5);
        for (index, step) in steps.iter().enumerate() {
            assert_eq!(
                (step.parent, &step.actor),
                (index.checked_sub(1), &all[index].label())
            );
            assert!(Some(step.sent) <= step.began && step.began <= step.ended && !step.failed);
        }
    });
}

#[test]
fn step_shows_waiting_and_handling_apart() {
    let sim = Sim::new(1);
    let [node] = nodes(sim.system());
    node.sleep(SECOND * 3).unwrap();
    sim.advance(SECOND);
    let follow = sim.system().follow("Node", "Sleep").unwrap();
    node.sleep(SECOND * 4).unwrap();
    let read = || {
        let Followed { steps, done, .. } = follow.read();
        (steps[0].sent, steps[0].began, steps[0].ended, done)
    };
    assert_eq!(read(), (SECOND, None, None, false));
    sim.advance(SECOND * 4);
    assert_eq!(read(), (SECOND, Some(SECOND * 3), None, false));
    sim.advance(SECOND * 4);
    assert_eq!(read(), (SECOND, Some(SECOND * 3), Some(SECOND * 7), true));
}

#[test]
fn batches_pipes_and_short_timers_are_followed_but_no_endless_source() {
    let sim = Sim::new(1);
    let [node, other] = nodes(sim.system());
    let follow = sim.system().follow("Node", "Run").unwrap();
    let tick = sim.system().follow("Node", "Note").unwrap();
    run(&node, move |ctx| {
        other.item(0).unwrap();
        ctx.pipe(other.chain(Vec::new()), |_| Node::Cursor(0));
        ctx.send_after(SECOND * 5, Node::Countdown(1));
        ctx.send_after(SECOND * 11, Node::Note);
        ctx.send_every(SECOND, || Node::Note);
        ctx.attach(Items(2), |()| Node::Note);
    });
    sim.advance(SECOND * 4);
    assert!(!follow.read().done);
    sim.advance(SECOND * 2);
    let expected = [
        (None, "Run"),
        (Some(0), "Item"),
        (Some(0), "Chain"),
        (Some(0), "Cursor"),
        (Some(0), "Countdown"),
        (Some(4), "Countdown"),
    ];
    assert_eq!(steps(&follow), expected);
    assert!(follow.read().steps.iter().all(|step| !step.failed));
    assert_eq!(steps(&tick), [(None, "Note")]);
}

#[test]
fn message_of_two_records_is_in_both() {
    let sim = Sim::new(1);
    let [node, other] = nodes(sim.system());
    let [outer, inner, dropped] =
        ["Run", "Note", "Run"].map(|it| sim.system().follow("Node", it).unwrap());
    run(&node, move |_| other.note().unwrap());
    drop(dropped);
    sim.run_until_idle();
    assert_eq!(steps(&outer), [(None, "Run"), (Some(0), "Note")]);
    assert_eq!(steps(&inner), [(None, "Note")]);
}

#[test]
fn refused_message_is_no_step() {
    let sim = Sim::new(1);
    let [node] = nodes(sim.system());
    let narrow = Narrow::spawn(sim.system(), Greeter(None));
    let follow = sim.system().follow("Node", "Run").unwrap();
    run(&node, move |_| {
        (0..2_000).for_each(|_| drop(narrow.put().try_now()))
    });
    sim.run_until_idle();
    assert_eq!(steps(&follow), [(None, "Run"), (Some(0), "Put")]);
}

#[test]
fn dropped_first_message_gives_way_to_the_next() {
    let sim = Sim::new(1);
    let [killed, other] = nodes(sim.system());
    let follow = sim.system().follow("Node", "Note").unwrap();
    killed.note().unwrap();
    killed.kill();
    sim.run_until_idle();
    other.note().unwrap();
    sim.run_until_idle();
    assert_eq!(steps(&follow), [(None, "Note")]);
    assert_eq!(follow.read().steps[0].actor, other.label());
}

#[test]
fn panic_and_dropped_message_are_failed_steps() {
    within(5, || {
        let system = threads();
        let [node] = nodes(&system);
        let follow = system.follow("Node", "Run").unwrap();
        run::<()>(&node, |ctx| {
            ctx.handle().note().unwrap();
            panic!("expected");
        });
        eventually("the record is done", || follow.read().done);
        let steps = follow.read().steps;
        assert!(steps.iter().all(|step| step.failed && step.ended.is_some()));
        assert!(steps[0].began.is_some() && steps[1].began.is_none());
    });
}

#[test]
fn long_conversation_is_cut() {
    let sim = Sim::new(1);
    let [ping, pong] = nodes(sim.system());
    let follow = sim.system().follow("Node", "Bounce").unwrap();
    ping.bounce(pong, 1_500).unwrap();
    sim.run_until_idle();
    let followed = follow.read();
    assert!(followed.cut && followed.done);
    assert_eq!(followed.steps.len(), Followed::MAX_STEPS);
}

#[test]
fn unknown_names_leave_the_record_empty() {
    let sim = Sim::new(1);
    let [node] = nodes(sim.system());
    for (protocol, message) in [("", ""), ("Narrow", "Note"), ("Node", "Nate"), ("ö", "☃")] {
        let follow = sim.system().follow(protocol, message).unwrap();
        node.note().unwrap();
        sim.run_until_idle();
        assert!(follow.read().steps.is_empty() && !follow.read().done);
    }
}

#[test]
fn message_to_another_system_is_not_followed() {
    within(5, || {
        let (here, there) = (threads(), threads());
        let ([near], [far]) = (nodes(&here), nodes(&there));
        let follow = here.follow("Node", "Chain").unwrap();
        let unrelated = there.follow("Node", "Note").unwrap();
        near.chain(vec![far]).wait().unwrap();
        eventually("the record is done", || follow.read().done);
        assert_eq!(steps(&follow), [(None, "Chain")]);
        assert!(unrelated.read().steps.is_empty());
    });
}
