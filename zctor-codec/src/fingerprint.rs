//! A hash of the structure of a type, as serde sees it.
//!
//! postcard writes no names and no types, so it would read a changed struct as wrong values, without
//! an error. The macro sees only the name of that struct; its `Deserialize` shows the inside. Names
//! of types and modules are not hashed, so they can change.

use std::collections::BTreeMap;

use serde::de::DeserializeOwned;

use crate::bounded::{Dialect, MAX_DEPTH};
use crate::probe::{Shape, shape_at};

/// FNV-1a with 64 bits. Unlike the hashers of std, it is the same in each build.
#[derive(Clone, Copy)]
pub(crate) struct Hash(pub(super) u64);

impl Hash {
    pub(crate) const NEW: Hash = Hash(0xcbf2_9ce4_8422_2325);

    pub(crate) fn number(self, number: u64) -> Hash {
        self.bytes(&number.to_le_bytes())
    }

    pub(crate) fn text(self, text: &str) -> Hash {
        self.number(text.len() as u64).bytes(text.as_bytes())
    }

    fn bytes(self, bytes: &[u8]) -> Hash {
        let step = |hash: u64, byte: &u8| (hash ^ u64::from(*byte)).wrapping_mul(0x100_0000_01b3);
        Hash(bytes.iter().fold(self.0, step))
    }
}

/// Returns the fingerprint of `T`.
pub(crate) fn fingerprint<T: DeserializeOwned>() -> u64 {
    let mut walk = Walk {
        shape_at: |path| shape_at::<T>(path, Dialect::Compact),
        path: Vec::new(),
        known: BTreeMap::new(),
    };
    walk.hash().0
}

/// A depth-first walk that enters each type once.
struct Walk {
    shape_at: fn(&[usize]) -> Option<Shape>,
    path: Vec<usize>,
    /// The hashes of types. While the walk is inside a type, its depth stands in for the hash.
    known: BTreeMap<Shape, Hash>,
}

impl Walk {
    fn hash(&mut self) -> Hash {
        let depth = self.path.len();
        // A variant is a step of the path, but no level of the decoder.
        let can_be_sent = depth < 2 * MAX_DEPTH as usize;
        let Some(shape) = (self.shape_at)(&self.path).filter(|_| can_be_sent) else {
            return Hash::NEW;
        };
        if shape.visitor.is_some()
            && let Some(hash) = self.known.get(&shape)
        {
            return *hash;
        }
        self.known.insert(shape, Hash::NEW.number(depth as u64));
        let mut hash = shape
            .names
            .iter()
            .fold(Hash::NEW.text(shape.kind), |hash, name| hash.text(name));
        for part in 0..shape.parts {
            self.path.push(part);
            hash = hash.number(self.hash().0);
            self.path.pop();
        }
        self.known.insert(shape, hash);
        hash
    }
}
