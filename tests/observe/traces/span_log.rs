//! A layer for the registry of `tracing-subscriber` that keeps a row for each span.

use std::collections::{BTreeMap, HashMap};
use std::fmt::Debug;
use std::sync::{Arc, Mutex};

use tracing::field::{Field, Visit};
use tracing::span::{Attributes, Id, Record};
use tracing::subscriber::DefaultGuard;
use tracing::{Event, Subscriber};
use tracing_subscriber::Registry;
use tracing_subscriber::layer::{Context, Layer, SubscriberExt};

/// A span. Other spans are given by their indices.
#[derive(Clone, Debug, Default)]
pub(super) struct Row {
    pub(super) index: usize,
    /// The field `otel.name`, or else the name of the span.
    pub(super) name: String,
    pub(super) fields: BTreeMap<&'static str, String>,
    pub(super) parent: Option<usize>,
    pub(super) depth: usize,
    pub(super) links: Vec<usize>,
    pub(super) events: usize,
    pub(super) closed: bool,
}

impl Visit for Row {
    fn record_debug(&mut self, field: &Field, value: &dyn Debug) {
        self.record_str(field, &format!("{value:?}"));
    }

    fn record_str(&mut self, field: &Field, value: &str) {
        match field.name() {
            "otel.name" => self.name = value.to_owned(),
            name => drop(self.fields.insert(name, value.to_owned())),
        }
    }
}

#[derive(Default)]
struct State {
    rows: Vec<Row>,
    open: HashMap<Id, usize>,
    most_open: usize,
}

#[derive(Clone, Default)]
pub(super) struct SpanLog(Arc<Mutex<State>>);

impl SpanLog {
    pub(super) fn subscriber(&self) -> impl Subscriber + Send + Sync + use<> {
        Registry::default().with(self.clone())
    }

    pub(super) fn on_this_thread() -> (SpanLog, DefaultGuard) {
        let log = SpanLog::default();
        let guard = tracing::subscriber::set_default(log.subscriber());
        (log, guard)
    }

    pub(super) fn global() -> SpanLog {
        let log = SpanLog::default();
        tracing::subscriber::set_global_default(log.subscriber()).unwrap();
        log
    }

    pub(super) fn all(&self, name: &str) -> Vec<Row> {
        let rows = &self.0.lock().unwrap().rows;
        rows.iter()
            .filter(|row| row.name == name)
            .cloned()
            .collect()
    }

    #[track_caller]
    pub(super) fn one(&self, name: &str) -> Row {
        let [row] = self.all(name).try_into().unwrap();
        row
    }

    pub(super) fn closed(&self) -> usize {
        let state = self.0.lock().unwrap();
        state.rows.len() - state.open.len()
    }

    pub(super) fn most_open(&self) -> usize {
        self.0.lock().unwrap().most_open
    }

    fn change(&self, id: &Id, change: impl FnOnce(&mut Row)) {
        let state = &mut *self.0.lock().unwrap();
        change(&mut state.rows[state.open[id]]);
    }
}

impl Layer<Registry> for SpanLog {
    fn on_new_span(&self, attributes: &Attributes<'_>, id: &Id, ctx: Context<'_, Registry>) {
        let parent = ctx.span(id).unwrap().parent().map(|parent| parent.id());
        let state = &mut *self.0.lock().unwrap();
        let parent = parent.map(|parent| state.open[&parent]);
        let mut row = Row {
            index: state.rows.len(),
            name: attributes.metadata().name().to_owned(),
            parent,
            depth: parent.map_or(1, |parent| state.rows[parent].depth + 1),
            ..Row::default()
        };
        attributes.record(&mut row);
        state.open.insert(id.clone(), row.index);
        state.most_open = state.most_open.max(state.open.len());
        state.rows.push(row);
    }

    fn on_record(&self, id: &Id, values: &Record<'_>, _: Context<'_, Registry>) {
        self.change(id, |row| values.record(row));
    }

    fn on_follows_from(&self, id: &Id, follows: &Id, _: Context<'_, Registry>) {
        let link = self.0.lock().unwrap().open[follows];
        self.change(id, |row| row.links.push(link));
    }

    fn on_event(&self, event: &Event<'_>, ctx: Context<'_, Registry>) {
        if let Some(span) = ctx.event_span(event) {
            self.change(&span.id(), |row| row.events += 1);
        }
    }

    fn on_close(&self, id: Id, _: Context<'_, Registry>) {
        self.change(&id, |row| row.closed = true);
        self.0.lock().unwrap().open.remove(&id);
    }
}
