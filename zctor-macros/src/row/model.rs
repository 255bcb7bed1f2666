//! The validated model of a row type.

use proc_macro2::{Ident, TokenStream};
use syn::Type;

pub(super) struct Row {
    /// `::zctor_durable`.
    pub(super) root: TokenStream,
    pub(super) table: String,
    pub(super) fields: Vec<Field>,
    pub(super) indexes: Vec<Index>,
    /// False if the type was reported, and the code for its fields would cause further errors.
    pub(super) is_sound: bool,
}

pub(super) struct Field {
    pub(super) ident: Ident,
    pub(super) column: String,
    pub(super) ty: Type,
}

pub(super) struct Index {
    /// `BY_CUSTOMER_PLACED`.
    pub(super) constant: String,
    pub(super) fields: Vec<Field>,
}
