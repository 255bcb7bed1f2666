//! The marks of views on each backend.

use std::sync::Arc;

use super::orders::{filling, order, orders};
use super::rig::{Join, JoinAs, claim, on_memory_and_sqlite};
use crate::backend::Commit;
use crate::backend::records::Write;
use crate::backend::roster::Change;
use crate::backend::table::selection::{Segment, Selection};
use crate::backend::table::writes::MarkChange;

suite! { on_memory_and_sqlite, on_postgres:
    missing_table_has_no_marks_and_is_named_by_a_read,
    fenced_commit_sets_no_mark,
    added_column_voids_a_filling,
}

suite! { on_memory, shared_on_postgres:
    mark_follows_its_shard_until_a_node_lacks_the_view,
}

fn missing_table_has_no_marks_and_is_named_by_a_read(join: Join) {
    let (node, view) = (join(), orders(&["status"]));
    assert!(node.filled(&view).is_empty());
    let read = node
        .backend
        .select(Selection::new(view, None, Segment::default(), false, 1));
    let error = node.wait::<_, ()>(Box::pin(async { Ok(read.await.unwrap_err()) }));
    assert!(error.to_string().contains("`orders` is missing"), "{error}");
}

fn fenced_commit_sets_no_mark(join: Join) {
    let (node, view) = (join(), orders(&["status"]));
    node.start(&view);
    let [begin, finish] = filling(&view, &[7]);
    node.write(&[Write::Change(claim(7, 0)), begin]);
    let writes = [order(&view, 1, &[1]), finish];
    assert!(matches!(node.commit(0, 0, &writes), Commit::Fenced(_)));
    assert!(node.filled(&view).is_empty());
    node.write(&writes);
    assert_eq!(node.filled(&view), [7]);
    assert!(node.filled(&orders(&[])).is_empty(), "another signature");
}

fn added_column_voids_a_filling(join: Join) {
    let (node, view) = (join(), orders(&["status"]));
    node.start(&view);
    let [begin, finish] = filling(&view, &[7]);
    node.write(&[Write::Change(claim(7, 0)), begin]);
    node.start(&orders(&["status", "more"]));
    node.write(&[finish]);
    assert!(node.filled(&view).is_empty());
}

fn mark_follows_its_shard_until_a_node_lacks_the_view(join: JoinAs) {
    let (nodes, view) = ([join(1), join(2)], orders(&["status"]));
    nodes[0].start(&view);
    nodes[0].change([claim(7, 0)]);
    nodes[1].change([claim(8, 0)]);
    nodes[0].write(&filling(&view, &[7, 8]));
    for (epoch, has_view, filled) in [(1, true, &[7][..]), (2, false, &[]), (3, true, &[])] {
        let (kind, shard) = ("K".into(), 7);
        nodes[(epoch + 1) % 2].change([Change::Release { kind, shard }]);
        let mut writes = vec![Write::Change(claim(shard, epoch as i64))];
        writes.extend(has_view.then(|| Write::Marks(Arc::clone(&view), MarkChange::Carry)));
        nodes[epoch % 2].write(&writes);
        assert_eq!(nodes[0].filled(&view), filled);
    }
}

#[test]
fn mark_survives_restarts_until_a_process_lacks_the_view() {
    on_memory_and_sqlite(|join| {
        let (first, view) = (join(), orders(&["status"]));
        first.start(&view);
        first.write(&filling(&view, &[7]));
        drop(first);
        let after_restart = || {
            let node = join();
            node.start(&view);
            node.filled(&view)
        };
        assert_eq!(after_restart(), [7]);
        drop(join());
        assert!(after_restart().is_empty());
    });
}
