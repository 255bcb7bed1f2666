//! The checks of the links, as `Cluster::join` reports them.

use std::time::Duration;

use zctor::System;
use zctor_cluster::link::{Direct, Endpoint, Link, Opening, Tls};
use zctor_cluster::{Cluster, Config};

use super::certificates::Authority;
use super::support::within;

async fn refusal(config: Config) -> String {
    let system = System::new().unwrap();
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
        let (authority, system) = (Authority::new(), System::new().unwrap());
        let link = |name| Direct::new("127.0.0.1:0").tls(authority.tls(name));
        let a = Cluster::join(&system, Config::new("a", link("a")))
            .await
            .unwrap();
        let config = Config::new("claimed", Renamed(link("certified"))).seed(a.address());
        let mut error = String::new();
        // On a busy machine the time can be over before the seed has answered.
        for millis in [500, 4000, 32_000] {
            error = refusal(config.clone().join_timeout(Duration::from_millis(millis))).await;
            assert!(a.nodes().is_empty());
            if error.contains("certificate") {
                return;
            }
        }
        panic!("{error}");
    });
}

#[test]
fn own_seed_that_all_other_seeds_refuse_fails_the_join() {
    within(async {
        let link = |name| Direct::new("127.0.0.1:0").tls(Authority::new().tls(name));
        let config = |name, link| Config::new(name, link).failure_timeout(Duration::from_secs(60));
        let system = System::new().unwrap();
        let a = Cluster::join(&system, config("a", link("a")))
            .await
            .unwrap();
        let reserved = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let own = reserved.local_addr().unwrap().to_string();
        let error = refusal(
            config("b", link("b").advertise(&own))
                .seed(&own)
                .seed(a.address()),
        )
        .await;
        assert!(
            error.contains("authority") && !error.contains(&own),
            "{error}"
        );
    });
}
