//! The failures that are reported as problems, and the rate limits of those reports.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use super::end::{End, Violation};
use super::frame::Contact;
use crate::link::{Caller, LinkError};

/// The time within which a problem is not reported again.
pub(super) const WINDOW: Duration = Duration::from_secs(60);
const MOST: usize = 32;

/// The source of a problem. Each has its own allowance, so that a flood from one hides no other.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Source {
    /// A peer that is gone, for the first time. It has no limit, since the end of a session, which
    /// comes before each such problem, has none either.
    Loss,
    /// A peer that is still gone.
    Reminder,
    /// A node that is running, or the link of this node.
    Node,
    Seed,
    /// A caller that has not shown that it belongs to the cluster.
    Stranger,
}

pub(super) struct Problem {
    source: Source,
    /// Problems with the same subject are repetitions, even if their texts differ.
    subject: String,
    /// The sentence, after the name of this node.
    pub(super) text: String,
}

impl Problem {
    pub(super) fn new(source: Source, subject: String, text: String) -> Self {
        Self {
            source,
            subject,
            text,
        }
    }

    /// Returns the problem, if any, with an error that the endpoint has in place of a lane.
    pub(super) fn of_accept(error: &LinkError) -> Option<Self> {
        let source = match error.caller {
            None => Source::Node,
            Some(Caller::Refused) => Source::Stranger,
            Some(Caller::Anonymous) => return None,
        };
        Some(Self::of_text(
            source,
            format!("could not accept a link: {error}"),
        ))
    }

    /// Returns the problem, if any, with a failed handshake that the caller at `address` has begun.
    ///
    /// A caller that sends no hello is a health check or a scanner. If it is a node after all, for
    /// example one with other settings for TLS, it reports the failure itself.
    pub(super) fn of_caller(address: &str, peer: Option<&Contact>, end: &End) -> Option<Self> {
        match (peer, end) {
            (Some(Contact { name, address, .. }), _)
                if end.is_lasting() || *end == End::Evicted =>
            {
                let text = format!("has no link with node `{name}` at {address}: {end}");
                Some(Self::of_text(Source::Node, text))
            }
            (None, End::Violation(violation)) if *violation != Violation::NoHello => {
                let text = format!("has no link with {address}: {end}");
                Some(Self::of_text(Source::Stranger, text))
            }
            _ => None,
        }
    }

    /// Makes a problem whose subject is its text without ports and other numbers: each connection
    /// of a caller has another port, and its expired certificate is older each time.
    fn of_text(source: Source, text: String) -> Self {
        let is_number = |word: &str| word.bytes().all(|byte| byte.is_ascii_digit());
        let words = text.split(' ').filter_map(|word| {
            let word = word.trim_end_matches([':', ',']);
            match word.rsplit_once(':') {
                Some((host, port)) if is_number(port) => Some(host),
                _ => (!is_number(word)).then_some(word),
            }
        });
        Self::new(source, words.collect::<Vec<_>>().join(" "), text)
    }
}

/// Lets each subject pass once in a window of time, and only so many subjects of each source.
#[derive(Default)]
pub(super) struct Problems {
    window_ends: Duration,
    reported: BTreeMap<Source, BTreeSet<String>>,
}

impl Problems {
    pub(super) fn admit(&mut self, now: Duration, problem: &Problem) -> bool {
        if problem.source == Source::Loss {
            return true;
        }
        if now >= self.window_ends {
            self.window_ends = now + WINDOW;
            self.reported.clear();
        }
        let reported = self.reported.entry(problem.source).or_default();
        reported.len() < MOST && reported.insert(problem.subject.clone())
    }
}
