//! The table `zctor_intake` and the admissions of a commit. Without its index of receivers, the table only has
//! pages of its oldest rows.

use std::collections::BTreeSet;
use std::sync::Mutex;

use tokio_postgres::{Error, Row};
use zctor::extend::guard::lock;

use super::calls::Via;
use super::connection::Connection;
use super::errors::Fault;
use super::statement::{Scope, Statement, bigint, escape};
use super::{Postgres, schema};
use crate::backend::batch::Batch;
use crate::backend::delivery::READ_BYTES;
use crate::backend::intake::{Admitted, Choice, Head, IntakePage, IntakeTable, PAGE, Served};
use crate::backend::{Answer, FenceMove};
use crate::format::json::shard_of;

impl IntakeTable for Postgres {
    /// sqlx 0.9 takes only a static string as SQL, so the process keeps one for each schema.
    fn insert_sql(&self) -> &'static str {
        static KNOWN: Mutex<BTreeSet<&str>> = Mutex::new(BTreeSet::new());
        let sql = format!(
            "INSERT INTO {}.zctor_intake (entry) VALUES ($1)",
            self.shared.schema
        );
        let mut known = lock(&KNOWN);
        let sql = known.get(&*sql).copied().unwrap_or_else(|| sql.leak());
        known.insert(sql);
        sql
    }

    fn page(&self, choice: Choice, skips_locked: bool) -> Answer<IntakePage> {
        self.query(Via::Prompt, move |connection, shared| {
            Box::pin(async move {
                let schema = shared.pool.target.schema();
                let (function, filter) = match &choice {
                    Choice::Among(ids) => {
                        let ids = Vec::from_iter(ids.iter().map(|id| &id[..]));
                        ("zctor_intake_2", Some((Some(ids), None)))
                    }
                    Choice::Like(entry) if has_turns(connection, schema).await? => {
                        ("zctor_intake_2", Some((None, Some(&entry[..]))))
                    }
                    Choice::Like(_) | Choice::Oldest => ("zctor_intake_1", None),
                };
                let mut call = Statement::call(shared.scope(), function);
                call.bind(bigint(PAGE))
                    .bind(bigint(READ_BYTES))
                    .bind(skips_locked);
                if let Some((ids, sample)) = filter {
                    call.bind_array(ids).bind(sample);
                }
                let mut page = IntakePage::default();
                for row in connection.query(&call).await? {
                    page.rows.push((row.try_get(0)?, row.try_get(1)?));
                    page.clock = row.try_get(2)?;
                }
                let bytes: usize = page.rows.iter().map(|(_, entry)| entry.len()).sum();
                page.is_full = page.rows.len() >= PAGE || bytes >= READ_BYTES;
                Ok(page)
            })
        })
    }

    fn heads(&self, served: Served, max_rows: usize) -> Answer<Option<Vec<Head>>> {
        self.query(Via::Prompt, move |connection, shared| {
            Box::pin(async move {
                if !has_turns(connection, shared.pool.target.schema()).await? {
                    return Ok(None);
                }
                let served = Vec::from_iter(&served);
                let mut call = Statement::call(shared.scope(), "zctor_intake_heads_1");
                call.bind(bigint(max_rows))
                    .column(&served, |(kind, _)| &kind[..])
                    .column(&served, |(_, receiver)| &receiver[..]);
                let mut heads = Vec::new();
                for row in connection.query(&call).await? {
                    let (kind, receiver, id) = (row.try_get(0)?, row.try_get(1)?, row.try_get(2)?);
                    heads.push(Head { kind, receiver, id });
                }
                Ok(Some(heads))
            })
        })
    }
}

/// Returns true if the store has the index of receivers.
async fn has_turns(connection: &Connection, name: &str) -> Result<bool, Fault> {
    let has_index = schema::is_valid(name, "zctor_intake_receivers");
    let select = Statement::new(format!("SELECT {has_index}"));
    Ok(connection.query_one(&select).await?.try_get(0)?)
}

/// Lets the batch's admissions precede its commit. They may wait for a receipt, so they must come after the locks
/// on jobs, and before the commit locks the receipts that it purges.
pub(super) fn precede<'a>(
    call: &mut Statement<'a>,
    scope: Scope<'_>,
    step: FenceMove,
    batch: &'a Batch,
) {
    if batch.admissions.is_empty() {
        return;
    }
    let all = || batch.admissions.iter();
    let page = Vec::from_iter(all().flat_map(|it| &it.rows));
    let in_page = all().flat_map(|it| it.messages.iter().map(|_| !it.rows.is_empty()));
    let (new, dead) = (
        Vec::from_iter(batch.admitted()),
        Vec::from_iter(batch.admitted_letters()),
    );
    call.bind(step.node)
        .bind(step.from)
        .bind(batch.now)
        .column(&page, |id| &id[..])
        .bind_array(Some(in_page.collect()))
        .column(&new, |it| &*it.message.lane.to.kind)
        .column(&new, |it| it.message.lane.is_timer)
        .column(&new, |it| &*it.message.lane.to.key)
        .column(&new, |it| escape(&it.message.lane.name))
        .column(&new, |it| i16::from(shard_of(&it.message.lane.to.key)))
        .column(&new, |it| it.message.id)
        .column(&new, |it| it.message.due)
        .column(&new, |it| &*it.message.body)
        .sparse(&new, |it| Some(&*it.once.as_ref()?.of.key))
        .sparse(&new, |it| Some(escape(&it.once.as_ref()?.id)))
        .sparse(&new, |it| Some(it.once.as_ref()?.expires))
        .sparse(&new, |it| Some(&*it.once.as_ref()?.fingerprint))
        .column(&dead, |it| it.message.id)
        .column(&dead, |it| &*it.message.lane.to.kind)
        .column(&dead, |it| &*it.message.lane.to.key)
        .column(&dead, |it| escape(&it.message.lane.name))
        .column(&dead, |it| escape(&it.error))
        .column(&dead, |it| &*it.message.body)
        .check_with(scope, "zctor_admit_2");
}

/// Adds the column for [`set_verdicts`] to a commit that admissions precede.
pub(super) fn with_verdicts<'a>(call: Statement<'a>, batch: &Batch) -> Statement<'a> {
    if batch.admissions.is_empty() {
        return call;
    }
    let ids = "string_to_array(current_setting('zctor.admitted', true), ',')::bigint[]";
    call.with(ids, "admitted")
}

/// Takes the result of a commit that was applied and acknowledged.
pub(super) fn set_verdicts(batch: &Batch, row: &Row) -> Result<(), Error> {
    if batch.admissions.is_empty() {
        return Ok(());
    }
    let new: Option<Vec<i64>> = row.try_get("admitted")?;
    let new = BTreeSet::from_iter(new.into_iter().flatten());
    for Admitted { message, once } in batch.admitted() {
        if let Some(once) = once {
            once.set_verdict(new.contains(&message.id.0));
        }
    }
    Ok(())
}
