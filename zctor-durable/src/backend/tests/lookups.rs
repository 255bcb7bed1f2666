//! The reads of one key, and the deletion of receipts.

use super::rig::{Join, at, dead, failed, failure, put, receipt, state, tell, timer};
use crate::backend::lookup::{
    LetterSearch, Listed, Lookup, SHOWN_STATE, SentJobs, start_of, start_of_kind,
};
use crate::backend::records::{Failure, Message, Write};
use crate::base::ids::MessageId;
use crate::base::time::WallTime;
use crate::format::body::job_key;

suite! {
    on_memory_and_sqlite, on_postgres:
    summary_has_a_state_unless_it_is_large,
    messages_stay_within_their_key_and_are_cut,
    searches_continue_where_they_have_stopped,
    other_jobs_hide_neither_the_jobs_nor_the_asks_of_a_sender,
    jobs_and_their_letters_share_pages,
    search_for_failing_jobs_passes_over_other_records,
    deleted_receipt_leaves_the_others,
}

fn ids(rows: &[Listed]) -> Vec<i64> {
    rows.iter().map(|row| row.message.id.0).collect()
}

fn summary_has_a_state_unless_it_is_large(join: Join) {
    let (node, large) = (join(), "1".repeat(SHOWN_STATE + 1));
    node.write(&[
        state("K", "a", "\"é\""),
        state("K", "b", &large),
        put(tell("L", "c", "s", 1)),
    ]);
    let summary = |key| node.wait(node.backend.summary(at("K", key)));
    let shown = |key| summary(key).state.map(|(_, bytes, json)| (bytes, json));
    assert_eq!(shown("a"), Some((4, Some("\"é\"".to_owned()))));
    assert_eq!(shown("b"), Some((large.len() as u64, None)));
    assert_eq!(
        (shown("c"), summary("c").kinds.join(",")),
        (None, "K,L".to_owned())
    );
}

fn messages_stay_within_their_key_and_are_cut(join: Join) {
    let node = join();
    let first = Message {
        body: b"12345"[..].into(),
        ..tell("K", "a", "s\0", 5)
    };
    let (second, gone) = (tell("K", "a", "t", 3), tell("K", "a", "t", 2));
    node.write(
        &[
            first.clone(),
            second.clone(),
            tell("K", "b", "s", 1),
            timer("K", "a", "t", 9, 7),
        ]
        .map(put),
    );
    node.write(&[failed(&first)]);
    let list = |is_timer, limit| {
        node.wait(
            node.backend
                .messages(vec![start_of(&at("K", "a"), is_timer, "")], limit, 2),
        )
    };
    assert_eq!(
        (ids(&list(false, 9)), ids(&list(true, 9))),
        (vec![5, 3], vec![9])
    );
    let [row] = &list(false, 1)[..] else { panic!() };
    assert_eq!(
        (&*row.message.body, row.bytes, &row.failure),
        (&b"12"[..], 5, &Some(failure(&first)))
    );
    let store: &dyn Lookup = &*node.backend;
    let find = |slots| ids(&node.wait(store.at(slots, 0)));
    assert_eq!([find(vec![]), find(vec![gone.message_key()])], [[0; 0]; 2]);
    assert_eq!(
        find(vec![
            second.message_key(),
            gone.message_key(),
            first.message_key()
        ]),
        [5, 3]
    );
}

fn searches_continue_where_they_have_stopped(join: Join) {
    let node = join();
    let message = |id| {
        tell(
            "W",
            &format!("{id:02}"),
            if [1, 2, 3, 13].contains(&id) {
                "K/a"
            } else {
                "K/ab"
            },
            id,
        )
    };
    for id in 1..15 {
        node.write(&[put(message(id)), dead(message(id))]);
    }
    node.write(&[
        put(tell("X", "", "K/a", 20)),
        dead(tell("K", "a", "s", 21)),
        dead(timer("K", "b", "K/a", 22, 0)),
    ]);
    let (mut next, mut pages) = (Some(start_of_kind("W".into())), Vec::new());
    while let Some(from) = next {
        let page = node.wait(node.backend.sent("K/a".into(), from, 2));
        pages.push(Vec::from_iter(page.found.iter().map(|slot| slot.1.0)));
        next = page.next;
    }
    assert_eq!(pages, [&[1, 2][..], &[3], &[], &[13]]);
    let (mut next, mut pages) = (Some(MessageId(0)), Vec::new());
    while let Some(from) = next {
        let page = node.wait(node.backend.letters(LetterSearch {
            of: Some(at("K", "a")),
            from,
            limit: 2,
            max_body: 0,
        }));
        pages.push(ids(&page.found));
        next = page.next;
    }
    assert_eq!(pages, [&[1, 2][..], &[3], &[], &[13], &[21]]);
}

