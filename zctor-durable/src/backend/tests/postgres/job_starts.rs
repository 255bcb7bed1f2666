//! The start of a worker on a store that lacks the indexes for jobs.

use super::job_races::{LIMITED, UNLIMITED, apply, begin, daily, finish, job};
use super::migrations::restore;
use super::rig::{SERVER, eventually, grant, join, new_schema, new_store, url_of_new_role};
use crate::backend::jobs::change::Verdict::Applied;
use crate::backend::jobs::search::{Candidates, JobSearch, RetrySearch, SenderSearch};
use crate::backend::jobs::{Jobs, NodeSet};
use crate::backend::postgres::migrations::MIGRATIONS;
use crate::backend::postgres::{Postgres, schema};
use crate::backend::roster::Shards;
use crate::backend::tests::jobs::deadlines::ending;
use crate::backend::tests::rig::{Node, put};
use crate::base::time::WallTime;

pub(super) fn search(node: &Node<'_, Postgres>) -> Candidates {
    node.wait(node.backend.candidates(JobSearch {
        kind: "K".into(),
        now: WallTime(9),
        limit: 1,
        retries: RetrySearch {
            shards: Shards::ALL,
            own: NodeSet(3),
            others: Vec::new(),
            defers_from: WallTime(0),
        },
        shards: Shards::ALL,
        from: "".into(),
        senders: Some(SenderSearch {
            below: None,
            senders: 2,
            each: 2,
        }),
    }))
}

#[test]
#[ignore = "needs PostgreSQL"]
fn role_without_rights_runs_jobs_and_uses_the_index_of_senders_while_it_is_valid() {
    let name = new_schema();
    let url = url_of_new_role(&name);
    restore("db44560", &name);
    grant(&name);
    let sql = schema::sql(&name);
    SERVER.sql(&sql);
    let node = join(&url, 2);
    node.wait(node.backend.prepare_jobs());
    let writes = [put(job(7)), put(job(8)), begin(&node, 7, UNLIMITED)];
    assert_eq!(apply(&node, &writes), [Applied]);
    assert!(search(&node).by_sender.is_empty());
    let build = sql
        .lines()
        .find(|line| line.starts_with("-- CREATE INDEX CONCURRENTLY"));
    SERVER.sql(&build.unwrap()[3..]);
    assert_eq!(search(&node).by_sender.len(), 1);
    SERVER.sql(&format!(
        "UPDATE pg_index SET indisvalid = false WHERE indexrelid = '{name}.zctor_senders'::regclass"
    ));
    assert!(search(&node).by_sender.is_empty());
}

#[test]
#[ignore = "needs PostgreSQL"]
fn partitioned_messages_get_the_index_and_lose_only_finished_jobs() {
    let (name, url) = new_store();
    SERVER.sql(&format!(
        "{} SET search_path = {name}; DROP INDEX zctor_senders, zctor_deadlines;
         ALTER TABLE zctor_messages RENAME TO former;
         CREATE TABLE zctor_messages (LIKE former INCLUDING ALL) PARTITION BY LIST (position); DROP TABLE former;
         CREATE TABLE low PARTITION OF zctor_messages FOR VALUES IN (1, 2);
         CREATE TABLE high PARTITION OF zctor_messages DEFAULT",
        schema::sql(&name)
    ));
    let node = join(&url, 1);
    node.wait(node.backend.prepare_jobs());
    node.write(&[1, 2, 3, 4].map(job).map(put));
    node.write(&[1, 4].map(|id| begin(&node, id, UNLIMITED)));
    assert_eq!(apply(&node, &[1, 4].map(finish)), [Applied; 2]);
    assert_eq!(node.tells(), [2, 3]);
    eventually(|| search(&node).by_sender.len() == 2);
    node.write(&[put(ending(job(5), 7))]);
    eventually(|| node.deadlines((0, 0), 9, 9) == Some(vec![(7, 5)]));
}

#[test]
#[ignore = "needs PostgreSQL"]
fn role_without_rights_has_quotas_and_gets_the_index_of_deadlines_without_a_restart() {
    let name = new_schema();
    let url = url_of_new_role(&name);
    SERVER.sql(&schema::migrate(&name, &MIGRATIONS[..7]));
    grant(&name);
    let sql = schema::sql(&name);
    SERVER.sql(&sql);
    let node = join(&url, 1);
    node.wait(node.backend.prepare_jobs());
    node.write(&[job(1), job(2), ending(job(3), 7)].map(put));
    let mut spread = LIMITED;
    spread.rate.as_mut().unwrap().lead = 999_000;
    assert_eq!(apply(&node, &[begin(&node, 1, spread)]), [Applied]);
    assert_eq!(apply(&node, &[begin(&node, 2, daily(1))]), [Applied]);
    assert_eq!(node.deadlines((0, 0), 9, 9), None);
    let build = sql
        .lines()
        .find(|line| line.contains("CONCURRENTLY \"zctor_deadlines"));
    SERVER.sql(&build.unwrap()[3..]);
    assert_eq!(node.deadlines((0, 0), 9, 9), Some(vec![(7, 3)]));
}
