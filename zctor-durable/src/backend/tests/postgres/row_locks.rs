//! Other programs that lock single rows.

use super::rig::{Frozen, SERVER, assert_says, join, new_store};
use crate::backend::Failed;
use crate::backend::jobs::Jobs;
use crate::backend::jobs::change::{Action, Condition, IfClaimed, JobChange};
use crate::backend::records::Write;
use crate::backend::row_id::RowId;
use crate::backend::tests::orders::{order, orders};
use crate::backend::tests::rig::{at, block_on, dead, failed, put, receipt, state, tell, timer};

#[test]
#[ignore = "needs PostgreSQL"]
fn locked_row_of_each_table_is_blamed_on_its_write_until_the_lock_ends() {
    const ODD: &str = "it's \"\\ \u{1f980}";
    let ((schema, url), view) = (new_store(), orders(&["status"]));
    let node = join(&url, 1);
    node.start(&view);
    node.wait(node.backend.prepare_jobs());
    let (waiting, letter) = (tell("K", ODD, "a\0b", 1), tell("K", ODD, "", 2));
    let job = |action| {
        Write::Job(JobChange::new(
            waiting.message_key(),
            Condition::Always,
            action,
        ))
    };
    let stored = [
        ("zctor_states", state("K", ODD, "1")),
        ("zctor_messages", put(waiting.clone())),
        ("zctor_messages", put(timer("K", ODD, "t", 3, 9))),
        ("zctor_receipts", receipt(ODD, "a\0b", i64::MAX)),
        ("zctor_failures", failed(&waiting)),
        ("zctor_dead_letters", dead(letter.clone())),
        ("orders", order(&view, 1, &[1])),
    ];
    node.write(&stored.clone().map(|(_, write)| write));
    let (if_claimed, answers) = (IfClaimed::Stop, None);
    let others = [
        ("zctor_messages", Write::Handled(waiting.message_key())),
        ("zctor_messages", failed(&waiting)),
        ("zctor_failures", job(Action::Record(None))),
        (
            "zctor_messages",
            job(Action::Withdraw {
                if_claimed,
                answers,
            }),
        ),
        ("zctor_dead_letters", Write::Revive(letter)),
        (
            "zctor_receipts",
            Write::DeleteReceipt(at("K", ODD), "a\0b".into()),
        ),
    ];
    // The first lock stays, so that only the first commit waits.
    let mut first = None;
    for (number, (table, write)) in (2..).zip(stored.into_iter().chain(others)) {
        let holder = Frozen::after(&SERVER, &format!("SELECT FROM {schema}.{table} FOR UPDATE"));
        let writes = [write, state("K", "free", "1"), order(&view, number, &[1])];
        let result = block_on(node.send(node.fence().number.0, 0, &writes));
        let Err(Failed::Locked(rows, _)) = result else {
            panic!("{writes:?}: {result:?}");
        };
        let [(row, error)] = Vec::from_iter(rows).try_into().unwrap();
        assert!(RowId::of_write(&writes[0]).contains(&row), "{row}");
        assert_says(&error, &["the session ", &format!("`{table}`")]);
        node.write(&writes[1..]);
        if first.is_none() {
            first = Some(holder);
        } else {
            assert!(holder.runs("ROLLBACK"));
            node.write(&writes);
        }
    }
}
