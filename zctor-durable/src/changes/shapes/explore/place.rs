//! [`Place`]: one position in a value, and the reading of serde's errors for it.

use crate::changes::shapes::data::Data;

/// Decodes a whole value that has the argument at this position, and returns the *echo*: what is then written
/// there. The echo is None if nothing is written, or if the surrounding value is still incomplete.
pub(in crate::changes::shapes) type Place<'a> = &'a dyn Fn(&Data) -> Answer;
pub(in crate::changes::shapes) type Answer = Result<Option<Data>, String>;

/// No type has a field or a variant with this name.
pub(super) const UNKNOWN: &str = "zctor?";

/// Returns the place of one entry of the map `base`.
pub(in crate::changes::shapes) fn entry<'a>(
    place: Place<'a>,
    base: &'a Data,
    key: &'a Data,
) -> impl Fn(&Data) -> Answer + 'a {
    move |value| Ok(place(&base.with(key, value))?.and_then(|echo| echo.get(key).cloned()))
}

/// Returns the place of a further field of a struct that may lack others.
///
/// An error does not say which struct lacks a field. So the field is given twice, and the error for the second
/// shows that the first was accepted.
pub(super) fn next_field<'a>(
    place: Place<'a>,
    base: &'a Data,
    key: &'a Data,
) -> impl Fn(&Data) -> Answer + 'a {
    move |value| match place(&base.plus(key, value).plus(key, value)) {
        Err(error) if !error.contains("duplicate field") => Err(error),
        _ => Ok(None),
    }
}

/// Returns the error for a value, or an empty string.
pub(super) fn error_of(place: Place<'_>, value: &Data) -> String {
    place(value).err().unwrap_or_default()
}

/// Returns the echo of an accepted value, or the value itself if it is omitted.
pub(super) fn echo_of(place: Place<'_>, value: &Data) -> Option<Data> {
    Some(place(value).ok()?.unwrap_or_else(|| value.clone()))
}

pub(super) fn keeps(place: Place<'_>, value: &Data) -> bool {
    echo_of(place, value).as_ref() == Some(value)
}

/// Returns the type's description of itself, such as `struct Order`.
pub(super) fn expected(place: Place<'_>) -> String {
    let error = error_of(place, &Data::Bool(true));
    error
        .split_once(", expected ")
        .unwrap_or_default()
        .1
        .to_owned()
}

/// Returns the name in an error such as "missing field `cents`".
pub(super) fn name_after<'a>(error: &'a str, words: &str) -> Option<&'a str> {
    error.split_once(words)?.1.split('`').nth(1)
}

/// Returns the names that the error for an unknown field or variant offers instead.
pub(super) fn offered(error: &str, words: &str) -> Option<Vec<Data>> {
    let (_, names) = error.split_once(words)?.1.split_once(", ")?;
    let (quoted, _) = names.rsplit_once('`').unwrap_or_default();
    Some(
        quoted
            .split('`')
            .skip(1)
            .step_by(2)
            .map(Data::text)
            .collect(),
    )
}

pub(super) fn offered_variants(place: Place<'_>) -> Option<Vec<Data>> {
    offered(&error_of(place, &Data::text(UNKNOWN)), "unknown variant")
}

/// Returns true if the errors do not depend on the value, as with an untagged enum.
pub(super) fn hides_errors(place: Place<'_>) -> bool {
    let values = [Data::Bool(true), Data::Float(0.5), Data::Bytes(vec![0xff])];
    match &Vec::from_iter(values.iter().filter_map(|value| place(value).err()))[..] {
        [] => false,
        [error] => error.contains("untagged enum"),
        [first, others @ ..] => others.iter().all(|error| error == first),
    }
}
