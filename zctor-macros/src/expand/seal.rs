//! Match arms from a message to its envelope.

use proc_macro2::TokenStream;
use quote::quote;

use super::envelope::port_by;
use super::locals::{bindings, condition, local};
use crate::model::actor::{Actor, Field, Style, Variant};
use crate::tokens;

/// Returns the arms for one variant. A tuple pattern cannot contain `#[cfg]`, so there is an arm
/// for each combination of conditional fields.
pub(super) fn seal(actor: &Actor, variant: &Variant) -> TokenStream {
    let (name, envelope) = (&actor.names.actor, &actor.names.envelope);
    let (cfg, ident) = (&variant.cfg, &variant.ident);
    let port = variant.ask.as_ref().map(|_| {
        let (port, ports) = (local("port"), local("ports"));
        match port_by(variant) {
            Some(by) => quote!(#port: #by.zctor_make(#ports)),
            None => quote!(#port: __ZctorPorts::make(#ports)),
        }
    });
    let slots = bindings(variant);
    let hidden = super::hidden_fields::values(actor, variant);
    let sealed = quote!(#envelope::#ident { #hidden #slots #port });
    match variant.style {
        Style::Unit => quote!(#cfg #name::#ident => #sealed,),
        Style::Struct => {
            let fields = tokens::with_commas(&variant.fields, |field| {
                let (cfg, ident, slot) = (&field.cfg, &field.ident, &field.slot);
                quote!(#cfg #ident: #slot)
            });
            quote!(#cfg #name::#ident { #fields } => #sealed,)
        }
        Style::Tuple => tokens::each(&combinations(&variant.fields), |(condition, fields)| {
            let slots = tokens::with_commas(fields, |field| &field.slot);
            quote!(#cfg #condition #name::#ident(#slots) => #sealed,)
        }),
    }
}

/// Returns each combination of the conditional fields, with its `#[cfg]` and the fields that exist
/// then.
pub(super) fn combinations(fields: &[Field]) -> Vec<(TokenStream, Vec<&Field>)> {
    let mut all: Vec<(TokenStream, Vec<&Field>)> = vec![(TokenStream::new(), Vec::new())];
    for field in fields {
        let Some(condition) = condition(field) else {
            for (_, left) in &mut all {
                left.push(field);
            }
            continue;
        };
        let mut without = all.clone();
        for (conditions, _) in &mut without {
            and(conditions, quote!(not(#condition)));
        }
        for (conditions, left) in &mut all {
            and(conditions, condition.clone());
            left.push(field);
        }
        all.append(&mut without);
    }
    for (conditions, _) in &mut all {
        if !conditions.is_empty() {
            *conditions = quote!(#[cfg(all(#conditions))]);
        }
    }
    all
}

/// Appends a condition.
fn and(conditions: &mut TokenStream, more: TokenStream) {
    if !conditions.is_empty() {
        conditions.extend(quote!(,));
    }
    conditions.extend(more);
}
