//! Values that serde would change, in states, messages and replies.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use zctor::prelude::*;
use zctor_durable::prelude::*;

use crate::SECOND;
use crate::rig::{Rig, fails_with, on_file};

const BIG: u128 = u64::MAX as u128 * 3;

#[derive(Debug, PartialEq, Serialize, Deserialize)]
struct Credit {
    cents: u64,
}

#[derive(Debug, PartialEq, Serialize, Deserialize)]
struct Debit {
    cents: u64,
}

#[derive(Debug, PartialEq, Serialize, Deserialize)]
#[serde(untagged)]
enum Entry {
    Credit(Credit),
    Debit(Debit),
}

const CREDIT: Entry = Entry::Credit(Credit { cents: 1 });
const DEBIT: Entry = Entry::Debit(Debit { cents: 1 });

#[derive(Serialize, Deserialize)]
struct Login {
    #[serde(skip_serializing)]
    _password: String,
}

/// Loses its repeated elements when it is decoded.
#[derive(Serialize, Deserialize)]
#[serde(from = "Vec<Entry>")]
struct Distinct(Vec<Entry>);

impl From<Vec<Entry>> for Distinct {
    fn from(mut entries: Vec<Entry>) -> Distinct {
        entries.dedup();
        Distinct(entries)
    }
}

/// Defines an enum whose `V1` is decoded as `V2`.
macro_rules! versioned {
    ($(#[$tagging:meta])? $name:ident) => {
        #[derive(Debug, PartialEq, Serialize, Deserialize)]
        $(#[$tagging])?
        enum $name {
            #[serde(skip_deserializing)]
            V1(Debit),
            #[serde(alias = "V1")]
            V2(Credit),
        }
    };
}

versioned!(External);
versioned!(
    #[serde(tag = "type")]
    Internal
);

#[derive(Serialize, Deserialize)]
enum Mistake {
    State,
    Tell,
    Timer,
    Reply,
    UnreadableTell,
    UnreadableTimer,
    TupleKey,
}

#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(tag = "type", content = "data")]
enum Holdings {
    #[default]
    None,
    Some(BTreeMap<u32, u128>),
}

#[actor(durable, key = u8)]
enum Ledger {
    Book {
        entries: Distinct,
    },
    Enter {
        login: Login,
    },
    Hold,
    #[reply(Internal)]
    Convert {
        order: External,
    },
    #[reply(Entry)]
    Make {
        mistake: Mistake,
    },
    #[query]
    #[reply(String)]
    Show,
}

#[derive(Debug, Default, Serialize, Deserialize)]
struct LedgerState {
    entries: Vec<Entry>,
    grid: BTreeMap<(u8, u8), u8>,
    holdings: Holdings,
}

#[handlers]
impl LedgerActor for LedgerState {
    fn book(&mut self, entries: Distinct) {
        self.entries.extend(entries.0);
    }

    fn enter(&mut self, _login: Login) {}

    fn convert(&mut self, order: External) -> Internal {
        assert_eq!(order, External::V2(Credit { cents: 1 }));
        Internal::V1(Debit { cents: 2 })
    }

    fn hold(&mut self) {
        self.holdings = Holdings::Some([(7, BIG), (10, BIG + 1)].into());
    }

    fn make(&mut self, mistake: Mistake, ctx: &mut Context<Ledger>) -> Entry {
        let entries = Distinct(vec![DEBIT]);
        let login = Login {
            _password: String::new(),
        };
        self.entries.push(CREDIT);
        match mistake {
            Mistake::State => self.entries.push(DEBIT),
            Mistake::Tell => ctx.tell(1, Ledger::Book { entries }),
            Mistake::Timer => _ = ctx.send_after(SECOND, Ledger::Book { entries }),
            Mistake::Reply => return DEBIT,
            Mistake::UnreadableTell => ctx.tell(1, Ledger::Enter { login }),
            Mistake::UnreadableTimer => _ = ctx.send_after(SECOND, Ledger::Enter { login }),
            Mistake::TupleKey => _ = self.grid.insert((1, 2), 3),
        }
        CREDIT
    }

    fn show(&self) -> String {
        format!("{self:?}")
    }
}

async fn start(rig: &Rig) -> Durable<Ledger> {
    Ledger::durable(&rig.open().await, |_| LedgerState::default())
        .await
        .unwrap()
}

#[test]
fn value_that_would_change_fails_its_transaction() {
    on_file(async |rig| {
        let ledgers = start(&rig).await;
        let swapped = "a `Debit` in it would be decoded as a `Credit`";
        for (mistake, words) in [
            (Mistake::State, ["entries[1]", "give it a tag"]),
            (Mistake::Tell, ["its tell", swapped]),
            (Mistake::Timer, ["its timer", swapped]),
            (Mistake::Reply, ["its reply", swapped]),
            (Mistake::UnreadableTell, ["its tell", "_password"]),
            (Mistake::UnreadableTimer, ["its timer", "_password"]),
            (Mistake::TupleKey, ["`grid`", "a `Vec` of pairs"]),
        ] {
            fails_with(ledgers.get(1).make(mistake).await, &words);
        }
        let booked = ledgers.get(1).book(Distinct(vec![DEBIT])).await;
        fails_with(booked, &["the message", swapped, "serde(rename"]);
        rig.sleep(5 * SECOND).await;
        assert!(ledgers.keys(None, 1).await.unwrap().is_empty());
    });
}

#[test]
fn message_that_its_deserialize_tidies_is_accepted() {
    on_file(async |rig| {
        let ledger = start(&rig).await.get(1);
        ledger.book(Distinct(vec![CREDIT, CREDIT])).await.unwrap();
        assert_eq!(ledger.show().await.unwrap().matches("cents").count(), 1);
    });
}

#[test]
fn message_and_reply_that_are_converted_under_a_tag_are_accepted() {
    on_file(async |rig| {
        let ledger = start(&rig).await.get(1);
        let reply = ledger.convert(External::V1(Debit { cents: 1 })).await;
        assert_eq!(reply.unwrap(), Internal::V2(Credit { cents: 2 }));
    });
}

#[test]
fn upgrade_keeps_large_integers_and_tagged_enums() {
    on_file(async |rig| {
        let ledger = start(&rig).await.get(1);
        ledger.hold().await.unwrap();
        ledger.book(Distinct(vec![CREDIT])).await.unwrap();
        let before = ledger.show().await.unwrap();
        rig.stop().await;
        let builder = Ledger::durable_builder().version(2, |_, mut state| {
            state["entries"].as_array_mut().unwrap().clear();
            Ok(state)
        });
        let ledgers = builder.build(&rig.open().await, |_| LedgerState::default());
        let ledger = ledgers.await.unwrap().get(1);
        ledger.book(Distinct(vec![CREDIT])).await.unwrap();
        assert_eq!(ledger.show().await.unwrap(), before);
    });
}
