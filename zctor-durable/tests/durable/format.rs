//! A file of the first release, whose tables are `WITHOUT ROWID`. Never change it. `tests/stored` has all formats.

use std::fs;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use zctor_durable::prelude::*;

use crate::notebook::lines;
use crate::rig::{on_file, wallets};
use crate::{HOUR, SECOND, YEAR};

pub const FORMAT_1: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/durable/format-1.db");

fn written_at() -> SystemTime {
    UNIX_EPOCH + Duration::from_secs(1_800_000_000)
}

#[test]
fn file_of_format_1_keeps_opening() {
    on_file(async |rig| {
        fs::copy(FORMAT_1, rig.path()).unwrap();
        rig.node.set_time(written_at() + HOUR);
        let (store, notebooks) = rig.start_with(|builder| builder).await;
        let wallets = wallets(&store).await;
        rig.sleep(SECOND).await;
        assert_eq!(
            wallets.get("bob").balance().await.unwrap(),
            35,
            "the pending tell"
        );
        let repeated = wallets
            .get("alice")
            .transfer("bob".to_owned(), 30)
            .id("request-1");
        assert_eq!(repeated.await.unwrap(), 70, "the receipt");
        assert_eq!(wallets.get("alice").balance().await.unwrap(), 70);

        let letters = store.dead_letters(None, 10).await.unwrap();
        assert_eq!(letters.len(), 1);
        assert!(store.retry_dead_letter(letters[0].id).await.unwrap());
        rig.sleep(SECOND).await;
        assert_eq!(lines(&notebooks, "é").await, [1, 2], "the dead letter");

        rig.node.set_time(written_at() + YEAR + HOUR / 2);
        rig.sleep(2 * SECOND).await;
        let dormant = "SELECT group_concat(key) FROM zctor_states WHERE state ->> 'dormant'";
        let dormant: String = rig.sql().query_row(dormant, [], |row| row.get(0)).unwrap();
        assert_eq!(dormant, "alice", "the timer");
    });
}
