//! [`Ledger`]: each piece of work that a system has accepted, and whether it has reached its end.

use std::collections::BTreeSet;

use super::layout::Kind;
use super::program::{Hop, Trouble, Way, Work};

/// Something that a program has really done.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Feature {
    /// Such an actor has finished a job, or such a task has sent one.
    Node(Kind),
    NodeOfAnActor(Kind),
    NodeOfABranch(Kind),
    Way(Way),
    Work(Work),
    Stream,
    Flush,
    Trouble(Trouble),
    /// A state has started in the place of one that has crashed.
    Restart,
}

#[derive(Clone, Copy, Debug)]
#[expect(dead_code, reason = "a failure prints the fields")]
pub enum What {
    Job(Hop),
    /// The `on_stop` of a state that has started, or the end of a task.
    Hook(Option<usize>),
    FutureOfHook(usize),
}

#[derive(Clone, Copy, Debug)]
pub struct Piece(usize);

#[derive(Clone)]
struct Entry {
    what: What,
    /// The number of actors that have yet to finish it. A subscriber may finish before its publisher has counted it.
    owed: isize,
    is_excused: bool,
}

#[derive(Clone, Default)]
pub struct Ledger {
    entries: Vec<Entry>,
    /// The reasons of the pieces that were excused.
    pub excuses: Vec<String>,
    /// Each with whether the shutdown had begun.
    pub reached: BTreeSet<(Feature, bool)>,
}

impl Ledger {
    pub fn open(&mut self, what: What) -> Piece {
        self.entries.push(Entry {
            what,
            owed: 1,
            is_excused: false,
        });
        Piece(self.entries.len() - 1)
    }

    pub fn set_receivers(&mut self, piece: Piece, receivers: usize) {
        self.entries[piece.0].owed += receivers as isize - 1;
    }

    pub fn finish(&mut self, piece: Piece) {
        self.entries[piece.0].owed -= 1;
    }

    /// For work whose sender has got an error, or whose handler has crashed on purpose.
    pub fn excuse(&mut self, piece: Piece, why: impl std::fmt::Display) {
        let entry = &mut self.entries[piece.0];
        entry.is_excused = true;
        self.excuses.push(format!("{:?}: {why}", entry.what));
    }

    /// Returns the work that was not finished exactly once.
    pub fn unfinished(&self) -> Vec<What> {
        let entries = self.entries.iter();
        let open = entries.filter(|it| it.owed < 0 || it.owed > 0 && !it.is_excused);
        open.map(|it| it.what).collect()
    }
}
