//! Error messages about the methods of the context that some kinds of actors refuse.
//!
//! `actor/kinds/durable.rs` and `actor/kinds/replicated.rs` in the runtime have the messages for the calls that the
//! macro does not see.

use crate::diag::Message;

/// Methods that are refused for the same reason.
#[derive(Clone, Copy)]
pub(crate) enum Group {
    Task,
    Stream,
    Child,
    Watch,
    Idle,
    Fail,
    End,
    Send,
    Timer,
    Arena,
}

pub(crate) fn durable(method: &str, group: Group) -> Option<Message> {
    let message = Message::new(format!("a durable actor cannot call `ctx.{method}`"));
    Some(match group {
        Group::Task => message
            .help("give the work to a worker with `ctx.job`, or await it in an `async fn` handler")
            .note("background work is not stored"),
        Group::Stream => message
            .help("attach the stream to an ordinary actor, which calls the durable one for each item")
            .note("a stream is not stored"),
        Group::Child => message
            .help("use `ctx.tell(key, message)` for another durable actor, and `ctx.resource()` for the handle of an ordinary one")
            .note("a child is not stored"),
        Group::Watch => message
            .help("let an ordinary actor watch, and call the durable one")
            .note("monitors and links are not stored"),
        Group::Idle => message
            .help("set `ctx.timer(name).after(…)` again in each handler")
            .note("a receive timeout is not stored"),
        Group::Fail => message
            .help("return an `Err` that `#[reply]` does not declare, which rolls the message back")
            .note("a failure ends a transaction, not the actor"),
        Group::End => message
            .help("use `ctx.stop()` to free its memory, or `ctx.delete()` to delete its state")
            .note("the next message would start it again"),
        Group::Send | Group::Timer | Group::Arena => return None,
    })
}

pub(crate) fn worker(method: &str, group: Group) -> Option<Message> {
    let message = Message::new(format!("a worker cannot call `ctx.{method}`"));
    Some(match group {
        Group::Send | Group::Timer | Group::Idle => message
            .help("reply, and let the actor that has begun the job take the next step")
            .note("a worker has no key, so it has no timers and gets no messages from itself"),
        Group::Task | Group::Stream | Group::Child | Group::Watch => message
            .help("await the work in an `async fn` handler; for work that blocks, await `ctx.system().spawn_blocking(…)`")
            .note("a job ends when its handler returns"),
        Group::Fail | Group::End => message
            .help("return the declared error to end the job, or another `Err` to have it tried again"),
        Group::Arena => return None,
    })
}

pub(crate) fn replicated(method: &str, group: Group) -> Option<Message> {
    let message = Message::new(format!("a replicated actor cannot call `ctx.{method}`"));
    Some(match group {
        Group::Timer | Group::Idle => message
            .help("store a deadline from `ctx.time()`, and let a client send a command when it is due")
            .note("a timer is not in the log"),
        Group::Task | Group::Stream | Group::Child | Group::Send => message
            .help("return what is to be done, and let the caller do it")
            .note("the effect would happen on each replica, and again when the log is replayed"),
        Group::Watch | Group::Arena => message
            .help("use only the state, the message, `ctx.time()`, `ctx.random()` and `ctx.name()`")
            .note("it belongs to one node, and replicas must agree"),
        Group::Fail | Group::End => message
            .help("return an `Err`, or call `Replica::stop` outside of the handler")
            .note("it would end all replicas, and again at each start"),
    })
}
