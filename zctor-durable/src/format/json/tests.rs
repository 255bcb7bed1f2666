use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::fmt::Debug;
use std::net::IpAddr;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::state::decode_state;
use super::{decode_key, encode_key, encode_state, load_state, shard_of, spelling};

macro_rules! types {
    ($($item:item)*) => {$(
        #[derive(Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
        $item
    )*};
}

types! {
    struct Field<T> { value: T }
    struct Id(String);
    struct Unit;
    enum Plan { Free, Paid { seats: u8 }, Trial(u8, u8) }
    #[serde(untagged)]
    enum Loose { Number(u32), Text(String) }
    #[serde(tag = "type")]
    enum Tagged { Open(Lenient), Closed }
    #[serde(untagged)]
    enum Untagged { Only(Lenient) }
    struct Flat { #[serde(flatten)] inner: Lenient, big: u128 }
    struct Lenient {
        #[serde(alias = "title")]
        name: String,
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        tags: Vec<String>,
        #[serde(default)]
        count: u8,
    }
}

#[track_caller]
fn comes_back<S: Serialize + DeserializeOwned + PartialEq + Debug>(state: S) {
    assert_eq!(load_state(&encode_state(&state).unwrap()), Ok(state));
}

#[track_caller]
fn fails<T: Debug>(result: Result<T, String>, start: &str) {
    let error = result.unwrap_err();
    assert!(error.starts_with(start), "{error}");
}

#[track_caller]
fn refused<T: Serialize + DeserializeOwned>(value: T, start: &str) {
    fails(encode_state(&Field { value }), start);
}

#[test]
fn extreme_values_come_back_exactly() {
    comes_back((u64::MAX, u128::MAX, i128::MIN, "a\0b".to_owned(), 'é'));
    comes_back((f64::MAX, 5e-324, 0.1 + 0.2, f32::MAX, 0.1_f32));
    let zero: f64 = decode_state(&encode_state(&-0.0).unwrap()).unwrap();
    assert!(zero.is_sign_negative());
}

#[test]
fn usual_collections_come_back() {
    comes_back(
        (0..100)
            .map(|n| (n % 2 == 0).then_some(n))
            .collect::<HashSet<_>>(),
    );
    comes_back(HashMap::from([(u128::MAX, Unit), (1, Unit)]));
    comes_back(HashMap::from([(i128::MIN, ())]));
    comes_back(HashMap::from([(true, Plan::Trial(1, 2))]));
    comes_back(HashMap::from([(Plan::Free, 'a')]));
    comes_back(HashMap::from([('a', Some(Some(1)))]));
    comes_back(HashMap::from([(Id("a".into()), Tagged::Closed)]));
    comes_back(HashMap::from([(IpAddr::from([192, 0, 2, 1]), 1)]));
    comes_back(json!({"a": [1, -1, 1.0, null, {"b": "c"}]}));
}

#[test]
fn value_that_json_lacks_is_refused_with_path() {
    refused([0.0, f64::NAN], "field `value[1]`: JSON has no NaN");
    let prices = BTreeMap::from([("a\n".to_owned(), f32::INFINITY)]);
    refused(prices, "field `value.*`: JSON has no NaN");
    refused(Some(None::<u8>), "field `value`: `Some(None)`");
    refused(Some(Unit), "field `value`: `Some(None)`");
    refused(Some(Value::Null), "field `value`: `Some(None)`");
    refused(Ok::<_, ()>(Some(())), "field `value.Ok`: `Some(None)`");
    refused(
        HashMap::from([((1, 2), 3)]),
        "field `value`: the key of a map",
    );
}

#[test]
fn value_that_would_change_is_refused_with_path() {
    #[derive(Serialize, Deserialize)]
    struct Lossy {
        #[serde(default = "five", skip_serializing_if = "Option::is_none")]
        limit: Option<u8>,
    }
    fn five() -> Option<u8> {
        Some(5)
    }
    let map = HashMap::from([(Loose::Number(1), 0)]);
    refused(map, "field `value.*`: it would be loaded as another");
    let list = [Lossy { limit: Some(1) }, Lossy { limit: None }];
    refused(list, "field `value[1]`: it would be loaded as another");
}

#[test]
fn untagged_variant_that_would_come_back_as_another_is_refused() {
    types! {
        struct Credit { cents: u64 }
        struct Debit { cents: u64 }
        struct Gain(u64);
        struct Loss(u64);
        enum Sent { Pending }
        enum Received { Pending }
        #[serde(untagged)]
        enum Either<A, B> { First(A), Second(B) }
    }
    let changed = "field `value`: it would be loaded as another";
    comes_back(Either::<_, Debit>::First(Credit { cents: 1 }));
    refused(Either::<Credit, _>::Second(Debit { cents: 1 }), changed);
    refused(Either::<Gain, _>::Second(Loss(1)), changed);
    refused(Either::<Sent, _>::Second(Received::Pending), changed);
    comes_back(Either::<Credit, _>::Second(Loss(1)));
    // The number stays the same, so programs may rely on this.
    encode_state(&Either::<u8, u64>::Second(1)).unwrap();
}

#[test]
fn intended_change_of_type_is_accepted() {
    types! {
        struct Old { cents: u64 }
        struct New { cents: u64 }
        #[serde(tag = "type")]
        enum Order { #[serde(skip_deserializing)] V1(Old), #[serde(alias = "V1")] V2(New) }
        #[serde(rename = "New")]
        struct Renamed { cents: u64 }
        #[serde(transparent)]
        struct Wrapper(New);
        #[serde(untagged)]
        enum Handovers<T> { KindShards(New), #[serde(skip_deserializing)] Shared(T) }
    }
    encode_state(&Order::V1(Old { cents: 1 })).unwrap();
    encode_state(&Handovers::Shared(Renamed { cents: 1 })).unwrap();
    encode_state(&Handovers::Shared(Wrapper(New { cents: 1 }))).unwrap();
    let error = encode_state(&Handovers::Shared(Old { cents: 1 })).unwrap_err();
    assert!(error.contains("one `#[serde(rename"), "{error}");
}

#[test]
fn state_that_cannot_be_loaded_is_refused() {
    #[derive(Default, Serialize, Deserialize)]
    struct Required {
        #[serde(skip_serializing_if = "Vec::is_empty")]
        tags: Vec<u8>,
    }
    #[derive(Default, Serialize, Deserialize)]
    struct WriteOnly {
        #[serde(skip_deserializing)]
        total: u8,
    }
    let missing = "field `value`: it could not be loaded again (missing field `tags`";
    refused(Required::default(), missing);
    refused(
        WriteOnly::default(),
        "field `value.total`: it is written but",
    );
}

#[test]
fn deep_state_is_refused_without_stack_overflow() {
    #[derive(Serialize, Deserialize)]
    struct Chain(Option<Box<Chain>>);
    let nested = |depth| (0..depth).fold(json!(1), |inner, _| Value::Array(vec![inner]));
    comes_back(nested(127));
    fails(encode_state(&nested(128)), "field `[0][0]");
    let mut chain = (0..100_000).fold(Chain(None), |inner, _| Chain(Some(Box::new(inner))));
    fails(encode_state(&chain), "it is nested");
    // The derived drop would recurse.
    while let Some(inner) = chain.0 {
        chain = *inner;
    }
}

#[test]
fn unknown_field_is_refused_unless_null() {
    let decode = decode_state::<Field<Vec<Plan>>>;
    let with =
        |new| format!(r#"{{"value":["Free",{{"Paid":{{"a":null,"new":{new},"seats":1}}}}]}}"#);
    assert!(decode(&with("null")).is_ok() && decode(&with("\n null")).is_ok());
    for value in ["0", "[null]", "\"null\"", "{}"] {
        fails(
            decode(&with(value)),
            "field `value[1].Paid.new`: this version",
        );
    }
}

#[test]
fn invalid_json_is_refused_with_path() {
    let decode = decode_state::<Field<Vec<u8>>>;
    fails(
        decode(r#"{"value":[1,"a"]}"#),
        "field `value[1]`: invalid type",
    );
    fails(decode(r#"{"value":[]} 1"#), "trailing characters");
    let name = "\\u001b".repeat(10_000);
    let error = decode(&format!(r#"{{"{name}":1}}"#)).unwrap_err();
    assert!(error.len() < 2000 && !error.contains('\x1b') && error.contains("::version"));
}

#[test]
fn buffered_types_refuse_only_unknown_fields() {
    fn check<S: Serialize + DeserializeOwned + Debug>(own: &str) {
        let load =
            |fields| load_state::<Field<[S; 1]>>(&format!(r#"{{"value":[{{{own}{fields}}}]}}"#));
        load(r#""title":"a\":{","tags":[]"#).unwrap();
        load(r#""name":"a","new":null"#).unwrap();
        fails(
            load(r#""title":"a","new":{"b":1}"#),
            "field `value[0].new`: this version",
        );
        fails(
            load(r#""new" : 1,"name":"a""#),
            "field `value[0].new`: this version",
        );
    }
    check::<Lenient>("");
    check::<Flat>(&format!(r#""big":{},"#, u128::MAX));
    check::<Tagged>(r#""type":"Open","#);
    check::<Untagged>("");
}

#[track_caller]
fn has_text<K: Serialize + DeserializeOwned + Eq + Debug>(key: K, text: &str) {
    assert_eq!(&*encode_key(&key).unwrap(), text);
    assert_eq!(decode_key(text), Ok(key));
}

#[test]
fn known_keys_keep_their_texts() {
    for text in [
        "alice",
        "",
        "Ж 東京",
        "42",
        "null",
        "[1]",
        "a\"\\\n",
        " \"a\"",
    ] {
        has_text(text.to_owned(), text);
        has_text(Id(text.to_owned()), text);
    }
    has_text("a\0".to_owned(), r#""a\u0000""#);
    has_text("\"a\"".to_owned(), r#""\"a\"""#);
    has_text(-42, "-42");
    has_text(u128::MAX, "340282366920938463463374607431768211455");
    has_text((), "null");
    has_text(true, "true");
    has_text('7', "7");
    has_text(("a".to_owned(), 1), r#"["a",1]"#);
    has_text(Field { value: 1 }, r#"{"value":1}"#);
    has_text(Plan::Free, "Free");
    has_text(Plan::Paid { seats: 2 }, r#"{"Paid":{"seats":2}}"#);
    has_text(IpAddr::from([192, 0, 2, 1]), "192.0.2.1");
}

#[test]
fn key_without_its_own_text_is_refused() {
    has_text(Loose::Text("1".into()), "1");
    fails(
        encode_key(&Loose::Number(1)),
        "its text would be loaded as another",
    );
    fails(encode_key(&BTreeMap::from([(1, 2)])), "equal maps");
    fails(encode_key(&[json!(0.0)]), "field `[0]`: equal floats");
    fails(decode_key::<u8>(" 1"), "the text changes");
    fails(decode_key::<u8>("alice"), "invalid type");
}

#[test]
fn key_with_a_random_order_is_always_refused() {
    for _ in 0..200 {
        let error = encode_key(&(1, HashSet::from([1, 2]))).unwrap_err();
        assert!(error.contains("with a `BTreeSet`"), "{error}");
    }
    has_text(HashSet::from([1]), "[1]");
    has_text(BTreeSet::from([2, 1]), "[1,2]");
}

#[test]
fn strings_and_integers_need_no_spelling() {
    assert!(spelling::<String>().is_none() && spelling::<u64>().is_none());
    assert_eq!(spelling().unwrap()(&Id("a".into())).unwrap(), "a");
}

#[test]
fn key_beyond_512_bytes_is_refused() {
    for text in ["a".repeat(512), "\n".repeat(512), "é".repeat(256)] {
        has_text(text.clone(), &text);
        fails(encode_key(&(text + "a")), "it is longer than 512");
    }
    fails(encode_key(&"\0".repeat(100)), "it is longer than 512");
    fails(encode_key(&vec![(); 1 << 24]), "it is longer than 512");
}

#[test]
fn known_keys_keep_their_shards() {
    assert_eq!(
        ["", "alice", "bob", "42", "東京"].map(shard_of),
        [245, 197, 110, 164, 233]
    );
}

#[test]
fn similar_keys_fill_shards_evenly() {
    let mut counts = [0; 256];
    (0..25_600).for_each(|n| counts[usize::from(shard_of(&format!("customer-{n}")))] += 1);
    assert!(counts.iter().all(|count| (60..140).contains(count)));
}
