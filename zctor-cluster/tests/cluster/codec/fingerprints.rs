//! The changes to a compact enum that other nodes notice, and those that they accept.

use std::collections::{BTreeMap, HashMap, VecDeque};
use std::net::SocketAddr;
use std::num::NonZeroU8;
use std::time::Duration;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use zctor::actor;

use super::support::{Short, ShortHandle, mismatch, send};

fn differ<A, B>() -> bool
where
    A: Serialize + DeserializeOwned + Send + 'static,
    B: Serialize + DeserializeOwned + Send + 'static,
{
    assert_eq!(mismatch::<Short<A>, Short<A>>(), None);
    mismatch::<Short<A>, Short<B>>().is_some()
}

#[actor(remote)]
enum Bank {
    Close,
    Pay {
        from: u8,
        to: u8,
    },
    #[reply(u32)]
    Sum,
    #[reply(u8, error = u8)]
    Take,
}

#[test]
fn mismatch_names_the_variants_that_differ() {
    #[actor(remote)]
    enum Changed {
        Open,
        Pay {
            to: u8,
            from: u8,
        },
        #[reply(u32)]
        Sum,
        #[reply(u8, error = i8)]
        Take,
    }
    assert_eq!(
        mismatch::<Bank, Changed>().unwrap(),
        "`Close` exists only here, `Pay` has other fields, `Take` has another reply, `Open` exists only there"
    );
}

#[test]
fn order_tagged_renames_and_internal_variants_are_no_mismatch() {
    type Id = u8;
    #[actor(remote, mailbox = 4)]
    enum Tidied {
        #[reply(u8, error = u8, deferred)]
        Take,
        #[internal]
        Tick,
        #[reply(u32)]
        Sum,
        #[tag("Pay")]
        Transfer {
            #[tag("from")]
            source: Id,
            to: Id,
        },
        Close,
    }
    assert_eq!(mismatch::<Bank, Tidied>(), None);
    assert!(matches!(
        send(Bank::Pay { from: 1, to: 2 }),
        Ok(Tidied::Transfer { source: 1, to: 2 })
    ));
}

/// A type that refuses each value.
#[derive(PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(try_from = "String")]
struct Picky(String);

impl TryFrom<String> for Picky {
    type Error = String;
    fn try_from(text: String) -> Result<Self, String> {
        Err(text)
    }
}

#[derive(Serialize, Deserialize)]
enum Tree<T> {
    Pair(Box<Tree<T>>, Box<Tree<T>>),
    First { value: u8 },
    Second { value: T },
}

#[derive(Serialize, Deserialize)]
struct Order<T> {
    mail: Picky,
    shop: ShortHandle<u8>,
    rest: T,
}

#[test]
fn change_deep_inside_a_type_is_a_mismatch() {
    type Deep<T> = Vec<Option<Order<Order<HashMap<Picky, Tree<T>>>>>>;
    assert!(differ::<Deep<u32>, Deep<i32>>());
    type Late<T> = (NonZeroU8, Duration, SocketAddr, String, T);
    assert!(differ::<Late<u32>, Late<i32>>());
    assert!(differ::<BTreeMap<u8, u8>, BTreeMap<i8, u8>>());
    assert!(differ::<Result<u8, u8>, Result<u8, i8>>());
    assert!(differ::<[u8; 4], [u8; 5]>());
}

#[test]
fn reordered_variants_of_an_inner_enum_are_a_mismatch() {
    #[derive(Serialize, Deserialize)]
    enum Before {
        Buy,
        Sell,
    }
    #[derive(Serialize, Deserialize)]
    enum After {
        Sell,
        Buy,
    }
    assert!(differ::<Before, After>());
}

#[test]
fn other_types_of_the_same_structure_are_no_mismatch() {
    #[derive(Serialize, Deserialize)]
    enum Renamed {
        Pair(Box<Renamed>, Box<Renamed>),
        First { value: u8 },
        Second { value: Box<str> },
    }
    assert!(!differ::<Tree<String>, Renamed>());
    assert!(!differ::<(Vec<u8>, Vec<u8>), (Vec<u8>, VecDeque<u8>)>());
    assert!(!differ::<HashMap<u8, u8>, BTreeMap<u8, u8>>());
}

/// Nodes with different versions of zctor or of the compiler rely on these bytes.
#[test]
fn schema_is_the_same_in_each_build() {
    let schema = <Short<Result<Vec<u8>, String>> as zctor_cluster::Remote>::schema();
    let expected = b"\x05Short\0\x01\x03Put\xc4\x84\xa9\x9c\xe6\xc5\xf0\x9f\xb8\x01\0";
    assert_eq!(schema.to_bytes(), expected);
}
