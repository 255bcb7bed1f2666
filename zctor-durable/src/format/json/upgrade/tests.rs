//! These tests also pass with the features `preserve_order` and `arbitrary_precision` of serde_json.

use std::cell::Cell;
use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::upgrade_text;
use crate::format::json::load_state;

const BIG: u128 = 25_000_000_000_000_000_001;

fn edited(json: &str, edit: impl Fn(&mut Value)) -> Result<String, String> {
    let change = |mut value| {
        edit(&mut value);
        Ok(value)
    };
    upgrade_text(json, &change, |text| Ok(text.to_owned()))
}

fn remove(object: &mut Value, key: &str) -> Value {
    object.as_object_mut().unwrap().remove(key).unwrap()
}

fn rounds_numbers() -> bool {
    serde_json::from_str::<Value>(&BIG.to_string())
        .unwrap()
        .is_f64()
}

/// Texts that a `Value` would change or refuse.
fn delicate() -> Vec<String> {
    let nested = |depth| "[".repeat(depth) + &"]".repeat(depth);
    let texts = [
        r#"{"type":"Open","data":{"7":1}}"#,
        r#"{"z":1,"a":{"y":2,"b":3},"m":[{"y":2,"b":3},{"b":3,"y":2}]}"#,
        r#"{"k":1,"j":2,"k":3}"#,
        "[25000000000000000001,25000000000000000002,2.5e19,-25000000000000000001]",
        "[-0.0,0.0,-0,5e-324,1.7976931348623157e308,0.1,1.10,1E2]",
        r#"{ "raw" : [ 1e999, 0.1000000000000000000001, "\u0041\ud800", {"\ud800":1} ] }"#,
        r#"{"$serde_json::private::Number":"x","$serde_json::private::RawValue":1}"#,
    ];
    let numbers = [
        u128::MAX.to_string(),
        i128::MIN.to_string(),
        "9".repeat(400),
    ];
    let deep = [nested(126), nested(127), nested(100_000)];
    texts
        .map(str::to_owned)
        .into_iter()
        .chain(numbers)
        .chain(deep)
        .collect()
}

#[test]
fn upgrade_that_changes_nothing_keeps_the_text() {
    for json in delicate() {
        assert_eq!(edited(&json, |_| {}), Ok(json));
    }
}

