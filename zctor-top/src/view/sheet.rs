//! The rows of a page, with the layout of tables and the search.

use ratatui::style::{Style, Stylize};
use ratatui::text::Line;

use crate::state::Link;
use crate::text::{fit, printable, wrap};

pub const PLAIN: Style = Style::new();
pub const FAINT: Style = Style::new().dim();
pub const WELL: Style = Style::new().green();
pub const WARNING: Style = Style::new().yellow();
pub const WRONG: Style = Style::new().red();

/// The width of a column of figures, with the blank before it.
const COLUMN: usize = 9;
/// Columns are left out from the right before names get narrower than this.
const NARROWEST_NAME: usize = 16;

pub struct Row {
    pub line: Line<'static>,
    pub link: Option<Link>,
}

pub struct Sheet {
    pub width: usize,
    /// The widest that the first column of a table may be.
    pub name_width: usize,
    /// A line above the rows that does not scroll.
    pub title: Option<Line<'static>>,
    pub rows: Vec<Row>,
    /// In lower case.
    search: String,
}

impl Sheet {
    pub fn new(width: usize, search: &str) -> Sheet {
        Sheet {
            width,
            name_width: 40,
            title: None,
            rows: Vec::new(),
            search: search.to_lowercase(),
        }
    }

    pub fn is_searched(&self) -> bool {
        !self.search.is_empty()
    }

    pub fn matches(&self, text: &str) -> bool {
        !self.is_searched() || text.to_lowercase().contains(&self.search)
    }

    /// Lays out a row of a table.
    pub fn columns(&self, name: &str, figures: &[&str]) -> String {
        let shown = figures
            .len()
            .min(self.width.saturating_sub(NARROWEST_NAME) / COLUMN);
        let mut text = fit(name, (self.width - shown * COLUMN).min(self.name_width));
        text.extend(
            figures[..shown]
                .iter()
                .map(|figure| format!(" {figure:>0$}", COLUMN - 1)),
        );
        text
    }

    pub fn set_title(&mut self, text: String) {
        self.title = Some(Line::from(text).bold());
    }

    /// Adds a row, whatever the search is.
    pub fn push(&mut self, text: impl Into<String>, style: Style, link: Option<Link>) {
        // A `Line` made from a string would drop its line breaks, and join the words around them.
        let span = ratatui::text::Span::raw(text.into());
        self.rows.push(Row {
            line: Line::from(span).style(style),
            link,
        });
    }

    pub fn heading(&mut self, text: impl Into<String>) {
        if !self.rows.is_empty() {
            self.push("", PLAIN, None);
        }
        self.push(text, PLAIN.bold(), None);
    }

    /// Adds a row of a table, if its name matches the search.
    pub fn entry(&mut self, name: &str, figures: &[&str], style: Style, link: Option<Link>) {
        if self.matches(name) {
            self.push(self.columns(name, figures), style, link);
        }
    }

    /// Adds the lines of a text that match the search, wrapped.
    pub fn paragraph(&mut self, text: &str, style: Style, link: Option<Link>) {
        for line in text.lines() {
            if self.matches(line) {
                for part in wrap(line, self.width) {
                    self.push(part, style, link.clone());
                }
            }
        }
    }

    /// Adds a text that belongs to the row above it, indented and whatever the search is.
    pub fn below(&mut self, text: &str, style: Style) {
        for part in wrap(&printable(text), self.width.saturating_sub(2)) {
            self.push(format!("  {part}"), style, None);
        }
    }

    pub fn text(&mut self, text: &str) {
        self.paragraph(text, PLAIN, None);
    }

    pub fn note(&mut self, text: &str) {
        self.paragraph(text, FAINT, None);
    }

    pub fn finish(mut self) -> Sheet {
        if self.rows.is_empty() && self.is_searched() {
            self.push("nothing matches the search", FAINT, None);
        }
        self
    }
}

/// Returns the blanks before a node of a tree. Deep nodes leave room for their names.
pub fn indent(depth: usize) -> String {
    "  ".repeat(depth.min(8))
}
