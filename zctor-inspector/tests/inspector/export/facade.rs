//! The facade, read by a global recorder. Each test has its own value of the label `system`.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use metrics::{Counter, Gauge, Histogram, Key, KeyName, Metadata, Recorder, SharedString, Unit};
use zctor::Metrics;
use zctor::prelude::*;
use zctor_inspector::{Inspector, prometheus_text, publish_metrics};

use super::added::awkward_series;
use super::{Oven, Stone, eventually, samples, system};

/// The bits of each value, by its key and by whether it is a gauge.
static VALUES: Mutex<BTreeMap<(Key, bool), Arc<AtomicU64>>> = Mutex::new(BTreeMap::new());

struct Store;

fn value(key: &Key, is_gauge: bool) -> Arc<AtomicU64> {
    Arc::clone(
        VALUES
            .lock()
            .unwrap()
            .entry((key.clone(), is_gauge))
            .or_default(),
    )
}

impl Recorder for Store {
    fn describe_counter(&self, _: KeyName, _: Option<Unit>, _: SharedString) {}
    fn describe_gauge(&self, _: KeyName, _: Option<Unit>, _: SharedString) {}
    fn describe_histogram(&self, _: KeyName, _: Option<Unit>, _: SharedString) {}
    fn register_counter(&self, key: &Key, _: &Metadata<'_>) -> Counter {
        Counter::from_arc(value(key, false))
    }
    fn register_gauge(&self, key: &Key, _: &Metadata<'_>) -> Gauge {
        Gauge::from_arc(value(key, true))
    }
    fn register_histogram(&self, _: &Key, _: &Metadata<'_>) -> Histogram {
        Histogram::noop()
    }
}

fn install() {
    static ONCE: std::sync::Once = std::sync::Once::new();
    ONCE.call_once(|| metrics::set_global_recorder(Store).unwrap());
}

/// Returns the values of a system, by their series as the text format writes them.
fn recorded(system: &str) -> BTreeMap<String, f64> {
    let mut recorded = BTreeMap::new();
    for ((key, is_gauge), bits) in VALUES.lock().unwrap().iter() {
        let mut labels: Vec<_> = key
            .labels()
            .map(|label| format!("{}={:?}", label.key(), label.value()))
            .collect();
        if labels.pop() == Some(format!("system={system:?}")) {
            let series = format!("{}{{{}}}", key.name(), labels.join(",")).replace("{}", "");
            let bits = bits.load(Ordering::Relaxed);
            recorded.insert(
                series,
                if *is_gauge {
                    f64::from_bits(bits)
                } else {
                    bits as f64
                },
            );
        }
    }
    recorded
}

#[test]
fn dropped_publisher_leaves_series_and_values_of_the_text() {
    install();
    let system = system("same", Metrics::Exact);
    let publisher = publish_metrics(&system, Duration::MAX).unwrap();
    let oven = Oven::spawn(&system, Stone);
    oven.bake().wait().unwrap();
    system.shutdown().wait().unwrap();
    drop(publisher);
    let (recorded, text) = (recorded("same"), samples(&prometheus_text(&system)));
    assert_eq!(Vec::from_iter(recorded.keys()), Vec::from_iter(text.keys()));
    for (series, value) in text.iter().filter(|(series, _)| series.contains("Oven")) {
        assert_eq!(recorded[series], *value, "{series}");
    }
    assert_eq!(
        recorded[r#"zctor_messages_handled_total{protocol="Oven",message="Bake"}"#],
        1.0
    );
}

#[test]
fn gauge_without_series_falls_to_zero() {
    install();
    let system = system("falls", Metrics::Off);
    let _publisher = publish_metrics(&system, Duration::ZERO).unwrap();
    let actors = || {
        recorded("falls")
            .get(r#"zctor_actors{protocol="Oven"}"#)
            .copied()
    };
    let oven = Oven::spawn(&system, Stone);
    eventually("one actor", || actors() == Some(1.0));
    oven.stop();
    eventually("no actor", || actors() == Some(0.0));
}

#[test]
fn stopped_inspector_and_dropped_registration_do_not_read_as_well() {
    install();
    let system = system("stale", Metrics::Off);
    let inspector = Inspector::builder().start(&system).unwrap();
    let registration = awkward_series(&system);
    let _publisher = publish_metrics(&system, Duration::ZERO).unwrap();
    let value = |series| recorded("stale").get(series).copied();
    let (check, free) = (
        r#"zctor_health_check{check="breaker"}"#,
        r#"disk_free{exported_system="down"}"#,
    );
    eventually("a copy", || value("sent_total") == Some(8.0));
    assert_eq!(value(check), Some(0.0));
    assert_eq!(value(free), Some(f64::NEG_INFINITY));

    inspector.stop();
    drop(registration);
    eventually("critical", || value("zctor_health_severity") == Some(2.0));
    eventually("not live", || value("zctor_health_live") == Some(0.0));
    for series in [check, free] {
        eventually(series, || value(series).is_some_and(f64::is_nan));
    }
}
