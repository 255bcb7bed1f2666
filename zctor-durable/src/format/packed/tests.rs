//! Two releases of one enum exchange encoded messages.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::sync::atomic::{AtomicU64, Ordering};

use fastrand::Rng;
use serde::{Deserialize, Serialize};
use zctor::{actor, extend};
use zctor_codec::{HeldReply, Remote, digest};

use super::forget_defaults;
use super::losses::{Losses, RECEIVER_BUDGET};
use super::repeats::{reply_to, summarize};
use super::tree::{Frame, Mark, Tree};
use crate::format::limits::MAX_BYTES;
use crate::format::messages::{decode, encode_stored};

fn number<const N: u64>() -> u64 {
    N
}

fn five() -> Option<u64> {
    Some(5)
}

fn next_id() -> u64 {
    static NEXT: AtomicU64 = AtomicU64::new(0);
    NEXT.fetch_add(1, Ordering::Relaxed) % 2
}

/// The fields under `$is_new` exist only in the new release.
macro_rules! release {
    ($name:ident, $is_new:meta) => {
        #[allow(dead_code, reason = "the tests encode messages, and use no handle")]
        mod $name {
            use super::*;

            #[derive(Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
            pub(super) struct Line {
                #[serde(default)]
                pub(super) count: u64,
                #[cfg($is_new)]
                #[serde(default = "five")]
                pub(super) limit: Option<u64>,
            }

            #[derive(Debug, PartialEq, Serialize, Deserialize)]
            #[serde(tag = "type")]
            pub(super) enum Payment {
                Card {
                    #[cfg($is_new)]
                    #[serde(default = "number::<1>")]
                    fee: u64,
                },
                Bank {
                    #[serde(default = "number::<2>")]
                    fee: u64,
                },
                #[cfg($is_new)]
                Cash,
                #[serde(other)]
                Unknown,
            }

            #[derive(Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
            pub(super) enum Speed {
                Slow,
                #[cfg($is_new)]
                Fast,
                #[serde(other)]
                Unknown,
            }

            #[derive(Debug, PartialEq, Serialize, Deserialize)]
            #[serde(untagged)]
            pub(super) enum Hidden {
                Flat {
                    speed: Speed,
                    #[serde(flatten)]
                    line: Line,
                },
            }

            #[derive(Debug, PartialEq, Serialize, Deserialize)]
            #[serde(deny_unknown_fields)]
            pub(super) struct Strict {
                pub(super) speeds: HashMap<Speed, Option<Line>>,
                #[cfg($is_new)]
                #[serde(default)]
                pub(super) fee: u64,
                #[cfg($is_new)]
                pub(super) note: Option<u64>,
            }

            /// The tag of its payment is not its first string.
            #[derive(Debug, PartialEq, Serialize, Deserialize)]
            pub(super) struct Row {
                pub(super) name: String,
                #[serde(flatten)]
                pub(super) payment: Payment,
            }

            #[actor(durable, key = u8)]
            #[derive(Debug, PartialEq)]
            pub(super) enum Shop {
                Buy {
                    payments: Vec<Payment>,
                    parts: (Hidden, Strict, HashSet<Line>),
                    #[cfg($is_new)]
                    #[default(Some(5))]
                    bonus: Option<u64>,
                },
                #[cfg($is_new)]
                Odd { odd: Odd },
                List {
                    tidied: BTreeMap<Lowercase, Vec<Lowercase>>,
                    rows: Vec<Row>,
                },
                #[cfg($is_new)]
                Fill { text: String, spans: Vec<Span> },
            }

            /// The seed gives both releases the same old values. `pick` gives each new one, and 0 is
            /// its default.
            #[allow(unused_variables, reason = "the old release picks nothing")]
            pub(super) fn sample(seed: u64, most_lines: u64, pick: &dyn Fn() -> usize) -> Shop {
                let mut rng = Rng::with_seed(seed);
                let line = |count| Line {
                    count,
                    #[cfg($is_new)]
                    limit: [Some(5), None, Some(0)][pick()],
                };
                let speed = || match () {
                    #[cfg($is_new)]
                    () if pick() > 0 => Speed::Fast,
                    () => Speed::Slow,
                };
                let length = [0, 1, 3, 24][rng.usize(..4)];
                let payments = (0..length).map(|_| match rng.u64(..6) {
                    #[cfg($is_new)]
                    _ if pick() > 0 => Payment::Cash,
                    fee @ 0..3 => Payment::Bank { fee },
                    3 => Payment::Unknown,
                    _ => Payment::Card {
                        #[cfg($is_new)]
                        fee: [1, 2, 0][pick()],
                    },
                });
                let payments = payments.collect();
                let hidden = Hidden::Flat {
                    speed: speed(),
                    line: line(rng.u64(..2)),
                };
                let strict = Strict {
                    speeds: [(speed(), Some(line(0))), (Speed::Unknown, None)]
                        .into_iter()
                        .take(rng.usize(1..3))
                        .collect(),
                    #[cfg($is_new)]
                    fee: pick() as u64,
                    #[cfg($is_new)]
                    note: [None, Some(0), Some(1)][pick()],
                };
                let lines = (0..rng.u64(..=most_lines)).map(line).collect();
                Shop::Buy {
                    payments,
                    parts: (hidden, strict, lines),
                    #[cfg($is_new)]
                    bonus: [Some(5), None, Some(0)][pick()],
                }
            }
        }
    };
}

