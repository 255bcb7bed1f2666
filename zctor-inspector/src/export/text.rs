//! The writer of Prometheus's text format, version 0.0.4.

use std::fmt::{self, Write};

use zctor::System;

use super::family::{Family, Kind, Number, Sample};
use super::reading::Reading;
use super::table::{BY_ACTOR, GENERAL};

/// Returns the metrics of a system in Prometheus's text format, by protocol and variant.
///
/// The inspector serves this text at `/metrics`. A server of your own sends it with the content
/// type `text/plain; version=0.0.4; charset=utf-8`. If the system's metrics are off, the text has
/// only its actors, mail and open breakers.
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
    text(system, GENERAL)
}

/// Like [`prometheus_text`], but with up to six more series for each live actor.
///
/// Prometheus stores every series that it has seen, so this is for programs with few actors that
/// live long. The inspector serves this text at `/metrics?by=actor`.
#[must_use]
pub fn prometheus_text_by_actor(system: &System) -> String {
    text(system, GENERAL.iter().chain(BY_ACTOR))
}

fn text(system: &System, families: impl IntoIterator<Item = &'static Family>) -> String {
    let reading = Reading::of(system);
    let mut text = String::new();
    for family in families {
        write_family(&mut text, family, &reading).expect("a String accepts all writes");
    }
    text
}

fn write_family(text: &mut String, family: &Family, reading: &Reading) -> fmt::Result {
    let samples = family.samples(reading);
    if samples.is_empty() {
        return Ok(());
    }
    let kind = match family.kind {
        Kind::Counter => "counter",
        Kind::Gauge => "gauge",
        Kind::Histogram => "histogram",
    };
    writeln!(text, "# HELP {} {}", family.name, family.help(reading))?;
    writeln!(text, "# TYPE {} {kind}", family.name)?;
    samples
        .iter()
        .try_for_each(|sample| write_sample(text, family.name, sample))
}

fn write_sample(text: &mut String, name: &str, sample: &Sample) -> fmt::Result {
    write!(text, "{name}{}", sample.suffix)?;
    for (index, (label, value)) in sample.labels.iter().enumerate() {
        write!(text, "{}{label}=", if index == 0 { '{' } else { ',' })?;
        push_quoted(text, value);
    }
    if !sample.labels.is_empty() {
        text.push('}');
    }
    match sample.number {
        Number::Count(count) => writeln!(text, " {count}"),
        Number::Seconds(seconds) => writeln!(text, " {seconds}"),
    }
}

fn push_quoted(text: &mut String, value: &str) {
    text.push('"');
    for character in value.chars() {
        match character {
            '\\' => text.push_str(r"\\"),
            '"' => text.push_str(r#"\""#),
            '\n' => text.push_str(r"\n"),
            // The format has no escape for these, and `curl` prints the text to a terminal.
            control if control.is_control() => text.push(char::REPLACEMENT_CHARACTER),
            other => text.push(other),
        }
    }
    text.push('"');
}
