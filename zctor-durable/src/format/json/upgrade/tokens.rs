//! The floats that an upgrade function gets for numbers that a `Value` cannot hold.
//!
//! A *token* is the nearest float that no other number of the state has, so the number is recognized
//! wherever the function puts it. The function might also compute with a token, and so store a rounded
//! number. [`Tokens::check`] finds most such results by calling it again with other floats.

use std::cmp::Ordering;
use std::collections::{HashMap, HashSet};
use std::f64::consts::PI;

use serde_json::Value;

use super::Change;
use super::tree::{JsonContent, JsonNode};
use crate::format::json::path::{PathStep, at};

/// The float for a part that is no number, or is beyond all floats.
const HUGE: f64 = 1e300;

const COMPUTED: &str = "it was computed from a rounded number";

/// A number without its sign.
struct Token<'a> {
    text: &'a str,
    float: f64,
    /// The floats on both sides of the number.
    bounds: [f64; 2],
}

pub(super) struct Tokens<'a> {
    /// In rising order.
    all: Vec<Token<'a>>,
    by_text: HashMap<&'a str, usize>,
}

impl<'a> Tokens<'a> {
    pub(super) fn of(root: &JsonNode<'a>) -> Tokens<'a> {
        let (mut all, mut taken) = (Vec::new(), HashSet::new());
        root.visit(&mut |node| match &node.content {
            JsonContent::Inexact => all.push(Token::new(node.text.trim_start_matches('-'))),
            JsonContent::Exact(value) => {
                taken.extend(float_of(value).map(|float| float.abs().to_bits()))
            }
            _ => {}
        });
        all.sort_by_key(|token| (token.float.to_bits(), token.text.len(), token.text));
        all.dedup_by_key(|token| token.text);
        let mut lowest = 0.0_f64;
        for token in &mut all {
            token.float = token.float.max(lowest);
            while taken.contains(&token.float.to_bits()) {
                token.float = token.float.next_up();
            }
            lowest = token.float.next_up();
        }
        let by_text = all.iter().map(|token| token.text).zip(0..).collect();
        Tokens { all, by_text }
    }

    /// Returns the value that the upgrade function gets.
    pub(super) fn value(&self, root: &JsonNode<'_>) -> Value {
        self.value_with(root, |index| self.all[index].float)
    }

    fn value_with(&self, root: &JsonNode<'_>, float: impl Fn(usize) -> f64) -> Value {
        root.value(&|text| match text.strip_prefix('-') {
            Some(text) => -float(self.by_text[text]),
            None => float(self.by_text[text]),
        })
    }

    fn index_of(&self, float: f64) -> Option<usize> {
        let order = |token: &Token<'_>| token.float.total_cmp(&float.abs());
        self.all.binary_search_by(order).ok()
    }

    /// Returns the stored text of the number for which `value` is the token.
    pub(super) fn restore(&self, value: &Value) -> Option<String> {
        let float = float_of(value)?;
        let sign = if float.is_sign_negative() { "-" } else { "" };
        Some([sign, self.all[self.index_of(float)?].text].concat())
    }

    /// Adds the remedy to the error of an upgrade that has met a token.
    pub(super) fn explain(&self, error: String) -> String {
        if self.all.is_empty() {
            return error;
        }
        format!(
            "{error}; if the upgrade function reads a large number, that may be the cause: it gets \
             such a number only as a float, so keep, move or remove that value there, and convert it in the \
             state's `Deserialize` or in a handler"
        )
    }

    /// Fails if `after`, the result for the tokens, is seen to depend on their rounding. A
    /// result that is the same for all probes passes, such as the remainder by a power of two.
    pub(super) fn check(
        &self,
        root: &JsonNode<'_>,
        after: &Value,
        change: Change<'_>,
    ) -> Result<(), String> {
        if self.all.is_empty() {
            return Ok(());
        }
        let refuse_where = |probe: &Value, is_wrong: &dyn Fn(&Value, &Value) -> bool| {
            if find(after, probe, after, is_wrong).is_none() {
                return Ok(());
            }
            // What changes with each call, like the time or a new ID, says nothing about a token.
            let again = change(self.value(root))?;
            find(after, probe, &again, is_wrong).map_or(Ok(()), |mut path| {
                path.reverse();
                Err(at(&path, COMPUTED))
            })
        };
        // A large float absorbs a small summand, so the sum would pass for the token. A small float
        // does not. The function may refuse these made-up numbers, which proves nothing.
        let small = |index: usize| index as f64 + PI;
        if let Ok(probe) = change(self.value_with(root, small)) {
            refuse_where(&probe, &|after, probe| {
                let floats = float_of(after).zip(float_of(probe));
                floats.is_some_and(|(after, probe)| {
                    let index = self.index_of(after);
                    index.is_some_and(|index| small(index).copysign(after) != probe)
                })
            })?;
        }
        // A float in the result is meant to be approximate. Anything else must be the same on both
        // sides of the number.
        let differs =
            |after: &Value, probe: &Value| after != probe && !(after.is_f64() && probe.is_f64());
        // A difference stays the same if both numbers move to one side. Any two indexes differ in
        // some bit, and with the last bit, which is 0 in all, the numbers move together.
        let bits = usize::BITS - (self.all.len() - 1).leading_zeros();
        for (bit, flip) in (0..=bits).flat_map(|bit| [(bit, 0), (bit, 1)]) {
            let bound = |index: usize| self.all[index].bounds[((index >> bit) & 1) ^ flip];
            refuse_where(&change(self.value_with(root, bound))?, &differs)?;
        }
        Ok(())
    }
}

impl<'a> Token<'a> {
    fn new(text: &'a str) -> Token<'a> {
        let float = text.parse().unwrap_or(HUGE).min(HUGE);
        let digits = format!("{float:.0}");
        let is_integer = text.bytes().all(|byte| byte.is_ascii_digit());
        let order = is_integer.then(|| (text.len(), text).cmp(&(digits.len(), &digits)));
        let bounds = match order {
            Some(Ordering::Less) => [float.next_down(), float],
            // Even an exact float has another text than the integer, such as `2.5e19`.
            Some(Ordering::Equal | Ordering::Greater) => [float, float.next_up()],
            None => [float.next_down(), float.next_up()],
        };
        Token {
            text,
            float,
            bounds,
        }
    }
}

fn float_of(value: &Value) -> Option<f64> {
    value.as_f64().filter(|_| value.is_f64())
}

/// Returns the path, backwards, of the first place where `probe` is wrong and `again` agrees with
/// `after`.
fn find(
    after: &Value,
    probe: &Value,
    again: &Value,
    is_wrong: &dyn Fn(&Value, &Value) -> bool,
) -> Option<Vec<PathStep>> {
    let (mut path, step) = match (after, probe) {
        (Value::Array(list), Value::Array(other)) if list.len() == other.len() => {
            list.iter().enumerate().find_map(|(index, value)| {
                let path = find(value, &probe[index], &again[index], is_wrong)?;
                Some((path, PathStep::Index(index)))
            })?
        }
        (Value::Object(map), Value::Object(_)) => map.iter().find_map(|(key, value)| {
            let path = find(value, &probe[key], &again[key], is_wrong)?;
            Some((path, PathStep::Name(key.clone())))
        })?,
        _ => return (is_wrong(after, probe) && after == again).then(Vec::new),
    };
    path.push(step);
    Some(path)
}
