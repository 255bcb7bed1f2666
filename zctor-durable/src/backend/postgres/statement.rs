//! [`Statement`]: SQL and its typed parameters, which take one round trip and no prepared statement.

use std::borrow::Cow;
use std::sync::Arc;
use std::time::Duration;

use tokio_postgres::types::{ToSql, Type};

use crate::backend::seen::Mark;

/// The time for which a server may be silent before its connection is dropped.
const TIMEOUT: Duration = Duration::from_secs(10);

/// Makes Pgpool-II send a statement to the primary, even if it only reads.
const ON_PRIMARY: &str = "/*NO LOAD BALANCE*/";

/// Returns the statement that tells whether a server accepts writes.
pub(super) fn is_writable() -> Statement<'static> {
    Statement::new("SELECT current_setting('transaction_read_only') = 'off'")
}

/// A Rust type that has one type in SQL.
pub(super) trait Value: ToSql + Send + Sync {
    const TYPE: Type;
    const ARRAY: Type;
}

macro_rules! values {
    ($($rust:ty => $single:ident, $array:ident;)*) => {$(
        impl Value for $rust {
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

impl<T: Value> Value for Option<T> {
    const TYPE: Type = T::TYPE;
    const ARRAY: Type = T::ARRAY;
}

/// The store that a statement is for.
#[derive(Clone, Copy)]
pub(super) struct Scope<'a> {
    /// Quoted for SQL.
    pub(super) schema: &'a str,
    /// The commit that the server must have. None for the statements that find the fence themselves.
    pub(super) seen: Option<Mark>,
}

pub(super) struct Statement<'a> {
    /// The SQL, or the name of the function that gets the parameters after the checks'.
    text: String,
    /// The calls that precede the function. Empty for plain SQL.
    checks: Vec<String>,
    /// The number of their parameters.
    checked: usize,
    parameters: Vec<(Box<dyn ToSql + Send + Sync + 'a>, Type)>,
    /// Limits each wait for the server, not the whole statement.
    pub(super) timeout: Duration,
}

impl<'a> Statement<'a> {
    pub(super) fn new(sql: impl Into<String>) -> Self {
        Statement {
            text: sql.into(),
            checks: Vec::new(),
            checked: 0,
            parameters: Vec::new(),
            timeout: TIMEOUT,
        }
    }

    /// Returns a call of one of the store's functions. It fails on a server whose answer could be
    /// outdated or incomplete: see `sql/checks.sql`.
    pub(super) fn call(scope: Scope<'_>, function: &str) -> Self {
        let mut call = Statement::new(format!("{}.{function}", scope.schema));
        call.bind(scope.seen.map(|mark| mark.node));
        call.bind(scope.seen.map(|mark| mark.number));
        call.check_with(scope, "zctor_check_1");
        call
    }

    /// Gives the parameters since the last check to a function that runs first, and may fail the call.
    pub(super) fn check_with(&mut self, scope: Scope<'_>, function: &str) {
        let check = format!("{}.{function}({})", scope.schema, self.places().join(","));
        self.checks.push(check);
        self.checked = self.parameters.len();
    }

    fn places(&self) -> Vec<String> {
        let numbers = self.checked + 1..=self.parameters.len();
        numbers.map(|number| format!("${number}")).collect()
    }

    pub(super) fn bind<T: Value + 'a>(&mut self, value: T) -> &mut Self {
        self.parameters.push((Box::new(value), T::TYPE));
        self
    }

    pub(super) fn bind_array<T: Value + 'a>(&mut self, values: Option<Vec<T>>) -> &mut Self {
        self.parameters.push((Box::new(values), T::ARRAY));
        self
    }

    /// Binds one column of the rows as an array, or null if there are no rows.
    pub(super) fn column<R, T: Value + 'a>(
        &mut self,
        rows: &[R],
        value: impl FnMut(&R) -> T,
    ) -> &mut Self {
        self.bind_array((!rows.is_empty()).then(|| rows.iter().map(value).collect()))
    }

    pub(super) fn sql(&self) -> String {
        if self.checks.is_empty() {
            return format!("{ON_PRIMARY} {}", self.text);
        }
        let mut places = self.places();
        // SQL evaluates a function's arguments before its body, and promises no other order.
        if let Some(first) = places.first_mut() {
            for check in self.checks.iter().rev() {
                *first = format!("CASE WHEN {check} THEN {first} END");
            }
        }
        format!(
            "{ON_PRIMARY} SELECT * FROM {}({})",
            self.text,
            places.join(",")
        )
    }

    pub(super) fn parameters(&self) -> Vec<(&(dyn ToSql + Sync), Type)> {
        let parameters = self.parameters.iter();
        Vec::from_iter(parameters.map(|(value, of)| (&**value as _, of.clone())))
    }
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
