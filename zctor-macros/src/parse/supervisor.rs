//! The options of `#[supervisor(…)]`: those of `#[actor(…)]`, and some more.

use proc_macro2::{Ident, TokenStream};
use syn::Lit;

use super::list::{Form, Named, entries};
use super::options::{each_option, shared_option};
use super::value;
use crate::diag::{Message, Report};
use crate::model::declared::{AutoShutdown, Backoff, Given, MaxRestarts, Options, Strategy};
use crate::model::time::Time;
use crate::tokens::compact;
use crate::wording::{durable, keyed, options as shared, remote, replicated, supervisor as say};

/// Reads all options. Invalid ones are reported, and have no value.
pub(crate) fn options(tokens: TokenStream, report: &mut Report) -> Options {
    each_option(tokens, say::not_an_option, option, report)
}

fn option(it: Named<'_>, options: &mut Options, report: &mut Report) {
    let own = &mut options.supervising;
    let at = it.key.span();
    match it.key.to_string().as_str() {
        "strategy" => it.assign(&mut own.strategy, report, strategy),
        "max_restarts" => it.assign(&mut own.max_restarts, report, max_restarts),
        "within" => it.set(&mut own.within, report, positive_duration),
        "auto_shutdown" => it.assign(&mut own.auto_shutdown, report, auto_shutdown),
        "backoff" => it.set(&mut own.backoff, report, backoff),
        "double" => report.at(at, say::double()),
        "replicated" => report.at(at, replicated::supervisor()),
        "remote" => report.at(at, remote::supervisor()),
        name if durable::OPTIONS.contains(&name) => report.at(at, durable::supervisor()),
        name if keyed::OPTIONS.contains(&name) => report.at(at, keyed::supervisor(name)),
        name if shared::OPTIONS.contains(&name) => shared_option(it, options, report),
        name => {
            options.uncertain = true;
            report.at(at, say::unknown(name));
        }
    }
}

/// Reads one of the `words`, and returns what it stands for.
pub(super) fn word<T: Copy>(
    tokens: &TokenStream,
    option: &str,
    words: &[(&str, T)],
    unknown: fn(&str) -> Message,
    report: &mut Report,
) -> Option<T> {
    let find = |word: &str| words.iter().find(|(name, _)| *name == word);
    let text = compact(tokens);
    if let Some((_, value)) = find(&text) {
        return Some(*value);
    }
    let message = match syn::parse2(tokens.clone()) {
        Ok(Lit::Str(text)) if find(&text.value()).is_some() => {
            say::quoted_word(option, &text.value())
        }
        _ if syn::parse2::<Ident>(tokens.clone()).is_ok() => unknown(&text),
        _ => say::not_a_word(option, &text, &Vec::from_iter(words.iter().map(|it| it.0))),
    };
    report.on(tokens, message);
    None
}

fn strategy(tokens: &TokenStream, report: &mut Report) -> Option<Strategy> {
    let words = [
        ("one_for_one", Strategy::OneForOne),
        ("one_for_all", Strategy::OneForAll),
        ("rest_for_one", Strategy::RestForOne),
    ];
    word(tokens, "strategy", &words, say::unknown_strategy, report)
}

fn auto_shutdown(tokens: &TokenStream, report: &mut Report) -> Option<AutoShutdown> {
    let words = [
        ("never", AutoShutdown::Never),
        ("any_significant", AutoShutdown::AnySignificant),
        ("all_significant", AutoShutdown::AllSignificant),
    ];
    let unknown = say::unknown_auto_shutdown;
    word(tokens, "auto_shutdown", &words, unknown, report)
}

fn max_restarts(tokens: &TokenStream, report: &mut Report) -> Option<MaxRestarts> {
    match compact(tokens).as_str() {
        "unlimited" => Some(MaxRestarts::Unlimited),
        _ => number(tokens, "max_restarts", report).map(MaxRestarts::Number),
    }
}

/// Reads a number, or a constant.
pub(super) fn number(
    tokens: &TokenStream,
    option: &str,
    report: &mut Report,
) -> Option<TokenStream> {
    let text = compact(tokens);
    let is_invalid = matches!(syn::parse2(tokens.clone()), Ok(Lit::Int(it)) if !it.suffix().is_empty() || it.base10_parse::<u32>().is_err());
    let number = value::constant(tokens).filter(|_| !is_invalid);
    if number.is_none() {
        let message = match text.trim_start_matches('-').parse::<u128>() {
            Ok(_) => say::out_of_range(option, &text, u32::MAX),
            Err(_) => say::not_a_number(option, &text),
        };
        report.on(tokens, message);
    }
    number
}

/// Reads a duration that is not zero.
fn positive_duration(option: Named<'_>, report: &mut Report) -> Option<Time> {
    let tokens = option.value(report)?;
    let option = &option.key.to_string();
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
fn backoff(option: Named<'_>, report: &mut Report) -> Option<Backoff> {
    let inner = match option.form {
        Form::Word => TokenStream::new(),
        Form::List(inner) => inner.clone(),
        Form::Value(tokens) => {
            report.on(option.tokens, say::backoff_with_equals(&compact(tokens)));
            return None;
        }
        Form::Missing | Form::Other => {
            report.on(option.tokens, say::backoff_with_equals(""));
            return None;
        }
    };
    let mut min = None;
    let mut max = None;
    for entry in entries(inner, report) {
        match entry.named().filter(|it| matches!(it.form, Form::Value(_))) {
            Some(it) if it.key == "min" => it.set(&mut min, report, positive_duration),
            Some(it) if it.key == "max" => it.set(&mut max, report, positive_duration),
            Some(it) => report.at(it.key.span(), say::backoff_option(&it.key.to_string())),
            None => report.on(&entry.tokens, say::backoff_option(&compact(&entry.tokens))),
        }
    }
    let [min, max] = [min, max].map(|given: Option<Given<Time>>| given?.value);
    if matches!((&min, &max), (Some(Time::Known(min)), Some(Time::Known(max))) if min > max) {
        report.on(option.tokens, say::backoff_upside_down());
        return None;
    }
    Some(Backoff { min, max })
}
