//! The series and checks of a store. Each problem is tested with its cause, in the other files.

use zctor_health::Report;

use crate::notebook::Step::*;
use crate::notebook::{run, tell};
use crate::rig::on_both;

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
            ("commits_total", 3.0),
            ("rows_total", 5.0),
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
