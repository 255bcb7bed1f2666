//! The metrics that other crates report through `zctor-health`.
//!
//! Prometheus refuses a scrape in which a metric has two types, and discards a series that occurs
//! twice. So this file merges or renames all that Prometheus would consider equal.

use std::collections::BTreeMap;

use zctor_health::Series;

use super::family::{Kind, Labels, Metric, Number, Sample};
use super::table::{BY_ACTOR, GENERAL};
use super::verdict::VERDICT;
use crate::model::text::{TEXT_BYTES, bounded};

/// Returns one metric for each name, described by its first sample.
pub(super) fn metrics(samples: &[zctor_health::Sample]) -> impl Iterator<Item = Metric> {
    let mut families = BTreeMap::<String, (Series, BTreeMap<Labels, f64>)>::new();
    for sample in samples {
        let (_, values) = families
            .entry(free_name(sample.series.name))
            .or_insert_with(|| (sample.series, BTreeMap::new()));
        *values.entry(labels(sample)).or_default() += sample.value;
    }
    families.into_iter().map(|(name, (series, values))| {
        // The facade's counters are integers, so it gets seconds as gauges, like our own.
        let is_whole = series.is_counter && !name.contains("_seconds");
        let samples = values.into_iter().map(|(labels, value)| Sample {
            suffix: "",
            labels,
            number: Number::Real { value, is_whole },
        });
        Metric {
            name,
            kind: if series.is_counter {
                Kind::Counter
            } else {
                Kind::Gauge
            },
            help: bounded(series.help, TEXT_BYTES),
            is_optional: false,
            when_gone: f64::NAN,
            samples: samples.collect(),
        }
    })
}

/// Puts `exported_` before a name that the inspector uses, as Prometheus does with labels.
fn free_name(name: &str) -> String {
    let mut own = GENERAL.iter().chain(VERDICT).chain(BY_ACTOR);
    let is_taken = own.any(|family| match name.strip_prefix(family.name) {
        Some("") => true,
        Some("_bucket" | "_sum" | "_count") => family.kind == Kind::Histogram,
        _ => false,
    });
    format!("{}{name}", if is_taken { "exported_" } else { "" })
}

/// Returns the labels as Prometheus compares them: in any order, and without the empty ones.
fn labels(sample: &zctor_health::Sample) -> Labels {
    let is_unwritable = |character: char| character.is_control() && character != '\n';
    let present = sample.labels.iter().filter(|(_, value)| !value.is_empty());
    let mut labels: Labels = present
        .map(|(name, value)| {
            let value = bounded(value, TEXT_BYTES).replace(is_unwritable, "\u{fffd}");
            (*name, value)
        })
        .collect();
    labels.sort();
    labels
}
