//! The tables of a durable service, which stand above the tree.

use unicode_width::UnicodeWidthStr;

use super::severity::Level;
use super::sheet::{PLAIN, Sheet};
use crate::api::{Frame, Panel};
use crate::text::{count, fit, printable};

const GAP: &str = "  ";
const NARROWEST_NAME: usize = 32;

pub fn first_page(sheet: &mut Sheet, frame: &Frame) {
    for panel in frame.panels.iter().filter(|panel| panel.first_page) {
        sheet.heading(panel.title.as_str());
        table(sheet, panel);
        if panel.left_out > 0 {
            sheet.note(&format!("{} more rows are left out", count(panel.left_out)));
        }
        sheet.note(panel.note.as_deref().unwrap_or_default());
    }
}

fn table(sheet: &mut Sheet, panel: &Panel) {
    let mut heads = vec![panel.columns.clone()];
    let mut widths = column_widths(panel, &heads);
    if total(&widths) > sheet.width {
        // The heads are wider than the figures, so with two lines of heads a table fits into 80 columns.
        let halves = panel.columns.iter().map(|head| {
            let (upper, lower) = head.rsplit_once(' ').unwrap_or(("", head));
            (upper.to_owned(), lower.to_owned())
        });
        let (upper, lower): (Vec<_>, Vec<_>) = halves.unzip();
        heads = vec![upper, lower];
        widths = column_widths(panel, &heads);
    }
    // A long name, such as the URL of a database, must not push its figures into the next line.
    let excess = total(&widths).saturating_sub(sheet.width);
    if let Some(name) = widths.first_mut() {
        *name = name.saturating_sub(excess).max(NARROWEST_NAME).min(*name);
    }
    let line = |mark: &str, cells: &[String]| {
        let cells = cells.iter().zip(&widths);
        let cells = Vec::from_iter(cells.map(|(cell, width)| fit(cell, *width)));
        format!("{mark} {}", cells.join(GAP)).trim_end().to_owned()
    };
    for head in &heads {
        sheet.note(&line(" ", head));
    }
    for row in &panel.rows {
        let (mark, style) =
            Level::of_row(row.severity).map_or((" ", PLAIN), |level| ("!", level.style()));
        sheet.paragraph(&line(mark, &row.cells), style, None);
    }
}

fn total(widths: &[usize]) -> usize {
    widths.iter().map(|width| GAP.len() + width).sum()
}

fn column_widths(panel: &Panel, heads: &[Vec<String>]) -> Vec<usize> {
    let width = |column: usize| {
        let rows = panel.rows.iter().map(|row| &row.cells).chain(heads);
        let cells = rows.filter_map(|cells| cells.get(column));
        cells.map(|cell| printable(cell).width()).max().unwrap_or(0)
    };
    (0..panel.columns.len()).map(width).collect()
}
