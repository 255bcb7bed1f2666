//! Decides whether a request repeats the one of a receipt, although another release has sent it.
//!
//! A receipt's digest covers the whole message. Behind the reply, where no decoder looks, can follow a
//! *summary* of the request. This is a stored format: the byte 193, and if the request has a nil or a mark, the
//! digest without its defaults, and its [`Fact`]s.

use std::collections::BTreeSet;

use zctor_codec::digest;

use super::items::{NIL, big_endian, hash, join, passed, skip_value};
use super::tree::{Edit, Frame, Kind, Mark, ROOT, Tree};

/// No reply begins with this byte, and MessagePack does not use it.
const SUMMARY: u8 = 0xc1;

/// A request with more gets no summary, because the nils may be the entries of a large map.
const MAX_FACTS: usize = 128;

/// The most digests that one search tries, and the most bytes that they cover together.
const MAX_GUESSES: usize = 1_024;
const MAX_GUESSED_BYTES: usize = 4 << 20;

/// A field that is nil or has its default.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Fact {
    name: u32,
    /// [`PLAIN_NIL`], [`NEEDED_NIL`], or else a hash of the default.
    value: u32,
}

const PLAIN_NIL: u32 = 0;
const NEEDED_NIL: u32 = 1;

impl Fact {
    fn of(tree: &Tree<'_>, at: usize) -> Fact {
        let node = &tree.nodes[at];
        let value = match node.mark {
            Mark::Needed => NEEDED_NIL,
            _ if node.is_nil() => PLAIN_NIL,
            _ => (core_hash(tree, at) as u32).max(NEEDED_NIL + 1),
        };
        Fact {
            name: hash(0, node.key) as u32,
            value,
        }
    }

    fn is_nil(self) -> bool {
        self.value <= NEEDED_NIL
    }
}

/// Hashes a value without the fields that a release may lack.
fn core_hash(tree: &Tree<'_>, at: usize) -> u64 {
    let nodes = &tree.nodes;
    let kept = tree
        .children(at)
        .filter(|&it| !(nodes[it].is_named && nodes[it].is_droppable()));
    let parts = kept.map(|it| hash(core_hash(tree, it), nodes[it].key));
    match nodes[at].kind {
        Kind::Atom | Kind::Text => hash(0, nodes[at].bytes),
        Kind::List => parts.fold(1, join),
        Kind::Root | Kind::Map(_) => parts.fold(2, u64::wrapping_add),
    }
}

struct Summary {
    core: u64,
    facts: Vec<Fact>,
}

impl Summary {
    fn of(tree: &Tree<'_>, whole: u64) -> Summary {
        let nodes = &tree.nodes;
        let is_fact = |&at: &usize| {
            nodes[at].is_named && (nodes[at].is_nil() || nodes[at].mark == Mark::Default)
        };
        let mut facts: Vec<_> = tree
            .descendants(ROOT)
            .filter(is_fact)
            .map(|at| Fact::of(tree, at))
            .collect();
        facts.sort_unstable();
        facts.dedup();
        let has_marks = facts.iter().any(|it| it.value != PLAIN_NIL);
        let core = if has_marks {
            core_digest(tree, &|_| false)
        } else {
            whole
        };
        Summary { core, facts }
    }

    fn read(bytes: &[u8], whole: u64) -> Option<Summary> {
        let mut words = bytes.strip_prefix(&[SUMMARY])?.chunks(8).map(big_endian);
        let core = words.next().unwrap_or(whole);
        let facts = words.map(|word| Fact {
            name: (word >> 32) as u32,
            value: word as u32,
        });
        Some(Summary {
            core,
            facts: facts.collect(),
        })
    }

    fn named(&self, name: u32) -> impl Iterator<Item = Fact> {
        // The facts are sorted.
        let start = self.facts.partition_point(|it| it.name < name);
        self.facts[start..]
            .iter()
            .copied()
            .take_while(move |it| it.name == name)
    }

    /// Returns true if a nil that is a value is missing in `other`. No digest shows that.
    fn needs_more_than(&self, other: &Summary) -> bool {
        let mut needed = self.facts.iter().filter(|it| it.value == NEEDED_NIL);
        needed.any(|fact| !other.named(fact.name).any(Fact::is_nil))
    }

    /// Returns true if both have a field, with different defaults.
    fn contradicts(&self, other: &Summary) -> bool {
        let exceeds = |one: &Summary, other: &Summary, name| {
            one.named(name)
                .any(|fact| other.named(name).all(|it| it != fact))
        };
        self.facts
            .iter()
            .any(|it| exceeds(self, other, it.name) && exceeds(other, self, it.name))
    }
}

