//! Facts about an encoded message that need no decoding.

use crate::message::{NONE, split_named, split_tag};

/// Returns the tag of an encoded message's variant, or `None` if `message` is not a message.
#[must_use]
pub fn tag_of(message: &[u8]) -> Option<&str> {
    str::from_utf8(split_tag(message)?.0).ok()
}

/// Returns the name and the encoded value of each field of a durable actor's message, or `None` if `message` is
/// not such a message.
#[must_use]
pub fn fields_of(message: &[u8]) -> Option<Vec<(&[u8], &[u8])>> {
    let ((_, mut rest), mut fields) = (split_tag(message)?, Vec::new());
    while !rest.is_empty() {
        let (name, value, behind) = split_named(rest)?;
        fields.push((name, value));
        rest = behind;
    }
    Some(fields)
}

/// Returns a hash of an encoded message of a durable or replicated actor, to tell a repeated
/// request from another one. The hash is the same on every platform and in every release, so you
/// can store it. It is not cryptographic. Bytes that are not such a message have a hash too.
///
/// The order of fields and of a map's entries does not matter. A field that is `None` is hashed
/// like an absent one, so a new optional field does not change the hash. Structs and variants are
/// encoded like maps, so a map's entry or a newtype variant with the value `None` or `()` is left
/// out as well.
///
/// A `HashSet` is encoded like a `Vec` and hashed in its order, which differs between equal sets.
/// Use a `BTreeSet` in a message that may be repeated.
#[must_use]
pub fn digest(message: &[u8]) -> u64 {
    hash_message(message).unwrap_or_else(|| hash_bytes(OTHER, message))
}

// Digests are stored, so no number and no step below may change.
const OTHER: u64 = 1;
const INTEGER: u64 = 2;
const STRING: u64 = 3;
const BINARY: u64 = 4;
const ARRAY: u64 = 5;
const MAP: u64 = 6;
const NIL: u64 = 7;

fn hash_message(message: &[u8]) -> Option<u64> {
    let (tag, mut fields) = split_tag(message)?;
    let mut sum = 0_u64;
    while !fields.is_empty() {
        let (name, value, rest) = split_named(fields)?;
        if value != NONE {
            let value = hash_value(value).unwrap_or_else(|| hash_bytes(OTHER, value));
            sum = sum.wrapping_add(join(hash_bytes(STRING, name), value));
        }
        fields = rest;
    }
    Some(join(hash_bytes(STRING, tag), sum))
}

/// An array or a map that has not been read to its end.
struct Open {
    kind: u64,
    /// The number of values that are left. An entry of a map has two.
    left: u64,
    key: u64,
    hash: u64,
}

impl Open {
    fn add(&mut self, value: u64) {
        self.left -= 1;
        match self.kind {
            ARRAY => self.hash = join(self.hash, value),
            _ if self.left % 2 == 1 => self.key = value,
            _ if value == NIL => {}
            _ => self.hash = self.hash.wrapping_add(join(self.key, value)),
        }
    }
}

enum Item {
    Whole(u64),
    Open(Open),
}

/// Hashes one value of MessagePack. Open values are on the heap, because nesting has no limit.
fn hash_value(mut bytes: &[u8]) -> Option<u64> {
    let mut parents = Vec::<Open>::new();
    loop {
        let hash = match parents.pop_if(|open| open.left == 0) {
            Some(ended) => join(ended.kind, ended.hash),
            None => match read_item(&mut bytes)? {
                Item::Whole(hash) => hash,
                Item::Open(open) => {
                    parents.push(open);
                    continue;
                }
            },
        };
        match parents.last_mut() {
            Some(parent) => parent.add(hash),
            None => return bytes.is_empty().then_some(hash),
        }
    }
}

/// Passes one value of MessagePack, or the start of an array or a map.
pub(crate) fn skip_item(bytes: &mut &[u8]) -> Option<()> {
    read_item(bytes).map(drop)
}

fn read_item(bytes: &mut &[u8]) -> Option<Item> {
    let marker = *bytes.split_off_first()?;
    let open = |kind, left| {
        Item::Open(Open {
            kind,
            left,
            key: 0,
            hash: 0,
        })
    };
    let integer = |value: i128| Item::Whole(hash_bytes(INTEGER, &value.to_le_bytes()));
    let (kind, length) = match marker {
        0x00..=0x7f | 0xe0..=0xff => return Some(integer(marker.cast_signed().into())),
        0xcc..=0xcf => return Some(integer(read_number(bytes, marker - 0xcc)?.into())),
        0xd0..=0xd3 => {
            let unused = 64 - (8 << (marker - 0xd0));
            let high = read_number(bytes, marker - 0xd0)? << unused;
            return Some(integer((high.cast_signed() >> unused).into()));
        }
        0x80..=0x8f => return Some(open(MAP, 2 * u64::from(marker - 0x80))),
        0xde | 0xdf => return Some(open(MAP, 2 * read_number(bytes, marker - 0xdd)?)),
        0x90..=0x9f => return Some(open(ARRAY, (marker - 0x90).into())),
        0xdc | 0xdd => return Some(open(ARRAY, read_number(bytes, marker - 0xdb)?)),
        0xc0 => return Some(Item::Whole(NIL)),
        0xa0..=0xbf => (STRING, (marker - 0xa0).into()),
        0xd9..=0xdb => (STRING, read_number(bytes, marker - 0xd9)?),
        0xc4..=0xc6 => (BINARY, read_number(bytes, marker - 0xc4)?),
        // The kind of a boolean, a float or an extension is its marker.
        0xc1..=0xc3 => (marker.into(), 0),
        0xca | 0xcb => (marker.into(), 4 << (marker - 0xca)),
        0xc7..=0xc9 => (marker.into(), 1 + read_number(bytes, marker - 0xc7)?),
        0xd4..=0xd8 => (marker.into(), 1 + (1 << (marker - 0xd4))),
    };
    let content = bytes.split_off(..usize::try_from(length).ok()?)?;
    Some(Item::Whole(hash_bytes(kind, content)))
}

