//! Handles inside messages.

use zctor::ExitReason;

use super::net::{SECOND, simulate};
use super::store::{end, share, shared, store};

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
