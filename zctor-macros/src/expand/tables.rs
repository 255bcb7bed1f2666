//! The tables of a durable actor: their list for the start, and the impls that allow appends and reads.

use proc_macro2::{Span, TokenStream};
use quote::quote;
use syn::Type;

use super::locals::local;
use crate::model::actor::{Actor, Table, View};
use crate::tokens;

/// Returns the method of `DurableActor`.
pub(super) fn list(actor: &Actor, key: &Type) -> Option<TokenStream> {
    let tables = local("__zctor_tables");
    let calls = tokens::each(&actor.tables, |Table { row, cfg, view }| {
        let Some(View {
            variant,
            reply,
            version,
        }) = view
        else {
            return Some(quote!(#tables.appends::<#row>();));
        };
        let variant = tokens::name_with_span(variant.as_ref()?, Span::call_site());
        Some(quote!(#cfg #tables.view::<#reply>(Self::#variant {}, #version);))
    });
    (!calls.is_empty()).then(|| {
        quote! {
            fn zctor_tables(#tables: &mut __zctor_cluster::Declared<Self, #key>) { #calls }
        }
    })
}

pub(super) fn markers(actor: &Actor) -> TokenStream {
    let generics = &actor.generics;
    let (parameters, protocol, clause) =
        (generics.parameters(), &generics.actor, generics.clause());
    tokens::each(&actor.tables, |Table { row, cfg, view }| {
        let (marker, items) = match view {
            Some(_) => (quote!(Views), None),
            None => (quote!(Appends), Some(quote!(type Row = #row;))),
        };
        quote! {
            #cfg #[doc(hidden)]
            impl #parameters __zctor_cluster::#marker<#row> for #protocol #clause { #items }
            #cfg #[doc(hidden)]
            impl #parameters __zctor_cluster::HasTable<#row> for #protocol #clause {}
        }
    })
}
