//! The receiver's side: drops the unknown fields that have their defaults, and refuses any other loss.

use std::collections::BTreeSet;
use std::iter::from_fn;

use zctor::extend::guard::plain;

use super::items::{read_field, read_item, read_name};
use super::losses::{Losses, RECEIVER_BUDGET};
use super::tree::{Detail, Edit, Frame, MARKS, ROOT, Rewrite, Tree, fingerprint_of};
use crate::format::redact;

/// The most errors of `deny_unknown_fields` that are answered in one message.
const MAX_DENIALS: usize = 64;

/// Returns true if a message has the field of marks, which asks its receiver to look for losses.
///
/// A stored message without that field does not show what its own program loses, such as a field that is never
/// decoded. A search for losses would make such a message wait permanently.
pub(crate) fn is_marked(mut message: &[u8]) -> bool {
    read_name(&mut message).is_some()
        && from_fn(|| read_field(&mut message)).any(|(name, _)| name.first() == Some(&MARKS))
}

/// Returns true if a message has come through decoding and encoding unchanged, apart from its marks.
pub(crate) fn is_intact(sent: &[u8], rewritten: &[u8]) -> bool {
    sent == rewritten || has_same_items(sent, rewritten) || is_same(Frame::Message, sent, rewritten)
}

/// Like [`is_same`], but allocates nothing, and needs the same order.
fn has_same_items(mut sent: &[u8], mut rewritten: &[u8]) -> bool {
    read_name(&mut sent) == read_name(&mut rewritten)
        && from_fn(|| read_field(&mut sent)).all(|(name, mut value)| {
            match read_field(&mut rewritten) {
                Some((other_name, mut other)) => {
                    name == other_name
                        && (value == other
                            || from_fn(|| read_item(&mut value))
                                .eq(from_fn(|| read_item(&mut other))))
                }
                None => matches!(name, [MARKS..=0xff, ..]),
            }
        })
}

pub(super) fn is_same(frame: Frame, first: &[u8], second: &[u8]) -> bool {
    let fingerprint = |bytes| fingerprint_of(frame, bytes, Detail::Unordered);
    first == second || fingerprint(first) == fingerprint(second)
}

/// Returns a message without the fields that this release does not know and may drop. A message that cannot
/// be decoded for another reason is returned as it is, so that the decoder gives its error.
///
/// # Errors
/// Names a value that this release would lose.
pub(crate) fn trim(bytes: &[u8], rewrite: Rewrite<'_>) -> Result<Vec<u8>, String> {
    let lenient = |bytes: &[u8]| zctor_codec::skipping_unknown_fields(&|| rewrite(bytes));
    let Some((accepted, rewritten)) = without_denied(bytes, &lenient) else {
        return Ok(bytes.to_vec());
    };
    let Some(tree) = Tree::parse(Frame::Message, &accepted) else {
        return Ok(bytes.to_vec());
    };
    let Losses {
        fields,
        variants,
        unexamined,
    } = Losses::find(&tree, &rewritten, &lenient, RECEIVER_BUDGET);
    if let Some(&at) = variants.first() {
        let cause =
            "the receiver's version does not have its variant, and `#[serde(other)]` would lose it";
        return Err(describe(&tree, at, cause));
    }
    if let Some(&at) = fields.iter().find(|&&at| !tree.nodes[at].is_droppable()) {
        return Err(describe(
            &tree,
            at,
            "the receiver's version does not have it",
        ));
    }
    if let Some(&at) = unexamined.first() {
        let cause = "the receiver's version changes too many values to rule out a loss; let the sender's \
                     version handle the message";
        return Err(describe(&tree, at, cause));
    }
    Ok(tree.write(&|at| Edit::Remove.only_if(fields.contains(&at))))
}

/// Removes the droppable fields that `deny_unknown_fields` refuses. Returns the message and its rewrite.
fn without_denied(bytes: &[u8], rewrite: Rewrite<'_>) -> Option<(Vec<u8>, Vec<u8>)> {
    let mut message = bytes.to_vec();
    let mut denied = BTreeSet::new();
    for _ in 0..MAX_DENIALS {
        let error = match rewrite(&message) {
            Ok(rewritten) => {
                // A similar struct may know the name. It must not get a default in place of the sent value.
                let is_sound = count_named(&rewritten, &denied) <= count_named(&message, &denied);
                return is_sound.then_some((message, rewritten));
            }
            Err(error) => error,
        };
        // serde tells only in this text which field of which struct it means.
        let (name, expected) = error.split_once("unknown field `")?.1.split_once('`')?;
        let tree = Tree::parse(Frame::Message, &message)?;
        let nodes = &tree.nodes;
        let matching = |at: usize| {
            let has = |name: &&str| {
                tree.children(nodes[at].parent)
                    .any(|it| nodes[it].key == name.as_bytes())
            };
            expected.split('`').filter(has).count()
        };
        let is_candidate = |at: usize| nodes[at].parent != ROOT && nodes[at].key == name.as_bytes();
        let best = tree
            .descendants(ROOT)
            .filter(|&at| is_candidate(at))
            .map(matching)
            .max()?;
        let is_removed = |at| is_candidate(at) && nodes[at].is_droppable() && matching(at) == best;
        if !tree.descendants(ROOT).any(is_removed) {
            return None;
        }
        denied.insert(name.as_bytes().to_vec());
        message = tree.write(&|at| Edit::Remove.only_if(is_removed(at)));
    }
    None
}

fn count_named(message: &[u8], names: &BTreeSet<Vec<u8>>) -> Option<usize> {
    let tree = Tree::parse(Frame::Message, message)?;
    Some(
        tree.nodes
            .iter()
            .filter(|it| names.contains(it.key))
            .count(),
    )
}

fn describe(tree: &Tree<'_>, at: usize, cause: &str) -> String {
    let named = tree
        .upwards(at)
        .map(|it| &tree.nodes[it])
        .filter(|it| it.is_named);
    let mut path: Vec<_> = named
        .map(|it| str::from_utf8(it.key).map_or("*", redact::name))
        .collect();
    path.reverse();
    let variant = zctor_codec::tag_of(tree.nodes[ROOT].bytes).unwrap_or("?");
    format!(
        "field `{}` of `{}`: {cause}",
        plain(&path.join(".")),
        plain(variant)
    )
}
