//! The results of the checks.

use serde::Serialize;

use super::actor::{ActorRef, Awaited};

#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub(crate) struct Health {
    pub(crate) status: Status,
    pub(crate) text: String,
    pub(crate) checked: usize,
    pub(crate) problem_count: usize,
    pub(crate) checks: Vec<Outcome>,
    pub(crate) problems: Vec<Problem>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Status {
    Well,
    Wrong,
    #[default]
    NotChecked,
}

/// The seven checks, the gravest first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Check {
    Circle,
    Blocked,
    FullMailbox,
    OldMail,
    Restarts,
    Breaker,
    Lost,
}

#[derive(Clone, Debug, PartialEq, Serialize)]
pub(crate) struct Outcome {
    pub(crate) check: Check,
    pub(crate) title: &'static str,
    pub(crate) status: Status,
    pub(crate) rule: String,
    pub(crate) why_not: Option<&'static str>,
}

#[derive(Clone, Debug, PartialEq, Serialize)]
pub(crate) struct Problem {
    pub(crate) check: Check,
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
