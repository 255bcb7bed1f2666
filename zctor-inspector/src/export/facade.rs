//! A thread that copies the samples to the recorder of the crate `metrics`.
//!
//! The facade's histograms take single observations, and replaying those would cost the recorder
//! time and memory for each message. So buckets are counters, with the names of the text format.

use std::collections::{HashMap, HashSet};
use std::io;
use std::sync::mpsc::{self, RecvTimeoutError};
use std::thread::{self, JoinHandle};
use std::time::Duration;

use metrics::{counter, describe_counter, describe_gauge, gauge};
use zctor::System;

use super::all;
use super::family::{Kind, Labels, Number};
use super::reading::Reading;

const SHORTEST_PERIOD: Duration = Duration::from_millis(10);

/// Copies the metrics of a system to the global recorder of the crate `metrics`: now, after each
/// `period` (10 ms at least), and a last time when the publisher is dropped or the system has ended.
///
/// The series are the same as in [`prometheus_text`](crate::prometheus_text), with the system's
/// name in the label `system`. The facade's counters are integers, so sums of seconds are gauges.
/// Only the results of the checks need a running inspector. The publisher does not keep the system
/// running.
///
/// # Errors
///
/// Fails if the operating system cannot start a thread.
///
/// ```
/// use std::time::Duration;
/// use zctor::{Metrics, System};
///
/// # fn main() -> zctor::Result<()> {
/// let system = System::builder().metrics(Metrics::Sampled).build()?;
/// let _publisher = zctor_inspector::publish_metrics(&system, Duration::from_secs(5))?;
/// # system.shutdown().wait() }
/// ```
pub fn publish_metrics(system: &System, period: Duration) -> io::Result<MetricsPublisher> {
    let system = system.unowned();
    let period = period.max(SHORTEST_PERIOD);
    let (stop, stopped) = mpsc::channel();
    let thread = thread::Builder::new()
        .name("zctor-metrics".to_owned())
        .spawn(move || {
            let mut gauges = publish(&system, &Gauges::new());
            let mut last = false;
            while !last {
                last = stopped.recv_timeout(period) != Err(RecvTimeoutError::Timeout)
                    || system.has_ended();
                gauges = publish(&system, &gauges);
            }
        })?;
    Ok(MetricsPublisher {
        stop,
        thread: Some(thread),
    })
}

/// The guard that [`publish_metrics`] returns. Dropping it copies the metrics a last time, and
/// waits for that copy.
#[derive(Debug)]
#[must_use = "publishing ends when the publisher is dropped"]
pub struct MetricsPublisher {
    stop: mpsc::Sender<()>,
    thread: Option<JoinHandle<()>>,
}

impl Drop for MetricsPublisher {
    fn drop(&mut self) {
        // The thread may be gone: the system has ended, or the recorder has panicked.
        let _ = self.stop.send(());
        if let Some(thread) = self.thread.take() {
            let _ = thread.join();
        }
    }
}

/// The gauges of a reading, each with the value that it gets when its series disappears.
type Gauges = HashMap<(String, Labels), f64>;

/// Copies one reading, and returns the gauges that it has.
fn publish(system: &System, earlier: &Gauges) -> Gauges {
    let reading = Reading::of(system);
    let mut gauges = Gauges::new();
    for metric in all::metrics(&reading, &[]) {
        // Described each time, since the recorder may be installed after the first copy.
        let mut described = HashSet::new();
        for sample in metric.samples {
            let name = format!("{}{}", metric.name, sample.suffix);
            let help = described.insert(sample.suffix).then(|| metric.help.clone());
            let labels = with_system(sample.labels, &reading.snapshot.name);
            let (value, count) = match sample.number {
                Number::Count(count) => (count as f64, Some(count)),
                Number::Real { value, is_whole } => (value, is_whole.then_some(value as u64)),
            };
            if let Some(count) = count.filter(|_| metric.kind != Kind::Gauge) {
                if let Some(help) = help {
                    describe_counter!(name.clone(), help);
                }
                counter!(name, &labels).absolute(count);
            } else {
                if let Some(help) = help {
                    describe_gauge!(name.clone(), help);
                }
                gauge!(name.clone(), &labels).set(value);
                gauges.insert((name, labels), metric.when_gone);
            }
        }
    }
    // The facade cannot remove a series, and a recorder would repeat its last value.
    for (series @ (name, labels), when_gone) in earlier {
        if !gauges.contains_key(series) {
            gauge!(name.clone(), labels).set(*when_gone);
        }
    }
    gauges
}

/// Adds the label `system`, and renames another crate's label of that name.
fn with_system(mut labels: Labels, system: &str) -> Labels {
    if let Some((name, _)) = labels.iter_mut().find(|(name, _)| *name == "system") {
        *name = "exported_system";
    }
    labels.push(("system", system.to_owned()));
    labels
}
