//! The macros as functions from tokens to tokens: parse, validate, expand.

use proc_macro2::TokenStream;
use quote::{ToTokens, quote};

use crate::diag::Report;
use crate::editor::hints;
use crate::model::declared::Options;
use crate::syntax::constants::Constants;
use crate::{expand, features, parse, validate};

/// `#[actor(options)] item`
pub(crate) fn actor(options: TokenStream, item: TokenStream) -> TokenStream {
    let mut all = hints::actor(&options, &item);
    all.extend(with_constants(options, item, BRACES_OF_ENUM, actor_of));
    all
}

/// Runs `macro_of` with the constants in types wrapped, down to `braces` levels of braces.
fn with_constants(
    options: TokenStream,
    item: TokenStream,
    braces: usize,
    macro_of: fn(TokenStream, TokenStream) -> TokenStream,
) -> TokenStream {
    let mut constants = Constants::default();
    let options = constants.mark(options, usize::MAX);
    let item = constants.mark(item, braces);
    constants.unmark(macro_of(options, item))
}

/// Returns the attribute that calls the macro `name` once more.
fn again(name: TokenStream, options: &Options, written: &TokenStream) -> TokenStream {
    let root = validate::root(options);
    quote!(#[#root::#name(#written)])
}

/// The braces of the enum, and those of a variant with named fields.
const BRACES_OF_ENUM: usize = 2;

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
    all.extend(with_constants(options, item, BRACES_OF_ENUM, supervisor_of));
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
    // One level: the bodies of handlers are not searched.
    all.extend(with_constants(arguments, item, 1, handlers_of));
    all
}

fn handlers_of(arguments: TokenStream, item: TokenStream) -> TokenStream {
    let mut report = Report::new();
    let arguments = crate::handlers::arguments(arguments, &mut report);
    let Some(parsed) = crate::handlers::item(item.clone(), &mut report) else {
        return report.emit_with(item);
    };
    if crate::handlers::makes_children(&parsed, &arguments, &mut report) {
        return report.emit_with(item);
    }
    let checked = crate::handlers::check(parsed, arguments, &mut report);
    report.emit_with(crate::handlers::expand(&checked))
}
