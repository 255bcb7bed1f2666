//! The results of the checks.

use serde::{Serialize, Serializer};
pub(crate) use zctor_health::Severity;

use super::actor::{ActorRef, Awaited};

#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub(crate) struct Health {
    pub(crate) status: Status,
    #[serde(serialize_with = "severity")]
    pub(crate) severity: Severity,
    pub(crate) text: String,
    /// False if only a restart of the process would help.
    pub(crate) live: bool,
    pub(crate) starting: bool,
    pub(crate) checked: usize,
    pub(crate) problem_count: usize,
    pub(crate) checks: Vec<Outcome>,
    pub(crate) problems: Vec<Problem>,
}

impl Health {
    /// Returns true if a problem leads to the event with this number.
    pub(crate) fn cites(&self, event: u64) -> bool {
        self.problems.iter().any(|it| it.event == Some(event))
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Status {
    Well,
    Wrong,
    #[default]
    NotChecked,
}

/// The checks. Of two problems with the same severity, the one whose check comes first here is more
/// likely the cause.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Check {
    Executor,
    /// A check of another crate, by its id.
    Added(&'static str),
    Circle,
    Blocked,
    Restarts,
    Crashes,
    FullMailbox,
    OldMail,
    Breaker,
    Failures,
    Lost,
    Growth,
}

impl Check {
    pub(crate) const KEYED_STARTS: Check = Check::Added("keyed_starts");

    pub(crate) fn id(self) -> &'static str {
        match self {
            Check::Executor => "executor",
            Check::Added(id) => id,
            Check::Circle => "circle",
            Check::Blocked => "blocked",
            Check::FullMailbox => "full_mailbox",
            Check::OldMail => "old_mail",
            Check::Restarts => "restarts",
            Check::Crashes => "crashes",
            Check::Breaker => "breaker",
            Check::Failures => "failures",
            Check::Lost => "lost",
            Check::Growth => "growth",
        }
    }
}

impl Serialize for Check {
    fn serialize<S: Serializer>(&self, out: S) -> Result<S::Ok, S::Error> {
        out.serialize_str(self.id())
    }
}

#[derive(Clone, Debug, PartialEq, Serialize)]
pub(crate) struct Outcome {
    pub(crate) check: Check,
    pub(crate) title: &'static str,
    pub(crate) status: Status,
    #[serde(serialize_with = "severity")]
    pub(crate) severity: Severity,
    pub(crate) rule: String,
    pub(crate) why_not: Option<&'static str>,
}

#[derive(Clone, Debug, PartialEq, Serialize)]
pub(crate) struct Problem {
    pub(crate) check: Check,
    #[serde(serialize_with = "severity")]
    pub(crate) severity: Severity,
    /// The number of equal problems that this one stands for.
    pub(crate) count: usize,
    pub(crate) protocol: Option<&'static str>,
    pub(crate) who: Option<ActorRef>,
    pub(crate) text: String,
    pub(crate) detail: String,
    pub(crate) rule: String,
    pub(crate) since: f64,
    pub(crate) hurts: Vec<ActorRef>,
    pub(crate) hurt_count: usize,
    pub(crate) chain: Vec<Link>,
    pub(crate) event: Option<u64>,
}

#[derive(Clone, Debug, PartialEq, Serialize)]
pub(crate) struct Link {
    pub(crate) actor: ActorRef,
    pub(crate) waits: Option<Awaited>,
    pub(crate) message: Option<&'static str>,
}

pub(crate) fn severity<S: Serializer>(severity: &Severity, out: S) -> Result<S::Ok, S::Error> {
    out.serialize_str(severity.name())
}

pub(crate) fn optional_severity<S: Serializer>(
    severity: &Option<Severity>,
    out: S,
) -> Result<S::Ok, S::Error> {
    severity.map(Severity::name).serialize(out)
}
