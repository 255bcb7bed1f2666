//! The series of failed requests, of the checks, and of other crates.

use std::time::Duration;

use zctor::Metrics;
use zctor::prelude::*;
use zctor_health::{Registration, Series};
use zctor_inspector::{Inspector, prometheus_text};

use super::{Oven, Stone, eventually, samples, system};

/// Registers series that would each break a scrape if they were written as they are.
pub fn awkward_series(system: &System) -> Registration {
    const FREE: Series = Series::gauge("disk_free", "One \"line\",\nand a \\.");
    const SENT: Series = Series::counter("sent_total", "Sent.");
    zctor_health::register(system, |report| {
        report.sample(FREE, &[("b", "2"), ("a", "1")], 1.5);
        report.sample(SENT, &[], 7.0);
        report.sample(FREE, &[("a", "1"), ("c", ""), ("b", "2")], 2.0);
        report.sample(Series::gauge("sent_total", "Other."), &[], 1.0);
        report.sample(FREE, &[("a", "nan")], f64::NAN);
        report.sample(FREE, &[("a", "up")], f64::INFINITY);
        report.sample(FREE, &[("system", "down")], f64::NEG_INFINITY);
        report.sample(Series::gauge("zctor_uptime_seconds", "Ours."), &[], 3.0);
    })
}

#[test]
fn series_of_other_crates_are_grouped_merged_and_escaped() {
    let system = system("bakery", Metrics::Off);
    let _registration = awkward_series(&system);
    let text = prometheus_text(&system);
    assert_eq!(
        &text[text.find("# HELP disk_free").unwrap()..],
        r#"# HELP disk_free One "line",\nand a \\.
# TYPE disk_free gauge
disk_free{a="1",b="2"} 3.5
disk_free{a="nan"} NaN
disk_free{a="up"} +Inf
disk_free{system="down"} -Inf
# HELP exported_zctor_uptime_seconds Ours.
# TYPE exported_zctor_uptime_seconds gauge
exported_zctor_uptime_seconds 3
# HELP sent_total Sent.
# TYPE sent_total counter
sent_total 8
"#
    );
}

#[test]
fn timed_out_request_counts_under_its_kind() {
    let system = system("bakery", Metrics::Sampled);
    let oven = Oven::spawn(&system, Stone);
    let failed = |kind| {
        let labels = format!(r#"protocol="Oven",message="Bake",kind="{kind}""#);
        samples(&prometheus_text(&system))[&format!("zctor_requests_failed_total{{{labels}}}")]
    };
    assert_eq!(failed("timed_out"), 0.0);
    oven.hang().unwrap();
    let bake = oven.bake().timeout(Duration::from_millis(1));
    bake.wait().unwrap_err();
    eventually("a timeout", || failed("timed_out") == 1.0);
    assert_eq!(failed("crashed"), 0.0);
    oven.kill();
}

#[test]
fn check_has_a_series_only_while_it_runs() {
    let system = system("bakery", Metrics::Off);
    let value = |series| samples(&prometheus_text(&system)).get(series).copied();
    let inspector = Inspector::builder().start(&system).unwrap();
    assert_eq!(value(r#"zctor_health_check{check="breaker"}"#), Some(0.0));
    assert_eq!(value(r#"zctor_health_check{check="old_mail"}"#), None);
    assert_eq!(value("zctor_health_ready"), Some(1.0));
    inspector.stop();
    assert_eq!(value("zctor_health_severity"), None);
}

#[test]
#[cfg(target_os = "linux")]
fn process_reports_its_memory_and_a_growing_cpu_time() {
    let system = system("bakery", Metrics::Sampled);
    let value = |series| samples(&prometheus_text(&system))[series];
    assert!(value("zctor_process_resident_memory_bytes") > 1e6);
    let cpu = "zctor_process_cpu_seconds_total";
    let before = value(cpu);
    eventually(cpu, || value(cpu) > before);
}
