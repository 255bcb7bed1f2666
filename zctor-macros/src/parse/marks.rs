//! Our attributes of variants, called marks: `#[reply(…)]`, `#[timeout(…)]` and others.

use proc_macro2::{Span, TokenStream};
use quote::ToTokens;
use syn::spanned::Spanned;
use syn::{Attribute, Meta};

use super::argument::argument;
use super::child;
use super::flow;
use super::list::{Entry, Form, entries, report_duplicate, ungrouped};
use super::value::{self, compact};
use crate::diag::Report;
use crate::model::declared::{Given, Marks, Reply};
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
    match name.as_str() {
        "breaker" | "limit" | "idempotent" if !crate::features::HAS_FLOW_CONTROL => {
            report.at(
                attr.path().span(),
                crate::features::needs_feature(&name, "flow-control"),
            );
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
        "internal" => set(&mut marks.internal, attr, report, internal),
        "idempotent" => set(&mut marks.idempotent, attr, report, idempotent),
        "child" => set(&mut marks.child, attr, report, child::child),
        "priority" => set(&mut marks.priority, attr, report, priority),
        "every" => set(&mut marks.every, attr, report, flow::every),
        "breaker" => set(&mut marks.breaker, attr, report, flow::breaker),
        "limit" => set(&mut marks.limit, attr, report, flow::limit),
        "batch" => set(&mut marks.batch, attr, report, flow::batch),
        "latest" => set(&mut marks.latest, attr, report, flow::latest),
        _ => match say::misnamed(&name) {
            Some((message, meant)) => {
                report.at(attr.path().span(), message);
                guess(attr, meant, &mut *marks, report);
            }
            None => return false,
        },
    }
    true
}

