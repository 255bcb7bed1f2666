//! Error messages about `worker`.

use crate::diag::Message;

pub(crate) fn with_value() -> Message {
    Message::new("`worker` takes no value")
        .help("write `durable, worker`, and set the number of jobs with `worker_builder().concurrency(…)`")
}

pub(crate) fn without_durable() -> Message {
    Message::new("`worker` needs `durable`")
        .help("write `durable, worker`")
        .help("for work that need not survive the process, use a `Pool` of ordinary actors")
}

fn refused(what: &str) -> Message {
    Message::new(format!("a worker cannot have `{what}`"))
}

pub(crate) fn key(option: &str) -> Message {
    refused(option)
        .help(format!(
            "remove `{option}`, or remove `worker` to get an actor for each key"
        ))
        .note("a worker has no key and no stored state, so each job brings its data along")
}

pub(crate) fn mailbox(option: &str) -> Message {
    refused(option)
        .help("remove it, and limit the jobs that run together with `worker_builder().concurrency(…)`")
        .note("jobs wait in the store, and not in a mailbox")
}

pub(crate) fn thread() -> Message {
    refused("thread")
        .help("remove it, and await `ctx.system().spawn_blocking(…)` in a job that blocks")
}

pub(crate) fn timeout(what: &str) -> Message {
    refused(what)
        .help("limit each attempt with `worker_builder().handler_timeout(…)`, or one job with `.within(…)`")
        .note("nobody waits for a job")
}

pub(crate) fn breaker() -> Message {
    refused("#[breaker]")
        .help("remove it; a job that fails is tried again after a delay that doubles")
}

pub(crate) fn query() -> Message {
    refused("#[query]")
        .help("remove it; a job can have a `#[reply]` without it")
        .note("a worker has no stored state to read")
}

pub(crate) fn internal() -> Message {
    refused("#[internal]")
        .help("remove it")
        .note("a worker sends itself no messages, so nothing could start this job")
}

pub(crate) fn order(what: &str) -> Message {
    refused(what)
        .help("remove it; jobs that must not wait for the others need a separate worker")
        .note("each job runs, and jobs have no order")
}

pub(crate) fn every() -> Message {
    refused("#[every]")
        .help("set a timer in a durable actor, and begin the job in the timer's handler")
}

pub(crate) fn idempotent() -> Message {
    refused("#[idempotent]")
        .help("remove it, and pass `ctx.message_id()` to the other service as its idempotency key")
        .note("any job may run more than once")
}

pub(crate) fn mutable(method: &str) -> Message {
    Message::new(format!("the job `{method}` must take `&self`"))
        .help("write `&self`, and put what changes behind a `Mutex` or an atomic")
        .note("the jobs of a worker run at the same time, on one state")
}

pub(crate) fn macro_call() -> Message {
    Message::new("the impl of a worker can have only handlers that are written out")
        .help("let the macro generate the whole impl, with its `#[handlers]`")
        .note("`#[handlers]` must see each handler, to let the jobs share the state")
}

pub(crate) fn hook(name: &str) -> Message {
    refused(name)
        .help("prepare the state before you pass it to `worker(&store, state)`, and clean up in its `Drop`")
}
