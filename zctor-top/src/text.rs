//! Formatting of numbers, and of text that comes from the inspected program.

use unicode_width::{UnicodeWidthChar, UnicodeWidthStr};

/// Replaces each character that a terminal would act on: control characters, which begin escape
/// sequences, and those that change the direction of a line. White space becomes a blank.
pub fn printable(text: &str) -> String {
    let replace = |character: char| match character {
        '\u{61c}' | '\u{200e}' | '\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}' => {
            char::REPLACEMENT_CHARACTER
        }
        _ if character.is_whitespace() => ' ',
        _ if character.is_control() => char::REPLACEMENT_CHARACTER,
        _ => character,
    };
    text.chars().map(replace).collect()
}

/// Returns the length in bytes of the longest prefix that fits into `width` columns.
fn fitting(text: &str, width: usize) -> usize {
    let mut used = 0;
    let overflow = text.char_indices().find(|(_, character)| {
        used += character.width().unwrap_or(0);
        used > width
    });
    overflow.map_or(text.len(), |(index, _)| index)
}

/// Cuts or pads a text to `width` columns.
pub fn fit(text: &str, width: usize) -> String {
    let mut text = printable(text);
    if text.width() > width {
        text.truncate(fitting(&text, width.saturating_sub(1)));
        text.push('…');
    }
    let padding = " ".repeat(width.saturating_sub(text.width()));
    text + &padding
}

/// Breaks a text into lines of up to `width` columns, at blanks where it can.
pub fn wrap(text: &str, width: usize) -> Vec<String> {
    let mut lines = Vec::new();
    for line in text.lines().map(printable) {
        let mut rest = line.as_str();
        loop {
            // Every character fits into 4 columns, so each round takes at least one.
            let end = fitting(rest, width.max(4));
            if end == rest.len() {
                break;
            }
            let blank = rest[..end].rfind(' ').filter(|blank| *blank > end / 2);
            let (first, others) = rest.split_at(blank.map_or(end, |blank| blank + 1));
            lines.push(first.to_owned());
            rest = others;
        }
        lines.push(rest.to_owned());
    }
    lines
}

/// Formats a count as `48,300`, or `19.2 M` from a million on.
pub fn count(count: u64) -> String {
    match count {
        0..1_000 => count.to_string(),
        1_000..1_000_000 => format!("{},{:03}", count / 1_000, count % 1_000),
        1_000_000..1_000_000_000 => format!("{:.1} M", count as f64 / 1e6),
        _ => format!("{:.1} G", count as f64 / 1e9),
    }
}

pub fn rate(rate: f64) -> String {
    if rate > 0.0 && rate < 10.0 {
        format!("{rate:.1}")
    } else {
        count(rate.round() as u64)
    }
}

/// Formats a change as `+1,200` or `-3`.
pub fn signed(change: i64, format: fn(u64) -> String) -> String {
    let sign = if change < 0 { '-' } else { '+' };
    format!("{sign}{}", format(change.unsigned_abs()))
}

/// Formats a share from 0 to 1. A small share is not rounded to zero.
pub fn percent(share: f64) -> String {
    if share > 0.0 && share < 0.0005 {
        "<0.1 %".to_owned()
    } else {
        format!("{} %", rate(share * 100.0))
    }
}

pub fn bytes(bytes: u64) -> String {
    let power = (bytes.max(1).ilog2() / 10).min(4);
    let unit = ["B", "KiB", "MiB", "GiB", "TiB"][power as usize];
    format!("{} {unit}", rate(bytes as f64 / 1024_u64.pow(power) as f64))
}

/// Formats seconds as `4.2 ms`, and a time that was not measured as a dash.
pub fn time(seconds: impl Into<Option<f64>>) -> String {
    let Some(seconds) = seconds.into() else {
        return "-".to_owned();
    };
    let (number, unit) = match seconds {
        ..=0.0 => return "0 s".to_owned(),
        ..1e-6 => (seconds * 1e9, "ns"),
        ..1e-3 => (seconds * 1e6, "µs"),
        ..1.0 => (seconds * 1e3, "ms"),
        ..120.0 => (seconds, "s"),
        ..7_200.0 => (seconds / 60.0, "min"),
        _ => (seconds / 3_600.0, "h"),
    };
    format!("{number:.*} {unit}", usize::from(number < 10.0))
}
