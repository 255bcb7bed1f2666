//! Finds the fields and variants that serde drops without an error.
//!
//! A field or a string that is missing when the decoded message is encoded again is a suspect. It may still
//! be known, for example as an alias, or to a `Deserialize` that tidies up. So the message is decoded again
//! with nonsense in its place, and the suspect is lost only if that changes nothing.

use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet};

use super::items::{hash, join};
use super::tree::{Detail, Edit, Kind, Mark, ROOT, Rewrite, Tree, fingerprint_of};

/// `[{"?": [1]}, "?", [false]]`, which only a type like `serde_json::Value` accepts.
const NONSENSE: &[u8] = b"\x93\x81\xa1?\x91\x01\xa1?\x91\xc2";

/// An index that no variant has. A derived enum accepts it only for `#[serde(other)]`.
const NO_VARIANT: &[u8] = b"\xcf\0\0\0\x01\0\0\0\0";

/// Like [`NO_VARIANT`], but for an enum inside of a tagged, untagged or flattened type.
const NO_BUFFERED_VARIANT: &[u8] = b"\x81\xcf\0\0\0\x01\0\0\0\0\xc0";

/// The most groups of suspects that a receiver examines. Each probe decodes the whole message.
pub const RECEIVER_BUDGET: usize = 256;

/// It is far lower, so that a receiver of the same release gets through all that the sender has examined.
pub const SENDER_BUDGET: usize = 64;

/// The most parts into which a group is split without using the budget.
const FREE_PARTS: usize = 16;

/// Nodes that have no effect on the decoded message. None is inside of a lost field.
#[derive(Default)]
pub struct Losses {
    /// Leaves out the unmarked nils.
    pub fields: BTreeSet<usize>,
    pub variants: Vec<usize>,
    /// The suspects beyond the budget, which may be lost too.
    pub unexamined: Vec<usize>,
}

impl Losses {
    pub fn find(tree: &Tree<'_>, rewritten: &[u8], rewrite: Rewrite<'_>, budget: usize) -> Losses {
        let mut losses = Losses::default();
        let Some(result) = Tree::parse(tree.frame, rewritten) else {
            return losses;
        };
        let search = Search::new(tree, &result, rewrite, budget);
        for mut group in search.suspect_fields() {
            group.retain(|&at| !is_inside(tree, at, &losses.fields));
            match search.select(&group, &|part| search.ignores(part, Edit::Value(NONSENSE))) {
                // The key of a map can be a variant too.
                Some(lost) if lost.is_empty() && search.ignores_key(&group) => {
                    losses.variants.extend(group)
                }
                Some(lost) => losses.fields.extend(lost),
                None => losses.unexamined.extend(group),
            }
        }
        for group in search.suspect_strings(&losses.fields) {
            match search.select(&group, &|part| search.ignores_variant(part)) {
                Some(lost) => losses.variants.extend(lost),
                None => losses.unexamined.extend(group),
            }
        }
        let fields = losses.fields.clone();
        let is_outermost = |&at: &usize| !is_inside(tree, tree.nodes[at].parent, &fields);
        losses.fields.retain(is_outermost);
        losses.variants.retain(is_outermost);
        losses.unexamined.retain(is_outermost);
        losses
    }
}

/// Returns true if the decoder does not know one of the `lost` fields, which must be sorted.
///
/// A field that is read and not written has no effect either, if its type accepts any value. Nor
/// has anything inside of such a field.
pub(crate) fn has_unknown(
    tree: &Tree<'_>,
    lost: &[usize],
    rewritten: &[u8],
    rewrite: Rewrite<'_>,
) -> bool {
    let Some(result) = Tree::parse(tree.frame, rewritten) else {
        return false;
    };
    let search = Search::new(tree, &result, rewrite, RECEIVER_BUDGET);
    let name = |at: usize| hash(0, tree.nodes[at].key);
    let holders: BTreeSet<_> = lost
        .iter()
        .flat_map(|&at| tree.upwards(at).skip(1))
        .filter(|&at| tree.nodes[at].is_named && search.is_missing(search.locations[at].path))
        .collect();
    // A holder with an alias is missing too, but its removal has an effect.
    let mut unwritten = BTreeSet::new();
    for mut part in group(holders.into_iter(), &name) {
        part.retain(|&at| !is_inside(tree, at, &unwritten));
        let found = search.select(&part, &|it| search.ignores(it, Edit::Remove));
        unwritten.extend(found.unwrap_or_default());
    }
    search.budget.set(RECEIVER_BUDGET);
    let rest = lost.iter().filter(|&&at| !is_inside(tree, at, &unwritten));
    // A derived struct refuses a repeated field only if it knows that field.
    group(rest.copied(), &name).iter().any(|part| {
        let unknown = search.select(part, &|it| search.ignores(it, Edit::Repeat));
        unknown.is_none_or(|it| !it.is_empty())
    })
}

