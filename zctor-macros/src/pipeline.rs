//! The macros as functions from tokens to tokens: parse, validate, expand.

use proc_macro2::TokenStream;
use quote::{ToTokens, quote};

use crate::diag::Report;
use crate::editor::hints;
use crate::model::declared::Options;
use crate::{expand, features, parse, validate};

/// `#[actor(options)] item`
pub(crate) fn actor(options: TokenStream, item: TokenStream) -> TokenStream {
    let mut all = hints::actor(&options, &item);
    all.extend(actor_of(options, item));
    all
}

/// Returns the attribute that calls the macro `name` once more.
fn again(name: TokenStream, options: &Options, written: &TokenStream) -> TokenStream {
    let root = validate::root(options.root.as_ref());
    quote!(#[#root::#name(#written)])
}

fn actor_of(written: TokenStream, item: TokenStream) -> TokenStream {
    let mut report = Report::new();
    let options = parse::options(written.clone(), &mut report);
    let Some(parsed) = parse::item("actor", item.clone(), &mut report) else {
        return report.emit_with(item);
    };
    if let Some(both) = parse::both_forms(&parsed, || again(quote!(actor), &options, &written)) {
        return report.emit_with(both);
    }
    if parse::is_supervisor(&parsed, &mut report) {
        return report.emit_with(item);
    }
    let declaration = parse::declaration("actor", parsed, options, &mut report);
    if parse::has_too_many(&declaration.item, &mut report) {
        return report.emit_with(declaration.item.to_token_stream());
    }
    let actor = validate::actor(declaration, &mut report);
    report.emit_with(expand::actor(&actor))
}

/// `#[supervisor(options)] item`
pub(crate) fn supervisor(options: TokenStream, item: TokenStream) -> TokenStream {
    if !features::HAS_SUPERVISION {
        let message = features::needs_feature("supervisor", "supervision").to_string();
        return quote!(::core::compile_error!(#message););
    }
    let mut all = hints::supervisor(&options, &item);
    all.extend(supervisor_of(options, item));
    all
}

fn supervisor_of(written: TokenStream, item: TokenStream) -> TokenStream {
    let mut report = Report::new();
    let options = parse::supervisor_options(written.clone(), &mut report);
    let Some(parsed) = parse::item("supervisor", item.clone(), &mut report) else {
        return report.emit_with(item);
    };
    if let Some(both) = parse::both_forms(&parsed, || again(quote!(supervisor), &options, &written))
    {
        return report.emit_with(both);
    }
    let declaration = parse::declaration("supervisor", parsed, options, &mut report);
    if parse::has_too_many(&declaration.item, &mut report) {
        return report.emit_with(declaration.item.to_token_stream());
    }
    let supervisor = validate::supervisor(declaration, &mut report);
    report.emit_with(expand::actor(&supervisor))
}

/// `#[handlers(arguments)] item`
pub(crate) fn handlers(arguments: TokenStream, item: TokenStream) -> TokenStream {
    let mut all = hints::handlers(&arguments);
    all.extend(handlers_of(arguments, item));
    all
}

fn handlers_of(arguments: TokenStream, item: TokenStream) -> TokenStream {
    let mut report = Report::new();
    let arguments = crate::handlers::arguments(arguments, &mut report);
    let Some(parsed) = crate::handlers::item(item.clone(), &mut report) else {
        return report.emit_with(item);
    };
    if crate::handlers::makes_children(&parsed.head, &arguments, &mut report) {
        return report.emit_with(item);
    }
    let checked = crate::handlers::check(parsed, arguments, &mut report);
    report.emit_with(crate::handlers::expand(&checked))
}
