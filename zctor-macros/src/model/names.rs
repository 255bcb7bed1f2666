//! Names and their spans.

use proc_macro2::{Ident, Span};

use crate::editor::rust_analyzer;
use crate::tokens::name_with_span;

/// Converts a name from camel case to snake case: `HTTPGet` is `http_get`, `GetV2` is `get_v2`.
pub(crate) fn snake_case(name: &str) -> String {
    let mut snake = String::with_capacity(name.len() + 4);
    let mut letters = name.chars().peekable();
    let mut before: Option<char> = None;
    while let Some(letter) = letters.next() {
        if letter.is_uppercase() {
            let starts_a_word = match before {
                None | Some('_') => false,
                Some(b) if b.is_uppercase() => {
                    letters.peek().is_some_and(|next| next.is_lowercase())
                }
                Some(_) => true,
            };
            if starts_a_word {
                snake.push('_');
            }
        }
        snake.extend(letter.to_lowercase());
        before = Some(letter);
    }
    snake
}

/// Returns an identifier, raw if `name` is a keyword of any edition.
///
/// Returns `None` for names that cannot be identifiers: `self`, `super`, `crate`, `_`.
pub(crate) fn identifier(name: &str, span: Span) -> Option<Ident> {
    if matches!(name, "self" | "Self" | "super" | "crate" | "_" | "") {
        return None;
    }
    let name = syn::parse_str(name).or_else(|_| syn::parse_str(&format!("r#{name}")));
    Some(name_with_span(&name.ok()?, span))
}

/// Returns the name as a string, without `r#`.
pub(crate) fn unraw(name: &Ident) -> String {
    let text = name.to_string();
    match text.strip_prefix("r#") {
        Some(rest) => rest.to_owned(),
        None => text,
    }
}

/// Returns a span that the compiler reports at `span`, but resolves as the macro's own, so that
/// lints for user code skip it.
///
/// In rust-analyzer it is the call site: there, tokens at a user's span are taken for the user's
/// own.
pub(crate) fn call_site_at(span: Span) -> Span {
    if rust_analyzer::is_expanding() {
        Span::call_site()
    } else {
        Span::call_site().located_at(span)
    }
}

/// Returns the span for tokens that an error of the compiler is to point at, as if the user had
/// written them.
///
/// In rust-analyzer it is the call site: there, tokens at a user's span are taken for the user's
/// own.
pub(crate) fn diagnostic_span(span: Span) -> Span {
    if rust_analyzer::is_expanding() {
        Span::call_site()
    } else {
        span
    }
}

/// Returns the span of a generated name that is derived from the name at `span`. Go-to-definition
/// of an editor leads there, so in rust-analyzer it is the user's own span.
pub(crate) fn definition_span(span: Span) -> Span {
    if rust_analyzer::is_expanding() {
        span
    } else {
        Span::call_site().located_at(span)
    }
}

/// Returns a name that is the same for all actors. Go-to-definition of an editor leads to `span`.
pub(crate) fn fixed_name(name: &str, span: Span) -> Ident {
    let span = if rust_analyzer::is_expanding() {
        span
    } else {
        Span::call_site()
    };
    Ident::new(name, span)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn snake_case_splits_at_words() {
        for (camel, snake) in [
            ("Add", "add"),
            ("HTTPGet", "http_get"),
            ("GetV2", "get_v2"),
            ("V2Get", "v2_get"),
            ("GetHTTP", "get_http"),
            ("A", "a"),
            ("ABc", "a_bc"),
            ("Foo_Bar", "foo_bar"),
            ("already_snake", "already_snake"),
            ("SCREAM", "scream"),
            ("Öffnen", "öffnen"),
            ("SetÖl", "set_öl"),
        ] {
            assert_eq!(snake_case(camel), snake, "{camel}");
        }
    }

    #[test]
    fn keywords_become_raw() {
        let name = |text| identifier(text, Span::call_site()).map(|name| name.to_string());
        assert_eq!(name("add").as_deref(), Some("add"));
        assert_eq!(name("type").as_deref(), Some("r#type"));
        assert_eq!(name("gen").as_deref(), Some("r#gen"));
        assert_eq!(name("async").as_deref(), Some("r#async"));
        for impossible in ["self", "super", "crate", "Self", "_"] {
            assert_eq!(name(impossible), None, "{impossible}");
        }
    }

    #[test]
    fn unraw_removes_the_raw_prefix() {
        assert_eq!(unraw(&Ident::new_raw("type", Span::call_site())), "type");
    }
}
