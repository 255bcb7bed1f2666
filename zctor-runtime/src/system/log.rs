//! Writes the reports of a system to stderr, and with the feature `tracing` as events.
//!
//! A report is formatted by the thread that makes it, and written by the thread of an [`Outlet`]. At
//! most [`PER_SECOND`] reports of a kind are written in a second, and the others are counted.

use std::fmt;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicU64};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use zctor_executor::threads::Outlet;
use zctor_executor::timer_queue::{TimerAction, TimerId, TimerTarget};
use zctor_executor::{Executor, Job, in_real_time, write_report};
use zctor_trace::Level;

use crate::system::log_entry::{LogEntry, printable};
use crate::util::catch_panic;
use crate::util::in_full::in_full;
use crate::util::line_limit::LineLimit;
use crate::util::lock::lock;
use crate::util::platform::{IN_BROWSER, Instant};

/// The most reports of one kind in a second. Each kind has its own allowance, so that a flood of
/// crashes cannot hide the supervisor that gives up because of them.
const PER_SECOND: u32 = 100;
/// The allowance for children, of which thousands may be killed at once.
const CHILDREN_PER_SECOND: u32 = 20;
/// The most time in a second that errors wait for their writes. Without a wait, a program that calls `exit` as soon
/// as it learns of a crash would not show the reason.
const CATCH_UP: Duration = Duration::from_millis(25);
/// The longest wait for each destination at the end of a system.
const FLUSH: Duration = Duration::from_millis(250);

