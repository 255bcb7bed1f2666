//! Decides whether a column sorts like the Rust type of its field, so that a range of that type can be read.
//!
//! Numbers, times, UUIDs and bytes do. Text sorts like a string, but not like most of the types that are written as
//! one: "Error" precedes "Info", and "10" precedes "9". A handwritten `Ord` is invisible here.

use std::any::type_name;

use serde::Serialize;
use serde::de::DeserializeOwned;
use zctor::extend::guard::catch;

use super::probe::{crate_and_name, probe};
use super::{decode, encode};
use crate::backend::table::layout::Column;
use crate::backend::table::value::{Type, Value};

/// A type that keeps each of these is a string or a `char`. Any other type parses its text.
const SAMPLES: [&str; 4] = ["0", "A", "a", "~"];

/// These types refuse the samples, and still sort like their text.
const CHECKED_STRINGS: [&str; 2] = ["ulid::Ulid", "url::Url"];

const REVERSED: &str = "a `Reverse` is stored as its content, so a range would select the opposite rows; give the field the content's type, and use `descending()`";
const PARSED: &str = "the type is stored as text, which does not sort like its values; use `equal` for each value, or index a field with a number, a time or a `String`";

/// Fails with the reason why a range of `T` could select other rows than it does in Rust.
pub(super) fn check<T: Serialize + DeserializeOwned>(column: &Column) -> Result<(), &'static str> {
    if type_name::<T>().contains("::cmp::Reverse<") {
        return Err(REVERSED);
    }
    if CHECKED_STRINGS
        .iter()
        .any(|name| type_name::<T>().contains(name))
    {
        return Ok(());
    }
    let keeps = |sample: &&str| {
        let cell = Value::Text((*sample).to_owned());
        let again = catch(|| encode::cell(column, &decode::cell::<T>(column, &cell)?));
        again.flatten() == Ok(cell)
    };
    let is_ordered = match crate_and_name(probe::<T>().parsed) {
        _ if column.of != Type::Text => true,
        // The digits of a time of day have fixed positions.
        Some(("chrono", "NaiveTime") | ("jiff", "Time")) => true,
        // It holds any string, but compares components.
        Some(("std", "PathBuf")) => false,
        _ => SAMPLES.iter().all(keeps),
    };
    is_ordered.then_some(()).ok_or(PARSED)
}
