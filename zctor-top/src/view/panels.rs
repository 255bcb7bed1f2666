//! The tables that other crates add to the inspector.

use unicode_width::UnicodeWidthStr;

use super::severity::Level;
use super::sheet::{FAINT, PLAIN, Sheet};
use crate::api::{Frame, Panel};
use crate::text::{count, fit, printable};

/// A longer cell is cut, unless it is the last of its row.
const WIDEST_CELL: usize = 40;

pub fn panels(sheet: &mut Sheet, frame: &Frame) {
    for shown in frame.panels.iter().filter(|panel| !panel.first_page) {
        panel(sheet, shown);
    }
    if frame.panels.is_empty() {
        sheet.note("No crate has added a panel to this inspector.");
    } else if frame.panels.iter().all(|panel| panel.first_page) {
        sheet.note("All panels are above the tree.");
    }
}

fn panel(sheet: &mut Sheet, panel: &Panel) {
    let width = |column: usize| {
        let cells = panel.rows.iter().filter_map(|row| row.cells.get(column));
        let widths = cells
            .chain(panel.columns.get(column))
            .map(|cell| printable(cell).width());
        widths.max().unwrap_or(0).min(WIDEST_CELL)
    };
    let widths: Vec<usize> = (0..panel.columns.len()).map(width).collect();
    let line = |mark: &str, cells: &[String]| {
        let mut line = format!("{mark:<8}");
        for (index, (cell, width)) in cells.iter().zip(&widths).enumerate() {
            let is_last = index + 1 == widths.len();
            line += "  ";
            line += &if is_last {
                printable(cell)
            } else {
                fit(cell, *width)
            };
        }
        line
    };
    sheet.heading(panel.title.as_str());
    sheet.push(line("", &panel.columns), FAINT, None);
    for row in &panel.rows {
        let level = Level::of_row(row.severity);
        let text = line(level.map_or("", Level::word), &row.cells);
        sheet.paragraph(&text, level.map_or(PLAIN, Level::style), None);
    }
    if panel.left_out > 0 {
        sheet.note(&format!("{} more rows are left out", count(panel.left_out)));
    }
}
