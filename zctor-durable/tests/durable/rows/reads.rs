//! The typed read, beside the same filter and order in Rust.

use serde::{Deserialize, Serialize};
use zctor::prelude::*;
use zctor_durable::prelude::*;
use zctor_durable::{ErrorKind, Row, Rows};

use super::shelf::Edit::Log;
use super::shelf::{Note, Shelf, edit, notes, start};
use crate::rig::{Rig, fails_with, in_memory_once, on_both, on_file};

/// The key, the number and the text.
type Line = (u64, u32, Option<String>);

/// Returns the rows in the order of the primary key.
async fn fill(rig: &Rig) -> (Durable<Shelf>, Vec<Line>) {
    let (shelves, mut lines) = (start::<Shelf>(&rig.open().await).await, Vec::new());
    for key in [2, 10, 11] {
        let texts = [None, Some("a"), Some("b"), Some("c'; DROP TABLE notes; --")];
        let mut edits = Vec::new();
        for at in 0..12 {
            let (number, text) = (
                rig.sim.random() as u32 % 4,
                texts[at % 4].map(str::to_owned),
            );
            edits.push(Log(number, text.clone()));
            lines.push((key, number, text));
        }
        edit(&shelves, key, &edits).await;
    }
    (shelves, lines)
}

/// Follows the cursors in both directions, with several sizes of pages.
async fn assert_pages<C>(
    read: impl Fn() -> Rows<Shelf, Note, C>,
    all: &[Line],
    is_wanted: fn(&Line) -> bool,
) {
    for (is_descending, limit) in [(false, 1), (true, 1), (false, 5), (true, 100)] {
        let (mut found, mut cursor) = (Vec::new(), None);
        loop {
            let read = if is_descending {
                read().descending()
            } else {
                read()
            };
            let page = read.after(cursor).page(limit).await.unwrap();
            assert!(page.rows.len() == limit || page.next.is_none());
            found.extend(
                page.rows
                    .into_iter()
                    .map(|stored| (stored.key, stored.row.number, stored.row.text)),
            );
            cursor = page.next;
            if cursor.is_none() {
                break;
            }
        }
        if is_descending {
            found.reverse();
        }
        assert_eq!(
            found,
            Vec::from_iter(all.iter().filter(|line| is_wanted(line)).cloned())
        );
    }
}

fn text(text: &str) -> Option<String> {
    Some(text.to_owned())
}

#[test]
fn pages_have_each_matching_row_once_and_in_order() {
    on_both(async |rig| {
        let (shelves, mut all) = fill(&rig).await;
        assert_pages(|| shelves.rows(), &all, |_| true).await;
        assert_pages(|| shelves.rows().of(10), &all, |line| line.0 == 10).await;

        all.sort_by_key(|line| (line.1, line.2.clone()));
        let by = || shelves.rows().by(Note::BY_NUMBER_TEXT);
        assert_pages(by, &all, |_| true).await;
        assert_pages(|| by().equal(2), &all, |line| line.1 == 2).await;
        assert_pages(|| by().range(1..3), &all, |line| (1..3).contains(&line.1)).await;
        assert_pages(
            || by().equal(1).equal(None),
            &all,
            |line| line.1 == 1 && line.2.is_none(),
        )
        .await;

        all.sort_by_key(|line| (line.2.clone(), line.1));
        let by = || shelves.rows().by(Note::BY_TEXT_NUMBER);
        assert_pages(by, &all, |_| true).await;
        assert_pages(
            || by().equal(None).range(2..),
            &all,
            |line| line.2.is_none() && line.1 >= 2,
        )
        .await;
        assert_pages(
            || by().range(..=text("b")),
            &all,
            |line| line.2.is_some() && line.2 <= text("b"),
        )
        .await;
        assert_pages(|| by().range(text("b")..text("a")), &all, |_| false).await;
    });
}

