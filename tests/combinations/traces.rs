//! A trace continues through a pool on another node, and a replicated handler has a span.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use tracing::field::Field;
use tracing::span::{Attributes, Id};
use tracing::{Span, info_span};
use tracing_subscriber::layer::{self, SubscriberExt};
use tracing_subscriber::{Layer, Registry};
use zctor::prelude::*;
use zctor::sim::Sim;
use zctor_cluster::TracePropagator;
use zctor_raft::{Config, Storage};

use crate::replicas::{Book, Pages, join};

/// The path of each span from its root, by its ID. The ID is also its context.
#[derive(Clone, Default)]
struct Paths(Arc<Mutex<BTreeMap<u64, String>>>);

impl Paths {
    fn record(test: impl FnOnce(&Sim, &Paths)) -> Vec<String> {
        let paths = Paths::default();
        // With only one subscriber, `tracing` would let the threads of other tests turn a callsite off.
        let _second = tracing::Dispatch::new(Registry::default());
        let subscriber = Registry::default().with(paths.clone());
        tracing::subscriber::with_default(subscriber, || {
            test(&Sim::builder(1).quiet().build(), &paths)
        });
        Vec::from_iter(paths.0.lock().unwrap().values().cloned())
    }
}

impl Layer<Registry> for Paths {
    fn on_new_span(&self, span: &Attributes<'_>, id: &Id, _: layer::Context<'_, Registry>) {
        let paths = &mut *self.0.lock().unwrap();
        let mut path = span
            .parent()
            .map_or(String::new(), |it| paths[&it.into_u64()].clone());
        span.record(&mut |field: &Field, value: &dyn std::fmt::Debug| {
            if field.name() == "otel.name" {
                path += &format!("/{value:?}");
            }
        });
        paths.insert(id.into_u64(), path);
    }
}

impl TracePropagator for Paths {
    fn context(&self, span: &Span) -> Option<String> {
        Some(span.id()?.into_u64().to_string())
    }

    fn set_parent(&self, span: &Span, context: &str) {
        let paths = &mut *self.0.lock().unwrap();
        let above = paths[&context.parse().unwrap()].clone();
        (paths.get_mut(&span.id().unwrap().into_u64()).unwrap()).insert_str(0, &above);
    }

    fn add_link(&self, _: &Span, _: &str) {}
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
    let paths = Paths::record(|sim, paths| {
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
    let paths = Paths::record(|sim, _| {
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
