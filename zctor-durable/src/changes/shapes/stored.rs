//! Chooses the values of the test that the file keeps.
//!
//! A made-up sample cannot know a rule such as "at most 100 bytes", but a real value can be near that rule. So the
//! file keeps each value that is longer, shorter or has other characters in some place than all values before it.

use std::collections::{BTreeMap, BTreeSet};

use super::codec::{Codec, unpack_message};
use super::data::Data;
use super::observed::Recorded;
use super::section::{Role, Section, Subject};
use crate::format::body::Body;
use crate::format::json::unmarked;

const MAX_STORED: usize = 32;

/// Returns the values for a section. The file's values come first, so that a random one enters the file only once.
pub(super) fn choose(
    subject: &Subject,
    codec: &Codec<'_>,
    new: &Section,
    old: Option<&Section>,
    recorded: &Recorded,
) -> Vec<String> {
    let of_test = recorded.iter().filter(|it| it.2.as_ref() == Some(subject));
    let mut of_test = Vec::from_iter(of_test.filter_map(|(_, bytes, _)| match subject.role {
        Role::Key => Some(Data::text(str::from_utf8(bytes).ok()?).to_string()),
        Role::State => Some(unmarked(str::from_utf8(bytes).ok()?).into_owned()),
        _ => Some(unpack_message(Body::parse(bytes).message).ok()?.to_string()),
    }));
    // The largest values go first. Most smaller ones then show nothing new, which keeps the file short.
    of_test.sort_by_key(|json| usize::MAX - json.len());
    let mut seen = Seen::default();
    for sample in new.samples.iter().flat_map(|sample| Data::parse(sample)) {
        seen.add("", &sample);
    }
    let of_file = old
        .filter(|old| old.version == new.version)
        .map(|old| old.stored.clone());
    let mut chosen = [of_file.unwrap_or_default(), of_test].concat();
    chosen.retain(|json| {
        // A value that its own release changes or refuses would fail each later run.
        let is_read = |value: &Data| {
            codec
                .read(new.version, json)
                .is_ok_and(|read| read.sorted() == value.clone().sorted())
        };
        Data::parse(json).is_ok_and(|value| is_read(&value) && seen.add("", &value))
    });
    chosen.truncate(MAX_STORED);
    chosen
}

#[derive(Default)]
struct Seen {
    /// The least and the greatest length in each place.
    lengths: BTreeMap<String, (usize, usize)>,
    /// The sorts of characters that a string in each place has had together.
    characters: BTreeSet<(String, BTreeSet<char>)>,
}

impl Seen {
    /// Returns true if the value shows something new.
    fn add(&mut self, place: &str, value: &Data) -> bool {
        let mut is_new = false;
        let length = match value {
            Data::Text(text) => {
                is_new = self
                    .characters
                    .insert((place.to_owned(), text.chars().map(sort_of).collect()));
                text.len()
            }
            Data::Bytes(bytes) => bytes.len(),
            Data::List(items) => {
                items
                    .iter()
                    .for_each(|item| is_new |= self.add(&format!("{place}[]"), item));
                items.len()
            }
            Data::Map(entries) => {
                for (key, value) in entries {
                    is_new |= self.add(&format!("{place}[key]"), key);
                    // A key that does not look like a field's name is data, such as an ID. The values under all
                    // such keys share one place, or each new key would add a value to the file.
                    let name = key
                        .as_text()
                        .filter(|it| it.chars().all(|it| it.is_alphabetic() || it == '_'));
                    is_new |= self.add(&format!("{place}.{}", name.unwrap_or_default()), value);
                }
                entries.len()
            }
            _ => return false,
        };
        let before = self.lengths.get(place).copied();
        let after = before.map_or((length, length), |(least, most)| {
            (least.min(length), most.max(length))
        });
        self.lengths.insert(place.to_owned(), after);
        is_new || before != Some(after)
    }
}

fn sort_of(character: char) -> char {
    match character {
        // Letters and digits are one sort, because a random hexadecimal string may lack either, and would then seem
        // new.
        'a'..='z' | '0'..='9' => 'a',
        'A'..='Z' => 'A',
        _ if character.is_ascii() => character,
        _ => 'ä',
    }
}
