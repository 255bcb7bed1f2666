//! One actor: its figures, state, last messages and events.

use super::sheet::{PLAIN, Sheet, WARNING, WRONG};
use super::{events, failures};
use crate::api::{Actor, ActorDetail, Frame};
use crate::state::{Link, State};
use crate::text::{count, rate, time};

pub fn actor(sheet: &mut Sheet, state: &State, frame: &Frame, id: u64) {
    let in_present = state.past.is_none();
    let detail = state
        .actor
        .as_deref()
        .filter(|detail| in_present && detail.actor.id == id);
    // Only a frame that leaves actors out can lack one that lives.
    let fetched = detail
        .filter(|_| frame.left_out + frame.unlisted_keys > 0)
        .map(|detail| &detail.actor);
    if let Some(actor) = frame.actor(id).or(fetched) {
        sheet.set_title(format!(
            "{}  {}#{id}  {}",
            actor.name,
            actor.protocol,
            actor.shown_state()
        ));
        figures(sheet, frame, actor);
        if let Some((_, shown)) = state
            .actor_state
            .as_ref()
            .filter(|(of, _)| in_present && *of == id)
        {
            sheet.heading(if shown.cut { "State (cut)" } else { "State" });
            sheet.text(&shown.text);
        }
        if let Some(detail) = detail {
            messages(sheet, frame, detail);
        }
        if !in_present {
            sheet.note("The history has no states and no last messages.");
        }
    } else {
        sheet.note(&format!("Actor #{id} is not in this frame."));
    }
    sheet.heading("Events");
    let own = state
        .events_until(frame)
        .filter(|event| event.actor.as_ref().is_some_and(|actor| actor.id == id));
    events::list(sheet, frame, own);
}

fn figures(sheet: &mut Sheet, frame: &Frame, actor: &Actor) {
    let [handled, failed, lost, returned] =
        [actor.handled, actor.failed, actor.lost, actor.returned].map(count);
    sheet.text(&format!(
        "messages   {}/s, {handled} handled, {failed} errors, {lost} lost, {returned} returned",
        rate(actor.rate)
    ));
    let kind = frame.protocols.iter().find(|it| it.name == actor.protocol);
    if let Some(counts) = kind.and_then(|kind| failures::kinds(&kind.failing, 0)) {
        sheet.text(&format!(
            "failures   of all {} actors {counts}",
            actor.protocol
        ));
    }
    let capacity = actor
        .capacity
        .map(|capacity| format!(" of {}", count(capacity)))
        .unwrap_or_default();
    let oldest = actor
        .oldest_mail
        .map(|age| format!(", the oldest for {}", time(age)))
        .unwrap_or_default();
    sheet.text(&format!(
        "waiting    {}{capacity}{oldest}",
        count(actor.mail)
    ));
    let left = actor
        .restarts_left
        .filter(|left| *left < u64::from(u32::MAX)) // unlimited
        .map(|left| format!(", {left} left"))
        .unwrap_or_default();
    sheet.text(&format!("restarts   {}{left}", count(actor.restarts)));
    if let Some(budget) = &actor.budget {
        sheet.text(&format!(
            "children   {} of {} restarts left in {}",
            budget.left,
            budget.max,
            time(budget.within)
        ));
    }
    if let Some(parent) = actor.parent.and_then(|parent| frame.actor(parent)) {
        sheet.paragraph(
            &format!("parent     {}", parent.name),
            PLAIN,
            Some(Link::Actor(parent.id)),
        );
    }
    for breaker in &actor.breakers {
        let style = if breaker.state == "closed" {
            PLAIN
        } else {
            WRONG
        };
        sheet.paragraph(
            &format!(
                "breaker    {}: {}",
                breaker.message,
                breaker.state.replace('_', " ")
            ),
            style,
            None,
        );
    }
    match &actor.in_hand {
        Some(in_hand) => sheet.text(&format!(
            "in hand    {} for {}",
            in_hand.message,
            time(frame.at - in_hand.since)
        )),
        None => sheet.text("in hand    -"),
    }
    for wait in &actor.waits_for {
        let text = format!(
            "waits for  {} ({}, {})",
            wait.actor.name, wait.message, wait.kind
        );
        sheet.paragraph(&text, WARNING, Some(Link::Actor(wait.actor.id)));
    }
}

fn messages(sheet: &mut Sheet, frame: &Frame, detail: &ActorDetail) {
    let link = |message: &str| {
        Some(Link::Message {
            protocol: detail.actor.protocol.clone(),
            message: message.to_owned(),
        })
    };
    if !detail.mail.is_empty() {
        sheet.heading(sheet.columns("Mail", &["waiting"]));
    }
    for mail in &detail.mail {
        sheet.entry(
            &mail.message,
            &[&count(mail.count)],
            PLAIN,
            link(&mail.message),
        );
    }
    if detail.watched_since.is_none() {
        return;
    }
    if detail.handling.is_some() || detail.waiting.is_some() {
        sheet.heading(sheet.columns("Times", &["mean", "50 %", "99 %", "max"]));
    }
    for (name, times) in [("handling", &detail.handling), ("waiting", &detail.waiting)] {
        let Some(times) = times else { continue };
        let name = format!("{name}{}", if times.sampled { " (sampled)" } else { "" });
        sheet.entry(
            &name,
            &[
                &time(times.mean),
                &time(times.p50),
                &time(times.p99),
                &time(times.max),
            ],
            PLAIN,
            None,
        );
    }
    sheet.heading(sheet.columns("Last messages", &["took", "waited", "ago"]));
    let mut recent: Vec<_> = detail.recent.iter().collect();
    recent.sort_by(|a, b| b.began.total_cmp(&a.began));
    for handled in recent {
        let (style, remark) = if handled.failed {
            (WRONG, " failed")
        } else {
            (PLAIN, "")
        };
        let name = format!("{}{remark}", handled.message);
        sheet.entry(
            &name,
            &[
                &time(handled.took),
                &time(handled.waited),
                &time(frame.at - handled.began),
            ],
            style,
            link(&handled.message),
        );
    }
    if detail.recent.is_empty() {
        sheet.note("none since this actor was opened");
    }
}
