//! [`Turns`]: the order in which a backlog leaves `zctor_intake`. It is pure.
//!
//! Kinds take turns, and so do the receivers of each kind, one row at a time. The order comes from a *list* of the
//! first rows of many receivers, which is used for several pages. So the table is searched seldom, which matters while
//! an old snapshot makes each search pass over all deleted rows.
//!
//! A list is from one moment, and a page takes the rows of a receiver only from its front. So a tell overtakes none
//! whose transaction had committed before its own. A cursor could not promise that, because a row may commit late.

use std::collections::{HashMap, VecDeque};

use crate::backend::intake::{Choice, Head, IntakePage, PAGE, Served};
use crate::base::time::{Millis, Uptime};

/// A list is used for so long at least, which is about the time that a new receiver waits.
const LIFETIME: Millis = 300;

/// The rows of a list, which the kinds with a backlog share. They last longer than `LIFETIME`.
const ROWS: usize = 16 * PAGE;

/// A slow search gets a list that is longer by so many rows for each of its milliseconds, up to `MAX_ROWS`.
const ROWS_OF_A_MILLISECOND: usize = 16;
const MAX_ROWS: usize = 16 * ROWS;

struct Listed {
    id: Vec<u8>,
    /// The kind and the receiver, if this is that receiver's first row, and no page has had it yet.
    first_of: Option<(Vec<u8>, Vec<u8>)>,
}

#[derive(Default)]
pub(super) struct Turns {
    list: VecDeque<Listed>,
    expires: Option<Uptime>,
    pub(super) served: Served,
    /// The time that the last search has taken.
    took: Millis,
    /// The number of kinds that had more than a page in the last list.
    crowded_kinds: usize,
}

impl Turns {
    /// Returns the rows for the next page, or None if a new list is due.
    pub(super) fn choice(&self, now: Uptime) -> Option<Choice> {
        // The rows of the last page are among them, until a read shows that they are gone.
        let ids = self.list.iter().take(2 * PAGE).map(|it| it.id.clone());
        let is_usable = !self.list.is_empty() && self.expires.is_some_and(|at| now < at);
        is_usable.then(|| Choice::Among(ids.collect()))
    }

    pub(super) fn is_used_up(&self) -> bool {
        self.list.is_empty()
    }

    /// Returns true if a kind has had more than a page in the last list.
    pub(super) fn is_crowded(&self) -> bool {
        self.crowded_kinds > 0
    }

    /// Returns the number of rows that the next list needs of each kind.
    pub(super) fn rows_of_a_kind(&self) -> usize {
        let took = usize::try_from(self.took).unwrap_or_default();
        let rows = (ROWS + ROWS_OF_A_MILLISECOND * took).min(MAX_ROWS);
        (rows / self.crowded_kinds.max(1)).max(2 * PAGE)
    }

    /// Replaces the list by the result of a search. The heads of a kind are together.
    pub(super) fn set_list(&mut self, heads: Vec<Head>, begun: Uptime, now: Uptime) {
        let mut ranked = Vec::with_capacity(heads.len());
        self.crowded_kinds = 0;
        for of_kind in heads.chunk_by(|one, next| one.kind == next.kind) {
            self.crowded_kinds += usize::from(of_kind.len() > PAGE);
            ranked.extend(in_turns(of_kind).enumerate());
        }
        ranked.sort_by_key(|(rank, _)| *rank);
        self.list = ranked.into_iter().map(|(_, row)| row).collect();
        self.served
            .retain(|kind, _| heads.iter().any(|it| it.kind == *kind));
        self.took = now - begun;
        // A slow search is repeated less often.
        self.expires = Some(now + LIFETIME.max(self.took));
    }

    /// Forgets the rows that the page of the last [`choice`](Turns::choice) shows to be gone.
    pub(super) fn note_page(&mut self, page: &IntakePage) {
        let mut chosen = VecDeque::from_iter(self.list.drain(..self.list.len().min(2 * PAGE)));
        let mut kept = Vec::new();
        for (id, _) in &page.rows {
            let Some(mut row) = std::iter::from_fn(|| chosen.pop_front()).find(|it| it.id == *id)
            else {
                break;
            };
            self.served.extend(row.first_of.take());
            kept.push(row);
        }
        if page.is_full {
            kept.extend(chosen);
        }
        kept.into_iter()
            .rev()
            .for_each(|row| self.list.push_front(row));
    }
}

/// Returns the first row of each receiver, then the second row of each, and so on.
fn in_turns(of_kind: &[Head]) -> impl Iterator<Item = Listed> {
    let mut receivers = HashMap::new();
    let mut ranked = Vec::from_iter(of_kind.iter().map(|head| {
        let number = receivers.len();
        let (number, rows) = receivers.entry(&head.receiver).or_insert((number, 0_usize));
        *rows += 1;
        ((*rows, *number), head)
    }));
    ranked.sort_unstable_by_key(|(rank, _)| *rank);
    ranked.into_iter().map(|((row, _), head)| Listed {
        id: head.id.clone(),
        first_of: (row == 1).then(|| (head.kind.clone(), head.receiver.clone())),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    /// An ID such as `Ab1` is the first row of the receiver `b` of the kind `A`.
    fn listed(ids: &str) -> Turns {
        let head = |id: &str| Head {
            kind: id[..1].into(),
            receiver: id[1..2].into(),
            id: id.into(),
        };
        let mut turns = Turns::default();
        turns.set_list(
            ids.split(' ').map(head).collect(),
            Uptime::START,
            Uptime::START,
        );
        turns
    }

    fn chosen(turns: &Turns) -> String {
        let Some(Choice::Among(ids)) = turns.choice(Uptime::START) else {
            return String::new();
        };
        String::from_utf8(ids.join(&b' ')).unwrap()
    }

    fn page(ids: &str, is_full: bool) -> IntakePage {
        IntakePage {
            rows: Vec::from_iter(ids.split_whitespace().map(|id| (id.into(), Vec::new()))),
            is_full,
            ..IntakePage::default()
        }
    }

    #[test]
    fn kinds_take_turns_and_so_do_their_receivers() {
        let turns = listed("Ay1 Ay2 Ab1 Ay3 Bc1 Bc2");
        assert_eq!(chosen(&turns), "Ay1 Bc1 Ab1 Bc2 Ay2 Ay3");
    }

    #[test]
    fn row_stays_in_front_until_a_page_lacks_it() {
        let mut turns = listed("Aa1 Aa2 Ab1 Ab2 Ac1");
        turns.note_page(&page("Aa1 Ab1", true));
        assert_eq!(chosen(&turns), "Aa1 Ab1 Ac1 Aa2 Ab2");
        turns.note_page(&page("Aa1 Ac1", true));
        assert_eq!(chosen(&turns), "Aa1 Ac1 Aa2 Ab2");
        turns.note_page(&page("Aa1 Aa2", false));
        assert_eq!(chosen(&turns), "Aa1 Aa2");
        assert_eq!(turns.served, Served::from([("A".into(), "c".into())]));
        turns.note_page(&page("", false));
        assert_eq!(chosen(&turns), "");
    }

    #[test]
    fn slow_search_gets_a_longer_list_for_a_longer_time() {
        let mut turns = listed("Aa1");
        assert!(turns.choice(Uptime::START + LIFETIME).is_none());
        let (rows, now) = (turns.rows_of_a_kind(), Uptime::START + 2_000);
        let (kind, receiver, id) = Default::default();
        turns.set_list(vec![Head { kind, receiver, id }], Uptime::START, now);
        assert!(turns.choice(now + 1_999).is_some() && turns.rows_of_a_kind() > 4 * rows);
    }
}
