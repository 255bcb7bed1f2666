//! Keys, and the enums that have one.

use std::fmt::{self, Debug, Write};
use std::hash::Hash;
use std::sync::Arc;
use std::time::Duration;

use zctor::extend::guard::plain;
use zctor::{Handle, Protocol};

/// A type that can be the key of an actor, such as a string, an integer, a `Uuid` or a tuple.
#[diagnostic::on_unimplemented(
    message = "`{Self}` cannot be the key of an actor",
    label = "a key must be `Clone + Eq + Hash + Debug + Send + Sync + 'static`",
    note = "add `#[derive(Clone, Debug, PartialEq, Eq, Hash)]` to a type of your own"
)]
pub trait Key: Clone + Eq + Hash + Debug + Send + Sync + 'static {}

#[diagnostic::do_not_recommend]
impl<K: Clone + Eq + Hash + Debug + Send + Sync + 'static> Key for K {}

/// The enum of a keyed actor. `#[actor(key = …)]` implements this trait, so use it only as a bound.
#[diagnostic::on_unimplemented(
    message = "`{Self}` is not a keyed actor",
    label = "this needs an actor for each key",
    note = "give the enum a key type, for example `#[actor(key = String)]`"
)]
pub trait KeyedActor: Protocol<Handle: From<Handle<Self>>> {
    /// The type of the key.
    type Key: Key;
    /// The option `idle`.
    #[doc(hidden)]
    const IDLE: Option<Duration> = None;
    /// The option `max_active`.
    #[doc(hidden)]
    const MAX_ACTIVE: Option<usize> = None;
}

/// A value that stands for a key of the type `K`: the key, a reference to it, or a `&str` for a
/// string key. A borrowed key is copied only if its actor does not exist yet.
///
/// An implementation must hash like the key that it stands for.
#[diagnostic::on_unimplemented(
    message = "`{Self}` is not a key of this actor",
    label = "expected `{K}`, or a reference to it"
)]
pub trait AsKey<K>: Hash {
    /// Returns true if this stands for `key`.
    fn is(&self, key: &K) -> bool;
    /// Returns the key.
    fn into_key(self) -> K;
}

impl<K: Key> AsKey<K> for K {
    #[inline]
    fn is(&self, key: &K) -> bool {
        self == key
    }

    fn into_key(self) -> K {
        self
    }
}

impl<K: Key> AsKey<K> for &K {
    #[inline]
    fn is(&self, key: &K) -> bool {
        *self == key
    }

    fn into_key(self) -> K {
        self.clone()
    }
}

macro_rules! str_as_key {
    ($($key:ty),*) => {$(
        impl AsKey<$key> for &str {
            #[inline]
            fn is(&self, key: &$key) -> bool {
                **self == **key
            }

            fn into_key(self) -> $key {
                self.into()
            }
        }
    )*};
}

str_as_key!(String, Box<str>, Arc<str>);

/// The number of bytes after which a key is cut in labels.
const MAX_TEXT: usize = 120;

/// Returns a key as labels show it. Formatting stops at the limit, so a long key costs no more.
pub(crate) fn text(key: &impl Debug) -> String {
    let mut text = Cut(String::new());
    if write!(text, "{key:?}").is_err() {
        text.0.push('…');
    }
    // A hand-written `Debug` may not escape control characters.
    if text.0.contains(char::is_control) {
        return plain(&text.0);
    }
    text.0
}

struct Cut(String);

impl Write for Cut {
    fn write_str(&mut self, more: &str) -> fmt::Result {
        let fits = more.floor_char_boundary(MAX_TEXT - self.0.len());
        self.0.push_str(&more[..fits]);
        if fits < more.len() {
            return Err(fmt::Error);
        }
        Ok(())
    }
}
