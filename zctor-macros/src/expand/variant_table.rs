//! `impl Table for Counter`: what constants, and with them `#[handlers]`, can know of the enum.

use proc_macro2::{Ident, Span, TokenStream};
use quote::quote;

use super::locals::{flag, library, local};
use crate::model::actor::{Actor, Field, Style, Variant};
use crate::model::declared::Query;
use crate::model::fingerprint::{ANY_NAMES, fingerprint};
use crate::model::names::unraw;
use crate::tokens;

pub(super) fn table(actor: &Actor) -> TokenStream {
    let zp = library();
    let protocol = &actor.generics.actor;
    let (parameters, _, clause) = actor.generics.split();
    let durations = super::durations::checks(actor);
    let rows = actor.variants.iter().enumerate();
    let rows = rows.map(|(number, variant)| row(actor, number, variant));
    let fingerprints = tokens::with_commas(&actor.variants, |variant| {
        let cfg = &variant.cfg;
        let fingerprint = fingerprint_of(variant);
        quote!(#cfg #fingerprint)
    });
    let parts = actor.parts.iter().map(unraw);
    let parts = (!actor.parts.is_empty())
        .then(|| quote!(const PARTS: &'static [&'static #zp::str] = &[#(#parts),*];));
    let flags = [
        flag("SUPERVISES", actor.supervisor.is_some()),
        flag("LOCAL", actor.is_local()),
        flag("REPLICATED", actor.is_replicated()),
        flag("DURABLE", actor.is_durable()),
        flag("WORKER", actor.is_worker()),
    ];
    quote! {
        #[doc(hidden)]
        impl #parameters #zp::Table for #protocol #clause {
            const ROWS: &'static [#zp::Variant] = { #durations &[#(#rows),*] };
            const FINGERPRINTS: &'static [#zp::u64] = &[#fingerprints];
            #parts
            #(#flags)*
        }
    }
}

/// Returns the fingerprint of a handler whose parameters are named after the fields.
fn fingerprint_of(variant: &Variant) -> u64 {
    let method = unraw(&variant.method);
    if variant.style != Style::Struct || variant.batch.is_some() {
        return fingerprint(&method, &[]) | ANY_NAMES;
    }
    let mut names = Vec::new();
    for field in &variant.fields {
        // Only the compiler knows if a conditional field exists, so no parameter matches it.
        names.push(if field.cfg.is_empty() {
            &field.text
        } else {
            "#[cfg] field"
        });
    }
    let reply = variant.ask.as_ref().and_then(|ask| ask.deferred.as_ref());
    names.extend(reply.map(|_| "reply"));
    fingerprint(&method, &names)
}

fn row(actor: &Actor, number: usize, variant: &Variant) -> TokenStream {
    let zp = library();
    let Variant { cfg, text, ask, .. } = variant;
    let method = unraw(&variant.method);
    let fields = tokens::with_commas(
        &variant.fields,
        |Field { cfg, text, .. }| quote!(#cfg #text),
    );
    let style = match variant.style {
        Style::Unit => quote!(Unit),
        Style::Tuple => quote!(Tuple),
        Style::Struct => quote!(Struct),
    };
    let is_ask = ask.is_some();
    let mut row =
        quote!(#zp::Variant::new(#text, #method, &[#fields], #zp::Style::#style, #is_ask));
    for (name, holds) in [
        ("high", variant.high),
        (
            "deferred",
            ask.as_ref().is_some_and(|ask| ask.deferred.is_some()),
        ),
        ("latest", variant.latest.is_some()),
        ("idempotent", variant.idempotent),
        ("view", variant.is_view),
        ("resuming", variant.resumes),
    ] {
        if holds {
            let name = Ident::new(name, Span::call_site());
            row = quote!(#zp::Variant::#name(#row));
        }
    }
    // Only this code can see whether the error has `Display` and `Error`.
    if let Some(error) = ask.as_ref().and_then(|ask| ask.error.as_ref()) {
        let given = local("error");
        row = quote!(#zp::Variant::fails(#row, |#given| {
            use #zp::{NoText as _, TextByBox as _, TextByDebug as _, TextByDisplay as _, TextByError as _};
            (&&&&&#zp::ErrorOf::<#error>::NEW).text(#given)
        }));
    }
    if let Some(is_stale) = variant.query.map(|query| query == Query::Stale) {
        row = quote!(#zp::Variant::query(#row, #is_stale));
    }
    let row = super::flow::row(&actor.names.private, number, variant, row);
    quote!(#cfg #row)
}
