//! Encodes a frame within a limit, and decides what is left out.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::mem::take;

use super::lists::{rank, top};
use crate::model::actor::{Actor, Role, Trouble, position};
use crate::model::encode::{append, encode, encode_open};
use crate::model::frame::Frame;

/// The most actors of the newest frame.
const ROWS: usize = 20_000;
/// A lower bound for the bytes of a row, and their usual number.
const LEAST_ROW: usize = 50;
const USUAL_ROW: usize = 192;
/// An upper bound for the bytes around the rows.
const WRAPPING: usize = 48;

/// Encodes the newest frame.
pub(super) fn whole(frame: &Frame, actors: &[Actor]) -> Vec<u8> {
    let mut out = encode_open(frame);
    out.reserve(actors.len().min(ROWS) * USUAL_ROW);
    if actors.len() > ROWS {
        return with_selection(out, frame, actors, ROWS, usize::MAX);
    }
    out.extend(br#","actors":"#);
    append(&mut out, &actors);
    out.extend(br#","left_out":0}"#);
    out
}

/// Encodes a frame in at most `limit` bytes. Returns true with it if nothing is left out.
pub(super) fn within(frame: &Frame, actors: &[Actor], limit: usize) -> (Vec<u8>, bool) {
    let rows = ROWS.min(limit / LEAST_ROW);
    if actors.len() <= rows {
        let whole = whole(frame, actors);
        if whole.len() <= limit {
            return (whole, true);
        }
    }
    let mut head = encode_open(frame);
    let mut smaller = frame.clone();
    for length in [128, 64, 32, 16, 8, 4, 2, 1, 0] {
        if head.len() <= limit / 2 {
            break;
        }
        shorten(&mut smaller, length);
        head = encode_open(&smaller);
    }
    let room = limit.saturating_sub(head.len() + WRAPPING);
    (with_selection(head, frame, actors, rows, room), false)
}

/// Keeps up to `length` entries of each list, and `length` variants in all.
fn shorten(frame: &mut Frame, length: usize) {
    frame.cut = true;
    frame.graph.actor_edges.truncate(length);
    frame.graph.groups = top(take(&mut frame.graph.groups), length, |group| {
        rank(group.rate)
    });
    let keys: BTreeSet<_> = frame.graph.groups.iter().map(|group| &group.key).collect();
    frame.graph.edges.retain(|edge| {
        edge.from
            .iter()
            .chain([&edge.to])
            .all(|key| keys.contains(key))
    });
    frame.graph.edges.truncate(length);
    frame.protocols = top(take(&mut frame.protocols), length, |protocol| {
        (protocol.trouble, rank(protocol.rate))
    });
    let variants = frame
        .protocols
        .iter_mut()
        .enumerate()
        .flat_map(|(index, protocol)| {
            take(&mut protocol.messages)
                .into_iter()
                .map(move |message| (index, message))
        });
    for (index, message) in top(variants, length, |(_, message)| rank(message.rate)) {
        frame.protocols[index].messages.push(message);
    }
    for panel in &mut frame.panels {
        panel.left_out += panel.rows.len().saturating_sub(length);
        panel.rows.truncate(length);
    }
    frame.workers.truncate(length);
    frame.health.problems.truncate(length);
    frame.lists.mail.truncate(length);
    frame.lists.slowest.truncate(length);
    frame.lists.failures.truncate(length);
}

/// Ends a frame with the actors that matter most, each with its ancestors.
fn with_selection(
    mut out: Vec<u8>,
    frame: &Frame,
    actors: &[Actor],
    rows: usize,
    mut room: usize,
) -> Vec<u8> {
    let mut kept = BTreeMap::new();
    'full: for index in ranked(frame, actors, rows) {
        let parent = |index: &usize| position(actors, actors[*index].parent?);
        let line = std::iter::successors(Some(index), parent).take(actors.len());
        let missing: Vec<_> = line.take_while(|index| !kept.contains_key(index)).collect();
        for index in missing.into_iter().rev() {
            let row = encode(&actors[index]);
            if row.len() >= room || kept.len() == rows {
                break 'full;
            }
            room -= row.len() + 1;
            kept.insert(index, row);
        }
    }
    let left_out = actors.len() - kept.len();
    out.extend(br#","actors":["#);
    out.extend(kept.into_values().collect::<Vec<_>>().join(&b','));
    out.extend(format!(r#"],"left_out":{left_out}}}"#).bytes());
    out
}

fn ranked(frame: &Frame, actors: &[Actor], rows: usize) -> impl Iterator<Item = usize> {
    let problems = || frame.health.problems.iter();
    let named = (problems().filter_map(|problem| problem.who.as_ref()))
        .chain(frame.lists.mail.iter().map(|entry| &entry.actor))
        .chain(frame.lists.failures.iter().map(|entry| &entry.actor))
        .chain(
            problems()
                .flat_map(|problem| &problem.chain)
                .map(|link| &link.actor),
        );
    let keys = actors.iter().enumerate().map(|(index, actor)| {
        let is_root = actor.parent.is_none() && actor.role != Role::Worker;
        let standing: (Option<Trouble>, bool) = (actor.trouble, is_root);
        (standing, actor.mail, rank(actor.rate), Reverse(index))
    });
    let others = top(keys, rows, |key| *key)
        .into_iter()
        .map(|(.., Reverse(index))| index);
    named
        .filter_map(|actor| position(actors, actor.id))
        .chain(others)
}

#[cfg(test)]
mod tests {
    use serde_json::Value;

    use super::*;
    use crate::model::frame::{Message, Protocol};

    /// Returns busy actors in a tree with ten children a parent.
    fn tree(count: u64) -> Vec<Actor> {
        let actor = |id| Actor {
            id,
            parent: (id >= 10).then_some(id / 10),
            rate: 5.0,
            ..Actor::default()
        };
        (1..=count).map(actor).collect()
    }

    fn ids(frame: &Value) -> Vec<u64> {
        let rows = frame["actors"].as_array().unwrap();
        rows.iter().map(|row| row["id"].as_u64().unwrap()).collect()
    }

    #[test]
    fn large_frame_keeps_trouble_and_mail_with_ancestors() {
        let mut actors = tree(10_000);
        actors[9875].trouble = Some(Trouble::Cause);
        actors[5431].mail = 7;
        let (bytes, is_whole) = within(&Frame::default(), &actors, 14_000);
        assert!(!is_whole && (13_000..=14_000).contains(&bytes.len()));
        let frame: Value = serde_json::from_slice(&bytes).unwrap();
        let ids = ids(&frame);
        assert!(ids.is_sorted());
        assert!(
            [9876, 987, 98, 9, 5432, 543]
                .iter()
                .all(|id| ids.contains(id))
        );
        assert_eq!(frame["left_out"], 10_000 - ids.len());
        assert_eq!(frame["cut"], false);
    }

    #[test]
    fn frame_with_many_variants_keeps_the_busiest() {
        let protocol = |rate: u32| Protocol {
            rate: rate.into(),
            messages: vec![
                Message {
                    rate: rate.into(),
                    ..Message::default()
                };
                20
            ],
            ..Protocol::default()
        };
        let frame = Frame {
            protocols: (0..300).map(protocol).collect(),
            ..Frame::default()
        };
        let (bytes, _) = within(&frame, &tree(20), 14_000);
        assert!(bytes.len() <= 14_000);
        let frame: Value = serde_json::from_slice(&bytes).unwrap();
        assert_eq!(frame["cut"], true);
        assert_eq!(frame["protocols"][0]["messages"][0]["rate"], 299.0);
        assert_eq!(ids(&frame).len(), 20);
    }

    #[test]
    fn newest_frame_past_its_limit_counts_the_rest() {
        let bytes = whole(&Frame::default(), &tree(ROWS as u64 + 5));
        assert!(bytes.ends_with(br#""left_out":5}"#));
    }
}
