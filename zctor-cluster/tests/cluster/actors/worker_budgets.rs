//! A pool over four nodes that loses one, with a shared restart budget and with one for each worker.

use zctor::ActorPool;
use zctor::prelude::*;
use zctor_cluster::Cluster;

use super::net::{Net, SECOND, simulate};
use super::store::{Shelf, Store};

/// Registers a kind whose actors hold the number of their node.
fn offer(node: &Cluster, number: u32) {
    let spawn = move |system: &System, (): ()| Store::spawn(system, Shelf::with(vec![number]));
    node.register_kind::<Store, _>("store", spawn).unwrap();
}

/// Adds the nodes "c" and "d", and offers the kind on all four.
fn four_nodes(net: &Net, a: &Cluster, b: &Cluster) -> [Cluster; 4] {
    let nodes = [a.clone(), b.clone(), net.node("c"), net.node("d")];
    (0..).zip(&nodes).for_each(|(at, node)| offer(node, at));
    net.pass(SECOND);
    nodes
}

/// Returns the number of workers that answer from each node.
fn spread(pool: &ActorPool<Store>) -> [usize; 4] {
    let mut counts = [0; 4];
    for worker in pool.workers() {
        counts[worker.items().wait().unwrap()[0] as usize] += 1;
    }
    counts
}

fn cut_off(net: &Net, nodes: &[Cluster; 4]) {
    nodes[..3].iter().for_each(|node| net.cut(node, &nodes[3]));
}

/// Checks that each worker of the last node moves with one restart when `lose` removes that node.
fn survives(
    net: &Net,
    a: &Cluster,
    b: &Cluster,
    lose: fn(&Net, &[Cluster; 4]),
) -> zctor::Result<()> {
    let nodes = four_nodes(net, a, b);
    let builder = a.pool::<Store>("store", ()).size(24);
    let pool = builder.max_restarts_per_worker(1).spawn(a.system())?;
    assert_eq!(spread(&pool), [6; 4]);
    lose(net, &nodes);
    net.pass(SECOND * 15);
    assert_eq!(spread(&pool), [8, 8, 8, 0]);
    let restarts = pool.which_children().into_iter().map(|it| it.restarts());
    assert_eq!(Vec::from_iter(restarts), [0, 0, 0, 1].repeat(6));
    Ok(())
}

#[test]
fn lost_node_costs_the_shared_budget_one_restart() {
    simulate(|net, a, b| {
        let nodes = four_nodes(net, a, b);
        let builder = a.pool::<Store>("store", ()).size(24);
        let pool = builder.max_restarts(1).spawn(a.system())?;
        pool.started().wait()?;
        cut_off(net, &nodes);
        net.pass(SECOND * 15);
        assert_eq!(spread(&pool), [8, 8, 8, 0]);
        net.freeze(&nodes[2]);
        let reason = pool.stopped().wait()?.to_string();
        assert!(reason.contains("gave up"), "{reason}");
        Ok(())
    });
}

#[test]
fn workers_of_a_node_that_is_cut_off_restart_on_the_others() {
    simulate(|net, a, b| survives(net, a, b, cut_off));
}

#[test]
fn workers_of_a_node_that_leaves_restart_on_the_others() {
    simulate(|net, a, b| survives(net, a, b, |_, nodes| nodes[3].leave().wait().unwrap()));
}

#[test]
fn workers_of_a_node_that_shuts_down_slowly_restart_on_the_others() {
    simulate(|net, a, b| {
        survives(net, a, b, |_, nodes| {
            // The node stays in the cluster while this actor delays its shutdown.
            let busy = Store::spawn(nodes[3].system(), Shelf::default());
            busy.sleep(SECOND * 2).unwrap();
            nodes[3].system().shutdown().wait().unwrap();
        })
    });
}

#[test]
fn workers_with_a_backoff_wait_for_a_node_that_has_their_kind() {
    simulate(|net, a, b| {
        offer(b, 1);
        let builder = a.pool::<Store>("store", ()).size(12);
        let builder = builder.max_restarts_per_worker(10);
        let pool = builder.backoff(SECOND, SECOND * 10).spawn(a.system())?;
        assert_eq!(spread(&pool), [0, 12, 0, 0]);
        b.leave().wait()?;
        net.pass(SECOND * 10);
        let c = net.node("c");
        offer(&c, 2);
        net.pass(SECOND * 20);
        assert_eq!(spread(&pool), [0, 0, 12, 0]);
        Ok(())
    });
}
