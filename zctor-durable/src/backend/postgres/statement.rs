//! [`Statement`]: SQL and its typed parameters, which take one round trip.

use std::borrow::Cow;
use std::fmt::Write;
use std::sync::Arc;
use std::time::Duration;

use tokio_postgres::types::{ToSql, Type};

use crate::backend::seen::Watermark;

/// The time for which a server may be silent before its connection is dropped.
pub(super) const TIMEOUT: Duration = Duration::from_secs(10);

/// Makes Pgpool-II send a statement to the primary, even if it only reads.
const ON_PRIMARY: &str = "/*NO LOAD BALANCE*/";

/// Returns the statement that tells whether a server accepts writes.
pub(super) fn is_writable() -> Statement<'static> {
    Statement::new("SELECT current_setting('transaction_read_only') = 'off'")
}

/// A Rust type that has one type in SQL.
pub(super) trait Parameter: ToSql + Send + Sync {
    const TYPE: Type;
    const ARRAY: Type;
}

macro_rules! values {
    ($($rust:ty => $single:ident, $array:ident;)*) => {$(
        impl Parameter for $rust {
            const TYPE: Type = Type::$single;
            const ARRAY: Type = Type::$array;
        }
    )*};
}

values! {
    bool => BOOL, BOOL_ARRAY;
    i16 => INT2, INT2_ARRAY;
    i32 => INT4, INT4_ARRAY;
    i64 => INT8, INT8_ARRAY;
    &str => TEXT, TEXT_ARRAY;
    Cow<'_, str> => TEXT, TEXT_ARRAY;
    &[u8] => BYTEA, BYTEA_ARRAY;
}

impl<T: Parameter> Parameter for Option<T> {
    const TYPE: Type = T::TYPE;
    const ARRAY: Type = T::ARRAY;
}

/// The store that a statement is for.
#[derive(Clone, Copy)]
pub(super) struct Scope<'a> {
    /// Quoted for SQL.
    pub(super) schema: &'a str,
    /// The commit that the server must have. None for the statements that find the fence themselves.
    pub(super) seen: Option<Watermark>,
}

pub(super) struct Statement<'a> {
    /// The SQL, or the name of the function that gets the parameters after the checks'.
    text: String,
    /// The calls that precede the function. Empty for plain SQL.
    checks: Vec<String>,
    /// The arguments since the last check: the number of a parameter, or None for a null.
    arguments: Vec<Option<usize>>,
    is_scalar: bool,
    /// The calls that follow the function, as further columns of its result.
    followers: String,
    /// The columns of a function that returns records, in parentheses.
    record: String,
    parameters: Vec<(Box<dyn ToSql + Send + Sync + 'a>, Type)>,
    /// It is worth preparing, and its columns never change.
    pub(super) is_frequent: bool,
    /// Limits each wait for the server, not the whole statement.
    pub(super) timeout: Duration,
}

impl<'a> Statement<'a> {
    pub(super) fn new(sql: impl Into<String>) -> Self {
        Statement {
            text: sql.into(),
            checks: Vec::new(),
            arguments: Vec::new(),
            is_scalar: false,
            followers: String::new(),
            record: String::new(),
            parameters: Vec::new(),
            is_frequent: false,
            timeout: TIMEOUT,
        }
    }

    /// Returns a call of one of the store's functions. It fails on a server whose answer could be
    /// outdated or incomplete: see `zctor_check_1`.
    pub(super) fn call(scope: Scope<'_>, function: &str) -> Self {
        let mut call = Statement::new(format!("{}.{function}", scope.schema));
        call.bind(scope.seen.map(|mark| mark.node));
        call.bind(scope.seen.map(|mark| mark.number));
        call.check_with(scope, "zctor_check_1");
        call
    }

    pub(super) fn frequent(mut self) -> Self {
        self.is_frequent = true;
        self
    }

    /// Marks a function that returns one value. The server then needs no table for its result.
    pub(super) fn scalar(mut self) -> Self {
        self.is_scalar = true;
        self
    }

    /// Gives the parameters since the last check to a function that runs first, and may fail the call.
    pub(super) fn check_with(&mut self, scope: Scope<'_>, function: &str) {
        let mut check = format!("{}.{function}(", scope.schema);
        write_arguments(&mut check, &std::mem::take(&mut self.arguments), &[]);
        self.checks.push(check);
    }

    /// Names the columns and types of a function that returns records.
    pub(super) fn returning(mut self, columns: &str) -> Self {
        self.record = format!("({columns})");
        self
    }

    /// Adds a column to the result of a call.
    pub(super) fn with(mut self, value: &str, name: &str) -> Self {
        let _ = write!(self.followers, ", {value} AS {name}");
        self
    }

