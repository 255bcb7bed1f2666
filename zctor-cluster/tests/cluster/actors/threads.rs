//! Races between threads, which a simulation cannot have.

use std::sync::atomic::AtomicU32;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::mpsc;
use std::thread;
use std::time::Duration;

use zctor::prelude::*;
use zctor_cluster::link::Direct;
use zctor_cluster::{Cluster, Config};

use super::backpressure::{Sink, SinkState};
use super::store::{end, share, shared, store};
use crate::executors;

const LIMIT: Duration = Duration::from_secs(120);

fn node(name: &str, seed: Option<&Cluster>) -> (System, Cluster) {
    let system = executors::builder_with(2).build().unwrap();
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
fn small_mailbox_loses_no_tell_of_threads_on_two_nodes() {
    let (system, a) = node("a", None);
    let ((_b, b), (_c, c)) = (node("b", Some(&a)), node("c", Some(&a)));
    let real = Sink::spawn(&system, SinkState::default());
    a.register("sink", &real).unwrap();
    thread::scope(|scope| {
        for node in [&b, &c].repeat(4) {
            scope.spawn(move || {
                let sink = node.wait_for::<Sink>("sink").wait().unwrap();
                (0..250).for_each(|item| sink.put(item).wait().unwrap());
                sink.store(0).timeout(LIMIT).wait().unwrap();
            });
        }
    });
    assert_eq!(real.count().wait().unwrap(), 8 * 251);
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

#[actor(remote)]
enum Gate {
    #[reply(())]
    Block,
    #[reply((), deferred)]
    PanicAndBlock,
}

struct Blocker {
    entered: mpsc::Sender<()>,
    released: mpsc::Receiver<()>,
}

#[handlers]
impl GateActor for Blocker {
    fn block(&mut self) {
        self.wait();
    }

    fn panic_and_block(&mut self, reply: Reply<()>) {
        let _ = std::panic::catch_unwind(std::panic::AssertUnwindSafe(move || {
            let _reply = reply;
            panic!("as asked");
        }));
        self.wait();
    }
}

impl Blocker {
    fn wait(&self) {
        self.entered.send(()).unwrap();
        let _ = self.released.recv();
    }
}

#[test]
fn ask_ends_although_its_crashed_or_abandoned_actor_blocks_a_thread() {
    let (_a, a) = node("a", None);
    let (system, b) = node("b", Some(&a));
    let ((entered, has_entered), (release, released)) = (mpsc::channel(), mpsc::channel());
    let real = Gate::spawn(&system, Blocker { entered, released });
    b.register("gate", &real).unwrap();
    let gate = a.lookup::<Gate>("gate").wait().unwrap();

    let error = gate.panic_and_block().timeout(LIMIT).wait().unwrap_err();
    assert!(matches!(error, AskError::Crashed { .. }), "{error}");
    has_entered.recv().unwrap();
    release.send(()).unwrap();

    let ask = gate.block().timeout(LIMIT).send();
    has_entered.recv().unwrap();
    gate.kill();
    assert!(ask.wait().unwrap_err().is_stopped());
}
