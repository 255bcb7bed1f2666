//! Validation of a remote actor: its options, its tags, and the bounds of its type parameters.

use proc_macro2::{Ident, Span, TokenStream};
use quote::{ToTokens, quote};
use syn::visit_mut::{self, VisitMut};
use syn::{Expr, ItemEnum, LitStr, Type};

use super::{attributes, skipped_fields};
use crate::diag::Report;
use crate::features;
use crate::model::actor::{Names, Remote, Variant};
use crate::model::attributes::Attributes;
use crate::model::declared::{Given, Marks, Options};
use crate::model::names::unraw;
use crate::wording::{durable, remote as say};

/// Returns the tag of an enum, a variant or a field: the given one, or else its name.
pub(super) fn tag(given: Option<&Given<LitStr>>, name: &str) -> String {
    let given = given.and_then(|given| given.value.as_ref());
    given.map_or_else(|| name.to_owned(), LitStr::value)
}

/// Returns the facts of an actor whose messages are encoded, and `None` for any other.
pub(super) fn remote(
    item: &ItemEnum,
    options: &Options,
    marks: &[Marks],
    variants: &[Variant],
    names: &Names,
    report: &mut Report,
) -> Option<Remote> {
    let durable = options.durable.is_some();
    let given = (options.durable.as_ref())
        .or(options.replicated.as_ref())
        .or(options.remote.as_ref());
    let at = match (given, &options.evolvable) {
        (Some(remote), _) => remote.at,
        (None, Some(evolvable)) if !options.uncertain => {
            report.at(evolvable.at, say::evolvable_alone());
            evolvable.at
        }
        (None, _) => return None,
    };
    if !durable {
        useless_marks(item, options, marks, report);
    }
    check_encoded(item, options, marks, report);
    let mut parameters = Parameters {
        item,
        handle: &names.handle,
        found: Vec::new(),
    };
    let mut has_references = false;
    for variant in variants.iter().filter(|variant| variant.tag.is_some()) {
        let fields = variant.fields.iter().map(|field| &field.ty);
        for ty in fields.chain(variant.answers()) {
            parameters.visit_type_mut(&mut ty.clone());
            for reference in references(ty) {
                has_references = true;
                let message = if durable {
                    durable::reference
                } else {
                    say::reference
                };
                report.on(reference, message());
            }
        }
    }
    let mut raft = None;
    let codec = if durable {
        features::DURABLE.path(given, at, report)?
    } else if options.replicated.is_some() {
        let raft = raft.insert(features::RAFT.path(given, at, report)?);
        quote!(#raft::__cluster)
    } else {
        features::CLUSTER.path(given, at, report)?
    };
    Some(Remote {
        codec,
        durable,
        worker: options.worker.is_some(),
        keeps_unknown_fields: options.unknown_fields.is_some(),
        raft,
        evolvable: options.evolvable.is_some(),
        tag: tag(options.tag.as_ref(), &names.text),
        has_tag: options.tag.is_some(),
        bounded: parameters.found,
        has_references,
    })
}

/// Returns the references in a type.
pub(crate) fn references(ty: &Type) -> Vec<TokenStream> {
    let mut references = References(Vec::new());
    references.visit_type_mut(&mut ty.clone());
    references.0
}

fn useless_marks(item: &ItemEnum, options: &Options, marks: &[Marks], report: &mut Report) {
    for (variant, marks) in item.variants.iter().zip(marks) {
        let name = unraw(&variant.ident);
        let tags = marks.fields.iter().flat_map(|field| &field.tag);
        if marks.internal.is_some() {
            for tag in marks.tag.iter().chain(tags) {
                report.at(tag.at, say::on_internal("tag", &name));
            }
        }
        for default in marks.fields.iter().flat_map(|field| &field.default) {
            if marks.internal.is_some() {
                report.at(default.at, say::on_internal("default", &name));
            } else if options.evolvable.is_none()
                && options.replicated.is_none()
                && !options.uncertain
            {
                report.at(default.at, say::default_without_evolvable());
            }
        }
    }
}

/// An enum, a variant or a field with its tag.
struct Tagged {
    name: String,
    tag: String,
    at: Span,
    cfg: Attributes,
}

impl Tagged {
    fn new(name: String, at: Span, given: Option<&Given<LitStr>>, cfg: Attributes) -> Self {
        let literal = given.and_then(|given| given.value.as_ref());
        Tagged {
            tag: tag(given, &name),
            at: literal.map_or(at, LitStr::span),
            name,
            cfg,
        }
    }
}

/// Checks the tags and the fields of all variants that are sent or stored.
fn check_encoded(item: &ItemEnum, options: &Options, marks: &[Marks], report: &mut Report) {
    let (ident, always) = (&item.ident, Attributes::default());
    let own = Tagged::new(unraw(ident), ident.span(), options.tag.as_ref(), always);
    check_siblings(&[own], report);
    let mut variants = Vec::new();
    for (variant, marks) in item.variants.iter().zip(marks) {
        if marks.internal.is_some() && options.durable.is_none() {
            continue;
        }
        skipped_fields::check(variant, options, report);
        let (at, cfg) = (variant.ident.span(), attributes::cfg(&variant.attrs));
        variants.push(Tagged::new(
            unraw(&variant.ident),
            at,
            marks.tag.as_ref(),
            cfg,
        ));
        let mut fields = Vec::new();
        for (index, (field, marks)) in variant.fields.iter().zip(&marks.fields).enumerate() {
            let (name, at) = match &field.ident {
                Some(ident) => (unraw(ident), ident.span()),
                None => (index.to_string(), at),
            };
            fields.push(Tagged::new(
                name,
                at,
                marks.tag.as_ref(),
                attributes::cfg(&field.attrs),
            ));
        }
        check_siblings(&fields, report);
    }
    check_siblings(&variants, report);
}

fn check_siblings(all: &[Tagged], report: &mut Report) {
    for (index, one) in all.iter().enumerate() {
        if !(1..=255).contains(&one.tag.len()) {
            report.at(one.at, say::tag_length(one.tag.len()));
            continue;
        }
        // The compiler reports two of the same name.
        let is_twin = |other: &&Tagged| other.tag == one.tag && other.name != one.name;
        for other in all.iter().take(index).filter(is_twin) {
            let message = say::same_tag(&one.name, &other.name, &one.tag);
            let (ours, theirs) = (&one.cfg, &other.cfg);
            report.at_if(quote!(#ours #theirs), one.at, message);
            if ours.is_empty() && theirs.is_empty() {
                break;
            }
        }
    }
}

/// Returns true if the type is a path that ends in a name for which `is` holds.
fn is_named(ty: &Type, is: &dyn Fn(&Ident) -> bool) -> bool {
    matches!(ty, Type::Path(ty) if ty.path.segments.last().is_some_and(|last| is(&last.ident)))
}

/// Finds the type parameters and their associated types that are sent.
///
/// A bound on the whole type of a field would be a cycle if that has the actor's own handle.
struct Parameters<'a> {
    item: &'a ItemEnum,
    handle: &'a Ident,
    found: Vec<TokenStream>,
}

impl Parameters<'_> {
    fn begins_with_one(&self, ty: &Type) -> bool {
        match ty {
            Type::Path(syn::TypePath {
                qself: Some(qself), ..
            }) => self.begins_with_one(&qself.ty),
            Type::Path(ty) => ty.path.segments.first().is_some_and(|first| {
                self.item
                    .generics
                    .type_params()
                    .any(|parameter| parameter.ident == first.ident)
            }),
            _ => false,
        }
    }
}

impl VisitMut for Parameters<'_> {
    fn visit_type_mut(&mut self, ty: &mut Type) {
        if self.begins_with_one(ty) {
            let ty = ty.to_token_stream();
            if !self
                .found
                .iter()
                .any(|other| other.to_string() == ty.to_string())
            {
                self.found.push(ty);
            }
        } else if !is_named(ty, &|name| name == "PhantomData" || name == self.handle) {
            visit_mut::visit_type_mut(self, ty);
        }
    }

    // The types in a constant are not sent.
    fn visit_expr_mut(&mut self, _: &mut Expr) {}
}

/// Finds references. The compiler would say that `Deserialize` is "not general enough".
struct References(Vec<TokenStream>);

impl VisitMut for References {
    fn visit_type_mut(&mut self, ty: &mut Type) {
        if let Type::Reference(_) = ty {
            self.0.push(ty.to_token_stream());
        } else if !is_named(ty, &|name| name == "PhantomData") {
            visit_mut::visit_type_mut(self, ty);
        }
    }

    // The types in a constant are not sent.
    fn visit_expr_mut(&mut self, _: &mut Expr) {}
}
