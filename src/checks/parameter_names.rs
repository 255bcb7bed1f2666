//! Compile-time checks of handlers: their parameters have the names of the variant's fields, and only
//! handlers of deferred asks have a `Reply`.
//!
//! The functions are `const` and run where the handler is compiled, since only there both the handler
//! and the enum are known. The compiler interprets them for each handler, so they avoid calls.

use zctor_runtime::{Style, Variant};

use crate::checks::types::Table;

/// Error message for parameters with other names.
struct Misnamed {
    bytes: [u8; LONGEST],
    length: usize,
}

const LONGEST: usize = 2048;

/// The bits of a fingerprint that depend on the parameters, all set if any names will do. The others
/// depend on the method.
const ANY_NAMES: u64 = 0xffff_ffff;

/// The most parameters that [`check_names`] takes.
const MOST_NAMES: usize = 16;

/// Like [`compare_names`], but faster to compile: the names are compared only if their `fingerprint`
/// is not in the table. `words` has the method, the context and the parameters, each before a NUL.
#[doc(hidden)]
#[track_caller]
pub const fn check_names<P: Table>(position: usize, fingerprint: u64, words: &str) -> usize {
    let all = P::FINGERPRINTS;
    if position < all.len() && all[position] == fingerprint {
        return 0;
    }
    search_names::<P>(position, fingerprint, words)
}

#[track_caller]
const fn search_names<P: Table>(position: usize, fingerprint: u64, words: &str) -> usize {
    let all = P::FINGERPRINTS;
    let rows = all.len();
    let mut row = position;
    while row < position + rows {
        let expected = all[row % rows];
        if expected == fingerprint || expected == fingerprint | ANY_NAMES {
            return 0;
        }
        if expected | ANY_NAMES == fingerprint | ANY_NAMES {
            break;
        }
        row += 1;
    }
    let (method, words) = split_at_nul(words);
    let (context, mut words) = split_at_nul(words);
    let (mut names, mut count) = ([""; MOST_NAMES], 0);
    while !words.is_empty() {
        (names[count], words) = split_at_nul(words);
        count += 1;
    }
    compare_names::<P>(position, method, context, names.split_at(count).0)
}

/// Panics if the parameters of a handler have other names than the fields. Returns 0 if they are
/// right, and for mistakes that the compiler reports itself: another number of parameters, an unknown
/// method, a variant without field names.
///
/// `position` is the index of the handler in its impl. `context` is the name of its context parameter, or
/// empty.
#[doc(hidden)]
#[track_caller]
pub const fn compare_names<P: Table>(
    position: usize,
    method: &str,
    context: &str,
    parameters: &[&str],
) -> usize {
    if let Some(fields) = fields_of(P::ROWS, position, method, parameters)
        && !same_names(fields, parameters)
    {
        refuse(Misnamed::new(method, context, fields, parameters).text());
    }
    0
}

/// Returns the texts before and after the first NUL.
const fn split_at_nul(text: &str) -> (&str, &str) {
    let (mut left, mut at) = (text.as_bytes(), 0);
    while let [first, rest @ ..] = left {
        if *first == 0 {
            return (text.split_at(at).0, text.split_at(at + 1).1);
        }
        (left, at) = (rest, at + 1);
    }
    (text, "")
}

/// The type `T`. Its number `N` is a constant that the compiler evaluates before it uses the type.
#[doc(hidden)]
pub type Checked<T, const N: usize> = <[T; N] as Known>::Item;

#[doc(hidden)]
pub trait Known {
    type Item;
}

impl<T, const N: usize> Known for [T; N] {
    type Item = T;
}

/// Returns the error message for a handler whose last parameter is a `Reply` although its variant is not
/// deferred: `of_an_ask` or `of_a_tell`. `position` is the index of the handler in its impl.
#[doc(hidden)]
pub const fn replies_itself<P: Table>(
    position: usize,
    method: &str,
    parameters: usize,
    of_an_ask: &'static str,
    of_a_tell: &'static str,
) -> Option<&'static str> {
    let Some(variant) = variant_of(P::ROWS, position, method) else {
        return None;
    };
    let one_too_many = variant.batch().is_none()
        && !variant.is_deferred()
        && parameters == variant.fields().len() + 1;
    match one_too_many {
        true if variant.is_ask() => Some(of_an_ask),
        true => Some(of_a_tell),
        false => None,
    }
}

/// Panics with `message` if the handler is that of a query. `position` is its index in its impl.
#[doc(hidden)]
#[track_caller]
pub const fn refuse_query<P: Table>(position: usize, method: &str, message: &str) {
    if matches!(variant_of(P::ROWS, position, method), Some(variant) if variant.is_query()) {
        refuse(message);
    }
}

