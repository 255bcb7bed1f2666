//! [`Fault`]: why a statement has failed, whether it may have been applied, and the remedy.

use std::error::Error as _;
use std::time::Duration;

use tokio_postgres::Error;
use tokio_postgres::error::{DbError, Severity};
use zctor::extend::guard::plain;

use super::Target;
use crate::backend::Failed;
use crate::backend::row_id::RowId;
use crate::base::error::{ErrorKind, StoreError};

pub(super) const ISOLATION_REMEDY: &str = "a store needs read committed, so run `ALTER ROLE … SET \
     default_transaction_isolation = 'read committed'` for its role, and restart a pooler";

const POLICY_REMEDY: &str = "disable it for the store's tables, or give the store's role a \
     policy with `USING (true)` on each";

pub(super) const LOCK_REMEDY: &str =
    "another session holds a lock on the store's tables; see `pg_stat_activity`";

/// The codes that the store's own functions raise.
const WRONG_ISOLATION: &str = "ZC001";
const BEHIND: &str = "ZC002";
const HIDDEN_ROWS: &str = "ZC003";
const MISSING_TELL: &str = "ZC004";
const OTHER_DATABASE: &str = "ZC005";
const NOT_EMPTY: &str = "ZC006";
const SCHEMA_LOCKED: &str = "ZC007";
const UNTAGGED_NODE: &str = "ZC008";

const READ_ONLY: &str = "25006";
const NO_TABLE: &str = "42P01";
const NO_FUNCTION: &str = "42883";
const NO_RIGHT: &str = "42501";
const OUT_OF_MEMORY: &str = "53200";
const LOCKED: &str = "55P03";
const CANCELLED: &str = "57014";
const TOO_MANY_ROWS: &str = "P0003";

pub(super) enum Fault {
    /// There is no connection, so nothing was sent.
    Unsent(StoreError),
    /// The database cannot do what was asked, and is unchanged.
    Unfit(String),
    /// Like `Unfit`, but only for the moment.
    Busy(String),
    /// The user's table with this name is locked, missing or changed, and the database is unchanged.
    Table(String, String, ErrorKind),
    /// Other sessions have locked these rows, as each text says, and the database is unchanged.
    Locked(Vec<(RowId, String)>),
    Driver(Error),
    /// The server has sent nothing for so long.
    Silent(Duration),
    /// The server has committed, but has not waited for its synchronous standby.
    Unreplicated,
}

impl From<Error> for Fault {
    fn from(error: Error) -> Fault {
        Fault::Driver(error)
    }
}

/// Returns true for the warnings about a cancelled wait for a standby. Their text may be translated,
/// and one has no code of its own, so this checks the function and the file that sent them.
pub(super) fn is_about_cancelled_wait(notice: &DbError) -> bool {
    notice.parsed_severity() == Some(Severity::Warning)
        && (notice.routine() == Some("SyncRepWaitForLSN") || notice.file() == Some("syncrep.c"))
}

impl Fault {
    fn of_server(&self) -> Option<&DbError> {
        match self {
            Fault::Driver(error) => error.as_db_error(),
            _ => None,
        }
    }

    /// Returns the code of an error after which the server has certainly rolled back. A pooler that
    /// has lost its server reports that as an error of class 08, or without a parsed severity.
    fn rollback_code(&self) -> Option<&str> {
        let error = self.of_server()?;
        let code = error.code().code();
        let is_in_doubt = code.starts_with("08") || code == "40003";
        (error.parsed_severity() == Some(Severity::Error) && !is_in_doubt).then_some(code)
    }

    pub(super) fn is_lock_timeout(&self) -> bool {
        self.rollback_code() == Some(LOCKED)
    }

    /// Returns true if a commit has given up its wait for a row or a table.
    pub(super) fn has_met_lock(&self) -> bool {
        self.is_lock_timeout()
            || matches!(
                self,
                Fault::Busy(_) | Fault::Table(.., ErrorKind::Unavailable)
            )
    }

    pub(super) fn is_statement_timeout(&self) -> bool {
        self.rollback_code() == Some(CANCELLED)
    }

