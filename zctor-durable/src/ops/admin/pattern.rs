//! The *pattern* of an error: its text without the parts that differ from message to message. It is pure.
//!
//! Short numbers stay, because a status of 503 is worth a retry, and 402 is not. Times, amounts with a unit and
//! positions in a text are values however short they are.

/// A number with so many digits is considered a value, and no code.
const LONG_NUMBER: usize = 4;

/// A word with so many letters and digits may be an ID.
const LONG_WORD: usize = 8;

/// A word with so many letters may be random even with one digit or none.
const RANDOM_WORD: usize = 12;

/// The words that follow or precede a value.
const UNITS: &str =
    "ns us µs ms s sec secs second seconds millis milliseconds min minute minutes bytes";
const POSITIONS: &str = "line column position offset attempt";

const MASK: &str = "#";

/// Masks the `keys`, e-mail addresses, times, amounts, long numbers, IDs and quoted words.
pub(super) fn pattern(error: &str, keys: [&str; 2]) -> String {
    // In JSON or in the text of `Debug`, the cause itself is quoted, so only single words in quotes are values.
    let is_structured = error.contains(['{', '(']);
    let is_code = |part: &str| is_number(part) && part.len() < LONG_NUMBER;
    let is_value =
        |part: &str| !is_structured && !part.contains(' ') && part.is_ascii() && !is_code(part);
    let parts = error.split('"').enumerate();
    let parts = parts.filter(|(at, part)| at % 2 == 0 || !is_value(part));
    let words = Vec::from_iter(parts.flat_map(|(_, part)| words(part)));
    let is_among = |at: Option<usize>, list: &str| {
        let word = at.and_then(|at| words.get(at));
        word.is_some_and(|word| list.split(' ').any(|it| it.eq_ignore_ascii_case(word)))
    };
    let masked = words.iter().enumerate().map(|(at, word)| {
        let is_amount = is_number(word)
            && (is_among(Some(at + 1), UNITS) || is_among(at.checked_sub(1), POSITIONS));
        // The unit is not ASCII, so `mask_run` would not see it.
        let is_micros = word.strip_suffix("µs").is_some_and(is_number);
        match is_amount || is_micros || keys.contains(word) {
            true => MASK.to_owned(),
            // Some languages have no spaces, so a word may be a sentence with a value in it.
            false => {
                String::from_iter(runs(word, |it| it.is_ascii()).map(|run| mask_run(run, keys)))
            }
        }
    });
    Vec::from_iter(masked).join(" ")
}

/// Returns the words of a text. A colon separates them too, except in one that begins with a digit, as a time does.
fn words(text: &str) -> impl Iterator<Item = &str> {
    let is_separator = |letter: char| !letter.is_alphanumeric() && !"@._-+:".contains(letter);
    let parts = text.split(is_separator).flat_map(|part| {
        let is_time = part.starts_with(is_digit) && part.matches(':').count() > 1;
        part.split(move |letter| letter == ':' && !is_time)
    });
    let words = parts.map(|word| word.trim_matches(['.', ':']));
    words.filter(|word| !word.is_empty())
}

fn is_digit(letter: char) -> bool {
    letter.is_ascii_digit()
}

fn is_number(word: &str) -> bool {
    word.starts_with(is_digit) && word.chars().all(|it| is_digit(it) || it == '.')
}

/// Masks a run of ASCII such as `order-1234-late`.
fn mask_run(run: &str, keys: [&str; 2]) -> String {
    if !run.is_ascii() {
        return run.to_owned();
    } else if run.contains('@') || keys.contains(&run) {
        return MASK.to_owned();
    }
    // Such as `260ms`, `30.5` or `2027-01-03T02:53:07.558Z`.
    let is_amount = run.starts_with(is_digit) && !run.chars().all(is_digit);
    let long = if is_amount { 1 } else { LONG_NUMBER };
    // The groups of a UUID or of an address are one value together.
    let parts = Vec::from_iter(run.split(['.', '_', '-', '+', ':']));
    let is_hex = |part: &str| part.bytes().all(|it| it.is_ascii_hexdigit());
    let values = parts.chunk_by(|one, next| is_hex(one) && is_hex(next));
    Vec::from_iter(values.map(|value| mask_value(&value.concat(), long))).join("-")
}

