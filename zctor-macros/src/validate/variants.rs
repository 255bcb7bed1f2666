//! Validation of one variant.

use proc_macro2::{Ident, Span};
use quote::format_ident;
use syn::Fields;

use super::attributes;
use super::flow;
use super::methods::Method;
use super::remote::tag;
use crate::diag::Report;
use crate::model::actor::{Ask, Field, Style, Variant};
use crate::model::declared::{Marks, Options};
use crate::model::generics::Generics;
use crate::model::names::{call_site_at, definition_span, unraw};
use crate::tokens;
use crate::wording::checks as say;

pub(super) fn variant(
    variant: &syn::Variant,
    marks: &Marks,
    method: Method,
    options: &Options,
    generics: &Generics,
    report: &mut Report,
) -> Variant {
    let text = unraw(&variant.ident);
    let style = match &variant.fields {
        Fields::Unit => Style::Unit,
        Fields::Unnamed(_) => Style::Tuple,
        Fields::Named(_) => Style::Struct,
    };
    let fields = fields(&variant.fields, marks, generics);
    if style == Style::Tuple && fields.iter().filter(|field| !field.cfg.is_empty()).count() > 4 {
        report.on(&variant.fields, say::too_many_conditions());
    }
    let ask = ask(marks, options, generics, &fields);
    let batch = free_name(["batch", "items", "__zctor_batch"], &fields);
    let documentation = attributes::documentation(&variant.attrs, &generics.actor);
    Variant {
        ident: tokens::name_with_span(&variant.ident, definition_span(variant.ident.span())),
        tag: (marks.internal.is_none() || options.durable.is_some())
            .then(|| tag(marks.tag.as_ref(), &text)),
        text,
        style,
        context: free_name(["ctx", "context", "__zctor_ctx"], &fields),
        method: method.ident,
        part: marks.part.as_ref().and_then(|given| given.value.clone()),
        resumes: super::handling::resumes(marks, options),
        extent: extent(variant),
        fields,
        ask,
        high: marks.priority.as_ref().and_then(|given| given.value) == Some(true),
        breaker: flow::breaker(marks, generics),
        limit: flow::limit(marks, generics),
        batch: flow::batch(variant, marks, generics, batch),
        latest: flow::latest(variant, marks),
        idempotent: marks.idempotent.is_some() && marks.reply.is_some(),
        query: marks.query.as_ref().and_then(|given| given.value),
        is_view: marks.view.is_some(),
        every: flow::period(variant, marks),
        on_handle: method.on_handle,
        cfg: attributes::cfg(&variant.attrs),
        documented: documentation.says_something,
        docs: attributes::without_tests(documentation.attrs),
        deprecated: attributes::named(&variant.attrs, "deprecated"),
    }
}

fn ask(marks: &Marks, options: &Options, generics: &Generics, fields: &[Field]) -> Option<Ask> {
    // An internal ask is an error unless it is a view, but its handler keeps its signature.
    let reply = marks.reply.as_ref()?.value.as_ref()?;
    let own = marks.timeout.as_ref().map(|given| given.value.clone());
    let common = options
        .timeout
        .as_ref()
        .and_then(|given| given.value.clone());
    Some(Ask {
        answer: generics.resolve_self(&reply.answer),
        error: reply
            .error
            .as_ref()
            .map(|error| generics.resolve_self(error)),
        // In a batch each message comes with its `Reply`.
        deferred: (reply.deferred || marks.batch.is_some())
            .then(|| free_name(["reply", "answer", "__zctor_reply"], fields)),
        limit: own.unwrap_or(common),
    })
}

/// Returns the spans of the name and of the end of the fields.
fn extent(variant: &syn::Variant) -> (Span, Span) {
    let first = variant.ident.span();
    let last = match &variant.fields {
        Fields::Named(fields) => fields.brace_token.span.close(),
        Fields::Unnamed(fields) => fields.paren_token.span.close(),
        Fields::Unit => first,
    };
    (call_site_at(first), call_site_at(last))
}

/// Returns the first of the names that no field has. The last one is always free.
fn free_name(names: [&str; 3], fields: &[Field]) -> Ident {
    let taken = |name: &str| fields.iter().any(|field| unraw(&field.parameter) == name);
    let free = names.iter().find(|name| !taken(name));
    let name = free.or(names.last()).unwrap_or(&"__zctor");
    Ident::new(name, Span::call_site())
}

fn fields(fields: &Fields, marks: &Marks, generics: &Generics) -> Vec<Field> {
    let single = fields.len() == 1;
    let mut all = Vec::new();
    for (at, field) in fields.iter().enumerate() {
        let text = field.ident.as_ref().map_or_else(|| at.to_string(), unraw);
        let marks = marks.fields.get(at);
        all.push(Field {
            cfg: attributes::cfg(&field.attrs),
            docs: attributes::listed(&field.attrs, &generics.actor),
            ident: field.ident.clone(),
            tag: tag(marks.and_then(|marks| marks.tag.as_ref()), &text),
            default: marks.and_then(|marks| marks.default.as_ref()?.value.clone()),
            text,
            slot: format_ident!("__zctor_f{}", at, span = Span::mixed_site()),
            parameter: match &field.ident {
                Some(ident) => tokens::name_with_span(ident, call_site_at(ident.span())),
                None if single => format_ident!("value"),
                None => format_ident!("arg{}", at),
            },
            ty: generics.resolve_self(&field.ty),
        });
    }
    all
}
