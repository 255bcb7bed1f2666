//! The result of the checks, for the program itself.

use zctor_health::Severity;

/// The result of an inspector's checks at one moment: see
/// [`Inspector::health`](crate::Inspector::health).
///
/// If the system has ended, or the inspector has stopped or hangs, the severity is critical and the
/// `text` says why. A fault of the inspector itself does not change whether the system is live.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Health {
    /// The severity of the worst problem, or `Ok` if there is no problem.
    pub severity: Severity,
    /// The first line of the inspector's page. The wording may change between versions.
    pub text: String,
    /// Up to 20 problems, the worst first.
    pub problems: Vec<HealthProblem>,
    pub(crate) is_live: bool,
    pub(crate) is_ready: bool,
    /// The checks that have run, by id.
    pub(crate) checks: Vec<(&'static str, Severity)>,
}

/// A problem that a check has found: see [`Health`].
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct HealthProblem {
    /// The id of the check, such as `blocked`.
    pub check: &'static str,
    /// How bad the problem is.
    pub severity: Severity,
    /// The headline, which names the cause.
    pub text: String,
    /// The line below the headline, with measured values or an error message.
    pub detail: String,
    /// The number of equal problems that this one stands for, at least 1.
    pub count: usize,
}

impl Health {
    /// Returns false if a restart of the process would help, for example because a root supervisor
    /// has given up. `/healthz` then answers 503.
    ///
    /// A live system may have critical problems: a restart does not bring a database back.
    #[must_use]
    pub fn is_live(&self) -> bool {
        self.is_live
    }

    /// Returns true if the system is [live](Health::is_live), and is neither starting nor shutting
    /// down. Otherwise `/readyz` answers 503.
    #[must_use]
    pub fn is_ready(&self) -> bool {
        self.is_ready
    }

    /// Returns the result for a system that is not being checked.
    pub(crate) fn unknown(reason: &str) -> Health {
        Health {
            severity: Severity::Critical,
            text: reason.to_owned(),
            problems: Vec::new(),
            is_live: false,
            is_ready: false,
            checks: Vec::new(),
        }
    }
}
