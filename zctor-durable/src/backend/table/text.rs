//! The texts of times and UUIDs, as SQLite stores them and as serde passes them on. They are a stored format.

use std::borrow::Cow;

use jiff::SignedDuration;
use jiff::civil::DateTime;
use jiff::fmt::temporal::Pieces;
use uuid::Uuid;
use uuid::fmt::Hyphenated;

use super::value::Type;

pub(crate) const SECOND: i64 = 1_000_000;
pub(crate) const DAY: i64 = 86_400 * SECOND;

const EPOCH: DateTime = DateTime::constant(1970, 1, 1, 0, 0, 0, 0);
/// The calendar repeats after 400 years.
const CYCLE: i64 = 146_097 * DAY;

/// Returns the time in ISO 8601. The width is fixed, so that the texts sort like their times.
pub(crate) fn format_time(of: Type, micros: i64) -> String {
    // The years of jiff end at 9999, and another program can store later ones in PostgreSQL.
    let time = EPOCH + SignedDuration::from_micros(micros.rem_euclid(CYCLE));
    let year = i64::from(time.year()) + 400 * micros.div_euclid(CYCLE);
    let date = format_args!("{year:04}-{:02}-{:02}", time.month(), time.day());
    match of {
        Type::Date => date.to_string(),
        Type::Timestamp => format!("{date}T{:.6}", time.time()),
        _ => format!("{date}T{:.6}Z", time.time()),
    }
}

/// Reads a date with an optional time and offset, and cuts it to microseconds since 1970.
pub(crate) fn parse_time(text: &str) -> Option<i64> {
    let text = cut_to_nanoseconds(text);
    let pieces = Pieces::parse(text.as_bytes()).ok()?;
    // The offset of a named zone is unknown here.
    if pieces.time_zone_annotation().is_some() {
        return None;
    }
    let local = pieces.date().to_datetime(pieces.time().unwrap_or_default());
    let micros = i64::try_from(local.duration_since(EPOCH).as_nanos().div_euclid(1_000)).ok()?;
    let offset = pieces.to_numeric_offset().map_or(0, |it| it.seconds());
    // A leap second becomes the second after it, as in PostgreSQL. jiff reads it as the second before it.
    let is_leap_second = text.get(16..19) == Some(":60");
    Some(micros + (i64::from(is_leap_second) - i64::from(offset)) * SECOND)
}

/// Drops the digits of a fraction after the ninth, which jiff would refuse.
fn cut_to_nanoseconds(text: &str) -> Cow<'_, str> {
    let (seconds, rest) = text.split_once('.').unwrap_or_default();
    let zone = rest.trim_start_matches(|it: char| it.is_ascii_digit());
    if rest.len() - zone.len() > 9 {
        return format!("{seconds}.{rest:.9}{zone}").into();
    }
    text.into()
}

/// Returns the UUID in lower case, with hyphens.
pub(crate) fn format_uuid(uuid: &[u8; 16]) -> String {
    Hyphenated::from_uuid(Uuid::from_bytes(*uuid)).to_string()
}

/// Reads a UUID with hyphens, in either case.
pub(crate) fn parse_uuid(text: &str) -> Option<[u8; 16]> {
    Some(text.parse::<Hyphenated>().ok()?.into_uuid().into_bytes())
}

#[cfg(test)]
mod tests {
    use super::*;

    const YEAR_0: i64 = -719_528 * DAY;
    const YEAR_10000: i64 = 2_932_897 * DAY;
    const LEAP_DAY_2024: i64 = 19_782 * DAY;

    #[test]
    fn times_at_the_edges_have_their_stored_texts() {
        for (micros, text) in [
            (YEAR_0, "0000-01-01T00:00:00.000000Z"),
            (YEAR_0 + 366 * DAY, "0001-01-01T00:00:00.000000Z"),
            (-25_508 * DAY - 1, "1900-02-28T23:59:59.999999Z"),
            (-25_508 * DAY, "1900-03-01T00:00:00.000000Z"),
            (-1, "1969-12-31T23:59:59.999999Z"),
            (0, "1970-01-01T00:00:00.000000Z"),
            (11_016 * DAY + 10, "2000-02-29T00:00:00.000010Z"),
            (CYCLE - 1, "2369-12-31T23:59:59.999999Z"),
            (CYCLE, "2370-01-01T00:00:00.000000Z"),
            (YEAR_10000 - 1, "9999-12-31T23:59:59.999999Z"),
        ] {
            for (of, text, read) in [
                (Type::Timestamptz, text, micros),
                (Type::Timestamp, &text[..26], micros),
                (Type::Date, &text[..10], micros.div_euclid(DAY) * DAY),
            ] {
                assert_eq!(format_time(of, micros), text);
                assert_eq!(parse_time(text), Some(read), "{text}");
            }
        }
    }

    #[test]
    fn times_that_only_other_programs_store_have_texts_too() {
        for (micros, text) in [
            (i64::MIN, "-290308-12-21T19:59:05.224192Z"),
            (YEAR_0 - 1, "-001-12-31T23:59:59.999999Z"),
            (YEAR_10000, "10000-01-01T00:00:00.000000Z"),
            (i64::MAX, "294247-01-10T04:00:54.775807Z"),
        ] {
            assert_eq!(format_time(Type::Timestamptz, micros), text);
        }
    }

    #[test]
    fn other_spellings_of_times_are_read() {
        const MINUTE: i64 = 60 * SECOND;
        for (text, micros) in [
            ("2024-02-29 00:00:00", LEAP_DAY_2024),
            ("2024-02-29T00:00:00-00:00", LEAP_DAY_2024),
            ("2024-02-29T01:30:00.5+01:30", LEAP_DAY_2024 + SECOND / 2),
            ("2024-02-28T23:59:60Z", LEAP_DAY_2024),
            ("2024-02-29T00:00:60.000001", LEAP_DAY_2024 + MINUTE + 1),
            ("1969-12-31T23:59:59.999999999Z", -1),
            ("1970-01-01T00:01:00.000001999999+00:01", 1),
            ("0000-01-01T00:00:00+23:59", YEAR_0 - DAY + MINUTE),
            ("9999-12-31T23:59:60-23:59", YEAR_10000 + DAY - MINUTE),
        ] {
            assert_eq!(parse_time(text), Some(micros), "{text}");
        }
    }

    #[test]
    fn impossible_or_ambiguous_times_are_refused() {
        for text in [
            "",
            "1900-02-29",
            "2023-02-29",
            "2024-13-01",
            "202ä-01-01",
            "2024-01-01T24:00:00",
            "2024-01-01T00:00:61",
            "2024-01-01T00:00:00.Z",
            "2024-01-01T00:00:00Z ",
            "2024-01-01T00:00:00[Europe/Paris]",
        ] {
            assert_eq!(parse_time(text), None, "{text}");
        }
    }
}
