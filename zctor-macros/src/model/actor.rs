//! The validated model of an actor. Validation computes it once; expansion only reads it.

use proc_macro2::{Ident, Span, TokenStream};
use syn::{ItemEnum, Path, Type, Visibility};

use super::attributes::Attributes;
use super::declared::{Mailbox, Overflow, Query, Thread, Value};
use super::generics::Generics;
use super::supervisor::Supervisor;
use crate::model::time::Time;

pub(crate) struct Actor {
    /// The enum as it is emitted.
    pub(crate) item: ItemEnum,
    /// The enum's visibility, for all generated items.
    pub(crate) vis: Visibility,
    pub(crate) names: Names,
    pub(crate) generics: Generics,
    /// The enum's own `#[cfg]`s.
    pub(crate) cfg: Attributes,
    /// `#[non_exhaustive]`, copied to the generated enums that mirror the variants.
    pub(crate) non_exhaustive: Attributes,
    pub(crate) mailbox: Mailbox,
    pub(crate) overflow: Overflow,
    pub(crate) thread: Thread,
    /// True if a tell returns a future that waits for room in the mailbox.
    pub(crate) tells_wait: bool,
    /// The `#[allow]`s for generated items, which repeat the user's types.
    pub(crate) allows: Attributes,
    /// The names of the traits of `#[part]`, in the order of their first variants.
    pub(crate) parts: Vec<Ident>,
    /// Set for a supervisor.
    pub(crate) supervisor: Option<Supervisor>,
    /// Set if the messages are encoded: for a remote, replicated or durable actor.
    pub(crate) remote: Option<Remote>,
    /// Set for a keyed actor.
    pub(crate) keyed: Option<Keyed>,
    /// The tables of a durable actor.
    pub(crate) tables: Vec<Table>,
    /// The fields of a hidden variant that uses all type parameters, if no message does.
    pub(crate) phantom: Option<TokenStream>,
    /// The variants that generated items mirror.
    pub(crate) variants: Vec<Variant>,
    /// Variants without generated items: those with an error, and the hidden one that uses the type
    /// parameters.
    pub(crate) left_out: Vec<(Ident, Attributes)>,
}

impl Actor {
    pub(crate) fn is_local(&self) -> bool {
        self.thread == Thread::Local
    }

    /// Returns the variants whose handlers are in this part, or for `None` in the main trait.
    pub(crate) fn variants_of(&self, part: Option<&Ident>) -> Vec<&Variant> {
        let all = self.variants.iter();
        all.filter(|it| it.part.as_ref() == part).collect()
    }

    /// Returns the name of the trait that has the handler of a variant.
    pub(crate) fn trait_of<'a>(&'a self, variant: &'a Variant) -> &'a Ident {
        variant.part.as_ref().unwrap_or(&self.names.interface)
    }

    /// Returns false for a supervisor without messages, which has no trait for handlers and no hooks.
    pub(crate) fn has_handlers(&self) -> bool {
        self.supervisor.is_none() || !self.variants.is_empty()
    }

    pub(crate) fn is_replicated(&self) -> bool {
        self.remote.as_ref().is_some_and(|it| it.raft.is_some())
    }

    pub(crate) fn is_durable(&self) -> bool {
        self.remote.as_ref().is_some_and(|remote| remote.durable)
    }

    pub(crate) fn is_worker(&self) -> bool {
        self.remote.as_ref().is_some_and(|remote| remote.worker)
    }
}

pub(crate) struct Remote {
    /// The crate that has the codec: `::zctor_cluster`, or `::zctor_durable`.
    pub(crate) codec: TokenStream,
    /// True if the messages are stored, and not sent to other nodes.
    pub(crate) durable: bool,
    /// True if the stored messages are jobs.
    pub(crate) worker: bool,
    /// True if a stored state keeps the fields that the program does not know.
    pub(crate) keeps_unknown_fields: bool,
    /// `::zctor_raft`, for a replicated actor.
    pub(crate) raft: Option<TokenStream>,
    pub(crate) evolvable: bool,
    /// The name of the enum for other nodes, or in the store.
    pub(crate) tag: String,
    /// True if the user has written that name in a `#[tag]`.
    pub(crate) has_tag: bool,
    /// The type parameters, and associated types of them, that need serde.
    pub(crate) bounded: Vec<TokenStream>,
    /// True if a reference was reported. The compiler would report each use of its codec again.
    pub(crate) has_references: bool,
}

impl Remote {
    /// Returns true if encoded messages outlive the program that wrote them.
    pub(crate) fn is_logged(&self) -> bool {
        self.durable || self.raft.is_some()
    }
}

pub(crate) struct Keyed {
    /// `::zctor_keyed`.
    pub(crate) path: TokenStream,
    pub(crate) key: Type,
    pub(crate) idle: Option<Time>,
    /// A number, or a constant expression.
    pub(crate) max_active: Option<TokenStream>,
}

pub(crate) struct Table {
    pub(crate) row: Type,
    pub(crate) cfg: Attributes,
    /// `None` if its rows are appended.
    pub(crate) view: Option<View>,
}

pub(crate) struct View {
    /// `None` if it has fields, which were reported.
    pub(crate) variant: Option<Ident>,
    pub(crate) reply: Type,
    pub(crate) version: u32,
}

