//! The order of the scans that share one connection.

use super::rig::{Frozen, SERVER, join, new_store};
use crate::backend::Backend;
use crate::backend::delivery::ScanIndex;
use crate::backend::tests::rig::{block_on, scan};

#[test]
#[ignore = "needs PostgreSQL"]
fn scan_of_timers_overtakes_waiting_sweeps() {
    let (schema, url) = new_store();
    let node = join(&url, 1);
    let columns = "key text, lane text, timer boolean, id bigint, due bigint, is_orphaned boolean";
    SERVER.sql(&format!(
        "SET search_path = {schema};
         CREATE TABLE scans (place serial, name text);
         DROP FUNCTION zctor_scan_tells_1, zctor_scan_due_1;
         CREATE FUNCTION zctor_scan_tells_1(text, bytea, text, text, bigint, bigint)
         RETURNS TABLE ({columns}) LANGUAGE plpgsql
         AS $$ BEGIN INSERT INTO {schema}.scans (name) VALUES ('tells'); END $$;
         CREATE FUNCTION zctor_scan_due_1(text, bytea, boolean, bigint, text, text, bigint, bigint, bigint, bigint)
         RETURNS TABLE ({columns}) LANGUAGE plpgsql
         AS $$ BEGIN INSERT INTO {schema}.scans (name) VALUES ('timers'); END $$"
    ));
    let gate = Frozen::after(&SERVER, &format!("LOCK TABLE {schema}.scans"));
    let indexes = [ScanIndex::Tells; 4].into_iter().chain([ScanIndex::Timers]);
    let answers = Vec::from_iter(indexes.map(|index| node.backend.scan(scan(index, 0))));
    // The backend's thread begins its calls in order, so all scans are queued after this one.
    node.fence();
    assert!(gate.runs("COMMIT"));
    for answer in answers {
        block_on(answer).unwrap();
    }
    let order = format!("SELECT string_agg(name, ' ' ORDER BY place) FROM {schema}.scans");
    assert_eq!(SERVER.sql(&order), "tells tells timers tells tells");
}
