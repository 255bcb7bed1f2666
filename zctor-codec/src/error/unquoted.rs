//! Removes the values that serde quotes in its errors.
//!
//! It works on the text, because that is all that serde_json and a user's `map_err(Error::custom)` pass on.

/// Returns the text that follows a value, given the text that follows its opening quote.
type Skip = fn(&str) -> Option<&str>;

/// The words before each value, which end with a space and the opening quote.
const QUOTES: [(&str, Skip); 11] = [
    ("invalid type: boolean `", skip_scalar),
    ("invalid type: integer `", skip_scalar),
    ("invalid type: floating point `", skip_scalar),
    ("invalid type: character `", skip_scalar),
    ("invalid type: string \"", skip_string),
    ("invalid value: boolean `", skip_scalar),
    ("invalid value: integer `", skip_scalar),
    ("invalid value: floating point `", skip_scalar),
    ("invalid value: character `", skip_scalar),
    ("invalid value: string \"", skip_string),
    ("unknown variant `", skip_variant),
];

/// Turns `invalid type: string "4111", expected u64` into `invalid type: string, expected u64`.
pub(super) fn without_values(mut error: &str) -> String {
    let mut kept = String::new();
    loop {
        let found = QUOTES.iter().filter_map(|(words, skip)| {
            let start = error.find(words)?;
            Some((start + words.len(), skip))
        });
        let Some((value, skip)) = found.min_by_key(|(value, _)| *value) else {
            return kept + error;
        };
        kept.push_str(&error[..value - " `".len()]);
        // A value without an end was truncated.
        error = skip(&error[value..]).unwrap_or_default();
    }
}

fn skip_scalar(text: &str) -> Option<&str> {
    // The first character may be a backtick itself.
    let mut characters = text.chars();
    characters.next();
    Some(characters.as_str().split_once('`')?.1)
}

/// serde escapes a string as `Debug` does.
fn skip_string(text: &str) -> Option<&str> {
    let mut characters = text.chars();
    loop {
        match characters.next()? {
            '"' => return Some(characters.as_str()),
            '\\' => _ = characters.next(),
            _ => {}
        }
    }
}

/// serde does not escape a variant, so only the last of the possible ends is certain.
fn skip_variant(text: &str) -> Option<&str> {
    let ends = ["`, expected ", "`, there are no variants"].map(|end| text.rfind(end));
    Some(&text[ends.into_iter().max()?? + 1..])
}

#[cfg(test)]
mod tests {
    use serde::de::{Error, Unexpected};

    use crate::CodecError;

    #[test]
    fn error_has_the_kind_and_the_expectation_without_the_value() {
        let long = "4111".repeat(1_000);
        for (found, kind) in [
            (Unexpected::Bool(true), "boolean"),
            (Unexpected::Unsigned(4111), "integer"),
            (Unexpected::Signed(-4111), "integer"),
            (Unexpected::Float(41.11), "floating point"),
            (Unexpected::Char('`'), "character"),
            (Unexpected::Str(""), "string"),
            (Unexpected::Str("é\", expected 4111 \\"), "string"),
            (Unexpected::Str("unknown variant `4111"), "string"),
            (Unexpected::Str(&long), "string"),
            (Unexpected::Map, "map"),
        ] {
            let error = CodecError::invalid_type(found, &"u8").to_string();
            assert_eq!(error, format!("invalid type: {kind}, expected u8"));
            let error = CodecError::invalid_value(found, &"u8").to_string();
            assert_eq!(error, format!("invalid value: {kind}, expected u8"));
        }
    }

    #[test]
    fn unknown_variant_is_not_named() {
        for name in [
            "",
            "4111",
            "`, expected 4111",
            "`, there are no variants 4111",
        ] {
            let error = CodecError::unknown_variant(name, &["A"]).to_string();
            assert_eq!(error, "unknown variant, expected `A`");
            let error = CodecError::unknown_variant(name, &[]).to_string();
            assert_eq!(error, "unknown variant, there are no variants");
        }
    }

    #[test]
    fn nested_error_loses_its_value_even_if_truncated() {
        let error = CodecError::custom("no card (invalid type: string \"4111…");
        assert_eq!(error.to_string(), "no card (invalid type: string");
    }
}
