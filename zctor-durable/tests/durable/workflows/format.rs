//! The stored bytes of requests and answers, which every later release must read.

use crate::SECOND;
use crate::rig::on_file;

/// Rows of `zctor_messages`: an ask, a job and an answer, each behind its marker.
const ROWS: &str = include_str!("rows.sql");

#[test]
fn stored_ask_job_and_answer_reach_their_handlers() {
    on_file(async |rig| {
        drop(rig.open().await);
        rig.stop().await;
        rig.sql().execute_batch(ROWS).unwrap();
        let office = rig.office().await;
        rig.sleep(SECOND).await;
        let mut outcomes = office.outcomes().await;
        outcomes.sort();
        assert_eq!(outcomes, ["1: [5]", "2: 2", "3: failed with 1"]);
    });
}
