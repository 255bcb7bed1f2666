//! Numbers and strings. The kinds follow from these lists of values, so changing a list changes users' files.

use super::place::{Place, echo_of, keeps};
use crate::changes::shapes::data::Data;
use crate::changes::shapes::section::name_at;
use crate::format::json::fnv;

const INTEGERS: [(&str, i128, i128); 8] = [
    ("u64", 0, u64::MAX as i128),
    ("i64", i64::MIN as i128, i64::MAX as i128),
    ("u32", 0, u32::MAX as i128),
    ("i32", i32::MIN as i128, i32::MAX as i128),
    ("u16", 0, u16::MAX as i128),
    ("i16", i16::MIN as i128, i16::MAX as i128),
    ("u8", 0, u8::MAX as i128),
    ("i8", i8::MIN as i128, i8::MAX as i128),
];
const LEAST: i128 = i64::MIN as i128;
const MOST: i128 = u64::MAX as i128;

/// For the types that are parsed from a string.
const TEXTS: [&str; 23] = [
    "abc",
    "67e55044-10b1-426f-9247-bb680e5fe0c8",
    "2001-02-03T04:05:06.789Z",
    "2001-02-03T04:05:06+02:00",
    "2001-02-03T04:05:06+00:00[UTC]",
    "2001-02-03T04:05:06",
    "2001-02-03",
    "04:05:06",
    "PT1H2M",
    "12.50",
    "12",
    "a",
    "EUR",
    "UTC",
    "Mon",
    "ann@example.com",
    "https://example.com/a",
    "192.0.2.1",
    "192.0.2.1:80",
    "2001:db8::1",
    "1.2.3",
    "01ARZ3NDEKTSV4RRFFQ69G5FAV",
    "YWJj",
];

pub(super) fn candidates() -> impl Iterator<Item = Data> {
    let plain = [
        Data::Integer(1),
        Data::Bool(true),
        Data::Float(0.5),
        Data::Integer(0),
        wide(1),
    ];
    plain.into_iter().chain(TEXTS.map(Data::text))
}

/// MessagePack has an integer of 128 bits as bytes.
fn wide(number: i128) -> Data {
    Data::Bytes(number.to_be_bytes().to_vec())
}

/// Returns the least and the greatest value of a kind that is a plain integer.
pub(in crate::changes::shapes) fn range(kind: &str) -> Option<(i128, i128)> {
    let (_, least, most) = INTEGERS.into_iter().find(|(name, ..)| *name == kind)?;
    Some((least, most))
}

/// Returns the kind and some samples of the type that has written `base`, or None if it has parts.
pub(super) fn describe(path: &str, place: Place<'_>, base: &Data) -> Option<(String, Vec<Data>)> {
    // Fields get different values, so that a view or an upgrade that mixes them up gives another result.
    let number = i128::from(2 + fnv(path.bytes()) % 97);
    let (kind, samples) = match base {
        Data::Integer(base) => return Some(integer(place, *base, number)),
        Data::Text(_) => return Some(text(path, place, base)),
        Data::Bool(_) => (
            "bool",
            vec![Data::Bool(number % 2 == 0), Data::Bool(number % 2 == 1)],
        ),
        Data::Float(_) => {
            let kind = if keeps(place, &Data::Float(0.1)) {
                "f64"
            } else {
                "f32"
            };
            (
                kind,
                [number as f64 + 0.25, 0.0, -0.5].map(Data::Float).to_vec(),
            )
        }
        Data::Bytes(_) if keeps(place, &Data::Bytes(vec![1])) => {
            ("bytes", vec![Data::Bytes(vec![1, 255])])
        }
        Data::Bytes(_) => ("128 bits", vec![wide(number), wide(-1)]),
        // `SystemTime` and `Duration` are leaves. Exploring their fields would find ranges that depend on the
        // platform.
        _ => match base.names()[..] {
            [seconds @ "secs_since_epoch", nanos @ "nanos_since_epoch"] => {
                ("SystemTime", time(seconds, 1_000_000_000 + number, nanos))
            }
            [seconds @ "secs", nanos @ "nanos"] => ("Duration", time(seconds, number, nanos)),
            _ => return None,
        },
    };
    let mut kept = Vec::from_iter(
        samples
            .iter()
            .filter(|sample| keeps(place, sample))
            .cloned(),
    );
    if kept == samples {
        return Some((kind.to_owned(), samples));
    }
    kept.push(base.clone());
    Some((format!("restricted {kind}"), kept))
}

