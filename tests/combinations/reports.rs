//! Collects the reports of simulated systems, for tests that run in a separate process.

use std::fmt::Debug;
use std::sync::Mutex;

use tracing::field::Field;
use tracing::{Event, Level, Subscriber};
use tracing_subscriber::filter::LevelFilter;
use tracing_subscriber::layer::{self, Layer, SubscriberExt};

use crate::support::alone;

static REPORTS: Mutex<Vec<String>> = Mutex::new(Vec::new());

struct Collector;

impl<S: Subscriber> Layer<S> for Collector {
    fn on_event(&self, event: &Event<'_>, _: layer::Context<'_, S>) {
        event.record(&mut |field: &Field, value: &dyn Debug| {
            if field.name() == "message" {
                REPORTS.lock().unwrap().push(format!("{value:?}"));
            }
        });
    }
}

/// Runs a test that can [`take`] the warnings and errors of its systems.
pub fn collect(seconds: u64, test: impl FnOnce() + Send + 'static) {
    alone(seconds, || {
        let collector = Collector.with_filter(LevelFilter::from_level(Level::WARN));
        tracing::subscriber::set_global_default(tracing_subscriber::registry().with(collector))
            .unwrap();
        test();
    });
}

/// Returns the reports since the last call.
pub fn take() -> Vec<String> {
    std::mem::take(&mut REPORTS.lock().unwrap())
}
