//! The three lists: most mail, slowest, most failures.

use std::cmp::Reverse;

use crate::model::actor::Actor;
use crate::model::frame::{Lists, MostFailures, MostMail, Protocol, Slowest};

const LENGTH: usize = 10;

pub(super) fn lists(actors: &[Actor], protocols: &[Protocol]) -> Lists {
    let mail = actors
        .iter()
        .filter(|actor| actor.mail > 0)
        .map(|actor| MostMail {
            actor: actor.reference(),
            mail: actor.mail,
            growth: actor.track.growth,
        });
    let slowest = protocols.iter().flat_map(|protocol| {
        protocol.messages.iter().filter_map(|message| {
            let timing = message.handling.as_ref()?;
            Some(Slowest {
                protocol: protocol.name,
                message: message.name,
                p99: timing.p99,
                mean: timing.mean,
            })
        })
    });
    let failures = actors.iter().filter_map(|actor| {
        let faults = actor.track.faults.sum();
        (faults.failed + faults.restarts > 0).then(|| MostFailures {
            actor: actor.reference(),
            failed: faults.failed,
            restarts: faults.restarts,
        })
    });
    Lists {
        mail: top(mail, LENGTH, |entry| {
            (entry.mail, entry.growth, Reverse(entry.actor.id))
        }),
        slowest: top(slowest, LENGTH, |entry| rank(entry.p99)),
        failures: top(failures, LENGTH, |entry| {
            (entry.failed, entry.restarts, Reverse(entry.actor.id))
        }),
    }
}

/// Returns the items with the greatest keys, the greatest first, without sorting the others.
pub(super) fn top<T, K: Ord>(
    items: impl IntoIterator<Item = T>,
    count: usize,
    key: impl Fn(&T) -> K,
) -> Vec<T> {
    let mut items: Vec<T> = items.into_iter().collect();
    if items.len() > count {
        items.select_nth_unstable_by_key(count, |item| Reverse(key(item)));
        items.truncate(count);
    }
    items.sort_by_key(|item| Reverse(key(item)));
    items
}

/// Returns a key with the order of a rate or a duration.
pub(super) fn rank(value: f64) -> u64 {
    value.abs().to_bits()
}
