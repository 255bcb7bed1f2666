//! A trace continues through stored messages, across nodes and restarts.

use std::collections::BTreeSet;

use tracing::{Instrument, Span, info_span};
use zctor_durable::TracePropagator;
use zctor_durable::prelude::*;

use self::paths::Paths;
use super::planner::{Plan, ask, job};
use super::workshop::End;
use crate::nodes::fleet::on_fleet_once;
use crate::notebook::Notebook;
use crate::notebook::Step::{ToSelf, Write};
use crate::rig::in_memory_once;
use crate::{MINUTE, SECOND};

#[path = "../../../../tests/support/paths.rs"]
mod paths;

/// Returns the different paths of the spans of `test`, sorted.
fn record(test: impl FnOnce(&Paths)) -> Vec<String> {
    Vec::from_iter(BTreeSet::from_iter(Paths::record(Some("receive"), test)))
}

/// Sends an oversized `tracestate`, and attaches a span only if the entries that fit have arrived.
struct WithState(Paths);

impl WithState {
    fn line() -> String {
        format!("\na={},b={}", "x".repeat(253), "y".repeat(254))
    }
}

impl TracePropagator for WithState {
    fn context(&self, span: &Span) -> Option<String> {
        let (id, excess) = (self.0.context(span)?, "z".repeat(200));
        Some(format!("{id}{},c={excess}", Self::line()))
    }

    fn has_tracestate(&self) -> bool {
        true
    }

    fn set_parent(&self, span: &Span, context: &str) {
        self.0
            .set_parent(span, context.strip_suffix(&Self::line()).unwrap());
    }

    fn add_link(&self, span: &Span, context: &str) {
        self.0
            .add_link(span, context.strip_suffix(&Self::line()).unwrap());
    }
}

fn propagate(store: &Store, paths: &Paths, has_state: bool) {
    match has_state {
        true => store.propagate_traces(WithState(paths.clone())),
        false => store.propagate_traces(paths.clone()),
    }
}

/// The results of `has_tracestate` at the sender and at the receiver.
const PAIRS: [(bool, bool); 3] = [(false, false), (true, true), (true, false)];

fn request() -> Span {
    info_span!("request", otel.name = %"POST")
}

#[test]
fn workflow_is_one_trace_across_a_restart() {
    for (before, after) in PAIRS {
        check_workflow(before, after);
    }
}

fn check_workflow(before: bool, after: bool) {
    let paths = record(|paths| {
        in_memory_once(async |rig| {
            let office = rig.office().await;
            propagate(&office.store, paths, before);
            rig.world.set_broken(true);
            let plans = [
                ask(1, "n", &[crate::notebook::Step::FailIfBroken]),
                job(2, SECOND, End::Reply),
                job(3, MINUTE, End::Reply),
                Plan::At(rig.node.time() + MINUTE),
            ];
            office.plan(&plans).instrument(request()).await;
            rig.sleep(2 * SECOND).await;
            let long = office.planners.inspect("p").await.unwrap().jobs.remove(0);
            office.store.discard(&long.id).await.unwrap();
            rig.sleep(SECOND).await;
            rig.stop().await;
            rig.world.set_broken(false);
            propagate(&rig.office().await.store, paths, after);
            rig.sleep(MINUTE).await;
        });
    });
    let below = [
        "",
        " ~",
        " ~/Planner.Rang",
        "/Notebook.Run",
        "/Notebook.Run/Planner.Ran",
        "/Planner.Worked",
        "/Workshop.Work",
        "/Workshop.Work/Planner.Worked",
    ];
    assert_eq!(
        paths[1..],
        below.map(|rest| format!("/POST/Planner.Do{rest}"))
    );
}

#[test]
fn forwarded_call_continues_its_trace_and_matches_its_receipt() {
    for (caller, owner) in PAIRS {
        check_forwarded_call(caller, owner);
    }
}

fn check_forwarded_call(caller: bool, owner: bool) {
    let paths = record(|paths| {
        on_fleet_once(async |fleet| {
            propagate(&fleet.host("a").await.store, paths, owner);
            let store = fleet.join("web").await;
            propagate(&store, paths, caller);
            let notebook = Notebook::durable_client(&store).await.unwrap().get("n");
            let chain = (0..33).fold(vec![], |steps, _| vec![ToSelf(steps)]);
            for _ in 0..2 {
                let call = notebook
                    .run([vec![Write(1)], chain.clone()].concat())
                    .id("r");
                assert_eq!(call.instrument(request()).await.unwrap(), [1]);
            }
            fleet.sleep(5 * SECOND).await;
        });
    });
    assert!(
        paths.iter().all(|path| path.starts_with("/POST")),
        "{paths:?}"
    );
    assert_eq!(
        paths.last().unwrap(),
        &format!("/POST{} ~/Notebook.Run", "/Notebook.Run".repeat(33))
    );
}
