//! Reports `self` in a future or a closure that outlives the handler: an argument of `ctx.pipe`,
//! `spawn` or `spawn_blocking`. The compiler would only report that borrowed data escapes, without
//! a way out.
//!
//! The search reports only code that cannot compile, so it skips unknown macros, and a body of which
//! the compiler may skip a part.

use proc_macro2::{Delimiter, Span, TokenStream, TokenTree};
use quote::quote;

use super::bodies::{called_macro, compiles_arguments, may_have_dead_code};
use crate::diag::{Message, Report};
use crate::editor::rust_analyzer;
use crate::model::names::unraw;
use crate::syntax::{Function, bound_name};
use crate::tokens::{self, is_mark, with_contents};
use crate::wording::handlers as say;

/// Functions whose argument outlives the handler, each with the modules in whose path it stands.
/// Functions without a module are methods of the context.
const CALLS: &[(&str, &[&str])] = &[
    ("pipe", &[]),
    ("spawn", &["tokio", "thread"]),
    ("spawn_blocking", &[]),
];

/// Reports each use, and replaces the argument by one without further errors.
pub(super) fn check(function: &mut Function, takes_context: bool, report: &mut Report) {
    if rust_analyzer::is_expanding() {
        return;
    }
    let context = function.typed().pop().filter(|_| takes_context);
    let mut search = Search {
        context: context.and_then(bound_name).map(unraw),
        found: Vec::new(),
    };
    if let Some(body) = search.within(function.body.stream())
        && !may_have_dead_code(function.body.stream())
    {
        function.body = with_contents(&function.body, body);
        for (at, message) in search.found {
            report.at(at, message);
        }
    }
}

struct Search {
    /// The name of the context parameter.
    context: Option<String>,
    found: Vec<(Span, Message)>,
}

impl Search {
    /// Returns the changed tokens, if a use was found.
    fn within(&mut self, tokens: TokenStream) -> Option<TokenStream> {
        let mut changed = false;
        let mut all: Vec<TokenTree> = Vec::new();
        for tree in tokens {
            let inner = match &tree {
                TokenTree::Group(inner)
                    if called_macro(&all).is_none_or(|it| compiles_arguments(&it)) =>
                {
                    inner
                }
                _ => {
                    all.push(tree);
                    continue;
                }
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
                    all.push(with_contents(inner, stream).into());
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
        let mut first = Vec::new();
        let mut rest = TokenStream::new();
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
        let message = say::escaping_self(callee, field.as_deref());
        self.found.push((at, message));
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
                if next.is_some_and(|next| is_mark(next, '!'))
                    && !compiles_arguments(&name.to_string()) =>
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

/// Returns the last identifier, and the tokens before it.
fn word(trees: &[TokenTree]) -> Option<(String, &[TokenTree])> {
    match trees.split_last()? {
        (TokenTree::Ident(word), before) => Some((unraw(word), before)),
        _ => None,
    }
}
