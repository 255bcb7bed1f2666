//! The declaration as the user wrote it, with the span of each value.

use proc_macro2::{Ident, Span, TokenStream};
use syn::{ItemEnum, LitStr, Path, Type};

use crate::model::time::Time;

/// An option or attribute that the user wrote. The value is `None` if it was invalid.
#[derive(Debug)]
pub(crate) struct Given<T> {
    /// The span of the name.
    pub(crate) at: Span,
    pub(crate) value: Option<T>,
}

/// A declared actor.
pub(crate) struct Declaration {
    pub(crate) options: Options,
    /// The enum, without our attributes.
    pub(crate) item: ItemEnum,
    /// Our attributes of each variant of `item`, in order.
    pub(crate) marks: Vec<Marks>,
}

/// The options of `#[actor(…)]`.
#[derive(Default)]
pub(crate) struct Options {
    pub(crate) mailbox: Option<Given<Mailbox>>,
    pub(crate) overflow: Option<Given<Overflow>>,
    pub(crate) timeout: Option<Given<Time>>,
    pub(crate) thread: Option<Given<Thread>>,
    pub(crate) on_error: Option<Given<OnError>>,
    pub(crate) handle: Option<Given<Ident>>,
    pub(crate) interface: Option<Given<Ident>>,
    pub(crate) root: Option<Given<Path>>,
    /// Set if a double is wanted, with its name if it differs from the default.
    pub(crate) double: Option<Given<Option<Ident>>>,
    /// Set for a remote actor, with the path to zctor-cluster if one is given.
    pub(crate) remote: Option<Given<Path>>,
    pub(crate) evolvable: Option<Given<()>>,
    /// Set for a replicated actor, with the path to zctor-raft if one is given.
    pub(crate) replicated: Option<Given<Path>>,
    /// Set for a durable actor, with the path to zctor-durable if one is given.
    pub(crate) durable: Option<Given<Path>>,
    /// Set for a durable actor without keys, whose messages are jobs.
    pub(crate) worker: Option<Given<()>>,
    /// The row types of `appends(…)`.
    pub(crate) appends: Option<Given<Vec<Type>>>,
    /// Set for `unknown_fields = keep`.
    pub(crate) unknown_fields: Option<Given<()>>,
    /// The `#[tag]` of the enum.
    pub(crate) tag: Option<Given<LitStr>>,
    pub(crate) keying: Keying,
    /// Options that only `#[supervisor(…)]` has.
    pub(crate) supervising: Supervising,
    /// True if an option could not be parsed. Checks for missing options are then skipped.
    pub(crate) uncertain: bool,
}

/// The options of a keyed actor.
#[derive(Default)]
pub(crate) struct Keying {
    pub(crate) key: Option<Given<Type>>,
    pub(crate) idle: Option<Given<Time>>,
    pub(crate) max_active: Option<Given<TokenStream>>,
}

