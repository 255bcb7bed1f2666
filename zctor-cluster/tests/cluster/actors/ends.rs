//! Stops, kills, crashes, monitors and links.

use zctor::ExitReason;
use zctor::sending::Undelivered;
use zctor::stopping::Place;

use super::net::{MOMENT, SECOND, simulate};
use super::store::{Shelf, Store, Tie, assert_names, end, share, shared, store};
use crate::support::with_causes;

#[test]
fn stop_and_kill_mean_the_remote_actor() {
    simulate(|_, a, b| {
        let (real, remote) = shared(b, a);
        let before = remote.append(1).send();
        remote.stop();
        remote.push(2)?;
        assert!(remote.items().wait().unwrap_err().is_stopped());
        assert_eq!(before.wait()?, 1);
        assert!(matches!(
            (end(&remote), end(&real)),
            (ExitReason::Normal, ExitReason::Normal)
        ));
        assert_eq!(remote.dropped(), 1);
        assert_eq!(remote.push(3).unwrap_err().reason(), Undelivered::Stopped);

        let (real, remote) = shared(b, a);
        remote.sleep(SECOND * 3600)?;
        remote.kill();
        assert!(matches!(
            (end(&remote), end(&real)),
            (ExitReason::Killed, ExitReason::Killed)
        ));
        Ok(())
    });
}

#[test]
fn crash_reaches_the_caller_and_the_handle_with_its_reason() {
    simulate(|_, a, b| {
        let (_, remote) = shared(b, a);
        let error = remote.panic().wait().unwrap_err();
        assert!(
            error
                .to_string()
                .ends_with("@b\" crashed in the handler of `Panic`"),
            "{error}"
        );
        assert_names(&with_causes(error), &["as asked"]);
        let ExitReason::Crashed(crash) = end(&remote) else {
            panic!("no crash")
        };
        assert!(crash.is_panic());
        assert_eq!(crash.place(), Place::Message("Panic"));
        Ok(())
    });
}

#[test]
fn monitor_needs_no_handle_and_fires_after_the_last_message() {
    simulate(|net, a, b| {
        let ((real, remote), watcher) = (shared(b, a), store(a));
        let id = remote.id().get();
        remote.keep(Some(watcher.clone())).wait()?;
        watcher.tie(Tie::Monitor, remote).wait()?;
        net.pass(SECOND);
        for item in 0..20 {
            real.pass(item)?;
        }
        real.stop();
        net.pass(SECOND);
        assert_eq!(watcher.ends().wait()?, [(20, id, "stopped".to_owned())]);
        Ok(())
    });
}

#[test]
fn link_carries_a_failure_both_ways() {
    simulate(|_, a, b| {
        for kills_remote in [true, false] {
            let ((real, remote), local) = (shared(b, a), store(a));
            local.tie(Tie::Link, remote).wait()?;
            let (first, second) = if kills_remote {
                (real, local)
            } else {
                (local, real)
            };
            first.kill();
            let ExitReason::Linked(exit) = end(&second) else {
                panic!("not by the link")
            };
            assert!(matches!(exit.reason(), ExitReason::Killed));
        }
        Ok(())
    });
}

#[test]
fn remote_actor_that_traps_exits_gets_a_message() {
    simulate(|net, a, b| {
        let ((real, remote), (local, seen)) = (shared(b, a), shared(a, b));
        real.tie(Tie::Trap, real.clone()).wait()?;
        local.tie(Tie::Link, remote).wait()?;
        local.kill();
        net.pass(SECOND);
        assert_eq!(
            real.ends().wait()?,
            [(0, seen.id().get(), "killed".to_owned())]
        );
        Ok(())
    });
}

#[test]
fn lost_node_fires_monitors_and_links_on_both_sides() {
    simulate(|net, a, b| {
        let ((real, remote), (spared, unlinked)) = (shared(b, a), shared(b, a));
        let (linked, watcher) = (store(a), store(a));
        watcher.tie(Tie::Monitor, remote.clone()).wait()?;
        linked.tie(Tie::Link, remote).wait()?;
        watcher.tie(Tie::Link, unlinked.clone()).wait()?;
        watcher.tie(Tie::Unlink, unlinked).wait()?;
        net.pass(MOMENT);
        net.cut(a, b);
        assert_names(&end(&linked), &["link", "node `b`"]);
        assert_names(&end(&real), &["link", "node `a`"]);
        net.pass(SECOND);
        assert_eq!(watcher.ends().wait()?.len(), 1);
        assert!(spared.is_alive());
        Ok(())
    });
}

#[test]
fn restart_keeps_remote_handles_and_fires_monitors_of_incarnations() {
    simulate(|net, a, b| {
        use zctor::pools_and_topics::SpawnPool;
        let pool = Store::pool(b.system(), 1, |_| Shelf::default());
        let (remote, watcher) = (share(&pool.next(), b, a), store(a));
        watcher.tie(Tie::Monitor, remote.clone()).wait()?;
        for restarts in 1..=2 {
            watcher.tie(Tie::Incarnation, remote.clone()).wait()?;
            assert!(remote.panic().wait().is_err());
            assert_eq!(remote.append(1).wait()?, 1);
            net.pass(MOMENT);
            assert_eq!(watcher.ends().wait()?.len(), restarts);
        }
        Ok(())
    });
}
