//! The options of `#[supervisor(…)]`: those of `#[actor(…)]`, and some more.

use proc_macro2::{Ident, TokenStream};
use quote::ToTokens;
use syn::{Lit, Path};

use super::assignment::{after_key, set};
use super::list::{Entry, Form, entries, report_duplicate};
use super::options::{each_option, shared_option};
use super::value::{self, compact};
use crate::diag::Report;
use crate::model::declared::{AutoShutdown, Backoff, Given, MaxRestarts, Options, Strategy};
use crate::model::time::Time;
use crate::wording::{options as shared, supervisor as say};

/// Reads all options. Invalid ones are reported, and have no value.
pub(crate) fn options(tokens: TokenStream, report: &mut Report) -> Options {
    let mut options = Options::default();
    each_option(tokens, report, |entry, report| {
        option(entry, &mut options, report);
    });
    options
}

fn option(entry: Entry, options: &mut Options, report: &mut Report) {
    let Some(key) = entry.key else {
        options.uncertain = true;
        report.on(entry.tokens, say::not_an_option());
        return;
    };
    let name = key.to_string();
    if name == "double" {
        report.at(key.span(), say::double());
        return;
    }
    if name == "replicated" {
        report.at(key.span(), crate::wording::replicated::supervisor());
        return;
    }
    if crate::wording::durable::OPTIONS.contains(&name.as_str()) {
        report.at(key.span(), crate::wording::durable::supervisor());
        return;
    }
    if name == "remote" {
        report.at(key.span(), crate::wording::remote::supervisor());
        return;
    }
    if crate::wording::keyed::OPTIONS.contains(&name.as_str()) {
        report.at(key.span(), crate::wording::keyed::supervisor(&name));
        return;
    }
    if shared::OPTIONS.contains(&name.as_str()) {
        shared_option(key, entry.form, entry.tokens, options, report);
        return;
    }
    if !say::OPTIONS.contains(&name.as_str()) {
        options.uncertain = true;
        report.at(key.span(), say::unknown(&name));
        return;
    }
    let own = &mut options.supervising;
    if name == "backoff" {
        if own.backoff.is_some() {
            return report_duplicate(key.span(), "backoff", report);
        }
        let value = backoff(&entry.form, &entry.tokens, report);
        let at = key.span();
        own.backoff = Some(Given { at, value });
        return;
    }
    let Some(tokens) = assigned_value(&key, &entry.form, &entry.tokens, report) else {
        options.uncertain = true;
        return;
    };
    let tokens = Some(tokens);
    match name.as_str() {
        "strategy" => set(&mut own.strategy, &key, tokens, report, strategy),
        "max_restarts" => set(&mut own.max_restarts, &key, tokens, report, max_restarts),
        "within" => set(&mut own.within, &key, tokens, report, |tokens, report| {
            positive_duration(tokens, "within", report)
        }),
        _ => set(&mut own.auto_shutdown, &key, tokens, report, auto_shutdown),
    }
}

/// Returns the tokens after the `=`.
pub(super) fn assigned_value(
    key: &Ident,
    form: &Form,
    whole: &TokenStream,
    report: &mut Report,
) -> Option<TokenStream> {
    let name = key.to_string();
    match form {
        Form::Value(tokens) => return Some(tokens.clone()),
        Form::Word | Form::Missing => report.at(key.span(), say::missing_value(&name)),
        Form::List(inner) => report.on(whole, shared::in_parentheses(&name, &compact(inner))),
        Form::Other => {
            let value = after_key(whole.clone());
            report.at(key.span(), shared::missing_equals(&name, &compact(&value)));
        }
    }
    None
}

/// Returns the value if it is a single word. Reports any other value, also a word in quotes.
pub(super) fn word(
    tokens: &TokenStream,
    option: &str,
    words: &[&str],
    report: &mut Report,
) -> Option<String> {
    if let Ok(word) = syn::parse2::<Ident>(tokens.clone()) {
        return Some(word.to_string());
    }
    let message = match syn::parse2::<Lit>(tokens.clone()) {
        Ok(Lit::Str(text)) if words.contains(&text.value().as_str()) => {
            say::quoted_word(option, &text.value())
        }
        _ => say::not_a_word(option, &compact(tokens), words),
    };
    report.on(tokens, message);
    None
}

fn strategy(tokens: &TokenStream, report: &mut Report) -> Option<Strategy> {
    Some(
        match word(tokens, "strategy", say::STRATEGIES, report)?.as_str() {
            "one_for_one" => Strategy::OneForOne,
            "one_for_all" => Strategy::OneForAll,
            "rest_for_one" => Strategy::RestForOne,
            other => {
                report.on(tokens, say::unknown_strategy(other));
                return None;
            }
        },
    )
}