/// Names of generated items, and the paths to the library.
pub(crate) struct Names {
    /// `::zctor`, for signatures that users read. All other code uses `private`.
    pub(crate) root: TokenStream,
    /// `::zctor::__private`.
    pub(crate) private: TokenStream,
    pub(crate) actor: Ident,
    pub(crate) interface: Ident,
    pub(crate) handle: Ident,
    pub(crate) kind: Ident,
    pub(crate) envelope: Ident,
    /// The name of the test double, if one is generated.
    pub(crate) double: Option<Ident>,
    /// The name of the actor as a string.
    pub(crate) text: String,
}

pub(crate) struct Variant {
    pub(crate) ident: Ident,
    pub(crate) text: String,
    /// Its encoded name. An `#[internal]` variant has one only in a durable actor.
    pub(crate) tag: Option<String>,
    pub(crate) style: Style,
    pub(crate) method: Ident,
    /// The name in `#[part]`.
    pub(crate) part: Option<Ident>,
    /// True if an undeclared error of its handler does not crash the actor.
    pub(crate) resumes: bool,
    pub(crate) fields: Vec<Field>,
    /// Set for an ask.
    pub(crate) ask: Option<Ask>,
    /// True for `#[priority(high)]`.
    pub(crate) high: bool,
    /// The circuit breaker of an ask.
    pub(crate) breaker: Option<Breaker>,
    /// The rate limit.
    pub(crate) limit: Option<Limit>,
    /// Set if messages are handled in batches.
    pub(crate) batch: Option<Batching>,
    /// Set if a newer message replaces a queued one.
    pub(crate) latest: Option<Latest>,
    /// The period of `#[every]`.
    pub(crate) every: Option<Time>,
    /// True for `#[idempotent]`: the ask may be retried.
    pub(crate) idempotent: bool,
    /// Set if the message only reads a replicated or durable state.
    pub(crate) query: Option<Query>,
    pub(crate) is_view: bool,
    /// True if the handle has a method for it.
    pub(crate) on_handle: bool,
    pub(crate) cfg: Attributes,
    /// The user's documentation, for items that mirror the variant.
    pub(crate) docs: Attributes,
    /// True if that documentation has a text.
    pub(crate) documented: bool,
    pub(crate) deprecated: Attributes,
    /// The name of the handler's context parameter, chosen to differ from all fields.
    pub(crate) context: Ident,
    /// The spans of its first and its last token.
    pub(crate) extent: (Span, Span),
}

impl Variant {
    /// Returns the types that cross back to the caller: the answer and the error of an ask.
    pub(crate) fn answers(&self) -> Vec<&Type> {
        let mut all = Vec::new();
        if let Some(ask) = &self.ask {
            all.push(&ask.answer);
            all.extend(&ask.error);
        }
        all
    }

    /// Returns the field that is the key of `#[latest(by = field)]`.
    pub(crate) fn key(&self) -> Option<&Field> {
        self.fields.get(self.latest.as_ref()?.by?)
    }
}

pub(crate) struct Breaker {
    /// The span of the attribute.
    pub(crate) at: Span,
    /// The settings that differ from the defaults, by the names of their builder methods.
    pub(crate) settings: Vec<(&'static str, Value)>,
    /// The function that names the errors which are not counted as failures.
    pub(crate) ignore: Option<Path>,
    /// True if all actors of the enum have one breaker.
    pub(crate) is_shared: bool,
    /// True if no setting depends on a type parameter, so that a constant beside the enum can check
    /// it.
    pub(crate) known: bool,
}

pub(crate) struct Limit {
    /// The span of the attribute.
    pub(crate) at: Span,
    pub(crate) count: TokenStream,
    pub(crate) per: Time,
    pub(crate) burst: Option<TokenStream>,
    /// True if a message without a permit waits for one, and false if it is rejected.
    pub(crate) waits: bool,
    /// True if all actors of the enum take their permits from one bucket.
    pub(crate) is_shared: bool,
    /// True if no setting depends on a type parameter, so that a constant beside the enum can check
    /// it.
    pub(crate) known: bool,
}

pub(crate) struct Latest {
    /// The index of the key field, if there is one.
    pub(crate) by: Option<usize>,
}

pub(crate) struct Batching {
    /// The span of the attribute.
    pub(crate) at: Span,
    pub(crate) max: TokenStream,
    pub(crate) within: Time,
    /// The name of the handler's parameter.
    pub(crate) parameter: Ident,
    /// True if no setting depends on a type parameter, so that a constant beside the enum can check
    /// it.
    pub(crate) known: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Style {
    Unit,
    Tuple,
    Struct,
}

pub(crate) struct Field {
    pub(crate) cfg: Attributes,
    /// The user's documentation, formatted as an item of a list.
    pub(crate) docs: Option<String>,
    /// Its name in the enum, `None` in a tuple variant.
    pub(crate) ident: Option<Ident>,
    /// Its name as a string: `0`, `1`, … in a tuple variant.
    pub(crate) text: String,
    /// Its name for other nodes.
    pub(crate) tag: String,
    /// The expression of `#[default(…)]`; no tokens for `#[default]`.
    pub(crate) default: Option<TokenStream>,
    /// Its name in the envelope and in bindings.
    pub(crate) slot: Ident,
    /// Its name as a parameter of methods.
    pub(crate) parameter: Ident,
    pub(crate) ty: Type,
}

pub(crate) struct Ask {
    pub(crate) answer: Type,
    pub(crate) error: Option<Type>,
    /// The name of the parameter for the `Reply`, if the reply is deferred.
    pub(crate) deferred: Option<Ident>,
    pub(crate) limit: Option<Time>,
}
