//! Changes of jobs beside the open transactions of other nodes.

use std::thread;

use super::rig::{Frozen, SERVER, eventually, join, new_store};
use crate::backend::jobs::CLAIMED;
use crate::backend::jobs::change::Verdict::{Applied, Claimed, Full, Locked, Stale};
use crate::backend::jobs::change::{
    Action, Condition, IfClaimed, JobChange, SharedLimits, Verdict, Version,
};
use crate::backend::jobs::rate::{Quota, Rate};
use crate::backend::postgres::Postgres;
use crate::backend::records::{Failure, Message, RunningOn, Write};
use crate::backend::tests::rig::{Node, block_on, dead, failed, put, receipt, tell};
use crate::backend::{Commit, Failed};
use crate::base::ids::MessageId;
use crate::base::time::WallTime;
use crate::format::body::job_key;

type Peer = Node<'static, Postgres>;

pub(super) const UNLIMITED: SharedLimits = SharedLimits {
    concurrency: None,
    rate: None,
    quotas: Vec::new(),
};

pub(super) const LIMITED: SharedLimits = SharedLimits {
    concurrency: Some(1),
    rate: Some(Rate {
        interval: 1,
        tolerance: 999,
        lead: 0,
    }),
    quotas: Vec::new(),
};

/// Allows so many starts in a day, at any pace.
pub(super) fn daily(jobs: u32) -> SharedLimits {
    SharedLimits {
        concurrency: None,
        quotas: Vec::from_iter(Quota::new(jobs, std::time::Duration::from_secs(86_400))),
        ..LIMITED
    }
}

pub(super) fn job(id: i64) -> Message {
    tell("K", &job_key(WallTime(id), MessageId(id)), "s", id)
}

pub(super) fn begin(node: &Node<'_, Postgres>, id: i64, limits: SharedLimits) -> Write {
    let job = job(id);
    let claim = Failure {
        due: CLAIMED,
        running_on: RunningOn::Begun(node.session.node),
        ..Failure::first(&job, WallTime(1))
    };
    let seen = Condition::UnchangedOrOwn(Version::of(&job, None));
    Write::Job(JobChange::new(
        job.message_key(),
        seen,
        Action::Begin(claim, limits),
    ))
}

pub(super) fn finish(id: i64) -> Write {
    let (answer, dead) = (Some(tell("Sender", "a", "K", -id)), None);
    Write::Job(JobChange::new(
        job(id).message_key(),
        Condition::Own,
        Action::Finish { answer, dead },
    ))
}

pub(super) fn withdraw(id: i64) -> Write {
    let (if_claimed, answers) = (IfClaimed::Spare, None);
    Write::Job(JobChange::new(
        job(id).message_key(),
        Condition::Always,
        Action::Withdraw {
            if_claimed,
            answers,
        },
    ))
}

fn verdicts(writes: &[Write]) -> Vec<Verdict> {
    Vec::from_iter(writes.iter().filter_map(|write| match write {
        Write::Job(change) => change.verdict.get().copied(),
        _ => None,
    }))
}

pub(super) fn apply(node: &Node<'_, Postgres>, writes: &[Write]) -> Vec<Verdict> {
    node.write(writes);
    verdicts(writes)
}

/// Two nodes and the jobs 1 to 4. The first node's commits can be held after all of their writes.
struct Race {
    schema: String,
    first: Peer,
    second: Peer,
}

impl Race {
    fn new() -> Race {
        let (schema, url) = new_store();
        let url = format!("{url}&application_name={schema}");
        let (first, second) = (join(&url, 1), join(&url, 2));
        first.write(&[1, 2, 3, 4].map(job).map(put));
        SERVER.sql(&format!(
            "SET search_path = {schema}; CREATE TABLE gate ();
             CREATE FUNCTION pass() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM FROM {schema}.gate; RETURN NULL; END';
             CREATE CONSTRAINT TRIGGER pass AFTER UPDATE ON zctor_nodes INITIALLY DEFERRED
                FOR EACH ROW WHEN (NEW.name = 'node-1') EXECUTE FUNCTION pass();
             ALTER FUNCTION zctor_lock_tells_1 SET lock_timeout = 0;
             ALTER FUNCTION zctor_commit_2 SET lock_timeout = 0"
        ));
        Race {
            schema,
            first,
            second,
        }
    }

