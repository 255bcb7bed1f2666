//! The report of one moment.

#[cfg(not(all(target_family = "wasm", target_os = "unknown")))]
use std::time::Instant;

#[cfg(all(target_family = "wasm", target_os = "unknown"))]
use web_time::Instant;

use crate::problem::{Check, Problem, Severity};
use crate::series::{Sample, Series, is_name};

/// The description of a table on the inspector's page. Panels with the same title are one table.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Panel {
    /// The heading.
    pub title: &'static str,
    /// The headings of the columns.
    pub columns: &'static [&'static str],
    #[doc(hidden)]
    pub is_on_first_page: bool,
}

impl Panel {
    /// Describes a table. Make it a constant.
    #[must_use]
    pub const fn new(title: &'static str, columns: &'static [&'static str]) -> Panel {
        Panel {
            title,
            columns,
            is_on_first_page: false,
        }
    }

    /// Moves the table to the first page. This is not a public API.
    #[doc(hidden)]
    #[must_use]
    pub const fn on_first_page(mut self) -> Panel {
        self.is_on_first_page = true;
        self
    }
}

/// A row of a [`Panel`].
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Row {
    /// The table.
    pub panel: Panel,
    /// The mark of the row. It does not affect the health of the system.
    pub severity: Severity,
    /// One string for each column.
    pub cells: Vec<String>,
}

/// The present state of all registered components of a system.
///
/// A component writes to the report with its methods. Tools and tests read its fields.
#[derive(Clone, Debug, Default, PartialEq)]
#[non_exhaustive]
pub struct Report {
    /// The checks that have run, each one once.
    pub checks: Vec<Check>,
    /// The problems, each with the check that found it.
    pub problems: Vec<(Check, Problem)>,
    /// The values for Prometheus.
    pub samples: Vec<Sample>,
    /// The rows of all panels.
    pub rows: Vec<Row>,
    /// The protocols whose failed requests the inspector's own check ignores.
    pub covered: Vec<&'static str>,
    /// True if a component is still starting.
    pub is_starting: bool,
    /// The protocols whose calls all pass a proxy, which repeats refused attempts. This is not a
    /// public API.
    #[doc(hidden)]
    pub routed: Vec<&'static str>,
    /// zctor's own protocols, whose actors the inspector shows only if they are in trouble.
    #[doc(hidden)]
    pub internal: Vec<&'static str>,
    /// The keyed protocols with failed starts that unknown keys do not explain. This is not a public
    /// API.
    #[doc(hidden)]
    pub broken_factories: Vec<&'static str>,
    /// The IDs of the checks that cannot work, each with the reason. This is not a public API.
    #[doc(hidden)]
    pub unchecked: Vec<(&'static str, &'static str)>,
    /// The latest events, the oldest first. Each report repeats them, and the inspector lists each one
    /// once. This is not a public API.
    #[doc(hidden)]
    pub events: Vec<(Instant, String)>,
}

impl Report {
    /// Notes that a check has run. Call it every time, so that the check is listed as well, and has
    /// a Prometheus series, before its first problem.
    pub fn check(&mut self, check: Check) {
        if self.checks.iter().all(|known| known.id != check.id) {
            self.checks.push(check);
        }
    }

    /// Adds a problem that a check has found.
    pub fn problem(&mut self, check: Check, problem: Problem) {
        self.check(check);
        self.problems.push((check, problem));
    }

    /// Adds the value of a series. Values with equal names and labels are added up.
    ///
    /// # Panics
    ///
    /// Panics if two labels have the same name, or if a name is not valid for a
    /// [series](Series::gauge). The values of labels may be any text.
    pub fn sample(&mut self, series: Series, labels: &[(&'static str, &str)], value: f64) {
        for (index, (name, _)) in labels.iter().enumerate() {
            let is_new = labels[..index].iter().all(|(other, _)| other != name);
            assert!(
                is_name(name) && is_new,
                "the label {name:?} of `{}` is invalid or repeated",
                series.name
            );
        }
        let labels = labels.iter().map(|&(name, text)| (name, text.to_owned()));
        self.samples.push(Sample {
            series,
            labels: labels.collect(),
            value,
        });
    }

    /// Adds a row to a panel. The page shows the 100 most severe rows of each panel.
    pub fn row(
        &mut self,
        panel: Panel,
        severity: Severity,
        cells: impl IntoIterator<Item = String>,
    ) {
        self.rows.push(Row {
            panel,
            severity,
            cells: cells.into_iter().take(panel.columns.len()).collect(),
        });
    }

    /// Notes that the component's checks cover the failed requests of an internal protocol, given as
    /// the name of its enum. Those failures are still counted, but are not reported a second time.
    pub fn covers(&mut self, protocol: &'static str) {
        if !self.covered.contains(&protocol) {
            self.covered.push(protocol);
        }
    }

    /// Like [`covers`](Report::covers), for one of zctor's own protocols. This is not a public API.
    #[doc(hidden)]
    pub fn covers_own(&mut self, protocol: &'static str) {
        self.covers(protocol);
        if !self.internal.contains(&protocol) {
            self.internal.push(protocol);
        }
    }

    /// Notes that the component is still starting. Meanwhile the inspector's `/readyz` fails, so
    /// Kubernetes sends no requests to the pod.
    pub fn starting(&mut self) {
        self.is_starting = true;
    }
}
