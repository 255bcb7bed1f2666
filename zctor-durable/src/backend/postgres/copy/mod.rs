//! Copies a SQLite store into an empty schema.
//!
//! Everything is one transaction, including the creation of the tables. An error or a dropped future
//! closes the connection, and the server then rolls back.

mod tables;

use std::path::PathBuf;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use futures_util::SinkExt;
use tokio::sync::mpsc;
use tokio::task::{JoinError, spawn_blocking};
use tokio::time::sleep;
use tokio_postgres::types::Type;
use tokio_postgres::{Client, Row};
use zctor::extend::guard::plain;

use self::tables::{Copied, FAILURES, TABLES};
use super::errors::{Fault, is_about_cancelled_wait};
use super::io_thread::IoThread;
use super::tables::ddl::{self, Indexed};
use super::{Target, hosts, schema, store_row};
use crate::backend::records::ENUM_KEY;
use crate::backend::sqlite::source::Source;
use crate::backend::table::gap::Gap;
use crate::backend::table::layout::{KEY, Table};
use crate::backend::table::stamp::Stamp;
use crate::backend::table::value::Type::Numeric;
use crate::base::error::StoreError;

/// A live node moves its fence several times a second. A node whose fence is unchanged in this
/// many polls is considered dead: it was killed, and had no peer to revoke it.
const POLLS: u32 = 30;
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Providers give roles limits that suit requests, and that a large table would exceed. A warning
/// is the only sign of a cancelled wait for a standby, so the server must send warnings.
const BEGIN: &str = "BEGIN ISOLATION LEVEL READ COMMITTED;
    SET LOCAL statement_timeout = 0;
    SET LOCAL idle_in_transaction_session_timeout = '10min';
    SET LOCAL client_min_messages = warning;
    SET LOCAL lock_timeout = '30s';
    SELECT set_config('synchronous_commit', 'on', true)
    WHERE current_setting('synchronous_commit') = 'off'";

