//! Settings as people type them give the result of the clean form, or an error with the cause.

use zctor_cluster::link::Direct;
#[cfg(feature = "nats")]
use zctor_cluster::link::Nats;
use zctor_cluster::{Cluster, Config};

#[cfg(feature = "nats")]
use super::nats_server::Server;
use super::support::within;
use crate::executors;

/// Ways in which lists, files and `.env` lines wrap a value.
const PADDINGS: [(&str, &str); 4] = [
    (" ", "\t"),
    ("", "\r\n"),
    ("\"", "\""),
    ("\u{feff}", "\u{a0}"),
];

const SECRETS: [&str; 6] = [
    "nats://me:s3cret@127.0.0.1:1",
    "nats://me:s3cret@127.0.0.1:1\n",
    "nats://me:s3cret@127.0.0.1:1\nnats://me:s3cret@127.0.0.1:2",
    "s3cret@127.0.0.1:1",
    "nats://me:s3cret",
    "tcp://127.0.0.1:1?token=s3cret",
];

fn direct() -> Direct {
    Direct::new("127.0.0.1:0")
}

async fn assert_refused(config: Config, cause: &str) {
    let system = executors::system();
    let debug = format!("{config:?}");
    let error = Cluster::join(&system, config).await.unwrap_err();
    let shown = format!("{error} {error:?} {debug}");
    assert!(
        error.to_string().contains(cause),
        "{cause:?} is not in: {error}"
    );
    assert!(!shown.contains("s3cret"), "{shown}");
}

#[test]
fn padded_name_addresses_and_seed_join_like_clean_ones() {
    within(async {
        let system = executors::system();
        let a = Cluster::join(&system, Config::new("a", direct()))
            .await
            .unwrap();
        for (index, (before, after)) in PADDINGS.into_iter().enumerate() {
            let pad = |text: &str| format!("{before}{text}{after}");
            let (system, name) = (executors::system(), format!("b{index}"));
            let link = Direct::new(pad("127.0.0.1:0")).advertise(pad("localhost:0"));
            let config = Config::new(pad(&name), link).seed(pad(&a.address()));
            let b = Cluster::join(&system, config).await.unwrap();
            assert_eq!(b.name(), name);
            assert!(b.nodes().contains(&a.node()));
            b.leave().await.unwrap();
        }
    });
}

#[test]
fn malformed_address_is_refused_with_its_cause() {
    within(async {
        for (address, cause) in [
            ("7400", "no host"),
            (":7400", "no host"),
            ("localhost", "no port"),
            ("[::1]", "no port"),
            ("localhost:http", "port is not a number"),
            ("localhost:74000", "port is not a number"),
            ("::1:7400", "needs brackets"),
            ("tcp://localhost:1", "a scheme"),
            ("nats://localhost:1", "`Nats::new`"),
            ("$(POD_IP):7400", "a variable"),
            ("localhost:$(PORT)", "a variable"),
            ("localhost:1,localhost:2", "a list"),
            ("localhost: 1", "a space"),
            ("*:7400", "neither a DNS name"),
        ] {
            assert_refused(Config::new("a", Direct::new(address)), cause).await;
            assert_refused(Config::new("a", direct()).seed(address), cause).await;
        }
    });
}

#[test]
fn password_in_any_setting_is_not_shown() {
    within(async {
        for secret in SECRETS {
            for config in [
                Config::new(secret, direct()),
                Config::new("a", Direct::new(secret)),
                Config::new("a", direct().advertise(secret)),
                Config::new("a", direct()).seed(secret),
                Config::new("a", direct()).seed(format!("{secret}{}", "x".repeat(300))),
            ] {
                assert_refused(config, "cannot join").await;
            }
        }
    });
}

#[cfg(feature = "nats")]
#[test]
#[ignore = "needs nats-server"]
fn padded_servers_prefix_and_seeds_of_nats_join_like_clean_ones() {
    within(async {
        let (server, system) = (Server::start(""), executors::system());
        let (url, port) = (server.url(), &server.port);
        let config = Config::new("b", Nats::new(&url).prefix("shop"));
        let _b = Cluster::join(&system, config).await.unwrap();
        let lists = [
            format!("{url},"),
            format!("{url} localhost:{port}"),
            format!("{url},\n{url}/"),
            url.to_uppercase(),
        ];
        for (index, ((before, after), list)) in PADDINGS.into_iter().zip(lists).enumerate() {
            let pad = |text: &str| format!("{before}{text}{after}");
            let (system, name) = (executors::system(), format!("a{index}"));
            let link = Nats::new(pad(&list)).prefix(pad("shop"));
            let seeds = pad(&format!("{name}, b"));
            let config = Config::new(name, link).seeds(seeds.split(','));
            let a = Cluster::join(&system, config).await.unwrap();
            a.wait_for_node("b").await.unwrap();
            a.leave().await.unwrap();
        }
    });
}

#[cfg(feature = "nats")]
#[test]
#[ignore = "needs nats-server"]
fn malformed_setting_of_nats_is_refused_with_its_cause_and_without_a_password() {
    within(async {
        let server = Server::start("");
        let config = |link| Config::new("a", link);
        let link = || Nats::new(server.url());
        for (seed, cause) in [
            ("a,b", "a list"),
            ("a b", "a space"),
            ("b:7400", "an address"),
            ("${SEED}", "a variable"),
            ("b/c", "characters other"),
        ] {
            // Without the check this node would start alone, and never find `b`.
            assert_refused(config(link()).seed("a").seed(seed), cause).await;
        }
        for (servers, cause) in [
            (" , ", "is empty"),
            ("ws://localhost", "another scheme"),
            ("nats://:4222", "no host"),
            ("nats://localhost: 5222", "a space before its port"),
            ("localhost 5222", "a space before its port"),
            ("$NATS_URL", "a variable"),
            ("localhost:42220000", "port is not"),
        ] {
            assert_refused(config(Nats::new(servers)), cause).await;
        }
        for secret in SECRETS {
            assert_refused(config(Nats::new(secret)), "NATS server").await;
            assert_refused(config(link().prefix(secret)), "not a prefix").await;
            assert_refused(config(link()).seed(secret), "seed").await;
        }
        let gone = format!("{}/?token=s3cret", server.url());
        drop(server);
        assert_refused(config(Nats::new(gone)), "cannot connect").await;
    });
}
