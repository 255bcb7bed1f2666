//! Handles inside messages.

use zctor::sending::Undelivered;
use zctor::{ExitReason, Spawn, Topic};
use zctor_cluster::Cluster;

use super::net::{MOMENT, Net, SECOND, simulate, simulate_once};
use super::store::{
    Shelf, Store, StoreHandle, Tie, assert_names, end, log, lost, share, shared, store,
};

#[test]
fn sent_handle_keeps_its_actor_alive_until_it_is_dropped_or_its_node_leaves() {
    simulate(|net, a, b| {
        let (_, keeper) = shared(b, a);
        for leaves in [false, true] {
            let actor = store(a);
            let (weak, stopped) = (actor.downgrade(), actor.stopped());
            keeper.keep(Some(actor)).wait()?;
            keeper.pass(1)?;
            net.pass(SECOND);
            assert_eq!(weak.upgrade().unwrap().items().wait()?, [1]);
            if leaves {
                net.cut(a, b);
            } else {
                keeper.keep(None).wait()?;
            }
            assert!(matches!(stopped.wait()?, ExitReason::Normal));
        }
        Ok(())
    });
}

#[test]
fn handle_that_crosses_its_release_stays_valid() {
    simulate(|net, a, b| {
        let ((real, keeper), actor) = (shared(b, a), store(a));
        keeper.keep(Some(actor.clone())).wait()?;
        let again = keeper.keep(Some(actor));
        real.keep(None).wait()?;
        again.wait()?;
        net.pass(SECOND);
        assert_eq!(real.take().wait()?.unwrap().append(1).wait()?, 1);
        Ok(())
    });
}

#[test]
fn handle_that_comes_home_is_the_real_one() {
    simulate(|net, a, b| {
        let ((_, keeper), actor) = (shared(b, a), store(a));
        keeper.keep(Some(actor.clone())).wait()?;
        assert_eq!(keeper.take().wait()?.as_ref(), Some(&actor));
        net.pass(SECOND);
        assert_eq!(actor.holders(), 1);
        Ok(())
    });
}

#[test]
fn handle_passed_to_a_third_node_outlives_the_second() {
    simulate(|net, a, b| {
        let c = &net.node("c");
        let ((real, keeper), actor) = (shared(b, a), store(a));
        let stopped = actor.stopped();
        keeper.keep(Some(actor)).wait()?;
        let passed = share(&real, b, c).take().wait()?.unwrap();
        assert_eq!(c.node_of(&passed).name(), "a");
        assert_eq!(passed.append(1).wait()?, 1);
        b.leave().wait()?;
        net.pass(SECOND);
        assert_eq!(passed.append(2).wait()?, 2);
        drop(passed);
        assert!(matches!(stopped.wait()?, ExitReason::Normal));
        Ok(())
    });
}

#[test]
fn handle_passed_to_a_node_without_a_link_to_its_actor_goes_through_the_second() {
    simulate(|net, a, b| {
        let c = &net.node("c");
        net.cut(a, c);
        net.pass(SECOND * 10);
        let (real, keeper) = shared(b, a);
        keeper.keep(Some(store(a))).wait()?;
        let passed = share(&real, b, c).take().wait()?.unwrap();
        assert_eq!(c.node_of(&passed).name(), "b");
        passed.push(1)?;
        assert_eq!(passed.append(2).wait()?, 2);
        passed.kill();
        assert!(matches!(end(&passed), ExitReason::Killed));
        Ok(())
    });
}

#[test]
fn handle_of_an_ended_actor_arrives_with_the_reason() {
    simulate(|_, a, b| {
        let ((real, keeper), actor) = (shared(b, a), store(a));
        actor.kill();
        end(&actor);
        keeper.keep(Some(actor)).wait()?;
        assert!(matches!(
            end(&real.take().wait()?.unwrap()),
            ExitReason::Killed
        ));
        Ok(())
    });
}

#[test]
fn handle_in_a_refused_message_is_given_back() {
    simulate(|net, a, b| {
        let ((_, keeper), actor) = (shared(b, a), store(a));
        keeper.stop();
        assert!(
            keeper
                .keep(Some(actor.clone()))
                .wait()
                .unwrap_err()
                .is_stopped()
        );
        net.pass(SECOND);
        assert_eq!(actor.holders(), 1);
        Ok(())
    });
}

/// Returns the handles of an actor of `a` on `b`, and on `c`, which keeps only its link to `b`.
fn through(net: &Net, actor: &StoreHandle, [a, b, c]: [&Cluster; 3]) -> [StoreHandle; 2] {
    net.cut(a, c);
    net.pass(SECOND * 10);
    let (middle, (real, keeper)) = (share(actor, a, b), shared(b, c));
    real.keep(Some(middle.clone())).wait().unwrap();
    [middle, keeper.take().wait().unwrap().unwrap()]
}

