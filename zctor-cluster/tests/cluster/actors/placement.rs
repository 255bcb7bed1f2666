//! The nodes on which the workers of a pool start, and their moves.

use std::time::Duration;

use zctor::ActorPool;
use zctor::prelude::*;
use zctor_cluster::{Cluster, ClusterError};

use super::net::{Net, SECOND, simulate};
use super::store::{Shelf, Store, assert_names};
use crate::support::with_causes;

/// Registers a kind whose actors hold `mark`.
fn offer(node: &Cluster, mark: u32) {
    let spawn = move |system: &System, ()| Store::spawn(system, Shelf::with(vec![mark]));
    node.register_kind::<Store, ()>("store", spawn).unwrap();
}

fn offer_broken(node: &Cluster) {
    let spawn = |_: &System, ()| Err(Failure::msg("a setting is missing"));
    (node.register_fallible_kind::<Store, ()>("store", spawn)).unwrap();
}

/// Returns the mark of each worker's node, in ascending order.
fn marks(pool: &ActorPool<Store>) -> Vec<u32> {
    let mut marks = Vec::from_iter(pool.workers().map(|it| it.items().wait().unwrap()[0]));
    marks.sort_unstable();
    marks
}

fn pool(node: &Cluster, size: usize) -> ActorPool<Store> {
    let builder = node.pool::<Store>("store", ()).size(size);
    builder.spawn(node.system()).unwrap()
}

fn replace(net: &Net, old: &Cluster, name: &str, mark: u32) -> Cluster {
    old.system().shutdown().wait().unwrap();
    let new = net.node(name);
    offer(&new, mark);
    net.pass(SECOND);
    new
}

#[test]
fn rolling_updates_cost_no_restart_and_a_rebalance_spreads_the_workers_again() {
    simulate(|net, a, b| {
        let mut nodes = [b.clone(), net.node("c")];
        nodes.iter().for_each(|node| offer(node, 0));
        let pool = pool(a, 8);
        let ids = Vec::from_iter(pool.workers().map(|it| it.id()));
        for mark in 1..=4 {
            let node = &mut nodes[mark as usize % 2];
            *node = replace(net, node, &format!("n{mark}"), mark);
        }
        assert_eq!(marks(&pool), [3; 8]);
        pool.workers().try_for_each(|it| it.sleep(SECOND))?;
        assert_eq!(a.rebalance(&pool).wait()?, 4);
        assert_eq!(marks(&pool), [3, 3, 3, 3, 4, 4, 4, 4]);
        assert_eq!(a.rebalance(&pool).wait()?, 0);
        assert!(pool.workers().map(|it| it.id()).eq(ids));
        assert_eq!(pool.stats().dropped(), 0);
        Ok(())
    });
}

#[test]
fn worker_that_cannot_start_on_one_node_starts_on_the_next() {
    simulate(|net, a, b| {
        offer_broken(b);
        offer(&net.node("c"), 2);
        net.pass(SECOND);
        let pool = pool(a, 4);
        assert_eq!(marks(&pool), [2; 4]);
        let error = a.rebalance(&pool).wait().unwrap_err();
        assert!(matches!(error, ClusterError::SpawnFailed { .. }));
        assert_names(&error, &["`b`", "\"store\""]);
        assert!(!error.to_string().contains("a setting is missing"));
        let cause = std::error::Error::source(&error).unwrap();
        assert_names(&cause, &["a setting is missing"]);
        assert_eq!(marks(&pool), [2; 4]);
        // No worker loses its state for a second attempt.
        pool.workers().try_for_each(|it| it.push(7))?;
        assert_eq!(
            a.rebalance(&pool).wait().unwrap_err().to_string(),
            error.to_string()
        );
        assert!(
            pool.workers()
                .all(|it| it.items().wait().unwrap() == [2, 7])
        );
        replace(net, b, "d", 3);
        assert_eq!(a.rebalance(&pool).wait()?, 2);
        Ok(())
    });
}

#[test]
fn pool_whose_kind_fails_on_all_nodes_does_not_start() {
    simulate(|_, a, b| {
        offer_broken(b);
        let error = pool(a, 2).started().wait().unwrap_err();
        assert_names(&with_causes(error), &["a setting is missing"]);
        Ok(())
    });
}

#[test]
fn pool_waits_for_its_kind_but_not_forever() {
    simulate(|net, a, b| {
        let (early, began) = (pool(a, 2), a.system().now());
        assert_names(
            &with_causes(early.started().wait().unwrap_err()),
            &["\"store\""],
        );
        assert_eq!((a.system().now() - began).as_secs(), 15);
        let pool = pool(a, 2);
        net.pass(SECOND * 10);
        offer(b, 1);
        assert_eq!(marks(&pool), [1, 1]);
        Ok(())
    });
}