#[allow(missing_debug_implementations)]
pub struct Log {
    system: Arc<str>,
    /// A clock that no test stops, unless it is that of a simulation.
    clock: Arc<dyn Executor>,
    began: Instant,
    /// None in a quiet system.
    stderr: Option<Destination>,
    tracing: Option<Destination>,
    limits: Mutex<Vec<((&'static str, bool), LineLimit)>>,
    /// A timer is set that writes the numbers of the reports that were left out.
    has_timer: AtomicBool,
}

struct Destination {
    /// None in a simulation or a browser, which write immediately.
    outlet: Option<Arc<Outlet>>,
    /// The reports that found the outlet full.
    refused: AtomicU64,
}

impl Destination {
    /// Writes a report, after the number of those that were refused before it. Returns false if
    /// that number is still to be written.
    fn write(&self, report: Option<Job>, count: impl FnOnce(u64) -> Job) -> bool {
        let Some(outlet) = &self.outlet else {
            report.map(catch_panic::catch);
            return true;
        };
        let mut refused = self.refused.swap(0, Relaxed);
        if refused > 0 && outlet.push(count(refused)) {
            refused = 0;
        }
        refused += u64::from(report.is_some_and(|report| !outlet.push(report)));
        self.refused.fetch_add(refused, Relaxed) + refused == 0
    }
}

impl Log {
    pub(crate) fn new(system: &str, executor: &Arc<dyn Executor>, quiet: bool) -> Arc<Log> {
        let has_threads = executor.for_services().is_some();
        let destination = |name| Destination {
            outlet: has_threads.then(|| Outlet::new(format!("{system}-{name}"))),
            refused: AtomicU64::new(0),
        };
        let clock = in_real_time(executor);
        Arc::new(Log {
            system: system.into(),
            began: clock.now(),
            clock,
            stderr: (!quiet).then(|| destination("stderr")),
            tracing: zctor_trace::IS_ON.then(|| destination("tracing")),
            limits: Mutex::default(),
            has_timer: AtomicBool::new(false),
        })
    }

    pub fn is_quiet(&self) -> bool {
        self.stderr.is_none()
    }

    /// Reports `text`, unless its kind has used up its allowance. It never blocks for long.
    pub(crate) fn report(self: &Arc<Log>, entry: LogEntry<'_>, text: &dyn fmt::Display) {
        let is_read = self.stderr.is_some() && entry.on_stderr;
        if !is_read && !zctor_trace::is_read(entry.level) {
            return;
        }
        let second = self
            .clock
            .now()
            .saturating_duration_since(self.began)
            .as_secs();
        let allowance = match entry.kind {
            "child" => CHILDREN_PER_SECOND,
            _ => PER_SECOND,
        };
        let mut limits = lock(&self.limits);
        let key = (entry.kind, entry.is_per_message);
        let (_, limit) = match limits.binary_search_by_key(&key, |(key, _)| *key) {
            Ok(at) => &mut limits[at],
            Err(at) => limits.insert_mut(at, (key, LineLimit::default())),
        };
        limit.on_stderr = entry.on_stderr;
        let admitted = limit.admit(second, allowance);
        drop(limits);
        let Some(left_out) = admitted else {
            return self.count_later();
        };
        self.write_left_out(entry.kind, entry.on_stderr, left_out);
        self.write(entry, Some(in_full(|| printable(text))));
        if entry.level == Level::Error {
            self.outlets().for_each(|outlet| outlet.catch_up(CATCH_UP));
        }
    }

    /// Writes the numbers of the reports that were left out, and waits until all is written.
    pub(crate) fn flush(self: &Arc<Log>) {
        self.write_counts();
        self.outlets().for_each(|outlet| outlet.flush(FLUSH));
    }

    fn outlets(&self) -> impl Iterator<Item = &Arc<Outlet>> {
        let all = self.stderr.iter().chain(&self.tracing);
        all.filter_map(|destination| destination.outlet.as_ref())
    }

    fn write_counts(self: &Arc<Log>) {
        let mut counts = Vec::new();
        for ((kind, _), limit) in &mut *lock(&self.limits) {
            counts.push((*kind, limit.on_stderr, limit.take_left_out()));
        }
        for (kind, on_stderr, count) in counts {
            self.write_left_out(kind, on_stderr, count);
        }
        self.write(LogEntry::warn("left_out"), None);
    }

    fn write_left_out(self: &Arc<Log>, kind: &'static str, on_stderr: bool, count: u64) {
        if count > 0 {
            let entry = LogEntry {
                on_stderr,
                left_out: Some(count),
                ..LogEntry::warn(kind)
            };
            self.write(entry, Some(left_out(count)));
        }
    }

    /// Gives a report to each destination; without a `text`, only the count of refused reports.
    fn write(self: &Arc<Log>, entry: LogEntry<'_>, text: Option<String>) {
        let mut is_complete = true;
        if let Some(stderr) = self.stderr.as_ref().filter(|_| entry.on_stderr) {
            let line = |text: &str| -> Job {
                let system = printable(&self.system);
                let line = format!("zctor: system `{system}`: {text}\n");
                Box::new(move || write_report(&line))
            };
            is_complete &= stderr.write(text.as_deref().map(line), |it| line(&left_out(it)));
        }
        if zctor_trace::is_read(entry.level)
            && let Some(tracing) = &self.tracing
        {
            let count = |count| {
                let entry = LogEntry {
                    left_out: Some(count),
                    ..LogEntry::warn("left_out")
                };
                entry.event(&self.system, left_out(count))
            };
            let event = text.map(|text| entry.event(&self.system, text));
            is_complete &= tracing.write(event, count);
        }
        if !is_complete {
            self.count_later();
        }
    }

    /// Has the counts written in a second, in case that no later report brings them along.
    fn count_later(self: &Arc<Log>) {
        // In a simulation a timer would make the run depend on whether it is quiet.
        let has_timers =
            (IN_BROWSER || self.outlets().next().is_some()) && !self.clock.is_terminated();
        if has_timers && !self.has_timer.swap(true, Relaxed) {
            let at = self.clock.now() + Duration::from_secs(1);
            let counts = Arc::new(Counts(Arc::clone(self)));
            self.clock.set_timer(at, TimerAction::Notify(counts));
        }
    }
}

fn left_out(count: u64) -> String {
    format!("{count} more such reports were left out")
}

/// The timer that writes the counts of a log.
struct Counts(Arc<Log>);

impl TimerTarget for Counts {
    fn timer_fired(&self, _timer: TimerId) {
        self.0.has_timer.store(false, Relaxed);
        self.0.write_counts();
    }
}