fn other_jobs_hide_neither_the_jobs_nor_the_asks_of_a_sender(join: Join) {
    let (node, sender) = (join(), at("K", "it's \\ {é}\x01"));
    let own = sender.as_sender();
    let job = |kind, lane, id| {
        put(Message {
            body: b"\0\xffit's"[..].into(),
            ..tell(kind, &job_key(WallTime(id), MessageId(id)), lane, id)
        })
    };
    node.write(&Vec::from_iter(
        (1..40).map(|id| job("W", if id % 10 == 0 { &*own } else { "K/b" }, id)),
    ));
    node.write(&[job("X", &own, 50), put(tell("W", "a", &own, 51))]);
    for text in ["", "it's"] {
        let mut search = SentJobs::new(&sender, "W".into(), 2, 2 * text.len());
        search.containing = text.into();
        let first = node.wait(node.backend.jobs(search.clone()));
        search.after = first.next.unwrap();
        let last = node.wait(node.backend.jobs(search));
        assert_eq!(
            (ids(&first.found), ids(&last.found), last.next),
            (vec![10, 20], vec![30], None)
        );
    }
    let store: &dyn Lookup = &*node.backend;
    let from = node.wait(store.start_of_asks("W".into(), WallTime(39)));
    let asks = node.wait(store.sent(own.clone(), from.unwrap(), 9));
    assert_eq!(asks.found, [tell("W", "a", &own, 51).message_key()]);
}

fn job(kind: &str, lane: &str, id: i64) -> Message {
    tell(kind, &job_key(WallTime(id), MessageId(id)), lane, id)
}

fn jobs_and_their_letters_share_pages(join: Join) {
    let node = join();
    let own = |id| Message {
        body: b"\0\xffname"[..].into(),
        ..job("W", "K/a", id)
    };
    node.write(&[1, 3, 4, 5].map(own).map(dead));
    node.write(&[2, 6].map(own).map(put));
    node.write(
        &[
            job("W", "K/b", 7),
            job("X", "K/a", 8),
            tell("W", "a", "K/a", 9),
        ]
        .map(dead),
    );
    let mut search = SentJobs::new(&at("K", "a"), "W".into(), 2, 3);
    assert_eq!(
        ids(&node.wait(node.backend.jobs(search.clone())).found),
        [2, 6]
    );
    search.with_letters = true;
    for expected in [&[1, 2][..], &[3, 4], &[5, 6], &[]] {
        let page = node.wait(node.backend.jobs(search.clone()));
        assert_eq!(ids(&page.found), expected);
        for row in page.found {
            assert_eq!((&*row.message.body, row.bytes), (&b"\0\xffn"[..], 6));
            assert_eq!(row.death.is_none(), [2, 6].contains(&row.message.id.0));
        }
        search.after = page.next.unwrap_or_default();
    }
}

fn search_for_failing_jobs_passes_over_other_records(join: Join) {
    let (node, kind, lane) = (join(), "it's", "K/it's \\ {é}\0");
    let record = |message: Message, error: &str| {
        let (due, error) = (WallTime(100 - message.id.0), error.into());
        Write::Failure(
            message.id,
            Some(Failure {
                due,
                error,
                ..failure(&message)
            }),
        )
    };
    let failing = [20, 19, 18, 14, 1];
    for id in 1..=20 {
        let error = if failing.contains(&id) { "down" } else { "" };
        node.write(&[record(job(kind, lane, id), error)]);
    }
    node.write(&[job("z", lane, 21), tell(kind, "a", lane, 22)].map(|it| record(it, "down")));
    let (mut next, mut pages) = (Some((WallTime::MIN, MessageId::MIN)), Vec::new());
    while let Some(from) = next {
        let page = node.wait(node.backend.failing_jobs(kind.into(), from, 2));
        pages.push(page.found);
        next = page.next;
    }
    assert_eq!(
        Vec::from_iter(pages.iter().map(Vec::len)),
        [2, 1, 1, 0, 0, 1]
    );
    assert_eq!(
        pages.concat(),
        failing.map(|id| job(kind, lane, id).message_key())
    );
}

fn deleted_receipt_leaves_the_others(join: Join) {
    let (node, all) = (join(), [("a", "r\0"), ("a", "s"), ("b", "r\0")]);
    node.write(&all.map(|(key, id)| receipt(key, id, 9)));
    let delete = |id: &str| Write::DeleteReceipt(at("K", "a"), id.into());
    node.write(&[delete("r\0"), delete("s"), receipt("a", "s", 9)]);
    assert_eq!(
        all.map(|(key, id)| node.has_receipt(key, id)),
        [false, true, true]
    );
}