/// The name of each table, and its number of rows.
pub(crate) type CopiedCounts = Vec<(&'static str, u64)>;

pub(crate) async fn copy(path: PathBuf, target: Target) -> Result<CopiedCounts, StoreError> {
    let thread = IoThread::start().await?;
    let copied = thread.run(async move {
        let source = spawn_blocking(move || Source::open(&path)).await;
        let source = source.map_err(panicked)??;
        hosts::choose(&target).await?;
        let is_unreplicated = Arc::new(AtomicBool::new(false));
        let flag = Arc::clone(&is_unreplicated);
        let on_notice = move |notice| _ = flag.fetch_or(is_about_cancelled_wait(&notice), Relaxed);
        let transfer = Transfer {
            client: target.connect(on_notice).await?.0,
            schema: schema::identifier(target.schema()),
        };
        let counts = transfer.run(source, target.schema()).await;
        let counts = counts.map_err(|fault| fault.explain("copy into", &target))?;
        if is_unreplicated.load(Relaxed) {
            return Err(unreplicated(&target));
        }
        Ok(counts)
    });
    copied.await?
}

fn unreplicated(target: &Target) -> StoreError {
    StoreError::unavailable(format_args!(
        "the outcome of the copy into the store {target} is unknown: the server has committed it, \
         but the wait for a synchronous standby was cancelled, so a fail-over can lose it"
    ))
    .with_remedy(
        "keep the file, and when `pg_stat_replication` shows that the standbys have caught up, \
         run the copy again, which says if the store has been copied already",
    )
}

fn panicked(error: JoinError) -> StoreError {
    StoreError::unavailable("the file was not read").caused_by(error)
}

struct Transfer {
    client: Client,
    /// Quoted for SQL.
    schema: String,
}

impl Transfer {
    async fn run(&self, mut source: Source, name: &str) -> Result<CopiedCounts, Fault> {
        self.client.batch_execute(BEGIN).await?;
        self.create_and_lock(name).await?;
        self.revoke_dead_nodes().await?;
        let user_tables = source
            .user_tables()
            .map_err(|error| Fault::Unfit(error.to_string()))?;
        if !user_tables.is_empty() {
            self.client
                .batch_execute(&ddl::sql(name, &user_tables, Indexed::All))
                .await?;
        }
        let mut names = Vec::from_iter(TABLES.iter().map(|table| table.name));
        names.extend(user_tables.iter().map(Copied::name));
        self.check_empty(&source.store_id, names).await?;
        let mut counts = CopiedCounts::new();
        for table in TABLES {
            let rows;
            (source, rows) = self.fill(table, source).await?;
            counts.push((table.name, rows));
        }
        let mut total = None;
        for table in user_tables {
            if table.view.is_some() {
                let gaps = Gap::Closed.of(&table);
                let marks = source.stamps(&gaps);
                let marks = marks.map_err(|error| Fault::Unfit(error.to_string()))?;
                self.replace_gaps(&gaps.name, &marks).await?;
            }
            let table = self.match_keys(name, table).await?;
            let rows;
            (source, rows) = self.fill(table, source).await?;
            *total.get_or_insert(0) += rows;
        }
        counts.extend(total.map(|rows| ("your tables", rows)));
        let has_failures = source.has_table(FAILURES.name);
        if has_failures.map_err(|error| Fault::Unfit(error.to_string()))? {
            let clear = format!("DELETE FROM {}.{}", self.schema, FAILURES.name);
            self.client.batch_execute(&clear).await?;
            (source, _) = self.fill(&FAILURES, source).await?;
        }
        // A node may have filled its views while the store was empty. Their marks must not cover these states.
        let outdate = format!("UPDATE {}.zctor_shards SET epoch = epoch + 1", self.schema);
        self.client.batch_execute(&outdate).await?;
        self.adopt_identity(&source.store_id, source.clock).await?;
        self.client.batch_execute("COMMIT").await?;
        Ok(counts)
    }

    /// The copy of a view lacks the same rows as the file's table, so reads must not treat it differently.
    async fn replace_gaps(&self, name: &str, marks: &[Stamp]) -> Result<(), Fault> {
        let table = format!("{}.zctor_view_marks", self.schema);
        let mut sql = format!("DELETE FROM {table} WHERE name = '{name}';");
        for mark in marks {
            let (shard, signature) = (mark.shard, schema::literal(&mark.signature));
            sql +=
                &format!("INSERT INTO {table} VALUES ('{name}', {shard}, 0, {signature}, false);");
        }
        Ok(self.client.batch_execute(&sql).await?)
    }

    /// Widens the key on both sides if it is wide on one, because a binary `COPY` converts nothing.
    async fn match_keys(&self, schema: &str, table: Table) -> Result<Table, Fault> {
        let is_wide = format!("SELECT 1 WHERE {}", ddl::has_wide_key(schema, &table.name));
        if !self.rows(&is_wide).await?.is_empty() {
            return Ok(table.with_key(table.read_type(KEY)));
        }
        if table.columns[KEY].of == Numeric {
            let target = schema::qualified(schema, &table.name);
            let widen = format!("ALTER TABLE {target} ALTER key TYPE {}", Numeric.name());
            self.client.batch_execute(&widen).await?;
        }
        Ok(table)
    }

    async fn rows(&self, sql: &str) -> Result<Vec<Row>, Fault> {
        Ok(self.client.query_typed(sql, &[]).await?)
    }

    /// A node that starts now cannot join, because it has to lock the store's row.
    async fn create_and_lock(&self, name: &str) -> Result<(), Fault> {
        let schema = &self.schema;
        // This only adds what the schema lacks, so a complete one needs no right to create.
        self.client.batch_execute(&schema::sql(name)).await?;
        self.client.batch_execute(&schema::identify(name)).await?;
        let lock = format!("LOCK TABLE {schema}.zctor_store IN EXCLUSIVE MODE");
        self.client.batch_execute(&lock).await?;
        let select = store_row::select(schema).sql();
        store_row::check(&self.rows(&select).await?, schema)
    }

    /// Fails if a node is alive. The others are revoked, in case they are only frozen.
    async fn revoke_dead_nodes(&self) -> Result<(), Fault> {
        let schema = &self.schema;
        let select = format!(
            "SELECT id, commit_number, name, host FROM {schema}.zctor_nodes WHERE NOT revoked"
        );
        let fence = |row: &Row| (row.try_get::<_, i64>(0).ok(), row.try_get::<_, i64>(1).ok());
        let first: Vec<_> = self.rows(&select).await?.iter().map(fence).collect();
        if first.is_empty() {
            return Ok(());
        }
        for _ in 0..POLLS {
            sleep(POLL_INTERVAL).await;
            let nodes = self.rows(&select).await?;
            if let Some(live) = nodes.iter().find(|row| !first.contains(&fence(row))) {
                return Err(Fault::Unfit(format!(
                    "the node `{}` on `{}` is using it; stop all of its nodes first",
                    plain(live.try_get::<_, &str>(2)?),
                    plain(live.try_get::<_, &str>(3)?)
                )));
            }
        }
        let revoke = format!(
            "UPDATE {schema}.zctor_nodes SET revoked = true, revoked_at = clock_timestamp()
             WHERE NOT revoked"
        );
        Ok(self.client.batch_execute(&revoke).await?)
    }

    async fn check_empty(&self, store_id: &str, tables: Vec<&str>) -> Result<(), Fault> {
        let schema = &self.schema;
        // A node that has only started has left these records, and the source has its own.
        let forget = format!("DELETE FROM {schema}.zctor_receipts WHERE key = '{ENUM_KEY}'");
        self.client.batch_execute(&forget).await?;
        for name in tables {
            let select = format!(
                "SELECT id FROM {schema}.zctor_store WHERE EXISTS (SELECT FROM {schema}.\"{name}\")"
            );
            if let Some(row) = self.rows(&select).await?.first() {
                let why = match row.try_get::<_, &str>(0)? == store_id {
                    true => "this store has been copied there already".to_owned(),
                    false => format!("its table {name} has rows, and stores cannot be merged"),
                };
                return Err(Fault::Unfit(format!(
                    "{why}; for a new copy, choose an empty schema with `schema=NAME` in the URL"
                )));
            }
        }
        Ok(())
    }

    /// Reads on another thread while this one sends, with a few chunks between them.
    async fn fill(&self, table: impl Copied, source: Source) -> Result<(Source, u64), Fault> {
        let name = format!("{}.\"{}\"", self.schema, table.name());
        let copy = format!("COPY {name} ({}) FROM STDIN BINARY", table.column_list());
        let mut sink = pin!(self.client.copy_in(&copy).await?);
        let (sender, mut chunks) = mpsc::channel(4);
        let reader = spawn_blocking(move || table.send(&source, &sender).map(|()| source));
        while let Some(chunk) = chunks.recv().await {
            sink.send(chunk).await?;
        }
        let source = reader.await.map_err(panicked).flatten();
        let source = source.map_err(|error| Fault::Unfit(error.to_string()))?;
        let rows = sink.finish().await?;
        // The statistics of an empty table would mislead the planner until autovacuum comes by.
        if rows > 0 {
            self.client
                .batch_execute(&format!("ANALYZE {name}"))
                .await?;
        }
        Ok((source, rows))
    }

    /// The ID is a part of each `ctx.message_id()`. A revoked node holds the clock, so that new IDs
    /// begin above the copied ones, which keeps each sender's tells in order.
    async fn adopt_identity(&self, id: &str, clock: i64) -> Result<(), Fault> {
        let schema = &self.schema;
        let adopt = format!(
            "WITH store AS (UPDATE {schema}.zctor_store SET id = $1)
             INSERT INTO {schema}.zctor_nodes AS n
                 (id, clock, process, slot, revoked, revoked_at, name, address, host)
             VALUES (1, $2, 0, 0, true, clock_timestamp(), 'copy from SQLite', '', '')
             ON CONFLICT (id) DO UPDATE SET clock = greatest(n.clock, $2)"
        );
        (self
            .client
            .query_typed(&adopt, &[(&id, Type::TEXT), (&clock, Type::INT8)]))
        .await?;
        Ok(())
    }
}
