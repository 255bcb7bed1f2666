//! Parsers for the arguments of `#[handlers]`, and for the impl.

use proc_macro2::TokenStream;
use syn::visit_mut::VisitMut;
use syn::{Item, ItemImpl, Type};

use super::inspect;
use super::model::Arguments;
use crate::diag::Report;
use crate::parse::list::{Entry, Form, Named, entries};
use crate::parse::value;
use crate::syntax::{Impl, Member, Ungroup, outline};
use crate::tokens::compact;
use crate::wording::handlers as say;

/// Reads the actor's enum, `inspect` and `crate = path`.
pub(crate) fn arguments(tokens: TokenStream, report: &mut Report) -> Arguments {
    let mut arguments = Arguments::default();
    for entry in entries(tokens, report) {
        // With another form, either word begins the path of the enum.
        match entry.named().filter(|it| !matches!(it.form, Form::Other)) {
            Some(it) if it.key == "crate" => it.set(&mut arguments.root, report, root),
            Some(it) if it.key == "inspect" => {
                it.set(&mut arguments.inspect, report, inspect::parse)
            }
            _ => protocol(&entry, &mut arguments.protocol, report),
        }
    }
    arguments
}

fn root(option: Named<'_>, report: &mut Report) -> Option<syn::Path> {
    let Form::Value(path) = option.form else {
        report.at(option.key.span(), say::root_without_path());
        return None;
    };
    value::path(path, report)
}

fn protocol(entry: &Entry, protocol: &mut Option<Type>, report: &mut Report) {
    let name = entry
        .key
        .as_ref()
        .map(ToString::to_string)
        .unwrap_or_default();
    let written = match &entry.form {
        Form::Word if say::means_inspect(&name) => None,
        Form::Word | Form::Other => path_type(&entry.tokens),
        _ => None,
    };
    if written.is_some() && protocol.is_some() {
        return report.on(&entry.tokens, say::protocol_twice());
    }
    if written.is_some() {
        *protocol = written;
        return;
    }
    let value = match &entry.form {
        Form::Value(tokens) | Form::List(tokens) => Some(tokens),
        _ => None,
    };
    let text = value.map(|value| compact(value));
    match &entry.key {
        Some(key) => report.at(
            key.span(),
            say::unknown_argument(&name, &name, text.as_deref()),
        ),
        None => report.on(
            &entry.tokens,
            say::unknown_argument(&compact(&entry.tokens), "", None),
        ),
    }
    if protocol.is_none() && say::names_the_protocol(&name) {
        *protocol = value.and_then(path_type);
    }
}

fn path_type(tokens: &TokenStream) -> Option<Type> {
    let mut ty = syn::parse2(tokens.clone()).ok()?;
    Ungroup.visit_type_mut(&mut ty);
    matches!(ty, Type::Path(_)).then_some(ty)
}

/// Parses the impl of a trait. Reports any other item, and returns `None`.
pub(crate) fn item(tokens: TokenStream, report: &mut Report) -> Option<Impl> {
    let (item, body) = outline(tokens.clone())
        .map_err(|error| report.syntax(error))
        .ok()?;
    match item {
        Item::Impl(head) => return read(head, body, report),
        Item::Trait(it) => report.at(it.trait_token.span, say::not_an_impl("the trait itself")),
        Item::Enum(it) => report.at(it.enum_token.span, say::not_an_impl("an enum")),
        Item::Struct(it) => report.at(it.struct_token.span, say::not_an_impl("a struct")),
        Item::Fn(it) => report.at(it.sig.fn_token.span, say::not_an_impl("a function")),
        _ => report.on(tokens, say::not_an_impl("this item")),
    }
    None
}

fn read(head: ItemImpl, body: TokenStream, report: &mut Report) -> Option<Impl> {
    if head.trait_.is_none() {
        let state = compact(&head.self_ty);
        report.at(head.impl_token.span, say::inherent_impl(&state));
        return None;
    }
    let item = Impl::read(head, body)
        .map_err(|error| report.syntax(error))
        .ok()?;
    for member in &item.members {
        if let Member::Unread(tokens, why) = member
            && !super::unread::is_a_handler(tokens)
        {
            report.syntax(why.clone());
            break;
        }
    }
    Some(item)
}