/// Panics with `of_a_view` for the handler of a view, and with any `of_a_query` for another query's.
#[doc(hidden)]
#[track_caller]
pub const fn refuse_view<P: Table>(
    position: usize,
    method: &str,
    of_a_query: Option<&str>,
    of_a_view: &str,
) {
    match (variant_of(P::ROWS, position, method), of_a_query) {
        (Some(variant), _) if variant.view => refuse(of_a_view),
        (Some(variant), Some(message)) if variant.is_query() => refuse(message),
        _ => {}
    }
}

/// Returns true if the trait with this name is a part of the actor.
#[doc(hidden)]
pub const fn is_part<P: Table>(name: &str) -> bool {
    let mut parts = P::PARTS;
    while let [part, rest @ ..] = parts {
        if same_bytes(part.as_bytes(), name.as_bytes()) {
            return true;
        }
        parts = rest;
    }
    false
}

/// Panics with `message`.
#[doc(hidden)]
#[track_caller]
pub const fn refuse(message: &str) {
    panic!("{}", message);
}

/// Returns the variant with that method. Most handlers are in the order of their variants, so the search
/// begins at the handler's own index.
const fn variant_of(
    variants: &'static [Variant],
    position: usize,
    method: &str,
) -> Option<&'static Variant> {
    let mut left = variants.len();
    let mut row = position;
    while left > 0 {
        if row >= variants.len() {
            row = 0;
        }
        if same_bytes(variants[row].method().as_bytes(), method.as_bytes()) {
            return Some(&variants[row]);
        }
        row += 1;
        left -= 1;
    }
    None
}

/// Returns the names of the fields that the parameters stand for, if they have names.
const fn fields_of(
    variants: &'static [Variant],
    position: usize,
    method: &str,
    parameters: &[&str],
) -> Option<&'static [&'static str]> {
    let Some(variant) = variant_of(variants, position, method) else {
        return None;
    };
    // The fields of a batch are in the items of one parameter.
    if variant.batch().is_some() || !matches!(variant.style(), Style::Struct) {
        return None;
    }
    let fields = variant.fields();
    // Behind the fields of an ask there may be its deferred reply.
    let as_many = parameters.len() == fields.len()
        || variant.is_ask() && parameters.len() == fields.len() + 1;
    if as_many { Some(fields) } else { None }
}

impl Misnamed {
    const EMPTY: Misnamed = Misnamed {
        bytes: [0; LONGEST],
        length: 0,
    };

    const fn new(method: &str, context: &str, fields: &[&str], parameters: &[&str]) -> Misnamed {
        let (mut message, misplaced) = (Misnamed::EMPTY, all_among(fields, parameters));
        message.push("the parameters of `");
        message.push(method);
        message.push(match misplaced {
            true => "` stand in another order than",
            false => "` are not named after",
        });
        message.push(" the fields of its variant\n\n= help: write `fn ");
        message.push(method);
        message.push("(&mut self, ");
        message.list(fields, parameters);
        if !context.is_empty() {
            message.push(", ");
            message.list(&[context], &[]);
        }
        message.push(")`");
        if !misplaced {
            message
                .push("\n= help: a parameter that is not used may have a `_` in front of its name");
        }
        message
    }

    /// Lists the fields, and after them the parameters that stand for none, such as the deferred reply.
    const fn list(&mut self, fields: &[&str], parameters: &[&str]) {
        let mut position = 0;
        while position < fields.len() || position < parameters.len() {
            if position > 0 {
                self.push(", ");
            }
            self.push(match position < fields.len() {
                true => fields[position],
                false => parameters[position],
            });
            self.push(": …");
            position += 1;
        }
    }

    /// Appends the text, or nothing if there is no room for all of it.
    const fn push(&mut self, text: &str) {
        let text = text.as_bytes();
        let (_, left) = self.bytes.split_at_mut(self.length);
        if let Some((position, _)) = left.split_at_mut_checked(text.len()) {
            position.copy_from_slice(text);
            self.length += text.len();
        }
    }

    /// Returns the text.
    const fn text(&self) -> &str {
        let (message, _) = self.bytes.split_at(self.length);
        match core::str::from_utf8(message) {
            Ok(text) => text,
            Err(_) => "",
        }
    }
}

const fn same_names(fields: &[&str], parameters: &[&str]) -> bool {
    let mut position = 0;
    while position < fields.len() {
        if !same_name(fields[position].as_bytes(), parameters[position].as_bytes()) {
            return false;
        }
        position += 1;
    }
    true
}