/// Returns the digest without the defaults, and with the nils that are values.
fn core_digest(tree: &Tree<'_>, is_default_too: &dyn Fn(usize) -> bool) -> u64 {
    digest(&tree.write(&|at| match tree.nodes[at].mark {
        Mark::Default => Edit::Remove,
        Mark::Needed => Edit::Value(&[SUMMARY]),
        _ => Edit::Remove.only_if(is_default_too(at)),
    }))
}

/// Appends the summary of a request, whose digest is `whole`, to its reply.
pub(crate) fn summarize(request: &[u8], whole: u64, reply: &mut Vec<u8>) {
    // Each nil and each mark of a default has one of these bytes.
    if !request.contains(&NIL[0]) && !request.contains(&0xda) {
        return reply.push(SUMMARY);
    }
    let summary = Tree::parse(Frame::Message, request).map(|tree| Summary::of(&tree, whole));
    let Some(Summary { core, facts }) = summary.filter(|it| it.facts.len() <= MAX_FACTS) else {
        return;
    };
    reply.push(SUMMARY);
    if !facts.is_empty() {
        reply.extend(core.to_be_bytes());
        for fact in facts {
            reply.extend(fact.name.to_be_bytes());
            reply.extend(fact.value.to_be_bytes());
        }
    }
}

/// Returns the reply in the bytes of a receipt with the digest `first`, if `request` repeats its request.
pub(crate) fn reply_to<'a>(request: &[u8], first: u64, stored: &'a [u8]) -> Option<&'a [u8]> {
    let mut rest = stored;
    if stored.first() != Some(&SUMMARY)
        && rest
            .split_off_first()
            .and_then(|_| skip_value(&mut rest))
            .is_none()
    {
        rest = &[];
    }
    let summary = Summary::read(rest, first);
    is_repetition(request, first, summary.as_ref()).then(|| passed(stored, rest))
}

fn is_repetition(request: &[u8], first: u64, summary: Option<&Summary>) -> bool {
    let whole = digest(request);
    let Some(tree) = Tree::parse(Frame::Message, request) else {
        return whole == first;
    };
    let guesses = (MAX_GUESSED_BYTES / request.len()).clamp(2, MAX_GUESSES);
    let Some(earlier) = summary else {
        return whole == first || has_only_gained_defaults(&tree, first, guesses);
    };
    let later = Summary::of(&tree, whole);
    if earlier.needs_more_than(&later) || later.needs_more_than(earlier) {
        return false;
    }
    // A release may give a default to a field that the release before requires.
    let was_default = |at: usize| {
        let fact = Fact::of(&tree, at);
        tree.nodes[at].is_named
            && later.named(fact.name).next().is_none()
            && earlier.named(fact.name).eq([fact])
    };
    if whole == first {
        return true;
    }
    if earlier.contradicts(&later) {
        return false;
    }
    later.core == earlier.core
        || core_digest(&tree, &was_default) == earlier.core
        || has_only_gained_defaults(&tree, first, guesses)
}

/// Returns true if the request has the digest `first` without some of its defaults. The first sender may
/// have written no marks, so this guesses which fields are new: all, then each one, each two, and so on.
fn has_only_gained_defaults(tree: &Tree<'_>, first: u64, guesses: usize) -> bool {
    guess_new_fields(tree, first, guesses, &|at| tree.sibling_names(at))
        || guess_new_fields(tree, first, guesses, &|at| tree.sibling_names_and_tag(at))
}

fn guess_new_fields(
    tree: &Tree<'_>,
    first: u64,
    guesses: usize,
    struct_of: &dyn Fn(usize) -> u64,
) -> bool {
    let field_of = |at: usize| {
        let node = &tree.nodes[at];
        (node.mark == Mark::Default).then(|| hash(struct_of(at), node.key))
    };
    let by_node: Vec<_> = (0..tree.nodes.len()).map(field_of).collect();
    let fields: BTreeSet<_> = by_node.iter().flatten().copied().collect();
    let fits = |new: &[u64]| {
        let is_new = |at: usize| by_node[at].is_some_and(|field| new.contains(&field));
        digest(&tree.write(&|at| Edit::Remove.only_if(is_new(at)))) == first
    };
    let mut subsets = vec![Vec::new()];
    let mut next = 0;
    while next < subsets.len() && subsets.len() < guesses {
        let smaller = subsets[next].clone();
        let further = fields.iter().filter(|&field| Some(field) > smaller.last());
        subsets.extend(further.map(|&field| [&smaller[..], &[field]].concat()));
        next += 1;
    }
    subsets[0].extend(fields);
    subsets.iter().take(guesses).any(|new| fits(new))
}
