//! `#[child(…)]`.

use proc_macro2::{Ident, TokenStream};
use syn::{Attribute, Lit, Meta};

use super::assignment::set;
use super::list::{Entry, Form, entries, report_duplicate};
use super::supervisor::{assigned_value, number, word};
use super::value::{self, compact};
use crate::diag::{Message, Report};
use crate::model::declared::{ChildMark, Given, Patience, Restart};
use crate::wording::supervisor as say;

/// Reads `#[child(…)]`. Invalid options are reported and left out, so that the variant is a child
/// in any case.
pub(super) fn child(attr: &Attribute, report: &mut Report) -> Option<ChildMark> {
    let mut mark = ChildMark::default();
    match &attr.meta {
        Meta::Path(_) => {}
        Meta::List(list) => {
            for entry in entries(list.tokens.clone()) {
                option(entry, &mut mark, report);
            }
        }
        Meta::NameValue(pair) => report.on(&pair.value, say::child_with_equals()),
    }
    Some(mark)
}

fn option(entry: Entry, mark: &mut ChildMark, report: &mut Report) {
    let Some(key) = entry.key else {
        report.on(
            &entry.tokens,
            say::not_a_child_option(&compact(&entry.tokens)),
        );
        return;
    };
    let name = key.to_string();
    match name.as_str() {
        "significant" => flag(&mut mark.significant, &key, &entry.form, report),
        "dynamic" => flag(&mut mark.dynamic, &key, &entry.form, report),
        "retry_start" => flag(&mut mark.retry_start, &key, &entry.form, report),
        "restart" | "shutdown" | "count" | "mailbox" => {
            let tokens = assigned_value(&key, &entry.form, &entry.tokens, report);
            match name.as_str() {
                "restart" => set(&mut mark.restart, &key, tokens, report, restart),
                "shutdown" => set(&mut mark.shutdown, &key, tokens, report, shutdown),
                "count" => set(&mut mark.count, &key, tokens, report, count),
                _ => set(&mut mark.mailbox, &key, tokens, report, mailbox),
            }
        }
        _ => report.at(key.span(), say::unknown_child_option(&name)),
    }
}

fn flag(place: &mut Option<Given<()>>, key: &Ident, form: &Form, report: &mut Report) {
    if place.is_some() {
        return report_duplicate(key.span(), &key.to_string(), report);
    }
    if !matches!(form, Form::Word) {
        report.at(key.span(), say::flag_with_value(&key.to_string()));
    }
    *place = Some(Given {
        at: key.span(),
        value: Some(()),
    });
}

fn restart(tokens: &TokenStream, report: &mut Report) -> Option<Restart> {
    Some(
        match word(tokens, "restart", say::RESTARTS, report)?.as_str() {
            "permanent" => Restart::Permanent,
            "transient" => Restart::Transient,
            "temporary" => Restart::Temporary,
            other => {
                report.on(tokens, say::unknown_restart(other));
                return None;
            }
        },
    )
}

/// Reads a duration, `brutal`, or `infinity`.
fn shutdown(tokens: &TokenStream, report: &mut Report) -> Option<Patience> {
    if let Some(constant) = value::duration_constant(tokens, &say::zero_shutdown) {
        return Some(Patience::Within(constant));
    }
    if let Ok(word) = syn::parse2::<Ident>(tokens.clone()) {
        return match word.to_string().as_str() {
            "brutal" => Some(Patience::Brutal),
            "infinity" => Some(Patience::Infinity),
            other => {
                report.on(tokens, say::unknown_shutdown(other));
                None
            }
        };
    }
    if let Ok(Lit::Str(text)) = syn::parse2::<Lit>(tokens.clone()) {
        let text = text.value();
        if matches!(text.as_str(), "brutal" | "infinity") {
            report.on(tokens, say::quoted_word("shutdown", &text));
            return None;
        }
        if value::is_zero(&text) {
            report.on(tokens, say::zero_shutdown());
            return None;
        }
    }
    let paste = |value: &str| format!("shutdown = \"{value}\"");
    value::time_limit(tokens, &paste, report).map(Patience::Within)
}

fn count(tokens: &TokenStream, report: &mut Report) -> Option<TokenStream> {
    positive(tokens, "count", say::zero_count, report)
}

fn mailbox(tokens: &TokenStream, report: &mut Report) -> Option<TokenStream> {
    positive(tokens, "mailbox", say::zero_mailbox, report)
}

fn positive(
    tokens: &TokenStream,
    option: &str,
    zero: fn() -> Message,
    report: &mut Report,
) -> Option<TokenStream> {
    let tokens = number(tokens, option, report)?;
    if let Ok(Lit::Int(number)) = syn::parse2::<Lit>(tokens.clone())
        && number.base10_digits() == "0"
    {
        report.on(&tokens, zero());
        return None;
    }
    Some(tokens)
}
