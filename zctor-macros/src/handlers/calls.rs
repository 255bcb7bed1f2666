//! Finds the calls of the context's methods that some kinds of actors refuse.
//!
//! The runtime refuses them when it is compiled for such an actor, which `cargo check` does not do. So
//! this search may miss a call, but what it finds must be one: it ends wherever the name of the context
//! could get another meaning.

use proc_macro2::{Delimiter, Ident, TokenStream, TokenTree};
use syn::{Attribute, Pat};

use super::bodies::{called_macro, is_plain_macro};
use super::model::{Handler, Handlers, Item, conditions};
use crate::model::attributes::Attributes;
use crate::model::names::unraw;
use crate::syntax::bound_name;
use crate::tokens::is_mark;
use crate::wording::calls::Group;

/// These all take `&mut self`. A method with `&self`, such as `now`, is not here, because a user's trait
/// with the same name and `&mut self` would be called in its place.
const METHODS: &[(&str, Group)] = &[
    ("pipe", Group::Task),
    ("spawn", Group::Task),
    ("spawn_blocking", Group::Task),
    ("abort", Group::Task),
    ("attach", Group::Stream),
    ("attach_then", Group::Stream),
    ("spawn_child", Group::Child),
    ("monitor", Group::Watch),
    ("monitor_incarnation", Group::Watch),
    ("demonitor", Group::Watch),
    ("link", Group::Watch),
    ("unlink", Group::Watch),
    ("trap_exits", Group::Watch),
    ("set_receive_timeout", Group::Idle),
    ("clear_receive_timeout", Group::Idle),
    ("fail", Group::Fail),
    ("shut_down", Group::End),
    ("send", Group::Send),
    ("send_after", Group::Timer),
    ("send_every", Group::Timer),
    ("cancel", Group::Timer),
    ("timer", Group::Timer),
    ("split_arena", Group::Arena),
    ("set_arena_limit", Group::Arena),
];

/// Attributes that do not change a body.
const PLAIN_ATTRIBUTES: &[&str] = &["allow", "cfg", "doc", "expect", "inline"];

pub(super) struct Call {
    pub(super) method: Ident,
    pub(super) group: Group,
    /// The conditions of the handler.
    pub(super) cfg: Attributes,
}

pub(super) fn calls(handlers: &Handlers) -> Vec<Call> {
    let mut all = Vec::new();
    for item in &handlers.items {
        let Item::Handler(handler) = item else {
            continue;
        };
        let Some(context) = context(handler) else {
            continue;
        };
        let mut found = Vec::new();
        search(handler.function.body.stream(), &context, false, &mut found);
        all.extend(found.into_iter().map(|(method, group)| {
            let cfg = conditions(&handler.function.attrs);
            Call { method, group, cfg }
        }));
    }
    all
}

/// Returns the name of the context, unless that name could mean something else in the body.
fn context(handler: &Handler) -> Option<String> {
    let is_plain = |attr: &Attribute| {
        PLAIN_ATTRIBUTES
            .iter()
            .any(|name| attr.path().is_ident(name))
    };
    if !handler.takes_context || !handler.function.attrs.iter().all(is_plain) {
        return None;
    }
    let parameters = handler.function.typed();
    let (last, others) = parameters.split_last()?;
    let name = unraw(bound_name(last)?);
    // In the output of `macro_rules!`, two parameters can have the same name.
    let is_unique = others.iter().all(|other| {
        matches!(*other.pat, Pat::Wild(_)) || bound_name(other).is_some_and(|it| unraw(it) != name)
    });
    (is_unique && last.attrs.is_empty()).then_some(name)
}

