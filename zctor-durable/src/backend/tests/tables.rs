//! The users' tables on each backend.

use std::ops::Bound::Included;
use std::sync::Arc;

use super::rig::{Join, Node};
use crate::backend::Commit;
use crate::backend::records::Write;
use crate::backend::table::layout::{Cells, Column, KEY, SEQ, Table};
use crate::backend::table::selection::{Segment, Selection};
use crate::backend::table::text::DAY;
use crate::backend::table::value::{Float, Type, Value};
use crate::backend::table::writes::{TableWrite, ViewRows};

suite! { on_memory_and_sqlite, on_postgres:
    each_type_comes_back_and_sorts_after_null,
    view_replaces_its_rows_unless_the_commit_is_fenced,
    optional_column_is_added_and_each_other_difference_is_refused,
}

/// Returns a low and a high value of each type. The names mean something in SQL or in our statements.
fn samples() -> Vec<(&'static str, Type, [Value; 2])> {
    let text = |text: &str| Value::Text(text.to_owned());
    let float = |number| Value::Float(Float(number));
    let (first, last) = (-719_162 * DAY, 2_932_896 * DAY);
    vec![
        ("found", Type::Boolean, [false, true].map(Value::Boolean)),
        ("t", Type::Smallint, [-32_768, 32_767].map(Value::Integer)),
        ("excluded", Type::Integer, [-1 << 31, 7].map(Value::Integer)),
        ("c", Type::Bigint, [i64::MIN, i64::MAX].map(Value::Integer)),
        ("low", Type::Real, [0.1, f32::MAX].map(f64::from).map(float)),
        ("true", Type::Double, [5e-324, 0.1].map(float)),
        ("select", Type::Text, ["", "é'\"\\ $$ {a,NULL}"].map(text)),
        (
            "user",
            Type::Bytea,
            [vec![], vec![0, 255]].map(Value::Bytes),
        ),
        ("created", Type::Uuid, [[1; 16], [250; 16]].map(Value::Uuid)),
        (
            "from",
            Type::Timestamptz,
            [first, last + DAY - 1].map(Value::Time),
        ),
        ("to", Type::Timestamp, [-1, 1].map(Value::Time)),
        ("date", Type::Date, [first, last].map(Value::Time)),
        ("json", Type::Jsonb, ["5", "[\"a\"]"].map(text)),
    ]
}

pub(super) fn column(name: &str, of: Type, is_nullable: bool) -> Column {
    let name = name.to_owned();
    Column {
        name,
        of,
        is_nullable,
    }
}

pub(crate) fn all_types(view: Option<u32>) -> Arc<Table> {
    let mut columns = vec![
        column("key", Type::Text, false),
        column("seq", Type::Bigint, false),
    ];
    columns.extend(
        samples()
            .into_iter()
            .map(|(name, of, _)| column(name, of, true)),
    );
    Arc::new(Table {
        name: "order".to_owned(),
        kind: "K'{".to_owned(),
        has_u64_key: false,
        host: None,
        view,
        indexes: (2..columns.len() - 1)
            .map(|at| vec![at, KEY, SEQ])
            .collect(),
        columns,
    })
}

fn key() -> Value {
    Value::Text("ann".to_owned())
}

/// Returns a row of the low values, of the high ones, or for 2 of nulls.
fn row(seq: i64, sample: usize) -> Cells {
    let values = samples()
        .into_iter()
        .map(|(.., values)| values.get(sample).cloned().unwrap_or(Value::Null));
    [key(), Value::Integer(seq)]
        .into_iter()
        .chain(values)
        .collect()
}

/// Returns the pages behind the low row, for each index in both directions.
pub(crate) fn later_pages(table: &Arc<Table>) -> impl Iterator<Item = Selection> {
    (0..table.indexes.len())
        .flat_map(|index| [(index, false), (index, true)])
        .map(|(index, is_descending)| {
            let mut page = Selection::new(
                Arc::clone(table),
                Some(index),
                Segment::default(),
                is_descending,
                9,
            );
            page.segments = page.segments_behind(&page.position(&row(0, 0)));
            page
        })
}

