//! Facts of a body that its tokens tell without being parsed.

use proc_macro2::{Ident, TokenStream, TokenTree};

use crate::tokens::is_mark;

/// Returns true for macros that evaluate their arguments and bind no names, and after which the code continues.
pub(super) fn is_plain_macro(name: &str) -> bool {
    matches!(
        name,
        "assert"
            | "assert_eq"
            | "assert_ne"
            | "dbg"
            | "matches"
            | "vec"
            | "eprint"
            | "eprintln"
            | "format"
            | "format_args"
            | "print"
            | "println"
            | "write"
            | "writeln"
            | "debug"
            | "error"
            | "info"
            | "trace"
            | "warn"
    )
}

/// Returns true if `is` holds for a token and the one before it, even in groups.
fn any_pair(tokens: TokenStream, is: fn(Option<&TokenTree>, &TokenTree) -> bool) -> bool {
    let mut before = None;
    for tree in tokens {
        if is(before.as_ref(), &tree)
            || matches!(&tree, TokenTree::Group(group) if any_pair(group.stream(), is))
        {
            return true;
        }
        before = Some(tree);
    }
    false
}

/// Returns true if a body may be left before its end, even by a macro or an attribute.
pub(super) fn may_return(body: TokenStream) -> bool {
    any_pair(body, |before, tree| match tree {
        TokenTree::Group(_) => before.is_some_and(|it| is_mark(it, '!')),
        TokenTree::Punct(mark) => matches!(mark.as_char(), '?' | '#'),
        TokenTree::Ident(word) => word == "return" || word == "await",
        TokenTree::Literal(_) => false,
    })
}

/// Returns true if the compiler may skip a part of the body: after `todo!`, or under a `#[cfg]`.
pub(super) fn may_have_dead_code(body: TokenStream) -> bool {
    any_pair(body, |before, tree| match (before, tree) {
        (Some(TokenTree::Ident(name)), _) if is_mark(tree, '!') => {
            matches!(
                &*name.to_string(),
                "todo" | "unimplemented" | "cfg_if" | "cfg_select"
            )
        }
        (Some(hash), TokenTree::Group(attribute)) if is_mark(hash, '#') => {
            let first = attribute.stream().into_iter().next();
            matches!(first, Some(TokenTree::Ident(name)) if name == "cfg" || name == "cfg_attr")
        }
        _ => false,
    })
}

/// Collects the names that are followed by a dot.
pub(super) fn names_before_dots(tokens: TokenStream, names: &mut Vec<Ident>) {
    let mut before = None;
    for tree in tokens {
        match &tree {
            TokenTree::Group(group) => names_before_dots(group.stream(), names),
            TokenTree::Punct(dot) if dot.as_char() == '.' => names.extend(before.take()),
            _ => {}
        }
        before = match tree {
            TokenTree::Ident(name) => Some(name),
            _ => None,
        };
    }
}
