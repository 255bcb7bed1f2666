//! Users' types with attributes of serde, and the bytes that stored values rely on.

use std::net::IpAddr;

use serde::{Deserialize, Serialize};

use super::support::{Named, Short, assert_fails, decode, encode, send};

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
enum Op {
    #[serde(skip)]
    Local,
    Read,
    Delete,
    Add(u8),
    Swap(u8, u8),
    Set {
        to: u8,
    },
}

#[test]
fn variants_behind_a_skipped_one_arrive_unchanged_in_fixed_bytes() {
    for (op, bytes) in [
        (Op::Read, "\x04Read"),
        (Op::Delete, "\x06Delete"),
        (Op::Add(1), "\x03Add\x01"),
        (Op::Swap(1, 2), "\x04Swap\x01\x02"),
        (Op::Set { to: 3 }, "\x03Set\x03"),
    ] {
        assert_eq!(encode(Short::Put(op)), Ok(format!("\x03Put{bytes}").into()));
        assert_eq!(send(Short::Put([op; 2])), Ok(Short::Put([op; 2])));
        assert_eq!(send(Named::Put(op)), Ok(Named::Put(op)));
    }
    assert_fails(encode(Short::Put(Op::Local)), "Local");
}

#[test]
fn stored_variant_keeps_its_meaning_in_a_changed_enum() {
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    enum Later {
        #[serde(alias = "Delete")]
        Erase,
        New,
        Read,
    }
    assert_eq!(
        send(Short::Put([Op::Read, Op::Delete])),
        Ok(Short::Put([Later::Read, Later::Erase]))
    );
    assert_fails(
        send::<Short<Later>>(Short::Put(Op::Add(1))),
        "unknown variant, expected",
    );
}

#[test]
fn address_arrives_inside_tag_untagged_and_flatten() {
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    #[serde(tag = "t")]
    enum Tagged {
        Peer { at: IpAddr },
    }
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    #[serde(untagged)]
    enum Untagged {
        Peer(IpAddr),
    }
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    struct Flat {
        #[serde(flatten)]
        range: std::ops::Range<IpAddr>,
    }
    let at: IpAddr = "::1".parse().unwrap();
    let message = || {
        Named::Put((
            Tagged::Peer { at },
            Untagged::Peer(at),
            Flat { range: at..at },
        ))
    };
    assert_eq!(send(message()), Ok(message()));
    assert_eq!(decode(b"\x03Put\x010\x04\0\0\0\xa3::1"), Ok(Named::Put(at)));
    assert_eq!(send(Short::Put(at)), Ok(Short::Put(at)));
}