#[test]
fn tell_lost_behind_a_middle_node_is_reported_to_its_first_sender() {
    simulate(|net, a, b| {
        let actor = Store::builder(Shelf::default())
            .mailbox(2)
            .spawn(a.system())?;
        let c = &net.node("c");
        let ([middle, far], log) = (through(net, &actor, [a, b, c]), log(c));
        actor.sleep(SECOND)?;
        net.pass(MOMENT);
        (0..3).try_for_each(|item| far.push(item))?;
        net.pass(SECOND * 2);
        assert_eq!((middle.dropped(), far.dropped(), lost(&log)), (1, 1, 1));
        let error = far.push(9).unwrap_err();
        assert_eq!(error.reason(), Undelivered::Lost);
        assert_names(&error, &["@a", "full"]);
        middle.push(3)?;
        assert_eq!(middle.items().wait()?, [0, 1, 3]);
        net.cut(a, b);
        (0..2).try_for_each(|item| far.push(item))?;
        end(&far);
        net.pass(MOMENT);
        assert_eq!((far.dropped(), lost(&log)), (3, 3));
        Ok(())
    });
}

#[test]
fn ask_whose_time_is_over_behind_a_middle_node_is_not_handled() {
    simulate(|net, a, b| {
        let [_, far] = through(net, &store(a), [a, b, &net.node("c")]);
        net.slow_down(b, a, SECOND / 2);
        let _late = far.append(1).timeout(SECOND / 4).send();
        assert!(far.items().wait()?.is_empty());
        Ok(())
    });
}

#[test]
fn later_handle_does_not_overtake_one_through_a_middle_node() {
    simulate(|net, a, b| {
        let (c, actor) = (&net.node("c"), store(a));
        let [_, first] = through(net, &actor, [a, b, c]);
        net.heal(a, c);
        let second = share(&actor, a, c);
        net.slow_down(b, a, SECOND / 2);
        first.push(1)?;
        second.push(2)?;
        assert_eq!(first.items().wait()?, [1, 2]);
        drop((first, second));
        let name = format!("a{}", actor.id().get());
        let third = c.lookup::<Store>(&name).wait()?;
        assert_eq!(c.node_of(&third).name(), "a");
        Ok(())
    });
}

#[test]
fn handle_is_direct_while_the_middle_node_is_leaving() {
    simulate(|net, a, b| {
        let (c, actor) = (&net.node("c"), store(a));
        let _indirect = through(net, &actor, [a, b, c]);
        net.heal(a, c);
        assert_eq!(c.node_of(&share(&actor, a, c)).name(), "b");
        net.slow_down(c, b, SECOND * 2);
        let leaving = b.clone();
        b.system()
            .spawn(async move { leaving.leave().await.unwrap() });
        net.pass(MOMENT);
        let direct = c
            .lookup::<Store>(&format!("a{}", actor.id().get()))
            .wait()?;
        net.pass(SECOND * 10);
        assert_eq!(direct.append(1).wait()?, 1);
        Ok(())
    });
}

#[test]
fn subscription_holds_a_remote_actor_until_it_ends() {
    simulate(|net, a, b| {
        let ((real, remote), topic) = (shared(b, a), Topic::new());
        let subscription = topic.subscribe(remote.recipient(Store::Push));
        drop(remote);
        assert_eq!(topic.publish(1).delivered(), 1);
        net.pass(MOMENT);
        assert_eq!(real.items().wait()?, [1]);
        let holders = real.holders();
        drop(subscription);
        net.pass(MOMENT);
        assert_eq!(real.holders(), holders - 1);
        Ok(())
    });
}

#[test]
fn proxy_without_a_handle_is_freed_unless_its_end_is_awaited() {
    simulate_once(|net, a, b| {
        let (watcher, [unused, awaited, monitored]) = (store(a), [b; 3].map(store));
        let id = share(&unused, b, a).id();
        let stopped = share(&awaited, b, a).stopped();
        watcher.tie(Tie::Monitor, share(&monitored, b, a)).wait()?;
        (0..300).try_for_each(|_| b.join_group("many", &store(b)))?;
        assert_eq!(a.members::<Store>("many").wait()?.len(), 300);
        let again = share(&unused, b, a);
        assert_ne!(again.id(), id);
        assert_eq!(again.append(1).wait()?, 1);
        awaited.kill();
        monitored.kill();
        net.pass(MOMENT);
        assert!(matches!(stopped.wait()?, ExitReason::Killed));
        assert_eq!(watcher.ends().wait()?.len(), 1);
        Ok(())
    });
}
