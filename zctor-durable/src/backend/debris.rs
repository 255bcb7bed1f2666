//! Recognizes what is copied along with a name, such as a comment, a quote or an unreplaced variable.
//!
//! `docker --env-file` keeps all of these. A store that exists under such a name is opened, but none
//! is created, because it would hide the store that was meant.

/// Quotes, separators and the brackets of placeholders.
const PUNCTUATION: &str = "\"'`“”‘’;,\\<>";

fn is_invisible(letter: char) -> bool {
    letter.is_control()
        || matches!(
            letter,
            '\u{a0}' | '\u{200b}'..='\u{200f}' | '\u{2060}' | '\u{feff}'
        )
}

/// Returns the name without a trailing comment, and without quotes and separators around it.
pub(crate) fn cleaned(name: &str) -> &str {
    let comments = [" #", "\t#", " ;", " //", " -- "].iter();
    let end = comments.filter_map(|comment| name.find(comment)).min();
    name[..end.unwrap_or(name.len())].trim_matches(|letter: char| {
        letter.is_whitespace() || is_invisible(letter) || PUNCTUATION.contains(letter)
    })
}

/// Returns true for `${NAME}`, `$(NAME)`, `$NAME`, `%NAME%`, `{name}` and `<name>`, and for what
/// templates print for a missing value. Braces around a GUID are a name.
fn has_variable(name: &str) -> bool {
    let has_between = |open, close| {
        let mut rests = name.split(open).skip(1);
        rests.any(|rest: &str| {
            let inside = rest.split_once(close).map_or("", |(inside, _)| inside);
            inside.contains(|letter: char| letter.is_alphabetic() && !letter.is_ascii_hexdigit())
        })
    };
    let follows = |sign, is_start: fn(char) -> bool| {
        (name.split(sign).skip(1)).any(|rest: &str| rest.starts_with(is_start))
    };
    let is_variable = |word: &str| {
        word.len() > 2
            && word
                .chars()
                .all(|letter| letter.is_ascii_uppercase() || letter == '_')
    };
    follows('$', |letter| {
        letter.is_ascii_uppercase() || "{(".contains(letter)
    }) || has_between('{', '}')
        || has_between('<', '>')
        || (name.rsplit_once('%'))
            .is_some_and(|(before, _)| before.split('%').skip(1).any(is_variable))
        || ["undefined", "null", "None"].contains(&name)
}

/// Returns the mistake in a name, which completes "its name has …". `clean` is the name without
/// debris.
pub(crate) fn mistake(name: &str, clean: &str) -> Option<&'static str> {
    if has_variable(name) {
        Some("a variable or a placeholder that was not replaced")
    } else if name.contains(is_invisible) {
        Some("a line break or another invisible character")
    } else if name != clean {
        Some("a comment, a quote or a separator that was copied along")
    } else {
        None
    }
}