/// Masks an ID, or else each number with at least `long` digits.
fn mask_value(value: &str, long: usize) -> String {
    let numbers = Vec::from_iter(runs(value, is_digit).filter(|run| run.starts_with(is_digit)));
    let is_id = match numbers[..] {
        [] => {
            let capitals = value.bytes().filter(u8::is_ascii_uppercase).count();
            value.len() >= RANDOM_WORD && (value.len().div_ceil(4)..value.len()).contains(&capitals)
        }
        _ if value.len() < LONG_WORD => false,
        // A random string has few digits, unlike `order12345timeout`.
        [only] => {
            value.len() >= RANDOM_WORD && only.len() < 3
                || value.bytes().all(|it| it.is_ascii_hexdigit())
        }
        _ => true,
    };
    if is_id {
        return MASK.to_owned();
    }
    let is_long = |run: &str| run.starts_with(is_digit) && run.len() >= long;
    String::from_iter(runs(value, is_digit).map(|run| if is_long(run) { MASK } else { run }))
}

/// Splits a text wherever `class` changes.
fn runs(mut text: &str, class: impl Fn(char) -> bool) -> impl Iterator<Item = &str> {
    std::iter::from_fn(move || {
        let first = class(text.chars().next()?);
        let end = text.find(|letter| class(letter) != first);
        let run;
        (run, text) = text.split_at(end.unwrap_or(text.len()));
        Some(run)
    })
}

#[cfg(test)]
mod tests {
    use super::pattern;

    fn have_one_pattern([one, other]: [&str; 2]) -> bool {
        pattern(one, ["7", "ann"]) == pattern(other, ["812", "bob"])
    }

    #[test]
    fn errors_that_differ_only_in_values_have_one_pattern() {
        for pair in [
            [
                "order 7 of ann: timeout after 30.125 s",
                "order 812 of bob: timeout after 29.007 s",
            ],
            ["no mailbox a.b@example.org.", "no mailbox c@example.com."],
            [
                "no item \"tea\" in req_8fK2mQx1",
                "no item \"jam\" in req_LkdIwHu7ixZtPaBcq",
            ],
            [
                "at 550e8400-e29b-41d4-a716-446655440000",
                "at abcdabcd-abcd-4bcd-abcd-abcdabcdabcd",
            ],
            ["订单1000支付超时", "订单123456支付超时"],
            [
                "2027-01-03T02:53:07.558Z down",
                "2027-01-04T11:04:53.001Z down",
            ],
            [
                "Date: 03 Jan 2027 02:53:07 GMT",
                "Date: 03 Jan 2027 11:04:53 GMT",
            ],
            ["timed out after 260ms", "timed out after 1003ms"],
            ["timed out after 30.791s", "timed out after 9.1s"],
            ["timed out after 12.5µs", "timed out after 7µs"],
            ["retry after 26 seconds", "retry after 3 seconds"],
            ["at line 1 column 347", "at line 12 column 5"],
            ["id=req_LkdIwHuixZtPaB", "id=req_a7bcdefgHijklm"],
            [
                "order-1000-late at 10.0.0.1:5432",
                "order-1001-late at 10.0.12.7:6432",
            ],
        ] {
            assert!(have_one_pattern(pair), "{pair:?}");
        }
    }

    #[test]
    fn codes_and_words_beside_a_value_stay() {
        for pair in [
            ["HTTP 503", "HTTP 402"],
            ["HTTP/1.1 503", "HTTP/1.1 402"],
            ["status_code=503", "status_code=402"],
            ["statusCode503", "statusCode402"],
            [r#"{"statusCode":503}"#, r#"{"statusCode":402}"#],
            [r#"{"error":"declined"}"#, r#"{"error":"busy"}"#],
            ["it is down", "it is full"],
            ["status:503 after 260ms", "status:402 after 260ms"],
            ["status \"503\"", "status \"402\""],
            ["503: no", "402: no"],
            ["ConnectionRefusedError", "ConnectionAbortedError"],
            ["INSUFFICIENTFUNDS", "AUTHENTICATIONFAILED"],
            ["订单1000支付超时", "订单1000余额不足"],
            ["error: \"支付超时\"", "error: \"余额不足\""],
            ["order12345timeout", "order12345declined"],
            ["order-1000-late", "order-1000-lost"],
        ] {
            assert!(!have_one_pattern(pair), "{pair:?}");
        }
    }
}
