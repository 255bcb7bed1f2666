//! Validation of a worker: the options and attributes that need a key, a mailbox or a caller.

use proc_macro2::Span;

use crate::diag::{Message, Report};
use crate::model::declared::{Given, Marks, Options};
use crate::wording::worker as say;

/// Reports and removes what has no meaning in a worker.
pub(super) fn prepare(options: &mut Options, marks: &mut [Marks], report: &mut Report) {
    let Some(at) = options.worker.as_ref().map(|given| given.at) else {
        return;
    };
    if options.durable.is_none() {
        if !options.uncertain {
            report.at(at, say::without_durable());
        }
        // The enum stays a worker, so that its uses cause no further errors.
        options.durable = Some(Given { at, value: None });
    }
    let mut refuse = |at: Option<Span>, message: Message| {
        if let Some(at) = at {
            report.at(at, message);
        }
    };
    refuse(take(&mut options.keying.key), say::key("key"));
    refuse(take(&mut options.keying.idle), say::key("idle"));
    refuse(take(&mut options.keying.max_active), say::key("max_active"));
    refuse(take(&mut options.mailbox), say::mailbox("mailbox"));
    refuse(take(&mut options.overflow), say::mailbox("overflow"));
    refuse(take(&mut options.thread), say::thread());
    refuse(take(&mut options.timeout), say::timeout("timeout"));
    for marks in marks {
        refuse(take(&mut marks.timeout), say::timeout("#[timeout]"));
        refuse(take(&mut marks.limit), say::mailbox("#[limit]"));
        refuse(take(&mut marks.breaker), say::breaker());
        refuse(take(&mut marks.query), say::query());
        refuse(take(&mut marks.internal), say::internal());
        refuse(take(&mut marks.latest), say::order("#[latest]"));
        refuse(take(&mut marks.priority), say::order("#[priority]"));
        refuse(take(&mut marks.every), say::every());
        refuse(take(&mut marks.idempotent), say::idempotent());
    }
}

fn take<T>(given: &mut Option<Given<T>>) -> Option<Span> {
    given.take().map(|given| given.at)
}
