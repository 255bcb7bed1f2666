//! Two versions of an evolvable enum, in both directions.

use std::convert::Infallible;

use serde::{Deserialize, Serialize};
use zctor::actor;
use zctor_cluster::Remote;

use super::support::{Named, Short, ask, assert_fails, mismatch, send};

#[derive(Debug, PartialEq, Serialize, Deserialize)]
struct Item {
    id: u8,
}

#[derive(Debug, PartialEq, Serialize, Deserialize)]
struct Article {
    #[serde(default)]
    weight: u8,
    #[serde(rename = "id")]
    number: u64,
}

#[actor(remote, evolvable)]
#[derive(Debug, PartialEq)]
enum Old {
    Grown {
        id: u8,
    },
    Shrunk {
        #[default]
        legacy: Vec<u8>,
        id: u8,
    },
    Move {
        from: u8,
        to: u8,
    },
    Add(u8),
    Strict {},
    Retired,
    #[reply(Item)]
    Swap(Item),
}

#[actor(remote, evolvable)]
#[tag("Old")]
#[derive(Debug, PartialEq)]
enum New {
    Fresh,
    #[tag("Add")]
    Increase {
        #[tag("0")]
        by: u64,
    },
    Grown {
        note: Option<String>,
        id: u8,
        #[default(2 + 1)]
        tries: u8,
    },
    Shrunk {
        id: u8,
    },
    Move {
        to: u8,
        #[tag("from")]
        source: u8,
    },
    Strict {
        needed: u8,
    },
    #[reply(Article, error = String)]
    Swap(Article),
}

#[test]
fn versions_accept_each_other() {
    assert_eq!(New::schema().name(), Old::schema().name());
    assert_eq!(mismatch::<Old, New>(), None);
    assert_eq!(mismatch::<New, Old>(), None);
}

#[test]
fn added_fields_get_defaults_and_are_skipped() {
    assert_eq!(
        send(Old::Grown { id: 1 }),
        Ok(New::Grown {
            note: None,
            id: 1,
            tries: 3
        })
    );
    let full = || New::Grown {
        note: Some("a".into()),
        id: 1,
        tries: 9,
    };
    assert_eq!(send(full()), Ok(Old::Grown { id: 1 }));
    assert_eq!(send(full()), Ok(full()));
}

#[test]
fn removed_field_is_skipped_and_gets_its_default() {
    assert_eq!(
        send(Old::Shrunk {
            legacy: vec![5],
            id: 1
        }),
        Ok(New::Shrunk { id: 1 })
    );
    assert_eq!(
        send(New::Shrunk { id: 1 }),
        Ok(Old::Shrunk {
            legacy: vec![],
            id: 1
        })
    );
}

#[test]
fn missing_field_without_default_is_named() {
    assert_fails(
        send::<New>(Old::Strict {}),
        "field `needed` of `Strict`: the sender's version",
    );
    assert_eq!(send(New::Strict { needed: 1 }), Ok(Old::Strict {}));
}

#[test]
fn renamed_and_reordered_fields_keep_their_values() {
    assert_eq!(
        send(Old::Move { from: 1, to: 2 }),
        Ok(New::Move { to: 2, source: 1 })
    );
    assert_eq!(
        send(New::Move { to: 2, source: 1 }),
        Ok(Old::Move { from: 1, to: 2 })
    );
}

#[test]
fn renamed_variant_arrives_by_its_tag() {
    assert_eq!(send(Old::Add(5)), Ok(New::Increase { by: 5 }));
    assert_eq!(send(New::Increase { by: 5 }), Ok(Old::Add(5)));
}

#[test]
fn number_too_wide_for_the_old_version_is_an_error() {
    assert_fails(
        send::<Old>(New::Increase { by: 256 }),
        "integer, expected u8",
    );
}

#[test]
fn added_and_removed_variants_fail_by_name() {
    assert_fails(send::<Old>(New::Fresh), "no remote variant `Fresh`");
    assert_fails(send::<New>(Old::Retired), "no remote variant `Retired`");
}

#[test]
fn structs_in_fields_and_replies_evolve() {
    let (item, article) = (|| Item { id: 1 }, |weight| Article { weight, number: 1 });
    assert_eq!(send(Old::Swap(item())), Ok(New::Swap(article(0))));
    assert_eq!(send(New::Swap(article(7))), Ok(Old::Swap(item())));
    let of_new =
        |reply: Result<Article, String>| ask::<_, New, Item, Infallible>(Old::Swap(item()), reply);
    assert_eq!(of_new(Ok(article(7))), Ok(Ok(item())));
    assert_fails(of_new(Err("no".into())), "declares none");
    let of_old = ask::<_, Old, _, String>(New::Swap(article(7)), Ok::<_, Infallible>(item()));
    assert_eq!(of_old, Ok(Ok(article(0))));
}

#[test]
fn changed_format_or_kind_of_message_is_a_mismatch() {
    #[actor(remote, evolvable)]
    enum Asking {
        #[reply(())]
        Put(u8),
    }
    assert_eq!(
        mismatch::<Named<u8>, Asking>().unwrap(),
        "`Put` is a tell here and an ask there"
    );
    assert_eq!(
        mismatch::<Short<u8>, Named<u8>>().unwrap(),
        "the enum is `evolvable` only there"
    );
}
