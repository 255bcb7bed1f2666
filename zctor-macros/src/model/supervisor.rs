//! The validated model of a supervisor, beside that of the actor that it is.

use proc_macro2::{Ident, Span, TokenStream};
use syn::Type;

use super::attributes::Attributes;
use super::declared::{AutoShutdown, Backoff, MaxRestarts, Patience, Restart, Strategy};
use crate::model::time::Time;

pub(crate) struct Supervisor {
    /// `ShopChildren`
    pub(crate) factories: Ident,
    /// `ShopChild`
    pub(crate) child: Ident,
    /// `ShopContext`
    pub(crate) context: Ident,
    pub(crate) strategy: Strategy,
    pub(crate) max_restarts: MaxRestarts,
    pub(crate) within: Time,
    pub(crate) auto_shutdown: AutoShutdown,
    pub(crate) backoff: Option<Backoff>,
    pub(crate) children: Vec<Child>,
}

pub(crate) struct Child {
    /// The span of the variant.
    pub(crate) at: Span,
    pub(crate) ident: Ident,
    /// The name of the variant.
    pub(crate) variant: String,
    /// The name of its factory and of its accessor.
    pub(crate) method: Ident,
    pub(crate) text: String,
    /// The accessor of all children of this kind: `packers`. `None` if the name is taken.
    pub(crate) plural: Option<Ident>,
    /// `start_visit`
    pub(crate) start: Ident,
    pub(crate) cfg: Attributes,
    pub(crate) docs: Attributes,
    /// The documentation with its doc tests, for the one item that takes the place of the variant.
    pub(crate) original_docs: Attributes,
    pub(crate) documented: bool,
    pub(crate) deprecated: Attributes,
    /// The enum of the child's actor.
    pub(crate) ty: Type,
    /// Names and types of the start arguments.
    pub(crate) arguments: Vec<(Ident, Type)>,
    pub(crate) restart: Restart,
    pub(crate) shutdown: Option<(Span, Patience)>,
    pub(crate) significant: bool,
    pub(crate) dynamic: bool,
    pub(crate) retries_start: bool,
    pub(crate) count: Option<TokenStream>,
    /// The capacity of its mailbox, if it differs from that of its actor.
    pub(crate) mailbox: Option<TokenStream>,
}

impl Child {
    /// Returns true if exactly one such child exists.
    pub(crate) fn is_single(&self) -> bool {
        !self.dynamic && self.count.is_none()
    }
}
