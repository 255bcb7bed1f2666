//! Recognizes defaults that come from a clock.
//!
//! Two calls of `today()` agree, so only the value itself can show that it varies. The rule reads no
//! clock, because a simulation must not depend on one.

use std::ops::Range;

/// From 2025 to 2100.
const SECONDS: Range<u64> = 1_735_000_000..4_100_000_000;
const DATES: [Range<u64>; 6] = [
    // Years, also in a string.
    2025..2100,
    // Days since 1970, days since the year 1, and Julian days.
    20_089..30_000,
    739_000..767_000,
    2_460_000..2_488_000,
    // Months and days without separators.
    202_501..210_000,
    20_250_101..21_000_000,
];

/// Returns true if a JSON value has a part that may be the present date or time.
pub(crate) fn looks_like_now(json: &str) -> bool {
    let digits = json.split(|it: char| !it.is_ascii_digit());
    let mut numbers = digits.filter_map(|digits| digits.parse().ok());
    numbers.any(is_instant) || json.as_bytes().windows(9).any(is_time_of_day)
}

fn is_instant(number: u64) -> bool {
    let units = [1, 1_000, 1_000_000, 1_000_000_000];
    let is_timestamp = units.iter().any(|unit| SECONDS.contains(&(number / unit)));
    let is_date = DATES.iter().any(|range| range.contains(&number));
    (is_timestamp || is_date) && !is_usual_limit(number)
}

/// Returns true for numbers such as 2048, `i32::MAX` and 25,000. `number` has several digits.
fn is_usual_limit(number: u64) -> bool {
    let step = 5 * 10_u64.pow(number.ilog10() - 1);
    number.is_power_of_two() || (number + 1).is_power_of_two() || number.is_multiple_of(step)
}

/// A setting such as `"09:30:00"` is on a quarter of an hour.
fn is_time_of_day(text: &[u8]) -> bool {
    let quarters = [b"00:00", b"15:00", b"30:00", b"45:00"];
    matches!(text, [b'"', b'0'..=b'2', _, b':', _, _, b':', _, _])
        && !quarters.iter().any(|quarter| text.ends_with(*quarter))
}
