//! Validation of a replicated actor: options and attributes that a state machine cannot have.

use syn::ItemEnum;

use crate::diag::Report;
use crate::model::declared::{Marks, Options, Overflow, Thread};
use crate::model::names::unraw;
use crate::wording::replicated as say;

pub(super) fn check(item: &ItemEnum, options: &Options, marks: &[Marks], report: &mut Report) {
    if options.replicated.is_none() {
        return;
    }
    if let Some(thread) = &options.thread
        && thread.value == Some(Thread::Dedicated)
    {
        report.at(thread.at, say::thread());
    }
    if let Some(policy) = &options.overflow
        && policy.value.is_some_and(Overflow::drops)
    {
        report.at(policy.at, say::dropping());
    }
    for (variant, marks) in item.variants.iter().zip(marks) {
        check_variant(&unraw(&variant.ident), marks, report);
    }
}

fn check_variant(name: &str, marks: &Marks, report: &mut Report) {
    if let Some(batch) = &marks.batch {
        report.at(batch.at, say::reordering("#[batch]"));
    }
    if let Some(latest) = &marks.latest {
        report.at(latest.at, say::reordering("#[latest]"));
    }
    if let Some(priority) = &marks.priority {
        report.at(priority.at, say::reordering("#[priority]"));
    }
    if let Some(every) = &marks.every {
        report.at(every.at, say::own_message("#[every]"));
    }
    if let Some(internal) = &marks.internal {
        report.at(internal.at, say::own_message("#[internal]"));
    }
    match (&marks.reply, &marks.query) {
        (Some(reply), _) if reply.value.as_ref().is_some_and(|it| it.deferred) => {
            report.at(reply.at, say::deferred());
        }
        (None, Some(query)) if !marks.uncertain => {
            report.at(query.at, say::query_without_reply(name));
        }
        _ => {}
    }
}
