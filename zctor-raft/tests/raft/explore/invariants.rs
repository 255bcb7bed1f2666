//! The safety properties of Raft, over all observations of a run.

use std::collections::BTreeMap;

use zctor_raft::{Role, Status, Storage};

#[derive(Default)]
pub struct Invariants {
    leaders: BTreeMap<u64, String>,
    /// The bytes of each entry, by index and term.
    entries: BTreeMap<(u64, u64), Vec<u8>>,
    /// The term of the entry before each entry. With `entries` it implies that prefixes are equal.
    previous: BTreeMap<(u64, u64), u64>,
    /// By index, the term of the committed entry, and a term in which it was known to be committed.
    committed: BTreeMap<u64, (u64, u64)>,
}

impl Invariants {
    pub fn check_leader(&mut self, status: &Status) {
        let itself = (status.role == Role::Leader).then_some(&status.node);
        if let Some(leader) = itself.or(status.leader.as_ref()) {
            let first = self
                .leaders
                .entry(status.term)
                .or_insert_with(|| leader.clone());
            assert_eq!(first, leader, "term {} has two leaders", status.term);
        }
    }

    pub fn check_log(&mut self, status: &Status, storage: &Storage) {
        let Some(log) = storage.__entries() else {
            return;
        };
        let node = &status.node;
        for ((_, before, _), (index, term, _)) in log.iter().zip(log.iter().skip(1)) {
            let known = self.previous.entry((*index, *term)).or_insert(*before);
            assert_eq!(
                known, before,
                "the log of {node} differs before entry {index}"
            );
        }
        let leads_after = |term| status.role == Role::Leader && status.term > term;
        for (index, term, bytes) in log {
            let known = self
                .entries
                .entry((index, term))
                .or_insert_with(|| bytes.clone());
            assert!(
                *known == bytes,
                "the log of {node} has another entry {index} of term {term}"
            );
            // Entries that a leader's snapshot has replaced stay until they are purged.
            let is_applied = (status.snapshot + 1..=status.applied).contains(&index);
            if is_applied {
                self.committed.entry(index).or_insert((term, status.term));
            }
            if let Some(&(committed, since)) = self.committed.get(&index)
                && (is_applied || leads_after(since))
            {
                assert_eq!(
                    committed, term,
                    "{node} has replaced the committed entry {index}"
                );
            }
        }
        for (index, (_, since)) in self.committed.range(status.last_index + 1..) {
            assert!(
                !leads_after(*since),
                "the leader {node} lacks the committed entry {index}"
            );
        }
    }

    /// Fails if no log could be read, so that nothing was checked.
    pub fn assert_observed(&self) {
        assert!(!self.leaders.is_empty() && !self.entries.is_empty());
    }
}
