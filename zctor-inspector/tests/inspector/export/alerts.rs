//! The alert rules in `prometheus/`.

use std::process::Command;

use zctor::Metrics;
use zctor::prelude::*;
use zctor_inspector::{Inspector, prometheus_text};

use super::{Oven, Stone, samples, system};

#[test]
#[ignore = "needs promtool"]
fn promtool_passes_the_tests_of_the_rules() {
    let output = Command::new("promtool")
        .current_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/prometheus"))
        .args(["test", "rules", "alerts.test.yml"])
        .output()
        .expect("install promtool");
    let [stdout, stderr] = [&output.stdout, &output.stderr].map(|it| String::from_utf8_lossy(it));
    assert!(output.status.success(), "{stdout}{stderr}");
}

#[test]
fn each_series_of_the_rules_exists_before_any_failure() {
    let system = system("bakery", Metrics::Sampled);
    let _oven = Oven::spawn(&system, Stone);
    Inspector::builder().start(&system).unwrap();
    let samples = samples(&prometheus_text(&system));
    let exists = |text: String| samples.keys().any(|key| format!("{key}{{").contains(&text));

    let rules = include_str!("../../../prometheus/alerts.yml");
    let words = rules.split(|character: char| !character.is_alphanumeric() && character != '_');
    let names: Vec<_> = words.filter(|word| word.starts_with("zctor_")).collect();
    assert!(names.len() > 5);
    // The tests of zctor-durable look for its series.
    for name in names
        .iter()
        .filter(|name| !name.starts_with("zctor_durable_"))
    {
        assert!(exists(format!("{name}{{")), "{name}");
    }
}
