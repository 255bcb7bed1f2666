//! Checks, and the problems that they find.

use std::fmt;

/// How bad a problem is. The variants are ordered, from `Ok` to `Critical`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Severity {
    /// Nothing is wrong.
    #[default]
    Ok,
    /// The service works, but will fail if the problem continues. A certificate expires next week,
    /// for example.
    Warning,
    /// Requests fail or hang now. The inspector's `/api/health` answers 503.
    Critical,
}

impl Severity {
    /// Returns `ok`, `warning` or `critical`.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Severity::Ok => "ok",
            Severity::Warning => "warning",
            Severity::Critical => "critical",
        }
    }
}

impl fmt::Display for Severity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.name())
    }
}

/// The description of a check. Checks with the same `id` are one check.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Check {
    /// The name of the check in the JSON and in Prometheus labels, such as `majority`.
    pub id: &'static str,
    /// The heading on the page, such as "Groups without a majority".
    pub title: &'static str,
    /// The condition that the check reports, such as "a group has had no majority for 5 s".
    pub rule: &'static str,
}

impl Check {
    /// Describes a check. Make it a constant.
    #[must_use]
    pub const fn new(id: &'static str, title: &'static str, rule: &'static str) -> Check {
        Check { id, title, rule }
    }
}

/// Something that is wrong now.
///
/// The inspector recognizes a problem from one report to the next by its `text`, or by its `plural`
/// if it has one. So put numbers that change into the [`detail`](Problem::detail()).
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Problem {
    /// How bad the problem is.
    pub severity: Severity,
    /// The headline, which names the cause.
    pub text: String,
    /// The line below the headline.
    pub detail: String,
    /// The headline of several equal problems, without their number.
    pub plural: Option<String>,
    /// The protocols whose failed requests are symptoms of this problem.
    pub protocols: Vec<&'static str>,
    /// True if requests to unreachable actors are symptoms of this problem.
    pub explains_unreachable: bool,
    /// An error that the inspector appends to the headline. Unlike `text`, it may change between reports.
    #[doc(hidden)]
    pub cause: Option<String>,
}

impl Problem {
    /// Returns a critical problem: one that makes requests fail or hang now.
    #[must_use]
    pub fn critical(text: impl Into<String>) -> Problem {
        Problem {
            severity: Severity::Critical,
            ..Problem::warning(text)
        }
    }

    /// Returns a problem that needs attention, although the service works. It is shown as critical
    /// while it [`explains`](Problem::explains) many failed requests.
    #[must_use]
    pub fn warning(text: impl Into<String>) -> Problem {
        Problem {
            severity: Severity::Warning,
            text: text.into(),
            detail: String::new(),
            plural: None,
            protocols: Vec::new(),
            explains_unreachable: false,
            cause: None,
        }
    }

    /// Sets the line below the headline, for measured values and advice.
    #[must_use]
    pub fn detail(mut self, detail: impl Into<String>) -> Problem {
        self.detail = detail.into();
        self
    }

    /// Merges the problems of a check that have the same `plural`. For example, three problems with
    /// `"nodes are lost"` are shown as one: "3 nodes are lost".
    #[must_use]
    pub fn plural(mut self, plural: impl Into<String>) -> Problem {
        self.plural = Some(plural.into());
        self
    }

    /// Declares this problem the cause of failed requests to a protocol, given as the name of its
    /// enum. The inspector then shows those failures as a part of this problem.
    #[must_use]
    pub fn explains(mut self, protocol: &'static str) -> Problem {
        self.protocols.push(protocol);
        self
    }

    /// Like [`explains`](Problem::explains), for the requests of any protocol that fail because
    /// their actor cannot be reached.
    #[must_use]
    pub fn explains_unreachable(mut self) -> Problem {
        self.explains_unreachable = true;
        self
    }
}
