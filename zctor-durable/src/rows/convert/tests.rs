//! The column and the cell of each type, which are a stored format, and the rows that are refused.

use std::collections::{BTreeMap, HashMap};
use std::fmt::Debug;
use std::net::Ipv4Addr;
use std::num::NonZeroU16;
use std::str::FromStr;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use chrono::{DateTime, FixedOffset, NaiveDate, NaiveDateTime, Utc};
use serde::{Deserialize, Serialize};
use serde_json::json;
use uuid::Uuid;

use super::fields::RowField;
use super::probe::{ProbedColumn, probe};
use super::{decode, encode, order};
use crate::Row;
use crate::backend::table::layout::{Column, KEY, SEQ, Table};
use crate::backend::table::text::{DAY, format_time, parse_time};
use crate::backend::table::value::Value::{Bytes, Integer, Null, Time};
use crate::backend::table::value::{Float, Type, Value};
use crate::format::json::encode_key;

const MIDNIGHT: i64 = 1_709_164_800_000_000;

#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Wrapped<T>(T);

#[derive(Debug, PartialEq, Serialize, Deserialize)]
#[serde(transparent)]
struct Transparent<T>(T);

#[derive(Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Status {
    SoldOut,
    Failed(String),
    Held { seats: u8 },
}

#[derive(Debug, PartialEq, Row)]
#[row(table = "order", index(placed), index(customer, r#type))]
struct Order {
    customer: String,
    r#type: Option<Status>,
    placed: SystemTime,
    notes: Vec<String>,
}

fn order(customer: usize, note: usize) -> Order {
    Order {
        customer: "a".repeat(customer),
        r#type: Some(Status::SoldOut),
        placed: UNIX_EPOCH,
        notes: vec!["b".repeat(note)],
    }
}

fn orders<K: RowField>() -> Table {
    Table::of::<Order, K>("Shop", None).unwrap()
}

fn column<T: RowField>() -> Column {
    let ProbedColumn {
        of, is_nullable, ..
    } = probe::<T>();
    Column {
        name: String::new(),
        of,
        is_nullable,
    }
}

fn cell<T: RowField>(value: &T) -> Result<Value, String> {
    encode::cell(&column::<T>(), value)
}

fn text(text: &str) -> Value {
    Value::Text(text.to_owned())
}

fn parse<T: FromStr<Err: Debug>>(text: &str) -> T {
    text.parse().unwrap()
}

/// Checks the type alone, and inside of an `Option` and of newtypes.
#[track_caller]
fn pin<T: RowField + Debug + PartialEq>(value: T, of: Type, expected: Value) {
    #[track_caller]
    fn check<T: RowField + Debug + PartialEq>(value: &T, of: (Type, bool), expected: &Value) {
        let column = column::<T>();
        assert_eq!((column.of, column.is_nullable), of);
        assert_eq!(cell(value).as_ref(), Ok(expected));
        assert_eq!(decode::cell(&column, expected).as_ref(), Ok(value));
    }
    check(&value, (of, false), &expected);
    for (value, expected) in [(Some(Transparent(value)), expected), (None, Null)] {
        check(&Wrapped(value), (of, true), &expected);
    }
}

#[track_caller]
fn assert_refused<T: Debug>(result: Result<T, String>, part: &str) {
    let error = result.unwrap_err();
    assert!(error.contains(part), "{error}");
}

#[test]
fn number_gets_the_smallest_column() {
    pin(true, Type::Boolean, Value::Boolean(true));
    pin(i8::MIN, Type::Smallint, Integer(-128));
    pin(u8::MAX, Type::Smallint, Integer(255));
    pin(i16::MIN, Type::Smallint, Integer(-32_768));
    pin(u16::MAX, Type::Integer, Integer(65_535));
    pin(NonZeroU16::MIN, Type::Integer, Integer(1));
    pin(i32::MIN, Type::Integer, Integer(-1 << 31));
    pin(u32::MAX, Type::Bigint, Integer((1 << 32) - 1));
    pin(i64::MIN, Type::Bigint, Integer(i64::MIN));
    pin(u64::MAX / 2, Type::Bigint, Integer(i64::MAX));
    pin(7_usize, Type::Bigint, Integer(7));
    pin(0.1_f32, Type::Real, Value::Float(Float(0.1_f32.into())));
    pin(0.1_f64, Type::Double, Value::Float(Float(0.1)));
}

