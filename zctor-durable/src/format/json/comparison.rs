//! A stored text beside the text that its state would be written as.

use std::collections::{HashMap, HashSet};

use super::decode::Decoder;
use super::entries::{Entry, ancestry, entries, replace};
use super::written::text_of;

/// Each probe decodes the whole state, so a search makes at most this many.
pub(super) const MAX_PROBES: usize = 32;
/// A value that only a type like `serde_json::Value` accepts.
pub(super) const NONSENSE: &str = r#"[{"?":[0.5]},"?",[false]]"#;

pub(super) struct Comparison<'a> {
    stored_text: &'a str,
    pub(super) written_text: &'a str,
    pub(super) stored: Vec<Entry<'a>>,
    pub(super) written: Vec<Entry<'a>>,
    pub(super) written_places: HashSet<u64>,
    /// The names of the state's unit variants and tags, with true for a tag. Empty without the seal.
    pub(super) variants: HashMap<String, bool>,
    decoder: Decoder,
}

impl<'a> Comparison<'a> {
    pub(super) fn new(
        stored_text: &'a str,
        written_text: &'a str,
        variants: HashMap<String, bool>,
        decoder: Decoder,
    ) -> Self {
        let written = entries(written_text);
        Comparison {
            stored_text,
            written_text,
            stored: entries(stored_text),
            written_places: written.iter().map(|entry| entry.place).collect(),
            written,
            variants,
            decoder,
        }
    }

    /// Returns true if a stored entry is part of a droppable field that is not written again.
    pub(super) fn is_rightly_dropped(&self, entry: &Entry<'_>) -> bool {
        ancestry(&self.stored, entry)
            .any(|it| it.is_droppable && !self.written_places.contains(&it.place))
    }

    /// Decodes the stored text with `text` in place of `span`, and encodes the result.
    pub(super) fn rewrite(&self, span: std::ops::Range<usize>, text: &str) -> Option<String> {
        self.decoder
            .probe(&replace(self.stored_text, span, text), text_of)
    }
}
