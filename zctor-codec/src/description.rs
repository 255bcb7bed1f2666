//! The description of a type's `Deserialize`. It is made once, so that a send only looks it up.
//!
//! serde does not tell a format about `skip_serializing` or `skip_deserializing`. They show only as
//! a difference between the fields that a struct writes and the fields that it reads. The two sides
//! are matched by the struct's name, so a struct that is read under another name is not checked.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, Mutex};

use serde::de::DeserializeOwned;
use zctor::extend::guard::lock;

use crate::bounded::{Dialect, MAX_DEPTH};
use crate::error::CodecError;
use crate::probe::{Aim, Shape, probe};

type Name = &'static str;

/// A type in one format. The function's address identifies it, because `TypeId` needs `'static`.
#[derive(Clone, Copy)]
pub(crate) struct Described(fn(&[usize], Aim) -> Option<Shape>);

/// The fields of a struct or of a variant, in a format that knows them by their positions.
pub(crate) struct Layout {
    pub(crate) name: Name,
    /// It is empty for a struct.
    pub(crate) variant: Name,
    /// It is `None` for a newtype variant, as which `serialize_with` shows any variant with fields.
    pub(crate) count: Option<usize>,
    /// It is empty for a tuple. The reader's keys include aliases.
    pub(crate) keys: Vec<Name>,
}

struct Description {
    is_plain: bool,
    layouts: Vec<Layout>,
}

static DESCRIPTIONS: Mutex<BTreeMap<usize, Arc<Description>>> = Mutex::new(BTreeMap::new());

/// The hashes of checks that have passed. A check whose slot was overwritten is only repeated.
static PASSED: [AtomicU64; 4096] = [const { AtomicU64::new(0) }; 4096];

/// One check of one type.
struct Check(u64);

impl Check {
    #[inline]
    fn slot(&self) -> &'static AtomicU64 {
        &PASSED[(self.0 >> 52) as usize]
    }

    #[inline]
    fn has_passed(&self) -> bool {
        self.slot().load(Relaxed) == self.0
    }

    fn pass(&self) {
        self.slot().store(self.0, Relaxed);
    }
}

impl Described {
    #[inline]
    pub(crate) fn of<T: DeserializeOwned, const EVOLVABLE: bool>() -> Described {
        Described(|path, aim| match EVOLVABLE {
            true => probe::<T>(path, Dialect::Evolvable, aim),
            false => probe::<T>(path, Dialect::Compact, aim),
        })
    }

    #[inline]
    fn check_of(self, parts: [usize; 3]) -> Check {
        let mix = |hash: u64, part: usize| {
            (hash.rotate_left(29) ^ part as u64).wrapping_mul(0x9e37_79b9_7f4a_7c15)
        };
        Check(parts.into_iter().fold(mix(0, self.0 as usize), mix))
    }

    #[inline]
    fn check_of_layout(self, name: Name, variant: Name, count: Option<usize>) -> Check {
        // The linker may give a string the address of a longer one.
        let lengths = (name.len() << 20) ^ (variant.len() << 12);
        let numbers = lengths ^ count.unwrap_or(usize::MAX);
        self.check_of([name.as_ptr().addr(), variant.as_ptr().addr(), numbers])
    }

    /// Returns true if serde reads no part of the type from its own buffer, as it does for `tag`,
    /// `untagged` and `flatten`. The decoder then sees each field, and never guesses a variant.
    #[inline]
    pub(crate) fn is_plain(self) -> bool {
        self.check_of_plain(true).has_passed()
            || !self.check_of_plain(false).has_passed() && self.look_up_plain()
    }

    #[inline]
    fn check_of_plain(self, is_plain: bool) -> Check {
        self.check_of([0, 0, usize::from(is_plain)])
    }

    #[cold]
    fn look_up_plain(self) -> bool {
        let is_plain = self.description().is_plain;
        self.check_of_plain(is_plain).pass();
        is_plain
    }

    /// Returns true if [`check`](Self::check) has lately accepted such a layout.
    #[inline]
    pub(crate) fn accepts(self, name: Name, variant: Name, count: Option<usize>) -> bool {
        self.check_of_layout(name, variant, count).has_passed()
    }

