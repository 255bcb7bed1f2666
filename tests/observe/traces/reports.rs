//! Reports as events of `tracing`.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::sync::{Arc, Mutex};

use tracing::field::Field;
use tracing::{Event, Subscriber};
use tracing_subscriber::layer::{Context as LayerContext, Layer, SubscriberExt};
use zctor::prelude::*;

use crate::reports::{Job, JobState, report_and_continue};
use crate::support::{alone, child_process, within};

type Fields = BTreeMap<&'static str, String>;

/// Calls a function with the fields, the level and the target of each event.
struct OnEvent<F>(F);

impl<S: Subscriber, F: Fn(Fields) + 'static> Layer<S> for OnEvent<F> {
    fn on_event(&self, event: &Event<'_>, _: LayerContext<'_, S>) {
        let mut fields = Fields::new();
        fields.insert("level", event.metadata().level().to_string());
        fields.insert("target", event.metadata().target().to_owned());
        event.record(&mut |field: &Field, value: &dyn Debug| {
            let text = format!("{value:?}");
            fields.insert(field.name(), text.trim_matches('"').to_owned());
        });
        self.0(fields);
    }
}

fn subscribe(on_event: impl Fn(Fields) + Send + Sync + 'static) {
    let subscriber = tracing_subscriber::registry().with(OnEvent(on_event));
    tracing::subscriber::set_global_default(subscriber).unwrap();
}

#[supervisor(max_restarts = 1)]
enum App {
    #[child]
    Job(Job),
}

struct AppState;

impl AppChildren for AppState {
    fn job(&mut self, _: &AppHandle) -> Child<Job> {
        Job::child(JobState)
    }
}

#[test]
fn quiet_system_reports_to_tracing_with_level_and_fields_and_not_to_stderr() {
    within(60, || {
        let output = child_process(|| {
            let events = Arc::new(Mutex::new(Vec::new()));
            let seen = Arc::clone(&events);
            subscribe(move |fields| seen.lock().unwrap().push(fields));
            let system = System::builder().name("shop").quiet().build().unwrap();
            let app = App::start(&system, AppState).wait().unwrap();
            (0..2).for_each(|_| app.job().fail().unwrap());
            app.stopped().wait().unwrap();
            system.shutdown().wait().unwrap();
            let events = events.lock().unwrap();
            let names = ["target", "level", "system", "kind", "protocol"];
            let rows = events
                .iter()
                .map(|it| names.map(|name| &*it[name]).join(" "));
            let (crash, gave_up) = ("zctor ERROR shop crash Job", "zctor ERROR shop gave_up App");
            assert_eq!(rows.collect::<Vec<_>>(), [crash, crash, gave_up]);
            assert!(events[0]["actor"].starts_with("Job#2"));
            assert!(events[0]["message"].ends_with("disk is full"));
        })
        .output()
        .unwrap();
        assert_eq!(String::from_utf8_lossy(&output.stderr), "");
        assert!(output.status.success());
    });
}

#[test]
fn blocked_subscriber_stops_no_worker_timer_or_shutdown() {
    alone(60, || {
        subscribe(|_| {
            loop {
                std::thread::park();
            }
        });
        report_and_continue();
    });
}
