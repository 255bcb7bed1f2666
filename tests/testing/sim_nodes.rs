//! Nodes in a simulation: their processes and clocks, and their place in traces and reports.

use std::sync::Arc;
use std::time::Duration;

use zctor::prelude::*;
use zctor::sim::{self, Explorer, Fault, Sim, SimNode, SimSystem};

const SECOND: Duration = Duration::from_secs(1);

#[actor]
enum Cell {
    Set(u32),
    #[reply(u32)]
    Get,
    #[reply(())]
    Hang,
    #[reply(())]
    Crash(SimNode),
}

#[derive(Default)]
struct Value {
    value: u32,
    _held: Arc<()>,
}

#[handlers]
impl CellActor for Value {
    fn set(&mut self, value: u32) {
        assert_ne!(value, 13, "unlucky");
        self.value = value;
    }
    fn get(&self) -> u32 {
        self.value
    }
    async fn hang(&mut self) {
        std::future::pending().await
    }
    async fn crash(&mut self, node: SimNode) {
        node.restart();
        std::future::pending().await
    }
}

fn cell_on(node: &SimNode, held: &Arc<()>) -> CellHandle {
    Cell::spawn(
        &node.system(),
        Value {
            value: 0,
            _held: Arc::clone(held),
        },
    )
}

#[test]
fn crash_drops_all_of_its_node_and_nothing_else() {
    sim::explore(0..40, |system| async move {
        let (a, held) = (system.node("a"), Arc::new(()));
        let other = cell_on(&system.node("b"), &Arc::default());
        let [idle, waiting, slow] = [(); 3].map(|()| cell_on(&a, &held));
        system.inject(Fault::hold(slow.id(), 1, 60 * SECOND));
        let asks = [waiting.hang().send(), slow.hang().send()];
        let task = a.spawn(std::future::pending::<()>());
        system.sleep(SECOND * (system.random() % 2) as u32).await;
        if system.random().is_multiple_of(2) {
            a.freeze();
        }
        a.crash();
        assert_eq!(Arc::strong_count(&held), 1);
        assert!(!a.is_alive() && !idle.is_alive() && a.system().has_ended());
        assert_eq!((task.await, a.spawn(async {}).await), (None, None));
        for ask in asks {
            ask.await.unwrap_err();
        }
        other.get().await.unwrap();
        a.restart();
        cell_on(&a, &held).get().await.unwrap();
        idle.get().await.unwrap_err();
    });
}

#[test]
fn handler_can_restart_its_own_node() {
    sim::explore(0..10, |system| async move {
        let (a, held) = (system.node("a"), Arc::new(()));
        cell_on(&a, &held).crash(a.clone()).await.unwrap_err();
        assert_eq!((Arc::strong_count(&held), a.is_alive()), (1, true));
    });
}

#[test]
fn shutdown_ends_one_node_and_the_drop_of_the_simulation_all() {
    let (sim, held) = (Sim::new(1), Arc::new(()));
    let nodes = ["a", "b"].map(|name| sim.system().node(name));
    let _cells = nodes.each_ref().map(|node| cell_on(node, &held));
    nodes[0].system().shutdown().wait().unwrap();
    assert_eq!(nodes.each_ref().map(SimNode::is_alive), [false, true]);
    drop(sim);
    nodes[1].restart();
    assert_eq!((Arc::strong_count(&held), nodes[1].is_alive()), (1, false));
}

#[test]
fn frozen_node_runs_nothing_and_its_clock_goes_on() {
    sim::explore(0..10, |system| async move {
        let a = system.node("a");
        let (cell, began) = (cell_on(&a, &Arc::default()), a.system().now());
        let mut timer = a.spawn(a.sleep(2 * SECOND));
        system.sleep(SECOND).await;
        let mut ask = cell.get().send();
        a.freeze();
        system.timeout(2 * SECOND, &mut timer).await.unwrap_err();
        system.timeout(SECOND, &mut ask).await.unwrap_err();
        a.thaw();
        assert_eq!((timer.await, ask.await.ok()), (Some(()), Some(0)));
        assert_eq!(a.system().now() - began, 4 * SECOND);
    });
}

#[test]
fn drift_moves_timers_and_the_time_of_day_does_not() {
    sim::explore(0..5, |system| async move {
        let (a, b) = (system.node("a"), system.node("b"));
        assert_ne!(a.system().now(), b.system().now());
        let timer = a.spawn(a.sleep(10 * SECOND));
        system.sleep(2 * SECOND).await;
        a.set_clock_rate(2.0);
        a.set_time(a.time() - 60 * SECOND);
        timer.await;
        assert_eq!(
            (system.elapsed(), a.time() + 56 * SECOND),
            (6 * SECOND, b.time())
        );
        for rate in [0.01, 0.333, 1.000_001, 100.0] {
            a.set_clock_rate(rate);
            let began = a.system().now();
            a.sleep(SECOND).await;
            assert!((a.system().now() - began - SECOND).as_nanos() <= 100);
        }
    });
}

#[test]
fn trace_names_nodes_and_their_faults() {
    let sim = Sim::builder(1).trace(true).build();
    sim.advance(SECOND);
    let (a, b) = (sim.system().node("a"), sim.system().node("b"));
    let cell = cell_on(&a, &Arc::default());
    cell.get().wait().unwrap();
    b.route_to(&a).silence();
    a.restart();
    let text = sim.trace().to_string();
    let expected = [
        "1s  a: Cell#1  started",
        "1s  a: Cell#1  Get, from outside",
        "1s  b          on purpose: its route to a falls silent",
        "1s  a          on purpose: crashes",
        "1s  a          on purpose: restarts",
    ];
    assert_eq!(text.lines().map(str::trim).collect::<Vec<_>>(), expected);
    assert!(
        sim.trace()
            .mermaid()
            .contains("participant a1 as a: Cell#35;1")
    );
}

#[test]
fn race_between_nodes_is_found_and_replayed() {
    let race = |system: SimSystem| async move {
        let cell = cell_on(&system.node("c"), &Arc::default());
        for (name, value) in [("a", 1), ("b", 2)] {
            let cell = cell.clone();
            system
                .node(name)
                .spawn(async move { cell.set(value).unwrap() });
        }
        system.sleep(SECOND).await;
        (cell.get().await.unwrap() == 2)
            .then_some(())
            .ok_or("overtaken")
    };
    let found = Explorer::new(0..100).run(race).unwrap_err();
    let sim = Sim::builder(0)
        .replay(found.replay().clone())
        .trace(true)
        .build();
    assert_eq!(sim.run(race).unwrap(), Err("overtaken"));
    assert_eq!(sim.trace().to_string(), found.trace().to_string());
}

#[test]
fn crashes_panics_and_stalls_on_nodes_are_reported() {
    let failure = |act: fn(&SimNode, &CellHandle)| {
        let found = Explorer::new(0..1)
            .fail_on_crash()
            .run(|system| async move {
                let cell = cell_on(&system.node("a"), &Arc::default());
                act(&system.node("a"), &cell);
                cell.stopped().await;
                system.node("a").restart();
            });
        found.unwrap_err().failure().to_owned()
    };
    assert!(failure(|_, cell| cell.set(13).unwrap()).contains("unlucky"));
    assert_eq!(
        failure(|node, _| drop(node.spawn(async { panic!("in a task") }))),
        "in a task"
    );
    assert!(failure(|_, _| {}).ends_with("alive: Cell#1"));
}
