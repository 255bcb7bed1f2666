//! Keys, and the enums that have one.

use std::fmt::{self, Debug, Write};
use std::hash::Hash;
use std::sync::Arc;
use std::time::Duration;

use unicode_ident::{is_xid_continue, is_xid_start};
use zctor::Handle;
use zctor::extend::guard::plain;
use zctor::protocols::Protocol;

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
    note = "give the enum a key type, for example `#[actor(key = String)]`",
    note = "a worker has no key: it is started with `worker`, and `ctx.job` gives it all that a job needs"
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
    label = "expected `{K}`, or a reference to it",
    note = "pass a value of the type in `#[actor(key = …)]` on the enum",
    note = "a key must also be `Clone + Eq + Hash + Debug`"
)]
pub trait AsKey<K>: Hash {
    /// Returns true if this stands for `key`.
    fn is(&self, key: &K) -> bool;
    /// Returns the key.
    fn into_key(self) -> K;
}

/// The key of no actor.
#[derive(Debug)]
pub enum NoKey {}

// In `ctx.tell(key, message)` the enum follows the key. If a type has only one impl, the compiler infers
// the enum's key from it, and reports a wrong key without the message above. An impl for all types would
// conflict with users' generic ones.
macro_rules! second_impl {
    ($($key:ty),*) => {$(
        #[doc(hidden)]
        #[diagnostic::do_not_recommend]
        impl AsKey<NoKey> for $key {
            fn is(&self, key: &NoKey) -> bool {
                match *key {}
            }

            fn into_key(self) -> NoKey {
                unreachable!("no enum has this key")
            }
        }
    )*};
}
second_impl!(i32, i64, u32, u64, usize, String);

#[diagnostic::do_not_recommend]
impl<K: Key> AsKey<K> for K {
    #[inline]
    fn is(&self, key: &K) -> bool {
        self == key
    }

    fn into_key(self) -> K {
        self
    }
}

#[diagnostic::do_not_recommend]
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
        #[diagnostic::do_not_recommend]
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

/// Returns the text by which equal keys are told apart, or `None` if the key has none.
pub(crate) type Spelling<K> = fn(&K) -> Option<String>;

/// The number of bytes after which a key is cut in labels.
const MAX_TEXT: usize = 120;

/// Returns a key as labels show it. Formatting stops at the limit, so a long key costs no more.
pub fn text(key: &impl Debug) -> String {
    let mut text = Cut(String::new());
    if write!(text, "{key:?}").is_err() {
        text.0.push('…');
    }
    if text.0.contains("\\u{") {
        text.0 = with_marks(&text.0);
    }
    // A hand-written `Debug` may not escape control characters.
    if text.0.contains(char::is_control) {
        return plain(&text.0);
    }
    text.0
}

/// Restores the combining marks that `Debug` escapes. Without them, keys in Hindi or Thai could be
/// neither read nor searched for. Other characters that it escapes stay escaped.
fn with_marks(escaped: &str) -> String {
    let (mut text, mut rest) = (String::new(), escaped);
    while let Some((before, after)) = rest.split_once('\\') {
        text.push_str(before);
        let mark = after.strip_prefix("u{").and_then(|after| {
            let (digits, after) = after.split_once('}')?;
            let mark = char::from_u32(u32::from_str_radix(digits, 16).ok()?)?;
            // A mark can continue an identifier, but not begin one. So can the two invisible joiners.
            let is_joiner = matches!(mark, '\u{200c}' | '\u{200d}');
            (is_xid_continue(mark) && !is_xid_start(mark) && !is_joiner).then_some((mark, after))
        });
        let (letter, after) = mark.unwrap_or(('\\', after));
        text.push(letter);
        rest = after;
        // The second half of an escaped backslash begins no escape.
        if let (None, Some(after)) = (mark, rest.strip_prefix('\\')) {
            text.push('\\');
            rest = after;
        }
    }
    text + rest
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

#[cfg(test)]
mod tests {
    use super::text;

    #[test]
    fn marks_are_shown_and_invisible_characters_are_not() {
        assert_eq!(text(&"हिन्दी"), "\"हिन्दी\"");
        assert_eq!(text(&"a\u{202e}\n"), r#""a\u{202e}\n""#);
        assert_eq!(text(&"a\u{200d}"), r#""a\u{200d}""#);
        assert_eq!(text(&r"\u{94d}"), r#""\\u{94d}""#);
    }
}
