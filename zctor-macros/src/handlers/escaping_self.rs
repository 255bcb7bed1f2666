//! Reports `self` in a future or a closure that outlives the handler: an argument of `ctx.pipe`,
//! `spawn` or `spawn_blocking`. The compiler would only report that borrowed data escapes, without
//! a way out.
//!
//! The search reports only code that cannot compile, and skips bodies that contain a `cfg`.

use proc_macro2::{Delimiter, Group, Span, TokenStream, TokenTree};
use quote::quote;

use crate::diag::Report;
use crate::editor::rust_analyzer;
use crate::model::names::unraw;
use crate::syntax::{FnArg, ImplItemFn, Pat};
use crate::tokens::{self, replace_contents};
use crate::wording::handlers as say;

/// Functions whose argument outlives the handler, each with the modules in whose path it stands.
/// Functions without a module are methods of the context.
const CALLS: &[(&str, &[&str])] = &[
    ("pipe", &[]),
    ("spawn", &["tokio", "thread"]),
    ("spawn_blocking", &[]),
];

/// Reports each use, and replaces the argument by one without further errors.
pub(super) fn check(function: &mut ImplItemFn, takes_context: bool, report: &mut Report) {
    // Few bodies contain any of these names. Search for them in the text first, as this runs for
    // each handler.
    let text = function.body.to_string();
    let calls = CALLS.iter().any(|(name, _)| text.contains(name));
    let judged = ["cfg", "todo", "unimplemented"];
    if !calls || rust_analyzer::is_expanding() || judged.iter().any(|word| text.contains(word)) {
        return;
    }
    let context = match function.sig.inputs.last() {
        Some(FnArg::Typed(typed)) if takes_context => match &typed.pat {
            Pat::Ident(name) => Some(unraw(&name.ident)),
            _ => None,
        },
        _ => None,
    };
    let mut search = Search { context, report };
    if let Some(body) = search.within(function.body.stream()) {
        function.body = group(&function.body, body);
    }
}

struct Search<'a> {
    /// The name of the context parameter.
    context: Option<String>,
    report: &'a mut Report,
}

impl Search<'_> {
    /// Returns the changed tokens, if a use was reported.
    fn within(&mut self, tokens: TokenStream) -> Option<TokenStream> {
        let mut changed = false;
        let mut all: Vec<TokenTree> = Vec::new();
        for tree in tokens {
            let TokenTree::Group(inner) = &tree else {
                all.push(tree);
                continue;
            };
            let found = match inner.delimiter() {
                Delimiter::Parenthesis => self
                    .callee(&all)
                    .and_then(|callee| self.argument(inner.stream(), &callee)),
                _ => None,
            };
            match found.or_else(|| self.within(inner.stream())) {
                Some(stream) => {
                    changed = true;
                    all.push(TokenTree::Group(group(inner, stream)));
                }
                None => all.push(tree),
            }
        }
        changed.then(|| tokens::concat(all))
    }

    /// Returns the called function, if the tokens end with one of [`CALLS`].
    fn callee(&self, before: &[TokenTree]) -> Option<String> {
        let (name, before) = word(before)?;
        let (_, owners) = CALLS.iter().find(|(call, _)| *call == name)?;
        let (mark, before) = before.split_last()?;
        if is_mark(mark, '.') {
            let (owner, before) = word(before)?;
            let whole = !before.last().is_some_and(|last| is_mark(last, '.'));
            let of_context = whole && self.context.as_ref() == Some(&owner);
            return of_context.then(|| format!("{owner}.{name}"));
        }
        let (other, before) = before.split_last()?;
        let (owner, _) = word(before)?;
        let path = is_mark(mark, ':') && is_mark(other, ':') && owners.contains(&&*owner);
        path.then(|| format!("{owner}::{name}"))
    }

    /// Returns the changed arguments, if the first one is a block or a closure that uses the state.
    fn argument(&mut self, tokens: TokenStream, callee: &str) -> Option<TokenStream> {
        let mut trees = tokens.into_iter();
        let (mut first, mut rest) = (Vec::new(), TokenStream::new());
        for tree in trees.by_ref() {
            if is_mark(&tree, ',') {
                rest.extend([tree]);
                break;
            }
            first.push(tree);
        }
        rest.extend(trees);
        let moves = |tree: Option<&TokenTree>| matches!(tree, Some(TokenTree::Ident(word)) if word == "move");
        let start = usize::from(moves(first.first()));
        let instead = match first.get(start)? {
            TokenTree::Ident(word) if word == "async" => {
                let at = 1 + usize::from(moves(first.get(1)));
                let whole = first.len() == at + 1;
                matches!(first.get(at), Some(TokenTree::Group(_)) if whole)
                    .then(|| quote!(async { loop {} }))?
            }
            mark if is_mark(mark, '|') => quote!(|| loop {}),
            _ => return None,
        };
        let (at, field) = state_in(first)?;
        self.report
            .at(at, say::escaping_self(callee, field.as_deref()));
        Some(quote!(#instead #rest))
    }
}

/// Returns the span of the first use of `self`, and the field that is used.
fn state_in(trees: Vec<TokenTree>) -> Option<(Span, Option<String>)> {
    let mut at = 0;
    while let Some(tree) = trees.get(at) {
        let next = trees.get(at + 1);
        match tree {
            // Nested items have a `self` of their own.
            TokenTree::Ident(word) if word == "fn" || word == "impl" => return None,
            // `self::` is a module.
            TokenTree::Ident(word)
                if word == "self" && !next.is_some_and(|next| is_mark(next, ':')) =>
            {
                let field = match (next, trees.get(at + 2), trees.get(at + 3)) {
                    (Some(dot), Some(TokenTree::Ident(field)), after) if is_mark(dot, '.') => {
                        let called = matches!(after, Some(TokenTree::Group(group)) if group.delimiter() == Delimiter::Parenthesis);
                        (!called).then(|| unraw(field))
                    }
                    _ => None,
                };
                return Some((word.span(), field));
            }
            // In an unknown macro, `self` may have another meaning.
            TokenTree::Ident(name)
                if next.is_some_and(|next| is_mark(next, '!')) && !prints(&name.to_string()) =>
            {
                at += 2;
            }
            TokenTree::Group(group) => {
                let inner = state_in(group.stream().into_iter().collect());
                if inner.is_some() {
                    return inner;
                }
            }
            _ => {}
        }
        at += 1;
    }
    None
}

fn prints(name: &str) -> bool {
    [
        "print", "format", "write", "info", "debug", "warn", "error", "trace",
    ]
    .iter()
    .any(|one| name.contains(one))
}

/// Returns the last identifier, and the tokens before it.
fn word(trees: &[TokenTree]) -> Option<(String, &[TokenTree])> {
    match trees.split_last()? {
        (TokenTree::Ident(word), before) => Some((unraw(word), before)),
        _ => None,
    }
}

pub(super) fn is_mark(tree: &TokenTree, mark: char) -> bool {
    matches!(tree, TokenTree::Punct(one) if one.as_char() == mark)
}

fn group(of: &Group, stream: TokenStream) -> Group {
    match replace_contents(of, stream) {
        TokenTree::Group(group) => group,
        _ => of.clone(),
    }
}
