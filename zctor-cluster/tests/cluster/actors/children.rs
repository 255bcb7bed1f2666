//! Remote spawns, remote children of supervisors, and pools.

use zctor::ExitReason;
use zctor::prelude::*;
use zctor_cluster::{Cluster, ClusterError};

use super::net::{MOMENT, SECOND, simulate};
use super::store::{Shelf, Store, assert_names, log, lost};

/// Registers a kind whose actors begin with `mark` and their argument.
fn offer(node: &Cluster, mark: u32) {
    let spawn =
        move |system: &System, item: u32| Store::spawn(system, Shelf::with(vec![mark, item]));
    node.register_kind::<Store, _>("store", spawn).unwrap();
}

#[supervisor]
enum Shop {
    #[child]
    Stock(Store),
}

struct Premises(Cluster);

impl ShopChildren for Premises {
    fn stock(&mut self, _: &ShopHandle) -> Child<Store> {
        let node = self.0.nodes().pop().unwrap_or_else(|| self.0.node());
        self.0.child_on(node.name(), "store", 7_u32)
    }
}

#[test]
fn spawned_actor_gets_its_argument_and_stops_with_its_last_handle() {
    simulate(|_, a, b| {
        offer(b, 2);
        for node in [a, b] {
            let actor = node.spawn_on::<Store>("b", "store", 7_u32).wait()?;
            assert_eq!(actor.items().wait()?, [2, 7]);
            let stopped = actor.stopped();
            drop(actor);
            assert!(matches!(stopped.wait()?, ExitReason::Normal));
            assert_eq!(b.system().actor_count(), 0);
        }
        Ok(())
    });
}

#[test]
fn failed_spawn_names_the_kind_and_the_node() {
    simulate(|_, a, b| {
        offer(b, 2);
        b.register_kind::<Store, ()>("broken", |_, ()| panic!("no stock"))?;
        let error = |node, kind| a.spawn_on::<Store>(node, kind, ()).wait().unwrap_err();
        assert!(matches!(
            error("b", "other"),
            ClusterError::UnknownKind { .. }
        ));
        assert!(matches!(
            error("z", "store"),
            ClusterError::Unreachable { .. }
        ));
        assert_names(&error("b", "broken"), &["broken", "`b`", "no stock"]);
        assert_names(&error("b", "store"), &["store", "`b`", "argument"]);
        Ok(())
    });
}

#[test]
fn remote_child_is_restarted_behind_one_handle_and_moves_when_its_node_leaves() {
    simulate(|net, a, b| {
        offer(a, 1);
        offer(b, 2);
        let shop = Shop::start(a.system(), Premises(a.clone())).wait()?;
        let stock = shop.stock();
        assert_eq!(stock.append(0).wait()?, 3);
        assert!(matches!(
            stock.panic().wait(),
            Err(AskError::Crashed { .. })
        ));
        net.pass(SECOND);
        assert_eq!(stock.items().wait()?, [2, 7]);
        net.cut(a, b);
        stock.push(0)?;
        assert!(matches!(
            stock.items().wait(),
            Err(AskError::NodeLeft { .. })
        ));
        assert_eq!(stock.items().wait()?, [1, 7]);
        assert_eq!(stock.dropped(), 1);
        Ok(())
    });
}

#[test]
fn remote_child_ends_with_its_supervisor_or_the_node_of_that() {
    simulate(|net, a, b| {
        b.register_kind::<Store, u32>("store", |system, _| {
            let actor = Store::spawn(system, Shelf::default());
            actor.detach();
            actor
        })?;
        let start = || Shop::start(a.system(), Premises(a.clone())).wait();
        let (stopped, killed, _cut_off) = (start()?, start()?, start()?);
        let last = stopped.stock().append(1).send();
        stopped.stop();
        stopped.stopped().wait()?;
        assert_eq!((last.wait()?, b.system().actor_count()), (1, 2));
        killed.stock().sleep(SECOND * 3600)?;
        net.pass(MOMENT);
        killed.kill();
        net.pass(SECOND);
        assert_eq!(b.system().actor_count(), 1);
        net.cut(a, b);
        net.pass(SECOND * 10);
        assert_eq!(b.system().actor_count(), 0);
        Ok(())
    });
}

#[test]
fn late_ask_to_a_remote_child_is_withdrawn() {
    simulate(|_, a, b| {
        offer(b, 2);
        let shop = Shop::start(a.system(), Premises(a.clone())).wait()?;
        shop.stock().sleep(SECOND)?;
        assert!(
            shop.stock()
                .append(1)
                .timeout(MOMENT)
                .wait()
                .unwrap_err()
                .is_timeout()
        );
        assert_eq!(shop.stock().items().wait()?, [2, 7]);
        Ok(())
    });
}

#[test]
fn pool_spreads_over_the_nodes_with_its_kind_and_replaces_lost_workers() {
    simulate(|net, a, b| {
        let c = &net.node("c");
        offer(b, 2);
        offer(c, 3);
        let pool = a.pool::<Store>("store", 0_u32).size(4).spawn(a.system())?;
        let marks = || [(); 4].map(|()| pool.next().items().wait().unwrap()[0]);
        assert_eq!(marks(), [2, 3, 2, 3]);
        c.leave().wait()?;
        net.pass(SECOND);
        assert_eq!(marks(), [2; 4]);
        Ok(())
    });
}

#[test]
fn large_tell_that_cannot_be_given_back_is_reported_with_its_reason() {
    simulate(|net, _, b| {
        let c = &net.node_with("c", |config| config.message_limit(100_000));
        c.wait_for_node("b").wait()?;
        offer(b, 2);
        let (shop, log) = (Shop::start(c.system(), Premises(c.clone())).wait()?, log(c));
        shop.stock().blob(0, "x".repeat(200_000))?;
        let other = c.spawn_on::<Store>("b", "store", 7_u32).wait()?;
        let blobs = other.recipient(|size| Store::Blob(0, "x".repeat(size)));
        blobs.tell(200_000)?;
        net.pass(MOMENT);
        assert_eq!((shop.stock().dropped(), lost(&log)), (1, 2));
        for event in log.all().wait()?.iter().rev().take(2) {
            assert_names(&format!("{event:?}"), &["`b`", "message_limit"]);
        }
        Ok(())
    });
}

#[test]
fn successor_of_a_killed_remote_child_starts_after_its_end() {
    simulate(|net, a, b| {
        b.register_kind::<Store, u32>("store", |system, _| {
            let others = u32::try_from(system.actor_count()).unwrap();
            Store::spawn(system, Shelf::with(vec![others]))
        })?;
        let shop = Shop::start(a.system(), Premises(a.clone())).wait()?;
        // The kill and a start that did not wait for it would be read together.
        net.freeze(b);
        shop.stock().kill();
        net.pass(SECOND / 2);
        net.thaw(b);
        assert_eq!(shop.stock().items().timeout(SECOND).wait()?, [0]);
        Ok(())
    });
}
