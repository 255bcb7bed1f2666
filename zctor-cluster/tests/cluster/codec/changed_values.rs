//! Values that would arrive changed are refused by their sender.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::fmt::Debug;
use std::time::{Duration, SystemTime};

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::support::{Named, Short, ask, assert_fails, encode, send};

const SHIFTS: &str = "writes other fields than it reads";

#[track_caller]
fn assert_arrives<T>(value: T)
where
    T: Clone + Debug + PartialEq + Serialize + DeserializeOwned + Send + 'static,
{
    // The second send finds the result of the first one's check.
    for _ in 0..2 {
        assert_eq!(
            send(Short::Put(value.clone())),
            Ok(Short::Put(value.clone()))
        );
        assert_eq!(
            send(Named::Put(value.clone())),
            Ok(Named::Put(value.clone()))
        );
    }
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct User {
    is_active: bool,
    #[serde(skip_serializing, default)]
    is_admin: bool,
}

#[test]
fn field_that_is_only_read_is_refused_at_each_send_and_at_any_depth() {
    for _ in 0..2 {
        assert_fails(encode(Short::Put(User::default())), "`User` writes other");
    }
    assert!(encode(Short::Put(BTreeMap::<u8, Vec<Option<User>>>::new())).is_ok());
    let nested = BTreeMap::from([(1_u8, vec![None, Some(User::default())])]);
    assert_fails(encode(Short::Put(nested)), SHIFTS);
    assert_eq!(
        send(Named::Put(User::default())),
        Ok(Named::Put(User::default()))
    );
}

#[test]
fn reply_with_a_field_that_is_only_read_is_refused() {
    #[zctor::actor(remote)]
    enum Users {
        #[reply(User)]
        Get,
    }
    let reply = Ok::<_, Infallible>(User::default());
    assert_fails(ask::<_, Users, User, Infallible>(Users::Get, reply), SHIFTS);
}

#[test]
fn skip_in_the_definition_is_the_remedy() {
    #[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
    struct User {
        #[serde(skip)]
        password: String,
        is_admin: bool,
    }
    #[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
    enum Role {
        Guest(#[serde(skip)] u8),
        Member(#[serde(skip)] u8, bool),
    }
    let user = User {
        password: String::new(),
        is_admin: false,
    };
    assert_arrives((user, Role::Guest(0), Role::Member(0, true)));
}

#[test]
fn field_that_is_only_written_is_refused_even_beside_one_that_is_only_read() {
    #[derive(Default, Serialize, Deserialize)]
    struct Written {
        #[serde(skip_deserializing)]
        id: u8,
    }
    #[derive(Default, Serialize, Deserialize)]
    struct Both {
        #[serde(skip_deserializing)]
        id: u8,
        #[serde(skip_serializing)]
        pin: u8,
    }
    assert_fails(encode(Short::Put(Written::default())), SHIFTS);
    assert_fails(encode(Short::Put(Both::default())), SHIFTS);
}

#[test]
fn only_the_variants_that_shift_are_refused() {
    #[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
    enum Event {
        #[serde(alias = "Also", alias = "Begin")]
        Plain {
            a: u8,
        },
        Named {
            #[serde(skip_serializing)]
            a: u8,
            b: u8,
        },
        Tuple(#[serde(skip_serializing)] u8, u8),
        Unwritten(#[serde(skip_serializing)] u8),
        Unread(#[serde(skip_deserializing)] u8),
    }
    assert_arrives(Event::Plain { a: 1 });
    for (event, name) in [
        (Event::Named { a: 1, b: 2 }, "Named"),
        (Event::Tuple(1, 2), "Tuple"),
        (Event::Unwritten(1), "Unwritten"),
        (Event::Unread(1), "Unread"),
    ] {
        assert_fails(
            encode(Short::Put(event)),
            &format!("`Event::{name}` {SHIFTS}"),
        );
    }
}

#[test]
fn tuple_that_omits_a_field_is_refused_in_both_formats() {
    #[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
    struct Bounds(
        #[serde(default, skip_serializing_if = "Option::is_none")] Option<u8>,
        #[serde(default)] Option<u8>,
    );
    assert_arrives(Bounds(Some(1), None));
    assert_fails(encode(Short::Put(Bounds(None, Some(1)))), SHIFTS);
    assert_fails(encode(Named::Put(Bounds(None, Some(1)))), SHIFTS);
}

#[test]
fn aliases_and_handwritten_types_are_no_shift() {
    #[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
    #[serde(deny_unknown_fields)]
    struct Strict {
        #[serde(alias = "a", alias = "z")]
        id: u8,
        next: Option<Box<Strict>>,
    }
    #[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
    struct Loose {
        #[serde(alias = "a")]
        id: u8,
    }
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    #[serde(rename_all(serialize = "camelCase"))]
    struct Cased {
        user_id: u8,
    }
    let next = Some(Box::new(Strict { id: 2, next: None }));
    assert_arrives((Strict { id: 1, next }, Loose { id: 3 }));
    assert_arrives((Duration::MAX, SystemTime::UNIX_EPOCH, 1..2, Ok::<u8, ()>(1)));
    let cased = || Short::Put(Cased { user_id: 1 });
    assert_eq!(send(cased()), Ok(cased()));
}

#[test]
fn alias_does_not_hide_a_field_that_is_only_read() {
    #[derive(Default, Serialize, Deserialize)]
    struct Account {
        #[serde(alias = "number")]
        id: u8,
        #[serde(skip_serializing)]
        pin: u8,
    }
    assert_fails(encode(Short::Put(Account::default())), SHIFTS);
}

#[test]
fn untagged_variant_that_would_arrive_as_another_is_refused() {
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    struct Credit {
        cents: u8,
    }
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    struct Debit {
        cents: u8,
    }
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    #[serde(untagged)]
    enum Entry {
        Credit(Credit),
        Debit(Debit),
    }
    let credit = || Named::Put(Entry::Credit(Credit { cents: 30 }));
    assert_eq!(send(credit()), Ok(credit()));
    assert_fails(
        encode(Named::Put(Entry::Debit(Debit { cents: 30 }))),
        "a `Debit` in it would be decoded as a `Credit`",
    );
}
