//! A metric with its series, and its samples as Prometheus defines them.

use std::collections::BTreeMap;
use std::time::Duration;

use zctor::observe::Times;

use super::reading::Reading;

/// The upper bounds of the buckets of each histogram.
const BUCKET_MICROS: [u64; 15] = [
    1, 5, 10, 50, 100, 500, 1_000, 5_000, 10_000, 50_000, 100_000, 500_000, 1_000_000, 5_000_000,
    10_000_000,
];

pub(super) type Labels = Vec<(&'static str, String)>;
pub(super) type Series = Vec<(Labels, Value)>;

/// The definition of a metric.
pub(super) struct Family {
    pub name: &'static str,
    pub kind: Kind,
    help: &'static str,
    /// True if the values are estimates in a system with `Metrics::Sampled`.
    sampled: bool,
    read: fn(&Reading) -> Series,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    Counter,
    Gauge,
    Histogram,
}

/// The value of a series.
pub(super) enum Value {
    Count(u64),
    Time(Duration),
    Times(Times),
}

/// One line of the text format.
pub(super) struct Sample {
    /// Follows the name of the family: `_bucket`, `_sum`, `_count`, or nothing.
    pub suffix: &'static str,
    pub labels: Labels,
    pub number: Number,
}

#[derive(Clone, Copy)]
pub(super) enum Number {
    Count(u64),
    Seconds(f64),
}

impl Family {
    pub const fn new(
        kind: Kind,
        name: &'static str,
        help: &'static str,
        read: fn(&Reading) -> Series,
    ) -> Family {
        Family {
            name,
            kind,
            help,
            sampled: false,
            read,
        }
    }

    /// Marks a metric whose values come from the timed messages only.
    pub const fn sampled(self) -> Family {
        Family {
            sampled: true,
            ..self
        }
    }

    pub fn help(&self, reading: &Reading) -> String {
        if self.sampled && reading.is_sampled() {
            format!("{} Sampled: an estimate.", self.help)
        } else {
            self.help.to_owned()
        }
    }

    /// Returns the samples, sorted by their labels.
    ///
    /// Series with equal labels are added up: two enums may have one name, and Prometheus
    /// discards duplicates.
    pub fn samples(&self, reading: &Reading) -> Vec<Sample> {
        let mut series = BTreeMap::<Labels, Value>::new();
        for (labels, value) in (self.read)(reading) {
            series
                .entry(labels)
                .and_modify(|sum| sum.add(&value))
                .or_insert(value);
        }
        let mut samples = Vec::new();
        for (labels, value) in series {
            match value {
                Value::Count(count) => samples.push(Sample::count("", labels, count)),
                Value::Time(time) => samples.push(Sample::seconds("", labels, time)),
                Value::Times(times) => push_histogram(&mut samples, labels, &times),
            }
        }
        samples
    }
}

fn push_histogram(samples: &mut Vec<Sample>, labels: Labels, times: &Times) {
    let bucket = |bound: String, count| {
        let mut labels = labels.clone();
        labels.push(("le", bound));
        Sample::count("_bucket", labels, count)
    };
    for bound in BUCKET_MICROS.map(Duration::from_micros) {
        samples.push(bucket(
            bound.as_secs_f64().to_string(),
            times.count_within(bound),
        ));
    }
    samples.push(bucket("+Inf".to_owned(), times.count()));
    samples.push(Sample::seconds("_sum", labels.clone(), times.total()));
    samples.push(Sample::count("_count", labels, times.count()));
}

impl Sample {
    fn count(suffix: &'static str, labels: Labels, count: u64) -> Sample {
        Sample {
            suffix,
            labels,
            number: Number::Count(count),
        }
    }

    fn seconds(suffix: &'static str, labels: Labels, time: Duration) -> Sample {
        Sample {
            suffix,
            labels,
            number: Number::Seconds(time.as_secs_f64()),
        }
    }
}

impl Value {
    fn add(&mut self, other: &Value) {
        match (self, other) {
            (Value::Count(sum), Value::Count(count)) => *sum += count,
            (Value::Time(sum), Value::Time(time)) => *sum += *time,
            (Value::Times(sum), Value::Times(times)) => sum.merge(times),
            _ => unreachable!("the series of a family have one type"),
        }
    }
}
