//! Damage to data that was acknowledged.

use super::super::records::seal;
use super::super::volume::File;
use super::*;

const LOG: &str = "g/log.redb";
const JOURNAL: &str = "g/journal";

/// Fills a store, and ends its process. The last two commits are in the journal.
async fn fill(node: &SimNode, close: bool) -> Contents {
    let mut store = open(node).await.unwrap();
    append(&mut store, entries(1, 0..4, 900)).await.unwrap();
    append(&mut store, entries(1, 4..8, 900)).await.unwrap();
    save_snapshot(&store, id(1, 3), b"the state").await.unwrap();
    append(&mut store, entries(1, 8..9, 1)).await.unwrap();
    let contents = contents(&mut store).await.unwrap();
    if close {
        store.close().await;
    }
    node.kill();
    node.restart();
    contents
}

fn read(node: &SimNode, name: &str) -> Vec<u8> {
    node.disk().open(name).unwrap().head(usize::MAX).unwrap()
}

fn overwrite(node: &SimNode, name: &str, at: usize, bytes: &[u8]) {
    node.disk()
        .open(name)
        .unwrap()
        .write_at(at as u64, bytes)
        .unwrap();
}

fn damage(node: &SimNode, name: &str, text: &[u8]) {
    let at = read(node, name)
        .windows(text.len())
        .position(|bytes| bytes == text);
    overwrite(node, name, at.unwrap(), b"?");
}

#[test]
fn corrupted_last_commit_is_named_at_each_start() {
    simulate(0, async |node| {
        fill(&node, false).await;
        damage(&node, JOURNAL, b"<1:8>");
        for _ in 0..2 {
            assert_refused(
                open(&node).await,
                "the log ends before index 8 instead of 9",
            );
        }
    });
}

#[test]
fn damage_before_an_intact_commit_is_named_without_a_mark() {
    for write in [2, 3] {
        simulate(0, async |node| {
            fill(&node, false).await;
            node.disk().remove("g/mark").unwrap();
            match write {
                2 => damage(&node, LOG, b"<1:7>"),
                _ => overwrite(&node, JOURNAL, 100, b"?"),
            }
            assert_refused(open(&node).await, &format!("write {write} is damaged"));
        });
    }
}

#[test]
fn torn_commit_of_the_journal_is_named_once() {
    simulate(0, async |node| {
        let expected = fill(&node, true).await;
        let mut store = open(&node).await.unwrap();
        append(&mut store, entries(1, 9..10, 300)).await.unwrap();
        node.kill();
        node.restart();
        node.disk().remove("g/mark").unwrap();
        overwrite(&node, JOURNAL, 512, &[0; 512]);
        for is_first in [true, false] {
            let mut store = open(&node).await.unwrap();
            assert_eq!(store.recovery().is_some(), is_first);
            assert_eq!(contents(&mut store).await.unwrap(), expected);
            node.kill();
            node.restart();
        }
    });
}

#[test]
fn corrupted_old_entry_is_refused() {
    for close in [false, true] {
        simulate(0, async |node| {
            fill(&node, close).await;
            damage(&node, LOG, b"<1:0>");
            assert_refused(open(&node).await, "log.redb\" is corrupt");
        });
    }
}

#[test]
fn corrupted_snapshot_is_named() {
    simulate(0, async |node| {
        fill(&node, true).await;
        damage(&node, &snapshot_files(&node)[0], b"state");
        assert_refused(open(&node).await, "the block at byte 0 is damaged");
    });
}

#[test]
fn flipped_bit_is_refused_or_harmless() {
    let mut refused = 0;
    for seed in 0..if is_long() { 400 } else { 12 } {
        simulate(seed, async |node| {
            let expected = fill(&node, seed % 2 == 0).await;
            let below = |limit: usize| node.system().random() as usize % limit;
            let name = [LOG, LOG, LOG, JOURNAL, "g/mark", "g/identity"][below(6)];
            let bytes = read(&node, name);
            // The structure of a page is at its start.
            let page = below(2) * below(bytes.len().div_ceil(4096));
            let at = (page * 4096 + below(320)) % bytes.len();
            overwrite(&node, name, at, &[bytes[at] ^ 1 << below(8)]);
            match open(&node).await {
                Ok(mut store) => assert_eq!(contents(&mut store).await.unwrap(), expected),
                Err(StorageError::Corrupt { .. }) => refused += 1,
                Err(other) => panic!("seed {seed}, byte {at} of {name}: {other}"),
            }
        });
    }
    assert!(refused > 0);
}

#[test]
fn missing_or_shortened_file_is_refused() {
    for case in 0..12 {
        simulate(0, async |node| {
            fill(&node, true).await;
            let snapshot = snapshot_files(&node).remove(0);
            let name = [LOG, JOURNAL, "g/identity", &snapshot][case % 4];
            let file = node.disk().open(name).unwrap();
            match case / 4 {
                0 => node.disk().remove(name).unwrap(),
                1 => file.set_size(0).unwrap(),
                _ => file.set_size(file.size().unwrap() / 2).unwrap(),
            }
            for _ in 0..2 {
                assert_refused(open(&node).await, &format!("{name:?} is corrupt"));
            }
        });
    }
}

#[test]
fn newer_format_is_refused_without_a_write() {
    simulate(0, async |node| {
        fill(&node, true).await;
        overwrite(
            &node,
            "g/identity",
            "zctor-raft replica\n".len(),
            &seal(&3_u32),
        );
        let operations = node.disk().operations();
        assert_refused(
            open(&node).await,
            "has the format 3, and this release reads formats up to 2",
        );
        assert_eq!(node.disk().operations(), operations);
    });
}
