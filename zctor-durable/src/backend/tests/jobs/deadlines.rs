//! The index of deadlines.

use super::rig::{finish, job, retry, store};
use crate::backend::Backend;
use crate::backend::jobs::change::Condition::Always;
use crate::backend::jobs::deadline::DeadlineSearch;
use crate::backend::records::Message;
use crate::backend::tests::rig::{Join, Node, put, tell};
use crate::base::ids::MessageId;
use crate::base::time::WallTime;
use crate::format::body::{Asker, Body};

suite! {
    on_memory_and_sqlite, on_postgres:
    search_returns_jobs_by_deadline_up_to_the_first_that_is_ahead,
    search_leaves_out_running_and_finished_jobs,
    only_the_header_of_a_job_gives_a_deadline,
}

/// The deadlines of these tests count from this time.
const TODAY: WallTime = WallTime(1_800_000_000_000);

pub(in crate::backend::tests) fn ending(job: Message, at: i64) -> Message {
    let mut body = Body::default();
    body.header.deadline = Some(TODAY + at);
    Message {
        body: body.encode(),
        ..job
    }
}

impl<B: Backend + ?Sized> Node<'_, B> {
    /// Returns the deadline and the ID of each result.
    pub(in crate::backend::tests) fn deadlines(
        &self,
        after: (i64, i64),
        due_by: i64,
        limit: usize,
    ) -> Option<Vec<(i64, i64)>> {
        let found = self.wait(self.backend.deadlines(DeadlineSearch {
            kind: "K".into(),
            after: (TODAY + after.0, MessageId(after.1)),
            due_by: TODAY + due_by,
            limit,
        }))?;
        Some(
            found
                .iter()
                .map(|(at, (_, id))| (*at - TODAY, id.0))
                .collect(),
        )
    }
}

fn search_returns_jobs_by_deadline_up_to_the_first_that_is_ahead(join: Join) {
    let node = join().with_jobs(1);
    let jobs = [(5, 6), (200, 3), (200, 4), (70_000, 2), (70_001, 5)];
    node.write(&jobs.map(|(at, id)| put(ending(job(id), at))));
    assert_eq!(node.deadlines((0, 0), 0, 9).unwrap(), jobs[..1]);
    assert_eq!(node.deadlines((0, 0), 200, 9).unwrap(), jobs[..4]);
    assert_eq!(node.deadlines((0, 0), 200, 2).unwrap(), jobs[..2]);
    assert_eq!(node.deadlines((200, 3), 99_000, 9).unwrap(), jobs[2..]);
}

fn search_leaves_out_running_and_finished_jobs(join: Join) {
    let node = join().with_jobs(0);
    node.write(&[1, 2, 3, 4].map(|id| put(ending(job(id), 7))));
    node.write(&[
        node.begin_job(1),
        store(2, node.parked(2)),
        store(3, retry(3, 1 << 50)),
        finish(4, Always),
    ]);
    assert_eq!(node.deadlines((0, 0), 9, 9).unwrap(), [(7, 2), (7, 3)]);
}

fn only_the_header_of_a_job_gives_a_deadline(join: Join) {
    let node = join().with_jobs(0);
    let decoy = ending(job(1), 1).body;
    let message = decoy.repeat(9_000);
    let mut body = Body {
        message: &message,
        ..Body::default()
    };
    body.header.name = Some("çanswers".to_owned());
    let (kind, key) = ("S".repeat(255), "çanswers".repeat(56));
    body.header.asker = Some(Asker {
        kind,
        key,
        mark: u64::MAX,
    });
    let without = body.encode();
    body.header.deadline = Some(TODAY + 7);
    let bodies = [
        body.encode(),
        without,
        decoy[1..].into(),
        decoy[..2].into(),
        [].into(),
    ];
    let jobs = (1..)
        .zip(bodies)
        .map(|(id, body)| Message { body, ..job(id) });
    let of_other_worker = tell("L", &job(8).lane.to.key, "s", 8);
    let others = [
        ending(tell("K", "a", "s", 7), 1),
        ending(of_other_worker, 1),
        ending(job(9), 1 << 60),
    ];
    node.write(&Vec::from_iter(jobs.chain(others).map(put)));
    assert_eq!(node.deadlines((0, 0), 9, 9).unwrap(), [(7, 1)]);
}
