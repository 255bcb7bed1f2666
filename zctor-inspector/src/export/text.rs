//! The writer of Prometheus's text format, version 0.0.4.

use std::fmt::{self, Write};

use zctor::System;

use super::all;
use super::family::{Family, Kind, Metric, Number, Sample};
use super::reading::Reading;
use super::table::BY_ACTOR;

/// Returns the metrics of a system in Prometheus's text format, by protocol and variant.
///
/// The inspector serves this text at `/metrics`. To serve it yourself, send it with the content type
/// `text/plain; version=0.0.4; charset=utf-8`. The text includes the series that other crates report
/// through `zctor-health`, and the results of the checks if the system has a running inspector. If
/// the system's metrics are off, the text has no counters or times of messages.
///
/// ```
/// use zctor::{Metrics, System};
///
/// # fn main() -> zctor::Result<()> {
/// let system = System::builder().name("shop").metrics(Metrics::Sampled).build()?;
/// let text = zctor_inspector::prometheus_text(&system);
/// assert!(text.contains(r#"zctor_system_info{name="shop",metrics="sampled"} 1"#));
/// # system.shutdown().wait() }
/// ```
#[must_use]
pub fn prometheus_text(system: &System) -> String {
    text(system, &[])
}

/// Like [`prometheus_text`], but with up to six more series for each live actor.
///
/// Prometheus stores every series that it has seen, so this is for programs with few actors that
/// live long. The inspector serves this text at `/metrics?by=actor`.
#[must_use]
pub fn prometheus_text_by_actor(system: &System) -> String {
    text(system, BY_ACTOR)
}

fn text(system: &System, more: &'static [Family]) -> String {
    let mut text = String::new();
    for metric in all::metrics(&Reading::of(system), more) {
        write_metric(&mut text, &metric).expect("a String accepts all writes");
    }
    text
}

fn write_metric(text: &mut String, metric: &Metric) -> fmt::Result {
    if metric.samples.is_empty() && !metric.is_optional {
        return Ok(());
    }
    let kind = match metric.kind {
        Kind::Counter => "counter",
        Kind::Gauge => "gauge",
        Kind::Histogram => "histogram",
    };
    write!(text, "# HELP {} ", metric.name)?;
    push_escaped(text, &metric.help, "\"");
    writeln!(text, "\n# TYPE {} {kind}", metric.name)?;
    let mut samples = metric.samples.iter();
    samples.try_for_each(|sample| write_sample(text, &metric.name, sample))
}

fn write_sample(text: &mut String, name: &str, sample: &Sample) -> fmt::Result {
    write!(text, "{name}{}", sample.suffix)?;
    for (index, (label, value)) in sample.labels.iter().enumerate() {
        write!(text, "{}{label}=\"", if index == 0 { '{' } else { ',' })?;
        push_escaped(text, value, r#"\""#);
        text.push('"');
    }
    if !sample.labels.is_empty() {
        text.push('}');
    }
    match sample.number {
        Number::Count(count) => writeln!(text, " {count}"),
        Number::Real {
            value: f64::INFINITY,
            ..
        } => writeln!(text, " +Inf"),
        Number::Real {
            value: f64::NEG_INFINITY,
            ..
        } => writeln!(text, " -Inf"),
        Number::Real { value, .. } => writeln!(text, " {value}"),
    }
}

/// Writes `quote` for each quotation mark, which the format escapes in a label but not in a help.
fn push_escaped(text: &mut String, value: &str, quote: &str) {
    for character in value.chars() {
        match character {
            '\\' => text.push_str(r"\\"),
            '"' => text.push_str(quote),
            '\n' => text.push_str(r"\n"),
            // The format has no escape for these, and `curl` prints the text to a terminal.
            control if control.is_control() => text.push(char::REPLACEMENT_CHARACTER),
            other => text.push(other),
        }
    }
}
