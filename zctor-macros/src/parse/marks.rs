//! Our attributes of variants, called marks: `#[reply(…)]`, `#[timeout(…)]` and others.

use quote::ToTokens;
use syn::spanned::Spanned;
use syn::{Attribute, Meta};

use super::argument::argument;
use super::child;
use super::flow;
use super::list::{Entry, Form, entries, report_duplicate};
use super::value;
use crate::diag::{Message, Report};
use crate::features;
use crate::model::declared::{Given, Marks, Reply};
use crate::tokens::compact;
use crate::wording::{durable, marks as say};

/// Reads the marks among the attributes of a variant, and removes them.
pub(crate) fn marks(attrs: &mut Vec<Attribute>, report: &mut Report) -> Marks {
    let mut marks = Marks::default();
    attrs.retain(|attr| !mark(attr, &mut marks, report));
    marks
}

/// Reports an unknown attribute for what a durable actor does anyway, and returns true. [`marks`] would
/// propose one that such an actor refuses.
pub(super) fn needless_if_durable(attr: &Attribute, report: &mut Report) -> bool {
    let Some(name) = attr.path().get_ident() else {
        return false;
    };
    let message = match &*name.to_string() {
        "watch" => durable::watch_attribute(),
        "retry" | "retries" | "retryable" => durable::retry_attribute(),
        _ => return false,
    };
    report.at(name.span(), message);
    true
}

/// Reads the attribute if it is a mark, and returns true.
fn mark(attr: &Attribute, marks: &mut Marks, report: &mut Report) -> bool {
    let Some(name) = attr.path().get_ident() else {
        return false;
    };
    let name = name.to_string();
    if read_as(&name, attr, marks, report) {
        return true;
    }
    let Some((message, meant)) = say::misnamed(&name) else {
        return false;
    };
    report.at(attr.path().span(), message);
    guess(attr, meant, marks, report);
    true
}

/// Reads the attribute as the mark `name`. Returns false if there is no such mark.
fn read_as(name: &str, attr: &Attribute, marks: &mut Marks, report: &mut Report) -> bool {
    match name {
        "breaker" | "limit" | "idempotent" if !features::HAS_FLOW_CONTROL => {
            let message = features::needs_feature(name, "flow-control");
            report.at(attr.path().span(), message);
        }
        "reply" => set(&mut marks.reply, attr, report, reply),
        "timeout" => set(&mut marks.timeout, attr, report, |attr, report| {
            let paste = |value: &str| format!("#[timeout(\"{value}\")]");
            value::time_limit(&argument(attr, &paste("5s"), report)?, &paste, report)
        }),
        "method" => set(&mut marks.method, attr, report, |attr, report| {
            let paste = |value: &str| format!("#[method({value})]");
            value::name(&argument(attr, &paste("name"), report)?, &paste, report)
        }),
        "internal" => set(
            &mut marks.internal,
            attr,
            report,
            flag(say::internal_with_argument),
        ),
        "idempotent" => set(
            &mut marks.idempotent,
            attr,
            report,
            flag(say::idempotent_with_argument),
        ),
        "child" => set(&mut marks.child, attr, report, child::child),
        "priority" => set(&mut marks.priority, attr, report, priority),
        "every" => set(&mut marks.every, attr, report, flow::every),
        "breaker" => set(&mut marks.breaker, attr, report, flow::breaker),
        "limit" => set(&mut marks.limit, attr, report, flow::limit),
        "batch" => set(&mut marks.batch, attr, report, flow::batch),
        "latest" => set(&mut marks.latest, attr, report, flow::latest),
        _ => return false,
    }
    true
}

/// Reads an attribute that was reported as unknown as if it had the name `meant`, without further
/// reports. This avoids errors elsewhere that only follow from the unknown name.
pub(super) fn guess(attr: &Attribute, meant: Option<&str>, marks: &mut Marks, report: &Report) {
    marks.uncertain = true;
    let discarded = &mut Report::discarded();
    match meant {
        Some("reply") => set(&mut marks.reply, attr, discarded, |attr, discarded| {
            Some(valid_reply(attr, discarded).unwrap_or_else(|| error_reply(report)))
        }),
        // Nothing else depends on a timeout, and it could be reported as useless.
        Some("timeout") | None => {}
        Some(meant) => _ = read_as(meant, attr, marks, discarded),
    }
}

