//! The history of each message. Only one thread runs at a time, so a static serves all of them.

use std::fmt;
use std::sync::Unchecked;
use std::sync::atomic::{Ordering, fence};
use std::time::Duration;

use checker::{elapsed, fail, note};

static LEDGER: Unchecked<Ledger> = Unchecked::new(Ledger::EMPTY);

pub struct Ledger {
    pub entries: Vec<Entry>,
    /// The numbers of the actors that have a state.
    pub states: Vec<usize>,
    pub senders_done: usize,
    /// The actors are keys, which wait after each crash.
    pub backs_off: bool,
    has_panicked: bool,
}

#[derive(Clone, Debug, Default)]
pub struct Entry {
    pub sender: usize,
    pub target: usize,
    /// The way in which it was sent, for the report of a failure.
    pub way: String,
    pub is_urgent: bool,
    pub is_handled: bool,
    pub is_dropped: bool,
    pub outcome: Outcome,
    /// While an ask with a timeout is open, a time by which it must have ended.
    pub due: Option<Duration>,
}

impl Entry {
    pub fn of(sender: usize) -> Entry {
        Entry {
            sender,
            ..Entry::default()
        }
    }
}

impl fmt::Display for Entry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Entry {
            sender,
            target,
            way,
            outcome,
            ..
        } = self;
        let handled = if self.is_handled {
            "handled"
        } else {
            "not handled"
        };
        write!(
            f,
            "{way} from sender {sender} to actor {target}: {outcome:?}, {handled}"
        )
    }
}

/// The end of a message, as its sender has seen it.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub enum Outcome {
    #[default]
    Open,
    /// A tell has returned `Ok`.
    Accepted,
    Answered,
    /// The error says that the message was not handled.
    Refused,
    /// After this error the message may have been handled.
    Failed,
    /// The sender has dropped its future.
    Left,
}

impl Ledger {
    pub const EMPTY: Ledger = Ledger {
        entries: Vec::new(),
        states: Vec::new(),
        senders_done: 0,
        backs_off: false,
        has_panicked: false,
    };

    pub fn count(&self, counts: impl Fn(&Entry) -> bool) -> u64 {
        self.entries.iter().filter(|it| counts(it)).count() as u64
    }

    pub fn all_handled(&self) -> bool {
        self.entries.iter().all(|it| it.is_handled)
    }

    pub fn all_accepted_handled(&self) -> bool {
        self.entries
            .iter()
            .all(|it| it.is_handled || it.outcome != Outcome::Accepted)
    }

    /// Returns true if no message exists any more, whether it was handled or not.
    pub fn all_dropped(&self) -> bool {
        self.entries.iter().all(|it| it.is_dropped)
    }

    pub fn has_overdue_ask(&self) -> bool {
        self.count(|it| it.due.is_some_and(|due| due <= elapsed())) > 0
    }
}

pub fn ledger<T>(change: impl FnOnce(&mut Ledger) -> T) -> T {
    change(&mut LEDGER.lock().unwrap())
}

/// Ends the exploration with the whole ledger, unless the promise holds.
pub fn check(holds: bool, promise: &str) {
    if !holds {
        let line = |(number, entry): (usize, &Entry)| format!("\n  message {number}, {entry}");
        fail(&format!(
            "{promise}{}",
            ledger(|all| String::from_iter(all.entries.iter().enumerate().map(line)))
        ));
    }
}

/// The behaviour of the handler that gets an item.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Act {
    Nothing,
    Error,
    Panic,
    /// Passes the reply to a thread.
    AnswerLater,
    NeverAnswer,
}

/// The field of each message.
#[derive(Debug)]
pub struct Item {
    /// Its index in the ledger.
    pub number: usize,
    pub act: Act,
}

impl Item {
    pub fn new(entry: Entry, act: Act) -> Item {
        let number = ledger(|all| all.entries.len());
        note(|| format!("makes message {number} {}", entry.way));
        ledger(|all| all.entries.push(entry));
        Item { number, act }
    }

    pub fn of(sender: usize) -> Item {
        Item::new(Entry::of(sender), Act::Nothing)
    }

    /// Records that a handler has the item, and returns the handler's result.
    pub fn handle(self) -> Result<usize, &'static str> {
        // The ledger has no store buffer, so it must not run ahead of the actor's stores.
        fence(Ordering::SeqCst);
        note(|| format!("handles message {}", self.number));
        let (was_handled, is_overtaken) = ledger(|all| {
            let lane = |it: &Entry| (it.sender, it.target, it.is_urgent);
            let (entry, later) = all.entries[self.number..].split_first_mut().unwrap();
            let is_overtaken = later
                .iter()
                .any(|it| lane(it) == lane(entry) && it.is_handled);
            (std::mem::replace(&mut entry.is_handled, true), is_overtaken)
        });
        check(!was_handled, "a message is handled at most once");
        check(!is_overtaken, "the messages of one sender keep their order");
        match self.act {
            // The checker cannot tell two panics apart. `panic!` would call the hook, which ends the exploration.
            Act::Panic if !ledger(|it| std::mem::replace(&mut it.has_panicked, true)) => {
                std::panic::resume_unwind(Box::new("planned"))
            }
            Act::Error | Act::Panic => Err("planned"),
            _ => Ok(self.number),
        }
    }
}

impl Drop for Item {
    fn drop(&mut self) {
        ledger(|all| all.entries[self.number].is_dropped = true);
    }
}
