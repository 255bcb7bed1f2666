//! Lists of events, and one event with its backtrace.

use ratatui::style::Style;

use super::sheet::{PLAIN, Sheet, WARNING, WRONG};
use crate::api::{Event, Frame};
use crate::state::{Link, State};
use crate::text::time;

pub fn list<'a>(sheet: &mut Sheet, frame: &Frame, events: impl Iterator<Item = &'a Event>) {
    let mut events = events.peekable();
    if events.peek().is_none() {
        sheet.note("no events");
    }
    for event in events {
        let text = sentence(event);
        if sheet.matches(&text) {
            let text = format!("{:>7} ago  {text}", time(frame.at - event.at));
            sheet.push(text, style(event), Some(Link::Event(event.n)));
        }
    }
}

pub fn event(sheet: &mut Sheet, state: &State, frame: &Frame, n: u64) {
    sheet.set_title(format!("Event {n}"));
    let fetched = state.event.as_ref().filter(|event| event.n == n);
    let Some(event) = fetched.or_else(|| state.events_until(frame).find(|event| event.n == n))
    else {
        return;
    };
    let link = event.actor.as_ref().map(|actor| Link::Actor(actor.id));
    sheet.paragraph(&sentence(event), style(event), link);
    if let Some(location) = &event.location {
        sheet.text(&format!("at {location}"));
    }
    if let Some(backtrace) = &event.backtrace {
        sheet.heading("Backtrace");
        sheet.text(backtrace);
    }
}

fn sentence(event: &Event) -> String {
    match &event.actor {
        Some(actor) => format!("{} {}", actor.name, event.text),
        None => event.text.clone(),
    }
}

fn style(event: &Event) -> Style {
    match event.level.as_str() {
        "error" => WRONG,
        "warning" => WARNING,
        _ => PLAIN,
    }
}
