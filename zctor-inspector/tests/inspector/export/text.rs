//! The values and the form of the text.

use std::collections::BTreeSet;

use zctor::Metrics;
use zctor::prelude::*;
use zctor_inspector::{prometheus_text, prometheus_text_by_actor};

use super::{AWKWARD_NAME, DASHBOARD, Oven, Stone, eventually, namesake, samples, system};

#[track_caller]
fn wait_for_lines(system: &System, lines: &[&str]) {
    for wanted in lines {
        eventually(wanted, || {
            prometheus_text(system).lines().any(|line| line == *wanted)
        });
    }
}

#[test]
fn handled_failed_and_refused_messages_are_counted_and_timed() {
    let system = system("bakery", Metrics::Exact);
    let oven = Oven::spawn(&system, Stone);
    for _ in 0..3 {
        oven.bake().wait().unwrap();
        oven.burn().wait().unwrap_err();
    }
    wait_for_lines(
        &system,
        &[
            r#"zctor_messages_handled_total{protocol="Oven",message="Bake"} 3"#,
            r#"zctor_messages_failed_total{protocol="Oven",message="Bake"} 0"#,
            r#"zctor_messages_failed_total{protocol="Oven",message="Burn"} 1"#,
            r#"zctor_messages_returned_total{protocol="Oven"} 2"#,
            r#"zctor_breakers_open{protocol="Oven"} 1"#,
            r#"zctor_handling_seconds_bucket{protocol="Oven",message="Bake",le="+Inf"} 3"#,
            r#"zctor_handling_seconds_bucket{protocol="Oven",message="Bake",le="0.001"} 0"#,
            r#"zctor_handling_seconds_count{protocol="Oven",message="Bake"} 3"#,
        ],
    );
    let sum = r#"zctor_handling_seconds_sum{protocol="Oven",message="Bake"}"#;
    eventually(sum, || samples(&prometheus_text(&system))[sum] >= 0.006);
}

#[test]
fn mail_of_killed_actor_becomes_dropped_and_its_gauges_zero() {
    let system = system("bakery", Metrics::Sampled);
    let oven = Oven::spawn(&system, Stone);
    oven.hang().unwrap();
    for _ in 0..4 {
        oven.light().unwrap();
    }
    wait_for_lines(&system, &[r#"zctor_mailbox_messages{protocol="Oven"} 4"#]);
    oven.kill();
    wait_for_lines(
        &system,
        &[
            r#"zctor_actors{protocol="Oven"} 0"#,
            r#"zctor_mailbox_messages{protocol="Oven"} 0"#,
            r#"zctor_actors_spawned_total{protocol="Oven"} 1"#,
        ],
    );
    eventually("4 dropped", || {
        let mut dropped = samples(&prometheus_text(&system));
        dropped.retain(|series, _| series.starts_with("zctor_messages_dropped_total"));
        dropped.values().sum::<f64>() == 4.0
    });
}

#[test]
fn two_enums_with_one_name_share_their_series() {
    let system = system("bakery", Metrics::Exact);
    let first = Oven::spawn(&system, Stone);
    let second = namesake::Oven::spawn(&system, namesake::Steel);
    first.bake().wait().unwrap();
    second.bake().wait().unwrap();
    wait_for_lines(
        &system,
        &[
            r#"zctor_messages_handled_total{protocol="Oven",message="Bake"} 2"#,
            r#"zctor_handling_seconds_count{protocol="Oven",message="Bake"} 2"#,
        ],
    );
    assert_eq!(
        samples(&prometheus_text(&system))[r#"zctor_actors{protocol="Oven"}"#],
        2.0
    );
}

#[test]
fn more_actors_add_series_only_by_actor() {
    let system = system("bakery", Metrics::Sampled);
    let count =
        || [prometheus_text, prometheus_text_by_actor].map(|text| samples(&text(&system)).len());
    let _first = Oven::spawn(&system, Stone);
    let [general, by_actor] = count();
    let _more: Vec<_> = (0..100).map(|_| Oven::spawn(&system, Stone)).collect();
    assert_eq!(count(), [general, by_actor + 600]);
}

#[test]
fn special_characters_in_names_are_escaped() {
    let system = system("bell\x07", Metrics::Off);
    Oven::builder(Stone)
        .name(AWKWARD_NAME)
        .spawn(&system)
        .unwrap();
    let text = prometheus_text_by_actor(&system);
    assert!(
        text.contains(r#",name="a \"b\" \\ {c=1},\n# ü"} 0"#),
        "{text}"
    );
    assert!(text.contains(r#"name="bell�""#), "{text}");
}

#[test]
fn help_says_sampled_only_of_sampled_times() {
    for (mode, sampled) in [(Metrics::Sampled, true), (Metrics::Exact, false)] {
        let system = system("bakery", mode);
        let _oven = Oven::spawn(&system, Stone);
        let text = prometheus_text(&system);
        let help = |name| {
            text.lines()
                .find(|line| line.starts_with(&format!("# HELP {name} ")))
                .unwrap()
        };
        assert_eq!(help("zctor_handling_seconds").contains("Sampled"), sampled);
        assert!(!help("zctor_messages_handled_total").contains("Sampled"));
    }
}

#[test]
fn metrics_off_gives_only_gauges_that_are_measured() {
    let system = system("bakery", Metrics::Off);
    let _oven = Oven::spawn(&system, Stone);
    let series: Vec<_> = samples(&prometheus_text(&system)).into_keys().collect();
    assert_eq!(
        series,
        [
            r#"zctor_actors{protocol="Oven"}"#,
            r#"zctor_breakers_open{protocol="Oven"}"#,
            r#"zctor_mailbox_messages{protocol="Oven"}"#,
            r#"zctor_system_info{name="bakery",metrics="off"}"#,
            "zctor_uptime_seconds",
        ]
    );
}

#[test]
fn manual_names_all_metrics_and_dashboard_no_others() {
    fn names(text: &str) -> BTreeSet<&str> {
        text.split(|character: char| !character.is_alphanumeric() && character != '_')
            .filter(|word| word.starts_with("zctor_") && *word != "zctor_inspector")
            .map(|word| {
                ["_bucket", "_sum", "_count"]
                    .into_iter()
                    .fold(word, str::trim_end_matches)
            })
            .collect()
    }
    let system = system("bakery", Metrics::Sampled);
    let _oven = Oven::spawn(&system, Stone);
    let _rooms = crate::keyed::idle_rooms(&system);
    let mut manual = names(include_str!("../../../../docs/observing/metrics.md"));
    // The tests of zctor-durable compare its series with the manual.
    manual.retain(|name| !name.starts_with("zctor_durable_"));
    assert_eq!(manual, names(&prometheus_text_by_actor(&system)));
    assert_eq!(
        &names(DASHBOARD) - &names(&prometheus_text(&system)),
        BTreeSet::new()
    );
}
