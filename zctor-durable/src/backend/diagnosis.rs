//! [`Diagnosis`]: the part of a database that can say why statements wait. Only a server has it.

use std::fmt;

use super::Answer;
use crate::error::StoreError;
use crate::time::WallTime;

pub(crate) trait Diagnosis: Send + Sync {
    fn cause(&self) -> Answer<Option<Cause>>;
    /// Returns the error of the last login, if it has failed.
    fn login_error(&self) -> Option<StoreError>;
    /// Stores the time at which commits were found missing, for each node's survey. None deletes all such times.
    fn record_loss(&self, at: Option<WallTime>) -> Answer<()>;
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Cause {
    /// Has the value of `synchronous_standby_names`.
    Standby(String),
    /// Without a table, the lock is on a row.
    Lock {
        session: String,
        table: Option<String>,
    },
    Snapshot {
        session: String,
    },
    /// Even a statement that does nothing takes long.
    Latency,
    /// The search for the cause gets no answer either.
    Silence,
    /// The search for the cause has failed with this error.
    Unknown(String),
}

impl fmt::Display for Cause {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Cause::Standby(names) => write!(f, "commits wait for a synchronous standby (`{names}`); start the standby, or change `synchronous_standby_names`"),
            Cause::Lock { session, table: Some(table) } => write!(f, "{session} holds a lock on the table `{table}`; let it finish, or end it"),
            Cause::Lock { session, table: None } => write!(f, "{session} holds a lock on a row of the store; let it finish, or end it"),
            Cause::Snapshot { session } => write!(f, "{session} keeps an old snapshot, so vacuum removes no deleted rows; let it finish, or end it"),
            Cause::Latency => f.write_str("even an empty round trip to the server takes over 0.2 s, so the network or a pooler is slow, or the server is overloaded"),
            Cause::Silence => f.write_str("the server answers on no other connection either, so the network drops its packets, or it is frozen or overloaded"),
            Cause::Unknown(error) => write!(f, "the cause cannot be looked up: {error}"),
        }
    }
}
