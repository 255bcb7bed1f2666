//! The output of a check.

use std::collections::BTreeSet;

use crate::model::actor::{Actor, ActorRef};
use crate::model::health::{Check, Severity};

/// A violation of a rule.
pub(super) struct Finding {
    pub(super) key: Key,
    pub(super) severity: Severity,
    pub(super) who: Option<ActorRef>,
    pub(super) text: String,
    /// The headline of several equal findings, without their number.
    pub(super) plural: Option<String>,
    pub(super) detail: String,
    pub(super) since: f64,
    /// The time of the last failure, for a finding that outlasts its failures.
    pub(super) last_failure: Option<f64>,
    pub(super) hurts: Hurts,
    pub(super) event: Option<u64>,
    pub(super) ties: Ties,
    /// The stride of the rise, for a finding of growth.
    pub(super) stride: usize,
}

/// The identity of a problem. Findings with one key are equal, in one frame and from one to the next.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Key {
    pub(super) check: Check,
    /// The kind of actor that is the cause.
    pub(super) protocol: Option<&'static str>,
    /// Tells apart the problems that one check finds in one kind of actor.
    pub(super) topic: String,
}

/// The actors that a finding affects. They are looked up once for all equal findings.
pub(super) enum Hurts {
    /// The actors that wait, directly or not, for the actor at this index.
    Waiters(usize),
    /// The actors that restart, or would end, with the actor at this index.
    Relatives(usize),
    Known(Vec<ActorRef>),
}

/// The relations of a finding to other findings: see `causes.rs`.
#[derive(Clone, Debug, Default)]
pub(super) struct Ties {
    /// The kinds whose troubles are symptoms of this finding.
    pub(super) explains: Vec<&'static str>,
    pub(super) explains_unreachable: bool,
    /// The kinds on which the finding's kind depends, the nearest first.
    pub(super) depends_on: Vec<&'static str>,
    /// True if the finding is about requests to unreachable actors, or to crashed ones.
    pub(super) is_unreachable: bool,
    pub(super) is_crash: bool,
    /// True if the finding is about timeouts, or about a breaker that they have opened.
    pub(super) is_timeout: bool,
    /// The actor to which one of the failed requests was sent.
    pub(super) receiver: Option<u64>,
    /// The kind to which a problem leads if its key has none.
    pub(super) concerns: Option<&'static str>,
    /// True if the finding is about an actor that works, but gets more asks than it can answer.
    pub(super) is_overloaded: bool,
    /// True if the finding is about actors that crash before their first message.
    pub(super) is_failed_start: bool,
    /// The kinds for which a stalled actor waits, and the kinds that wait for it.
    pub(super) awaits: Vec<&'static str>,
    pub(super) delays: BTreeSet<&'static str>,
    /// The symptoms that have become a part of it.
    pub(super) absorbed: Vec<Key>,
}

impl Finding {
    /// Returns a critical finding that affects no known actor.
    pub(super) fn new(key: Key, since: f64, text: String, detail: String) -> Finding {
        Finding {
            key,
            severity: Severity::Critical,
            who: None,
            text,
            plural: None,
            detail,
            since,
            last_failure: None,
            hurts: Hurts::Known(Vec::new()),
            event: None,
            ties: Ties::default(),
            stride: 0,
        }
    }

    /// Returns a finding about one actor. The predicate comes in the singular and in the plural.
    pub(super) fn about(
        actor: &Actor,
        check: Check,
        since: f64,
        [singular, plural]: [&str; 2],
        detail: String,
    ) -> Finding {
        let key = Key::new(check, actor.protocol, plural);
        Finding {
            who: Some(actor.reference()),
            plural: Some(format!("{} actors {plural}", actor.protocol)),
            ..Finding::new(key, since, format!("{} {singular}", actor.name), detail)
        }
    }

    pub(super) fn critical_if(mut self, is_critical: bool) -> Finding {
        self.severity = if is_critical {
            Severity::Critical
        } else {
            Severity::Warning
        };
        self
    }
}

impl Key {
    pub(super) fn new(check: Check, protocol: impl Into<Option<&'static str>>, topic: &str) -> Key {
        Key {
            check,
            protocol: protocol.into(),
            topic: topic.to_owned(),
        }
    }
}
