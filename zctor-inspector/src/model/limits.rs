//! The thresholds that both the recorder and the checks use. `docs/observing/inspector-checks.md` and
//! `internals/inspector-checks.md` state them.

use super::share::Rule;

/// The rule for failed requests and lost messages, and the share of them that is critical.
pub(crate) const FAILURES: Rule = Rule {
    share: 0.05,
    failures: 3,
};
pub(crate) const CRITICAL_SHARE: f64 = 0.25;
/// The rule for cancelled requests, of which twice the share is critical. Some clients always leave
/// early, whatever the service does.
pub(crate) const CANCELLATIONS: Rule = Rule {
    share: 0.25,
    failures: 5,
};
/// The rule for answers with a declared error. It is lenient, because such errors are often ordinary
/// answers, like "not found" or "wrong password".
pub(crate) const ERRORS: Rule = Rule {
    share: 0.8,
    failures: 10,
};
/// The number of restarts or crashes within a minute that is a problem.
pub(crate) const REPEATED: u64 = 3;
