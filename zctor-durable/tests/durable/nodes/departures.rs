//! The reports of the other nodes after a node has left or died.

use zctor::observe::EventKinds;
use zctor::test::Probe;
use zctor_cluster::ClusterEvent;
use zctor_health::collect;

use super::fleet::{Fleet, on_fleet, on_fleet_once};
use crate::notebook::Step::Write;
use crate::notebook::{lines, run, tell};
use crate::{MS, SECOND};

fn events(fleet: &Fleet, name: &str) -> Vec<String> {
    let events = collect(&fleet.system(name)).events.into_iter();
    events.map(|(_, text)| text).collect()
}

#[test]
fn takeover_is_an_event_on_each_node_and_a_rebalancing_is_none() {
    on_fleet(async |fleet| {
        let [_a, b] = fleet.hosts(["a", "b"]).await;
        fleet.caller("web").await;
        fleet.sleep(SECOND).await;
        b.node.kill();
        fleet.sleep(3 * SECOND).await;
        fleet.host("c").await;
        fleet.until_even("Notebook", &["a", "c"]).await;
        fleet.sleep(SECOND).await;
        for name in ["a", "web"] {
            assert_eq!(
                events(&fleet, name),
                ["node `a` took over 128 shards from node `b`"]
            );
        }
        fleet.shut_down("c").await;
        fleet.sleep(SECOND).await;
        assert!(events(&fleet, "web")[1].ends_with("from node `c`"));
    });
}

#[test]
fn notice_on_its_way_to_a_departing_node_is_no_lost_message() {
    for is_killed in [false, true] {
        on_fleet(async |fleet| {
            let [a, b] = fleet.hosts(["a", "b"]).await;
            let ([local], [remote]) = (a.keys().await, b.keys().await);
            let mut drops = fleet.system("a").events_of(EventKinds::DROPS);
            a.node.route_to(&b.node).silence();
            run(&a.notebooks, &local, &[tell(&remote, &[Write(1)])]).await;
            fleet.sleep(10 * MS).await;
            if is_killed {
                b.node.kill();
            } else {
                fleet.shut_down("b").await;
            }
            fleet.sleep(7 * SECOND).await;
            assert_eq!(lines(&a.notebooks, &remote).await, [1]);
            let drops = Vec::from_iter(drops.try_iter());
            assert!(drops.is_empty(), "{drops:?}");
        });
    }
}

#[test]
fn node_whose_last_call_stays_open_still_leaves() {
    on_fleet(async |fleet| {
        let [a, b] = fleet.hosts(["a", "b"]).await;
        let [remote] = b.keys().await;
        fleet.separate("a", "b");
        let _open = a.notebooks.get(&remote).run(vec![Write(1)]).send();
        fleet.sleep(10 * MS).await;
        fleet.shut_down("a").await;
        assert!(fleet.database.live_fences("a").is_empty());
    });
}

#[zctor::actor]
enum Listener {
    Heard(ClusterEvent),
}

#[test]
fn node_that_has_shut_down_is_no_problem_until_it_is_listed_again() {
    on_fleet_once(async |fleet| {
        let cluster = fleet.cluster("a").await;
        let listener = Probe::<Listener>::new(cluster.system());
        cluster.subscribe(listener.actor().recipient(Listener::Heard));
        let problems = || {
            let events = std::iter::from_fn(|| listener.try_next());
            events
                .filter(|it| matches!(it.message(), Listener::Heard(ClusterEvent::Problem { .. })))
                .count()
        };
        let address = fleet.cluster("b").await.address();
        cluster.connect("b", &address);
        cluster.wait_for_node("b").await.unwrap();
        fleet.sleep(SECOND).await;
        fleet.shut_down("b").await;
        fleet.sleep(SECOND).await;
        // As by a roster that is out of date.
        cluster.connect("b", &address);
        fleet.sleep(200 * SECOND).await;
        assert_eq!(problems(), 0);
        cluster.connect("b", &address);
        fleet.sleep(20 * SECOND).await;
        assert_eq!(problems(), 1);
    });
}
