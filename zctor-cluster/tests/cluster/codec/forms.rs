//! Each form of enum, variant and reply arrives as it was sent.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::marker::PhantomData;
use std::time::Instant;

use serde::{Deserialize, Serialize};
use zctor::actor;

use super::support::{Named, Short, ask, assert_fails, decode, encode, send};

macro_rules! in_format {
    ($module:ident: $($option:tt)*) => {
        mod $module {
            use super::*;

            #[actor($($option)*, mailbox = 8, double)]
            #[derive(Clone, Debug, PartialEq)]
            enum Shop {
                #[every("1s")]
                Sweep,
                #[priority(high)]
                Pair(i128, #[cfg(any())] Instant, String),
                #[cfg(any())]
                Mode(Instant),
                #[cfg(not(any()))]
                Mode(u8),
                #[latest(by = r#type)]
                Price { r#type: char, cents: Option<f64> },
                #[batch]
                #[reply(u8)]
                Count(Vec<u8>),
                #[reply(u8, error = String, deferred)]
                #[idempotent]
                Buy {},
                #[reply(ShopHandle)]
                Meet(Vec<ShopHandle>),
                #[internal]
                Woken(Instant),
            }

            #[test]
            fn each_kind_of_variant_arrives_unchanged() {
                for message in [
                    Shop::Sweep,
                    Shop::Pair(i128::MIN, "größe".into()),
                    Shop::Mode(3),
                    Shop::Price { r#type: 'ß', cents: Some(0.5) },
                    Shop::Count(vec![0, 255]),
                    Shop::Buy {},
                    Shop::Meet(Vec::new()),
                ] {
                    assert_eq!(send(message.clone()), Ok(message));
                }
            }

            #[test]
            fn answers_and_declared_errors_arrive_unchanged() {
                for reply in [Ok(7u8), Err("sold out".to_owned())] {
                    assert_eq!(ask::<_, Shop, _, _>(Shop::Buy {}, reply.clone()), Ok(reply));
                }
                let reply = Ok::<u8, Infallible>(2);
                assert_eq!(ask::<_, Shop, _, _>(Shop::Count(vec![]), reply), Ok(reply));
            }

            #[test]
            fn internal_variant_is_neither_sent_nor_accepted() {
                assert_fails(encode(Shop::Woken(Instant::now())), "`Woken` is `#[internal]`");
                assert_fails(decode::<Shop>(b"\x05Woken"), "no remote variant `Woken`");
            }
        }
    };
}

in_format!(compact: remote);
in_format!(evolvable: remote, evolvable);

#[test]
fn parameters_that_are_not_sent_need_no_serde() {
    #[actor(remote)]
    enum Feed<I: Iterator + Send + 'static, Local: Send + 'static, const N: usize>
    where
        I::Item: Send,
    {
        Next(Vec<I::Item>, PhantomData<I>),
        Follow(FeedHandle<I, Local, N>),
        #[internal]
        Done([Local; N]),
    }
    type Numbers = Feed<std::iter::Once<u8>, Instant, 2>;
    let arrived = send::<Numbers>(Numbers::Next(vec![4], PhantomData));
    assert!(matches!(arrived, Ok(Feed::Next(items, _)) if items == [4]));
}

/// Nodes with different versions of zctor rely on these bytes.
#[test]
fn layout_is_the_documented_one() {
    assert_eq!(encode(Short::Put(300u32)).unwrap(), b"\x03Put\xac\x02");
    assert_eq!(
        encode(Named::Put(300u32)).unwrap(),
        b"\x03Put\x010\x03\0\0\0\xcd\x01\x2c"
    );
}

#[test]
fn errors_of_users_serde_keep_their_text() {
    struct Even(u8);
    impl Serialize for Even {
        fn serialize<S: serde::Serializer>(&self, _: S) -> Result<S::Ok, S::Error> {
            Err(serde::ser::Error::custom("secret"))
        }
    }
    impl<'de> Deserialize<'de> for Even {
        fn deserialize<D: serde::Deserializer<'de>>(_: D) -> Result<Self, D::Error> {
            Err(serde::de::Error::custom("odd"))
        }
    }
    assert_fails(encode(Short::Put(Even(2))), "field `0` of `Put`: secret");
    assert_fails(encode(Named::Put(Even(2))), "field `0` of `Put`: secret");
    assert_fails(
        send::<Short<Vec<Even>>>(Short::Put(vec![1])),
        "field `0` of `Put`: odd",
    );
    assert_fails(
        send::<Named<Vec<Even>>>(Named::Put(vec![1])),
        "field `0` of `Put`: odd",
    );
}

#[test]
fn self_describing_types_need_evolvable() {
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    #[serde(untagged)]
    enum Loose {
        Number(u8),
        Flat {
            #[serde(flatten)]
            all: BTreeMap<String, u8>,
        },
    }
    let values: [fn() -> Loose; 2] = [
        || Loose::Number(1),
        || Loose::Flat {
            all: [("a".into(), 1)].into(),
        },
    ];
    for value in values {
        assert_fails(
            send::<Short<Loose>>(Short::Put(value())),
            "remote, evolvable",
        );
        assert_eq!(send(Named::Put(value())), Ok(Named::Put(value())));
    }
}

#[test]
fn skipped_field_is_refused_unless_evolvable() {
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    struct Sparse {
        #[serde(skip_serializing_if = "Option::is_none")]
        note: Option<u8>,
    }
    let value = || vec![Sparse { note: None }];
    assert_fails(encode(Short::Put(value())), "`skip_serializing_if` needs");
    assert_eq!(send(Named::Put(value())), Ok(Named::Put(value())));
}

#[test]
fn nested_none_is_refused_where_it_would_change() {
    assert_fails(
        encode(Named::Put([Some(None::<u8>)])),
        "would arrive as `None`",
    );
    assert_fails(encode(Named::Put(Some(()))), "would arrive as `None`");
    let distinct = (Some(Some(1)), Some([None::<u8>]), Some(PhantomData::<u8>));
    assert_eq!(send(Named::Put(distinct)), Ok(Named::Put(distinct)));
    let nested = (Some(None::<u8>), Some(()));
    assert_eq!(send(Short::Put(nested)), Ok(Short::Put(nested)));
}
