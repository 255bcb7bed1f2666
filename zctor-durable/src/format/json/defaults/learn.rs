//! Finds the default of a field: removes the field, decodes the state, and writes it again.
//!
//! Users' code may panic on such a text, and Rust's hook then prints the panic. So a failed probe sets a
//! rule too, and later commits do not repeat it.

use std::collections::{BTreeMap, HashSet};
use std::ops::Range;

use super::table::{Rule, Table};
use crate::format::json::decode::Decoder;
use crate::format::json::entries::{Entry, entries, without};
use crate::format::json::looks_like_now;
use crate::format::json::shape::{FieldId, Focus};
use crate::format::json::written::Written;

/// A commit begins no probe after it has decoded this many bytes. The next commit continues.
const BUDGET: usize = 64 << 20;
const MAX_DEFAULT: usize = 16 << 10;
/// A default must be the same this many times, because a random one may have few values.
const DRAWS: usize = 12;
/// A larger state is shortened for the probes.
const SMALL_STATE: usize = 4 << 10;
/// The lengths to which lists and maps are cut. No tuple or array of serde is longer than the second.
const LENGTHS: [usize; 2] = [2, 32];

/// Adds rules for the fields of a state that lack one.
pub(super) fn learn(table: &mut Table, written: &Written, decoder: Decoder) {
    let mut prober = Prober {
        decoder,
        focus: table.focus,
        spent: 0,
    };
    if written.json.len() > SMALL_STATE {
        let load = |length| prober.rewrite(&shorten(table, written, length));
        if let Some(sample) = LENGTHS.into_iter().find_map(load) {
            prober.probe_fields(table, &sample);
        }
    }
    prober.probe_fields(table, written);
}

/// Cuts lists and maps to `length`, but keeps an example of each unknown field.
fn shorten(table: &Table, written: &Written, length: usize) -> String {
    let mut examples = table.plan(written).unknown;
    let mut seen = HashSet::new();
    examples.retain(|(field, _)| seen.insert(*field));
    let is_spare = |entry: &Entry<'_>| {
        let next = examples.partition_point(|(_, end)| *end <= entry.span.start);
        entry.index >= length
            && examples
                .get(next)
                .is_none_or(|(_, end)| *end > entry.span.end)
            && written.field_ending_at(entry.span.end).is_none()
    };
    let spare = entries(&written.json).into_iter().filter(is_spare);
    without(&written.json, spare.map(|entry| entry.span).collect())
}

struct Prober {
    decoder: Decoder,
    focus: Focus,
    spent: usize,
}

impl Prober {
    fn rewrite(&mut self, json: &str) -> Option<Written> {
        self.spent += json.len();
        self.decoder
            .probe(json, |state| Written::of(state, self.focus).ok())
    }

    fn probe_fields(&mut self, table: &mut Table, written: &Written) {
        let unknown = table.plan(written).unknown;
        if unknown.is_empty() {
            return;
        }
        let mut fields = BTreeMap::<FieldId, Vec<Range<usize>>>::new();
        for Entry { span, .. } in entries(&written.json) {
            if let Ok(index) = unknown.binary_search_by_key(&span.end, |(_, end)| *end) {
                fields.entry(unknown[index].0).or_default().push(span);
            }
        }
        for (field, mut spans) in fields {
            if self.spent >= BUDGET || table.is_full() {
                return;
            }
            let is_null = |span: &Range<usize>| written.has_null_before(span.end);
            let mut otherwise = Rule::Needed;
            if spans.iter().any(is_null) {
                spans.retain(is_null);
                otherwise = Rule::Never;
            }
            let rule = self.probe(field, written, spans);
            table.set(field, rule.unwrap_or(otherwise));
        }
    }

    fn probe(
        &mut self,
        field: FieldId,
        written: &Written,
        spans: Vec<Range<usize>>,
    ) -> Option<Rule> {
        let example = spans.first()?.clone();
        let reduced = without(&written.json, spans);
        let mut filled = self.rewrite(&reduced)?;
        if written.has_null_before(example.end) {
            // The values of this field in other elements are still there.
            let nulls = |it: &Written| {
                it.fields()
                    .filter(|(id, end)| *id == field && it.has_null_before(*end))
                    .count()
            };
            if nulls(&filled) >= nulls(written) {
                return Some(Rule::Default(written.json[example].into()));
            }
            // Without any null left, the next probe removes the field from all elements.
            let spans = Vec::from_iter(occurrences(&filled, field).map(|entry| entry.span));
            let has_null = spans.iter().any(|span| filled.has_null_before(span.end));
            return if has_null {
                None
            } else {
                self.probe(field, &filled, spans)
            };
        }
        let first = occurrences(&filled, field).next()?;
        let text = filled.json[first.span].to_owned();
        let is_empty = matches!(first.value, "null" | "[]" | "{}" | "\"\"");
        // Later commits do not decode a default, so it must be known to load.
        if text.len() > MAX_DEFAULT
            || looks_like_now(first.value)
            || self.decoder.read(&filled.json, &mut |_| {}).is_err()
        {
            return Some(Rule::Never);
        }
        for _ in 0..if is_empty { 1 } else { DRAWS } {
            filled = self.rewrite(&reduced)?;
            if filled
                .fields()
                .any(|(id, end)| id == field && !filled.json[..end].ends_with(&text))
            {
                return Some(Rule::Never);
            }
        }
        Some(Rule::Default(text.into()))
    }
}

fn occurrences(written: &Written, field: FieldId) -> impl Iterator<Item = Entry<'_>> {
    let all = entries(&written.json).into_iter();
    all.filter(move |entry| written.field_ending_at(entry.span.end) == Some(field))
}
