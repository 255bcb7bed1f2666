//! Error messages about `durable`.

use crate::diag::Message;

/// The options of `#[actor]` for durable actors.
pub(crate) const OPTIONS: &[&str] = &["durable", "worker", "appends", "unknown_fields"];

pub(crate) fn with_value() -> Message {
    Message::new("`durable` takes no value")
        .help("write `durable, key = String`; the database is named in `Store::open`")
        .help("where zctor-durable is re-exported, write `durable(crate = path)`")
}

pub(crate) fn without_key() -> Message {
    Message::new("`durable` needs the type of a key")
        .help("write `durable, key = String`, or `durable, key = ()` for a single actor")
        .help("for jobs that have no state, write `durable, worker`")
        .note("each state is stored under its key")
}

/// For `durable` with `remote` or `replicated`.
pub(crate) fn on_other_nodes(option: &str) -> Message {
    Message::new(format!("`durable` cannot be combined with `{option}`"))
        .help(format!("remove `{option}`; other nodes can call an `#[actor(remote)]` that forwards to this one"))
        .note("durable actors live in the process that has opened their store")
}

pub(crate) fn unknown_fields_value() -> Message {
    Message::new("the only value of `unknown_fields` is `keep`")
        .help("write `unknown_fields = keep`")
        .note("without the option, a release refuses a state whose unknown field it would lose")
}

pub(crate) fn unknown_fields_without_state() -> Message {
    Message::new("`unknown_fields` needs a durable actor with a key")
        .help("remove it; give a new field of a message a `#[default]`, and set it in a later release")
        .note("it keeps the fields that a later release has added to a stored state")
}

pub(crate) fn evolvable() -> Message {
    Message::new("`evolvable` has no effect with `durable`")
        .help("remove it; `#[tag]` and `#[default]` work without it")
}

pub(crate) fn reference() -> Message {
    Message::new("a reference cannot be stored").help(
        "use an owned type, such as `String` or `Cow<'static, str>` in place of `&'static str`",
    )
}

fn refused(what: &str) -> Message {
    Message::new(format!("a durable actor cannot have `{what}`"))
}

pub(crate) fn dropping() -> Message {
    Message::new("a durable actor cannot drop messages")
        .help("write `overflow = wait` or `overflow = reject`")
}

pub(crate) fn batch() -> Message {
    refused("#[batch]")
        .help("remove it; changes are already committed in batches")
        .note("each message is a transaction of its own")
}

pub(crate) fn latest() -> Message {
    refused("#[latest]")
        .help("remove it; to act only on the last value, set the same `ctx.timer(name)` again")
        .note("each message is handled, so none replaces another")
}

pub(crate) fn priority() -> Message {
    refused("#[priority]")
        .help("remove it, and send urgent messages to another key or another actor")
        .note("the messages to a key are handled in order")
}

pub(crate) fn every(variant: &str) -> Message {
    refused("#[every]")
        .help(format!("make `{variant}` `#[internal]`, and call `ctx.timer(name).every(period, …)` in a handler"))
        .note("that timer is stored, so it also fires while the key is not in memory")
}

pub(crate) fn idempotent() -> Message {
    refused("#[idempotent]")
        .help("remove it, and give each request an ID: `.id(request_id).await`")
        .note("a request with an ID is applied at most once, so it is safe to send it again")
}

pub(crate) fn deferred() -> Message {
    refused("deferred")
        .help("return the reply from the handler, which may be an `async fn`")
        .note("a reply is committed with the state, and a `Reply` cannot be stored")
}

pub(crate) fn stale() -> Message {
    refused("#[query(stale)]")
        .help("write `#[query]`")
        .note("a key has one state, and a query reads it in memory")
}

pub(crate) fn supervisor() -> Message {
    Message::new("a supervisor cannot be durable")
        .help("keep the state that must survive in an `#[actor(durable, key = String)]`")
        .note("durable actors need no supervisor: a handler that fails is rolled back")
}

pub(crate) fn mutable_query(method: &str) -> Message {
    Message::new(format!("the query `{method}` must take `&self`"))
        .help("write `&self`, or remove `#[query]` to change the state")
        .note("a query is not committed, so its changes would be lost")
}

pub(crate) fn hook(name: &str) -> Message {
    let help = match name {
        "ready" => {
            "reply with a declared error, or keep the request in the state until it can be done"
        }
        "on_stop" => "remove it; the state is stored after each message",
        _ => {
            "make the first state in the factory, and get clients and handles from `ctx.resource()`"
        }
    };
    refused(name)
        .help(help)
        .note("a hook is outside of any transaction, and a key may leave memory at any time")
}

pub(crate) fn watch_attribute() -> Message {
    Message::new("a watch needs no attribute")
        .help("remove it; `watch(key)` has a method for each `#[query]`")
}

pub(crate) fn retry_attribute() -> Message {
    Message::new("a job or a stored message is tried again without an attribute")
        .help("remove it, and set `max_attempts` on `worker_builder()` or `durable_builder()`")
}
