//! Texts of bounded length, and numbers for sentences.

use std::fmt::{self, Display, Write};
use std::panic::{AssertUnwindSafe, catch_unwind};

pub(crate) const NAME_BYTES: usize = 120;
pub(crate) const TEXT_BYTES: usize = 1000;
/// The most bytes of an error in a headline.
pub(crate) const QUOTE_BYTES: usize = 200;
/// The name of a variant that is not known. No variant can have it.
pub(crate) const UNKNOWN: &str = "(unknown)";

struct Bounded {
    text: String,
    limit: usize,
    cut: bool,
}

impl Write for Bounded {
    fn write_str(&mut self, part: &str) -> fmt::Result {
        if !self.cut {
            let mut end = part.len().min(self.limit - self.text.len());
            while !part.is_char_boundary(end) {
                end -= 1;
            }
            self.text.push_str(&part[..end]);
            self.cut = end < part.len();
        }
        if self.cut { Err(fmt::Error) } else { Ok(()) }
    }
}

/// Formats up to `limit` bytes. The value may be a user's error, which may panic.
pub(crate) fn bounded(value: impl Display, limit: usize) -> String {
    let mut out = Bounded {
        text: String::new(),
        limit,
        cut: false,
    };
    let result = catch_unwind(AssertUnwindSafe(|| write!(out, "{value}")));
    if out.cut || !matches!(result, Ok(Ok(()))) {
        out.text.push('…');
    }
    out.text
}

/// Writes the first line of an error, for a headline.
pub(crate) fn first_line(error: &str) -> String {
    bounded(error.lines().next().unwrap_or_default(), QUOTE_BYTES)
}

/// Like [`first_line`], in quotation marks that differ from those within the error.
pub(crate) fn quoted(error: &str) -> String {
    format!("“{}”", first_line(error))
}

/// Writes `1,204`.
pub(crate) fn grouped(count: u64) -> String {
    let mut digits = count.to_string();
    for at in (1..digits.len().saturating_sub(2)).rev().step_by(3) {
        digits.insert(at, ',');
    }
    digits
}

/// Writes `1 message` or `1,204 messages`.
pub(crate) fn counted(count: u64, noun: &str) -> String {
    format!(
        "{} {noun}{}",
        grouped(count),
        if count == 1 { "" } else { "s" }
    )
}

/// Writes a share between 0 and 1 as `25 %`.
pub(crate) fn percent(share: f64) -> String {
    format!("{:.0} %", share * 100.0)
}

/// Writes `1,204 MiB`.
pub(crate) fn bytes(bytes: u64) -> String {
    format!("{} MiB", grouped(bytes.div_ceil(1 << 20)))
}

/// Writes `250 ms`, `7.2 s` or `12 min`.
pub(crate) fn span(seconds: f64) -> String {
    match seconds {
        ..1.0 => format!("{:.0} ms", seconds.max(0.0) * 1e3),
        ..10.0 => format!("{} s", (seconds * 10.0).round() / 10.0),
        ..180.0 => format!("{seconds:.0} s"),
        _ => format!("{:.0} min", seconds / 60.0),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_text_is_cut_between_characters() {
        assert_eq!(bounded("äöü", 5), "äö…");
        assert_eq!(bounded("äöü", 6), "äöü");
    }

    #[test]
    fn display_that_panics_leaves_its_beginning() {
        struct Broken;
        impl Display for Broken {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("half")?;
                panic!("expected")
            }
        }
        assert_eq!(bounded(Broken, 10), "half…");
    }

    #[test]
    fn large_counts_have_separators() {
        let texts = [1, 999, 1204, 123_456_789].map(|count| counted(count, "ask"));
        assert_eq!(
            texts,
            ["1 ask", "999 asks", "1,204 asks", "123,456,789 asks"]
        );
    }
}
