//! `#[child(…)]`.

use proc_macro2::{Ident, TokenStream};
use syn::{Attribute, Lit, Meta};

use super::list::{Form, Named, entries};
use super::supervisor::{number, word};
use super::value;
use crate::diag::{Message, Report};
use crate::model::declared::{ChildMark, Patience, Restart};
use crate::tokens::compact;
use crate::wording::supervisor as say;

/// Reads `#[child(…)]`. Invalid options are reported and left out, so that the variant is a child
/// in any case.
pub(super) fn child(attr: &Attribute, report: &mut Report) -> Option<ChildMark> {
    let mut mark = ChildMark::default();
    match &attr.meta {
        Meta::Path(_) => {}
        Meta::List(list) => {
            for entry in entries(list.tokens.clone(), report) {
                let whole = &entry.tokens;
                match entry.named() {
                    Some(it) => option(it, &mut mark, report),
                    None => report.on(whole, say::not_a_child_option(&compact(whole))),
                }
            }
        }
        Meta::NameValue(pair) => report.on(&pair.value, say::child_with_equals()),
    }
    Some(mark)
}

fn option(it: Named<'_>, mark: &mut ChildMark, report: &mut Report) {
    match it.key.to_string().as_str() {
        "significant" => it.set(&mut mark.significant, report, flag),
        "dynamic" => it.set(&mut mark.dynamic, report, flag),
        "retry_start" => it.set(&mut mark.retry_start, report, flag),
        "restart" => it.assign(&mut mark.restart, report, restart),
        "shutdown" => it.assign(&mut mark.shutdown, report, shutdown),
        "count" => it.assign(&mut mark.count, report, count),
        "mailbox" => it.assign(&mut mark.mailbox, report, mailbox),
        name => report.at(it.key.span(), say::unknown_child_option(name)),
    }
}

fn flag(Named { key, form, .. }: Named<'_>, report: &mut Report) -> Option<()> {
    if !matches!(form, Form::Word) {
        report.at(key.span(), say::flag_with_value(&key.to_string()));
    }
    Some(())
}

fn restart(tokens: &TokenStream, report: &mut Report) -> Option<Restart> {
    let words = [
        ("permanent", Restart::Permanent),
        ("transient", Restart::Transient),
        ("temporary", Restart::Temporary),
    ];
    word(tokens, "restart", &words, say::unknown_restart, report)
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
