//! [`Halt`]: the error of an entry that cannot be applied.

use std::fmt;

/// A committed log entry that a replica cannot apply. The replica stops at the entry, because
/// skipping it could make the replicas' states differ.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Halt {
    pub(super) index: u64,
    pub(super) kind: HaltKind,
    pub(super) detail: String,
}

/// The cause of a [`Halt`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum HaltKind {
    /// The entry has a variant, a field or a format that this program does not know.
    Undecodable,
    /// The handler panicked.
    Panicked,
    /// The handler awaited something, or [`replicate_checked`](crate::replicate_checked) found a
    /// difference.
    Nondeterministic,
}

impl Halt {
    /// Returns the index of the entry in the log.
    #[must_use]
    pub fn index(&self) -> u64 {
        self.index
    }

    /// Returns the cause.
    #[must_use]
    pub fn kind(&self) -> HaltKind {
        self.kind
    }
}

impl fmt::Display for Halt {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let advice = match self.kind {
            HaltKind::Undecodable => "start this node with a version that knows the entry",
            HaltKind::Panicked => "correct the handler, and start the replica again",
            HaltKind::Nondeterministic => {
                "a handler may depend only on the saved state, its message and its context"
            }
        };
        write!(
            f,
            "log entry {} cannot be applied: {}; {advice}",
            self.index, self.detail
        )
    }
}

impl std::error::Error for Halt {}
