//! Senders and their receivers, and the path of one followed message.

use std::collections::HashMap;

use super::sheet::{PLAIN, Sheet, WRONG, indent};
use crate::api::{Edge, Frame};
use crate::state::{Link, State};
use crate::text::{rate, time};

pub fn flows(sheet: &mut Sheet, state: &State, frame: &Frame) {
    let graph = &frame.graph;
    if state.info.as_ref().is_some_and(|info| !info.tracing) {
        return sheet.note(
            "Senders are not known: the program needs the feature `tracing` of zctor-inspector.",
        );
    }
    if !graph.counted {
        return sheet
            .note("Not counted in this frame. Senders are counted while this page is open.");
    }
    sheet.name_width = 64;
    let title = if graph.sampled {
        "Flows (sampled)"
    } else {
        "Flows"
    };
    sheet.set_title(sheet.columns(title, &["/s"]));
    if state.flows_by_actor {
        let name = |id: &u64| {
            frame
                .actor(*id)
                .map_or_else(|| format!("#{id}"), |actor| actor.name.clone())
        };
        edges(sheet, &graph.actor_edges, name, |id| Some(Link::Actor(*id)));
    } else {
        let names: HashMap<_, _> = graph
            .groups
            .iter()
            .map(|group| (&group.key, &group.name))
            .collect();
        edges(
            sheet,
            &graph.edges,
            |key| names.get(key).copied().unwrap_or(key).clone(),
            |_| None,
        );
    }
    if graph.left_out > 0 || frame.cut {
        sheet.note("some flows are left out");
    }
}

fn edges<K>(
    sheet: &mut Sheet,
    edges: &[Edge<K>],
    name: impl Fn(&K) -> String,
    link: fn(&K) -> Option<Link>,
) {
    let mut busiest: Vec<_> = edges.iter().collect();
    busiest.sort_by(|a, b| b.rate.total_cmp(&a.rate));
    for edge in busiest {
        let from = edge
            .from
            .as_ref()
            .map_or_else(|| "(outside)".to_owned(), &name);
        let text = format!("{from} → {}: {}", name(&edge.to), edge.message);
        sheet.entry(&text, &[&rate(edge.rate)], PLAIN, link(&edge.to));
    }
    if edges.is_empty() {
        sheet.note("no messages");
    }
}

pub fn follow(sheet: &mut Sheet, state: &State, id: u64) {
    let Some(follow) = state.follow.as_ref().filter(|follow| follow.id == id) else {
        return;
    };
    let title = format!("Following {}.{}", follow.protocol, follow.message);
    sheet.set_title(sheet.columns(&title, &["took", "waited", "sent at"]));
    let Some(first) = follow.steps.first() else {
        return sheet.note("waiting for the next such message");
    };
    let mut caused: HashMap<Option<usize>, Vec<usize>> = HashMap::new();
    for (index, step) in follow.steps.iter().enumerate().rev() {
        caused.entry(step.parent).or_default().push(index);
    }
    let mut below = |parent, depth: usize| {
        caused
            .remove(&parent)
            .into_iter()
            .flatten()
            .map(move |index| (index, depth))
    };
    let mut stack: Vec<_> = below(None, 0).collect();
    while let Some((index, depth)) = stack.pop() {
        stack.extend(below(Some(index), depth + 1));
        let step = &follow.steps[index];
        let (style, remark) = if step.failed {
            (WRONG, " failed")
        } else {
            (PLAIN, "")
        };
        let name = format!(
            "{}{}: {}{remark}",
            indent(depth),
            step.actor.name,
            step.message
        );
        let took = time(
            step.began
                .zip(step.ended)
                .map(|(began, ended)| ended - began),
        );
        let waited = time(step.began.map(|began| began - step.sent));
        sheet.entry(
            &name,
            &[&took, &waited, &time(step.sent - first.sent)],
            style,
            Some(Link::Actor(step.actor.id)),
        );
    }
    sheet.note(match (follow.cut, follow.done) {
        (true, _) => "further steps are left out",
        (_, true) => "done",
        _ => "still running",
    });
}
