//! The shutdown timeout of a child.

use std::fmt;
use std::time::Duration;

use crate::system::shutdown::error::DEFAULT_STOP_LIMIT;

/// The shutdown timeout of a child: how long it may take to stop before it is killed.
#[doc(alias = "ShutdownTimeout")]
#[doc(alias = "shutdown_timeout")]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Patience {
    /// The child is killed immediately.
    Brutal,
    /// The child is killed if it has not stopped within this time.
    Within(Duration),
    /// The child has no timeout, and is not killed.
    Infinity,
}

/// The time that a worker may take to stop, unless it has another limit.
pub const LIMIT: Patience = Patience::Within(DEFAULT_STOP_LIMIT);

impl From<Duration> for Patience {
    fn from(limit: Duration) -> Patience {
        Patience::Within(limit)
    }
}

impl fmt::Display for Patience {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Patience::Brutal => f.write_str("brutal"),
            Patience::Within(limit) => write!(f, "{limit:?}"),
            Patience::Infinity => f.write_str("infinity"),
        }
    }
}
