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
    is_optional: bool,
    when_gone: f64,
    read: fn(&Reading) -> Series,
}

/// A metric with its present samples.
pub(super) struct Metric {
    pub name: String,
    pub kind: Kind,
    pub help: String,
    /// True if the text has the help even without a sample, because the help says what is missing.
    pub is_optional: bool,
    /// The value that a gauge gets in the facade when its series disappears.
    #[cfg_attr(not(feature = "metrics"), expect(dead_code))]
    pub when_gone: f64,
    pub samples: Vec<Sample>,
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
    Real {
        value: f64,
        /// True if the facade may cut the fraction off, to have a counter.
        #[cfg_attr(not(feature = "metrics"), expect(dead_code))]
        is_whole: bool,
    },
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
            is_optional: false,
            when_gone: 0.0,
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

    /// Marks a metric that needs more than the system: see [`Metric::is_optional`].
    pub const fn optional(self) -> Family {
        Family {
            is_optional: true,
            ..self
        }
    }

    /// Sets [`Metric::when_gone`], for a gauge whose 0 means that all is well.
    pub const fn when_gone(self, when_gone: f64) -> Family {
        Family { when_gone, ..self }
    }

    pub fn metric(&self, reading: &Reading) -> Metric {
        Metric {
            name: self.name.to_owned(),
            kind: self.kind,
            help: self.help(reading),
            is_optional: self.is_optional,
            when_gone: self.when_gone,
            samples: self.samples(reading),
        }
    }

    fn help(&self, reading: &Reading) -> String {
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
    fn samples(&self, reading: &Reading) -> Vec<Sample> {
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
            number: Number::Real {
                value: time.as_secs_f64(),
                is_whole: false,
            },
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
