//! The supervision tree.

use std::collections::{HashMap, HashSet};

use super::first_page::first_page;
use super::severity::Level;
use super::sheet::{FAINT, PLAIN, Sheet, WARNING, indent};
use crate::api::{Actor, Frame};
use crate::state::{Link, Order, State};
use crate::text::{count, rate, time};

/// A handler that has run for fewer seconds is not worth a remark.
const LONG_HANDLER: f64 = 0.5;

pub fn tree(sheet: &mut Sheet, state: &State, frame: &Frame) {
    sheet.name_width = (sheet.width * 3 / 10).clamp(22, 50);
    let name = match state.order {
        Order::Id => "Actors",
        Order::Mail => "Actors by mail",
        Order::Rate => "Actors by rate",
        Order::Mean => "Actors by mean time",
        Order::Restarts => "Actors by restarts",
    };
    let title = sheet.columns(name, &["waiting", "/s", "mean", "restarts"]);
    if frame.has_first_page() && !sheet.is_searched() {
        first_page(sheet, frame);
        sheet.heading(title);
    } else {
        sheet.set_title(title);
    }
    let mut actors: Vec<&Actor> = frame.actors.iter().collect();
    actors.sort_by(|a, b| weight(b, state.order).total_cmp(&weight(a, state.order)));
    if sheet.is_searched() {
        for actor in actors {
            if sheet.matches(&format!(
                "{} {}#{} {}",
                actor.name,
                actor.protocol,
                actor.id,
                actor.shown_state()
            )) {
                row(sheet, frame, actor, &actor.name, &[]);
            }
        }
    } else {
        let parents: HashSet<u64> = actors.iter().filter_map(|actor| actor.parent).collect();
        actors.retain(|actor| {
            !frame.is_internal(&actor.protocol)
                || parents.contains(&actor.id)
                || actor.state == "paused"
                || Level::of_actor(frame, actor).is_some()
        });
        let hidden = frame.actors.len() - actors.len();
        branches(sheet, state, frame, actors);
        if hidden > 0 {
            sheet.note(&format!("zctor's own actors: {hidden} (/ finds them)"));
        }
    }
    if frame.unlisted_keys > 0 {
        let keys = count(frame.unlisted_keys);
        sheet.push(
            format!("keys that are not listed: {keys} (/ finds one)"),
            FAINT,
            None,
        );
    }
    if frame.left_out > 0 {
        sheet.push(
            format!(
                "{} more actors are not in this frame",
                count(frame.left_out)
            ),
            FAINT,
            None,
        );
    } else if frame.actors.is_empty() && frame.unlisted_keys == 0 {
        sheet.note("no actors");
    }
}

fn weight(actor: &Actor, order: Order) -> f64 {
    match order {
        Order::Id => 0.0,
        Order::Mail => actor.mail as f64,
        Order::Rate => actor.rate,
        Order::Mean => actor.mean.unwrap_or(0.0),
        Order::Restarts => actor.restarts as f64,
    }
}

/// Adds the rows depth first. A tree may be as deep as it has actors, so this does not recurse.
fn branches(sheet: &mut Sheet, state: &State, frame: &Frame, actors: Vec<&Actor>) {
    let mut children: HashMap<u64, Vec<&Actor>> = HashMap::new();
    let mut stack = Vec::new();
    for actor in actors.into_iter().rev() {
        match actor.parent.and_then(|parent| frame.actor(parent)) {
            Some(parent) => children.entry(parent.id).or_default().push(actor),
            None => stack.push((actor, 0)),
        }
    }
    while let Some((actor, depth)) = stack.pop() {
        let mut hidden = Vec::new();
        let name = match children.remove(&actor.id) {
            None => format!("  {}", actor.name),
            Some(below) if state.folded.contains(&actor.id) => {
                let name = format!("▸ {} ({})", actor.name, below.len());
                hidden = troubles(frame, below, &mut children);
                name
            }
            Some(below) => {
                stack.extend(below.into_iter().map(|child| (child, depth + 1)));
                format!("▾ {}", actor.name)
            }
        };
        row(sheet, frame, actor, &(indent(depth) + &name), &hidden);
    }
}

/// Returns the level of each actor in trouble among `actors` and their descendants.
fn troubles<'a>(
    frame: &Frame,
    mut actors: Vec<&'a Actor>,
    children: &mut HashMap<u64, Vec<&'a Actor>>,
) -> Vec<Level> {
    let mut levels = Vec::new();
    while let Some(actor) = actors.pop() {
        levels.extend(Level::of_actor(frame, actor));
        actors.extend(children.remove(&actor.id).unwrap_or_default());
    }
    levels
}

/// Adds the row of an actor. `hidden` has the troubles in its branch if that is folded.
fn row(sheet: &mut Sheet, frame: &Frame, actor: &Actor, name: &str, hidden: &[Level]) {
    let worst = Level::of_actor(frame, actor).max(hidden.iter().copied().max());
    let style = match (worst, actor.state.as_str()) {
        (None | Some(Level::Warning), "ended") => FAINT,
        (Some(level), _) => level.style(),
        (None, "running") => PLAIN,
        (None, _) => WARNING,
    };
    let figures = sheet.columns(
        name,
        &[
            &count(actor.mail),
            &rate(actor.rate),
            &time(actor.mean),
            &count(actor.restarts),
        ],
    );
    let remark = if hidden.is_empty() {
        remark(frame, actor)
    } else {
        format!("! {} in trouble", count(hidden.len() as u64))
    };
    let text = format!("{figures}  #{:<3} {remark}", actor.id);
    sheet.push(text, style, Some(Link::Actor(actor.id)));
}

/// Returns the most unusual fact about an actor, or else its protocol.
fn remark(frame: &Frame, actor: &Actor) -> String {
    if actor.state != "running" {
        actor.state.clone()
    } else if let Some(wait) = actor.waits_for.first() {
        format!("waits for {}", wait.actor.name)
    } else if let Some(in_hand) = &actor.in_hand
        && frame.at - in_hand.since >= LONG_HANDLER
    {
        format!(
            "{}in {} for {}",
            if actor.stuck { "stuck " } else { "" },
            in_hand.message,
            time(frame.at - in_hand.since)
        )
    } else if actor.stuck {
        "stuck".to_owned()
    } else if actor.breakers.iter().any(|breaker| breaker.state == "open") {
        "breaker open".to_owned()
    } else {
        actor.protocol.clone()
    }
}
