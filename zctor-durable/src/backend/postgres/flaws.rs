//! Finds the changes to the store's own tables that make its statements wrong, slow or unsafe.

use zctor::extend::LogEntry;
use zctor::extend::guard::plain;

use super::Target;
use super::connection::Connection;
use super::errors::Fault;
use super::schema::fill_in;
use super::statement::Statement;

/// The worst comes first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Harm {
    /// Statements fail, or change the wrong rows.
    Wrong,
    Slow,
    /// All works for now.
    Risky,
}

/// Fails if statements would be wrong, and logs each lesser flaw.
pub(super) async fn check(connection: &Connection, target: &Target) -> Result<(), Fault> {
    for (harm, flaw) in find(connection, target.schema()).await? {
        if harm == Harm::Wrong {
            return Err(Fault::Unfit(flaw));
        }
        let warning = format_args!("in the store {target}, {flaw}");
        target.report(LogEntry::warn("durable"), warning);
    }
    Ok(())
}

/// Returns a flaw that can explain why statements fail or are slow.
pub(super) async fn hindrance(
    connection: &Connection,
    schema: &str,
) -> Result<Option<String>, Fault> {
    let mut flaws = find(connection, schema).await?.into_iter();
    Ok(flaws.find_map(|(harm, flaw)| (harm != Harm::Risky).then_some(flaw)))
}

async fn find(connection: &Connection, schema: &str) -> Result<Vec<(Harm, String)>, Fault> {
    let script = Statement::new(fill_in(include_str!("sql/flaws.sql"), schema));
    let row = connection
        .query_script(&script.sql(), script.timeout)
        .await?;
    let json = row.as_ref().and_then(|row| row.get(0)).unwrap_or_default();
    let found: Vec<[String; 3]> = serde_json::from_str(json)
        .map_err(|error| Fault::Unfit(format!("its tables cannot be checked: {error}")))?;
    let mut flaws = Vec::from_iter(found.iter().map(describe));
    flaws.sort_by_key(|(harm, _)| *harm);
    Ok(flaws)
}

fn describe([flaw, table, detail]: &[String; 3]) -> (Harm, String) {
    let (table, detail) = (plain(table), plain(detail));
    let (harm, flaw) = match flaw.as_str() {
        "key" => (Harm::Wrong, format!(
            "has no unique key on exactly ({detail}), or a deferrable one, so commits cannot replace its rows; \
             unless a restore is still running, drop any other primary key, partition it only by these columns, \
             and run `ALTER TABLE {table} ADD PRIMARY KEY ({detail})`"
        )),
        "child" | "unused child" => (if flaw == "child" { Harm::Wrong } else { Harm::Risky }, format!(
            "is inherited by `{detail}`, whose rows a commit cannot replace, so outdated rows would be read; \
             stop all nodes, drop any trigger that fills the child, and run `ALTER TABLE {detail} NO INHERIT {table}; \
             INSERT INTO {table} SELECT * FROM {detail} ON CONFLICT DO NOTHING`"
        )),
        "marks" => (Harm::Wrong,
            "has partitions, so an incomplete view could be marked as filled; make it a plain table again".to_owned()),
        "rule" => (Harm::Wrong, format!(
            "has the rule `{detail}`, which makes commits fail or skips their changes; \
             run `DROP RULE {detail} ON {table}`, and use an AFTER trigger instead"
        )),
        "trigger" => (Harm::Risky, format!(
            "has the BEFORE trigger `{detail}`, so acknowledged changes are lost if it skips a row or changes one of \
             zctor's columns; if it can do that, run `DROP TRIGGER {detail} ON {table}`, and use an AFTER trigger instead"
        )),
        "index" => (Harm::Slow, format!(
            "lacks a valid index, so statements read all of its rows; run `CREATE INDEX CONCURRENTLY ON {table} {detail}`"
        )),
        _ => (Harm::Risky, format!(
            "is unlogged, so a crash of the server or a fail-over empties it; \
             stop all nodes, and run `ALTER TABLE {table} SET LOGGED`"
        )),
    };
    (harm, format!("the table `{table}` {flaw}"))
}