impl Node<'_> {
    pub(super) fn prepare(&self, table: &Arc<Table>) -> Result<(), String> {
        let prepared = self
            .backend
            .prepare_table(Arc::clone(table), self.session.node);
        self.wait::<_, ()>(Box::pin(async {
            Ok(prepared.await.map(drop).map_err(|error| error.to_string()))
        }))
    }

    pub(super) fn select(
        &self,
        table: &Arc<Table>,
        index: Option<usize>,
        segment: Segment,
    ) -> Vec<Cells> {
        self.wait(
            self.backend
                .select(Selection::new(Arc::clone(table), index, segment, false, 9)),
        )
    }
}

fn each_type_comes_back_and_sorts_after_null(join: Join) {
    let (node, table) = (join(), all_types(None));
    node.prepare(&table).unwrap();
    let [low, high, null] = [0, 1, 2].map(|at| row(at as i64, at));
    node.write(
        &[&low, &high, &null]
            .map(|row| Write::Table(Arc::clone(&table), TableWrite::Append(row.clone()))),
    );
    for (at, index) in table.indexes.iter().enumerate() {
        assert_eq!(
            node.select(&table, Some(at), Segment::default()),
            [&null, &low, &high].map(Arc::clone)
        );
        let (equal, end) = (Vec::new(), Included(high[index[0]].clone()));
        let range = Some((end.clone(), end));
        assert_eq!(
            node.select(&table, Some(at), Segment { equal, range }),
            [&high].map(Arc::clone)
        );
    }
    for page in later_pages(&table) {
        let next = if page.is_descending { &null } else { &high };
        assert_eq!(node.wait(node.backend.select(page)), [next].map(Arc::clone));
    }
    node.write(&[Write::Table(
        Arc::clone(&table),
        TableWrite::Delete(key(), 1),
    )]);
    assert_eq!(node.select(&table, None, Segment::default()), [low, null]);
}

fn view_replaces_its_rows_unless_the_commit_is_fenced(join: Join) {
    let (node, table) = (join(), all_types(Some(1)));
    node.prepare(&table).unwrap();
    let view = |rows, may_shrink| {
        [Write::Table(
            Arc::clone(&table),
            TableWrite::View(ViewRows {
                key: key(),
                rows,
                may_shrink,
            }),
        )]
    };
    node.write(&view(vec![row(0, 0), row(1, 2), row(2, 0)], false));
    node.write(&view(vec![row(0, 0), row(1, 1)], true));
    assert!(matches!(
        node.commit(0, 0, &view(Vec::new(), true)),
        Commit::Fenced(_)
    ));
    assert_eq!(
        node.select(&table, None, Segment::default()),
        [row(0, 0), row(1, 1)]
    );
}

fn optional_column_is_added_and_each_other_difference_is_refused(join: Join) {
    let changed = |change: fn(&mut Table)| {
        let mut table = Table::clone(&all_types(None));
        table.indexes.clear();
        table.columns[2].is_nullable = false;
        change(&mut table);
        Arc::new(table)
    };
    let (node, old, new) = (
        join(),
        changed(|_| {}),
        changed(|table| table.columns.insert(3, column("more", Type::Uuid, true))),
    );
    for table in [&old, &new, &old] {
        node.prepare(table).unwrap();
    }
    node.write(&[Write::Table(old, TableWrite::Append(row(0, 0)))]);
    for (table, words) in [
        (
            changed(|table| table.kind = "Other".to_owned()),
            "two enums cannot share",
        ),
        (
            changed(|table| table.view = Some(1)),
            "it has appended rows",
        ),
        (
            changed(|table| table.columns.push(column("more", Type::Text, true))),
            "`more` is `uuid`",
        ),
        (
            changed(|table| table.columns.push(column("must", Type::Text, false))),
            "make the field an `Option`",
        ),
        (
            changed(|table| table.columns[2].is_nullable = true),
            "`found` is NOT NULL",
        ),
        (
            changed(|table| drop(table.columns.remove(2))),
            "has no such field",
        ),
    ] {
        let error = node.prepare(&table).unwrap_err();
        assert!(
            error.contains("`order`") && error.contains(words),
            "{error}"
        );
    }
    let rows = node.select(&new, None, Segment::default());
    assert_eq!(
        rows[0][2..5],
        [Value::Boolean(false), Value::Null, Value::Integer(-32_768)]
    );
}
