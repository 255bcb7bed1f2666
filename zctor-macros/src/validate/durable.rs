//! Validation of a durable actor: what a transaction cannot have, and the defaults that differ.

use proc_macro2::Span;
use quote::quote;
use syn::{ItemEnum, parse_quote};

use crate::diag::Report;
use crate::model::declared::{Given, Mailbox, Marks, Options, Overflow, Query, Reply};
use crate::model::names::unraw;
use crate::model::time::Time;
use crate::wording::{durable as say, replicated};

/// Reports and removes what has no meaning in a durable actor, and adds what `durable` implies. The
/// other checks then see an ordinary declaration.
pub(super) fn prepare(
    item: &ItemEnum,
    options: &mut Options,
    marks: &mut [Marks],
    report: &mut Report,
) {
    let lacks_state = options.worker.is_some() || options.durable.is_none() && !options.uncertain;
    if let Some(given) = options.unknown_fields.take_if(|_| lacks_state) {
        report.at(given.at, say::unknown_fields_without_state());
    }
    let Some(at) = options.durable.as_ref().map(|given| given.at) else {
        return;
    };
    check_options(options, at, report);
    for (variant, marks) in item.variants.iter().zip(marks.iter_mut()) {
        check_variant(&unraw(&variant.ident), marks, report);
    }
    if options.worker.is_some() {
        return;
    }
    let keying = &mut options.keying;
    or_default(&mut keying.idle, at, Time::seconds(120));
    or_default(&mut keying.max_active, at, quote!(100_000));
    let mailbox = Mailbox {
        capacity: Some(quote!(1024)),
        lock_free: false,
    };
    or_default(&mut options.mailbox, at, mailbox);
    if marks.iter().any(|marks| marks.reply.is_some()) {
        or_default(&mut options.timeout, at, Time::seconds(30));
    }
}

fn or_default<T>(place: &mut Option<Given<T>>, at: Span, value: T) {
    let value = Some(value);
    place.get_or_insert(Given { at, value });
}

fn check_options(options: &mut Options, at: Span, report: &mut Report) {
    if let Some(remote) = options.remote.take() {
        report.at(remote.at, say::on_other_nodes("remote"));
        options.evolvable = None;
    }
    if let Some(replicated) = options.replicated.take() {
        report.at(replicated.at, say::on_other_nodes("replicated"));
    }
    if let Some(evolvable) = options.evolvable.take() {
        report.at(evolvable.at, say::evolvable());
    }
    if let Some(policy) = &options.overflow
        && policy.value.is_some_and(Overflow::drops)
    {
        report.at(policy.at, say::dropping());
    }
    if options.keying.key.is_none() && options.worker.is_none() {
        // An unknown option may be a misspelled `key`.
        if !options.uncertain {
            report.at(at, say::without_key());
        }
        // The enum stays durable, so that its uses cause no further errors.
        or_default(&mut options.keying.key, at, report.latest_error_type());
    }
}

fn check_variant(name: &str, marks: &mut Marks, report: &mut Report) {
    // `#[batch]` and `deferred` stay, since the handler's signature depends on them.
    if let Some(batch) = &marks.batch {
        report.at(batch.at, say::batch());
    } else if let Some(reply) = &marks.reply
        && reply.value.as_ref().is_some_and(|reply| reply.deferred)
    {
        report.at(reply.at, say::deferred());
    }
    if let Some(latest) = marks.latest.take() {
        report.at(latest.at, say::latest());
    }
    if let Some(priority) = marks.priority.take() {
        report.at(priority.at, say::priority());
    }
    if let Some(every) = marks.every.take() {
        report.at(every.at, say::every(name));
    }
    if let Some(idempotent) = marks.idempotent.take() {
        report.at(idempotent.at, say::idempotent());
    }
    match &marks.query {
        Some(query) if query.value == Some(Query::Stale) => report.at(query.at, say::stale()),
        Some(query) if marks.reply.is_none() && !marks.uncertain => {
            report.at(query.at, replicated::query_without_reply(name));
        }
        _ => {}
    }
    // The sender of a tell learns that it is stored.
    if marks.internal.is_none() && marks.batch.is_none() {
        let stored = Reply {
            answer: parse_quote!(()),
            error: None,
            deferred: false,
        };
        or_default(&mut marks.reply, Span::call_site(), stored);
    }
}
