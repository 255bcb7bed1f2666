//! Tests of the stored format, whose bytes and effects must never change, and of the expiry.

use std::time::{Duration, Instant, UNIX_EPOCH};

use zctor::extend::{Applier, TypedPort, no_caller};
use zctor::sim::Sim;
use zctor_cluster::Remote;
use zctor_codec::{PortSource, ReplyCodec};

use super::expiry::Sightings;
use super::table::{Grant, Leases, Record, Table};
use crate::Snapshot;

const ACQUIRE: &[u8] = b"\x07Acquire\x04name\x02\0\0\0\xa1x\x04node\x02\0\0\0\xa1a\
    \x05claim\x01\0\0\0\x07\x06millis\x03\0\0\0\xcd\x03\xe8";
const RENEW: &[u8] = b"\x05Renew\x04name\x02\0\0\0\xa1x\x05token\x01\0\0\0\x05";
const RELEASE: &[u8] = b"\x07Release\x04name\x02\0\0\0\xa1x\x05claim\x01\0\0\0\x07";
const EXPIRE: &[u8] =
    b"\x06Expire\x04name\x02\0\0\0\xa1x\x05token\x01\0\0\0\x05\x08renewals\x01\0\0\0\x01";
const RECORD: &[u8] =
    b"\x85\xa4node\xa1a\xa5claim\x07\xa6millis\xcd\x03\xe8\xa5token\x05\xa8renewals\x01";

fn record(token: u64, renewals: u64) -> Record {
    Record {
        node: "a".into(),
        claim: 7,
        millis: 1000,
        token,
        renewals,
    }
}

struct NoCaller;

impl PortSource for NoCaller {
    fn make<T: TypedPort>(&mut self, _: ReplyCodec<T::Reply, T::Error>) -> T {
        no_caller()
    }
}

/// Applies stored commands at a time of day of 5 µs.
fn replay(mut table: Table, log: &[&[u8]]) -> Table {
    let sim = Sim::new(0);
    let mut applier = Applier::<Leases>::new(sim.system(), "locks");
    for &stored in log {
        let (command, mut again) = (Leases::decode(stored, &mut NoCaller).unwrap(), Vec::new());
        Leases::encode(&command, &mut again).unwrap();
        assert_eq!(again, stored);
        let time = UNIX_EPOCH + Duration::from_micros(5);
        assert!(applier.call(&mut table, command, time, 0).is_ready());
    }
    table
}

#[track_caller]
fn assert_stored<T: Snapshot + PartialEq + std::fmt::Debug>(value: T, parts: &[&[u8]]) {
    let mut bytes = Vec::new();
    value.save(&mut bytes).unwrap();
    assert_eq!(bytes, parts.concat());
    assert_eq!(T::load(&mut &bytes[..]).unwrap(), value);
}

#[test]
fn stored_commands_keep_their_effects() {
    let after = |log: &[&[u8]]| replay(Table::default(), log).leases.remove("x");
    assert_eq!(after(&[ACQUIRE, ACQUIRE]), Some(record(5, 0)));
    assert_eq!(after(&[ACQUIRE, RENEW, EXPIRE, RENEW]), None);
    assert_eq!(after(&[ACQUIRE, RENEW, RENEW, EXPIRE]), Some(record(5, 2)));
    assert_eq!(
        after(&[ACQUIRE, RELEASE, ACQUIRE, RENEW]),
        Some(record(6, 0))
    );
}

#[test]
fn commands_of_former_holder_leave_successor() {
    let successor = Record {
        claim: 8,
        ..record(6, 1)
    };
    let mut table = Table::default();
    table.leases.insert("x".into(), successor.clone());
    assert_eq!(
        replay(table, &[EXPIRE, RELEASE, RENEW]).leases["x"],
        successor
    );
}

#[test]
fn table_grants_ten_thousand_leases_and_no_more() {
    for count in [9_999, 10_000] {
        let leases = (0..count)
            .map(|it| (it.to_string(), record(it, 0)))
            .collect();
        let table = Table {
            last_token: count,
            leases,
        };
        assert_eq!(replay(table, &[ACQUIRE]).leases.len(), 10_000);
    }
}

#[test]
fn state_and_replies_keep_their_bytes() {
    let table = replay(Table::default(), &[ACQUIRE, RENEW]);
    assert_stored(
        table,
        &[b"\x82\xaalast_token\x05\xa6leases\x81\xa1x", RECORD],
    );
    assert_stored(Grant::Token(5), &[b"\x81\xa5Token\x05"]);
    assert_stored(Grant::Held(record(5, 1)), &[b"\x81\xa4Held", RECORD]);
    assert_stored(Grant::Full, &[b"\xa4Full"]);
    assert_eq!(Leases::schema().name(), "Leases");
    assert_eq!(super::names::alias(12, 255), "zctor-lease/12/ff");
}

#[test]
fn lease_expires_a_quarter_late_from_its_last_change() {
    let (mut sightings, start) = (Sightings::default(), Instant::now());
    for (millis, token, renewals, count) in [
        (0, 5, 0, 0),
        (2000, 5, 1, 0),
        (3250, 5, 1, 0),
        (3251, 5, 1, 1),
        (3252, 6, 1, 0),
    ] {
        let leases = vec![("x".to_owned(), record(token, renewals))];
        let expired = sightings.expired(leases, start + Duration::from_millis(millis));
        assert_eq!(expired.len(), count, "at {millis}");
    }
}