/// The options that only `#[supervisor(…)]` has.
#[derive(Default)]
pub(crate) struct Supervising {
    pub(crate) strategy: Option<Given<Strategy>>,
    pub(crate) max_restarts: Option<Given<MaxRestarts>>,
    pub(crate) within: Option<Given<Time>>,
    pub(crate) auto_shutdown: Option<Given<AutoShutdown>>,
    pub(crate) backoff: Option<Given<Backoff>>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Strategy {
    OneForOne,
    OneForAll,
    RestForOne,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum AutoShutdown {
    Never,
    AnySignificant,
    AllSignificant,
}

#[derive(Clone)]
pub(crate) enum MaxRestarts {
    /// An integer literal or the path of a constant.
    Number(TokenStream),
    Unlimited,
}

/// The values of `backoff(…)`. The runtime has the defaults.
#[derive(Clone, Debug)]
pub(crate) struct Backoff {
    pub(crate) min: Option<Time>,
    pub(crate) max: Option<Time>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Restart {
    Permanent,
    Transient,
    Temporary,
}

/// The time that a child gets to stop, before it is killed.
#[derive(Clone, Debug)]
pub(crate) enum Patience {
    Brutal,
    Within(Time),
    Infinity,
}

/// The options of `#[child(…)]`.
#[derive(Default, Debug)]
pub(crate) struct ChildMark {
    pub(crate) restart: Option<Given<Restart>>,
    pub(crate) shutdown: Option<Given<Patience>>,
    pub(crate) significant: Option<Given<()>>,
    pub(crate) dynamic: Option<Given<()>>,
    pub(crate) retry_start: Option<Given<()>>,
    pub(crate) count: Option<Given<TokenStream>>,
    pub(crate) mailbox: Option<Given<TokenStream>>,
}

/// Our attributes of one variant, called marks.
#[derive(Default)]
pub(crate) struct Marks {
    pub(crate) reply: Option<Given<Reply>>,
    pub(crate) timeout: Option<Given<Time>>,
    pub(crate) method: Option<Given<Ident>>,
    /// The name of the trait that has its handler.
    pub(crate) part: Option<Given<Ident>>,
    pub(crate) on_error: Option<Given<OnError>>,
    pub(crate) internal: Option<Given<()>>,
    pub(crate) idempotent: Option<Given<()>>,
    pub(crate) query: Option<Given<Query>>,
    /// The version of a view.
    pub(crate) view: Option<Given<u32>>,
    /// True for `high`.
    pub(crate) priority: Option<Given<bool>>,
    /// The period of the ticks.
    pub(crate) every: Option<Given<Time>>,
    pub(crate) breaker: Option<Given<Settings>>,
    pub(crate) limit: Option<Given<LimitMark>>,
    pub(crate) batch: Option<Given<Settings>>,
    pub(crate) latest: Option<Given<LatestMark>>,
    pub(crate) child: Option<Given<ChildMark>>,
    pub(crate) tag: Option<Given<LitStr>>,
    /// Our attributes of each field. Empty unless the actor is remote or durable.
    pub(crate) fields: Vec<FieldMarks>,
    /// True if an attribute could not be parsed. Checks for missing attributes are then skipped.
    pub(crate) uncertain: bool,
}

/// The consistency of a `#[query]`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Query {
    Linearizable,
    Stale,
}

/// Our attributes of one field.
pub(crate) struct FieldMarks {
    pub(crate) tag: Option<Given<LitStr>>,
    /// The expression of `#[default(…)]`; no tokens for `#[default]`.
    pub(crate) default: Option<Given<TokenStream>>,
}

/// The options of an attribute such as `#[breaker(…)]`.
#[derive(Default, Debug)]
pub(crate) struct Settings {
    pub(crate) all: Vec<Setting>,
    /// True if an option could not be parsed. Checks for missing options are then skipped.
    pub(crate) uncertain: bool,
}

#[derive(Debug)]
pub(crate) struct Setting {
    pub(crate) name: &'static str,
    /// The span of the name.
    pub(crate) at: Span,
    pub(crate) value: Option<Value>,
}

#[derive(Clone)]
pub(crate) enum Value {
    /// An integer literal or the path of a constant.
    Number(TokenStream),
    Duration(Time),
    Path(Path),
    Word(&'static str),
    /// The name or the index of a field.
    Field(TokenStream),
}

impl std::fmt::Debug for Value {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Value::Number(tokens) | Value::Field(tokens) => tokens.fmt(f),
            Value::Duration(duration) => duration.fmt(f),
            Value::Path(_) => f.write_str("Path"),
            Value::Word(word) => f.write_str(word),
        }
    }
}

impl Settings {
    pub(crate) fn given(&self, name: &str) -> Option<&Setting> {
        self.all.iter().find(|setting| setting.name == name)
    }
}

/// The arguments of `#[limit(…)]`.
#[derive(Debug)]
pub(crate) struct LimitMark {
    /// The number of messages, `None` if it was invalid.
    pub(crate) count: Option<TokenStream>,
    pub(crate) settings: Settings,
}

/// The argument of `#[latest]` or `#[latest(by = field)]`: the name or the index of the key field.
#[derive(Debug)]
pub(crate) struct LatestMark {
    pub(crate) by: Option<TokenStream>,
}

/// The capacity and the kind of a mailbox.
#[derive(Clone, Debug, Default)]
pub(crate) struct Mailbox {
    /// An integer literal or the path of a constant; `None` for an unbounded mailbox.
    pub(crate) capacity: Option<TokenStream>,
    pub(crate) lock_free: bool,
}

/// The policy for a message that finds the mailbox full.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Overflow {
    Wait,
    Reject,
    DropNewest,
    DropOldest,
}

impl Overflow {
    /// Returns true if the policy loses messages, which durable and replicated actors must not.
    pub(crate) fn drops(self) -> bool {
        match self {
            Overflow::Wait | Overflow::Reject => false,
            Overflow::DropNewest | Overflow::DropOldest => true,
        }
    }
}

/// The effect of an error that a handler's message does not declare.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum OnError {
    Crash,
    Resume,
}

/// The kind of thread that an actor runs on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Thread {
    Shared,
    Dedicated,
    /// A dedicated thread, which the state never leaves.
    Local,
}

/// The answer type of an ask, and its options.
#[derive(Clone)]
pub(crate) struct Reply {
    /// The type of the answer; if it was invalid, a type that reports the error.
    pub(crate) answer: Type,
    pub(crate) error: Option<Type>,
    pub(crate) deferred: bool,
}