fn time(seconds: &str, count: i128, nanos: &str) -> Vec<Data> {
    let whole = Data::entry(&Data::text(seconds), &Data::Integer(count));
    vec![whole.plus(&Data::text(nanos), &Data::Integer(5_000_000))]
}

fn integer(place: Place<'_>, base: i128, number: i128) -> (String, Vec<Data>) {
    let has = |value: i128| (LEAST..=MOST).contains(&value) && keeps(place, &Data::Integer(value));
    let samples = |values: &[i128]| {
        Vec::from_iter(
            values
                .iter()
                .filter(|value| has(**value))
                .map(|value| Data::Integer(*value)),
        )
    };
    for (kind, least, most) in INTEGERS {
        if has(most) && has(least) && !has(most + 1) && !has(least - 1) && has(number) {
            // The samples stay small, because extreme values would overflow in upgrades and views. The kind's
            // name, such as `u32`, already records the range.
            return (kind.to_owned(), samples(&[number, 0, -number]));
        }
    }
    let bound = |mut outside: i128| {
        let mut inside = base;
        while inside.abs_diff(outside) > 1 {
            let middle = inside.midpoint(outside);
            if has(middle) {
                inside = middle;
            } else {
                outside = middle;
            }
        }
        inside
    };
    let least = bound(LEAST - 1);
    let most = bound(MOST + 1);
    if most < 1_000 {
        // An enum that is written as a number can have gaps.
        let all = Vec::from_iter((-1..1_000).filter(|value| has(*value)));
        if all.len() <= 32 {
            return (format!("integer of {all:?}"), samples(&all));
        }
    }
    (
        format!("integer {least}..={most}"),
        samples(&[number, base]),
    )
}

fn text(path: &str, place: Place<'_>, base: &Data) -> (String, Vec<Data>) {
    let unusual = [
        Data::text(""),
        Data::text(" Aä ?\n"),
        Data::Text("a".repeat(5_000)),
    ];
    if unusual.iter().all(|value| keeps(place, value)) {
        let sample = match name_at(path) {
            Some(name) => format!("Some {name}"),
            None => format!("Text {}", fnv(path.bytes()) % 100),
        };
        return ("string".to_owned(), vec![Data::Text(sample)]);
    }
    let lengths = [8, 16, 32, 64, 128, 256, 1_024].map(|length| Data::Text("z".repeat(length)));
    let mut echoes = Vec::new();
    for value in TEXTS.map(Data::text).iter().chain(&lengths).chain(&unusual) {
        let echo =
            echo_of(place, value).filter(|echo| echo.as_text().is_some() && !echoes.contains(echo));
        echoes.extend(echo);
    }
    // One word, such as a currency or a fallback, suggests an enum whose other words are unknown.
    let is_word = matches!(&echoes[..], [Data::Text(only)] if only.len() != 1 && !only.contains(|it: char| it.is_ascii_digit() || it == '.'));
    let Some(first) = echoes.first().filter(|_| !is_word) else {
        return ("text".to_owned(), vec![base.clone()]);
    };
    let digest = fnv(Data::List(echoes.clone()).to_string().bytes()) as u16;
    let kind = format!("text like {first} ({digest:04x})").replace(';', ",");
    echoes.truncate(2);
    (kind, echoes)
}
