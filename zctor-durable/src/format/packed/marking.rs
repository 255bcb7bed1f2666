//! The sender's side: marks the fields of an encoded message or reply.

use super::defaults::{Defaults, Source};
use super::items::{NIL, write_field};
use super::losses::{Losses, SENDER_BUDGET};
use super::reading::is_same;
use super::tree::{Detail, Edit, Frame, Kind, MARKS, Mark, ROOT, Tree, fingerprint_of};
use crate::format::limits::{MAX_BYTES, check_size};

/// The most kinds of structs in one message whose defaults are looked up, and so perhaps probed.
const MAX_SHAPES: usize = 128;

/// The most bytes of the field of marks. Like the context of a trace, it may exceed the limit on size.
const MAX_FIELD_OF_MARKS: usize = 261;

/// Returns the bytes with their marks. `rewritten` is the result of decoding and encoding them, if the
/// caller has it.
///
/// # Errors
/// Fails if the marks that prevent a loss make the bytes too large.
pub(crate) fn mark(
    mut bytes: Vec<u8>,
    mut rewritten: Option<Vec<u8>>,
    source: &Source<'_>,
) -> Result<Vec<u8>, String> {
    let Some(mut tree) = Tree::parse(source.frame, &bytes) else {
        return Ok(bytes);
    };
    // Even without a struct, a decoder may drop the entries of a map, or change many strings.
    if rewritten.is_none() && (tree.maps > 0 || tree.nodes.len() > SENDER_BUDGET) {
        rewritten = (source.rewrite)(&bytes).ok();
    }
    for (at, mark) in marks_by_defaults(&tree, source) {
        tree.nodes[at].mark = mark;
    }
    if !defaults_hold(&tree, rewritten.as_ref().unwrap_or(&bytes), source) {
        unmark_defaults(&mut tree);
    }
    if let Some(rewritten) = rewritten.filter(|it| !is_same(source.frame, &bytes, it)) {
        mark_own_losses(&mut tree, &rewritten, source);
    }
    if tree.nodes.iter().any(|it| it.mark != Mark::Plain) {
        return write_within_limit(&mut tree);
    }
    // Without a string or a map, a receiver's decoder reports each loss by itself.
    let may_hide_loss = tree.nodes[1..].iter().any(|it| it.kind != Kind::Atom);
    if source.frame == Frame::Message && may_hide_loss {
        write_field(&[MARKS], &mut bytes, |out| out.extend_from_slice(NIL));
    }
    Ok(bytes)
}

fn unmark_defaults(tree: &mut Tree<'_>) {
    for node in tree.nodes.iter_mut().filter(|it| it.mark == Mark::Default) {
        node.mark = Mark::Plain;
    }
}

/// Marks what a receiver of this very release would refuse.
fn mark_own_losses(tree: &mut Tree<'_>, rewritten: &[u8], source: &Source<'_>) {
    let Losses {
        fields,
        variants,
        unexamined,
    } = Losses::find(tree, rewritten, source.rewrite, SENDER_BUDGET);
    for lost in fields.into_iter().chain(variants).chain(unexamined) {
        let can_be_marked = |&at: &usize| {
            let node = &tree.nodes[at];
            node.is_named && (node.key.len() < 32 || node.parent == ROOT)
        };
        let holder = tree.upwards(lost).find(can_be_marked);
        if let Some(holder) = holder {
            tree.nodes[holder].mark = Mark::Lossy;
        }
    }
}

fn write_within_limit(tree: &mut Tree<'_>) -> Result<Vec<u8>, String> {
    let mut bytes = tree.write(&|_| Edit::Keep);
    if bytes.len() > MAX_BYTES + MAX_FIELD_OF_MARKS {
        // Without these marks, the message only waits for a release that knows its fields.
        unmark_defaults(tree);
        bytes = tree.write(&|_| Edit::Keep);
    }
    let what = match tree.frame {
        Frame::Message => "the message",
        Frame::Reply | Frame::Value => "its reply",
    };
    check_size(what, bytes.len().saturating_sub(MAX_FIELD_OF_MARKS))?;
    Ok(bytes)
}

fn marks_by_defaults(tree: &Tree<'_>, source: &Source<'_>) -> Vec<(usize, Mark)> {
    let mut marks = Vec::new();
    let mut shapes = Vec::<(u64, Option<Defaults>)>::new();
    for (at, node) in tree.nodes.iter().enumerate() {
        if !matches!(node.kind, Kind::Root | Kind::Map(_))
            || source.fields(tree, at).next().is_none()
        {
            continue;
        }
        let shape = source.shape(tree, at);
        let index = shapes
            .iter()
            .position(|it| it.0 == shape)
            .unwrap_or(shapes.len());
        if index == shapes.len() && index < MAX_SHAPES {
            shapes.push((shape, source.defaults(tree, at, shape)));
        }
        let defaults = shapes
            .get(index)
            .and_then(|it| it.1.as_deref())
            .unwrap_or_default();
        for (position, field) in source.fields(tree, at).enumerate() {
            let default = defaults.get(position).copied().flatten();
            let is_default = default.is_some_and(|it| it == tree.fingerprint(field, Detail::Exact));
            match (is_default, tree.nodes[field].is_nil()) {
                (true, false) => marks.push((field, Mark::Default)),
                (false, true) => marks.push((field, Mark::Needed)),
                _ => {}
            }
        }
    }
    marks
}

/// Returns true if this very message decodes the same without its marked fields. The cache cannot promise
/// that, because a `Deserialize` can do anything, and two types can have one shape.
fn defaults_hold(tree: &Tree<'_>, expected: &[u8], source: &Source<'_>) -> bool {
    let is_marked = |at: usize| tree.nodes[at].mark == Mark::Default;
    let has_marked = |at| tree.descendants(at).any(is_marked);
    let holds_without = |is_removed: &dyn Fn(usize) -> bool| {
        let edited = tree.write(&|at| Edit::Remove.only_if(is_removed(at)));
        let fingerprint = |bytes: &[u8]| fingerprint_of(tree.frame, bytes, Detail::Unordered);
        (source.rewrite)(&edited).is_ok_and(|result| {
            result == expected
                || fingerprint(&result) == fingerprint(expected)
                // The decoder may tidy up a message that the caller has not rewritten.
                || (source.rewrite)(expected).is_ok_and(|it| fingerprint(&it) == fingerprint(&result))
        })
    };
    // The `#[default]` of a variant's own field sees no other field, and only that variant has its shape.
    if !tree.children(ROOT).any(has_marked) {
        return true;
    }
    // A receiver may know a marked struct, and drop only a field in it.
    let is_nested = tree
        .descendants(ROOT)
        .any(|at| is_marked(at) && has_marked(at));
    holds_without(&is_marked)
        && (!is_nested || holds_without(&|at| is_marked(at) && !has_marked(at)))
}
