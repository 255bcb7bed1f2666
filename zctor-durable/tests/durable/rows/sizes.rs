//! The space that rows take in a SQLite file.

use zctor::prelude::*;
use zctor_durable::Row;
use zctor_durable::prelude::*;

use super::shelf::Edit::Log;
use super::shelf::{ShelfState, edit, notes, start};
use crate::rig::{Rig, on_file};

#[actor(durable, key = u64, appends(LongNote))]
enum Diary {
    Fill { bytes: usize },
}

/// A shelf's note without its indexes, which limit the length of the text.
#[derive(Row)]
#[row(table = "notes")]
struct LongNote {
    number: u32,
    text: String,
}

#[handlers]
impl DiaryActor for ShelfState {
    fn fill(&mut self, bytes: usize, ctx: &mut Context<Diary>) {
        for number in 0..40 {
            let text = "x".repeat(bytes);
            ctx.append(LongNote { number, text });
        }
    }
}

/// Returns the bytes of a table and its primary key.
fn size(rig: &Rig, table: &str) -> i64 {
    let sum =
        "SELECT sum(pgsize) FROM dbstat WHERE name IN (?1, 'sqlite_autoindex_' || ?1 || '_1')";
    rig.sql().query_row(sum, [table], |row| row.get(0)).unwrap()
}

fn is_compact(rig: &Rig) -> bool {
    let plain = "DROP TABLE IF EXISTS plain;
        CREATE TABLE plain (key INTEGER, seq INTEGER, number INTEGER, text TEXT, PRIMARY KEY (key, seq));
        INSERT INTO plain SELECT * FROM notes";
    rig.sql().execute_batch(plain).unwrap();
    2 * size(rig, "notes") < 3 * size(rig, "plain")
}

/// Starts the service, appends 40 rows, and returns the number of all rows.
async fn append(rig: &Rig, bytes: usize) -> usize {
    let shelves = start(&rig.open().await).await;
    edit(&shelves, 7, &vec![Log(1, Some("x".repeat(bytes))); 40]).await;
    let count = notes(&shelves, 7).await.len();
    rig.stop().await;
    count
}

#[test]
fn row_takes_what_it_takes_in_a_plain_table() {
    for bytes in [500, 1_100, 1_900, 3_000, 5_200] {
        on_file(async |rig| {
            let diaries = start::<Diary>(&rig.open().await).await;
            diaries.get(7_u64).fill(bytes).await.unwrap();
            rig.stop().await;
            assert!(size(&rig, "notes") > i64::try_from(40 * bytes).unwrap());
            assert!(is_compact(&rig), "{bytes}");
        });
    }
}

#[test]
fn table_without_rowid_works_and_the_manual_converts_it() {
    let mut blocks = include_str!("../../../../docs/durable/durable-storage.md").split("```");
    let script = blocks.find(|block| block.contains("TABLE former")).unwrap();
    let script = script.trim_start_matches("sql");
    on_file(async |rig| {
        append(&rig, 1_100).await;
        let reverse = script.replace("STRICT", "STRICT, WITHOUT ROWID");
        rig.sql().execute_batch(&reverse).unwrap();
        assert_eq!(append(&rig, 1_100).await, 80);
        assert!(!is_compact(&rig));

        rig.sql().execute_batch(script).unwrap();
        assert_eq!(append(&rig, 1_100).await, 120);
        assert!(is_compact(&rig));
        let indexes = "SELECT count(*) FROM pragma_index_list('notes') WHERE origin = 'c'";
        assert_eq!(rig.sql().query_row(indexes, [], |row| row.get(0)), Ok(3));
    });
}
