//! Settings of `#[supervisor]` and `#[child]`.

use std::fmt;

use zctor_runtime::ExitKind;

/// The rule for which children a supervisor restarts when one of them exits.
///
/// Set it with `#[supervisor(strategy = rest_for_one)]`, as in the example of [`Tree`](crate::Tree).
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Strategy {
    /// Restarts only the child that exited.
    OneForOne,
    /// Restarts all children.
    OneForAll,
    /// Restarts the child that exited, and the children that were declared after it.
    RestForOne,
}

impl fmt::Display for Strategy {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Strategy::OneForOne => "one_for_one",
            Strategy::OneForAll => "one_for_all",
            Strategy::RestForOne => "rest_for_one",
        })
    }
}

/// The restart type of a child, which says after which exits it is restarted.
///
/// Set it with `#[child(restart = transient)]`, as in the example of [`Tree`](crate::Tree), or with
/// [`Child::restart`](zctor_runtime::Child::restart).
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Restart {
    /// The child is restarted after any exit.
    Permanent,
    /// The child is restarted after a crash or a kill.
    Transient,
    /// The child is never restarted.
    Temporary,
}

impl Restart {
    /// Returns true if a child that has ended in this way is restarted.
    pub(crate) fn is_after(self, kind: ExitKind) -> bool {
        match self {
            Restart::Permanent => true,
            Restart::Transient => matches!(kind, ExitKind::Error | ExitKind::Killed),
            Restart::Temporary => false,
        }
    }
}

impl fmt::Display for Restart {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Restart::Permanent => "permanent",
            Restart::Transient => "transient",
            Restart::Temporary => "temporary",
        })
    }
}

/// The rule for shutting down a supervisor when its significant children exit by themselves and are
/// not restarted.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum AutoShutdown {
    /// The supervisor keeps running.
    Never,
    /// The supervisor shuts down when any significant child has exited.
    AnySignificant,
    /// The supervisor shuts down when all significant children have exited.
    AllSignificant,
}

impl fmt::Display for AutoShutdown {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            AutoShutdown::Never => "never",
            AutoShutdown::AnySignificant => "any_significant",
            AutoShutdown::AllSignificant => "all_significant",
        })
    }
}
