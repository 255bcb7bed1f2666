//! Keeps a mistake in a URL from creating an empty store beside the one that was meant.

use zctor::extend::LogEntry;

use super::Target;
use super::connection::Connection;
use super::errors::Fault;
use super::io_thread::IoThread;
use super::statement::Statement;
use crate::backend::debris;
use crate::base::error::StoreError;
use crate::base::percent;

/// A warning names at most so many schemas.
const NAMED: usize = 10;

/// Fails if the schema has no store, and the URL seems to mean another. Returns the schemas of the
/// database's other stores if this one is new.
pub(super) async fn check(connection: &Connection, target: &Target) -> Result<Vec<String>, Fault> {
    let select = Statement::new(
        "SELECT n.nspname::text FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
         WHERE c.relname = 'zctor_store' ORDER BY 1",
    );
    let rows = connection.query(&select).await?;
    let stores = rows.iter().map(|row| row.try_get(0));
    let stores: Vec<String> = stores.collect::<Result<_, _>>()?;
    if stores.iter().any(|schema| schema == target.schema()) {
        return Ok(Vec::new());
    }
    match objection(target, &stores) {
        Some(objection) => Err(Fault::Unfit(format!(
            "it does not exist, and was not created because {objection}"
        ))),
        None => Ok(stores),
    }
}

/// Like `check`, on a separate connection. It leaves other failures for the copy to report.
pub(crate) async fn check_before_copy(target: Target) -> Result<(), StoreError> {
    let checked = IoThread::start().await?.run(async move {
        let connection = Connection::open(&target).await.ok()?;
        let fault = check(&connection, &target).await.err()?;
        matches!(fault, Fault::Unfit(_)).then(|| fault.explain("copy into", &target))
    });
    checked.await?.map_or(Ok(()), Err)
}

pub(super) fn warn_of_others(target: &Target, others: &[String]) {
    if others.is_empty() {
        return;
    }
    let mut names = Vec::from_iter(others.iter().take(NAMED).map(|name| format!("`{name}`")));
    if others.len() > NAMED {
        names.push(format!("and {} more", others.len() - NAMED));
    }
    let warning = format_args!(
        "created the empty store {target}, although its database has stores in other schemas: {}; \
         if you meant one of them, set `schema` in the URL",
        names.join(", ")
    );
    target.report(LogEntry::warn("durable"), warning);
}

fn objection(target: &Target, stores: &[String]) -> Option<String> {
    const IF_MEANT: &str =
        "if you do want this name, create the store with the SQL of `zctor-durable schema NAME`";
    let schema = target.schema();
    // An empty variable turns `shop_${STAGE}` into `shop_`.
    let core = |name| cleaned(name).trim_matches(['_', '-']).to_lowercase();
    let similar = stores.iter().find(|other| core(other) == core(schema));
    match (
        target.doubt(),
        debris::mistake(schema, cleaned(schema)),
        similar,
    ) {
        (Some(doubt), ..) => Some(doubt.to_owned()),
        (_, Some(mistake), _) => Some(format!(
            "the name of its schema has {mistake}; correct the URL, or {IF_MEANT}"
        )),
        (.., Some(similar)) => Some(format!(
            "the schema `{similar}` has a store, and nearly the same name; write `schema={}` to \
             open that store, or {IF_MEANT}",
            percent::escape(similar)
        )),
        (None, None, None) => None,
    }
}

/// The schema often ends a URL, so it gets the fragment, and the punctuation of a sentence.
fn cleaned(schema: &str) -> &str {
    let name = schema.split(['#', ';', ',', '?', '&', '$']).next();
    let name = debris::cleaned(name.unwrap_or_default());
    debris::cleaned(name.trim_matches(['/', '.', '(', ')', '[', ']', '{', '}']))
}
