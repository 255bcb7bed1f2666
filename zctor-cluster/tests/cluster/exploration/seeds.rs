//! One seed for all nodes: a name with many and changing addresses, or a load balancer.

use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll};

use futures_util::future::join_all;
use zctor::sim::SimSystem;
use zctor_cluster::link::{Endpoint, Lane, Link, LinkError, LinkErrorKind, Opening, Simulated};
use zctor_cluster::{Cluster, ClusterError, Config};

use super::{MS, TIMEOUT, explore, generator};

const PODS: [&str; 4] = ["a", "b", "c", "d"];
/// The seed whose lookup returns all backends.
const NAME: &str = "name";
/// The seed whose lookup returns one backend, another each time.
const ROTATING: &str = "rotating";
/// The seed that connects to one backend, another each time.
const BALANCER: &str = "balancer";

/// The backends behind the seeds, as some of the nodes see them.
#[derive(Debug)]
struct Service {
    backends: Mutex<Vec<&'static str>>,
    random: Mutex<fastrand::Rng>,
    dials: AtomicUsize,
}

impl Service {
    fn new(system: &SimSystem, backends: &[&'static str]) -> Arc<Self> {
        Arc::new(Self {
            backends: Mutex::new(backends.to_vec()),
            random: Mutex::new(generator(system)),
            dials: AtomicUsize::new(0),
        })
    }

    fn set(&self, backends: &[&'static str]) {
        *self.backends.lock().unwrap() = backends.to_vec();
    }

    fn shuffled(&self) -> Vec<String> {
        let mut backends = self.backends.lock().unwrap().clone();
        self.random.lock().unwrap().shuffle(&mut backends);
        backends.into_iter().map(String::from).collect()
    }
}

/// A link or an endpoint that knows the seeds of a service.
#[derive(Debug)]
struct Behind<T>(Arc<Service>, T);

impl Link for Behind<Simulated> {
    fn listen(&self, node: &str) -> Opening<Box<dyn Endpoint>> {
        let (service, listening) = (Arc::clone(&self.0), self.1.listen(node));
        Box::pin(async move { Ok(Box::new(Behind(service, listening.await?)) as _) })
    }
}

impl Endpoint for Behind<Box<dyn Endpoint>> {
    fn address(&self) -> &str {
        self.1.address()
    }

    fn resolve(&self, seed: &str) -> Option<Opening<Vec<String>>> {
        let mut found = self.0.shuffled();
        match seed {
            NAME => {}
            ROTATING => found.truncate(1),
            _ => return None,
        }
        let missing = LinkError::new(LinkErrorKind::Unreachable, "no such name");
        let found = Some(found).filter(|it| !it.is_empty()).ok_or(missing);
        Some(Box::pin(std::future::ready(found)))
    }

    fn open(&self, address: &str) -> Opening<Box<dyn Lane>> {
        self.0.dials.fetch_add(1, Relaxed);
        match address {
            BALANCER => self.1.open(&self.0.shuffled()[0]),
            _ => self.1.open(address),
        }
    }

    fn poll_accept(&self, cx: &mut Context<'_>) -> Poll<Result<Box<dyn Lane>, LinkError>> {
        self.1.poll_accept(cx)
    }
}

/// Starts the pod `name` within 300 ms.
async fn join(
    system: &SimSystem,
    name: &str,
    service: &Arc<Service>,
    seed: &str,
) -> Result<Cluster, ClusterError> {
    system.sleep(generator(system).u32(..4) * 100 * MS).await;
    let node = system.node(name);
    let link = Behind(Arc::clone(service), Simulated::new(&node));
    let config = Config::new(name, link).seed(seed).failure_timeout(TIMEOUT);
    let own = node.system();
    node.spawn(async move { Cluster::join(&own, config).await })
        .await
        .unwrap()
}

async fn join_all_of(
    system: &SimSystem,
    names: &[&str],
    service: &Arc<Service>,
    seed: &str,
) -> Vec<Cluster> {
    let joins = join_all(names.iter().map(|name| join(system, name, service, seed)));
    joins.await.into_iter().map(Result::unwrap).collect()
}

/// Waits until each of `pods` has all others as its peers, and no further ones.
async fn meet(system: &SimSystem, pods: &[Cluster]) {
    let limit = system.elapsed() + 30 * TIMEOUT;
    while pods.iter().any(|it| it.nodes().len() != pods.len() - 1) {
        let peers: Vec<_> = pods.iter().map(Cluster::nodes).collect();
        assert!(system.elapsed() < limit, "{peers:?}");
        system.sleep(TIMEOUT / 10).await;
    }
}

fn any_seed(system: &SimSystem) -> &'static str {
    generator(system)
        .choice([NAME, ROTATING, BALANCER])
        .unwrap()
}

#[test]
fn pods_with_one_seed_become_one_cluster() {
    explore(60, |system| async move {
        let service = Service::new(&system, &PODS);
        let pods = join_all_of(&system, &PODS, &service, any_seed(&system)).await;
        meet(&system, &pods).await;
    });
}

#[test]
fn islands_merge_when_their_seed_leads_to_both() {
    explore(45, |system| async move {
        let (seed, (left, right)) = (any_seed(&system), PODS.split_at(2));
        let services = [left, right].map(|pods| Service::new(&system, pods));
        let mut pods = join_all_of(&system, left, &services[0], seed).await;
        pods.extend(join_all_of(&system, right, &services[1], seed).await);
        meet(&system, &pods[..2]).await;
        meet(&system, &pods[2..]).await;
        system.sleep(3 * TIMEOUT).await;
        // It is enough that one island can find the other.
        services[0].set(&PODS);
        meet(&system, &pods).await;
    });
}

#[test]
fn join_waits_for_a_name_that_has_no_address_yet_and_returns_with_the_running_pods() {
    explore(15, |system| async move {
        let first = Service::new(&system, &PODS[..2]);
        meet(
            &system,
            &join_all_of(&system, &PODS[..2], &first, NAME).await,
        )
        .await;
        let late = Service::new(&system, &[]);
        let publish = async {
            system.sleep(2 * TIMEOUT).await;
            late.set(&PODS);
        };
        let (pod, ()) = futures_util::future::join(join(&system, "c", &late, NAME), publish).await;
        assert_eq!(pod.unwrap().nodes().len(), 2);
    });
}

#[test]
fn join_through_a_name_fails_with_the_error_of_its_lookup_or_of_each_address() {
    explore(2, |system| async move {
        for (pod, backends, words) in [
            ("a", &[][..], &["seed name: no such name"][..]),
            ("b", &["c", "d"], &["seed name: at c: ", "; at d: "]),
        ] {
            let service = Service::new(&system, backends);
            let error = join(&system, pod, &service, NAME).await.unwrap_err();
            assert!(
                words.iter().all(|it| error.to_string().contains(it)),
                "{error}"
            );
        }
    });
}

#[test]
fn address_that_a_name_has_lost_is_no_seed_any_more() {
    explore(15, |system| async move {
        let service = Service::new(&system, &["a", "b"]);
        let a = join(&system, "a", &service, NAME).await.unwrap();
        service.set(&["a"]);
        system.sleep(TIMEOUT).await;
        let other = Service::new(&system, &["b"]);
        join(&system, "b", &other, NAME).await.unwrap();
        system.sleep(3 * TIMEOUT).await;
        assert_eq!(a.nodes(), []);
    });
}

#[test]
fn complete_cluster_dials_a_name_no_more_and_a_balancer_about_once_in_a_failure_timeout() {
    explore(2, |system| async move {
        for (pods, seed, dials) in [(&PODS[..2], NAME, 0..=0), (&PODS[2..], BALANCER, 18..=42)] {
            let service = Service::new(&system, pods);
            meet(&system, &join_all_of(&system, pods, &service, seed).await).await;
            system.sleep(5 * TIMEOUT).await;
            service.dials.store(0, Relaxed);
            system.sleep(10 * TIMEOUT).await;
            let counted = service.dials.load(Relaxed);
            assert!(dials.contains(&counted), "{seed}: {counted}");
        }
    });
}

#[test]
fn backend_of_another_cluster_does_not_fail_a_join_at_once() {
    explore(10, |system| async move {
        let start = |name: &'static str, cluster: &str, service: Option<&Arc<Service>>| {
            let (node, own) = (system.node(name), system.node(name).system());
            let config = match service {
                Some(it) => {
                    Config::new(name, Behind(Arc::clone(it), Simulated::new(&node))).seed(BALANCER)
                }
                None => Config::new(name, Simulated::new(&node)),
            };
            let config = config.cluster_name(cluster).failure_timeout(TIMEOUT);
            node.spawn(async move { Cluster::join(&own, config).await })
        };
        let _others = join_all([start("a", "shop", None), start("b", "staging", None)]).await;
        let service = Service::new(&system, &["b"]);
        let joining = start("c", "shop", Some(&service));
        while service.dials.load(Relaxed) == 0 {
            system.sleep(MS).await;
        }
        service.set(&["a"]);
        assert_eq!(joining.await.unwrap().unwrap().nodes().len(), 1);
    });
}
