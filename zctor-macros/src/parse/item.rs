//! The item under `#[actor]` or `#[supervisor]`, which must be an enum.

use proc_macro2::TokenStream;
use syn::punctuated::Punctuated;
use syn::spanned::Spanned;
use syn::visit_mut::VisitMut;
use syn::{Attribute, Item, ItemEnum, Meta, Token};

use super::marks::{self, marks};
use super::unfinished;
use crate::diag::Report;
use crate::model::declared::{Declaration, Options};
use crate::syntax::{Ungroup, outline};
use crate::tokens::compact;
use crate::wording::{item as say, marks as words, shared};

/// Parses the enum. Reports any other item, and returns `None`.
///
/// `attribute` is the name of the macro: `actor` or `supervisor`.
pub(crate) fn item(attribute: &str, tokens: TokenStream, report: &mut Report) -> Option<ItemEnum> {
    let mut item = match syn::parse2(tokens.clone()) {
        Ok(item) => item,
        Err(error) => recovered(attribute, tokens, error, report)?,
    };
    Ungroup.visit_item_enum_mut(&mut item);
    Some(item)
}

/// Reports an item that is no valid enum, and returns as much of an enum as can be read.
fn recovered(
    attribute: &str,
    tokens: TokenStream,
    error: syn::Error,
    report: &mut Report,
) -> Option<ItemEnum> {
    let (item, body) = outline(tokens.clone())
        .map_err(|error| report.syntax(error))
        .ok()?;
    let is_no_enum = |what, name| say::not_an_enum(attribute, what, name);
    match &item {
        Item::Enum(head) => return Some(unfinished::of_enum(head.clone(), body, error, report)),
        Item::Impl(it) => report.at(it.impl_token.span, say::actor_on_impl(attribute)),
        Item::Struct(it) => report.at(
            it.struct_token.span,
            is_no_enum("a struct", Some(&it.ident)),
        ),
        Item::Union(it) => report.at(it.union_token.span, is_no_enum("a union", Some(&it.ident))),
        Item::Fn(it) => report.at(it.sig.fn_token.span, is_no_enum("a function", None)),
        Item::Trait(it) => report.at(it.trait_token.span, is_no_enum("a trait", None)),
        Item::Mod(it) => report.at(it.mod_token.span, is_no_enum("a module", None)),
        _ => report.on(tokens, is_no_enum("this item", None)),
    }
    None
}

/// Returns true if `#[supervisor]` stands below `#[actor]`, and reports it. The supervisor's macro
/// makes the actor.
pub(crate) fn is_supervisor(item: &ItemEnum, report: &mut Report) -> bool {
    let supervisor = item.attrs.iter().find(|attr| {
        let last = attr.path().segments.last();
        last.is_some_and(|last| last.ident == "supervisor")
    });
    if let Some(attr) = supervisor {
        report.at(attr.path().span(), say::twice("actor", "supervisor"));
    }
    supervisor.is_some()
}

/// The largest number of variants. With this many, the compiler takes half a minute.
const MOST: usize = 2000;

/// Returns true if the enum has more variants, and reports it at the first one that is too many.
pub(crate) fn has_too_many(item: &ItemEnum, report: &mut Report) -> bool {
    let first = item.variants.iter().nth(MOST);
    if let Some(first) = first {
        let name = item.ident.to_string();
        report.at(
            first.ident.span(),
            say::too_many(&name, item.variants.len(), MOST),
        );
    }
    first.is_some()
}

/// Reads our attributes of the enum and its variants, and removes them.
pub(crate) fn declaration(
    attribute: &str,
    mut item: ItemEnum,
    mut options: Options,
    report: &mut Report,
) -> Declaration {
    item.attrs
        .retain(|attr| !misplaced_on_enum(attr, attribute, report));
    let mut all = Vec::new();
    for variant in &mut item.variants {
        let query = super::query::query(&mut variant.attrs, &options, report);
        let view = super::view::view(&mut variant.attrs, &item.attrs, &options, report);
        if options.durable.is_some() {
            variant
                .attrs
                .retain(|attr| !marks::needless_if_durable(attr, report));
        }
        let mut marks = marks(&mut variant.attrs, report);
        marks.query = query;
        marks.view = view;
        super::handling::marks(&mut variant.attrs, &item.attrs, &mut marks, report);
        variant
            .attrs
            .retain(|attr| match mark_in_cfg_attr(attr, report) {
                Some((name, meant)) => {
                    marks::guess(&meant, Some(&name), &mut marks, report);
                    false
                }
                None => true,
            });
        all.push(marks);
        for field in &mut variant.fields {
            field.attrs.retain(|attr| {
                !misplaced_on_field(attr, report) && mark_in_cfg_attr(attr, report).is_none()
            });
        }
    }
    super::remote::attributes(&mut item, &mut options, &mut all, report);
    Declaration {
        options,
        item,
        marks: all,
    }
}

/// Returns true if the attribute is one of ours, which do not belong on the enum, and reports it.
fn misplaced_on_enum(attr: &Attribute, attribute: &str, report: &mut Report) -> bool {
    let Some(last) = attr.path().segments.last() else {
        return false;
    };
    let name = last.ident.to_string();
    if matches!(name.as_str(), "actor" | "supervisor")
        && (attr.path().segments.len() == 1
            || attr
                .path()
                .segments
                .first()
                .is_some_and(|first| first.ident == "zctor"))
    {
        report.at(attr.path().span(), say::twice(attribute, &name));
        return true;
    }
    if attr.path().segments.len() > 1 {
        return false;
    }
    if words::MARKS.contains(&name.as_str()) {
        report.at(attr.path().span(), say::mark_on_enum(&name));
        return true;
    }
    if crate::wording::options::OPTIONS.contains(&name.as_str()) {
        let value = match &attr.meta {
            Meta::Path(_) => "…".to_owned(),
            Meta::List(list) => compact(&list.tokens),
            Meta::NameValue(pair) => compact(&pair.value),
        };
        report.at(attr.path().span(), say::option_as_attribute(&name, &value));
        return true;
    }
    mark_in_cfg_attr(attr, report).is_some()
}

fn misplaced_on_field(attr: &Attribute, report: &mut Report) -> bool {
    let ours = attr
        .path()
        .get_ident()
        .map(|name| name.to_string())
        .filter(|name| words::MARKS.contains(&name.as_str()));
    match ours {
        Some(name) => {
            report.at(attr.path().span(), say::mark_on_field(&name));
            true
        }
        None => false,
    }
}

/// Returns our attribute inside of a `cfg_attr`, with its name, and reports it. An attribute macro
/// sees `cfg_attr` of variants unexpanded.
fn mark_in_cfg_attr(attr: &Attribute, report: &mut Report) -> Option<(String, Attribute)> {
    if !attr.path().is_ident("cfg_attr") {
        return None;
    }
    let parts = attr
        .parse_args_with(Punctuated::<Meta, Token![,]>::parse_terminated)
        .ok()?;
    parts.into_iter().skip(1).find_map(|meta| {
        let at = meta.path().get_ident()?;
        let name = at.to_string();
        if !words::MARKS.contains(&name.as_str()) {
            return None;
        }
        report.at(at.span(), shared::in_cfg_attr(&name));
        let mut attr = attr.clone();
        attr.meta = meta;
        Some((name, attr))
    })
}
