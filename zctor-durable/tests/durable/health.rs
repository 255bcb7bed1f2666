//! The series and checks of a store. Each problem is tested with its cause, in the other files.

use std::collections::BTreeSet;

use zctor::sim::Sim;
use zctor_cluster::link::Simulated;
use zctor_cluster::{Cluster, Config};
use zctor_durable::sim::Database;
use zctor_health::Report;

use crate::SECOND;
use crate::notebook::Step::*;
use crate::notebook::{run, tell};
use crate::rig::{on_both, on_file, wallets};
use crate::rows::shelf::{self, Shelf};
use crate::support::child_process;

/// Returns the sum of a series.
pub fn sample(report: &Report, name: &str) -> f64 {
    let samples = report
        .samples
        .iter()
        .filter(|sample| sample.series.name == name);
    samples
        .map(|sample| sample.value)
        .reduce(|sum, value| sum + value)
        .expect(name)
}

#[test]
fn report_counts_commits_rows_tells_and_dead_letters() {
    on_both(async |rig| {
        let (_, notebooks) = rig.start_with(|builder| builder.max_attempts(1)).await;
        run(&notebooks, "a", &[Write(1)]).await;
        assert!(rig.problems().await.is_empty());
        run(
            &notebooks,
            "a",
            &[Pay("b".to_owned(), 1), tell("b", &[Fail])],
        )
        .await;
        let report = rig.report().await;
        for (series, value) in [
            // With the record of the enum.
            ("commits_total", 4.0),
            ("rows_total", 6.0),
            ("failures_total", 0.0),
            ("waiting_tells", 1.0),
            ("late_timers", 0.0),
            ("dead_letters", 1.0),
        ] {
            assert_eq!(
                sample(&report, &format!("zctor_durable_{series}")),
                value,
                "{series}"
            );
        }
        let checks = report
            .checks
            .iter()
            .filter(|check| check.id.starts_with("store_"));
        assert_eq!(checks.count(), 5);
    });
}

#[test]
fn kind_that_no_enum_claims_is_logged_once() {
    let mut program = child_process(|| {
        let (sim, database) = (Sim::new(0), Database::new());
        let run = sim.run(async |sim| {
            let node = sim.node("server");
            let wallets = wallets(&database.open(&node.system())).await;
            wallets.get("alice").deposit(1).await.unwrap();
            sim.sleep(60 * SECOND).await;
            node.system().shutdown().await.unwrap();
            node.restart();
            let _store = database.open(&node.system());
            eprintln!("without wallets");
            sim.sleep(60 * SECOND).await;
        });
        run.unwrap();
    });
    let log = String::from_utf8(program.output().unwrap().stderr).unwrap();
    let line = "no enum claims the stored kind \"Wallet\"";
    let (before, after) = log.split_once("without wallets").expect(&log);
    assert!(!before.contains(line), "{log}");
    assert_eq!(after.matches(line).count(), 1, "{log}");
}

#[test]
fn manual_names_all_series_and_no_others() {
    on_file(async |rig| {
        let (store, notebooks) = rig.start_with(|builder| builder).await;
        run(&notebooks, "a", &[Write(1)]).await;
        // The series of watches and views begin with their first use.
        notebooks.watch("a").lines().next().await.unwrap().unwrap();
        let _shelves = shelf::start::<Shelf>(&store).await;
        // A file and a shared store each have series that the other lacks.
        let config = Config::new("a", Simulated::new(&rig.node));
        let cluster = Cluster::join(&rig.node.system(), config).await.unwrap();
        let _wallets = wallets(&Database::new().join(&cluster).await.unwrap()).await;
        let samples = rig.report().await.samples;
        let exported = samples.iter().map(|sample| sample.series.name);
        let documented = include_str!("../../../docs/observing/metrics.md").split('`');
        let is_ours = |name: &&str| name.starts_with("zctor_durable_");
        assert_eq!(
            BTreeSet::from_iter(documented.filter(is_ours)),
            BTreeSet::from_iter(exported.filter(is_ours))
        );
    });
}

#[test]
fn retiring_an_unclaimed_kind_ends_its_problem() {
    on_file(async |rig| {
        let (store, notebooks) = rig.start_with(|builder| builder).await;
        run(&notebooks, "a", &[Pay("bob".to_owned(), 5)]).await;
        let advice = rig.report().await.problems.remove(0).1.detail;
        assert!(advice.contains(r#"store.retire("Wallet")"#), "{advice}");
        store.retire("Wallet").await.unwrap();
        assert_eq!(rig.problems().await, [""; 0]);
    });
}
