//! Circuit breakers, rate limits and batch settings: the constants that declare them, and the code
//! that applies them to an ask.

use proc_macro2::{Ident, Span, TokenStream, TokenTree};
use quote::{format_ident, quote};

use super::durations::duration;
use crate::model::actor::{Actor, Batching, Breaker, Limit, Variant};
use crate::model::declared::Value;
use crate::model::names::call_site_at;
use crate::tokens;

/// Adds the circuit breaker, the rate limit and the batch settings to the table row of a variant.
/// `number` is the index of the variant.
pub(super) fn row(
    zp: &TokenStream,
    number: usize,
    variant: &Variant,
    row: TokenStream,
) -> TokenStream {
    let value = |known: bool, name: &str, value: TokenStream| match known {
        true => {
            let name = constant(name, number);
            quote!(#name)
        }
        // The value depends on a generic parameter, so it is checked where the enum is used.
        false => quote!(#value.sound()),
    };
    let row = match &variant.breaker {
        Some(breaker) => {
            let settings = value(breaker.known, BREAKER, settings(zp, breaker));
            let is_shared = breaker.is_shared;
            quote!(#zp::Variant::guarded(#row, #settings, #is_shared))
        }
        None => row,
    };
    let row = match &variant.limit {
        Some(limit) => {
            let rate = value(limit.known, LIMIT, rate(zp, limit));
            let Limit {
                waits, is_shared, ..
            } = limit;
            quote!(#zp::Variant::limited(#row, #rate, #waits, #is_shared))
        }
        None => row,
    };
    match &variant.batch {
        Some(batch) => {
            let plan = value(batch.known, BATCH, plan(zp, batch));
            quote!(#zp::Variant::batched(#row, #plan))
        }
        None => row,
    }
}

const BREAKER: &str = "BREAKER";
const LIMIT: &str = "LIMIT";
const BATCH: &str = "BATCH";

fn constant(name: &str, number: usize) -> Ident {
    format_ident!("__ZCTOR_{}_{}", name, number)
}

fn settings(zp: &TokenStream, breaker: &Breaker) -> TokenStream {
    let steps = tokens::each(&breaker.settings, |(name, value)| {
        let name = Ident::new(name, Span::call_site());
        let value = match value {
            Value::Number(tokens) => tokens.clone(),
            Value::Duration(length) => duration(zp, length),
            Value::Path(path) => quote!(#path),
            Value::Word(word) => quote!(#word),
            Value::Field(field) => field.clone(),
        };
        quote!(.#name(#value))
    });
    quote!(#zp::BreakerSettings::new()#steps)
}

fn rate(zp: &TokenStream, limit: &Limit) -> TokenStream {
    let (count, per) = (&limit.count, duration(zp, &limit.per));
    let burst = limit.burst.as_ref().map(|burst| quote!(.burst(#burst)));
    quote!(#zp::Rate::new(#count, #per)#burst)
}

fn plan(zp: &TokenStream, batch: &Batching) -> TokenStream {
    let (max, within) = (&batch.max, duration(zp, &batch.within));
    quote!(#zp::BatchPlan::new(#max, #within))
}

/// Returns a constant for each value that depends on no generic parameter. The compiler evaluates
/// it, and reports an invalid value at the attribute.
pub(super) fn constants(actor: &Actor) -> TokenStream {
    let zp = &actor.names.private;
    let mut constants = TokenStream::new();
    for (number, variant) in actor.variants.iter().enumerate() {
        let mut add = |name: &str, ty: TokenStream, value: TokenStream, at: Span| {
            let (cfg, name, at) = (&variant.cfg, constant(name, number), call_site_at(at));
            let found = Ident::new("__zctor_value", at);
            let check = quote!(if let #zp::Result::Err(__zctor_wrong) = #found.check() {
                #zp::panic!("{}", __zctor_wrong.text())
            });
            let check = with_span_in_groups(check, at);
            constants
                .extend(quote!(#cfg const #name: #ty = { let #found = #value; #check #found };));
        };
        if let Some(breaker) = &variant.breaker
            && breaker.known
        {
            let (ty, value) = (quote!(#zp::BreakerSettings), settings(zp, breaker));
            add(BREAKER, ty, value, breaker.at);
        }
        if let Some(limit) = &variant.limit
            && limit.known
        {
            add(LIMIT, quote!(#zp::Rate), rate(zp, limit), limit.at);
        }
        if let Some(batch) = &variant.batch
            && batch.known
        {
            add(BATCH, quote!(#zp::BatchPlan), plan(zp, batch), batch.at);
        }
    }
    constants
}

/// Sets the span of all tokens, also in groups. The compiler reports the panic of a constant there.
fn with_span_in_groups(tokens: TokenStream, at: Span) -> TokenStream {
    tokens::map_trees(tokens, &mut |mut tree| {
        if let TokenTree::Group(group) = &tree {
            tree = tokens::with_contents(group, with_span_in_groups(group.stream(), at)).into();
        }
        tree.set_span(at);
        tree
    })
}

/// Returns the name of the type that messages pass before the mailbox.
pub(super) fn gate(actor: &Actor) -> TokenStream {
    let is_guarded = |it: &Variant| it.breaker.is_some() || it.limit.is_some();
    match actor.variants.iter().any(is_guarded) {
        true => quote!(Guard),
        false => quote!(NoGate),
    }
}

/// Returns the call that makes an ask of its `parts`, with its circuit breaker and its rate limit.
pub(super) fn ask(actor: &Actor, variant: &Variant, parts: TokenStream) -> TokenStream {
    let (zp, kind, ident) = (&actor.names.private, &actor.names.kind, &variant.ident);
    if variant.breaker.is_none() && variant.limit.is_none() {
        return quote!(#zp::ask(#parts));
    }
    let ignores = variant
        .breaker
        .as_ref()
        .and_then(|breaker| breaker.ignore.as_ref());
    let Some(ignores) = ignores else {
        return quote!(#zp::guard_strictly(#parts, #kind::#ident));
    };
    quote!(#zp::guard(#parts, #kind::#ident, #ignores))
}
