//! The body of the fuzz target `messages`, and a run of it on seeded input.

use std::collections::BTreeMap;
use std::fmt::Debug;

use serde::{Deserialize, Serialize};
use zctor_cluster::Remote;
use zctor_codec::Schema;

use super::support::{Named, Short, decode, encode};

/// A recursive type with each kind of length that a sender can lie about.
#[derive(Debug, PartialEq, Serialize, Deserialize)]
enum Tree {
    L,
    N(i64, char),
    T(String),
    U(Vec<()>),
    V(Vec<Tree>),
    M(BTreeMap<u8, Tree>),
    S { a: Option<Box<Tree>>, b: bool },
}

/// Decodes `input` as a schema and as a message of each format. Returns which of them it is.
pub fn fuzz_messages(input: &[u8]) -> [bool; 3] {
    let schema = Schema::from_bytes(input).inspect(|theirs| {
        if let Err(mismatch) = Short::<u8>::schema().check(theirs) {
            assert_printable(&mismatch.to_string());
        }
    });
    [
        schema.is_ok(),
        check::<Short<Tree>>(input),
        check::<Named<Tree>>(input),
    ]
}

fn check<P: Remote + Debug + PartialEq>(input: &[u8]) -> bool {
    let Ok(message) = decode::<P>(input).inspect_err(|error| assert_printable(error)) else {
        return false;
    };
    if let Ok(again) = encode(message) {
        assert_eq!(decode::<P>(&again), decode::<P>(input));
    }
    true
}

fn assert_printable(text: &str) {
    assert!(!text.contains(char::is_control), "{text:?}");
}

#[test]
fn fuzz_target_holds_on_damaged_messages() {
    let tree = || {
        let a = Some(Box::new(Tree::M(
            [(1, Tree::L), (2, Tree::N(-7, 'é'))].into(),
        )));
        Tree::V(vec![
            Tree::T("text".into()),
            Tree::U(vec![(); 3]),
            Tree::S { a, b: true },
        ])
    };
    let samples = [
        Short::<Tree>::schema().to_bytes(),
        encode(Short::Put(tree())).unwrap(),
        encode(Named::Put(tree())).unwrap(),
    ];
    let mut random = fastrand::Rng::with_seed(1);
    for (kind, sample) in samples.iter().enumerate() {
        let is_valid = |_: &u32| {
            let mut input = sample.clone();
            for _ in 0..random.u8(1..4) {
                *random.choice(&mut input).unwrap() = random.u8(..);
            }
            fuzz_messages(&input)[kind]
        };
        let valid = (0..2000).filter(is_valid).count();
        assert!(0 < valid && valid < 2000, "{valid} of sample {kind}");
    }
}
