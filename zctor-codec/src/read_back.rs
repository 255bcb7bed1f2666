//! Checks of the values that serde reads from its own buffer: `tag`, `untagged` and `flatten`.
//!
//! There the decoder neither sees an unknown field, nor knows which variant was written. So the
//! writer decodes its own output, and compares the names of the types.
//!
//! For a replica it then appends a *seal*: the byte `0xc1`, the hash of each field name that its own
//! types drop (8 bytes, little-endian), and `0xc1` again. The reader of a sealed value refuses to
//! drop any other field. A value without a seal is not searched, because its own program may rely on
//! a loss. The seal is a stored format. Releases that do not know it ignore the bytes after a value.

use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;
use serde::de::DeserializeOwned;
use zctor::extend::guard::catch;

use crate::budget::Budget;
use crate::description::Described;
use crate::error::CodecError;
use crate::msgpack::{pack, unpack};
use crate::packed::items::{Item, NIL, hash, passed, read_item, skip_value};
use crate::packed::losses::{Losses, SENDER_BUDGET, has_unknown};
use crate::packed::tree::{Frame, Tree};
use crate::type_names::{TypeNames, count_type_names};

/// No value of MessagePack begins with this byte.
const SEAL: u8 = 0xc1;

type Rewrite = fn(&[u8]) -> Result<Vec<u8>, String>;

/// Decodes a value, and encodes it again.
fn rewrite<T: Serialize + DeserializeOwned>(bytes: &[u8]) -> Result<Vec<u8>, String> {
    let mut again = Vec::with_capacity(bytes.len());
    let written = catch(|| pack(&unpack::<T>(bytes, &Budget::unlimited())?, None, &mut again))?;
    written.map(|()| again).map_err(|error| error.to_string())
}

/// The step that follows when a replica has written a value that is not plain.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum ReadBack {
    Off,
    Check,
    Seal,
}

thread_local! {
    /// It is a thread-local, because generated code has no parameter for it.
    static READ_BACK: Cell<ReadBack> = const { Cell::new(ReadBack::Off) };
}

impl ReadBack {
    #[inline]
    pub(crate) fn current() -> ReadBack {
        READ_BACK.get()
    }

    fn during<R>(self, encode: impl FnOnce() -> R) -> R {
        /// Puts the outer setting back, even after a panic.
        struct Outer(ReadBack);

        impl Drop for Outer {
            fn drop(&mut self) {
                READ_BACK.set(self.0);
            }
        }

        let _outer = Outer(READ_BACK.replace(self));
        encode()
    }
}

/// Calls `encode`, in which the fields of a replicated actor's message are checked and sealed.
pub fn sealing<R>(encode: impl FnOnce() -> R) -> R {
    ReadBack::Seal.during(encode)
}

/// Calls `encode`, in which the reply of a replicated actor is checked. It needs no seal, because
/// a caller skips unknown fields.
pub fn checking<R>(encode: impl FnOnce() -> R) -> R {
    ReadBack::Check.during(encode)
}

/// An encoded value that has yet to be read back. That needs only its bytes.
pub struct Unchecked {
    bytes: Vec<u8>,
    names: TypeNames,
    rewrite: Rewrite,
}

impl Unchecked {
    /// Encodes a state, or returns `None` if its type needs no check.
    pub fn of<T: Serialize + DeserializeOwned>(state: &T) -> Result<Option<Self>, CodecError> {
        let reader = Described::of::<T, true>();
        (!reader.is_plain())
            .then(|| Self::new(state, reader))
            .transpose()
    }

    pub(crate) fn new<T: Serialize + DeserializeOwned>(
        value: &T,
        reader: Described,
    ) -> Result<Self, CodecError> {
        let mut bytes = Vec::new();
        let (written, names) = count_type_names(|| pack(value, Some(reader), &mut bytes));
        written.map(|()| Unchecked {
            bytes,
            names,
            rewrite: rewrite::<T>,
        })
    }

    /// Returns the encoded value.
    #[must_use]
    pub fn bytes(&self) -> &[u8] {
        &self.bytes
    }

    /// Fails if one type would be decoded as another. Returns the decoded value's bytes, if any.
    pub(crate) fn check(&self) -> Result<Option<Vec<u8>>, CodecError> {
        if self.names.is_flat() || self.names.has_handle {
            return Ok(None);
        }
        let (again, names) = count_type_names(|| (self.rewrite)(&self.bytes));
        // The receiver, or the test of a snapshot, reports a value that cannot be decoded.
        let Ok(again) = again else {
            return Ok(None);
        };
        self.names.check_decoded(&names).map(|()| Some(again))
    }

    /// Returns the bytes that must follow the value. Fails if one type would be decoded as another.
    pub fn seal(self) -> Result<Vec<u8>, CodecError> {
        // A value without fields gets no seal, because an unknown `None` must stay one byte.
        let Some(again) = self.check()?.filter(|_| self.names.has_map) else {
            return Ok(Vec::new());
        };
        let mut names = BTreeSet::new();
        if let Some((tree, dropped)) = dropped_fields(&self.bytes, &again, self.rewrite) {
            names.extend(dropped.into_iter().map(|at| tree.nodes[at].key));
        }
        let hashes = names.iter().flat_map(|it| hash(0, it).to_le_bytes());
        Ok([SEAL].into_iter().chain(hashes).chain([SEAL]).collect())
    }
}