release!(old, not(test));
release!(new, test);

#[derive(Debug, Default, PartialEq, Serialize, Deserialize)]
struct Odd {
    #[serde(default = "next_id")]
    id: u64,
    #[serde(default = "number::<1_798_560_289>")]
    seconds: u64,
    #[serde(default = "number::<20_816>")]
    day: u64,
    #[serde(default = "number::<30_000>")]
    timeout: u64,
    entries: BTreeMap<String, Option<u64>>,
    #[serde(flatten)]
    price: Price,
    #[serde(skip_deserializing, skip_serializing_if = "Option::is_none")]
    local: Option<u64>,
}

#[derive(Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(from = "RawPrice")]
struct Price {
    net: u64,
    gross: u64,
}

#[derive(Deserialize)]
struct RawPrice {
    net: u64,
    gross: Option<u64>,
}

impl From<RawPrice> for Price {
    fn from(RawPrice { net, gross }: RawPrice) -> Price {
        Price {
            net,
            gross: gross.unwrap_or(net),
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(from = "String", into = "String")]
struct Lowercase(String);

impl From<String> for Lowercase {
    fn from(text: String) -> Lowercase {
        Lowercase(text.to_lowercase())
    }
}

impl From<Lowercase> for String {
    fn from(text: Lowercase) -> String {
        text.0
    }
}

/// The default of `end` is only valid beside a `start` of 0.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(try_from = "BTreeMap<String, u64>")]
struct Span {
    start: u64,
    end: u64,
}

impl TryFrom<BTreeMap<String, u64>> for Span {
    type Error = &'static str;

    fn try_from(fields: BTreeMap<String, u64>) -> Result<Span, &'static str> {
        let start = *fields.get("start").ok_or("no start")?;
        let end = fields.get("end").copied().unwrap_or(0);
        (start <= end)
            .then_some(Span { start, end })
            .ok_or("reversed")
    }
}

/// Returns a new message in which at most one new field has a value, and true if one has.
fn new_sample(seed: u64, most_lines: u64) -> (new::Shop, bool) {
    let picks = std::cell::Cell::new(0);
    new::sample(seed, most_lines, &|| {
        picks.set(picks.get() + 1);
        0
    });
    let mut rng = Rng::with_seed(!seed);
    let count = picks.take();
    let chosen = rng.usize(..count * 3 / 2);
    let value = rng.usize(1..3);
    let pick = || value * usize::from(picks.replace(picks.get() + 1) == chosen);
    (new::sample(seed, most_lines, &pick), chosen < count)
}

fn read<P: Remote>(bytes: &[u8]) -> Result<P, String> {
    Ok(P::open(decode::<P>(bytes, None)?.0))
}

/// Encodes like a release without marks.
fn unmarked<P: Remote>(message: P) -> Vec<u8> {
    let mut bytes = Vec::new();
    P::encode(&extend::envelope(message), &mut bytes).unwrap();
    bytes
}

fn repeats(first: &[u8], second: &[u8]) -> bool {
    let mut stored = vec![0, 7];
    summarize(first, digest(first), &mut stored);
    assert_eq!(zctor_codec::decode_value(&stored[1..]), Ok(7_u8));
    let reply = reply_to(second, digest(first), &stored);
    reply.inspect(|reply| assert_eq!(reply, &[0, 7])).is_some()
}

const SEEDS: u64 = 80;

#[test]
fn old_release_reads_a_message_only_if_its_new_fields_have_defaults() {
    for seed in 0..SEEDS {
        let (message, has_value) = new_sample(seed, 3);
        let bytes = encode_stored(new_sample(seed, 3).0).unwrap();
        let expected = (!has_value).then(|| old::sample(seed, 3, &|| 0));
        let result = read::<old::Shop>(&bytes);
        assert_eq!(
            result.as_ref().ok(),
            expected.as_ref(),
            "{seed}: {message:?}: {result:?}"
        );
        assert_eq!(read(&bytes), Ok(message));
        let earlier = encode_stored(old::sample(seed, 3, &|| 0)).unwrap();
        assert_eq!(read(&earlier), Ok(new::sample(seed, 3, &|| 0)));
    }
}

#[test]
fn marks_change_neither_the_decoded_message_nor_its_digest() {
    for seed in 0..SEEDS {
        let message = || new_sample(seed, 1).0;
        let bytes = encode_stored(message()).unwrap();
        let (decoded, _) = HeldReply::decode_message::<new::Shop>(&bytes, None, false).unwrap();
        assert_eq!(
            <new::Shop as zctor::protocols::Protocol>::open(decoded),
            message()
        );
        assert_eq!(digest(&bytes), digest(&unmarked(message())));
        assert!(repeats(&bytes, &unmarked(message())), "{seed}");
        assert!(repeats(&unmarked(message()), &bytes), "{seed}");
    }
}

#[test]
fn request_is_a_repetition_only_if_its_new_fields_have_defaults() {
    for seed in 0..SEEDS / 4 {
        let (message, has_value) = new_sample(seed, 1);
        let new = encode_stored(message).unwrap();
        let old = encode_stored(old::sample(seed, 1, &|| 0)).unwrap();
        let default = encode_stored(new::sample(seed, 1, &|| 0)).unwrap();
        for other in [&old, &default] {
            assert_eq!(repeats(other, &new), !has_value, "{seed}");
            assert_eq!(repeats(&new, other), !has_value, "{seed}");
        }
        assert!(
            reply_to(&default, digest(&old), &[0, 7]).is_some(),
            "no summary: {seed}"
        );
    }
}

#[test]
fn only_constant_defaults_of_fields_are_marked() {
    for id in 0..2 {
        let entries = [("a".to_owned(), None), ("b".to_owned(), Some(0))].into();
        let odd = Odd {
            id,
            seconds: 1_798_560_289,
            day: 20_816,
            timeout: 30_000,
            entries,
            ..Odd::default()
        };
        let bytes = encode_stored(new::Shop::Odd { odd }).unwrap();
        let tree = Tree::parse(Frame::Message, &bytes).unwrap();
        let marked = tree.nodes.iter().filter(|it| it.mark != Mark::Plain);
        assert_eq!(marked.map(|it| it.key).collect::<Vec<_>>(), [b"timeout"]);
    }
}

#[test]
fn value_that_its_own_program_loses_does_not_wait_for_another_release() {
    let message = |local| new::Shop::Odd {
        odd: Odd {
            local,
            ..Odd::default()
        },
    };
    for bytes in [
        encode_stored(message(Some(1))).unwrap(),
        unmarked(message(Some(1))),
    ] {
        assert_eq!(read(&bytes), Ok(message(None)));
    }
}

/// Returns a message with so many keys and strings that any release changes, and with rows that both know
/// before the `last` one.
fn list(keys: usize, strings: usize, rows: usize, last: new::Payment) -> Vec<u8> {
    let texts = |count| (0..count).map(|it| Lowercase(format!("A{it}")));
    let payments = (0..rows)
        .map(|_| new::Payment::Bank { fee: 7 })
        .chain([last]);
    let rows = payments.enumerate().map(|(index, payment)| new::Row {
        name: index.to_string(),
        payment,
    });
    let message = new::Shop::List {
        tidied: texts(keys)
            .map(|key| (key, texts(strings).collect()))
            .collect(),
        rows: rows.collect(),
    };
    encode_stored(message).unwrap()
}

#[test]
fn loss_is_found_behind_many_other_suspects() {
    for (keys, strings, rows) in [(1, 300, 0), (270, 0, 0), (0, 0, 20)] {
        let receive = |last| read::<old::Shop>(&list(keys, strings, rows, last)).map(drop);
        assert_eq!(receive(new::Payment::Card { fee: 1 }), Ok(()));
        let error = receive(new::Payment::Card { fee: 7 }).unwrap_err();
        assert!(error.contains("`rows.fee`"), "{error}");
        let error = receive(new::Payment::Cash).unwrap_err();
        assert!(error.contains("`rows.type`"), "{error}");
    }
}

#[test]
fn message_with_too_many_suspects_is_refused() {
    let bytes = list(0, 0, 300, new::Payment::Card { fee: 7 });
    let error = read::<old::Shop>(&bytes).unwrap_err();
    assert!(error.contains("too many values"), "{error}");
    assert!(read::<new::Shop>(&bytes).is_ok());
}

#[test]
fn loss_is_found_whenever_the_clock_of_a_default_ticks() {
    let with_name = |name: &str| {
        let payment = old::Payment::Card {};
        let rows = vec![old::Row {
            name: name.to_owned(),
            payment,
        }];
        unmarked(old::Shop::List {
            tidied: BTreeMap::new(),
            rows,
        })
    };
    let bytes = list(0, 0, 0, new::Payment::Card { fee: 7 });
    // With a second unknown field, the clock can tick between two probes.
    let mut tree = Tree::parse(Frame::Message, &bytes).unwrap();
    tree.nodes[1].key = b"new";
    for tick in 0..5 {
        let calls = std::cell::Cell::new(0);
        let rewrite = |_: &[u8]| {
            Ok(with_name(if calls.replace(calls.get() + 1) < tick {
                "0"
            } else {
                "1"
            }))
        };
        let losses = Losses::find(&tree, &with_name("0"), &rewrite, RECEIVER_BUDGET);
        assert_eq!(losses.fields.len(), 2, "{tick}");
    }
}

fn fill(bytes: usize, start: u64) -> new::Shop {
    new::Shop::Fill {
        text: "x".repeat(bytes),
        spans: vec![Span { start, end: start }; 200],
    }
}

#[test]
fn marks_depend_neither_on_other_threads_nor_on_forgotten_messages() {
    let encode = |start| encode_stored(fill(0, start)).unwrap();
    forget_defaults();
    encode(1);
    let misled = encode(0);
    let fresh = std::thread::spawn(move || encode(0)).join().unwrap();
    assert_ne!(misled, fresh);
    forget_defaults();
    assert_eq!(encode(0), fresh);
}

#[test]
fn marks_do_not_push_a_message_over_the_size_limit() {
    let small = unmarked(fill(1 << 16, 0)).len();
    assert!(encode_stored(fill(1 << 16, 0)).unwrap().len() > small + 400);
    let largest = (1 << 16) + MAX_BYTES - small;
    assert!(encode_stored(fill(largest, 0)).is_ok());
    assert!(encode_stored(fill(largest + 1, 0)).is_err());
}

#[test]
fn damaged_message_causes_no_panic_and_truncated_one_is_refused() {
    let bytes = encode_stored(new::sample(1, 1, &|| 0)).unwrap();
    let mut rng = Rng::with_seed(0);
    for _ in 0..SEEDS {
        let mut damaged = bytes.clone();
        damaged[rng.usize(..bytes.len())] = rng.u8(..);
        let _ = read::<old::Shop>(&damaged);
        assert!(repeats(&damaged, &damaged));
        assert!(read::<old::Shop>(&bytes[..rng.usize(..bytes.len() / 2)]).is_err());
    }
}