    fn await_waiters(&self, count: u32) {
        let select = format!(
            "SELECT count(*) FROM pg_stat_activity WHERE application_name = '{}' AND wait_event_type = 'Lock'",
            self.schema
        );
        eventually(|| SERVER.sql(&select) == count.to_string());
    }

    /// Runs `meanwhile` while the first node has made these writes, but has not committed them.
    fn during<T>(&self, writes: &[Write], meanwhile: impl FnOnce() -> T) -> T {
        let gate = Frozen::after(&SERVER, &format!("LOCK {}.gate", self.schema));
        let commit = send(&self.first, writes);
        self.await_waiters(1);
        let result = meanwhile();
        assert_eq!(verdicts(writes), []);
        drop(gate);
        assert_eq!(commit.join().unwrap().unwrap(), Commit::Applied);
        result
    }

    /// Returns the outcome of the second node's commit, which must wait for the first node's.
    fn behind(&self, first: &[Write], second: &[Write]) -> Result<Commit, Failed> {
        let commit = self.during(first, || {
            let commit = send(&self.second, second);
            self.await_waiters(2);
            commit
        });
        commit.join().unwrap()
    }

    fn ids(&self, table: &str) -> String {
        SERVER.sql(&format!(
            "SELECT array_agg(id ORDER BY id) FROM {}.zctor_{table}",
            self.schema
        ))
    }
}

fn send(node: &Peer, writes: &[Write]) -> thread::JoinHandle<Result<Commit, Failed>> {
    let commit = node.send(node.fence().number.0, 0, writes);
    thread::spawn(|| block_on(commit))
}

