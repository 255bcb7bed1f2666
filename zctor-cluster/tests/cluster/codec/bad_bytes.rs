//! Truncated, random, deep and inflating input is an error.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use zctor_cluster::Remote;
use zctor_codec::Schema;

use super::support::{Named, Short, assert_fails, decode, encode, send};

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
enum Tree {
    In(Box<Tree>),
    Leaf,
    Many(Vec<Tree>, Option<char>),
    Table { rows: BTreeMap<String, i128> },
}

fn sample() -> Tree {
    let rows = [("a".into(), -5)].into();
    Tree::Many(
        vec![Tree::In(Box::new(Tree::Leaf)), Tree::Table { rows }],
        Some('é'),
    )
}

fn short(value: &[u8]) -> Vec<u8> {
    [b"\x03Put", value].concat()
}

fn named(value: &[u8]) -> Vec<u8> {
    [
        b"\x03Put\x010",
        &(value.len() as u32).to_le_bytes()[..],
        value,
    ]
    .concat()
}

/// Cuts, extends and changes valid input.
fn damage(valid: &[u8], accepts: fn(&[u8]) -> bool) {
    assert!(accepts(valid));
    assert!((0..valid.len()).all(|length| !accepts(&valid[..length])));
    assert!(!accepts(&[valid, &[0]].concat()));
    let mut random = fastrand::Rng::with_seed(1);
    let refused = (0..5000).filter(|_| {
        let mut bytes = valid.to_vec();
        for _ in 0..random.usize(1..4) {
            bytes[random.usize(..valid.len())] = random.u8(..);
        }
        !accepts(&bytes)
    });
    assert!(refused.count() > 2500);
}

#[test]
fn damaged_input_is_refused_without_a_panic() {
    damage(&encode(Short::Put(sample())).unwrap(), |bytes| {
        decode::<Short<Tree>>(bytes).is_ok()
    });
    damage(&encode(Named::Put(sample())).unwrap(), |bytes| {
        decode::<Named<Tree>>(bytes).is_ok()
    });
    damage(&Short::<Tree>::schema().to_bytes(), |bytes| {
        Schema::from_bytes(bytes).is_ok()
    });
}

#[test]
fn endless_nesting_is_an_error_on_a_small_stack() {
    #[derive(Serialize, Deserialize)]
    struct Empty {}
    let decode_all = || {
        assert_fails(
            decode::<Short<Tree>>(&short(&b"\x02In".repeat(100_000))),
            "128 deep",
        );
        assert_fails(
            decode::<Named<Tree>>(&named(&b"\x81\xa2In".repeat(100_000))),
            "128 deep",
        );
        // Maps in a field that the struct skips.
        assert_fails(
            decode::<Named<Empty>>(&named(&b"\x81\xa1x".repeat(100_000))),
            "128 deep",
        );
    };
    let thread = std::thread::Builder::new().stack_size(1 << 20);
    thread.spawn(decode_all).unwrap().join().unwrap();
}

#[test]
fn nesting_within_the_limit_arrives() {
    let tree = || (0..126).fold(Tree::Leaf, |tree, _| Tree::In(Box::new(tree)));
    assert_eq!(send(Short::Put(tree())), Ok(Short::Put(tree())));
    assert_eq!(send(Named::Put(tree())), Ok(Named::Put(tree())));
}

#[test]
fn huge_length_without_data_is_an_error() {
    let huge = encode(Short::Put(usize::MAX)).unwrap();
    assert_fails(decode::<Short<Vec<u64>>>(&huge), "field `0`");
    assert_fails(decode::<Short<String>>(&huge), "field `0`");
    assert_fails(decode::<Short<Vec<()>>>(&huge), "would take more than");
    assert_fails(
        decode::<Short<BTreeMap<(), ()>>>(&huge),
        "would take more than",
    );
    assert_fails(
        decode::<Named<Vec<u64>>>(&named(b"\xdd\xff\xff\xff\xff")),
        "field `0`",
    );
    assert_fails(
        decode::<Named<String>>(&named(b"\xdb\xff\xff\xff\xff")),
        "field `0`",
    );
}

#[test]
fn small_input_for_gigabytes_of_values_is_an_error() {
    type Large = Option<[[u128; 32]; 32]>;
    let nones = || vec![None::<u8>; 200_000];
    assert_fails(
        send::<Short<Vec<Large>>>(Short::Put(nones())),
        "would take more than",
    );
    assert_fails(
        send::<Short<Vec<Box<Large>>>>(Short::Put(nones())),
        "would take more than",
    );
    assert_fails(
        send::<Named<Vec<Large>>>(Named::Put(nones())),
        "would take more than",
    );
}

#[test]
fn short_message_gets_one_mebibyte() {
    type Large = Option<[[u64; 32]; 32]>;
    let nones = |count| send::<Short<Vec<Large>>>(Short::Put(vec![None::<u8>; count]));
    assert!(nones(100).is_ok());
    assert_fails(nones(200), "more than 1 MiB");
}

#[test]
fn many_small_values_arrive() {
    let message = || Short::Put(vec![String::new(); 1 << 20]);
    assert!(send(message()) == Ok(message()));
}

#[test]
fn quoted_input_is_cut_and_escaped() {
    let text = send::<Named<Tree>>(Named::Put("\x1b[2J\n".repeat(100_000))).unwrap_err();
    assert!(
        text.len() < 1100 && !text.contains(char::is_control),
        "{text}"
    );
}
