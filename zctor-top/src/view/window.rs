//! The layout of the window, and the position of the cursor in it.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::Stylize;
use ratatui::text::Line;
use ratatui::widgets::Widget;

use super::pages::{page, summary};
use super::sheet::{Row, Sheet};
use super::{header, help};
use crate::state::{Page, Place, State};
use crate::text::printable;

/// From this width on the summary stands beside the tree.
const WIDE: u16 = 130;
const SUMMARY_ENTRIES: usize = 3;

/// Draws the window, moves the cursor into its rows, and returns the number of rows in view.
pub fn draw(state: &mut State, window: &mut ratatui::Frame<'_>) -> usize {
    let mut area = window.area();
    let buffer = window.buffer_mut();
    let (width, height) = (usize::from(area.width), usize::from(area.height));
    put(
        buffer,
        &mut area,
        header::first_lines(state, width)
            .into_iter()
            .take((height / 6).max(1)),
    );
    if area.height > 0 {
        area.height -= 1;
        put(
            buffer,
            &mut Rect {
                y: area.bottom(),
                height: 1,
                ..area
            },
            [help::last_line(state)],
        );
    }
    let Some(frame) = state.frame() else { return 0 };
    // A low window gives its lines to the page.
    if height >= 12 {
        put(buffer, &mut area, header::problems(frame).take(height / 8));
        put(
            buffer,
            &mut area,
            header::figures(state, frame, width)
                .into_iter()
                .take(if height >= 20 { 3 } else { 2 }),
        );
        put(
            buffer,
            &mut area,
            [header::strip(state, width), header::tabs(state)],
        );
    }
    if state.place.page == Page::Tree && area.width >= WIDE {
        let side = area.width / 3;
        let sheet = summary(
            Sheet::new(side.into(), ""),
            state,
            frame,
            SUMMARY_ENTRIES,
            height,
        );
        let lines = sheet.rows.into_iter().map(|row| row.line);
        put(
            buffer,
            &mut Rect {
                x: area.right() - side,
                width: side,
                ..area
            },
            lines,
        );
        area.width -= side + 2;
    }
    let sheet = page(state.place.page, state, frame, area.width.into());
    if area.height > 1 {
        put(buffer, &mut area, sheet.title);
    }
    let in_view = usize::from(area.height);
    let place = &mut state.place;
    settle(place, &sheet.rows, in_view);
    let rows = sheet.rows.into_iter().enumerate().skip(place.scroll);
    put(
        buffer,
        &mut area,
        rows.map(|(index, row)| {
            if index == place.cursor {
                row.line.reversed()
            } else {
                row.line
            }
        }),
    );
    in_view
}

/// Draws lines at the top of an area, and takes their space from it.
fn put(buffer: &mut Buffer, area: &mut Rect, lines: impl IntoIterator<Item = Line<'static>>) {
    for mut line in lines.into_iter().take(area.height.into()) {
        for span in &mut line.spans {
            span.content = printable(&span.content).into();
        }
        let row = Rect { height: 1, ..*area };
        // An empty line draws nothing, and the cursor may be on one.
        buffer.set_style(row, line.style);
        line.render(row, buffer);
        area.y += 1;
        area.height -= 1;
    }
}

/// Keeps the cursor on its link, and in view.
fn settle(place: &mut Place, rows: &[Row], in_view: usize) {
    // At the top of the events the cursor stays with the newest.
    let follows_link = place.link.is_some() && (place.page, place.cursor) != (Page::Events, 0);
    if follows_link {
        let same = (0..rows.len()).filter(|&index| rows[index].link == place.link);
        place.cursor = same
            .min_by_key(|index| index.abs_diff(place.cursor))
            .unwrap_or(place.cursor);
    }
    place.cursor = place.cursor.min(rows.len().saturating_sub(1));
    place.link = rows.get(place.cursor).and_then(|row| row.link.clone());
    let last_start = rows.len().saturating_sub(in_view).min(place.cursor);
    place.scroll = place
        .scroll
        .max((place.cursor + 1).saturating_sub(in_view))
        .min(last_start);
}
