//! Recovery from syntax errors in handlers, such as those of a function that is being typed.

use proc_macro2::{Group, Ident, TokenStream, TokenTree};
use quote::quote;
use syn::{ImplItem, Type};

use super::hooks::{self, is_hook};
use super::model::{Broken, Item};
use crate::diag::Report;
use crate::editor::rust_analyzer;
use crate::model::names::unraw;
use crate::parse::list::{Entry, pieces};
use crate::tokens::compact;
use crate::wording::handlers as say;

/// Returns a stub for the handler, so that the compiler does not report it as missing. In
/// rust-analyzer it returns the original tokens, which an editor completes.
pub(super) fn item(tokens: TokenStream, protocol: &Type, report: &mut Report) -> Option<Item> {
    let known = head(&tokens);
    if let Some((name, _)) = &known {
        let actor = compact(&protocol);
        report.at(name.span(), say::unread(&unraw(name), &actor));
    }
    if rust_analyzer::is_expanding() {
        return Some(Item::Other(Box::new(ImplItem::Verbatim(tokens))));
    }
    let (name, inputs) = known?;
    let inputs = pieces(inputs.stream());
    let has = |entry: Option<&Entry>, word: &str| {
        let trees = entry.map(|entry| entry.tokens.clone()).unwrap_or_default();
        let mut trees = trees.into_iter();
        trees.any(|tree| matches!(tree, TokenTree::Ident(name) if name == word))
    };
    // Also a context parameter without a type.
    let context = ["Context", "ctx", "cx", "context"];
    let context = context.iter().any(|word| has(inputs.last(), word));
    let others =
        usize::from(has(inputs.first(), "self")) + usize::from(inputs.len() > 1 && context);
    let fields = if is_hook(&name) {
        hooks::parameters(&unraw(&name))
    } else {
        inputs.len().saturating_sub(others)
    };
    let function = syn::parse2(quote!(fn #name(&mut self) {})).ok()?;
    Some(Broken::item(function, fields, report))
}

/// Returns true if the name of the handler can be read.
pub(super) fn is_a_handler(tokens: &TokenStream) -> bool {
    head(tokens).is_some()
}

/// Returns the name and the parameters, except for the hook `ready`.
fn head(tokens: &TokenStream) -> Option<(Ident, Group)> {
    let trees = tokens.clone().into_iter();
    let mut trees =
        trees.skip_while(|tree| !matches!(tree, TokenTree::Ident(word) if word == "fn"));
    match (trees.next()?, trees.next()?, trees.next()?) {
        (_, TokenTree::Ident(name), TokenTree::Group(inputs))
            if name != "ready" && syn::parse2::<Ident>(quote!(#name)).is_ok() =>
        {
            Some((name, inputs))
        }
        _ => None,
    }
}
