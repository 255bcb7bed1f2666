//! Remote spawns, remote children of supervisors, and pools.

use zctor::ExitReason;
use zctor::prelude::*;
use zctor::supervising::Restart;
use zctor_cluster::{Cluster, ClusterError};

use super::net::{MOMENT, SECOND, simulate};
use super::store::{Shelf, Store, StoreHandle, assert_names, log, lost, share};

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
        let broken = error("b", "broken");
        assert_names(&broken, &["broken", "`b`"]);
        assert_names(&std::error::Error::source(&broken).unwrap(), &["no stock"]);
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
fn ask_whose_time_is_over_on_the_way_to_a_child_or_pool_is_not_handled() {
    simulate(|net, a, b| {
        offer(b, 2);
        let shop = Shop::start(a.system(), Premises(a.clone())).wait()?;
        let pool = a.pool::<Store>("store", 7_u32).size(1).spawn(a.system())?;
        pool.next().items().wait()?;
        let from_a_third_node = share(&shop.stock(), a, &net.node("c"));
        net.slow_down(a, b, SECOND / 2);
        for child in [shop.stock(), pool.next().clone(), from_a_third_node] {
            let before = child.append(1).send();
            let late = child.append(1).timeout(SECOND / 4).send();
            let in_time = child.append(1).timeout(SECOND * 2).send();
            assert!(late.wait().unwrap_err().is_timeout());
            assert_eq!(before.wait()? + 1, in_time.wait()?);
        }
        Ok(())
    });
}

/// Registers a kind whose mailbox has four places.
fn offer_bounded(node: &Cluster) {
    let spawn = |system: &System, _: u32| {
        Store::builder(Shelf::default())
            .mailbox(4)
            .spawn(system)
            .unwrap()
    };
    node.register_kind::<Store, _>("store", spawn).unwrap();
}

#[test]
fn full_mailbox_of_a_worker_refuses_senders_and_loses_nothing() {
    simulate(|net, a, b| {
        offer_bounded(b);
        for node in [a, b] {
            let pool = node.pool::<Store>("store", 0_u32).size(1).mailbox(4);
            let pool = pool.spawn(node.system())?;
            let worker = pool.next();
            worker.sleep(SECOND * 2)?;
            let taken = Vec::from_iter((0..20).filter(|item| {
                net.pass(MOMENT);
                worker.push(*item).is_ok()
            }));
            assert_eq!(taken, Vec::from_iter(0..8));
            net.pass(SECOND * 2);
            assert_eq!((worker.items().wait()?, worker.dropped()), (taken, 0));
        }
        Ok(())
    });
}

#[test]
fn mail_that_waits_for_credit_is_handled_before_a_stop_or_after_a_restart() {
    simulate(|net, a, b| {
        offer_bounded(a);
        offer_bounded(b);
        for (stops, first) in [(true, 0), (false, 4)] {
            let shop = Shop::start(a.system(), Premises(a.clone())).wait()?;
            shop.stock().sleep(SECOND)?;
            (0..50).try_for_each(|item| shop.stock().push(item))?;
            let items = shop.stock().items().send();
            net.pass(SECOND / 2);
            if stops {
                shop.stop();
            } else {
                net.cut(a, b);
            }
            assert_eq!(items.wait()?, Vec::from_iter(first..50));
        }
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

#[test]
fn factory_that_has_chosen_a_node_during_its_shutdown_chooses_again() {
    simulate(|net, a, b| {
        let c = net.node("c");
        offer(b, 1);
        offer(&c, 2);
        net.pass(SECOND);
        let shop = Shop::start(a.system(), Premises(a.clone())).wait()?;
        assert_eq!(shop.stock().items().wait()?, [2, 7]);
        // The node stays in the cluster while this actor delays its shutdown.
        let busy = Store::spawn(c.system(), Shelf::default());
        busy.sleep(SECOND * 2)?;
        c.system().shutdown().wait()?;
        c.leave().wait()?;
        assert_eq!(shop.stock().items().timeout(SECOND).wait()?, [1, 7]);
        Ok(())
    });
}

#[actor]
enum Owner {
    #[reply(StoreHandle)]
    Open,
}

#[handlers]
impl OwnerActor for Premises {
    fn open(&mut self, ctx: &mut Context<Owner>) -> zctor::Result<StoreHandle> {
        let child = self.0.child_on::<Store>("b", "store", 7_u32);
        Ok(ctx.spawn_child(
            child
                .restart(Restart::Transient)
                .max_restarts(1, 3600 * SECOND),
        )?)
    }
}

#[test]
fn remote_child_of_a_plain_actor_is_restarted_within_its_budget() {
    simulate(|net, a, b| {
        offer(b, 2);
        let owner = Owner::spawn(a.system(), Premises(a.clone()));
        let stock = owner.open().wait()?;
        assert_eq!(stock.append(0).wait()?, 3);
        assert!(stock.panic().wait().is_err());
        assert_eq!(stock.items().wait()?, [2, 7]);
        assert!(stock.panic().wait().is_err());
        net.pass(SECOND);
        assert!(!stock.is_alive() && owner.is_alive());
        assert_eq!(b.system().actor_count(), 0);
        Ok(())
    });
}
