//! Names, groups and events.

use zctor::prelude::*;
use zctor_cluster::{ClusterError, ClusterEvent};

use super::net::{SECOND, simulate};
use super::store::{Shelf, Store, assert_names, end, log, store};

#[test]
fn name_is_found_at_once_and_is_free_when_its_actor_has_ended() {
    simulate(|_, a, b| {
        b.register("main", &store(b))?;
        let remote = a.lookup::<Store>("main").wait()?;
        assert_eq!(remote.name(), Some("main@b"));
        assert_eq!(a.lookup_on::<Store>("b", "main").wait()?, remote);
        remote.stop();
        end(&remote);
        let next = store(a);
        a.register("main", &next)?;
        assert_eq!(a.lookup::<Store>("main").wait()?, next);
        Ok(())
    });
}

#[test]
fn actor_that_is_not_registered_is_not_found() {
    simulate(|_, a, b| {
        let actor = Store::spawn(b.system(), Shelf::default());
        let _named = Store::builder(Shelf::default())
            .name("main")
            .spawn(b.system())?;
        b.register("main", &actor)?;
        assert!(b.unregister("main") && !b.unregister("main"));
        assert_eq!(actor.holders(), 1);
        assert!(matches!(
            a.lookup::<Store>("main").wait(),
            Err(ClusterError::NotFound { .. })
        ));
        let waited = a.wait_for::<Store>("main").timeout(SECOND).wait();
        assert!(matches!(waited, Err(ClusterError::Timeout { .. })));
        Ok(())
    });
}

#[test]
fn name_taken_on_two_nodes_at_once_is_a_conflict_for_both() {
    simulate(|net, a, b| {
        let logs = [log(a), log(b)];
        b.register("main", &store(b))?;
        a.register("main", &store(a))?;
        net.pass(SECOND);
        for log in logs {
            assert!(matches!(
                log.all().wait()?[..],
                [_, ClusterEvent::NameConflict { .. }]
            ));
        }
        let found = b.lookup::<Store>("main").wait()?;
        assert_eq!(b.node_of(&found).name(), "a");
        Ok(())
    });
}

#[test]
fn group_has_the_living_members_of_all_nodes() {
    simulate(|net, a, b| {
        let c = &net.node("c");
        let members = [a, b, b, c].map(|node| {
            let member = store(node);
            node.join_group("all", &member).unwrap();
            member
        });
        let count = || a.members::<Store>("all").wait().unwrap().len();
        assert_eq!(count(), 4);
        assert!(b.leave_group("all", &members[1]));
        members[2].stop();
        end(&members[2]);
        assert_eq!(count(), 2);
        net.cut(a, c);
        assert_eq!(count(), 1);
        Ok(())
    });
}

#[test]
fn subscriber_learns_of_present_joining_and_leaving_nodes() {
    simulate(|net, a, _| {
        let log = log(a);
        net.node("c").leave().wait()?;
        net.pass(SECOND);
        let events = log.all().wait()?;
        assert_eq!(events.len(), 3, "{events:?}");
        for (event, text) in events
            .iter()
            .zip(["`b` has joined", "`c` has joined", "`c` has left"])
        {
            assert_names(event, &[text]);
        }
        assert_eq!(log.holders(), 1);
        Ok(())
    });
}