/// Decodes a value. Fails if it is sealed, and `T` drops a field that its writer has kept.
#[inline]
pub(crate) fn unpack_sealed<T: Serialize + DeserializeOwned>(
    bytes: &[u8],
    budget: &Budget,
) -> Result<T, CodecError> {
    let value = unpack(bytes, budget)?;
    if budget.is_strict && bytes.last() == Some(&SEAL) && !Described::of::<T, true>().is_plain() {
        check_seal(bytes, &|out| pack(&value, None, out), rewrite::<T>)?;
    }
    Ok(value)
}

fn check_seal(
    bytes: &[u8],
    write: &dyn Fn(&mut Vec<u8>) -> Result<(), CodecError>,
    rewrite: Rewrite,
) -> Result<(), CodecError> {
    let (mut rest, mut again) = (bytes, Vec::new());
    let (Some(_), [SEAL, hashes @ .., SEAL]) = (skip_value(&mut rest), rest) else {
        return Ok(());
    };
    // A value that cannot be written again cannot be checked.
    if write(&mut again).is_err() {
        return Ok(());
    }
    let Some((tree, mut dropped)) = dropped_fields(passed(bytes, rest), &again, rewrite) else {
        return Ok(());
    };
    dropped.retain(|&at| {
        let name = hash(0, tree.nodes[at].key).to_le_bytes();
        !hashes.chunks(8).any(|it| it == name)
    });
    if dropped.is_empty() || !has_unknown(&tree, &dropped, &again, &rewrite) {
        return Ok(());
    }
    // The name is left out, because it may be data: the key of a flattened map.
    Err(CodecError::new(
        "a struct with `tag`, `untagged` or `flatten` has a field that this version does not know; \
         run a version that has it",
    ))
}

/// Returns the fields that are not `None`, and have no effect on the decoded value.
fn dropped_fields<'a>(
    bytes: &'a [u8],
    again: &[u8],
    rewrite: Rewrite,
) -> Option<(Tree<'a>, Vec<usize>)> {
    // A tree takes many times the memory of its bytes, and a state may be large.
    if bytes == again || !has_rarer_key(bytes, again) {
        return None;
    }
    let tree = Tree::parse(Frame::Value, bytes)?;
    let losses = Losses::find(&tree, again, &rewrite, SENDER_BUDGET);
    Some((tree, losses.fields.into_iter().collect()))
}

/// Returns true if, at some depth, a string is the key of fewer values `after` than `before`.
fn has_rarer_key(before: &[u8], after: &[u8]) -> bool {
    let mut surplus = BTreeMap::<_, isize>::new();
    for (mut bytes, step) in [(before, 1), (after, -1)] {
        visit_keys(&mut bytes, 0, &mut |key| {
            *surplus.entry(key).or_default() += step
        });
    }
    surplus.values().any(|it| *it > 0)
}

/// Passes one value, and visits the hash of each key whose value is not `None`.
fn visit_keys(bytes: &mut &[u8], depth: u64, visit: &mut dyn FnMut(u64)) -> Option<()> {
    match read_item(bytes)? {
        Item::List(length) => (0..length).try_for_each(|_| visit_keys(bytes, depth + 1, visit)),
        Item::Map(length) => (0..length).try_for_each(|_| {
            let key = read_item(&mut { *bytes })?;
            skip_value(bytes)?;
            if let (Item::Text(key), false) = (key, bytes.starts_with(NIL)) {
                visit(hash(depth, key));
            }
            visit_keys(bytes, depth + 1, visit)
        }),
        Item::Text(_) | Item::Atom(_) => Some(()),
    }
}

#[cfg(test)]
mod tests {
    use serde::Deserialize;

    use super::*;
    use crate::format::{Format, Logged};

    #[derive(Default, Serialize, Deserialize)]
    struct Credit {
        cents: u8,
        #[serde(default)]
        note: String,
    }

    #[derive(Default, Serialize, Deserialize)]
    struct Debit {
        cents: u8,
        reason: String,
    }

    #[derive(Serialize, Deserialize)]
    #[serde(untagged)]
    enum Entry {
        Credit(Credit),
        Debit(Debit),
    }

    fn write<T: Serialize + DeserializeOwned>(value: &T) -> Result<Vec<u8>, CodecError> {
        let mut bytes = Vec::new();
        Logged::write(value, &mut bytes).map(|()| bytes)
    }

    #[test]
    fn changed_string_does_not_hide_a_changed_variant() {
        let reason = "x".to_owned();
        let debit = Entry::Debit(Debit { cents: 1, reason });
        let error = checking(|| write(&debit)).unwrap_err().to_string();
        assert!(error.contains("`Debit` in it would be decoded as a `Credit`"));
    }

    #[test]
    fn changed_tag_is_an_intended_conversion() {
        #[derive(Serialize, Deserialize)]
        #[serde(tag = "type")]
        enum Order {
            #[serde(skip_deserializing)]
            V1(Debit),
            #[serde(alias = "V1")]
            V2(Credit),
        }
        checking(|| write(&Order::V1(Debit::default()))).unwrap();
    }

    #[test]
    fn reply_has_no_seal() {
        let credit = Entry::Credit(Credit::default());
        let bytes = checking(|| write(&credit)).unwrap();
        assert_eq!(bytes, write(&credit).unwrap());
        assert_eq!(
            sealing(|| write(&credit)).unwrap(),
            [bytes, vec![SEAL; 2]].concat()
        );
    }

    #[test]
    fn names_of_a_state_are_not_listed() {
        let state = [(); 3].map(|()| Entry::Credit(Credit::default()));
        let names = Unchecked::of(&state).unwrap().unwrap().names;
        assert!(names.has_map && names.maps.is_empty());
    }
}