/// Reads a big-endian number of 2 to the power of `log_width` bytes.
fn read_number(bytes: &mut &[u8], log_width: u8) -> Option<u64> {
    let digits = bytes.split_off(..1 << log_width)?.iter();
    Some(digits.fold(0, |number, digit| number << 8 | u64::from(*digit)))
}

fn hash_bytes(kind: u64, bytes: &[u8]) -> u64 {
    let start = join(kind, bytes.len() as u64);
    bytes.chunks(8).fold(start, |hash, chunk| {
        let mut word = [0; 8];
        word[..chunk.len()].copy_from_slice(chunk);
        join(hash, u64::from_le_bytes(word))
    })
}

/// Hashes two numbers in their order.
fn join(first: u64, second: u64) -> u64 {
    mix(mix(first) ^ second)
}

/// One step of SplitMix64.
fn mix(number: u64) -> u64 {
    let number = number.wrapping_add(0x9e37_79b9_7f4a_7c15);
    let number = (number ^ (number >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    let number = (number ^ (number >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    number ^ (number >> 31)
}

#[cfg(test)]
mod tests {
    use std::collections::{BTreeMap, HashMap, HashSet};

    use serde::Serialize;

    use super::digest;

    fn packed(value: impl Serialize) -> Vec<u8> {
        let mut bytes = Vec::new();
        crate::encode_value(&value, &mut bytes).unwrap();
        bytes
    }

    fn of(tag: &str, fields: &[(&str, &[u8])]) -> u64 {
        let mut bytes = [&[tag.len() as u8], tag.as_bytes()].concat();
        for (name, value) in fields {
            let length = (value.len() as u32).to_le_bytes();
            bytes.extend([&[name.len() as u8], name.as_bytes(), &length, value].concat());
        }
        digest(&bytes)
    }

    fn of_value(value: impl Serialize) -> u64 {
        of("Set", &[("value", &packed(value))])
    }

    #[test]
    fn known_messages_keep_their_digests() {
        let map = BTreeMap::from([("a", Some(1)), ("b", None)]);
        let value = (-200, u64::MAX, u128::MAX, 0.5, true, "a longer string", map);
        let digests = [of("Get", &[]), of_value(7), of_value(value), digest(b"")];
        assert_eq!(
            digests,
            [
                0x3012_63cf_4494_eae0,
                0x4f3f_67ee_94e6_d2a4,
                0x1031_30f2_52fe_b2ba,
                0x5e41_ab08_7439_611e
            ]
        );
    }

    #[test]
    fn other_order_of_fields_or_entries_has_same_digest() {
        assert_eq!(
            of("Pay", &[("a", &[1]), ("b", &[2])]),
            of("Pay", &[("b", &[2]), ("a", &[1])])
        );
        let entries = || (0..100).map(|number| (number, number.to_string()));
        assert_eq!(
            of_value([entries().collect::<HashMap<_, _>>()]),
            of_value([entries().collect::<BTreeMap<_, _>>()])
        );
    }

    #[test]
    fn added_none_field_has_same_digest() {
        #[derive(Serialize)]
        struct Old {
            a: u8,
        }
        #[derive(Serialize)]
        struct New {
            b: Option<u8>,
            a: u8,
        }
        assert_eq!(of("Pay", &[]), of("Pay", &[("note", &packed(None::<u8>))]));
        assert_eq!(of_value(Old { a: 1 }), of_value(New { a: 1, b: None }));
        assert_ne!(of_value(Old { a: 1 }), of_value(New { a: 1, b: Some(0) }));
    }

    #[test]
    fn different_messages_have_different_digests() {
        let digests = [
            of("Pay", &[("a", &[1]), ("b", &[2])]),
            of("Pay", &[("a", &[2]), ("b", &[1])]),
            of("Get", &[("a", &[1]), ("b", &[2])]),
            of_value([1, 2]),
            of_value([2, 1]),
            of_value([Some(1), None]),
            of_value([None, Some(1)]),
            of_value((vec![1], vec![2, 3])),
            of_value((vec![1, 2], vec![3])),
            of_value(BTreeMap::from([(1, 2), (3, 4)])),
            of_value(BTreeMap::from([(1, 4), (3, 2)])),
            of_value(BTreeMap::from([(2, 1), (4, 3)])),
            of_value(BTreeMap::<u8, u8>::new()),
            of_value([0; 0]),
            of_value(""),
            of_value("\0"),
            of_value(-1),
            of_value(u64::MAX),
            of_value(true),
            of_value(false),
        ];
        assert_eq!(HashSet::from(digests).len(), digests.len());
    }

    #[test]
    fn truncated_or_deep_bytes_have_a_digest() {
        for marker in 0..=255 {
            for length in 0..20 {
                for filler in [0, 1, 0xff] {
                    let value = [vec![marker], vec![filler; length]].concat();
                    assert_ne!(of("A", &[("a", &value)]), digest(&value));
                }
            }
        }
        let deep = |end| of("A", &[("a", &[vec![0x91; 100_000], vec![end]].concat())]);
        assert_ne!(deep(1), deep(2));
    }
}
