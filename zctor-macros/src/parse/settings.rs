//! Attributes with named options: `#[breaker(failures = 5, recovery = "30s")]`.

use proc_macro2::{Ident, TokenStream, TokenTree};
use syn::{Lit, Path};

use super::list::{Entry, Form, report_duplicate, single};
use super::value::{self, DurationErrors};
use crate::diag::{Message, Report};
use crate::model::declared::{Setting, Settings, Value};
use crate::model::time::Time;
use crate::tokens::compact;
use crate::wording::{flow as say, values};

/// An attribute and its options.
pub(super) struct Mark {
    pub(super) name: &'static str,
    pub(super) keys: &'static [Key],
    /// Names of the options in other libraries, each with the valid name.
    pub(super) foreign: &'static [(&'static [&'static str], &'static str)],
}

pub(super) struct Key {
    pub(super) name: &'static str,
    pub(super) wants: Wants,
    /// An example of the value.
    pub(super) example: &'static str,
}

#[derive(Clone, Copy)]
pub(super) enum Wants {
    /// A number from 1 to this one.
    Number(u64),
    Duration,
    Path,
    Word(&'static [&'static str]),
    /// The name or the index of a field.
    Field,
    /// No value: the name alone turns the option on.
    Nothing,
}

/// Reads all options, each at most once. Invalid ones are reported, and have no value.
pub(super) fn settings(mark: &Mark, entries: Vec<Entry>, report: &mut Report) -> Settings {
    let mut settings = Settings::default();
    for entry in entries {
        let Some(name) = &entry.key else {
            let text = compact(&entry.tokens);
            report.on(
                &entry.tokens,
                say::not_an_option(mark.name, &text, &names(mark)),
            );
            settings.uncertain = true;
            continue;
        };
        let Some(key) = mark.keys.iter().find(|key| name == key.name) else {
            let word = name.to_string();
            report.at(
                name.span(),
                say::unknown_option(mark.name, &word, foreign(mark, &word), &names(mark)),
            );
            settings.uncertain = true;
            continue;
        };
        if settings.given(key.name).is_some() {
            report_duplicate(name.span(), key.name, report);
            continue;
        }
        let value = value_tokens(key, name, &entry, report)
            .and_then(|value| read_value(key, &value, report));
        settings.uncertain |= value.is_none();
        settings.all.push(Setting {
            name: key.name,
            at: name.span(),
            value,
        });
    }
    settings
}

fn names(mark: &Mark) -> Vec<&'static str> {
    mark.keys.iter().map(|key| key.name).collect()
}

fn foreign(mark: &Mark, word: &str) -> Option<&'static str> {
    let lower = word.to_lowercase();
    let found = mark
        .foreign
        .iter()
        .find(|(words, _)| words.contains(&lower.as_str()));
    found.map(|(_, key)| *key)
}

/// Returns the tokens after the `=`.
fn value_tokens(
    key: &Key,
    name: &Ident,
    entry: &Entry,
    report: &mut Report,
) -> Option<TokenStream> {
    match &entry.form {
        Form::Word if matches!(key.wants, Wants::Nothing) => return Some(TokenStream::new()),
        _ if matches!(key.wants, Wants::Nothing) => {
            report.on(&entry.tokens, say::needless_value(key.name))
        }
        Form::Value(tokens) => return Some(tokens.clone()),
        Form::Word | Form::Missing | Form::Other => {
            report.at(name.span(), say::missing_value(key.name, key.example))
        }
        Form::List(inner) => report.on(
            &entry.tokens,
            say::value_in_parentheses(key.name, &compact(inner)),
        ),
    }
    None
}

fn read_value(key: &Key, tokens: &TokenStream, report: &mut Report) -> Option<Value> {
    match key.wants {
        Wants::Number(most) => number(key, most, tokens, report).map(Value::Number),
        Wants::Duration => duration(key, tokens, report).map(Value::Duration),
        Wants::Path => match syn::parse2::<Path>(tokens.clone()) {
            Ok(path) => Some(Value::Path(path)),
            Err(_) => {
                report.on(
                    tokens,
                    say::not_a_path(key.name, &compact(tokens), key.example),
                );
                None
            }
        },
        Wants::Nothing => Some(Value::Word(key.name)),
        Wants::Field => field(key, tokens, report).map(Value::Field),
        Wants::Word(words) => word(key, words, tokens, report).map(Value::Word),
    }
}

/// Reads a positive number, or a constant.
pub(super) fn number(
    key: &Key,
    most: u64,
    tokens: &TokenStream,
    report: &mut Report,
) -> Option<TokenStream> {
    let message = match syn::parse2::<Lit>(tokens.clone()) {
        Ok(Lit::Int(number)) if !number.suffix().is_empty() => {
            say::number_with_suffix(key.name, number.base10_digits(), number.suffix())
        }
        Ok(Lit::Int(number)) => match number.base10_parse::<u64>() {
            Ok(0) => say::zero(key.name, key.example),
            Ok(value) if value > most => say::too_much(key.name, number.base10_digits(), most),
            Ok(_) => return Some(tokens.clone()),
            Err(_) => say::too_much(key.name, number.base10_digits(), most),
        },
        Ok(Lit::Str(text)) if text.value().parse::<u64>().is_ok() => {
            say::quoted_number(key.name, &text.value())
        }
        Err(_) if let Some(constant) = value::constant(tokens) => return Some(constant),
        _ => say::not_a_number(key.name, &compact(tokens), key.example),
    };
    report.on(tokens, message);
    None
}

fn field(key: &Key, tokens: &TokenStream, report: &mut Report) -> Option<TokenStream> {
    let message = match (single(tokens), syn::parse2::<Lit>(tokens.clone())) {
        (Some(TokenTree::Ident(_)), _) => return Some(tokens.clone()),
        (_, Ok(Lit::Int(number))) if number.suffix().is_empty() => return Some(tokens.clone()),
        (_, Ok(Lit::Str(text))) => say::quoted_word(key.name, &text.value()),
        _ => say::not_a_field(key.name, &compact(tokens), key.example),
    };
    report.on(tokens, message);
    None
}

fn duration(key: &Key, tokens: &TokenStream, report: &mut Report) -> Option<Time> {
    let zero = || say::zero(key.name, key.example);
    let span = DurationErrors {
        usual: key.example.trim_matches('"'),
        zero: &zero,
        too_long: &values::too_long,
    };
    let paste = |value: &str| format!("{} = \"{value}\"", key.name);
    value::read_duration(tokens, &span, &paste, report)
}

fn word(
    key: &Key,
    words: &[&'static str],
    tokens: &TokenStream,
    report: &mut Report,
) -> Option<&'static str> {
    let find = |word: &str| words.iter().copied().find(|one| *one == word);
    let message: Message = match (single(tokens), syn::parse2::<Lit>(tokens.clone())) {
        (Some(TokenTree::Ident(word)), _) => {
            let word = word.to_string();
            match find(&word) {
                Some(word) => return Some(word),
                None => say::unknown_word(key.name, &word, words),
            }
        }
        (_, Ok(Lit::Str(text))) if find(&text.value()).is_some() => {
            say::quoted_word(key.name, &text.value())
        }
        _ => say::unknown_word(key.name, &compact(tokens), words),
    };
    report.on(tokens, message);
    None
}
