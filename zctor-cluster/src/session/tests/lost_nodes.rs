//! Nodes that have died or are cut off: the dials that they cost, the strangers that get their
//! addresses, and the problems that name them.

use std::iter::from_fn;
use std::time::Duration;

use super::model::Network;
use super::seeds;
use crate::link::{Caller, LinkError, LinkErrorKind};
use crate::session::fuzz::{TIMEOUT, hello};
use crate::session::limits::Timing;
use crate::session::{Action, Hello, JoinError, Membership};

const MINUTE: Duration = Duration::from_secs(60);

fn named(cluster: &'static str) -> impl FnOnce(&mut Hello) {
    |hello| hello.cluster = Some(cluster.to_owned())
}

fn count(problems: &[String], words: &str) -> usize {
    problems.iter().filter(|it| it.contains(words)).count()
}

/// Returns the nodes `b` and `c`, which have outlived `dead` others whose addresses are silent.
/// Neither is the seed of the other, so only the dials of lost nodes can bring them together.
fn survivors(dead: usize) -> Network {
    let mut net = Network::new(0);
    net.start("b", "b", &[]);
    net.start("c", "c", &["first"]);
    let first = net.start("first", "first", &["b"]);
    net.run(TIMEOUT);
    net.hosts[first].membership.leave();
    for job in (0..dead).map(|index| format!("job-{index}")) {
        let host = net.start(&job, &job, &["b", "c"]);
        while net.hosts[host]
            .peers
            .keys()
            .filter(|it| it.len() == 1)
            .count()
            < 2
        {
            net.run(Duration::from_millis(10));
        }
        net.kill(host);
        net.silent.insert(job);
    }
    net.run(TIMEOUT);
    net.assert_full_mesh();
    net
}

#[test]
fn dead_nodes_do_not_delay_living_ones() {
    let mut net = survivors(300);
    for outage in [Duration::ZERO, TIMEOUT * 3] {
        let before = net.hosts[0].peers["c"].clone();
        net.refusing.extend(["b", "c"].map(String::from));
        net.reset(0);
        net.run(outage);
        net.refusing.clear();
        net.run(Timing(TIMEOUT).longest_backoff() + TIMEOUT / 4);
        assert!(net.hosts[0].peers.get("c").is_some_and(|it| *it != before));
    }
}

#[test]
fn dead_nodes_are_each_named_and_their_dials_do_not_grow_with_their_number() {
    let [few, many] = [8, 100].map(|dead| {
        let mut net = survivors(dead);
        net.silent.clear();
        net.run(MINUTE / 2);
        for index in 0..dead {
            let words = format!("cannot reach node `job-{index}` at job-{index}");
            assert_eq!(count(&net.hosts[0].problems, &words), 1);
        }
        let before = net.hosts[0].dials;
        net.run(MINUTE / 6);
        net.hosts[0].dials - before
    });
    assert!(many < few * 3 / 2, "{many} dials instead of {few}");
}

#[test]
fn dead_nodes_whose_keys_are_dropped_are_forgotten_until_they_are_listed_again() {
    let mut net = survivors(40);
    net.unknown = std::mem::take(&mut net.silent);
    net.run(MINUTE * 2);
    let costs = |net: &Network| (net.hosts[0].dials, net.hosts[0].problems.len());
    let before = costs(&net);
    net.run(MINUTE * 5);
    assert_eq!(costs(&net), before);

    net.refusing.insert("b".to_owned());
    net.start("job-0", "job-0", &["c"]);
    net.run(TIMEOUT * 4);
    net.assert_full_mesh();
}

#[test]
fn node_that_was_cut_off_before_many_others_died_is_dialed_as_soon_as_a_peer_lists_it() {
    let mut net = survivors(0);
    net.blocked.extend([(0, 1), (1, 0)]);
    net.run(TIMEOUT * 2);
    for job in (0..60).map(|index| format!("job-{index}")) {
        let host = net.start(&job, &job, &["b"]);
        net.run(TIMEOUT / 4);
        net.kill(host);
    }
    net.run(MINUTE * 3);
    let bridge = net.start("bridge", "bridge", &["b", "c"]);
    net.run(TIMEOUT / 4);
    assert_eq!(net.hosts[bridge].peers.len(), 2);
    // From now on only `b` can connect the two.
    net.refusing.insert("b".to_owned());
    net.run(TIMEOUT * 3);
    net.blocked.clear();
    net.run(TIMEOUT * 2);
    assert!(net.hosts[0].peers.contains_key("c"));
}

#[test]
fn namesake_at_the_address_of_a_dead_node_is_not_adopted() {
    for mut net in seeds(100).map(Network::new) {
        let mut names = ["a", "b", "c"];
        net.random.shuffle(&mut names);
        let [first, second, reused] = names;
        for name in names {
            net.start(name, name, &[first]);
        }
        let other_seed = net.start(second, "elsewhere", &[]);
        net.run(TIMEOUT * 2);
        // After a loss of power the peers list the dead node for a while.
        match net.random.bool() {
            true => net.kill(2),
            false => net.hosts[2].alive = false,
        }
        let pause = TIMEOUT * net.random.u32(..16) / 8;
        net.run(pause);
        let stranger = net.start(reused, reused, &["elsewhere"]);
        net.run(TIMEOUT * 5);
        let peers = |host: usize| net.hosts[host].peers.keys().collect::<Vec<_>>();
        assert_eq!(
            (peers(0), peers(1)),
            (vec![&second.into()], vec![&first.into()])
        );
        assert_eq!((peers(stranger).len(), peers(other_seed).len()), (1, 1));
        assert_eq!(net.hosts[stranger].left, []);
        assert!(count(&net.hosts[0].problems, &format!("node `{reused}`")) > 0);
        let dials = net.hosts[0].dials;
        net.run(TIMEOUT * 2);
        assert_eq!(net.hosts[0].dials, dials);
    }
}

