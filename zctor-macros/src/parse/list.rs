//! Lists of options, separated by commas. An invalid option does not affect the others.

use proc_macro2::{Delimiter, Group, Ident, Span, TokenStream, TokenTree};

use crate::diag::Report;
use crate::editor::rust_analyzer;
use crate::tokens;
use crate::wording::shared;

/// Reports an option that is given twice, at its second place.
pub(crate) fn report_duplicate(again: Span, name: &str, report: &mut Report) {
    report.at(again, shared::given_twice(name));
}

/// One option of a list.
pub(crate) struct Entry {
    /// All tokens of the option.
    pub(crate) tokens: TokenStream,
    /// Its name, if it begins with one.
    pub(crate) key: Option<Ident>,
    pub(crate) form: Form,
}

/// The syntax of an option.
pub(crate) enum Form {
    /// `key`
    Word,
    /// `key =`
    Missing,
    /// `key = value`
    Value(TokenStream),
    /// `key(…)`
    List(TokenStream),
    /// Anything else.
    Other,
}

/// Splits a list at its commas, except for those between `<` and `>`.
pub(crate) fn entries(tokens: TokenStream) -> Vec<Entry> {
    let mut entries = Vec::new();
    let mut current: Vec<TokenTree> = Vec::new();
    let mut depth = 0usize;
    let mut before = ' ';
    for token in tokens {
        let mark = match &token {
            TokenTree::Punct(punct) => punct.as_char(),
            _ => ' ',
        };
        // In an expression, `<` is an operator, as in `1 << 20`, unless it begins a path or follows `::`.
        let in_expression = depth == 0
            && matches!(current.first(), Some(TokenTree::Ident(name)) if name == "max_active");
        match mark {
            '<' if in_expression && !matches!(before, ':' | '=') => {}
            '<' => depth += 1,
            '>' if before != '-' && before != '=' => depth = depth.saturating_sub(1),
            _ => {}
        }
        before = mark;
        if mark == ',' && depth == 0 {
            entries.extend(entry(std::mem::take(&mut current)));
        } else {
            current.push(token);
        }
    }
    entries.extend(entry(current));
    entries
}

/// Splits an entry where a comma is missing: `a = 1 b = 2`. Returns the first option and the rest.
pub(crate) fn split_missing_comma(whole: Entry) -> (Entry, Option<Entry>) {
    let all: Vec<TokenTree> = whole.tokens.clone().into_iter().collect();
    let next = all.windows(3).position(|three| {
        matches!(
            three,
            [TokenTree::Ident(_) | TokenTree::Literal(_) | TokenTree::Group(_), TokenTree::Ident(_), TokenTree::Punct(equals)]
                if equals.as_char() == '='
        )
    });
    let Some(next) = next else {
        return (whole, None);
    };
    let (first, rest) = all.split_at(next + 1);
    match (entry(first.to_vec()), entry(rest.to_vec())) {
        (Some(first), rest) => (first, rest),
        (None, _) => (whole, None),
    }
}

fn entry(tokens: Vec<TokenTree>) -> Option<Entry> {
    let all = tokens::concat(&tokens);
    let mut rest = tokens.into_iter();
    let (key, form) = match rest.next()? {
        TokenTree::Ident(key) => {
            let form = match rest.next() {
                None => Form::Word,
                Some(TokenTree::Punct(punct)) if punct.as_char() == '=' => {
                    let value = tokens::concat(rest);
                    if value.is_empty() {
                        Form::Missing
                    } else {
                        Form::Value(ungrouped(value))
                    }
                }
                Some(TokenTree::Group(group)) if group.delimiter() == Delimiter::Parenthesis => {
                    match rest.next() {
                        None => Form::List(group.stream()),
                        Some(_) => Form::Other,
                    }
                }
                Some(_) => Form::Other,
            };
            (Some(key), form)
        }
        _ => (None, Form::Other),
    };
    Some(Entry {
        tokens: all,
        key,
        form,
    })
}

/// Removes the group around the value of a metavariable. It is invisible for the compiler, and has
/// parentheses in rust-analyzer.
pub(crate) fn ungrouped(tokens: TokenStream) -> TokenStream {
    let mut trees = tokens.clone().into_iter();
    match (trees.next(), trees.next()) {
        (Some(TokenTree::Group(group)), None)
            if group.delimiter() == Delimiter::None
                || rust_analyzer::is_expanding() && is_parenthesized_value(&group) =>
        {
            ungrouped(group.stream())
        }
        _ => tokens,
    }
}

/// Returns true for parentheses around a single value, and false for a tuple.
fn is_parenthesized_value(group: &Group) -> bool {
    let mut inner = group.stream().into_iter().peekable();
    group.delimiter() == Delimiter::Parenthesis
        && inner.peek().is_some()
        && !inner.any(|tree| matches!(tree, TokenTree::Punct(comma) if comma.as_char() == ','))
}

/// Returns the token, if there is exactly one.
pub(crate) fn single(tokens: &TokenStream) -> Option<TokenTree> {
    let mut trees = tokens.clone().into_iter();
    match (trees.next(), trees.next()) {
        (Some(tree), None) => Some(tree),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use quote::quote;

    fn texts(tokens: TokenStream) -> Vec<String> {
        entries(tokens)
            .iter()
            .map(|entry| entry.tokens.to_string())
            .collect()
    }

    #[test]
    fn commas_of_generics_do_not_split() {
        assert_eq!(
            texts(quote!(Result<A, B>, error = Map<K, V>,)),
            ["Result < A , B >", "error = Map < K , V >"]
        );
        assert_eq!(texts(quote!(fn(A, B) -> C, x)), ["fn (A , B) -> C", "x"]);
    }

    #[test]
    fn shift_in_an_expression_opens_no_generics() {
        assert_eq!(texts(quote!(max_active = 1 << 20, a)).len(), 2);
        assert_eq!(texts(quote!(max_active = most::<A, B>() << 1, a)).len(), 2);
    }

    #[test]
    fn entries_get_their_forms() {
        let forms: Vec<&str> = entries(quote!(a, b =, c = 1, d(2), e::f, 5))
            .iter()
            .map(|entry| match entry.form {
                Form::Word => "word",
                Form::Missing => "missing",
                Form::Value(_) => "value",
                Form::List(_) => "list",
                Form::Other => "other",
            })
            .collect();
        assert_eq!(
            forms,
            ["word", "missing", "value", "list", "other", "other"]
        );
    }
}
