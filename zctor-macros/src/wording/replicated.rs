//! Error messages about `replicated` and `#[query]`.

use crate::diag::Message;

pub(crate) fn with_value() -> Message {
    Message::new("`replicated` takes no value")
        .help("write `replicated`; the nodes are named in the `Config` of `replicate`")
        .help("where zctor-raft is re-exported, write `replicated(crate = path)`")
}

pub(crate) fn supervisor() -> Message {
    Message::new("a supervisor cannot be replicated")
        .help("keep the state that must survive in an `#[actor(replicated)]`")
}

pub(crate) fn query_with_value() -> Message {
    Message::new("the only option of `#[query]` is `stale`").help(
        "write `#[query]` to read the latest state, or `#[query(stale)]` to read the local one",
    )
}

pub(crate) fn query_without_reply(variant: &str) -> Message {
    Message::new(format!("the query `{variant}` has no reply"))
        .help("add `#[reply(T)]`, or remove `#[query]` to make it a command")
        .note("a query cannot change the state, so its reply is its only effect")
}

fn refused(what: &str) -> Message {
    Message::new(format!("a replicated actor cannot have `{what}`"))
}

pub(crate) fn thread() -> Message {
    refused("thread = dedicated")
        .help("remove it, and do blocking work in the caller")
        .note("each replica applies the log in order, so handlers only compute")
}

pub(crate) fn dropping() -> Message {
    Message::new("a replicated actor cannot drop commands")
        .help("write `overflow = wait` or `overflow = reject`")
}

pub(crate) fn reordering(attribute: &str) -> Message {
    refused(attribute)
        .help("remove it; commands are already written to the log in batches")
        .note("all replicas apply each command by itself, in the order of the log")
}

pub(crate) fn own_message(attribute: &str) -> Message {
    refused(attribute)
        .help("make it an ordinary command, and let another actor send it")
        .note("a message that a replica sends to itself would not be in the log")
}

pub(crate) fn deferred() -> Message {
    refused("deferred")
        .help("reply at once, and let the caller wait with `Replica::changes`")
        .note("a `Reply` exists on one node, so it cannot be a part of the state")
}

pub(crate) fn async_handler() -> Message {
    Message::new("the handlers of a replicated actor cannot be `async`")
        .help("remove `async`; await in the caller, and send the result in the command")
        .note("each replica runs the handler, also after a restart, and all must compute the same")
}

pub(crate) fn mutable_query(method: &str) -> Message {
    Message::new(format!("the query `{method}` must take `&self`"))
        .help("write `&self`, or remove `#[query]` to make it a command")
        .note("a query is not in the log, so it would change only one replica")
}

pub(crate) fn hook(name: &str) -> Message {
    refused(name)
        .help("prepare the state before `replicate`, and change or guard it in commands")
        .note("a hook is not in the log, and each replica would run it at another time")
}
