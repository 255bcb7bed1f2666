//! Races between threads, which a simulation cannot have.

use std::sync::atomic::AtomicU32;
use std::sync::atomic::Ordering::Relaxed;
use std::thread;
use std::time::Duration;

use zctor::prelude::*;
use zctor_cluster::link::Direct;
use zctor_cluster::{Cluster, Config};

use super::store::{end, share, shared, store};

const LIMIT: Duration = Duration::from_secs(120);

fn node(name: &str, seed: Option<&Cluster>) -> (System, Cluster) {
    let system = System::builder().workers(2).build().unwrap();
    let config = Config::new(name, Direct::new("127.0.0.1:0"))
        .failure_timeout(LIMIT)
        .seeds(seed.map(Cluster::address));
    let cluster = Cluster::join(&system, config).wait().unwrap();
    (system, cluster)
}

#[test]
fn handles_passed_around_by_many_threads_work_and_are_all_given_back() {
    let (system, a) = node("a", None);
    let ((_b, b), (_c, c)) = (node("b", Some(&a)), node("c", Some(&a)));
    let actor = store(&a);
    thread::scope(|scope| {
        for _ in 0..4 {
            scope.spawn(|| {
                let (real, from_a) = shared(&b, &a);
                let from_c = share(&real, &b, &c);
                for item in 0..100 {
                    from_a
                        .keep(Some(actor.clone()))
                        .timeout(LIMIT)
                        .wait()
                        .unwrap();
                    let passed = from_c.take().timeout(LIMIT).wait().unwrap().unwrap();
                    drop(passed.items().send());
                    passed.append(item).timeout(LIMIT).wait().unwrap();
                }
            });
        }
    });
    assert_eq!(actor.items().wait().unwrap().len(), 400);
    let stopped = system.timeout(LIMIT, actor.stopped());
    drop(actor);
    assert!(zctor::wait(stopped).unwrap().is_ok());
}

#[test]
fn asks_end_and_tells_are_accounted_for_when_a_node_leaves_under_load() {
    for _ in 0..5 {
        let (_a, a) = node("a", None);
        let (_b, b) = node("b", Some(&a));
        let ((real, remote), told) = (shared(&b, &a), AtomicU32::new(0));
        thread::scope(|scope| {
            for _ in 0..3 {
                scope.spawn(|| {
                    while remote.push(0).is_ok() {
                        if told.fetch_add(1, Relaxed) == 200 {
                            scope.spawn(|| b.leave().wait().unwrap());
                        }
                        let answer = remote.text(1).timeout(LIMIT).wait();
                        assert!(
                            matches!(
                                answer,
                                Ok(_)
                                    | Err(AskError::NodeLeft { .. } | AskError::Unreachable { .. })
                            ),
                            "{answer:?}"
                        );
                    }
                });
            }
        });
        end(&remote);
        let (told, handled) = (
            u64::from(told.into_inner()),
            real.items().wait().unwrap().len() as u64,
        );
        assert!(handled <= told && told <= handled + remote.dropped());
    }
}

#[test]
fn end_of_a_system_ends_its_remote_handles_and_waits() {
    let (system, a) = node("a", None);
    let (_b, b) = node("b", Some(&a));
    let (_, remote) = shared(&b, &a);
    let ask = remote.later().send();
    drop(system);
    assert!(ask.wait().is_err());
    assert!(!remote.is_alive());
    assert!(a.wait_for_node("c").wait().is_err());
}
