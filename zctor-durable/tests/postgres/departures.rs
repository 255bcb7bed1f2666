//! The warnings of a node whose peers leave, over real links. The cluster's warnings go only to `tracing`.

use std::thread;
use std::time::Duration;

use zctor::System;
use zctor_cluster::link::Direct;
use zctor_cluster::{Cluster, Config};
use zctor_durable::Store;

use crate::postgres::Server;
use crate::rig::Node;
use crate::support::{HANG, child_process};

#[cfg(feature = "tracing")]
fn print_traced_warnings() {
    use tracing_subscriber::layer::{Context, SubscriberExt};
    use tracing_subscriber::{Layer, Registry};

    struct Printer;
    impl Layer<Registry> for Printer {
        fn on_event(&self, event: &tracing::Event<'_>, _: Context<'_, Registry>) {
            if *event.metadata().level() <= tracing::Level::WARN {
                eprintln!("{event:?}");
            }
        }
    }
    tracing::subscriber::set_global_default(Registry::default().with(Printer)).unwrap();
}

/// Without a name, the node makes its own cluster, which says goodbye. A plain cluster only announces its shutdown.
fn start(url: &str, name: Option<&str>) -> Node {
    let system = System::builder()
        .workers(1)
        .shutdown_limit(HANG)
        .build()
        .unwrap();
    let store = match name {
        None => Store::open(&system, url),
        Some(name) => {
            let config = Config::new(name, Direct::new("127.0.0.1:0"))
                .failure_timeout(Duration::from_secs(20));
            Store::join(
                &Cluster::join(&system, config).wait().unwrap(),
                format!("{url}?schema=joined"),
            )
        }
    };
    Node::on(store.wait().unwrap(), system)
}

#[test]
#[ignore = "needs PostgreSQL"]
fn node_that_shuts_down_causes_no_warning() {
    let mut child = child_process(|| {
        #[cfg(feature = "tracing")]
        print_traced_warnings();
        let url = std::env::var("URL").unwrap();
        let survivors = [[None; 2], ["stays", "goes"].map(Some)].map(|names| {
            let [stays, goes] = names.map(|name| start(&url, name));
            (0..20).for_each(|key| assert_eq!(goes.deposit(&key.to_string(), 1), 1));
            goes.stop();
            (0..20).for_each(|key| assert_eq!(stays.deposit(&key.to_string(), 1), 2));
            stays
        });
        // Dials that fail are reported only after a while.
        thread::sleep(Duration::from_secs(8));
        survivors.into_iter().for_each(Node::stop);
    });
    let server = Server::start();
    let output = zctor_rig::output_of(child.env("URL", server.url()));
    let log = String::from_utf8(output.stderr).unwrap();
    assert!(output.status.success(), "{log}");
    for words in ["has left", "cannot reach", "got lost"] {
        assert!(!log.contains(words), "{log}");
    }
}
