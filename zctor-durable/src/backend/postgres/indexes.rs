//! Builds indexes beside all reads and writes, and after the start, which must not take minutes.

use std::time::Duration;

use tokio::time::sleep;
use zctor::extend::LogEntry;

use super::Target;
use super::connection::Connection;
use super::errors::Fault;
use super::schema::{ATTEMPTS, Index, PAUSE, exists, identifier, is_valid, qualified};
use super::statement::Statement;

const LONGEST_BUILD: Duration = Duration::from_secs(24 * 60 * 60);

/// Builds the indexes that are missing or invalid, and logs a failure.
pub(super) async fn build(target: Target, indexes: Vec<Index>) {
    for index in &indexes {
        for attempt in 1..=ATTEMPTS {
            let Err(fault) = try_to_build(&target, index).await else {
                break;
            };
            if attempt == ATTEMPTS || fault.is_missing_right() {
                warn(&target, index, fault);
                break;
            }
            // Nodes that start together can deadlock, and one of them continues.
            sleep(PAUSE * attempt).await;
        }
    }
}

fn warn(target: &Target, index: &Index, fault: Fault) {
    let table = &index.table;
    let [drop, create] = statements(target.schema(), index);
    let error = fault.explain("build an index in", target);
    let text = format_args!(
        "reads of the table `{table}` are slow until a later start builds its index, or the table's \
         owner runs `{drop}` and `{create}`: {error}"
    );
    target.report(LogEntry::warn("durable"), text);
}

fn statements(schema: &str, index: &Index) -> [String; 2] {
    let name = format!("{}.\"{}\"", identifier(schema), index.name);
    [
        format!("DROP INDEX CONCURRENTLY IF EXISTS {name}"),
        format!("CREATE INDEX CONCURRENTLY {}", index.definition(schema)),
    ]
}

async fn try_to_build(target: &Target, index: &Index) -> Result<(), Fault> {
    let connection = Connection::open(target).await.map_err(Fault::Unsent)?;
    let schema = target.schema();
    let table = qualified(schema, &index.table);
    // The server hides which table another role is indexing, but shows its locks.
    let mut select = Statement::new(format!(
        "SELECT {} OR to_regclass($1) IS NULL, {}, EXISTS (
            SELECT FROM pg_stat_progress_create_index JOIN pg_locks USING (pid)
            WHERE datname = current_database() AND relation = to_regclass($1)
        )",
        is_valid(schema, &index.name),
        exists(schema, &index.name),
    ));
    select.bind(&*table);
    let [drop, create] = statements(schema, index);
    loop {
        let found = connection.query_one(&select).await?;
        let is_done: bool = found.try_get(0)?;
        let is_begun: bool = found.try_get(1)?;
        let is_building: bool = found.try_get(2)?;
        if is_done {
            return Ok(());
        } else if is_building {
            sleep(PAUSE).await;
        } else {
            // A build that was interrupted has left an invalid index.
            let sql = if is_begun { &drop } else { &create };
            connection.run_script(sql, LONGEST_BUILD).await?;
        }
    }
}