#[test]
fn restarted_node_without_a_seed_is_adopted_only_under_the_same_cluster_name() {
    for (before, after, is_adopted) in [
        (Some("shop"), Some("shop"), true),
        (Some("shop"), Some("staging"), false),
        (Some("shop"), None, false),
        (None, None, false),
    ] {
        let mut net = Network::new(0);
        let with = |name: Option<&str>| {
            let name = name.map(String::from);
            |hello: &mut Hello| hello.cluster = name
        };
        net.start_with("a", "a", &[], with(before));
        net.start_with("b", "b", &["a"], with(before));
        net.run(TIMEOUT);
        net.kill(1);
        net.start_with("b", "b", &[], with(after));
        net.run(TIMEOUT * 2);
        assert_eq!(net.hosts[0].peers.contains_key("b"), is_adopted);
        assert_eq!(
            count(&net.hosts[0].problems, "node `b`"),
            usize::from(!is_adopted)
        );
    }
}

#[test]
fn restarted_node_that_only_its_peers_can_dial_is_adopted_through_their_lists() {
    for mut net in seeds(50).map(Network::new) {
        for name in ["a", "b", "c"] {
            net.start(name, name, &["a"]);
        }
        net.run(TIMEOUT);
        net.kill(2);
        net.refusing.insert("b".to_owned());
        net.start("c", "c", &["a"]);
        net.run(TIMEOUT * 4);
        net.assert_full_mesh();
    }
}

#[test]
fn seed_with_the_same_node_name_in_another_cluster_fails_the_join_with_both_cluster_names() {
    let mut net = Network::new(0);
    net.start_with("a", "a", &[], named("production"));
    net.start_with("a", "other", &["a"], named("staging"));
    net.run(TIMEOUT);
    let Some(Err(error @ JoinError::NoSeed { .. })) = &net.hosts[1].joined else {
        panic!("{:?}", net.hosts[1].joined)
    };
    assert!(
        error
            .to_string()
            .contains("`production` instead of `staging`"),
        "{error}"
    );
    assert_eq!(
        count(&net.hosts[0].problems, "`staging` instead of `production`"),
        1
    );
}

#[test]
fn node_that_only_others_reach_is_named_whether_it_refuses_or_is_silent() {
    for is_silent in [false, true] {
        let mut net = Network::new(0);
        for name in ["a", "b", "c", "d", "e", "f"] {
            net.start(name, name, &["a"]);
        }
        net.run(TIMEOUT);
        let closed = if is_silent {
            &mut net.silent
        } else {
            &mut net.refusing
        };
        closed.extend(["f", "new"].map(String::from));
        let new = net.start("new", "new", &["a"]);
        net.run(TIMEOUT * 10);
        assert_eq!(
            count(&net.hosts[new].problems, "node `f` at f, as others do"),
            1
        );
        assert_eq!(
            count(&net.hosts[5].problems, "node `new` at new, as others do"),
            1
        );
        assert_eq!(net.hosts[0].problems, [""; 0]);
    }
}

#[test]
fn short_break_and_goodbye_are_no_problems() {
    for mut net in seeds(50).map(Network::new) {
        for name in ["a", "b", "c", "d"] {
            net.start(name, name, &["a"]);
        }
        net.run(TIMEOUT);
        net.reset(1);
        net.run(TIMEOUT * 2);
        net.hosts[net.random.usize(..4)].membership.leave();
        net.run(TIMEOUT * 5);
        net.assert_full_mesh();
        for host in &net.hosts {
            assert_eq!(host.problems, [""; 0]);
        }
    }
}

#[test]
fn refused_callers_are_reported_once_each_and_leave_the_allowance_of_the_link() {
    let mut membership = Membership::new(hello("a", 1), &[], TIMEOUT);
    let mut report = |caller, text: String| {
        let mut error = LinkError::new(LinkErrorKind::Authentication, text);
        error.caller = caller;
        membership.accept_failed(TIMEOUT, &error);
        from_fn(|| membership.next_action())
            .filter(|it| matches!(it, Action::Problem(_)))
            .count()
    };
    let refused = Some(Caller::Refused);
    let retries = (0..100).map(|it| format!("10.0.0.1:{} expired {it} s ago", 40_000 + it));
    assert_eq!(retries.map(|it| report(refused, it)).sum::<usize>(), 1);
    let hosts = (2..100).map(|it| format!("10.0.0.{it}:40000 expired"));
    assert_eq!(hosts.map(|it| report(refused, it)).sum::<usize>(), 31);
    assert_eq!(report(None, "too many open files".to_owned()), 1);
}
