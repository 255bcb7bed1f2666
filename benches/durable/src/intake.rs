//! The drain of `zctor_intake`, and the time until an urgent job starts behind that backlog.

use std::time::{Duration, Instant};

use tokio::sync::mpsc;
use tokio::time::sleep;
use tokio_postgres::Client;
use zctor::prelude::*;
use zctor_durable::prelude::*;

use crate::options::Options;
use crate::postgres::{Postgres, connect};

/// No node runs these two, so the benchmark measures only the intake.
#[actor(durable, worker)]
enum Newsletter {
    Deliver { user: u64 },
}

#[actor(durable, key = u64)]
enum Reader {
    Notify,
}

#[actor(durable, worker)]
enum Urgent {
    Reset,
}

struct UrgentState(mpsc::UnboundedSender<()>);

#[handlers]
impl UrgentActor for UrgentState {
    fn reset(&self) {
        let _ = self.0.send(());
    }
}

pub async fn measure(options: &Options) {
    let postgres = Postgres::start();
    println!(
        "| backlog | rows | open transaction | rows a second | urgent job, median | longest |"
    );
    println!("|---|---:|---|---:|---:|---:|");
    for backlog in options.parts(&["jobs", "tells"], &[]) {
        for rows in options.sizes(100_000, 1_000_000) {
            for has_open in [false, true] {
                let url = postgres.create_database("intake");
                let (took, mut waits) = drain(&url, backlog, rows, has_open).await.unwrap();
                postgres.drop_database("intake");
                waits.sort();
                println!(
                    "| {backlog} | {rows} | {} | {:.0} | {:.2} s | {:.2} s |",
                    if has_open { "yes" } else { "no" },
                    rows as f64 / took.as_secs_f64(),
                    waits[waits.len() / 2].as_secs_f64(),
                    waits[waits.len() - 1].as_secs_f64(),
                );
            }
        }
    }
}

/// Returns the time of the drain, and the wait of each urgent job during it.
async fn drain(
    url: &str,
    backlog: &str,
    rows: u64,
    has_open: bool,
) -> zctor::Result<(Duration, Vec<Duration>)> {
    let system = System::on_tokio()?;
    let store = Store::open(&system, url).await?;
    let (started, mut starts) = mpsc::unbounded_channel();
    Urgent::worker(&store, UrgentState(started)).await?;
    let (sql, open) = (connect(url).await, connect(url).await);
    let (insert, reset) = store.job::<Urgent>().reset().to_sql()?;
    if has_open {
        open.batch_execute("BEGIN").await?;
        open.execute(insert, &[&reset]).await?;
    }
    fill(&sql, &store, backlog, rows).await?;

    let (begun, mut waits) = (Instant::now(), Vec::new());
    loop {
        let inserted = Instant::now();
        sql.execute(insert, &[&reset]).await?;
        starts.recv().await;
        waits.push(inserted.elapsed());
        // The pause varies, so that the jobs do not keep step with the node's searches.
        sleep(Duration::from_millis(200 + system.random() % 400)).await;
        if !has_backlog(&sql, rows).await? {
            break;
        }
    }
    let took = begun.elapsed();
    system.shutdown().await?;
    Ok((took, waits))
}

/// Commits the jobs of one worker, or one tell for each of so many keys.
async fn fill(sql: &Client, store: &Store, backlog: &str, rows: u64) -> zctor::Result<()> {
    const STEP: u64 = 10_000;
    let entry = |user: u64| match backlog {
        "jobs" => store.job::<Newsletter>().deliver(user).to_sql(),
        _ => store.tell(user, Reader::Notify).to_sql(),
    };
    let insert = entry(0)?
        .0
        .replace("VALUES ($1)", "SELECT unnest($1::bytea[])");
    sql.batch_execute("BEGIN").await?;
    for first in (0..rows).step_by(STEP as usize) {
        let entries = (first..rows.min(first + STEP)).map(|user| Ok(entry(user)?.1));
        sql.execute(&insert, &[&entries.collect::<zctor::Result<Vec<_>>>()?])
            .await?;
    }
    Ok(sql.batch_execute("COMMIT").await?)
}

/// Reads the statistics first, which lag by a second, because a search of the table would slow the drain.
async fn has_backlog(sql: &Client, rows: u64) -> zctor::Result<bool> {
    let select =
        "SELECT CASE WHEN n_tup_del < $1 THEN true ELSE EXISTS (SELECT FROM zctor.zctor_intake) END
        FROM pg_stat_user_tables WHERE relname = 'zctor_intake'";
    let nearly_all = i64::try_from(rows.saturating_sub(30_000))?;
    Ok(sql.query_one(select, &[&nearly_all]).await?.get(0))
}