#[test]
fn cursor_of_another_read_shows_no_row_outside_of_this_one() {
    on_both(async |rig| {
        let (shelves, all) = fill(&rig).await;
        let by = || shelves.rows().by(Note::BY_TEXT_NUMBER);
        // The first nine rows have no text.
        for limit in 10..all.len() {
            let cursor = by().page(limit).await.unwrap().next;
            let page = by()
                .range(text("b")..text("c"))
                .after(cursor)
                .page(100)
                .await
                .unwrap();
            assert!(page.rows.iter().all(|stored| stored.row.text == text("b")));
            assert_eq!(page.rows.len(), 27_usize.saturating_sub(limit).min(9));
        }
        let cursor = shelves.rows::<Note>().of(2).page(1).await.unwrap().next;
        let page = shelves
            .rows::<Note>()
            .of(10)
            .after(cursor)
            .page(100)
            .await
            .unwrap();
        assert!(page.rows.iter().all(|stored| stored.key == 10));
    });
}

#[test]
fn bad_cursor_limit_or_condition_is_an_error() {
    in_memory_once(async |rig| {
        let (shelves, _) = fill(&rig).await;
        let by = || shelves.rows().by(Note::BY_TEXT_NUMBER);
        let other = shelves.rows::<Note>().page(1).await.unwrap().next.unwrap();
        let first = shelves.rows::<Note>().after(String::new()).page(1).await;
        assert_eq!(first.unwrap().next.as_ref(), Some(&other));
        for cursor in ["5", "aé5", "5b5d", &other] {
            fails_with(
                by().after(cursor.to_owned()).page(1).await,
                &["the cursor", "`notes`"],
            );
        }
        let error = by().after("?".to_owned()).page(1).await.unwrap_err();
        assert_eq!(error.kind(), ErrorKind::InvalidInput, "{error}");
        fails_with(by().page(0).await, &["1 to 10000"]);
        fails_with(by().page(usize::MAX).await, &["1 to 10000"]);
        fails_with(by().equal(text("\0")).page(1).await, &["`notes`", "NUL"]);
        fails_with(by().range(None..).delete().await, &["`equal(None)`"]);
    });
}

#[test]
fn delete_removes_only_the_rows_of_its_read() {
    let test = async |rig: Rig| {
        let shelves = start::<Shelf>(&rig.open().await).await;
        edit(
            &shelves,
            1,
            &Vec::from_iter((0..1_202).map(|number| Log(number, None))),
        )
        .await;
        edit(&shelves, 2, &[Log(5_000, None)]).await;
        let old = || shelves.rows().by(Note::BY_NUMBER).range(..1_200);
        assert_eq!(
            [old().delete().await.unwrap(), old().delete().await.unwrap()],
            [1_200, 0]
        );
        assert_eq!(shelves.rows::<Note>().of(2).delete().await.unwrap(), 1);
        assert_eq!(notes(&shelves, 1).await, [1_200, 1_201]);
    };
    in_memory_once(test);
    on_file(test);
}

#[derive(Clone, Copy, Debug, PartialEq, PartialOrd, Serialize, Deserialize)]
enum Level {
    Info,
    Warning,
    Error,
}

#[derive(Debug, Row)]
#[row(table = "events", index = [host, level])]
struct Event {
    host: String,
    level: Level,
}

#[actor(durable, key = u32, appends(Event))]
enum Journal {
    Record { level: Level },
}

#[derive(Serialize, Deserialize)]
struct JournalState {}

#[handlers]
impl JournalActor for JournalState {
    fn record(&mut self, level: Level, ctx: &mut Context<Journal>) {
        let host = "web".to_owned();
        ctx.append(Event { host, level });
    }
}

#[test]
fn range_of_an_enum_is_refused_and_deletes_nothing() {
    on_both(async |rig| {
        let store = rig.open().await;
        let journals = Journal::durable(&store, |_| JournalState {}).await.unwrap();
        for level in [Level::Info, Level::Warning, Level::Error] {
            journals.get(1).record(level).await.unwrap();
        }
        let web = || journals.rows().by(Event::BY_HOST_LEVEL).equal("web");
        let deleted = web().range(..Level::Warning).delete().await;
        let error = fails_with(deleted, &["`events`", "`level`", "`equal`"]);
        assert_eq!(error.kind(), ErrorKind::InvalidInput);
        fails_with(web().range(Level::Warning..).page(9).await, &["`level`"]);
        assert_eq!(web().range(..).page(9).await.unwrap().rows.len(), 3);
        assert_eq!(web().equal(Level::Info).delete().await.unwrap(), 1);
    });
}
