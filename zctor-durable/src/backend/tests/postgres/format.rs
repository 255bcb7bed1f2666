//! Dumps of stores that earlier releases have written. Never change one; add a file for a new format.

use std::fs;
use std::process::Command;

use super::rig::{SERVER, join};
use super::support::program;
use crate::backend::delivery::{Scan, ScanIndex};
use crate::backend::records::{Message, Write};
use crate::backend::tests::rig::{at, claim, dead, put, receipt, scan, state, tell, timer};
use crate::backend::{Backend, Found, Read};
use crate::base::ids::MessageId;
use crate::format::json::shard_of;

const FORMAT_1: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/postgres/format-1.sql");

fn url() -> String {
    format!("{}?schema=format_1", SERVER.url())
}

fn messages() -> [Message; 3] {
    [
        tell("K", "é", "K/a", 1),
        timer("K", "a", "t\0\u{1}", 2, 20),
        tell("K", "b", "K/a", 3),
    ]
}

fn write_dump() {
    let (node, [pending, timer, failed]) = (join(&url(), 1), messages());
    node.write(&[state("K", "a", r#"{"cents":70}"#), receipt("a", "r\0", 9)]);
    node.write(&[
        put(pending),
        put(timer),
        dead(failed),
        Write::Change(claim(7, 0)),
    ]);
    let mut dump = Command::new(program("pg_dump"));
    dump.env_clear()
        .args(["--no-owner", "--schema=format_1", &SERVER.url()]);
    let dump = String::from_utf8(dump.output().unwrap().stdout).unwrap();
    // Older versions of psql do not know these commands.
    let is_portable =
        |line: &&str| !line.starts_with("\\restrict") && !line.starts_with("\\unrestrict");
    fs::write(
        FORMAT_1,
        String::from_iter(dump.split_inclusive('\n').filter(is_portable)),
    )
    .unwrap();
}

#[test]
#[ignore = "needs PostgreSQL"]
fn dump_of_format_1_keeps_opening() {
    if !fs::exists(FORMAT_1).unwrap() {
        write_dump();
        panic!("the dump was missing and has been written; commit it");
    }
    SERVER.sql(&fs::read_to_string(FORMAT_1).unwrap());
    let (node, [pending, timer, failed]) = (join(&url(), 2), messages());
    let Found::Actor(Some(row), timers) = node.read(Read::Actor(at("K", "a"))) else {
        panic!("no state");
    };
    assert_eq!((row.version, &*row.json), (3, r#"{"cents":70}"#));
    assert_eq!(timers, [(timer.lane.name.clone(), MessageId(2))]);
    assert!(node.has_receipt("a", "r\0"));
    let shards = [shard_of("é")].into_iter().collect();
    assert_eq!(
        node.messages(Scan {
            shards,
            ..scan(ScanIndex::Tells, 0)
        }),
        [pending]
    );
    assert_eq!(node.messages(scan(ScanIndex::Timers, 20)), [timer]);
    assert_eq!(
        node.wait(node.backend.dead_letters(MessageId(0), 9))[0].message,
        failed
    );

    // The stored node has no tag, so the start has revoked it.
    let old = SERVER.sql("SELECT clock FROM format_1.zctor_nodes WHERE process = 1 AND revoked");
    assert!(node.session.clock.0 > old.parse().unwrap());
    node.write(&[Write::Change(claim(7, 1)), Write::Revive(failed)]);
    assert_eq!(node.holder(7), (node.session.node, 2));
    assert_eq!(node.tells(), [3, 1]);
}
