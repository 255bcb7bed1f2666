//! A subscriber of `tracing` and a propagator in one, which records where each span is in its trace.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use tracing::Span;
use tracing::field::Field;
use tracing::span::{Attributes, Id};
use tracing_subscriber::layer::{Context, SubscriberExt};
use tracing_subscriber::{Layer, Registry};

use super::TracePropagator;

/// The path of each span from its root, by its ID. The ID is also its context.
#[derive(Clone)]
pub struct Paths(Arc<Mutex<BTreeMap<u64, String>>>, Option<&'static str>);

impl Paths {
    /// Returns the paths of the spans of `test`. Spans with the name `hidden` add nothing to a path.
    pub fn record(hidden: Option<&'static str>, test: impl FnOnce(&Paths)) -> Vec<String> {
        let paths = Paths(Arc::default(), hidden);
        // With only one subscriber, `tracing` would let the threads of other tests turn a callsite off.
        let _second = tracing::Dispatch::new(Registry::default());
        tracing::subscriber::with_default(Registry::default().with(paths.clone()), || test(&paths));
        Vec::from_iter(paths.0.lock().unwrap().values().cloned())
    }

    fn attach(&self, span: &Span, context: &str, joint: &str) {
        let paths = &mut *self.0.lock().unwrap();
        let above = format!("{}{joint}", paths[&context.parse().unwrap()]);
        paths
            .get_mut(&span.id().unwrap().into_u64())
            .unwrap()
            .insert_str(0, &above);
    }
}

impl Layer<Registry> for Paths {
    fn on_new_span(&self, span: &Attributes<'_>, id: &Id, _: Context<'_, Registry>) {
        let paths = &mut *self.0.lock().unwrap();
        let mut path = span
            .parent()
            .map_or(String::new(), |parent| paths[&parent.into_u64()].clone());
        span.record(&mut |field: &Field, value: &dyn std::fmt::Debug| {
            if field.name() == "otel.name" && Some(span.metadata().name()) != self.1 {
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
        self.attach(span, context, "");
    }

    fn add_link(&self, span: &Span, context: &str) {
        self.attach(span, context, " ~");
    }
}
