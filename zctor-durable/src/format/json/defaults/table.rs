//! The known defaults of one type of state.

use std::collections::{HashMap, HashSet};
use std::hash::{BuildHasherDefault, Hasher};
use std::ops::Range;
use std::sync::Arc;

use crate::format::json::marks::{CHOSEN_NULL, DEFAULT};
use crate::format::json::shape::{FieldId, Focus};
use crate::format::json::written::Written;

const MAX_BYTES: usize = 1 << 20;
const MAX_NEW_FIELDS: usize = 1024;
const BYTES_OF_A_RULE: usize = 64;

#[derive(Clone)]
pub(super) enum Rule {
    /// The field with its default, such as `"limit":500`.
    Default(Arc<str>),
    /// A state did not load without the field's value. That may be a validation, so a `null` is tried too.
    Needed,
    /// The field has no default, or its default varies.
    Never,
}

#[derive(Clone, Default)]
pub(super) struct Table {
    rules: HashMap<FieldId, Rule, BuildHasherDefault<IdHasher>>,
    bytes: usize,
    pub(super) focus: Focus,
}

/// The result of applying a table to one state.
#[derive(Default)]
pub(super) struct Plan {
    pub(super) marks: Vec<(usize, &'static str)>,
    /// The fields that have their defaults.
    pub(super) droppable: Vec<Range<usize>>,
    /// The fields that need a probe, with their ends.
    pub(super) unknown: Vec<(FieldId, usize)>,
}

impl Table {
    pub(super) fn is_full(&self) -> bool {
        self.bytes >= MAX_BYTES
    }

    /// Returns a table to start again with, if this one meets endless tags. A handwritten `Serialize` can
    /// pass data as `str`, which looks like a tag.
    pub(super) fn without_tags(&self, plan: &Plan) -> Option<Table> {
        if self.focus.ignores_tags {
            return None;
        }
        let new = HashSet::<FieldId>::from_iter(plan.unknown.iter().map(|(field, _)| *field));
        let mut table = Table::default();
        table.focus.ignores_tags = true;
        (new.len() > MAX_NEW_FIELDS || self.bytes > MAX_BYTES / 2).then_some(table)
    }

    pub(super) fn set(&mut self, field: FieldId, rule: Rule) {
        self.bytes += BYTES_OF_A_RULE;
        if let Rule::Default(text) = &rule {
            self.bytes += text.len();
            if text.trim_end_matches(']').ends_with('"') {
                self.focus.watch(field);
            }
        }
        self.rules.insert(field, rule);
    }

    pub(super) fn plan(&self, written: &Written) -> Plan {
        let mut plan = Plan::default();
        for (field, end) in written.fields() {
            let is_null = written.has_null_before(end);
            match self.rules.get(&field) {
                Some(Rule::Default(text)) if written.json[..end].ends_with(&**text) => {
                    plan.droppable.push(end - text.len()..end);
                    if !is_null {
                        plan.marks.push((end, DEFAULT));
                    }
                    continue;
                }
                _ if self.is_full() => {}
                Some(Rule::Needed) if is_null => plan.unknown.push((field, end)),
                None => plan.unknown.push((field, end)),
                Some(_) => {}
            }
            if is_null {
                plan.marks.push((end, CHOSEN_NULL));
            }
        }
        plan
    }
}

/// An ID is a hash already.
#[derive(Default)]
struct IdHasher(u64);

impl Hasher for IdHasher {
    fn write(&mut self, _: &[u8]) {
        unreachable!("an ID is a `u64`");
    }

    fn write_u64(&mut self, id: u64) {
        self.0 = id;
    }

    fn finish(&self) -> u64 {
        self.0
    }
}
