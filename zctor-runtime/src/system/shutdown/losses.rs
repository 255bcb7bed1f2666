//! [`Losses`]: the work that was lost during a shutdown, for its error.

use std::fmt;

use crate::exit::Crash;
use crate::id::ActorLabel;
use crate::util::catch_panic;
use crate::util::sort::sort_by_rank;

/// The number of different losses that an error names.
const NAMED: usize = 12;
/// The number of those that may be of one kind, so that many keys do not hide another cause.
const NAMED_OF_A_KIND: usize = 3;

#[derive(Debug, Clone)]
pub(crate) enum Loss {
    /// A permanent crash.
    Crashed(Crash),
    /// A handler or hook has returned a refusal.
    Refused(Crash),
    Killed(ActorLabel),
    /// A tell with this name was accepted, and never handled.
    Tell(ActorLabel, &'static str),
    /// Other work of an actor was dropped, which the words name.
    Dropped(ActorLabel, &'static str),
    Blocking,
    #[cfg_attr(
        not(all(feature = "tokio", not(target_family = "wasm"))),
        expect(dead_code)
    )]
    Runtime,
}

#[derive(Debug, Clone, Default)]
pub(super) struct Losses {
    named: Vec<Named>,
    others: usize,
}

/// One of the first losses. A later one is added to its count only if the same text is true of it.
#[derive(Debug, Clone)]
struct Named {
    loss: Loss,
    text: String,
    count: usize,
}

impl Loss {
    /// Returns true if both have happened at the same place in actors of one enum.
    fn is_of_same_kind(&self, other: &Loss) -> bool {
        match (self, other) {
            (Loss::Crashed(one), Loss::Crashed(other))
            | (Loss::Refused(one), Loss::Refused(other)) => {
                one.actor().protocol() == other.actor().protocol() && one.place() == other.place()
            }
            (Loss::Killed(one), Loss::Killed(other)) => one.protocol() == other.protocol(),
            (Loss::Tell(one, first), Loss::Tell(other, second))
            | (Loss::Dropped(one, first), Loss::Dropped(other, second)) => {
                one.protocol() == other.protocol() && first == second
            }
            (Loss::Blocking, Loss::Blocking) | (Loss::Runtime, Loss::Runtime) => true,
            _ => false,
        }
    }
}

impl Losses {
    pub(super) fn add(&mut self, loss: &Loss, text: String, count: usize) {
        let of_its_kind = self.named.iter().filter(|it| it.loss.is_of_same_kind(loss));
        let has_room = self.named.len() < NAMED && of_its_kind.count() < NAMED_OF_A_KIND;
        if let Some(same) = self.named.iter_mut().find(|it| it.text == text) {
            same.count += count;
        } else if has_room {
            let loss = loss.clone();
            self.named.push(Named { loss, text, count });
        } else {
            self.others += count;
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.named.is_empty()
    }

    /// Returns the first crash or refusal.
    pub(super) fn cause(&self) -> Option<&Crash> {
        self.named.iter().find_map(|it| match &it.loss {
            Loss::Crashed(crash) | Loss::Refused(crash) => Some(crash),
            _ => None,
        })
    }
}

impl fmt::Display for Loss {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // The `Display` of an error is the user's code.
        let text = |crash: &Crash| {
            let text = catch_panic::catch(|| crash.clone().truncated().to_string());
            text.unwrap_or_else(|| crash.place().to_string())
        };
        match self {
            Loss::Crashed(it) => write!(f, "actor {} has crashed {}", it.actor(), text(it)),
            Loss::Refused(it) => write!(f, "actor {} was refused {}", it.actor(), text(it)),
            Loss::Killed(actor) => write!(f, "actor {actor} was killed"),
            Loss::Tell(actor, name) => write!(f, "actor {actor} has dropped the message `{name}`"),
            Loss::Dropped(actor, what) => write!(f, "actor {actor} has dropped {what}"),
            Loss::Blocking => f.write_str("a job of `spawn_blocking` has not finished in time"),
            Loss::Runtime => f.write_str("its tokio runtime was dropped while it had actors"),
        }
    }
}

/// Writes each loss after a semicolon.
impl fmt::Display for Losses {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // A crash is noted after the messages that it drops, and is their cause.
        let mut named = Vec::from_iter(&self.named);
        sort_by_rank(&mut named, |it| {
            (!matches!(it.loss, Loss::Crashed(_))).into()
        });
        for Named { text, count, .. } in named {
            write!(f, "; {text}")?;
            if *count > 1 {
                write!(f, " (and {} like it)", count - 1)?;
            }
        }
        if self.others > 0 {
            write!(f, "; other losses: {}", self.others)?;
        }
        Ok(())
    }
}