#[test]
#[ignore = "needs PostgreSQL"]
fn removal_takes_a_message_that_another_node_is_giving_up_or_retrying() {
    let race @ Race { first, schema, .. } = &Race::new();
    SERVER.sql(&format!(
        "ALTER FUNCTION {schema}.zctor_commit_1 SET lock_timeout = 0"
    ));
    first.write(&[dead(job(5)), dead(job(6)), begin(first, 1, UNLIMITED)]);
    let Write::Dead(_, letter) = dead(job(1)) else {
        unreachable!()
    };
    let give_up = Action::Finish {
        answer: None,
        dead: letter.map(Box::new),
    };
    let give_up = JobChange::new(job(1).message_key(), Condition::Own, give_up);
    let of_job = |id| [Write::Dead(MessageId(id), None), withdraw(id)];
    let of_tick = [
        Write::Revive(job(6)),
        Write::Message(job(6).message_key(), None),
    ];
    for (change, removal) in [
        (Write::Job(give_up), of_job(1)),
        (Write::Revive(job(5)), of_job(5)),
        (Write::Revive(job(6)), of_tick),
    ] {
        assert_eq!(race.behind(&[change], &removal).unwrap(), Commit::Applied);
    }
    assert_eq!(race.ids("messages"), "{2,3,4}");
    assert_eq!(race.ids("dead_letters"), "");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn changes_skip_locked_jobs_and_apply_the_rest() {
    let race @ Race { first, second, .. } = &Race::new();
    second.write(&[3, 4].map(|id| begin(second, id, UNLIMITED)));
    let changes = || {
        [
            begin(second, 1, UNLIMITED),
            begin(second, 2, UNLIMITED),
            finish(3),
            finish(4),
        ]
    };
    race.during(&[begin(first, 1, UNLIMITED), withdraw(3)], || {
        assert_eq!(
            apply(second, &changes()),
            [Locked, Applied, Locked, Applied]
        );
    });
    assert_eq!(race.ids("messages"), "{-4,1,2,3}");
    assert_eq!(apply(second, &changes()), [Stale, Applied, Applied, Stale]);
    assert_eq!(apply(second, &[finish(1), finish(2)]), [Stale, Applied]);
    assert_eq!(race.ids("messages"), "{-4,-3,-2,1}");
    assert_eq!(race.ids("failures"), "{1}");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn limits_wait_for_no_other_claim_and_no_purge() {
    let race @ Race { first, second, .. } = &Race::new();
    let claim = || apply(second, &[begin(second, 2, LIMITED)]);
    assert_eq!(race.during(&[begin(first, 1, LIMITED)], claim), [Locked]);
    assert_eq!(claim(), [Full]);
    first.write(&[finish(1)]);
    let purge = Frozen::after(
        &SERVER,
        &format!("DELETE FROM {}.zctor_receipts", race.schema),
    );
    assert_eq!(claim(), [Locked]);
    assert!(purge.runs("COMMIT"));
    assert_eq!(claim(), [Applied]);
}

#[test]
#[ignore = "needs PostgreSQL"]
fn withdrawal_waits_before_later_jobs_and_receipts_and_sees_the_new_claim() {
    let race @ Race {
        first,
        second,
        schema,
    } = &Race::new();
    first.write(&[receipt("a", "r", 9)]);
    let writes = [withdraw(2), withdraw(1), receipt("a", "r", 9)];
    let commit = race.during(&[begin(first, 1, UNLIMITED)], || {
        let commit = send(second, &writes);
        race.await_waiters(2);
        SERVER.sql(&format!(
            "SELECT FROM {schema}.zctor_receipts, {schema}.zctor_messages m WHERE m.id = 2 FOR UPDATE NOWAIT"
        ));
        commit
    });
    commit.join().unwrap().unwrap();
    assert_eq!(verdicts(&writes), [Applied, Claimed]);
}

/// These writes end an attempt on a node whose program has keys for the enum, which has since become a worker.
#[test]
#[ignore = "needs PostgreSQL"]
fn plain_write_cannot_finish_or_restore_a_job_that_is_being_deleted() {
    let race = Race::new();
    let delete = |id| Write::Message(job(id).message_key(), None);
    for (id, mut writes) in (1..).zip([
        vec![delete(1)],
        vec![delete(2), Write::Failure(MessageId(2), None)],
        vec![put(job(3))],
        vec![put(job(4)), failed(&job(4))],
    ]) {
        writes.push(Write::Handled(job(id).message_key()));
        race.first.write(&[begin(&race.first, id, UNLIMITED)]);
        let outcome = race.behind(&[finish(id)], &writes);
        assert!(matches!(outcome, Err(Failed::Refused(_))), "{outcome:?}");
    }
    assert_eq!(race.ids("messages"), "{-4,-3,-2,-1}");
    assert_eq!(race.ids("failures"), "");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn record_in_an_open_plain_write_blocks_no_change() {
    let race @ Race { second, .. } = &Race::new();
    second.write(&[begin(second, 2, UNLIMITED)]);
    let changes = || apply(second, &[begin(second, 1, UNLIMITED), finish(2)]);
    let records = [failed(&job(1)), Write::Failure(MessageId(2), None)];
    assert_eq!(race.during(&records, changes), [Locked, Locked]);
    assert_eq!(changes(), [Stale, Stale]);
}

#[test]
#[ignore = "needs PostgreSQL"]
fn commit_that_fails_after_its_result_sets_no_verdict() {
    let race = Race::new();
    SERVER.sql(&format!("DROP TABLE {}.gate", race.schema));
    let writes = [withdraw(1)];
    send(&race.first, &writes).join().unwrap().unwrap_err();
    assert_eq!(verdicts(&writes), []);
}

#[test]
#[ignore = "needs PostgreSQL"]
fn quota_waits_for_no_other_claim_and_no_purge() {
    let race @ Race { first, second, .. } = &Race::new();
    let claim = || apply(second, &[begin(second, 2, daily(1))]);
    assert_eq!(race.during(&[begin(first, 1, daily(1))], claim), [Locked]);
    assert!(matches!(claim()[..], [Verdict::Early(_)]));
    let delete = format!(
        "DELETE FROM {}.zctor_receipts WHERE id <> '#rate'",
        race.schema
    );
    let purge = Frozen::after(&SERVER, &delete);
    assert_eq!(claim(), [Locked]);
    assert!(purge.runs("COMMIT"));
    assert_eq!(claim(), [Applied]);
}