fn auto_shutdown(tokens: &TokenStream, report: &mut Report) -> Option<AutoShutdown> {
    Some(
        match word(tokens, "auto_shutdown", say::AUTO_SHUTDOWNS, report)?.as_str() {
            "never" => AutoShutdown::Never,
            "any_significant" => AutoShutdown::AnySignificant,
            "all_significant" => AutoShutdown::AllSignificant,
            other => {
                report.on(tokens, say::unknown_auto_shutdown(other));
                return None;
            }
        },
    )
}

fn max_restarts(tokens: &TokenStream, report: &mut Report) -> Option<MaxRestarts> {
    match compact(tokens).as_str() {
        "unlimited" => Some(MaxRestarts::Unlimited),
        _ => number(tokens, "max_restarts", report).map(MaxRestarts::Number),
    }
}

/// Reads a number, or the path of a constant.
pub(super) fn number(
    tokens: &TokenStream,
    option: &str,
    report: &mut Report,
) -> Option<TokenStream> {
    let sound = match syn::parse2::<Lit>(tokens.clone()) {
        Ok(Lit::Int(number)) => number.suffix().is_empty() && number.base10_parse::<u32>().is_ok(),
        Ok(_) => false,
        Err(_) => syn::parse2::<Path>(tokens.clone()).is_ok_and(|path| {
            let lower = |name: &Ident| !name.to_string().contains(char::is_uppercase);
            !path.get_ident().is_some_and(lower)
        }),
    };
    if sound {
        return Some(tokens.clone());
    }
    let text = compact(tokens);
    let message = match text.trim_start_matches('-').parse::<u128>() {
        Ok(_) => say::out_of_range(option, &text, u32::MAX),
        Err(_) => say::not_a_number(option, &text),
    };
    report.on(tokens, message);
    None
}

/// Reads a duration that is not zero.
fn positive_duration(tokens: &TokenStream, option: &str, report: &mut Report) -> Option<Time> {
    if let Some(constant) = value::duration_constant(tokens, &|| say::zero(option)) {
        return Some(constant);
    }
    if let Ok(Lit::Str(text)) = syn::parse2::<Lit>(tokens.clone()) {
        match text.value().as_str() {
            "infinity" | "forever" | "unlimited" => {
                report.on(tokens, say::no_infinity(option));
                return None;
            }
            text if value::is_zero(text) => {
                report.on(tokens, say::zero(option));
                return None;
            }
            _ => {}
        }
    }
    let paste = |value: &str| format!("{option} = \"{value}\"");
    value::time_limit(tokens, &paste, report)
}

/// Reads `backoff`, `backoff(min = "200ms", max = "10s")`, or one of the two options.
fn backoff(form: &Form, whole: &TokenStream, report: &mut Report) -> Option<Backoff> {
    let inner = match form {
        Form::Word => TokenStream::new(),
        Form::List(inner) => inner.clone(),
        Form::Value(tokens) => {
            report.on(whole, say::backoff_with_equals(&compact(tokens)));
            return None;
        }
        Form::Missing | Form::Other => {
            report.on(whole, say::backoff_with_equals(""));
            return None;
        }
    };
    let (mut min, mut max): (Option<Given<Time>>, Option<Given<Time>>) = (None, None);
    let mut sound = true;
    for entry in entries(inner) {
        let (Some(key), Form::Value(tokens)) = (&entry.key, &entry.form) else {
            report.on(&entry.tokens, say::backoff_option(&compact(&entry.tokens)));
            sound = false;
            continue;
        };
        let name = key.to_string();
        let place = match name.as_str() {
            "min" => &mut min,
            "max" => &mut max,
            _ => {
                report.at(key.span(), say::backoff_option(&name));
                sound = false;
                continue;
            }
        };
        set(
            place,
            key,
            Some(tokens.clone()),
            report,
            |tokens, report| positive_duration(tokens, &name, report),
        );
    }
    let value = |given: &Option<Given<Time>>| match given {
        Some(given) => given.value.clone(),
        None => None,
    };
    sound &= [&min, &max]
        .iter()
        .all(|given| given.is_none() == value(given).is_none());
    if !sound {
        return None;
    }
    let (min, max) = (value(&min), value(&max));
    if matches!((&min, &max), (Some(Time::Known(min)), Some(Time::Known(max))) if min > max) {
        report.on(whole.to_token_stream(), say::backoff_upside_down());
        return None;
    }
    Some(Backoff { min, max })
}
