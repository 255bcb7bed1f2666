//! The table of actors by kind (protocol), with their growth.

use std::cmp::Reverse;

use super::failures;
use super::severity::Level;
use super::sheet::{PLAIN, Sheet};
use crate::api::Frame;
use crate::state::Link;
use crate::text::{count, rate, signed};

pub fn kinds(sheet: &mut Sheet, frame: &Frame) {
    sheet.name_width = 30;
    sheet.set_title(sheet.columns(
        "Kinds",
        &[
            "actors", "in 1 min", "waiting", "in 1 min", "failing", "/s", "restarts",
        ],
    ));
    let mut kinds: Vec<_> = frame.protocols.iter().collect();
    kinds.sort_by_key(|kind| Reverse((kind.trouble.and_then(Level::of_row), kind.actors)));
    for kind in kinds {
        let level = kind.trouble.and_then(Level::of_row);
        let name = level.map_or_else(
            || kind.name.clone(),
            |level| format!("{} ({})", kind.name, level.word()),
        );
        sheet.entry(
            &name,
            &[
                &count(kind.actors),
                &signed(kind.actor_growth, count),
                &count(kind.mail),
                &signed(kind.mail_growth, count),
                &failures::share(&kind.failing),
                &rate(kind.rate),
                &count(kind.restarts),
            ],
            level.map_or(PLAIN, Level::style),
            Some(Link::Kind(kind.name.clone())),
        );
    }
    if frame.protocols.is_empty() {
        sheet.note("no actors");
    }
}
