//! The inspector and the metrics count each call once, whatever way it takes.

use std::sync::Arc;
use std::thread;
use std::time::Duration;

use zctor::prelude::*;
use zctor_durable::prelude::*;
use zctor_inspector::Inspector;

use crate::notebook::{Notebook, NotebookState, Step, World};
use crate::postgres::{Server, wait_for};
use crate::support::{HANG, within};

fn start(server: Option<&Server>) -> (System, Durable<Notebook>) {
    let builder = System::builder()
        .workers(1)
        .metrics(zctor::Metrics::Sampled);
    let system = builder.quiet().build().unwrap();
    let store = match server {
        Some(server) => Store::open(&system, server.url()).wait().unwrap(),
        None => Store::memory(&system),
    };
    let notebooks = Notebook::durable_builder().resource(Arc::new(World::default()));
    let notebooks = notebooks.build(&store, |_| NotebookState::default());
    (system, notebooks.wait().unwrap())
}

#[test]
#[ignore = "needs PostgreSQL"]
fn calls_that_all_fail_are_100_percent_on_each_store() {
    within(10, || {
        for server in [None, Some(&Server::start())] {
            let (system, notebooks) = start(server);
            let inspector = Inspector::builder().interval(Duration::from_millis(100));
            let inspector = inspector.start(&system).unwrap();
            wait_for("all calls are reported as failed", || {
                notebooks.get("a").run(vec![Step::Fail]).wait().unwrap_err();
                let problems = format!("{:?}", inspector.health().problems);
                let is_true = problems.contains("100 % of the requests Notebook.Run");
                is_true.then_some(()).ok_or(problems)
            });
        }
    });
}

#[test]
#[ignore = "needs PostgreSQL"]
fn attempt_that_a_full_mailbox_refuses_is_no_failed_request() {
    within(10, || {
        let server = Server::start();
        let (system, notebooks) = start(Some(&server));
        let notebook = notebooks.get("a");
        notebook.lines().timeout(HANG).wait().unwrap();
        let mut keys = Vec::new();
        system.visit_keys(None, |key| keys.push(key.id()));
        system.pause_actor(keys[0]);
        let metrics = || {
            let mut protocols = system.metrics().unwrap().protocols.into_iter();
            protocols.find(|it| it.name == "Notebook").unwrap()
        };
        let mut calls = Vec::new();
        while metrics().returned == 0 {
            calls.extend((0..100).map(|_| notebook.lines().timeout(HANG).send()));
            thread::yield_now();
        }
        system.resume_actor(keys[0]);
        for call in calls {
            call.wait().unwrap();
        }
        assert_eq!(metrics().failures.total(), 0);
    });
}

#[test]
fn each_series_of_the_alert_rules_exists_before_any_failure() {
    within(10, || {
        let (system, _notebooks) = start(None);
        let text = zctor_inspector::prometheus_text(&system);
        let rules = include_str!("../../../zctor-inspector/prometheus/alerts.yml");
        let words = rules.split(|letter: char| !letter.is_alphanumeric() && letter != '_');
        for name in words.filter(|word| word.starts_with("zctor_durable_")) {
            assert!(
                text.contains(&format!("{name}{{kind=\"Notebook\"")),
                "{name}"
            );
        }
    });
}
