//! The fields of a message as text, for the traces of simulations.
//!
//! The generated method that shows a message is called when the message is handled, not when it is sent: a user's
//! `Debug` may take a lock that the sender holds.
//!
//! Fields need not be `Debug`: generated code asks for [`Field::shown`], which
//! is the inherent method where a field is `Debug`, and else that of [`Hidden`].

use std::fmt::{self, Debug, Write};

use zctor_executor::util::catch_panic;
use zctor_runtime::{Kind, Protocol, Style};

/// A field of a message.
#[derive(Debug)]
pub struct Field<'a, T: ?Sized>(pub &'a T);

impl<T: Debug> Field<'_, T> {
    /// Returns the field, which is `Debug`.
    pub fn shown(&self) -> Option<&dyn Debug> {
        Some(self.0)
    }
}

/// A field that is not `Debug`.
pub trait Hidden {
    /// Returns None.
    fn shown(&self) -> Option<&dyn Debug> {
        None
    }
}

impl<T: ?Sized> Hidden for Field<'_, T> {}

/// About how many characters the fields of a message may have together.
const LENGTH: usize = 100;

/// The number of characters that each field may have in any case.
const LEAST: usize = 20;

/// Returns the fields of a message, written as in its declaration. Empty if none is
/// `Debug`.
pub(crate) fn text<P: Protocol>(envelope: &P::Envelope) -> String {
    let mut values = Vec::new();
    P::content(envelope, &mut |value| values.push(value.and_then(shown)));
    let variant = P::VARIANTS.get(P::kind(envelope).index());
    let names = match variant {
        Some(variant) if variant.style() == Style::Struct => variant.fields(),
        _ => &[],
    };
    join_fields(&values, names)
}

fn join_fields(values: &[Option<String>], names: &[&str]) -> String {
    if values.iter().all(Option::is_none) {
        return String::new();
    }
    let most = (LENGTH / values.len()).max(LEAST);
    let mut fields = Vec::new();
    for (position, value) in values.iter().enumerate() {
        let name = names.get(position).map(|name| format!("{name}: "));
        let (name, value) = (name.unwrap_or_default(), value.as_deref().unwrap_or("_"));
        fields.push(match value.char_indices().nth(most) {
            Some((end, _)) => format!("{name}{}…", &value[..end]),
            None => name + value,
        });
    }
    let text = fields.join(", ");
    if names.is_empty() {
        format!("({text})")
    } else {
        format!(" {{ {text} }}")
    }
}

/// Returns the beginning of a value's text, in one line. None if its `Debug` panics.
fn shown(value: &dyn Debug) -> Option<String> {
    let mut text = Prefix(String::new(), 0);
    catch_panic::catch(|| {
        // `Prefix` stops it with an error when the text is long enough.
        let _ = write!(text, "{value:?}");
    })?;
    Some(text.0)
}

/// Takes one character more than is shown, and no further ones.
struct Prefix(String, usize);

impl Write for Prefix {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        for character in text.chars() {
            if self.1 > LENGTH {
                return Err(fmt::Error);
            }
            let is_break = character.is_control();
            self.0.push(if is_break { ' ' } else { character });
            self.1 += 1;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_values_are_cut_and_panics_are_left_out() {
        struct Broken;
        impl Debug for Broken {
            fn fmt(&self, _: &mut fmt::Formatter<'_>) -> fmt::Result {
                panic!("on purpose");
            }
        }
        assert_eq!(shown(&"two\nlines").unwrap(), r#""two\nlines""#);
        assert_eq!(shown(&Broken), None);
        let endless = shown(&[7_u8; 1000]);
        let text = join_fields(&[endless, None], &["data", "port"]);
        assert!(text.starts_with(" { data: [7, 7, 7"), "{text}");
        assert!(text.ends_with("…, port: _ }"), "{text}");
        assert!(text.chars().count() < 80, "{text}");
        assert_eq!(join_fields(&[None], &[]), "");
        assert_eq!(join_fields(&[Some("1".to_owned())], &[]), "(1)");
    }
}
