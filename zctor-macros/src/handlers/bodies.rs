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

/// Returns true for macros whose arguments are code that is compiled as it is.
pub(super) fn compiles_arguments(name: &str) -> bool {
    const OTHERS: &str = "anyhow bail debug_assert debug_assert_eq debug_assert_ne debug_span ensure error_span \
        format_err info_span join panic select select_biased trace_span try_join warn_span";
    is_plain_macro(name) || OTHERS.split(' ').any(|other| other == name)
}

/// Returns true if a body may be left before its end, even by a macro or an attribute.
pub(super) fn may_return(body: TokenStream) -> bool {
    let mut after_bang = false;
    for tree in body {
        let returns = match &tree {
            TokenTree::Group(group) => after_bang || may_return(group.stream()),
            TokenTree::Punct(mark) => matches!(mark.as_char(), '?' | '#'),
            TokenTree::Ident(word) => word == "return" || word == "await",
            TokenTree::Literal(_) => false,
        };
        if returns {
            return true;
        }
        after_bang = is_mark(&tree, '!');
    }
    false
}

/// Returns true if the compiler may skip a part of the body: after `todo!`, or under an attribute such as `#[cfg]`.
pub(super) fn may_have_dead_code(body: TokenStream) -> bool {
    let trees = Vec::from_iter(body);
    trees.iter().enumerate().any(|(at, tree)| {
        let TokenTree::Group(group) = tree else {
            return false;
        };
        let before = trees.get(..at).unwrap_or_default();
        if before.last().is_some_and(|last| is_mark(last, '#')) {
            let name = group.stream().into_iter().next();
            return !matches!(name, Some(TokenTree::Ident(it)) if it == "allow" || it == "expect");
        }
        called_macro(before).is_some_and(|name| name == "todo" || name == "unimplemented")
            || may_have_dead_code(group.stream())
    })
}

/// Returns the macro whose arguments a group after these tokens would be.
pub(super) fn called_macro(before: &[TokenTree]) -> Option<String> {
    let [.., TokenTree::Ident(name), bang] = before else {
        return None;
    };
    // After a keyword, `!` is a negation.
    let name = is_mark(bang, '!').then(|| name.to_string())?;
    (!matches!(&*name, "if" | "while" | "match" | "return")).then_some(name)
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
