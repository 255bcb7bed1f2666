//! Stored JSON as a tree, in which each part keeps its text.

use std::collections::{BTreeMap, HashMap, HashSet};

use serde::de::IgnoredAny;
use serde_json::{Number, Value};
use zctor::extend::guard::plain;

use crate::format::json::entries::first_value;
use crate::format::json::shape::MAX_DEPTH;

/// The most significant digits that serde_json writes for a float.
const FLOAT_DIGITS: usize = 17;

pub(super) struct JsonNode<'a> {
    pub(super) text: &'a str,
    pub(super) content: JsonContent<'a>,
}

pub(super) enum JsonContent<'a> {
    Exact(Value),
    /// A `Value` cannot hold it: a number with too many digits, or what only a `RawValue` can have,
    /// such as half of a surrogate pair or deeper nesting.
    Inexact,
    List(Vec<JsonNode<'a>>),
    Object(Vec<JsonEntry<'a>>),
}

pub(super) struct JsonEntry<'a> {
    pub(super) key: String,
    pub(super) node: JsonNode<'a>,
    /// A later entry has the same key, and takes the place of this one in a `Value`.
    pub(super) is_hidden: bool,
}

impl<'a> JsonNode<'a> {
    pub(super) fn parse(json: &'a str) -> Result<JsonNode<'a>, String> {
        serde_json::from_str::<IgnoredAny>(json).map_err(|error| plain(&error))?;
        JsonNode::take(&mut { json }, 0).ok_or_else(|| "the state is not JSON".to_owned())
    }

    /// Takes a value from the front of valid JSON.
    fn take(rest: &mut &'a str, depth: usize) -> Option<JsonNode<'a>> {
        let start = rest.trim_ascii_start();
        *rest = start.get(1..)?;
        let content = match start.as_bytes().first()? {
            b'[' if depth < MAX_DEPTH => take_list(rest, depth + 1),
            b'{' if depth < MAX_DEPTH => take_object(rest, depth + 1),
            _ => None,
        };
        let Some(content) = content else {
            let text;
            (text, *rest) = start.split_at(first_value::<IgnoredAny>(start)?.1);
            let content = leaf(text).map_or(JsonContent::Inexact, JsonContent::Exact);
            return Some(JsonNode { text, content });
        };
        let text = &start[..start.len() - rest.len()];
        Some(JsonNode { text, content })
    }

    /// Visits this node and all nodes in it.
    pub(super) fn visit<'n>(&'n self, visit: &mut impl FnMut(&'n JsonNode<'a>)) {
        visit(self);
        match &self.content {
            JsonContent::List(nodes) => nodes.iter().for_each(|node| node.visit(visit)),
            JsonContent::Object(entries) => {
                entries.iter().for_each(|entry| entry.node.visit(visit))
            }
            JsonContent::Exact(_) | JsonContent::Inexact => {}
        }
    }

    pub(super) fn entries(&self) -> &[JsonEntry<'a>] {
        match &self.content {
            JsonContent::Object(entries) => entries,
            _ => &[],
        }
    }

    /// Returns the keys of all objects.
    pub(super) fn keys(&self) -> HashSet<&str> {
        let mut keys = HashSet::new();
        self.visit(&mut |node| keys.extend(node.entries().iter().map(|entry| &*entry.key)));
        keys
    }

    /// Counts the hidden entries of all objects, by key and text.
    pub(super) fn hidden_entries(&self) -> BTreeMap<(&str, &str), usize> {
        let mut counts = BTreeMap::new();
        self.visit(&mut |node| {
            for entry in node.entries().iter().filter(|entry| entry.is_hidden) {
                *counts.entry((&*entry.key, entry.node.text)).or_default() += 1;
            }
        });
        counts
    }

    /// Returns the `Value`, with a float in place of each inexact part.
    pub(super) fn value(&self, float: &dyn Fn(&str) -> f64) -> Value {
        match &self.content {
            JsonContent::Exact(value) => value.clone(),
            JsonContent::Inexact => float(self.text).into(),
            JsonContent::List(nodes) => nodes.iter().map(|node| node.value(float)).collect(),
            JsonContent::Object(entries) => {
                let pair = |entry: &JsonEntry<'_>| (entry.key.clone(), entry.node.value(float));
                Value::Object(entries.iter().map(pair).collect())
            }
        }
    }
}

fn skip(rest: &mut &str, sign: char) -> bool {
    let after = rest.trim_ascii_start().strip_prefix(sign);
    after.map(|after| *rest = after).is_some()
}

fn take_list<'a>(rest: &mut &'a str, depth: usize) -> Option<JsonContent<'a>> {
    let mut nodes = Vec::new();
    while !skip(rest, ']') {
        nodes.push(JsonNode::take(rest, depth)?);
        skip(rest, ',');
    }
    Some(JsonContent::List(nodes))
}

fn take_object<'a>(rest: &mut &'a str, depth: usize) -> Option<JsonContent<'a>> {
    let (mut entries, mut last) = (Vec::<JsonEntry<'a>>::new(), HashMap::new());
    while !skip(rest, '}') {
        let (key, length) = first_value::<String>(rest)?;
        *rest = &rest[length..];
        skip(rest, ':');
        if let Some(earlier) = last.insert(key.clone(), entries.len()) {
            entries[earlier].is_hidden = true;
        }
        let (node, is_hidden) = (JsonNode::take(rest, depth)?, false);
        entries.push(JsonEntry {
            key,
            node,
            is_hidden,
        });
        skip(rest, ',');
    }
    Some(JsonContent::Object(entries))
}

fn leaf(text: &str) -> Option<Value> {
    if text.starts_with(['[', '{']) {
        return None;
    }
    let value: Value = serde_json::from_str(text).ok()?;
    let is_rounded = value
        .as_number()
        .is_some_and(|number| is_rounded(text, number));
    (!is_rounded).then_some(value)
}

fn is_rounded(text: &str, number: &Number) -> bool {
    if !number.is_f64() {
        return false;
    }
    if !text.contains(['.', 'e', 'E']) {
        return text != "-0";
    }
    let mantissa = text.split(['e', 'E']).next().unwrap_or(text);
    let digits = mantissa.trim_matches(['-', '0', '.']).bytes();
    // With the feature `arbitrary_precision`, a number keeps all its digits.
    digits.filter(u8::is_ascii_digit).count() > FLOAT_DIGITS
        && !number.to_string().starts_with(mantissa)
}
