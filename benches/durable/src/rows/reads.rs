//! The routes that time typed reads inside a node.

use std::sync::Mutex;
use std::time::Instant;

use axum::extract::{Path, State};
use zctor_durable::Durable;

use super::purse::{Balance, Entry, Purse};

static CURSOR: Mutex<Option<String>> = Mutex::new(None);

/// Reads a page, which must be full, and returns its cursor.
async fn page(
    purses: &Durable<Purse>,
    read: &str,
    cursor: Option<String>,
    limit: usize,
) -> Option<String> {
    let (length, next) = if read == "history" {
        let rows = purses.rows::<Entry>().of(0).descending();
        let page = rows.after(cursor).page(limit).await.unwrap();
        (page.rows.len(), page.next)
    } else {
        let rows = purses.rows::<Balance>().after(cursor);
        let page = match read {
            "index" => rows.by(Balance::BY_CENTS).page(limit),
            _ => rows.by(Balance::BY_TIER_CENTS).equal(3_i64).page(limit),
        };
        let page = page.await.unwrap();
        (page.rows.len(), page.next)
    };
    assert_eq!(length, limit, "a page of `{read}` is not full");
    next
}

/// Puts the cursor behind so many rows.
pub async fn seek(purses: State<Durable<Purse>>, Path((read, rows)): Path<(String, usize)>) {
    let mut cursor = None;
    for done in (0..rows).step_by(10_000) {
        cursor = page(&purses, &read, cursor, (rows - done).min(10_000)).await;
    }
    *CURSOR.lock().unwrap() = cursor;
}

/// Reads the page of 20 at the cursor repeatedly, and returns the milliseconds of each read.
pub async fn time(purses: State<Durable<Purse>>, Path(read): Path<String>) -> String {
    let mut times = String::new();
    for _ in 0..100 {
        let (cursor, begun) = (CURSOR.lock().unwrap().clone(), Instant::now());
        page(&purses, &read, cursor, 20).await;
        times += &format!("{} ", begun.elapsed().as_secs_f64() * 1e3);
    }
    times
}