    /// Returns true if the statement was waiting for another transaction's row. The error's context may
    /// be translated, so this looks for the row's position, such as `(0,1)`.
    pub(super) fn has_waited_for_a_row(&self) -> bool {
        let context = self.of_server().and_then(DbError::where_);
        let first = context.and_then(|context| context.lines().next());
        let is_position = |rest: &str| {
            let inside = rest
                .split_once(')')
                .and_then(|(inside, _)| inside.split_once(','));
            inside.is_some_and(|(page, row)| {
                page.parse::<u32>().is_ok() && row.parse::<u16>().is_ok()
            })
        };
        first.is_some_and(|line| line.split('(').any(is_position))
    }

    /// Returns true if the error was raised in this function, or is about it.
    pub(super) fn mentions(&self, function: &str) -> bool {
        let texts = self
            .of_server()
            .map(|error| [error.message(), error.where_().unwrap_or_default()]);
        texts
            .into_iter()
            .flatten()
            .any(|text| text.contains(function))
    }

    /// Returns the message if a table's locks, definition or rights have caused the error. That includes a
    /// violated NOT NULL, because this program fills all required columns that it knows.
    pub(super) fn about_a_table(&self) -> Option<String> {
        let code = self.rollback_code()?;
        let classes = ["0A", "23502", "40P01", "42", "55", HIDDEN_ROWS];
        let is_about_it = classes.iter().any(|class| code.starts_with(class));
        (is_about_it && self.of_server().is_some()).then(|| self.server_message())
    }

    /// Returns true if a prepared statement is missing, or its name is taken, as behind a pooler.
    pub(super) fn is_from_another_session(&self) -> bool {
        matches!(self.rollback_code(), Some("26000" | "42P05"))
    }

    pub(super) fn is_too_many_rows(&self) -> bool {
        self.rollback_code() == Some(TOO_MANY_ROWS)
    }

    pub(super) fn is_missing_function_or_table(&self) -> bool {
        matches!(self.rollback_code(), Some(NO_FUNCTION | NO_TABLE))
    }

    pub(super) fn is_missing_right(&self) -> bool {
        self.rollback_code() == Some(NO_RIGHT)
    }

    /// Returns the message of the server, or an empty string if the fault is not from the server.
    pub(super) fn server_message(&self) -> String {
        plain(self.of_server().map_or("", DbError::message))
    }

    /// Returns true if another host of the URL may be the right one.
    pub(super) fn is_from_wrong_server(&self) -> bool {
        matches!(
            self.rollback_code(),
            Some(READ_ONLY | BEHIND | OTHER_DATABASE)
        )
    }

    /// Returns true if the connection is broken, or a new one may reach a better server or get
    /// corrected settings.
    pub(super) fn needs_new_connection(&self) -> bool {
        match self {
            Fault::Unsent(_)
            | Fault::Unfit(_)
            | Fault::Busy(_)
            | Fault::Table(..)
            | Fault::Locked(_)
            | Fault::Unreplicated => false,
            Fault::Driver(_) | Fault::Silent(_) => matches!(
                self.rollback_code(),
                None | Some(READ_ONLY | BEHIND | OTHER_DATABASE | WRONG_ISOLATION)
            ),
        }
    }

    /// Returns the outcome of a commit that has met this fault.
    pub(super) fn into_failed(self, target: &Target) -> Failed {
        let outcome = match (&self, self.rollback_code()) {
            (Fault::Table(name, ..), _) => {
                return Failed::Table(name.clone(), self.explain("write to", target));
            }
            (Fault::Locked(rows), _) => {
                let explain = |(row, cause)| (row, Fault::Busy(cause).explain("write to", target));
                let errors = rows.iter().cloned().map(explain).collect();
                return Failed::Locked(errors, self.explain("write to", target));
            }
            (Fault::Unsent(_) | Fault::Unfit(_) | Fault::Busy(_), _) => Failed::Unavailable,
            (_, Some(code)) if is_about_a_row(code) => Failed::Refused,
            (_, Some(code)) if is_about_size(code) => Failed::Exhausted,
            (_, Some(_)) => Failed::Unavailable,
            (_, None) => Failed::Unknown,
        };
        // Only in a commit is a bad value one that a handler has made.
        let kind = match self.kind() {
            ErrorKind::Other => ErrorKind::Unstorable,
            kind => kind,
        };
        outcome(self.explain("write to", target).with_kind(kind))
    }

