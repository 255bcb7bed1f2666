//! A trace continues through a pool on another node, and a replicated handler has a span.

use tracing::info_span;
use zctor::prelude::*;
use zctor::sim::Sim;
use zctor_cluster::TracePropagator;
use zctor_raft::{Config, Storage};

use self::paths::Paths;
use crate::replicas::{Book, Pages, join};

#[path = "../support/paths.rs"]
mod paths;

fn record(test: impl FnOnce(&Sim, &Paths)) -> Vec<String> {
    Paths::record(None, |paths| test(&Sim::builder(1).quiet().build(), paths))
}

#[actor(remote)]
enum Printer {
    Print,
    #[reply(())]
    Flush,
}

struct Paper;

#[handlers]
impl PrinterActor for Paper {
    fn print(&mut self) {}
    fn flush(&mut self) {}
}

#[test]
fn handler_on_another_node_is_below_the_span_of_its_sender() {
    let paths = record(|sim, paths| {
        let [client, host] = ["client", "a"].map(|name| join(sim, name));
        let spawn = |system: &System, ()| Printer::spawn(system, Paper);
        host.register_kind::<Printer, ()>("printer", spawn).unwrap();
        for node in [&client, &host] {
            node.propagate_traces(paths.clone());
        }
        let pool = client
            .pool::<Printer>("printer", ())
            .size(1)
            .spawn(client.system())
            .unwrap();
        let plain = client
            .spawn_on::<Printer>("a", "printer", ())
            .wait()
            .unwrap();
        for (name, printer) in [("pool", pool.next()), ("plain", plain)] {
            let flushed = info_span!("request", otel.name = %name).in_scope(|| {
                printer.print().unwrap();
                printer.flush().send()
            });
            flushed.wait().unwrap();
        }
    });
    for root in ["/pool/", "/plain/"] {
        for message in ["Printer.Print", "Printer.Flush"] {
            let end = format!("/receive {message}/{message}");
            let found = paths
                .iter()
                .filter(|it| it.starts_with(root) && it.ends_with(&end));
            assert_eq!(found.count(), 1, "{root} to {end} in {paths:#?}");
        }
    }
}

#[test]
fn replicated_handler_has_a_span() {
    let paths = record(|sim, _| {
        let config = Config::new(["client"], Storage::memory());
        let replica = Book::replicate(&join(sim, "client"), "book", config, Pages::default());
        replica.wait().unwrap().handle().enter(1).wait().unwrap();
    });
    assert_eq!(
        paths
            .iter()
            .filter(|it| it.ends_with("/Book.Enter"))
            .count(),
        1,
        "{paths:#?}"
    );
}