    /// Fails if the type would read the written fields into other fields.
    #[cold]
    pub(crate) fn check(self, written: &Layout) -> Result<(), CodecError> {
        let Layout {
            name,
            variant,
            count,
            ..
        } = *written;
        let description = self.description();
        let layouts = description.layouts.iter();
        let mut namesakes = layouts.filter(|it| (it.name, it.variant) == (name, variant));
        if namesakes.clone().next().is_none() || namesakes.any(|read| read.fits(written)) {
            self.check_of_layout(name, variant, count).pass();
            return Ok(());
        }
        let separator = if variant.is_empty() { "" } else { "::" };
        Err(CodecError::new(format_args!(
            "`{name}{separator}{variant}` writes other fields than it reads, so a value could \
             arrive in the wrong field; in the definition of `{name}`, leave a field out only with \
             `#[serde(skip)]`, and give each field one name for both directions"
        )))
    }

    fn description(self) -> Arc<Description> {
        let address = self.0 as usize;
        if let Some(known) = lock(&DESCRIPTIONS).get(&address) {
            return Arc::clone(known);
        }
        // The walk calls the user's code, so it must not hold the lock.
        let mut walk = Walk {
            described: self,
            path: Vec::new(),
            known: BTreeSet::new(),
            description: Description {
                is_plain: true,
                layouts: Vec::new(),
            },
        };
        walk.visit(None);
        let description = Arc::new(walk.description);
        lock(&DESCRIPTIONS).insert(address, Arc::clone(&description));
        description
    }
}

impl Layout {
    fn fits(&self, written: &Layout) -> bool {
        let mut keys = self.keys.iter();
        let is_read = |key: &Name| keys.any(|it| letters(it).eq(letters(key)));
        match (self.count, written.count) {
            (Some(read), Some(count)) => {
                read == count && (self.keys.is_empty() || written.keys.iter().all(is_read))
            }
            (read, count) => read != Some(0) && count != Some(0),
        }
    }
}

/// Returns a key without what `rename_all` changes, because that may differ by direction.
fn letters(key: &str) -> impl Iterator<Item = u8> {
    let letters = key.bytes().filter(|it| !b"_-".contains(it));
    letters.map(|it| it.to_ascii_lowercase())
}

/// A depth-first walk that enters each type once.
struct Walk {
    described: Described,
    path: Vec<usize>,
    known: BTreeSet<Shape>,
    description: Description,
}

impl Walk {
    /// `owner` has the names of the enum and the variant, if the path ends at a variant. Returns
    /// true if the type there accepts any value.
    fn visit(&mut self, owner: Option<(Name, Name)>) -> bool {
        // A variant is a step of the path, but no level of the decoder.
        let can_be_sent = self.path.len() < 2 * MAX_DEPTH as usize;
        let found = (self.described.0)(&self.path, Aim::Layout).filter(|_| can_be_sent);
        let Some(shape) = found.filter(|it| it.kind != "any") else {
            self.description.is_plain = false;
            return found.is_some();
        };
        if shape.visitor.is_some() && !self.known.insert(shape) {
            return false;
        }
        let (is_enum, mut has_any) = (shape.kind == "enum", false);
        for part in 0..shape.parts {
            self.path.push(part);
            has_any |= self.visit(is_enum.then(|| (shape.name, shape.names[part])));
            self.path.pop();
        }
        // This may be an enum with `tag` and `content`. Its decoder's error has the right remedy.
        let needs_names = has_any && shape.kind == "struct";
        let own = (!is_enum && !shape.name.is_empty()).then_some((shape.name, ""));
        if let Some((name, variant)) = owner.or(own).filter(|_| !needs_names) {
            let count = self.count(shape);
            self.description.layouts.push(Layout {
                name,
                variant,
                count,
                keys: shape.names.to_vec(),
            });
        }
        false
    }

    /// Returns the number of fields. The parts of a struct include aliases, but its positions do not.
    fn count(&self, shape: Shape) -> Option<usize> {
        let has = |index: &usize| (self.described.0)(&self.path, Aim::Position(*index)).is_some();
        match shape.kind {
            "newtype" => None,
            "struct" => Some((0..shape.parts).rfind(has).map_or(shape.parts, |it| it + 1)),
            _ => Some(shape.parts),
        }
    }
}
