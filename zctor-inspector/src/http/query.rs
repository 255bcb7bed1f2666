//! The parameters of a request.

use std::borrow::Cow;
use std::ops::RangeInclusive;

use super::answer::Refusal;
use crate::model::text::NAME_BYTES;

pub(super) struct Query<'a>(pub(super) &'a str);

impl Query<'_> {
    pub(super) fn get(&self, key: &str) -> Option<Cow<'_, str>> {
        form_urlencoded::parse(self.0.as_bytes())
            .find_map(|(name, value)| (name == key).then_some(value))
    }

    pub(super) fn number(&self, key: &str) -> Result<Option<u64>, Refusal> {
        self.get(key)
            .map(|text| number(&format!("`{key}`"), &text))
            .transpose()
    }

    pub(super) fn text(&self, key: &str, bytes: RangeInclusive<usize>) -> Result<String, Refusal> {
        match self.get(key) {
            Some(text) if bytes.contains(&text.len()) => Ok(text.into_owned()),
            _ => Err(Refusal::BadRequest(format!(
                "`{key}` must be a string of {} to {} bytes",
                bytes.start(),
                bytes.end()
            ))),
        }
    }

    pub(super) fn name(&self, key: &str) -> Result<String, Refusal> {
        match self.get(key) {
            Some(name) if (1..=NAME_BYTES).contains(&name.len()) => Ok(name.into_owned()),
            _ => Err(Refusal::BadRequest(format!(
                "`{key}` must be a name of 1 to {NAME_BYTES} bytes"
            ))),
        }
    }
}

pub(super) fn number(what: &str, text: &str) -> Result<u64, Refusal> {
    text.parse()
        .map_err(|_| Refusal::BadRequest(format!("{what} must be a whole number")))
}
