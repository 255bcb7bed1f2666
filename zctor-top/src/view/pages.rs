//! The sheet of each page, and the output as plain text.

use super::sheet::Sheet;
use super::{actor, checks, events, flows, header, help, kinds, lists, panels, tree};
use crate::api::Frame;
use crate::state::{Page, State};
use crate::text::printable;

/// The width of tables in plain text.
const PLAIN_WIDTH: usize = 110;
const PLAIN_EVENTS: usize = 20;

pub fn page(page: Page, state: &State, frame: &Frame, width: usize) -> Sheet {
    let mut sheet = Sheet::new(width, &state.place.search);
    match page {
        Page::Tree => tree::tree(&mut sheet, state, frame),
        Page::Lists => lists::lists(&mut sheet, state, frame, usize::MAX),
        Page::Messages => lists::messages(&mut sheet, state, frame),
        Page::Events => events::list(&mut sheet, frame, state.events_until(frame)),
        Page::Flows => flows::flows(&mut sheet, state, frame),
        Page::Checks => checks::checks(&mut sheet, frame),
        Page::Kinds => kinds::kinds(&mut sheet, frame),
        Page::Panels => panels::panels(&mut sheet, frame),
        Page::Actor(id) => actor::actor(&mut sheet, state, frame, id),
        Page::Event(n) => events::event(&mut sheet, state, frame, n),
        Page::Follow(id) => flows::follow(&mut sheet, state, id),
        Page::Help => help::help(&mut sheet),
    }
    sheet.finish()
}

/// Returns the lists and the last events, which accompany the tree.
pub fn summary(
    mut sheet: Sheet,
    state: &State,
    frame: &Frame,
    entries: usize,
    events: usize,
) -> Sheet {
    lists::lists(&mut sheet, state, frame, entries);
    sheet.heading("Events");
    events::list(&mut sheet, frame, state.events_until(frame).take(events));
    sheet
}

/// Returns the header and the open page as text, the tree with its summary, the kinds and the panels.
pub fn plain_text(state: &State) -> String {
    let mut lines = vec![header::first_line(state)];
    if let Some(frame) = state.frame() {
        lines.extend(header::problems(frame));
        lines.extend(header::figures(state, frame, usize::MAX));
        let mut sheets = vec![page(state.place.page, state, frame, PLAIN_WIDTH)];
        if state.place.page == Page::Tree && state.place.search.is_empty() {
            sheets.push(summary(
                Sheet::new(PLAIN_WIDTH, ""),
                state,
                frame,
                usize::MAX,
                PLAIN_EVENTS,
            ));
            sheets.push(page(Page::Kinds, state, frame, PLAIN_WIDTH));
            if frame.panels.iter().any(|panel| !panel.first_page) {
                sheets.push(page(Page::Panels, state, frame, PLAIN_WIDTH));
            }
        }
        for sheet in sheets {
            lines.push("".into());
            lines.extend(sheet.title);
            lines.extend(sheet.rows.into_iter().map(|row| row.line));
        }
    }
    lines
        .iter()
        .map(|line| printable(&line.to_string()).trim_end().to_owned() + "\n")
        .collect()
}
