//! Lost answers in memory, and a SQLite file that was edited by hand.

use std::sync::{Arc, Mutex};

use zctor::extend::Services;
use zctor::extend::guard::lock;
use zctor::sim::Sim;

use super::rig::{NOW, verdict};
use crate::backend::Commit;
use crate::backend::memory::{Memory, MemoryDatabase};
use crate::backend::tests::rig::Node;
use crate::base::time::WallTime;

#[test]
fn verdict_is_set_only_if_the_answer_arrives() {
    let sim = Sim::new(0);
    let tables = Arc::<Mutex<MemoryDatabase>>::default();
    let session = lock(&tables).join(WallTime(0));
    let backend = Box::new(Memory::new(
        sim.system().for_services(),
        Arc::clone(&tables),
    ));
    let node = Node {
        sim: Some(&sim),
        backend,
        session,
    }
    .with_jobs(100);
    let commits = Vec::from_iter((1..=100).map(|id| {
        let from = node.fence().number.0;
        let writes = [node.begin_job(id)];
        lock(&tables).fault_rate = 0.7;
        let answer = sim.block_on(node.send(from, NOW, &writes)).unwrap();
        lock(&tables).fault_rate = 0.0;
        (writes, matches!(answer, Ok(Commit::Applied)))
    }));
    for ([write], is_answered) in &commits {
        assert_eq!(verdict(write).is_some(), *is_answered);
    }
    let answered = commits.iter().filter(|(_, is_answered)| *is_answered);
    assert!((1..node.claimed().len()).contains(&answered.count()));
}

#[cfg(unix)]
#[test]
fn damaged_rows_and_a_dropped_index_do_not_stop_a_search() {
    use super::rig::{ids, retry, store, visit};
    use crate::backend::sqlite::Sqlite;

    let sim = Sim::new(0);
    let folder = zctor_rig::Folder::new();
    let path = folder.path().join("db");
    let (sqlite, session) = Sqlite::open(sim.system().for_services(), &path, WallTime(0)).unwrap();
    let node = Node {
        sim: Some(&sim),
        backend: Box::new(sqlite),
        session,
    }
    .with_jobs(7);
    node.write(&[
        store(5, retry(5, 5)),
        store(6, retry(6, 5)),
        node.begin_job(7),
    ]);
    let file = rusqlite::Connection::open(&path).unwrap();
    let damage = "UPDATE zctor_messages SET key = CAST(x'2fff' AS TEXT) WHERE id = 1;
        UPDATE zctor_messages SET lane = CAST(x'ff' AS TEXT) WHERE id = 2;
        UPDATE zctor_messages SET position = 99 WHERE id = 3;
        UPDATE zctor_failures SET lane = CAST(x'ff' AS TEXT) WHERE id IN (5, 7);
        UPDATE zctor_failures SET error = CAST(x'ff' AS TEXT), crashes = -1";
    for (edit, by_sender) in [(damage, vec![4]), ("DROP INDEX zctor_senders", Vec::new())] {
        file.execute_batch(edit).unwrap();
        let mut search = visit(None, 1, 1);
        search.limit = 1;
        let found = node.find_jobs(search);
        assert_eq!([ids(&found.oldest), ids(&found.retries)], [[4], [6]]);
        assert_eq!(ids(&found.by_sender), by_sender);
        assert_eq!(node.claimed(), []);
    }
}