/// Adds the calls to `found`, and returns `None` where the search has to end. `are_arguments` is true in
/// the parentheses of a method call.
fn search(
    tokens: TokenStream,
    context: &str,
    are_arguments: bool,
    found: &mut Vec<(Ident, Group)>,
) -> Option<()> {
    let trees: Vec<TokenTree> = tokens.into_iter().collect();
    let is_at = |at: usize, mark| trees.get(at).is_some_and(|tree| is_mark(tree, mark));
    // After a single `.` or after `::`, a name is no variable.
    let is_member = |at: usize| is_at(at.wrapping_sub(1), '.') && !is_at(at.wrapping_sub(2), '.');
    let is_in_path = |at: usize| is_at(at.wrapping_sub(1), ':') && is_at(at.wrapping_sub(2), ':');
    let has_closure = || trees.iter().any(|tree| is_mark(tree, '|'));
    let mut at = 0;
    while let Some(tree) = trees.get(at) {
        match (tree, trees.get(at + 1..).unwrap_or_default()) {
            // An attribute may remove or rewrite what follows.
            (TokenTree::Punct(mark), _) if mark.as_char() == '#' => return None,
            (TokenTree::Group(group), _) => {
                let is_call = group.delimiter() == Delimiter::Parenthesis
                    && matches!(trees.get(at.wrapping_sub(1)), Some(TokenTree::Ident(_)))
                    && is_member(at - 1);
                search(group.stream(), context, is_call, found)?;
            }
            (TokenTree::Ident(word), rest) => {
                let word = unraw(word);
                match rest {
                    // The rest of this block may be unreachable, and is then not compiled.
                    _ if matches!(&*word, "return" | "break" | "continue") => return Some(()),
                    _ if word == "macro_rules" => return None,
                    [_, TokenTree::Group(_), ..]
                        if trees.get(at..at + 2).and_then(called_macro).is_some() =>
                    {
                        is_plain_macro(&word).then_some(())?;
                        at += 2;
                    }
                    _ if word != context || is_member(at) || is_in_path(at) => {}
                    [dot, TokenTree::Ident(method), after, ..] if is_mark(dot, '.') => {
                        let is_called = is_mark(after, ':')
                            || matches!(after, TokenTree::Group(it) if it.delimiter() == Delimiter::Parenthesis);
                        let name = unraw(method);
                        let row = METHODS.iter().find(|row| is_called && row.0 == name);
                        found.extend(row.map(|row| (method.clone(), row.1)));
                    }
                    // `self.remind(ctx)` binds nothing.
                    [] if are_arguments && !has_closure() => {}
                    _ => return None,
                }
            }
            _ => {}
        }
        at += 1;
    }
    Some(())
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use std::fs;
    use std::path::Path;

    use super::*;
    use crate::wording::calls as say;

    fn found(body: &str) -> Vec<String> {
        let mut found = Vec::new();
        search(body.parse().unwrap(), "ctx", false, &mut found);
        found.iter().map(|(name, _)| name.to_string()).collect()
    }

    #[test]
    fn direct_call_is_found() {
        for body in [
            "ctx.spawn(a)",
            "ctx.spawn::<A>(a)",
            "let now = ctx.time(); if !(a) { b(|| ctx.spawn(a)); }",
            "if a { return; } ctx.spawn(a)",
            "println!(\"{:?}\", ctx); self.b(a, ctx); ctx.spawn(a); let ctx = a;",
            "B { key: ctx.spawn(a) }",
        ] {
            assert_eq!(found(body), ["spawn"], "{body}");
        }
    }

    #[test]
    fn doubtful_call_is_not_found() {
        for body in [
            "self.ctx.spawn(a); b::ctx.spawn(a); ctx.system().spawn(a); ctx.spawn + 1",
            "let ctx = a; ctx.spawn(a)",
            "let r#ctx = a; ctx.spawn(a)",
            "let B { ctx, .. } = a; ctx.spawn(a)",
            "if let Some(ctx) = a { ctx.spawn(a) }",
            "a.map(|ctx| ctx.spawn(a))",
            "a.fold(b, |a, ctx, c| ctx.spawn(a))",
            "for ctx in a { ctx.spawn(a) }",
            "fn b(ctx: B) { ctx.spawn(a) }",
            "#[cfg(any())] ctx.spawn(a);",
            "stringify!(ctx.spawn(a))",
            "println!(\"{}\", ctx.spawn(a))",
            "bind!(); ctx.spawn(a)",
            "macro_rules! b { () => { ctx.spawn(a) } }",
            "return; ctx.spawn(a)",
            "todo!(); ctx.spawn(a)",
        ] {
            assert!(found(body).is_empty(), "{body}");
        }
    }

    #[test]
    fn runtime_refuses_the_same_methods() {
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
        let folders = vec![root.join("zctor-runtime/src/actor"), root.join("src/arena")];
        let mut paths = folders;
        let mut source = String::new();
        while let Some(path) = paths.pop() {
            match fs::read_dir(&path) {
                Ok(entries) => paths.extend(entries.map(|entry| entry.unwrap().path())),
                Err(_) => source += &fs::read_to_string(path).unwrap(),
            }
        }
        for &(method, group) in METHODS {
            for (check, message) in [
                ("not_durable", say::durable(method, group)),
                ("not_replicated", say::replicated(method, group)),
            ] {
                let is_refused = source.contains(&format!("{check}!(\"{method}\""));
                assert_eq!(is_refused, message.is_some(), "{check} {method}");
            }
        }
    }
}