fn is_inside(tree: &Tree<'_>, at: usize, fields: &BTreeSet<usize>) -> bool {
    tree.upwards(at).any(|it| fields.contains(&it))
}

fn is_exempt(tree: &Tree<'_>, at: usize) -> bool {
    tree.upwards(at)
        .any(|it| tree.nodes[it].mark == Mark::Lossy)
}

/// The groups are sorted by their first nodes, so a field is examined before its parts.
type Groups = Vec<Vec<usize>>;

/// The hashes by which a node is looked for in the result.
#[derive(Clone, Copy, Default)]
struct Location {
    /// Has no indexes, because a set changes them.
    path: u64,
    /// Covers the path, and the value unless that has parts.
    value: u64,
}

/// How many nodes have a hash, in the message and in the result.
#[derive(Default)]
struct Count {
    sent: usize,
    kept: usize,
}

struct Search<'a> {
    tree: &'a Tree<'a>,
    result: &'a Tree<'a>,
    rewrite: Rewrite<'a>,
    locations: Vec<Location>,
    counts: BTreeMap<u64, Count>,
    budget: Cell<usize>,
}

impl<'a> Search<'a> {
    fn new(
        tree: &'a Tree<'a>,
        result: &'a Tree<'a>,
        rewrite: Rewrite<'a>,
        budget: usize,
    ) -> Search<'a> {
        let locations = locate(tree);
        let hashes = |it: &Location| [it.path, it.value];
        let mut counts = BTreeMap::<_, Count>::new();
        for hash in locations.iter().flat_map(hashes) {
            counts.entry(hash).or_default().sent += 1;
        }
        for hash in locate(result).iter().flat_map(hashes) {
            counts.entry(hash).and_modify(|count| count.kept += 1);
        }
        Search {
            tree,
            result,
            rewrite,
            locations,
            counts,
            budget: Cell::new(budget),
        }
    }

    fn is_missing(&self, hash: u64) -> bool {
        let count = &self.counts[&hash];
        count.kept < count.sent
    }

    fn spend(&self, groups: usize) -> Option<()> {
        self.budget.set(self.budget.get().checked_sub(groups)?);
        Some(())
    }

    /// Groups them by their names.
    fn suspect_fields(&self) -> Groups {
        let nodes = &self.tree.nodes;
        let suspects = self.tree.descendants(ROOT).filter(|&at| {
            nodes[at].is_named
                && (nodes[at].mark != Mark::Plain || !nodes[at].is_nil())
                && self.is_missing(self.locations[at].path)
                && !is_exempt(self.tree, at)
        });
        group(suspects, &|at| hash(0, nodes[at].key))
    }

    /// Groups them by their contents.
    fn suspect_strings(&self, lost_fields: &BTreeSet<usize>) -> Groups {
        let tree = self.tree;
        let suspects = tree.descendants(ROOT).filter(|&at| {
            tree.nodes[at].kind == Kind::Text
                && self.is_missing(self.locations[at].value)
                && !is_exempt(tree, at)
                && !is_inside(tree, at, lost_fields)
        });
        let mut columns = group(suspects, &|at| column_of(tree, at));
        columns.retain(|column| !self.is_free_text(column));
        let mut suspects = columns.concat();
        suspects.sort_unstable();
        group(suspects.into_iter(), &|at| hash(0, tree.nodes[at].bytes))
    }

    /// Returns true for many strings that are no variants, such as addresses that the decoder lowercases.
    fn is_free_text(&self, column: &[usize]) -> bool {
        let refuses_variants = |at: usize| {
            [NO_VARIANT, NO_BUFFERED_VARIANT]
                .into_iter()
                .all(|value| self.run(&[at], Edit::Value(value)).is_none())
        };
        column.len() > FREE_PARTS
            && self.spend(1).is_some()
            && refuses_variants(column[0])
            && refuses_variants(column[column.len() - 1])
    }

    /// Returns the lost ones in a group, whose nodes may belong to different types. Returns None if the
    /// budget does not suffice.
    fn select(&self, suspects: &[usize], is_lost: &dyn Fn(&[usize]) -> bool) -> Option<Vec<usize>> {
        if suspects.is_empty() {
            return Some(Vec::new());
        }
        self.spend(1)?;
        if is_lost(suspects) {
            return Some(suspects.to_vec());
        }
        let value_of = |at: usize| self.locations[at].value;
        let mut missing = suspects.to_vec();
        missing.retain(|&at| self.is_missing(value_of(at)));
        let mut lost = Vec::new();
        let mut unclear = Vec::new();
        for part in self.split(&missing)? {
            if part.len() < suspects.len() && is_lost(&part) {
                lost.extend(part);
            } else if part.len() > 1 {
                unclear.extend(part);
            }
        }
        // If the decoder has kept only some of these, they may have different types that look alike.
        for equal in group(unclear.into_iter(), &value_of) {
            if (1..equal.len()).contains(&self.counts[&value_of(equal[0])].kept) {
                self.spend(equal.len())?;
                lost.extend(equal.into_iter().filter(|&at| is_lost(&[at])));
            }
        }
        Some(lost)
    }

    /// Splits a group as finely as it can without the budget, and at least by the structs of its nodes.
    fn split(&self, suspects: &[usize]) -> Option<Groups> {
        let by = |key: &dyn Fn(usize) -> u64| group(suspects.iter().copied(), key);
        if suspects.len() <= FREE_PARTS {
            return Some(by(&|at| at as u64));
        }
        let mut parts = by(&|at| self.tree.sibling_names_and_tag(at));
        if parts.len() > FREE_PARTS {
            parts = by(&|at| self.tree.sibling_names(at));
        }
        self.spend(parts.len().saturating_sub(FREE_PARTS))?;
        Some(parts)
    }

    fn ignores_variant(&self, nodes: &[usize]) -> bool {
        let ignores = |value| self.ignores(nodes, Edit::Value(value));
        (ignores(NO_VARIANT) || ignores(NO_BUFFERED_VARIANT)) && !ignores(NONSENSE)
    }

    fn ignores_key(&self, nodes: &[usize]) -> bool {
        // A struct accepts an unknown key too, but then also any value.
        let ignores = |key| {
            self.ignores(nodes, Edit::Key(key))
                && !self.ignores(nodes, Edit::KeyAndValue(key, NONSENSE))
        };
        !nodes.is_empty()
            && nodes.iter().all(|&at| self.tree.nodes[at].parent != ROOT)
            && (ignores(NO_VARIANT) || ignores(NO_BUFFERED_VARIANT))
    }

    /// Returns true if the message decodes the same after an edit of these nodes.
    fn ignores(&self, nodes: &[usize], edit: Edit) -> bool {
        // Values cannot be compared if the decoder fills in a default that varies. This is asked after each
        // probe, because a clock may tick at any time.
        let varies = || {
            self.run(&[], Edit::Keep)
                .is_some_and(|again| !self.is_result(&again, Detail::Unordered))
        };
        self.run(nodes, edit).is_some_and(|result| {
            self.is_result(&result, Detail::Unordered)
                || (self.is_result(&result, Detail::Structure) && varies())
        })
    }

    fn run(&self, nodes: &[usize], edit: Edit) -> Option<Vec<u8>> {
        let edited = self
            .tree
            .write(&|at| edit.only_if(nodes.binary_search(&at).is_ok()));
        (self.rewrite)(&edited).ok()
    }

    fn is_result(&self, bytes: &[u8], detail: Detail) -> bool {
        fingerprint_of(self.tree.frame, bytes, detail)
            == Some(self.result.fingerprint(ROOT, detail))
    }
}

