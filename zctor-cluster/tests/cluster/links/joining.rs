//! The checks of the links, as `Cluster::join` reports them.

use std::time::Duration;

use zctor_cluster::link::{Direct, Endpoint, Link, Opening, Tls};
use zctor_cluster::{Cluster, Config};

use super::certificates::Authority;
use super::support::{PATIENCE, accept, receive, send, within};
use crate::executors;

async fn refusal(config: Config) -> String {
    let system = executors::system();
    let result = Cluster::join(&system, config).await;
    result.map(drop).unwrap_err().to_string()
}

#[test]
fn seed_off_loopback_without_tls_fails_the_join() {
    within(async {
        let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let seed = format!("0.0.0.0:{}", listener.local_addr().unwrap().port());
        let error = refusal(Config::new("a", Direct::new("127.0.0.1:0")).seed(&seed)).await;
        assert!(
            error.contains(&seed) && error.contains("Direct::tls"),
            "{error}"
        );
        listener.set_nonblocking(true).unwrap();
        assert!(listener.accept().is_err());
    });
}

#[test]
fn expired_certificate_fails_the_join_and_names_the_node() {
    within(async {
        let authority = Authority::new();
        let own = authority.issue_with("a", |it| it.not_after = rcgen::date_time_ymd(2020, 1, 1));
        let tls = Tls::from_pem(authority.pem(), own.certificate, own.key).unwrap();
        let error = refusal(Config::new("a", Direct::new("127.0.0.1:0").tls(tls))).await;
        assert!(error.contains("node `a` expired"), "{error}");
    });
}

#[test]
fn name_that_the_certificate_does_not_have_is_refused_by_the_peer() {
    /// A link that skips the check of its own name.
    #[derive(Debug)]
    struct Renamed(Direct);

    impl Link for Renamed {
        fn listen(&self, _: &str) -> Opening<Box<dyn Endpoint>> {
            self.0.listen("certified")
        }
    }

    within(async {
        let (authority, system) = (Authority::new(), executors::system());
        let link = |name| Direct::new("127.0.0.1:0").tls(authority.tls(name));
        let a = Cluster::join(&system, crate::joining::config("a", link("a")))
            .await
            .unwrap();
        let config = Config::new("claimed", Renamed(link("certified"))).seed(a.address());
        let error = refusal(config.failure_timeout(PATIENCE * 10)).await;
        assert!(error.contains("certificate"), "{error}");
        assert!(a.nodes().is_empty());
    });
}

/// Joins node `b`, whose seeds are itself and `other`.
async fn join_as_own_seed(link: Direct, other: &str) -> Result<(), String> {
    let reserved = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let own = reserved.local_addr().unwrap().to_string();
    let config = Config::new("b", link.advertise(&own)).failure_timeout(Duration::from_secs(60));
    let system = executors::system();
    let joined = Cluster::join(&system, config.seed(&own).seed(other)).await;
    joined
        .map(drop)
        .map_err(|error| error.to_string())
        .inspect_err(|error| assert!(!error.contains(&own), "{error}"))
}

#[test]
fn own_seed_starts_alone_if_another_service_has_the_port_of_the_other() {
    within(async {
        let service = Direct::new("127.0.0.1:0").listen("service").await.unwrap();
        let (system, address) = (executors::system(), service.address().to_owned());
        system.spawn(async move {
            let mut lane = accept(&*service).await.unwrap();
            send(&mut lane, b"220 mail service ready").await.unwrap();
            while receive(&mut lane).await.is_ok() {}
        });
        assert_eq!(
            join_as_own_seed(Direct::new("127.0.0.1:0"), &address).await,
            Ok(())
        );
    });
}

#[test]
fn own_seed_fails_the_join_only_if_the_refused_certificate_is_its_own() {
    within(async {
        let (theirs, ours, system) = (Authority::new(), Authority::new(), executors::system());
        let link = |tls| Direct::new("127.0.0.1:0").tls(tls);
        let config =
            Config::new("a", link(theirs.tls("a"))).failure_timeout(Duration::from_secs(60));
        let a = Cluster::join(&system, config).await.unwrap();
        assert_eq!(
            join_as_own_seed(link(ours.tls("b")), &a.address()).await,
            Ok(())
        );
        let own = ours.issue("b");
        let tls = Tls::from_pem(ours.pem() + &theirs.pem(), own.certificate, own.key).unwrap();
        let error = join_as_own_seed(link(tls), &a.address()).await.unwrap_err();
        assert!(error.contains("authority"), "{error}");
    });
}