#[test]
fn strings_and_enums_are_text() {
    pin("{ä".to_owned(), Type::Text, text("{ä"));
    pin('ä', Type::Text, text("ä"));
    pin(Ipv4Addr::LOCALHOST, Type::Text, text("127.0.0.1"));
    pin(Status::SoldOut, Type::Text, text("sold_out"));
    pin(
        Status::Failed("a".into()),
        Type::Text,
        text(r#"{"failed":"a"}"#),
    );
    pin(
        Status::Held { seats: 2 },
        Type::Text,
        text(r#"{"held":{"seats":2}}"#),
    );
}

#[test]
fn bytes_and_uuids_have_their_columns() {
    pin(vec![0_u8, 255], Type::Bytea, Bytes(vec![0, 255]));
    pin([0_u8, 255], Type::Bytea, Bytes(vec![0, 255]));
    pin(Box::<[u8]>::default(), Type::Bytea, Bytes(vec![]));
    pin(bytes::Bytes::from("a"), Type::Bytea, Bytes(vec![97]));
    let bytes = *b"\0\xff23456789abcdef";
    pin(Uuid::from_bytes(bytes), Type::Uuid, Value::Uuid(bytes));
}

#[test]
fn times_have_their_columns() {
    let (date, local) = ("2024-02-29", "2024-02-29T00:00:01.5");
    let (utc, time) = (&format!("{local}Z"), || Time(MIDNIGHT + 1_500_000));
    pin(
        UNIX_EPOCH + Duration::from_millis(1_709_164_801_500),
        Type::Timestamptz,
        time(),
    );
    pin(parse::<jiff::Timestamp>(utc), Type::Timestamptz, time());
    pin(parse::<DateTime<Utc>>(utc), Type::Timestamptz, time());
    pin(
        parse::<DateTime<FixedOffset>>("2024-02-28T20:30:01.5-03:30"),
        Type::Timestamptz,
        time(),
    );
    pin(parse::<NaiveDateTime>(local), Type::Timestamp, time());
    pin(
        parse::<jiff::civil::DateTime>(local),
        Type::Timestamp,
        time(),
    );
    pin(parse::<NaiveDate>(date), Type::Date, Time(MIDNIGHT));
    pin(parse::<jiff::civil::Date>(date), Type::Date, Time(MIDNIGHT));
    let zoned = "2024-02-29T00:00:00+01:00[Europe/Paris]";
    pin(parse::<jiff::ZonedDateTime>(zoned), Type::Text, text(zoned));
}

#[test]
fn nanoseconds_are_cut_towards_the_past() {
    assert_eq!(
        cell(&(UNIX_EPOCH + Duration::from_nanos(1_999))),
        Ok(Time(1))
    );
    assert_eq!(cell(&DateTime::from_timestamp_nanos(-1)), Ok(Time(-1)));
}

#[test]
fn texts_of_times_agree_with_jiff() {
    for micros in (-719_162..2_932_890).step_by(97).map(|day| day * (DAY - 7)) {
        let expected = format!("{:.6}", jiff::Timestamp::from_microsecond(micros).unwrap());
        assert_eq!(format_time(Type::Timestamptz, micros), expected);
        assert_eq!(parse_time(&expected), Some(micros));
    }
}

#[test]
fn other_types_are_json() {
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    #[serde(tag = "kind")]
    enum Tagged {
        Card,
    }
    #[derive(Serialize, Deserialize)]
    struct Endless(Option<Box<Endless>>);

    pin(vec![1_u16], Type::Jsonb, text("[1]"));
    pin((1_u8, 2_u8), Type::Jsonb, text("[1,2]"));
    pin(Tagged::Card, Type::Jsonb, text(r#"{"kind":"Card"}"#));
    pin(Duration::ZERO, Type::Jsonb, text(r#"{"nanos":0,"secs":0}"#));
    pin(u128::MAX, Type::Jsonb, text(&u128::MAX.to_string()));
    pin(json!(null), Type::Jsonb, text("null"));
    pin(json!(r"\u0000"), Type::Jsonb, text(r#""\\u0000""#));
    let map = HashMap::from([(3, 0), (1, 0), (2, 0)]);
    pin(map, Type::Jsonb, text(r#"{"1":0,"2":0,"3":0}"#));
    assert_eq!(column::<Endless>().of, Type::Jsonb);
}

#[test]
fn json_in_the_form_of_jsonb_is_read() {
    let json = text(&format!("[1{}, 2]", "0".repeat(300)));
    assert_eq!(decode::cell(&column::<[f64; 2]>(), &json), Ok([1e300, 2.0]));
}

#[test]
fn value_that_a_store_cannot_keep_is_refused() {
    assert_refused(cell(&'\0'), "NUL");
    assert_refused(cell(&vec!['\0']), "NUL");
    assert_refused(cell(&BTreeMap::from([('\0', 1)])), "NUL");
    assert_refused(cell(&f32::NAN), "NaN");
    assert_refused(cell(&vec![f64::INFINITY]), "infinity");
    assert_refused(cell(&(1_u64 << 63)), "`i64::MAX`");
    assert_refused(cell(&Some(None::<u8>)), "`Some(None)`");
    assert_refused(cell(&NaiveDate::MAX), "9999");
    assert_refused(cell(&jiff::civil::date(0, 12, 31)), "9999");
    assert_refused(cell(&(UNIX_EPOCH + Duration::from_secs(1 << 38))), "9999");
    assert_refused(cell(&(UNIX_EPOCH - Duration::from_secs(1))), "UNIX_EPOCH");
    let nested = |depth| (0..depth).fold(json!(1), |inner, _| json!([inner]));
    assert!(cell(&nested(127)).is_ok());
    assert_refused(cell(&nested(128)), "nested");
}

#[test]
fn json_that_its_type_cannot_read_is_refused() {
    #[derive(Serialize, Deserialize)]
    struct Tags {
        #[serde(skip_serializing_if = "Vec::is_empty")]
        all: Vec<u8>,
    }
    #[derive(Row)]
    #[row(table = "posts")]
    struct Post {
        tags: Tags,
    }

    let table = Table::of::<Post, u8>("Blog", None).unwrap();
    let tags = Tags { all: Vec::new() };
    assert_refused(
        table.encode(Integer(1), 0, &Post { tags }),
        "`tags`, the value cannot be read",
    );
}

#[test]
fn derived_table_has_the_fields_and_indexes_in_order() {
    let table = orders::<u64>();
    assert_eq!(
        table.names(&[0, 1, 2, 3]),
        ["key", "seq", "customer", "type"]
    );
    assert_eq!(table.indexes[Order::BY_CUSTOMER_TYPE.0], [2, 3, KEY, SEQ]);
    let mut cells = table.encode(Integer(7), 1, &order(1, 1)).unwrap().to_vec();
    assert_eq!(table.decode(&cells), Ok(order(1, 1)));
    cells[2] = Null;
    assert_refused(
        table.decode::<Order>(&cells),
        "`customer`, the value is null",
    );
}

#[test]
fn large_row_or_index_entry_is_refused() {
    let table = orders::<String>();
    let encode = |order| table.encode(text(&"k".repeat(512)), 0, &order);
    assert!(encode(order(1_992, 100_000)).is_ok());
    assert_refused(
        encode(order(1_993, 0)),
        "`customer`, the fields of its index have 2001",
    );
    assert_refused(encode(order(1, 1 << 20)), "`notes`, the row has");
    assert!(table.value(2, &"a".repeat(3_000)).is_ok());
}

#[test]
fn index_without_an_order_is_refused() {
    #[derive(Row)]
    #[row(table = "posts", index(tags))]
    struct Post {
        tags: Vec<String>,
    }
    #[derive(Row)]
    #[row(table = "talks", index(at))]
    struct Talk {
        at: Option<jiff::ZonedDateTime>,
    }

    assert_refused(
        Table::of::<Post, u8>("K", None),
        "`posts` cannot have an index on `tags`",
    );
    assert_refused(Table::of::<Talk, u8>("K", None), "`Timestamp`");
}

#[test]
fn range_is_refused_unless_the_column_sorts_like_its_type() {
    /// Asks for a `String`, as a transparent newtype does.
    #[derive(Clone, Serialize, Deserialize)]
    #[serde(try_from = "String", into = "String")]
    struct Build(u32);

    impl TryFrom<String> for Build {
        type Error = std::num::ParseIntError;

        fn try_from(text: String) -> Result<Build, Self::Error> {
            text.parse().map(Build)
        }
    }

    impl From<Build> for String {
        fn from(build: Build) -> String {
            build.0.to_string()
        }
    }

    #[derive(Serialize, Deserialize)]
    enum Level {
        Info,
        #[serde(other)]
        Unknown,
    }

    /// Has the path of the real type, and refuses short strings as that does.
    mod ulid {
        #[derive(serde::Serialize, serde::Deserialize)]
        #[serde(try_from = "String")]
        pub(super) struct Ulid(String);

        impl TryFrom<String> for Ulid {
            type Error = &'static str;

            fn try_from(text: String) -> Result<Ulid, Self::Error> {
                (text.len() == 26)
                    .then_some(Ulid(text))
                    .ok_or("invalid length")
            }
        }
    }

    macro_rules! pin {
        ($is_ordered:literal: $($type:ty),*) => {$(
            let result = order::check::<$type>(&column::<$type>());
            assert_eq!(result.is_ok(), $is_ordered, stringify!($type));
        )*};
    }
    pin!(true: bool, u64, f32, Vec<u8>, Uuid, SystemTime, NaiveDate, DateTime<FixedOffset>);
    pin!(true: String, char, Box<str>, Option<Wrapped<String>>, Transparent<String>);
    pin!(true: chrono::NaiveTime, Option<jiff::civil::Time>, Option<ulid::Ulid>);
    pin!(false: Status, Option<Wrapped<Status>>, Level, Result<u8, u8>, Build, Ipv4Addr);
    pin!(false: std::path::PathBuf, chrono::Weekday, jiff::SignedDuration);
    pin!(false: std::cmp::Reverse<u32>, Option<std::cmp::Reverse<String>>);
}

#[test]
fn key_comes_back_from_its_column() {
    #[track_caller]
    fn pin<K: RowField + Eq>(key: K, of: Type, value: Value) {
        let (table, stored) = (orders::<K>(), encode_key(&key).unwrap());
        assert_eq!(table.columns[KEY].of, of);
        assert_eq!(table.stored_key(&value), *stored);
        assert_eq!(table.key_value(&stored), Ok(value));
    }
    pin(-7_i16, Type::Smallint, Integer(-7));
    pin(Wrapped(7_u64), Type::Bigint, Integer(7));
    pin(Uuid::max(), Type::Uuid, Value::Uuid([255; 16]));
    for string in ["", "42", "\"ann\"\n"] {
        pin(string.to_owned(), Type::Text, text(string));
    }
    pin((1, 'a'), Type::Text, text(r#"[1,"a"]"#));
    pin(None::<u8>, Type::Text, text("null"));
    pin(7_u128, Type::Text, text("7"));
    assert_refused(
        orders::<u64>().key_value(&u64::MAX.to_string()),
        "`i64::MAX`",
    );
    assert_refused(
        orders::<char>().key_value(&encode_key(&'\0').unwrap()),
        "NUL",
    );
}