/// Returns whether each field has its parameter somewhere.
const fn all_among(fields: &[&str], parameters: &[&str]) -> bool {
    let mut field = 0;
    while field < fields.len() {
        let mut position = 0;
        while position < parameters.len()
            && !same_name(fields[field].as_bytes(), parameters[position].as_bytes())
        {
            position += 1;
        }
        if position == parameters.len() {
            return false;
        }
        field += 1;
    }
    true
}

/// Returns true also for the unused parameters `_by` and `_` of a field `by`.
const fn same_name(field: &[u8], parameter: &[u8]) -> bool {
    match parameter {
        [b'_'] => true,
        [b'_', rest @ ..] => same_bytes(field, rest) || same_bytes(field, parameter),
        _ => same_bytes(field, parameter),
    }
}

/// Compares from the end, where names that begin alike differ.
const fn same_bytes(a: &[u8], b: &[u8]) -> bool {
    let mut left = a.len();
    if left != b.len() {
        return false;
    }
    while left > 0 {
        left -= 1;
        if a[left] != b[left] {
            return false;
        }
    }
    true
}

#[cfg(test)]
mod tests {
    use super::*;

    const TABLE: &[Variant] = &[
        Variant::new("Move", "move_to", &["0", "1"], Style::Tuple, false),
        Variant::new(
            "Transfer",
            "transfer",
            &["from", "to"],
            Style::Struct,
            false,
        ),
    ];

    fn sound(method: &str, parameters: &[&str]) -> bool {
        fields_of(TABLE, 1, method, parameters).is_none_or(|fields| same_names(fields, parameters))
    }

    #[test]
    fn parameters_are_named_after_fields() {
        assert!(sound("transfer", &["from", "to"]));
        assert!(sound("transfer", &["_from", "_"]));
        assert!(!sound("transfer", &["to", "from"]));
        assert!(!sound("transfer", &["from", "too"]));
        assert!(
            sound("transfer", &["from"]),
            "the number is for the compiler to judge"
        );
        assert!(sound("move_to", &["x", "y"]));
        assert!(same_bytes(b"", b"") && same_bytes(b"nine bytes", b"nine bytes"));
        assert!(!same_bytes(b"nine bytes", b"nine byteS"));
        assert!(!same_bytes(b"nine bytes", b"Nine bytes"));
        assert!(sound("unknown", &["x"]));
    }

    struct Bank;

    impl Table for Bank {
        const ROWS: &'static [Variant] = TABLE;
        const FINGERPRINTS: &'static [u64] = &[(1 << 32) | ANY_NAMES, (2 << 32) | 7];
        const SUPERVISES: bool = false;
    }

    #[test]
    fn names_are_compared_only_for_an_unknown_fingerprint() {
        let error = |fingerprint, names: [&'static str; 2]| {
            let words = format!("transfer\0ctx\0{}\0", names.join("\0"));
            let check = move || check_names::<Bank>(1, fingerprint, &words);
            let panic = std::panic::catch_unwind(check).err()?;
            Some(*panic.downcast::<String>().unwrap())
        };
        assert_eq!(error((2 << 32) | 7, ["a", "b"]), None);
        assert_eq!(error((1 << 32) | 7, ["a", "b"]), None);
        assert_eq!(error(2 << 32, ["from", "_"]), None);
        assert_eq!(
            error(2 << 32, ["a", "b"]).unwrap(),
            "the parameters of `transfer` are not named after the fields of its variant\n\n\
             = help: write `fn transfer(&mut self, from: …, to: …, ctx: …)`\n\
             = help: a parameter that is not used may have a `_` in front of its name"
        );
        assert_eq!(
            error(0, ["to", "from"]).unwrap(),
            "the parameters of `transfer` stand in another order than the fields of its variant\n\n\
             = help: write `fn transfer(&mut self, from: …, to: …, ctx: …)`"
        );
    }

    #[test]
    fn other_order_is_told_from_other_names() {
        assert!(all_among(&["from", "to"], &["to", "from"]));
        assert!(all_among(&["from", "to"], &["_to", "from", "reply"]));
        assert!(!all_among(&["from", "to"], &["to", "form"]));
    }

    #[test]
    fn the_fields_are_listed() {
        let message = |fields: &[&str]| {
            let mut message = Misnamed::EMPTY;
            message.push("they are ");
            message.list(fields, &["reply"]);
            message.push(".");
            message.text().to_owned()
        };
        assert_eq!(message(&[]), "they are reply: ….");
        assert_eq!(message(&["a"]), "they are a: ….");
        assert_eq!(
            message(&["a", "größe", "c"]),
            "they are a: …, größe: …, c: …."
        );
        let many = ["a_name_that_is_long"; 200];
        assert!(
            message(&many).starts_with("they are a_name"),
            "as many as there is room for"
        );
    }
}