/// Reads an attribute that was reported as unknown as if it had the name `meant`, without further
/// reports. This avoids errors elsewhere that only follow from the unknown name.
pub(super) fn guess(attr: &Attribute, meant: Option<&str>, marks: &mut Marks, report: &Report) {
    marks.uncertain = true;
    let mut discarded = Report::discarded();
    let at = attr.path().span();
    match meant {
        Some("reply") if marks.reply.is_none() => {
            let value = valid_reply(attr, &mut discarded).unwrap_or_else(|| error_reply(report));
            let value = Some(value);
            marks.reply = Some(Given { at, value });
        }
        Some("method") if marks.method.is_none() => {
            let value = argument(attr, "", &mut discarded)
                .and_then(|name| value::name(&name, &str::to_owned, &mut discarded));
            marks.method = Some(Given { at, value });
        }
        Some("child") if marks.child.is_none() => {
            let value = child::child(attr, &mut discarded);
            marks.child = Some(Given { at, value });
        }
        Some("internal") if marks.internal.is_none() => {
            marks.internal = Some(Given {
                at,
                value: Some(()),
            });
        }
        Some("breaker") if marks.breaker.is_none() => {
            let value = flow::breaker(attr, &mut discarded);
            marks.breaker = Some(Given { at, value });
        }
        Some("limit") if marks.limit.is_none() => {
            let value = flow::limit(attr, &mut discarded);
            marks.limit = Some(Given { at, value });
        }
        Some("batch") if marks.batch.is_none() => {
            let value = flow::batch(attr, &mut discarded);
            marks.batch = Some(Given { at, value });
        }
        Some("latest") if marks.latest.is_none() => {
            let value = flow::latest(attr, &mut discarded);
            marks.latest = Some(Given { at, value });
        }
        Some("idempotent") if marks.idempotent.is_none() => {
            let value = Some(());
            marks.idempotent = Some(Given { at, value });
        }
        Some("every") if marks.every.is_none() => {
            let value = flow::every(attr, &mut discarded);
            marks.every = Some(Given { at, value });
        }
        Some("priority") if marks.priority.is_none() => {
            marks.priority = Some(Given {
                at,
                value: Some(true),
            });
        }
        _ => {}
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

fn internal(attr: &Attribute, report: &mut Report) -> Option<()> {
    match &attr.meta {
        Meta::Path(_) => {}
        Meta::List(list) => report.on(&list.tokens, say::internal_with_argument()),
        Meta::NameValue(pair) => report.on(&pair.value, say::internal_with_argument()),
    }
    Some(())
}

fn idempotent(attr: &Attribute, report: &mut Report) -> Option<()> {
    match &attr.meta {
        Meta::Path(_) => {}
        Meta::List(list) => report.on(&list.tokens, say::idempotent_with_argument()),
        Meta::NameValue(pair) => report.on(&pair.value, say::idempotent_with_argument()),
    }
    Some(())
}

/// Returns true for the high priority, also if the value is invalid but not clearly a lower
/// priority.
fn priority(attr: &Attribute, report: &mut Report) -> Option<bool> {
    let tokens = match &attr.meta {
        Meta::NameValue(pair) => {
            report.on(&pair.value, say::priority_with_equals());
            return Some(true);
        }
        _ => match argument(attr, "#[priority(high)]", report) {
            Some(tokens) => tokens,
            None => return Some(true),
        },
    };
    value::priority(&tokens, report)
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
                say::argument_with_equals("reply", &compact(&pair.value.to_token_stream())),
            );
            return None;
        }
        _ => {
            report.at(attr.path().span(), say::reply_without_type());
            return None;
        }
    };
    let mut given = entries(tokens).into_iter();
    let first = given.next()?;
    if matches!(first.form, Form::Value(_) | Form::Missing) {
        report.on(
            &first.tokens,
            say::reply_begins_with_option(&compact(&first.tokens)),
        );
        return None;
    }
    let answer = value::ty(
        &ungrouped(first.tokens.clone()),
        &|ty| format!("#[reply({ty})]"),
        report,
    );
    let mut error: Option<(Span, Option<syn::Type>)> = None;
    let mut deferred: Option<Span> = None;
    let mut sound = true;
    for entry in given {
        match (
            reply_option(&entry, &first.tokens, report),
            &error,
            deferred,
        ) {
            (None, ..) => sound = false,
            (Some(ReplyOption::Error(at, _)), Some(_), _) => {
                report_duplicate(at, "error", report);
            }
            (Some(ReplyOption::Error(at, tokens)), None, _) => {
                let ty = value::ty(&tokens, &|ty| format!("error = {ty}"), report);
                error = Some((at, ty));
            }
            (Some(ReplyOption::Deferred(at)), _, Some(_)) => {
                report_duplicate(at, "deferred", report);
            }
            (Some(ReplyOption::Deferred(at)), _, None) => deferred = Some(at),
        }
    }
    let deferred = deferred.is_some();
    let error = match error {
        Some((_, None)) => return None,
        Some((_, Some(ty))) => Some(ty),
        None => None,
    };
    if sound {
        answer.map(|answer| Reply {
            answer,
            error,
            deferred,
        })
    } else {
        None
    }
}

/// An option after the type of a reply, with its span.
enum ReplyOption {
    /// `error = E`, with the tokens of the type.
    Error(Span, TokenStream),
    Deferred(Span),
}

fn reply_option(entry: &Entry, answer: &TokenStream, report: &mut Report) -> Option<ReplyOption> {
    let answer = compact(answer);
    let text = compact(&entry.tokens);
    let Some(key) = &entry.key else {
        report.on(&entry.tokens, say::second_reply_type(&answer, &text));
        return None;
    };
    let name = key.to_string();
    match &entry.form {
        Form::Value(tokens) if name == "error" => {
            return Some(ReplyOption::Error(key.span(), tokens.clone()));
        }
        Form::Word if name == "deferred" => return Some(ReplyOption::Deferred(key.span())),
        Form::Value(_) | Form::List(_) | Form::Missing if name == "deferred" => {
            report.on(&entry.tokens, say::deferred_with_value(&answer));
        }
        Form::Word | Form::Missing if name == "error" => {
            report.at(key.span(), say::error_without_type(&answer));
        }
        Form::List(inner) if name == "error" => {
            report.on(
                &entry.tokens,
                say::error_in_parentheses(&answer, &compact(inner)),
            );
        }
        Form::Value(_) | Form::Missing => report.at(key.span(), say::unknown_reply_option(&name)),
        Form::Word if say::meant_option(&name) == Some("deferred") => {
            report.at(key.span(), say::unknown_reply_option(&name));
        }
        _ => report.on(&entry.tokens, say::second_reply_type(&answer, &text)),
    }
    None
}
