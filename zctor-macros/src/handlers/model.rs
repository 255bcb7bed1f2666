//! The validated model of an impl with `#[handlers]`.

use proc_macro2::{Span, TokenStream};
use syn::{Attribute, ImplItem, ItemImpl, Path, Receiver, Type};

use super::inspect::Inspect;
use crate::diag::Report;
use crate::model::attributes::Attributes;
use crate::model::declared::Given;
use crate::syntax::Function;

/// The arguments of `#[handlers(…)]`.
#[derive(Default)]
pub(crate) struct Arguments {
    pub(super) protocol: Option<Type>,
    pub(super) root: Option<Given<Path>>,
    pub(super) inspect: Option<Given<Inspect>>,
}

/// A validated impl.
pub(crate) struct Handlers {
    /// `::zctor::__private`.
    pub(super) private: TokenStream,
    /// The impl without its items.
    pub(super) head: ItemImpl,
    /// The actor's enum with its generic arguments.
    pub(super) protocol: Type,
    pub(super) inspect: Option<Inspect>,
    pub(super) items: Vec<Item>,
    /// Functions that were reported as no handlers, and move to an inherent impl.
    pub(super) inherent: Vec<Function>,
}

impl Handlers {
    /// Returns true if the protocol has no type parameter here, so that constants can check the handlers.
    pub(super) fn is_concrete(&self) -> bool {
        self.head.generics.params.is_empty() && self.has_protocol()
    }

    /// Returns false if the protocol is a type that reports an error.
    pub(super) fn has_protocol(&self) -> bool {
        !matches!(self.protocol, Type::Verbatim(_))
    }
}

pub(super) enum Item {
    Handler(Box<Handler>),
    /// The hook `ready`. Its signature is corrected if it was invalid.
    Ready(Box<Function>),
    /// A handler that is replaced by a stub.
    Broken(Box<Broken>),
    /// An item that is no function. The compiler checks it.
    Other(Box<ImplItem>),
}

impl Item {
    /// Returns an item that may stand for handlers which the macro does not see, such as a macro call.
    pub(super) fn opaque(&self) -> Option<&ImplItem> {
        match self {
            Item::Other(item) if !matches!(**item, ImplItem::Const(_) | ImplItem::Type(_)) => {
                Some(item)
            }
            _ => None,
        }
    }
}

pub(super) struct Handler {
    /// Its index among the handlers.
    pub(super) place: usize,
    /// The function with the receiver of the trait's method.
    pub(super) function: Function,
    /// The original receiver, if it is `&self`.
    pub(super) reads: Option<Receiver>,
    /// True if the last parameter is the context.
    pub(super) takes_context: bool,
    /// An item that uses the user's import of `Context`, if the signature no longer does.
    pub(super) import: Option<TokenStream>,
    /// The last parameter before the context, if it is a `Reply`.
    pub(super) reply: Option<Replying>,
    /// The names of its parameters, if none is a destructuring pattern.
    pub(super) parameters: Option<Parameters>,
}

/// A parameter `reply: Reply<T, E>`.
pub(super) struct Replying {
    /// The span of its type.
    pub(super) at: Span,
    /// `T`, and `E` if it is given.
    pub(super) types: Vec<String>,
    /// The conditions of each parameter up to this one.
    pub(super) parameters: Vec<Attributes>,
}

/// The names of the parameters for the fields of a message, and the spans of the first and the last
/// one.
pub(super) struct Parameters {
    pub(super) names: Vec<(Attributes, String)>,
    pub(super) first: Span,
    pub(super) last: Span,
}

pub(super) struct Broken {
    pub(super) function: Function,
    /// A type that reports the error.
    pub(super) says: Type,
    /// The number of parameters for fields.
    pub(super) fields: usize,
}

impl Broken {
    /// Returns the stub of a function for which the latest error was reported.
    pub(super) fn item(function: Function, fields: usize, report: &Report) -> Item {
        Item::Broken(Box::new(Broken {
            function,
            says: report.latest_error_type(),
            fields,
        }))
    }
}

/// Returns the `#[cfg]` attributes.
pub(super) fn conditions(attrs: &[Attribute]) -> Attributes {
    let mut all = Attributes::default();
    for attr in attrs {
        if attr.path().is_ident("cfg") {
            all.0.push(attr.clone());
        }
    }
    all
}