#[test]
fn part_keeps_its_text_beside_a_change_and_when_it_moves() {
    for part in delicate() {
        let json = format!(r#"{{"part":{part},"count":1}}"#);
        let beside = edited(&json, |state| state["count"] = json!(2));
        assert_eq!(beside, Ok(format!(r#"{{"part":{part},"count":2}}"#)));
        let json = format!(r#"{{"part":{part}}}"#);
        let renamed = edited(&json, |state| state["new"] = remove(state, "part"));
        assert_eq!(renamed, Ok(format!(r#"{{"new":{part}}}"#)));
        let moved = edited(&json, |state| {
            state["new"] = Value::Array(vec![json!(0), remove(state, "part")]);
        });
        assert_eq!(moved, Ok(format!(r#"{{"new":[0,{part}]}}"#)));
    }
}

#[test]
fn integers_with_one_nearest_float_are_swapped_and_copied_exactly() {
    let numbers = Vec::from_iter(BIG..BIG + 1_000);
    let reverse = |state: Value| {
        let list = Vec::from_iter(state.as_array().unwrap().iter().rev().cloned());
        Ok(Value::Array(vec![list.into(), state[3].clone()]))
    };
    let upgraded = upgrade_text(
        &serde_json::to_string(&numbers).unwrap(),
        &reverse,
        load_state,
    );
    assert_eq!(
        upgraded,
        Ok((Vec::from_iter(numbers.into_iter().rev()), BIG + 3))
    );
}

#[test]
fn changed_object_keeps_its_order_even_if_it_moves() {
    let json = r#"{"old":{"z":1,"m":2,"a":3}}"#;
    let moved = edited(json, |state| {
        let mut map = remove(state, "old");
        (map["m"], map["b"]) = (json!(0), json!(4));
        state["new"] = Value::Array(vec![map]);
    });
    assert_eq!(moved.unwrap(), r#"{"new":[{"z":1,"m":0,"a":3,"b":4}]}"#);
    let renamed = edited(r#"{"z":1,"m":2,"a":3}"#, |state| {
        let entries = state.as_object().unwrap().iter();
        *state = entries
            .map(|(key, value)| (key.to_uppercase(), value.clone()))
            .collect();
    });
    assert_eq!(renamed.unwrap(), r#"{"Z":1,"M":2,"A":3}"#);
    let shifted = edited(r#"[0,{"b":1,"a":1},{"a":1,"b":1}]"#, |state| {
        state.as_array_mut().unwrap().remove(0);
    });
    assert_eq!(shifted.unwrap(), r#"[{"b":1,"a":1},{"a":1,"b":1}]"#);
    assert_eq!(
        edited("[-0.0]", |state| state[0] = json!(0.0)).unwrap(),
        "[0.0]"
    );
}

#[test]
fn adjacently_tagged_enum_is_readable_if_changed_or_new() {
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    #[serde(tag = "type", content = "data")]
    enum Cart {
        Open(BTreeMap<u32, u128>),
    }
    let add = |mut cart: Value| {
        cart["data"]["8"] = json!(2);
        Ok(cart)
    };
    let changed = upgrade_text(
        &format!(r#"{{"type":"Open","data":{{"7":{BIG}}}}}"#),
        &add,
        load_state,
    );
    assert_eq!(changed, Ok(Cart::Open([(7, BIG), (8, 2)].into())));
    let wrap = |articles| {
        Ok(Value::from_iter([
            ("type", json!("Open")),
            ("data", articles),
        ]))
    };
    let new = upgrade_text(&format!(r#"{{"7":{BIG}}}"#), &wrap, load_state);
    assert_eq!(new, Ok(Cart::Open([(7, BIG)].into())));
}

#[test]
fn repeated_key_is_kept_or_removed_but_not_changed() {
    let json = r#"{"k":1,"k":3,"j":2}"#;
    let beside = edited(json, |state| state["j"] = json!(0));
    assert_eq!(beside.unwrap(), r#"{"k":1,"k":3,"j":0}"#);
    assert_eq!(
        edited(json, |state| _ = remove(state, "k")).unwrap(),
        r#"{"j":2}"#
    );
    let error = edited(json, |state| state["k"] = json!(4)).unwrap_err();
    assert!(error.contains("the key `k` several times"), "{error}");
}

#[test]
fn result_that_depends_on_rounded_digits_is_refused() {
    let json = format!(r#"{{"units":{BIG}}}"#);
    let as_text = edited(&json, |state| {
        state["units"] = state["units"].to_string().into()
    });
    if !rounds_numbers() {
        return assert_eq!(as_text, Ok(format!(r#"{{"units":"{BIG}"}}"#)));
    }
    let compute = |compute: fn(f64) -> Value| {
        edited(&json, |state| {
            state["units"] = compute(state["units"].as_f64().unwrap())
        })
    };
    let sum = compute(|units| json!(units + 5.0));
    let rest = compute(|units| json!((units as u128 % 1_000) as u64));
    for error in [as_text, sum, rest].map(Result::unwrap_err) {
        assert!(
            error.starts_with("field `units`: it was computed"),
            "{error}"
        );
        assert!(error.contains("only as a float"), "{error}");
        assert!(!error.contains(&BIG.to_string()), "{error}");
    }
    assert_eq!(
        compute(|units| json!((units / 1e18) as u64)).unwrap(),
        r#"{"units":25}"#
    );
    assert_eq!(
        compute(|units| json!(units / 1e18)).unwrap(),
        r#"{"units":25.0}"#
    );
    let double = |state: Value| Ok(json!(state.as_f64().unwrap() * 2.0));
    let error = upgrade_text::<u128>(&BIG.to_string(), &double, load_state).unwrap_err();
    assert!(error.contains("only as a float"), "{error}");
}

#[test]
fn upgrade_with_a_new_result_for_each_call_keeps_a_large_integer() {
    let calls = Cell::new(0);
    let stamped = edited(&format!("[{BIG},0]"), |state| {
        calls.set(calls.get() + 1);
        state[1] = json!(calls.get());
    });
    assert_eq!(stamped, Ok(format!("[{BIG},1]")));
}

#[test]
fn text_that_is_not_json_is_refused() {
    for json in ["", "[1,", "{\"a\" 1}", "1 2"] {
        assert!(edited(json, |_| {}).is_err(), "{json}");
    }
}

#[test]
fn difference_and_text_of_a_round_amount_are_refused() {
    if !rounds_numbers() {
        return;
    }
    let difference = edited(&format!("[{BIG},{}]", BIG + 40_961), |state| {
        *state = json!((state[1].as_f64().unwrap() - state[0].as_f64().unwrap()) as u64);
    });
    let round = (BIG - 1).to_string();
    let text = edited(&round, |state| *state = state.to_string().into());
    for error in [difference, text].map(Result::unwrap_err) {
        assert!(error.contains("computed from a rounded"), "{error}");
    }
    let coins = edited(&round, |state| {
        *state = json!((state.as_f64().unwrap() / 1e18) as u64)
    });
    assert_eq!(coins.unwrap(), "25");
}

/// With quadratic time, each half takes billions of steps, and the test hangs.
#[test]
fn large_part_is_the_origin_of_many_small_ones() {
    let count = 50_000;
    let json = json!({"currency": "EUR", "items": Vec::from_iter(0..count)}).to_string();
    let priced = edited(&json, |state| {
        for item in state["items"].as_array_mut().unwrap() {
            *item = json!({"cents": item.take(), "currency": "EUR"});
        }
    });
    assert_eq!(priced.unwrap().matches("EUR").count(), count + 1);
    let pairs = Vec::from_iter((0..count).map(|n| format!(r#""z{n}":1,"a{n}":1"#)));
    let split = edited(&format!("{{{}}}", pairs.join(",")), |state| {
        let small = |n| Value::from_iter([(format!("z{n}"), 1), (format!("a{n}"), 1)]);
        *state = (0..count).map(small).collect();
    });
    assert!(split.unwrap() == format!("[{{{}}}]", pairs.join("},{")));
}

#[test]
fn untouched_map_keeps_its_order_in_a_changed_element() {
    let json = r#"[{"map":{"a":1,"b":2}},{"map":{"b":3,"a":4}}]"#;
    let upgraded = edited(json, |state| {
        state.as_array_mut().unwrap().remove(0);
        state[0]["new"] = json!(0);
    });
    assert_eq!(upgraded.unwrap(), r#"[{"map":{"b":3,"a":4},"new":0}]"#);
}

#[test]
fn new_tag_is_written_before_stored_content() {
    for key in ["Open", "data"] {
        let tagged = edited(&format!(r#"{{"{key}":{{"7":1}}}}"#), |state| {
            *state = Value::from_iter([("type", json!("Open")), ("data", remove(state, key))]);
        });
        assert_eq!(tagged.unwrap(), r#"{"type":"Open","data":{"7":1}}"#);
    }
}
