//! The metrics of a node that sends to a remote actor.

use zctor::observe::FailureKind::{self, Cancelled, Refused, TimedOut, Unreachable};
use zctor::prelude::*;

use super::net::{MOMENT, SECOND, simulate};
use super::store::{Shelf, Store, share, shared};

/// Returns the number of forwarded messages of a variant, and its failures.
fn counts(system: &System, message: &str) -> (u64, Vec<(FailureKind, u64)>) {
    let metrics = system.metrics().unwrap();
    let message = metrics.message("Store", message).unwrap();
    let failures = FailureKind::ALL.map(|kind| (kind, message.failures.of(kind)));
    let failures = failures.into_iter().filter(|(_, count)| *count > 0);
    (message.forwarded, failures.collect())
}

#[test]
fn failed_requests_are_counted_on_the_node_of_their_caller() {
    simulate(|net, a, b| {
        let (_, remote) = shared(b, a);
        assert_eq!(remote.append(1).wait()?, 1);
        assert_eq!(counts(a.system(), "Append"), (1, vec![]));
        assert!(remote.later().timeout(SECOND).wait().is_err());
        drop(remote.later().send());
        net.pass(MOMENT);
        net.cut(a, b);
        remote.push(2)?;
        assert!(remote.later().wait().is_err());
        assert!(remote.push(3).is_err());

        let later = vec![(TimedOut, 1), (Cancelled, 1), (Unreachable, 1)];
        assert_eq!(counts(a.system(), "Later"), (3, later));
        assert_eq!(counts(a.system(), "Push"), (1, vec![(Unreachable, 2)]));
        assert_eq!(counts(b.system(), "Later"), (0, vec![]));
        let protocols = a.system().metrics().unwrap().protocols;
        let store = protocols.iter().find(|it| it.name == "Store").unwrap();
        assert_eq!((store.actors, store.spawned), (0, 0));
        Ok(())
    });
}

#[test]
fn tells_lost_in_a_full_remote_mailbox_are_counted_as_refused() {
    simulate(|net, a, b| {
        let real = Store::builder(Shelf::default()).mailbox(2);
        let real = real.spawn(b.system())?;
        let remote = share(&real, b, a);
        remote.sleep(SECOND)?;
        net.pass(MOMENT);
        for item in 0..5 {
            remote.push(item)?;
        }
        net.pass(SECOND);
        assert_eq!(counts(a.system(), "Push"), (5, vec![(Refused, 3)]));
        Ok(())
    });
}
