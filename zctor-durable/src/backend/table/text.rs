//! The texts of times and UUIDs, as SQLite stores them and as serde passes them on. They are a stored format.

use uuid::Uuid;
use uuid::fmt::Hyphenated;

use super::value::Type;

pub(crate) const SECOND: i64 = 1_000_000;
pub(crate) const DAY: i64 = 86_400 * SECOND;

// The calendar counts from the 1st of March of the year 0, so that a leap day ends its year.
const DAYS_TO_1970: i64 = 719_468;
const DAYS_OF_400_YEARS: i64 = 146_097;

/// Returns the time in ISO 8601. The width is fixed, so that the texts sort like their times.
pub(crate) fn format_time(of: Type, micros: i64) -> String {
    let (year, month, day) = date_of(micros.div_euclid(DAY));
    if of == Type::Date {
        return format!("{year:04}-{month:02}-{day:02}");
    }
    let (seconds, fraction) = (micros.rem_euclid(DAY) / SECOND, micros.rem_euclid(SECOND));
    let (hour, minute, second) = (seconds / 3_600, seconds / 60 % 60, seconds % 60);
    let zone = if of == Type::Timestamp { "" } else { "Z" };
    format!("{year:04}-{month:02}-{day:02}T{hour:02}:{minute:02}:{second:02}.{fraction:06}{zone}")
}

/// Reads a date with an optional time and offset, and cuts it to microseconds since 1970.
pub(crate) fn parse_time(text: &str) -> Option<i64> {
    let rest = &mut &*text;
    let date = (
        number(rest, "", 4)?,
        number(rest, "-", 2)?,
        number(rest, "-", 2)?,
    );
    let days = Some(days_of(date)).filter(|days| date_of(*days) == date)?;
    if rest.is_empty() {
        return Some(days * DAY);
    }
    *rest = rest.strip_prefix(['T', ' '])?;
    // A leap second becomes the second after it, as in PostgreSQL.
    let seconds = minutes(rest)? * 60 + number(rest, ":", 2).filter(|second| *second <= 60)?;
    let fraction = fraction(rest)?;
    Some(days * DAY + (seconds - offset(rest)? * 60) * SECOND + fraction)
}

fn number(rest: &mut &str, prefix: &str, width: usize) -> Option<i64> {
    let (digits, after) = rest.strip_prefix(prefix)?.split_at_checked(width)?;
    *rest = after;
    digits.chars().try_fold(0, |sum, digit| {
        Some(sum * 10 + i64::from(digit.to_digit(10)?))
    })
}

fn minutes(rest: &mut &str) -> Option<i64> {
    let (hour, minute) = (number(rest, "", 2)?, number(rest, ":", 2)?);
    (hour < 24 && minute < 60).then_some(hour * 60 + minute)
}

fn fraction(rest: &mut &str) -> Option<i64> {
    let Some(mut digits) = rest.strip_prefix('.') else {
        return Some(0);
    };
    *rest = digits.trim_start_matches(|digit: char| digit.is_ascii_digit());
    let width = (digits.len() - rest.len()).clamp(1, 6);
    Some((width..6).fold(number(&mut digits, "", width)?, |micros, _| micros * 10))
}

/// Reads the end of a time, in minutes east of UTC.
fn offset(text: &str) -> Option<i64> {
    if matches!(text, "" | "Z") {
        return Some(0);
    }
    let mut rest = text.strip_prefix(['+', '-'])?;
    let minutes = minutes(&mut rest).filter(|_| rest.is_empty())?;
    Some(if text.starts_with('-') {
        -minutes
    } else {
        minutes
    })
}

fn days_of((year, month, day): (i64, i64, i64)) -> i64 {
    let year = year - i64::from(month <= 2);
    let (era, year) = (year.div_euclid(400), year.rem_euclid(400));
    let day = (153 * ((month + 9) % 12) + 2) / 5 + day - 1;
    era * DAYS_OF_400_YEARS + year * 365 + year / 4 - year / 100 + day - DAYS_TO_1970
}

fn date_of(days: i64) -> (i64, i64, i64) {
    let days = days + DAYS_TO_1970;
    let era = days.div_euclid(DAYS_OF_400_YEARS);
    let day = days.rem_euclid(DAYS_OF_400_YEARS);
    let year = (day - day / 1_460 + day / 36_524 - day / 146_096) / 365;
    let day = day - (year * 365 + year / 4 - year / 100);
    let since_march = (5 * day + 2) / 153;
    let month = (since_march + 2) % 12 + 1;
    (
        era * 400 + year + i64::from(month <= 2),
        month,
        day - (153 * since_march + 2) / 5 + 1,
    )
}

/// Returns the UUID in lower case, with hyphens.
pub(crate) fn format_uuid(uuid: &[u8; 16]) -> String {
    Hyphenated::from_uuid(Uuid::from_bytes(*uuid)).to_string()
}

/// Reads a UUID with hyphens, in either case.
pub(crate) fn parse_uuid(text: &str) -> Option<[u8; 16]> {
    Some(text.parse::<Hyphenated>().ok()?.into_uuid().into_bytes())
}
