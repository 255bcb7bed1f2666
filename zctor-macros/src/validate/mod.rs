//! Validation: from the user's declaration to the facts that expansion reads.
//!
//! Begin with [`actor`]. Each file checks one part of the declaration. An invalid part is reported
//! and left out, so that the rest is still generated. The folder uses `model` and `wording`.

mod attributes;
mod children;
mod durable;
mod flow;
mod generics;
mod given_names;
mod handling;
mod keyed;
mod mail;
mod methods;
mod remote;
mod replicated;
pub(crate) mod skipped_fields;
mod tables;
mod variants;
mod worker;

pub(crate) use generics::borrows_answer;
#[cfg(any(test, feature = "durable"))]
pub(crate) use remote::references;

use proc_macro2::{Ident, Span, TokenStream};
use quote::{format_ident, quote};
use syn::{ItemEnum, Path, parse_quote};

use crate::diag::Report;
use crate::model::actor::{Actor, Names};
use crate::model::attributes::Attributes;
use crate::model::declared::{Declaration, Given, Options, Thread};
use crate::model::generics::Generics;
use crate::model::names::{definition_span, snake_case, unraw};
use crate::model::supervisor::Supervisor;
use crate::tokens;
use crate::wording::{checks as say, supervisor as supervising};

/// Validates an actor. Invalid parts are reported and left out.
pub(crate) fn actor(mut declaration: Declaration, report: &mut Report) -> Actor {
    let item = &declaration.item;
    for (variant, marks) in item.variants.iter().zip(&declaration.marks) {
        if let Some(child) = &marks.child {
            let name = unraw(&variant.ident);
            report.at(child.at, supervising::child_of_an_actor(&name));
        }
    }
    // A child makes no sense as a message.
    let children = children::take(&mut declaration.item, &mut declaration.marks);
    let text = unraw(&declaration.item.ident);
    if declaration.item.variants.is_empty() && children.is_empty() {
        report.at(declaration.item.ident.span(), say::no_variants(&text));
    }
    given_names::check(&mut declaration.options, &declaration.item, false, report);
    // An enum without variants has its own error.
    let unused =
        !declaration.item.variants.is_empty() && given_names::any_unused(&declaration.item, report);
    let mut actor = messages(declaration, report);
    if unused {
        add_phantom_variant(&mut actor);
    }
    actor
}

/// Validates a supervisor. Invalid parts are reported and left out.
pub(crate) fn supervisor(mut declaration: Declaration, report: &mut Report) -> Actor {
    let Declaration {
        options,
        item,
        marks,
    } = &mut declaration;
    refuse_local(options, "a supervisor", report);
    // With the attributes of the children, which leave the enum now.
    let allows = attributes::allows(item);
    let declared = children::take(item, marks);
    given_names::check(options, item, true, report);
    let names = names(item, options);
    let generics = Generics::new(&item.ident, &item.generics, &names.private);
    let mut taken = Vec::new();
    for (variant, marks) in item.variants.iter().zip(marks.iter()) {
        let name = unraw(&variant.ident);
        let given = marks.method.as_ref().and_then(|given| given.value.as_ref());
        let method = given.map_or_else(|| snake_case(&name), unraw);
        taken.push((method.clone(), name.clone()));
        if marks.batch.is_some() {
            for verb in methods::BATCH_VERBS {
                taken.push((format!("{verb}_{method}"), name.clone()));
            }
        }
    }
    let supervisor = children::supervisor(item, declared, options, &generics, taken, report);
    let mut actor = messages(declaration, report);
    actor.allows = allows;
    document_children(&mut actor.item, &supervisor);
    actor.supervisor = Some(supervisor);
    add_phantom_variant(&mut actor);
    actor
}

