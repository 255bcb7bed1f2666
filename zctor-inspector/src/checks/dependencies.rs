//! Finds the kinds of actors on which a kind depends, where the cause of its trouble may lie.

use super::facts::Facts;
use crate::model::kind::{Kind, Requests};

/// The longest chain of kinds that is followed.
pub(super) const DEPTH: usize = 8;

/// Returns the kind that an error of `protocol` names, and the kinds for which that one waits. An
/// actor that passes on the error of another one never seems to wait for it.
pub(super) fn named_in(
    facts: &Facts<'_>,
    protocol: &'static str,
    error: Option<&str>,
) -> Vec<&'static str> {
    let is_named = |kind: &&str| *kind != protocol && error.is_some_and(|text| names(text, kind));
    chain(facts, protocol, facts.kinds.keys().copied().find(is_named))
}

/// Returns the kind whose declared error a variant of `protocol` passes on.
///
/// If both have the same text, the one that waits for the other passes it on. If no wait was seen, the
/// younger actor does, because a program starts an actor after those that it needs.
pub(super) fn source_of_error(
    facts: &Facts<'_>,
    protocol: &str,
    own: &Requests,
) -> Option<&'static str> {
    let (text, who) = own.quote(None);
    let (text, id) = (text?, who?.id);
    let waits_for = |from: &str, to: &str| {
        facts
            .kinds
            .get(from)
            .is_some_and(|kind| kind.waits_for.contains_key(to))
    };
    let others = facts.kinds.iter().filter(|(name, _)| **name != protocol);
    let mut failing = others.flat_map(|(name, kind)| {
        kind.requests
            .values()
            .map(move |requests| (*name, requests))
    });
    let source = failing.find(|(name, requests)| {
        let (Some(theirs), Some(other)) = requests.quote(None) else {
            return false;
        };
        let is_upstream = theirs.len() < text.len()
            || waits_for(protocol, name)
            || (other.id < id && !waits_for(name, protocol));
        requests.errors.high_since.is_some() && text.contains(theirs) && is_upstream
    });
    source.map(|(name, _)| name)
}

/// Returns the kinds for which `protocol` waits most of the time, directly or not, the nearest first.
pub(super) fn awaited_by(facts: &Facts<'_>, protocol: &'static str) -> Vec<&'static str> {
    chain(
        facts,
        protocol,
        facts.kinds.get(protocol).and_then(Kind::awaited),
    )
}

fn chain(facts: &Facts<'_>, protocol: &str, mut next: Option<&'static str>) -> Vec<&'static str> {
    let mut chain = Vec::new();
    while let Some(kind) = next
        && kind != protocol
        && !chain.contains(&kind)
        && chain.len() < DEPTH
    {
        chain.push(kind);
        next = facts.kinds.get(kind).and_then(Kind::awaited);
    }
    chain
}

/// Returns true if a text has the label of an actor of the protocol, such as `Db#7` or `Room[7]`.
fn names(text: &str, protocol: &str) -> bool {
    let is_in_word = |letter: char| letter.is_alphanumeric() || letter == '_';
    text.match_indices(protocol).any(|(at, _)| {
        !text[..at].ends_with(is_in_word) && text[at + protocol.len()..].starts_with(['#', '['])
    })
}
