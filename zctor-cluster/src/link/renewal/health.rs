//! The check `certificates`, as a pure function of what the last look at the files has found.

use zctor_health::{Check, Problem, Report, Series};

use super::{Validity, span};

const CERTIFICATES: Check = Check::new(
    "certificates",
    "Certificates",
    "a certificate or the credentials for NATS expire soon, or cannot be reloaded",
);
const EXPIRY: Series = Series::gauge(
    "zctor_cluster_certificate_expiry_seconds",
    "Seconds until the certificate or the credentials in use expire. Negative after the expiry.",
);
const LIFETIME: Series = Series::gauge(
    "zctor_cluster_certificate_lifetime_seconds",
    "Seconds for which the certificate or the credentials in use were issued.",
);

/// The state of a certificate, or of credentials.
pub(super) struct Condition {
    pub(super) kind: &'static str,
    /// The words for the value in use, with its path.
    pub(super) name: String,
    pub(super) validity: Option<Validity>,
    /// The reason why the present files are not used, if that has lasted.
    pub(super) refusal: Option<String>,
    pub(super) remedy: String,
}

impl Condition {
    /// `now` is in seconds since 1970.
    pub(super) fn write(&self, report: &mut Report, node: &str, now: u64) {
        report.check(CERTIFICATES);
        if let Some(Validity { from, until }) = self.validity {
            let labels = [("cluster_node", node), ("kind", self.kind)];
            report.sample(EXPIRY, &labels, until as f64 - now as f64);
            report.sample(LIFETIME, &labels, until.saturating_sub(from) as f64);
        }
        if let Some(problem) = self.problem(now) {
            report.problem(CERTIFICATES, problem);
        }
    }

    fn problem(&self, now: u64) -> Option<Problem> {
        let Self {
            kind, name, remedy, ..
        } = self;
        let Some(ending) = self.validity.filter(|dates| now >= dates.first_warning()) else {
            let refusal = self.refusal.as_ref()?;
            let problem = Problem::warning(format!("the {kind} cannot be reloaded: {refusal}"));
            return Some(problem.detail(format!("The node keeps its earlier {kind}.")));
        };
        Some(match ending.until.checked_sub(now) {
            Some(left) => Problem::warning(format!("{name} will expire soon"))
                .detail(format!("The time left is {}. {remedy}.", span(left))),
            None => Problem::critical(format!("{name} expired"))
                .detail(format!(
                    "The node has been unable to make new connections for {}. {remedy}.",
                    span(now - ending.until)
                ))
                .explains_unreachable(),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const HOUR: u64 = 3600;
    const DAY: u64 = 24 * HOUR;

    fn line(until: u64, refusal: Option<&str>, now: u64) -> Option<String> {
        let condition = Condition {
            kind: "pass",
            name: "the pass".to_owned(),
            validity: Some(Validity { from: 0, until }),
            refusal: refusal.map(str::to_owned),
            remedy: String::new(),
        };
        let problem = condition.problem(now)?;
        Some(format!("{}: {}", problem.severity, problem.text))
    }

    #[test]
    fn warning_begins_after_the_usual_renewal_of_long_and_short_lifetimes() {
        for (until, notice) in [(365 * DAY, 14 * DAY), (DAY, 4 * HOUR)] {
            let at = |now| line(until, None, now);
            assert_eq!(at(until - notice - 1), None);
            assert_eq!(
                at(until - notice).unwrap(),
                "warning: the pass will expire soon"
            );
            assert_eq!(at(until + 1).unwrap(), "critical: the pass expired");
        }
    }

    #[test]
    fn refused_renewal_is_a_warning_until_the_expiry_matters_more() {
        let at = |now| line(DAY, Some("the key is empty"), now).unwrap();
        assert_eq!(
            at(0),
            "warning: the pass cannot be reloaded: the key is empty"
        );
        assert_eq!(at(2 * DAY), "critical: the pass expired");
    }
}