/// Adds links to the generated items of the children to the enum's documentation, as the children
/// are removed from the enum.
fn document_children(item: &mut ItemEnum, supervisor: &Supervisor) {
    let (child, factories) = (&supervisor.child, &supervisor.factories);
    if item.attrs.iter().any(|attr| attr.path().is_ident("doc")) {
        let text = format!("Its children are named by [`{child}`], and made by [`{factories}`].");
        item.attrs.push(parse_quote!(#[doc = ""]));
        item.attrs.push(parse_quote!(#[doc = #text]));
    }
}

/// Adds a hidden variant that uses all type parameters. Otherwise the compiler would report
/// parameters that only the removed children use, and those that are reported as unused already.
fn add_phantom_variant(actor: &mut Actor) {
    let mut parameters = TokenStream::new();
    for parameter in actor.item.generics.type_params() {
        let name = &parameter.ident;
        parameters.extend(quote!(#name,));
    }
    if parameters.is_empty() {
        return;
    }
    let zp = &actor.names.private;
    let fields = quote!((#zp::Infallible, #zp::PhantomData<fn() -> (#parameters)>));
    let variant = Ident::new(crate::expand::GENERICS, Span::call_site());
    actor.item.variants.push(parse_quote! {
        #[doc(hidden)]
        #variant #fields
    });
    actor.left_out.push((variant, Attributes::default()));
    actor.phantom = Some(fields);
}

fn messages(declaration: Declaration, report: &mut Report) -> Actor {
    let Declaration {
        mut options,
        mut item,
        mut marks,
    } = declaration;
    worker::prepare(&mut options, &mut marks, report);
    if options.durable.is_some() {
        refuse_local(&mut options, "a durable actor", report);
    } else if options.replicated.is_some() {
        refuse_local(&mut options, "a replicated actor", report);
    }
    let tables = tables::prepare(&item, &mut options, &mut marks, report);
    durable::prepare(&item, &mut options, &mut marks, report);
    let names = names(&item, &options);
    let parts = handling::parts(&mut marks, &names, report);
    handling::check_on_error(&options, &marks, report);
    generics::check(&item.generics, report);
    generics::borrows(&mut item, &mut marks, report);
    let generics = Generics::new(&item.ident, &item.generics, &names.private);
    let (mailbox, overflow, tells_wait) = mail::mail(&options, report);
    let thread = options.thread.as_ref().and_then(|given| given.value);
    mail::limits(&options, &marks, &item, report);
    flow::check(&item, &marks, report);
    let methods = methods::methods(&item, &marks, report);
    let mut variants = Vec::new();
    let mut left_out = Vec::new();
    for ((variant, marks), method) in item.variants.iter().zip(&marks).zip(methods) {
        match method {
            Some(method) => variants.push(variants::variant(
                variant, marks, method, &options, &generics, report,
            )),
            None => left_out.push((variant.ident.clone(), attributes::cfg(&variant.attrs))),
        }
    }
    replicated::check(&item, &options, &marks, report);
    let remote = remote::remote(&item, &options, &marks, &variants, &names, report);
    let keyed = keyed::keyed(&options, remote.as_ref(), &generics, report);
    let allows = attributes::allows(&item);
    generics.remove_lifetimes(&mut item);
    Actor {
        vis: attributes::visibility(&item.vis),
        cfg: attributes::cfg(&item.attrs),
        non_exhaustive: attributes::named(&item.attrs, "non_exhaustive"),
        names,
        generics,
        mailbox,
        overflow,
        thread: thread.unwrap_or(Thread::Shared),
        tells_wait,
        allows,
        parts,
        supervisor: None,
        remote,
        keyed,
        tables,
        phantom: None,
        variants,
        left_out,
        item,
    }
}

/// Reports and removes `thread = local`.
fn refuse_local(options: &mut Options, kind: &str, report: &mut Report) {
    if let Some(local) = options.thread.take_if(|it| it.value == Some(Thread::Local)) {
        report.at(local.at, crate::wording::options::cannot_be_local(kind));
    }
}

/// Returns `None` without a double, and `Some(None)` for one with the default name.
fn double(options: &Options) -> Option<Option<Ident>> {
    let given = options.double.as_ref()?;
    Some(given.value.clone().flatten())
}

/// Returns the path to zctor.
pub(crate) fn root(given: Option<&Given<Path>>) -> TokenStream {
    match given.and_then(|given| given.value.as_ref()) {
        Some(path) => quote!(#path),
        None => quote!(::zctor),
    }
}

fn names(item: &ItemEnum, options: &Options) -> Names {
    let root = root(options.root.as_ref());
    let text = unraw(&item.ident);
    let made = |suffix: &str| {
        format_ident!(
            "{}{}",
            text,
            suffix,
            span = definition_span(item.ident.span())
        )
    };
    let given = |name: &Option<Given<Ident>>| name.as_ref().and_then(|given| given.value.clone());
    Names {
        private: tokens::shared(quote!(#root::__private)),
        root,
        actor: tokens::name_with_span(&item.ident, item.ident.span()),
        interface: given(&options.interface).unwrap_or_else(|| made("Actor")),
        handle: given(&options.handle).unwrap_or_else(|| made("Handle")),
        kind: made("Kind"),
        envelope: Ident::new("__ZctorEnvelope", Span::call_site()),
        double: double(options).map(|given| given.unwrap_or_else(|| made("Double"))),
        text,
    }
}
