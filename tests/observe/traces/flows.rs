//! Counts of messages between actors.

use zctor::observe::Flows;
use zctor::prelude::*;
use zctor::sim::Sim;

use super::nodes::{Greeter, Narrow, Node, SECOND, nodes, run, threads};
use crate::support::within;

/// Takes counts that are exact, as sorted lines.
fn lines(flows: &mut Flows) -> Vec<String> {
    let counts = flows.take();
    assert_eq!((counts.sampled, counts.left_out), (false, 0));
    let mut lines = Vec::new();
    for flow in counts.flows {
        let from = flow
            .from
            .map_or("outside".to_owned(), |from| from.to_string());
        lines.push(format!(
            "{from} > {} {} {}",
            flow.to, flow.message, flow.count
        ));
    }
    lines.sort();
    lines
}

#[test]
fn sends_of_handlers_hooks_tasks_and_timers_have_their_actor_as_sender() {
    let sim = Sim::new(1);
    let [first, second] = nodes(sim.system());
    let mut flows = sim.system().flows().unwrap();
    let _greeter = Narrow::spawn(sim.system(), Greeter(Some(second.clone())));
    run(&first, move |ctx| {
        (0..3).for_each(|n| second.recipient(Node::Item).tell(n).unwrap());
        ctx.spawn(async move { second.chain(Vec::new()).await.unwrap() });
        ctx.send_after(SECOND, Node::Countdown(2));
    });
    sim.advance(SECOND * 2);
    first.note().unwrap();
    let expected = [
        "Narrow#3 > Node#2 Note 1",
        "Node#1 > Node#1 Countdown 3",
        "Node#1 > Node#2 Chain 1",
        "Node#1 > Node#2 Item 3",
        "outside > Node#1 Note 1",
        "outside > Node#1 Run 1",
    ];
    assert_eq!(lines(&mut flows), expected);
    assert!(lines(&mut flows).is_empty());
}

#[test]
fn queued_message_is_counted_and_refused_one_is_not() {
    let sim = Sim::new(1);
    let narrow = Narrow::spawn(sim.system(), Greeter(None));
    let mut flows = sim.system().flows().unwrap();
    narrow.put().try_now().unwrap();
    narrow.put().try_now().unwrap_err();
    assert_eq!(lines(&mut flows), ["outside > Narrow#1 Put 1"]);
}

#[test]
fn two_readers_have_counts_of_their_own() {
    let sim = Sim::new(1);
    let [node] = nodes(sim.system());
    let mut early = sim.system().flows().unwrap();
    node.note().unwrap();
    let mut late = sim.system().flows().unwrap();
    node.note().unwrap();
    assert_eq!(lines(&mut early), ["outside > Node#1 Note 2"]);
    drop(early);
    node.note().unwrap();
    assert_eq!(lines(&mut late), ["outside > Node#1 Note 2"]);
}

#[test]
fn busy_flow_is_sampled_and_rare_flow_stays_exact() {
    within(10, || {
        let system = threads();
        let [node] = nodes(&system);
        let mut flows = system.flows().unwrap();
        for _ in 0..5 {
            (0..10_000).for_each(|_| node.note().unwrap());
            node.countdown(0).unwrap();
        }
        let counts = flows.take();
        assert!(counts.sampled && counts.flows[0].count.abs_diff(50_000) < 512);
        assert_eq!(
            (counts.flows[1].message, counts.flows[1].count),
            ("Countdown", 5)
        );
        node.note().unwrap();
        assert_eq!(lines(&mut flows), ["outside > Node#1 Note 1"]);
    });
}

#[test]
fn actor_of_another_system_counts_as_outside() {
    within(5, || {
        let (here, there) = (threads(), threads());
        let ([near], [far]) = (nodes(&here), nodes(&there));
        let mut flows = here.flows().unwrap();
        far.chain(vec![near]).wait().unwrap();
        assert_eq!(lines(&mut flows), ["outside > Node#1 Chain 1"]);
    });
}