    /// Calls another function afterwards, if the result `c` meets a condition. `bind` gives it its parameters.
    pub(super) fn follow_with(
        &mut self,
        scope: Scope<'_>,
        function: &str,
        condition: &str,
        bind: impl FnOnce(&mut Self),
    ) {
        let own = std::mem::take(&mut self.arguments);
        bind(self);
        let _ = write!(
            self.followers,
            ", CASE WHEN {condition} THEN {}.{function}(",
            scope.schema
        );
        write_arguments(
            &mut self.followers,
            &std::mem::replace(&mut self.arguments, own),
            &[],
        );
        self.followers.push_str(" END");
    }

    pub(super) fn push(&mut self, value: impl ToSql + Send + Sync + 'a, of: Type) -> &mut Self {
        self.parameters.push((Box::new(value), of));
        self.arguments.push(Some(self.parameters.len()));
        self
    }

    pub(super) fn bind<T: Parameter + 'a>(&mut self, value: T) -> &mut Self {
        self.push(value, T::TYPE)
    }

    /// A null in the SQL costs the server less than a parameter. Plain SQL numbers its parameters itself,
    /// and the first argument needs a type for the checks around it.
    pub(super) fn bind_array<T: Parameter + 'a>(&mut self, values: Option<Vec<T>>) -> &mut Self {
        if values.is_some() || self.checks.is_empty() || self.arguments.is_empty() {
            return self.push(values, T::ARRAY);
        }
        self.arguments.push(None);
        self
    }

    /// Binds one column of the rows as an array, or null if there are no rows.
    pub(super) fn column<R, T: Parameter + 'a>(
        &mut self,
        rows: &[R],
        value: impl FnMut(&R) -> T,
    ) -> &mut Self {
        self.bind_array((!rows.is_empty()).then(|| rows.iter().map(value).collect()))
    }

    /// Binds a column that only some rows have, or null if none has it.
    pub(super) fn sparse<R, T: Parameter + 'a>(
        &mut self,
        rows: &[&'a R],
        value: impl FnMut(&'a R) -> Option<T>,
    ) -> &mut Self {
        let values = Vec::from_iter(rows.iter().copied().map(value));
        self.bind_array(values.iter().any(Option::is_some).then_some(values))
    }

    pub(super) fn sql(&self) -> String {
        if self.checks.is_empty() {
            return format!("{ON_PRIMARY} {}", self.text);
        }
        let is_scalar = self.is_scalar && self.followers.is_empty();
        let mut sql = if is_scalar {
            format!("{ON_PRIMARY} SELECT {}(", self.text)
        } else {
            format!(
                "{ON_PRIMARY} SELECT *{} FROM {}(",
                self.followers, self.text
            )
        };
        write_arguments(&mut sql, &self.arguments, &self.checks);
        sql + " c" + &self.record
    }

    pub(super) fn parameters(&self) -> Vec<(&(dyn ToSql + Sync), Type)> {
        let parameters = self.parameters.iter();
        Vec::from_iter(parameters.map(|(value, of)| (&**value as _, of.clone())))
    }
}

/// Appends a function's arguments and the closing parenthesis. The checks surround the first argument,
/// because SQL evaluates the arguments before the body, and promises no other order.
fn write_arguments(sql: &mut String, arguments: &[Option<usize>], checks: &[String]) {
    for (place, argument) in arguments.iter().enumerate() {
        let checks = if place == 0 { checks } else { &[] };
        sql.push_str(if place == 0 { "" } else { "," });
        for check in checks {
            sql.extend(["CASE WHEN ", check, " THEN "]);
        }
        let _ = match argument {
            Some(number) => write!(sql, "${number}"),
            None => write!(sql, "NULL"),
        };
        sql.extend(checks.iter().map(|_| " END"));
    }
    sql.push(')');
}

/// Returns a limit or a count as a `bigint`.
pub(super) fn bigint(number: impl TryInto<i64>) -> i64 {
    number.try_into().unwrap_or(i64::MAX)
}

/// Replaces NUL, which a text column cannot hold. The order of texts stays the same.
pub(super) fn escape(text: &str) -> Cow<'_, str> {
    if text.bytes().all(|byte| byte > 1) {
        return Cow::Borrowed(text);
    }
    let escaped = text.replace('\x01', "\x01\x02");
    escaped.replace('\0', "\x01\x01").into()
}

pub(super) fn unescape(text: &str) -> Arc<str> {
    if !text.contains('\x01') {
        return text.into();
    }
    let unescaped = text.replace("\x01\x01", "\0");
    unescaped.replace("\x01\x02", "\x01").into()
}