    pub(super) fn kind(&self) -> ErrorKind {
        match (self, self.rollback_code()) {
            (Fault::Unsent(error), _) => error.kind(),
            (Fault::Table(.., kind), _) => *kind,
            (Fault::Unfit(_), _)
            | (
                _,
                Some(
                    WRONG_ISOLATION | HIDDEN_ROWS | OTHER_DATABASE | NOT_EMPTY | UNTAGGED_NODE
                    | "3F000",
                ),
            ) => ErrorKind::Configuration,
            // A right, table, column or function is missing or changed.
            (_, Some(code)) if code.starts_with("42") || code.starts_with("0A") => {
                ErrorKind::Configuration
            }
            (_, Some("XX001" | "XX002")) => ErrorKind::Unreadable,
            (_, Some(code)) if code != MISSING_TELL && is_about_a_row(code) => ErrorKind::Other,
            _ => ErrorKind::Unavailable,
        }
    }

    pub(super) fn explain(self, verb: &str, target: &Target) -> StoreError {
        let kind = self.kind();
        let failed = |cause: &str| {
            StoreError::of_database(kind, verb, format_args!("the store {target}: {cause}"))
        };
        match self {
            Fault::Unsent(error) => error,
            Fault::Unfit(cause) | Fault::Busy(cause) | Fault::Table(_, cause, _) => failed(&cause),
            Fault::Locked(_) => failed(LOCK_REMEDY),
            Fault::Silent(time) => failed(&format!("the server has not answered for {time:?}"))
                .with_remedy("check the network, the server's load and its synchronous standbys"),
            Fault::Unreplicated => failed("the wait for a synchronous standby was cancelled")
                .with_remedy("check the standbys in `pg_stat_replication`"),
            Fault::Driver(error) => match (error.as_db_error(), error.source()) {
                // The error's detail may quote a whole row, so it stays out of the log.
                (Some(error), _) => {
                    let code = error.code().code();
                    let failed = failed(&plain(&format_args!("{} ({code})", error.message())));
                    match remedy(code) {
                        Some(remedy) => failed.with_remedy(remedy),
                        None => failed,
                    }
                }
                (None, Some(cause)) => failed(&plain(&format_args!("{error}: {cause}"))),
                (None, None) => failed(&error.to_string()),
            },
        }
    }
}

/// Bad data, a violated constraint, an exceeded limit, a trigger's exception, or a damaged page.
fn is_about_a_row(code: &str) -> bool {
    [
        "21",
        "22",
        "23",
        "54",
        "P0001",
        "XX001",
        "XX002",
        MISSING_TELL,
    ]
    .iter()
    .any(|class| code.starts_with(class))
}

/// A statement timeout or a lack of memory. A smaller batch may pass.
fn is_about_size(code: &str) -> bool {
    matches!(code, CANCELLED | OUT_OF_MEMORY)
}

fn remedy(code: &str) -> Option<&'static str> {
    Some(match code {
        "53100" => "the server's disk is full, so free some space or enlarge it",
        OUT_OF_MEMORY => "the server is out of memory",
        "53300" => "the server is out of connections, so raise `max_connections` or use PgBouncer",
        READ_ONLY => {
            "the server is read-only, so name the primary in the URL, and check \
             `default_transaction_read_only` and the provider's disk quota"
        }
        NO_RIGHT => {
            "the role lacks a right: `zctor-durable schema` prints the SQL that creates the tables, \
             and in its first comment the GRANTs for this role; have an administrator run both"
        }
        "3F000" | NO_TABLE | NO_FUNCTION | "42703" => {
            "the store's tables or functions are missing or changed; if a backup of an earlier \
             release was restored, restart this node, and otherwise restore them"
        }
        LOCKED => LOCK_REMEDY,
        SCHEMA_LOCKED => {
            "start again when the `zctor-durable copy`, or the transaction with zctor's SQL, has ended; \
             `SELECT pid FROM pg_locks WHERE locktype = 'advisory' AND objid = 1668575090 AND granted` finds it"
        }
        CANCELLED => "if the cause is `statement_timeout`, raise it for the store's role",
        "XX001" | "XX002" => "the database is damaged, so restore a backup",
        WRONG_ISOLATION => ISOLATION_REMEDY,
        BEHIND => {
            "it is a standby or a former primary, or a backup was restored; the URL, and any pooler, \
             must lead only to the primary"
        }
        HIDDEN_ROWS => POLICY_REMEDY,
        MISSING_TELL => "its handler's changes are dropped; delete no row while a node runs",
        OTHER_DATABASE => {
            "let the URL lead to the right database again, or restart this node to use this one"
        }
        _ => return None,
    })
}