fn locate(tree: &Tree<'_>) -> Vec<Location> {
    let mut locations = vec![Location::default()];
    for (at, node) in tree.nodes.iter().enumerate().skip(1) {
        let path = hash(locations[node.parent].path, node.key);
        let content = if tree.descendants(at).is_empty() {
            node.bytes
        } else {
            &[]
        };
        // The inversion keeps it apart from the path of a child.
        let value = hash(!path, content);
        locations.push(Location { path, value });
    }
    locations
}

/// Returns a hash that is the same for one field in all elements of a list, or for most elements themselves.
fn column_of(tree: &Tree<'_>, at: usize) -> u64 {
    let field = tree
        .upwards(at)
        .find(|&it| tree.nodes[it].is_named)
        .unwrap_or(at);
    // A short list may be a tuple, whose elements have different types.
    let earlier = tree
        .children(tree.nodes[at].parent)
        .take(8)
        .filter(|&it| it < at);
    join(
        hash(tree.sibling_names(field), tree.nodes[field].key),
        earlier.count() as u64,
    )
}

fn group(nodes: impl Iterator<Item = usize>, key: &dyn Fn(usize) -> u64) -> Groups {
    let mut groups = BTreeMap::<_, Vec<_>>::new();
    for at in nodes {
        groups.entry(key(at)).or_default().push(at);
    }
    let mut groups: Groups = groups.into_values().collect();
    groups.sort_unstable();
    groups
}