pub(super) fn set<T>(
    place: &mut Option<Given<T>>,
    attr: &Attribute,
    report: &mut Report,
    read: impl FnOnce(&Attribute, &mut Report) -> Option<T>,
) {
    let at = attr.path().span();
    if place.is_some() {
        let name = format!("#[{}]", attr.path().to_token_stream());
        return report_duplicate(at, &name, report);
    }
    *place = Some(Given {
        at,
        value: read(attr, report),
    });
}

/// Returns the reader of a mark without arguments.
fn flag(with_argument: fn() -> Message) -> impl Fn(&Attribute, &mut Report) -> Option<()> {
    move |attr, report| {
        match &attr.meta {
            Meta::Path(_) => {}
            Meta::List(list) => report.on(&list.tokens, with_argument()),
            Meta::NameValue(pair) => report.on(&pair.value, with_argument()),
        }
        Some(())
    }
}

/// Returns true for the high priority, also if the value is invalid but not clearly a lower
/// priority.
fn priority(attr: &Attribute, report: &mut Report) -> Option<bool> {
    if let Meta::NameValue(pair) = &attr.meta {
        report.on(&pair.value, say::priority_with_equals());
        return Some(true);
    }
    match argument(attr, "#[priority(high)]", report) {
        Some(tokens) => value::priority(&tokens, report),
        None => Some(true),
    }
}

/// Reads `#[reply(…)]`. If it is invalid, the type of the reply is one that reports the error.
fn reply(attr: &Attribute, report: &mut Report) -> Option<Reply> {
    Some(valid_reply(attr, report).unwrap_or_else(|| error_reply(report)))
}

/// Returns a reply whose type reports the latest error.
fn error_reply(report: &Report) -> Reply {
    Reply {
        answer: report.latest_error_type(),
        error: None,
        deferred: false,
    }
}

/// Reads the type, then `error = E` and `deferred` in any order. Returns `None` if anything is
/// invalid.
fn valid_reply(attr: &Attribute, report: &mut Report) -> Option<Reply> {
    let tokens = match &attr.meta {
        Meta::List(list) if !list.tokens.is_empty() => list.tokens.clone(),
        Meta::NameValue(pair) => {
            report.on(
                &pair.value,
                say::argument_with_equals("reply", &compact(&pair.value)),
            );
            return None;
        }
        _ => {
            report.at(attr.path().span(), say::reply_without_type());
            return None;
        }
    };
    let mut given = entries(tokens, report).into_iter();
    let first = given.next()?;
    let written = compact(&first.tokens);
    if first.is_assignment() {
        report.on(&first.tokens, say::reply_begins_with_option(&written));
        return None;
    }
    let mut answer = value::ty(&first.tokens, &|ty| format!("#[reply({ty})]"), report);
    let mut error = None;
    let mut deferred = None;
    for entry in given {
        match entry.named() {
            Some(it) if entry.value_of("error").is_some() => {
                it.assign(&mut error, report, |ty, report| {
                    value::ty(ty, &|ty| format!("error = {ty}"), report)
                })
            }
            Some(it) if it.key == "deferred" && matches!(it.form, Form::Word) => {
                it.set(&mut deferred, report, |_, _| Some(()));
            }
            _ => {
                refuse_reply_option(&entry, &written, report);
                answer = None;
            }
        }
    }
    Some(Reply {
        answer: answer?,
        error: match error {
            Some(given) => Some(given.value?),
            None => None,
        },
        deferred: deferred.is_some(),
    })
}

fn refuse_reply_option(entry: &Entry, answer: &str, report: &mut Report) {
    let Entry { tokens, key, form } = entry;
    let name = key.as_ref().map(ToString::to_string).unwrap_or_default();
    match form {
        Form::Value(_) | Form::List(_) | Form::Missing if name == "deferred" => {
            report.on(tokens, say::deferred_with_value(answer));
        }
        Form::Word | Form::Missing if name == "error" => {
            report.on(key, say::error_without_type(answer));
        }
        Form::List(inner) if name == "error" => {
            report.on(tokens, say::error_in_parentheses(answer, &compact(inner)));
        }
        Form::Value(_) | Form::Missing => report.on(key, say::unknown_reply_option(&name)),
        Form::Word if say::meant_option(&name) == Some("deferred") => {
            report.on(key, say::unknown_reply_option(&name));
        }
        _ => report.on(tokens, say::second_reply_type(answer, &compact(tokens))),
    }
}
