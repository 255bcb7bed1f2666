//! [`Diagnosis`]: the part of a database that can say why statements wait. Only a server has it.

use std::fmt;

use super::Answer;
use crate::base::error::StoreError;
use crate::base::time::WallTime;

pub(crate) trait Diagnosis: Send + Sync {
    fn cause(&self) -> Answer<Option<Cause>>;
    /// Returns the SQL for the rights that this node lacks to run any key.
    fn missing_grants(&self) -> Answer<Option<String>>;
    /// Says whether the connection of commits is direct or pooled.
    fn connection(&self) -> &'static str;
    /// Describes a lasting lock on a row that a commit has needed, with its holder and the remedy.
    fn locked_row(&self) -> Option<String>;
    /// Returns the error of the last login, if it has failed.
    fn login_error(&self) -> Option<StoreError>;
    /// Returns why a replaced server cannot be recognized, with the remedy.
    fn why_server_unchecked(&self) -> Option<&'static str>;
    /// Stores the time at which commits were found missing, for each node's survey. None deletes all such times.
    fn record_loss(&self, at: Option<WallTime>) -> Answer<()>;
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Cause {
    /// Has the value of `synchronous_standby_names`.
    Standby(String),
    /// Without a table, the lock is on a row.
    Lock {
        holder: Holder,
        table: Option<String>,
    },
    Snapshot {
        holder: Holder,
    },
    /// Describes a change to one of the store's tables, and its remedy.
    Altered(String),
    /// Even a statement that does nothing takes long.
    Latency,
    /// The search for the cause gets no answer either.
    Silence,
    /// The search for the cause has failed with this error.
    Unknown(String),
}

/// A session, or whatever else has a lock or a snapshot.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Holder {
    pub(crate) name: String,
    pub(crate) remedy: String,
}

impl fmt::Display for Cause {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Cause::Standby(names) => write!(f, "commits wait for a synchronous standby (`{names}`); start the standby, or change `synchronous_standby_names`"),
            Cause::Lock { holder: Holder { name, remedy }, table: Some(table) } => write!(f, "{name} holds a lock on the table `{table}`; {remedy}"),
            Cause::Lock { holder: Holder { name, remedy }, table: None } => write!(f, "{name} holds a lock on a row of the store; {remedy}"),
            Cause::Snapshot { holder: Holder { name, remedy } } => write!(f, "{name} keeps an old snapshot, so vacuum removes no deleted rows; {remedy}"),
            Cause::Altered(flaw) => f.write_str(flaw),
            Cause::Latency => f.write_str("even an empty round trip to the server takes over 0.2 s, so the network or a pooler is slow, or the server is overloaded"),
            Cause::Silence => f.write_str("the server answers on no other connection either, so the network drops its packets, or it is frozen or overloaded"),
            Cause::Unknown(error) => write!(f, "the cause cannot be looked up: {error}"),
        }
    }
}
