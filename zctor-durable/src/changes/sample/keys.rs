//! Chooses keys of all ages with a fixed number of indexed reads.
//!
//! A state has no time, so only its key can hint at its age. Of time-ordered keys, the first are the oldest.
//! The others come from a breadth-first walk of the tree of prefixes, which takes the first key of each
//! branch, however small that branch is. So it finds short numbers, which are the oldest of a sequence, and
//! keys whose type began with another field. Of random keys, any choice is as good as another.

use std::collections::VecDeque;
use std::sync::Arc;

use crate::backend::Backend;
use crate::base::error::StoreError;

const FIRST_KEYS: usize = 64;
const MAX_READS: usize = 192;

/// Returns the most diverse keys first, because large states end a sample early.
pub(in crate::changes) async fn choose(
    backend: &dyn Backend,
    kind: &Arc<str>,
) -> Result<Vec<Arc<str>>, StoreError> {
    let mut first = backend.keys(Arc::clone(kind), None, FIRST_KEYS).await?;
    if first.len() < FIRST_KEYS {
        return Ok(first);
    }
    let mut walk = Walk {
        backend,
        kind,
        reads: 0,
    };
    let mut chosen = walk.branches(&first[0]).await?;
    first.retain(|key| !chosen.contains(key));
    chosen.extend(first);
    Ok(chosen)
}

struct Walk<'a> {
    backend: &'a dyn Backend,
    kind: &'a Arc<str>,
    reads: usize,
}

impl Walk<'_> {
    async fn branches(&mut self, first: &Arc<str>) -> Result<Vec<Arc<str>>, StoreError> {
        let mut found = vec![Arc::clone(first)];
        // The first key of each branch, and the number of characters that all of its keys share.
        let mut branches = VecDeque::from([(Arc::clone(first), 0)]);
        while let Some((first, shared)) = branches.pop_front() {
            let Some(mut sibling) = self.first_fork(&first, shared).await? else {
                continue;
            };
            let fork = common_length(&first, &sibling);
            branches.push_back((first, fork + 1));
            loop {
                found.push(Arc::clone(&sibling));
                branches.push_back((Arc::clone(&sibling), fork + 1));
                match self.next(&sibling, fork, fork).await? {
                    Some(next) => sibling = next,
                    None => break,
                }
            }
        }
        Ok(found)
    }

    /// Returns the key of a branch that differs from its `first` the earliest. It bisects, because the keys
    /// of a struct share long prefixes.
    async fn first_fork(
        &mut self,
        first: &str,
        shared: usize,
    ) -> Result<Option<Arc<str>>, StoreError> {
        let mut positions = shared..first.chars().count() + 1;
        let mut position = shared;
        let mut earliest = None;
        while !positions.is_empty() {
            match self.next(first, shared, position).await? {
                Some(key) => {
                    positions.end = common_length(first, &key).min(position);
                    earliest = Some(key);
                }
                None => positions.start = position + 1,
            }
            position = positions.start.midpoint(positions.end);
        }
        Ok(earliest)
    }

    /// Returns the next key that has the first `shared` characters of `key`, and differs at `position` or
    /// earlier. Finds nothing once the reads are used up.
    async fn next(
        &mut self,
        key: &str,
        shared: usize,
        position: usize,
    ) -> Result<Option<Arc<str>>, StoreError> {
        if self.reads == MAX_READS {
            return Ok(None);
        }
        self.reads += 1;
        let mut after = String::from_iter(key.chars().take(position + 1));
        if position < key.chars().count() {
            after.push(char::MAX);
        }
        let read = self
            .backend
            .keys(Arc::clone(self.kind), Some(after.into()), 1);
        let next = read.await?.pop();
        Ok(next.filter(|next| **next > *key && common_length(key, next) >= shared))
    }
}

fn common_length(one: &str, other: &str) -> usize {
    let pairs = one.chars().zip(other.chars());
    pairs.take_while(|(one, other)| one == other).count()
}