#[test]
fn pool_that_waits_for_its_kind_delays_a_shutdown_only_by_the_wait_for_quiet() {
    simulate(|net, a, _| {
        let _pool = pool(a, 8);
        net.pass(SECOND * 2);
        let began = a.system().now();
        a.system().shutdown().wait()?;
        let took = a.system().now() - began;
        assert!(took < SECOND * 7 / 2, "{took:?}");
        Ok(())
    });
}

#[test]
fn pool_survives_the_isolation_of_its_own_node() {
    simulate(|net, a, b| {
        let c = net.node("c");
        [b, &c].into_iter().for_each(|node| offer(node, 1));
        let pool = pool(a, 8);
        pool.started().wait()?;
        [b, &c].into_iter().for_each(|node| net.cut(a, node));
        net.pass(SECOND * 8);
        [b, &c].into_iter().for_each(|node| net.heal(a, node));
        assert_eq!(marks(&pool), [1; 8]);
        Ok(())
    });
}

/// A state whose start takes this long.
struct Slow(Duration);

#[actor(remote)]
enum Sleeper {
    #[reply(Duration)]
    Delay,
}

#[handlers]
impl SleeperActor for Slow {
    async fn on_start(&mut self, ctx: &mut Context<Sleeper>) {
        ctx.system().sleep(self.0).await;
    }

    fn delay(&self) -> Duration {
        self.0
    }
}

fn offer_slow(node: &Cluster, delay: Duration) {
    let spawn = move |system: &System, ()| Sleeper::spawn(system, Slow(delay));
    node.register_kind::<Sleeper, ()>("sleeper", spawn).unwrap();
}

#[test]
fn worker_whose_start_hangs_is_passed_over_and_starts_on_the_next_node() {
    simulate(|net, a, b| {
        offer_slow(b, Duration::ZERO);
        let pool = a.pool::<Sleeper>("sleeper", ()).size(2).spawn(a.system())?;
        pool.started().wait()?;
        offer_slow(&net.node("c"), SECOND * 3600);
        let (cluster, moving, began) = (a.clone(), pool.clone(), a.system().now());
        a.system()
            .spawn(async move { drop(cluster.rebalance(&moving).await) });
        net.pass(SECOND);
        (0..4).try_for_each(|_| pool.next().delay().timeout(SECOND).wait().map(drop))?;
        assert!(
            pool.workers()
                .all(|it| it.delay().wait().unwrap().is_zero())
        );
        assert_eq!((a.system().now() - began).as_secs(), 5);
        net.pass(SECOND);
        assert_names(
            &a.rebalance(&pool).wait().unwrap_err(),
            &["`c`", "has not started within 5s"],
        );
        Ok(())
    });
}

#[test]
fn kind_that_is_slow_on_all_nodes_is_started_once() {
    simulate(|net, a, b| {
        let nodes = [b.clone(), net.node("c")];
        nodes.iter().for_each(|node| offer_slow(node, SECOND * 40));
        let pool = a.pool::<Sleeper>("sleeper", ()).size(2).spawn(a.system())?;
        pool.started().wait()?;
        let actors = |node: Cluster| {
            node.system()
                .snapshot()
                .actors
                .into_iter()
                .filter(|it| it.label.protocol() == "Sleeper")
                .count()
        };
        assert_eq!(nodes.map(actors), [1, 1]);
        Ok(())
    });
}

#[test]
fn pool_beside_a_bad_node_waits_for_the_good_node_to_return() {
    simulate(|net, a, b| {
        let c = net.node("c");
        offer_broken(b);
        offer(&c, 2);
        let pool = pool(a, 4);
        pool.started().wait()?;
        c.system().shutdown().wait()?;
        net.pass(SECOND * 50);
        offer(&net.node("d"), 3);
        assert_eq!(marks(&pool), [3; 4]);
        Ok(())
    });
}

#[test]
fn pool_without_nodes_gives_up_after_a_minute() {
    simulate(|_, a, b| {
        offer(b, 1);
        let pool = pool(a, 8);
        pool.started().wait()?;
        b.system().shutdown().wait()?;
        let began = a.system().now();
        assert_names(
            &pool.stopped().wait()?,
            &["gave up", "no node has the kind"],
        );
        assert!((60..63).contains(&(a.system().now() - began).as_secs()));
        Ok(())
    });
}
