//! Explorations: a rolling update under traffic raises no alarm on any node.
//!
//! The inspector needs a thread, so these tests read what it reads: the reports of the store and of the
//! cluster, and the metrics from which its own checks find failures, losses and crashes.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use zctor::System;
use zctor::observe::Observe;
use zctor::sim::SimTask;
use zctor_cluster::link::Simulated;
use zctor_cluster::{Cluster, Config};
use zctor_durable::prelude::*;
use zctor_health::collect;

use super::planner::{Planner, ask, job, planners};
use super::workshop::{End, Workshop, WorkshopState};
use crate::nodes::fleet::{Fleet, on_fleets};
use crate::notebook::Step::{Later, Write};
use crate::notebook::{Notebook, NotebookState, World, run, tell};
use crate::{MS, SECOND};

#[derive(Clone)]
struct Service {
    fleet: Fleet,
    says_goodbye: bool,
    alarms: Arc<Mutex<BTreeSet<String>>>,
}

struct Pod {
    name: String,
    /// The customers leave when this is dropped.
    open: Arc<()>,
    customers: SimTask<()>,
}

/// Only a node that says goodbye confirms the last tells to its gateway.
fn alarms(system: &System, says_goodbye: bool) -> Vec<String> {
    let report = collect(system);
    let problems = report.problems.iter();
    let mut alarms =
        Vec::from_iter(problems.map(|(check, it)| format!("{}: {}", check.id, it.text)));
    for kind in system.metrics().unwrap().protocols {
        let crashes: u64 = kind.messages.iter().map(|message| message.failed).sum();
        // The store repeats a call to a gateway that has gone, but a lost tell is a warning in the log.
        let failures = match kind.name {
            "Gateway" if says_goodbye => kind.dropped,
            "Gateway" => 0,
            _ => kind.failures.total() + kind.dropped,
        };
        if crashes + failures > 0 {
            alarms.push(format!(
                "{}: {crashes} crashes, {} dropped, {:?}",
                kind.name, kind.dropped, kind.failures
            ));
        }
    }
    alarms
}

impl Service {
    fn up_to(&self, limit: Duration) -> Duration {
        limit * (self.fleet.sim.random() % 1_000) as u32 / 1_000
    }

    /// Notes the alarms of a process, from before its join to the end of its shutdown.
    async fn inspect(self, name: String) {
        let system = self.fleet.system(&name);
        while !system.has_ended() {
            let found = alarms(&system, self.says_goodbye)
                .into_iter()
                .map(|it| format!("{name}: {it}"));
            self.alarms.lock().unwrap().extend(found);
            self.fleet.sleep(self.up_to(SECOND)).await;
        }
    }

    async fn start(&self, name: String) -> Pod {
        let node = self.fleet.sim.node(&name);
        if !node.is_alive() {
            node.restart();
        }
        node.spawn(self.clone().inspect(name.clone()));
        let mut config = Config::new(&name, Simulated::new(&node));
        if self.says_goodbye {
            config = config.leave_at_shutdown();
        }
        let cluster = Cluster::join(&node.system(), config).await.unwrap();
        let store = self.fleet.database.join(&cluster).await.unwrap();
        let world = Arc::<World>::default();
        let notebooks = Notebook::durable_builder().resource(Arc::clone(&world));
        let notebooks = notebooks
            .build(&store, |_| NotebookState::default())
            .await
            .unwrap();
        let workshop = WorkshopState {
            site: Arc::default(),
            node: node.clone(),
        };
        Workshop::worker(&store, workshop).await.unwrap();
        let planners = planners(&store, &world, false).await.unwrap();
        let open = Arc::new(());
        let is_open = Arc::downgrade(&open);
        let service = self.clone();
        let customers = node.spawn(async move {
            let mut watch = notebooks.watch("0").lines();
            watch.next().await.unwrap().unwrap();
            while is_open.strong_count() > 0 {
                service.order(&planners).await;
            }
        });
        Pod {
            name,
            open,
            customers,
        }
    }

    /// Makes a call that leads to a stored ask, a timer and a job.
    async fn order(&self, planners: &Durable<Planner>) {
        let key = || (self.fleet.sim.random() % 8).to_string();
        let plans = vec![
            ask(0, &key(), &[Later(300 * MS, vec![Write(1)])]),
            job(0, self.up_to(SECOND), End::Reply),
        ];
        planners.get(key()).r#do(plans).await.unwrap();
        self.fleet.sleep(self.up_to(SECOND)).await;
    }

    async fn stop(&self, pod: Pod) {
        drop(pod.open);
        pod.customers.await.expect("the pod is alive");
        self.fleet.shut_down(&pod.name).await;
    }

    /// Replaces each pod in one of the ways of Kubernetes.
    async fn update(&self, pods: Vec<Pod>, manner: u8) -> Vec<Pod> {
        let mut new_pods = Vec::new();
        for old in pods {
            let name = old.name.clone();
            new_pods.push(match manner {
                // A StatefulSet.
                0 => {
                    self.stop(old).await;
                    self.start(name).await
                }
                // A Deployment with `maxUnavailable: 0`.
                1 => {
                    let new = self.start(name + "2").await;
                    self.stop(old).await;
                    new
                }
                // A Deployment that does not wait for the old pod's exit.
                _ => {
                    drop(old.open);
                    old.customers.await.expect("the pod is alive");
                    let stop = async {
                        self.fleet.sleep(self.up_to(60 * MS)).await;
                        self.fleet.shut_down(&name).await;
                    };
                    let start = async {
                        self.fleet.sleep(self.up_to(60 * MS)).await;
                        self.start(format!("{name}2")).await
                    };
                    tokio::join!(stop, start).1
                }
            });
            self.fleet.dawdle().await;
        }
        new_pods
    }
}

#[test]
fn rolling_update_raises_no_alarm() {
    for manner in 0..3 {
        explore_update(manner, true);
        explore_update(manner, false);
    }
}

fn explore_update(manner: u8, says_goodbye: bool) {
    on_fleets(4, async |fleet| {
        let service = Service {
            says_goodbye,
            alarms: Arc::default(),
            fleet,
        };
        let mut pods = Vec::new();
        for name in ["a", "b", "c"] {
            pods.push(service.start(name.to_owned()).await);
        }
        service.fleet.dawdle().await;
        let _pods = service.update(pods, manner).await;
        // Stored work that the update has left behind is reported after 10 s.
        service.fleet.sleep(12 * SECOND).await;
        assert_eq!(*service.alarms.lock().unwrap(), BTreeSet::new());
    });
}

#[test]
fn notices_on_their_way_to_a_node_that_leaves_are_not_lost() {
    on_fleets(3, async |fleet| {
        let service = Service {
            says_goodbye: true,
            alarms: Arc::default(),
            fleet: fleet.clone(),
        };
        let a = fleet.host("a").await;
        let b = service.start("b".to_owned()).await;
        fleet.until_even("Notebook", &["a", "b"]).await;
        let route = a.node.route_to(&fleet.sim.node("b"));
        route.set_delay(200 * MS..=200 * MS);
        let [key] = a.keys().await;
        let tells = async {
            for number in 0..100 {
                run(&a.notebooks, &key, &[tell(&number.to_string(), &[])]).await;
                fleet.sleep(20 * MS).await;
            }
        };
        tokio::join!(tells, service.stop(b));
        fleet.sleep(SECOND).await;
        assert_eq!(alarms(&fleet.system("a"), true), [""; 0]);
    });
}
